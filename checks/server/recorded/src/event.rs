//! The events that a server records. Names and values are digests.

use quorate::validate::Objection;
use quorate_model::lock::tree::action::Operation;
use quorate_model::lock::tree::state::{self as tree, Session};
use quorate_model::paxos::log::state::Ballot;
use serde::Deserialize;

/// The objection to an event that is far from every action.
pub(crate) fn impossible(reason: String) -> Objection {
    Objection::Unexplained { nearest: None, reason }
}

/// The digest of a command; `None` for the no-op.
pub(crate) type Digest = Option<String>;

#[derive(Deserialize)]
#[serde(tag = "action")]
pub(crate) enum Event {
    Start(Start),
    Sync {
        records: Vec<Record>,
    },
    Send(Message),
    /// It only orders events, because in the model a message may arrive at any time after it was sent.
    Receive,
    Install {
        upto: u64,
    },
    /// `voters` are those of the next configuration, if the entry ends this one.
    Execute {
        slot: u64,
        value: Digest,
        voters: Option<Vec<Voter>>,
        tree: Option<Step>,
    },
    Connect {
        connection: String,
        session: Session,
    },
    Request(Request),
    Reply(Reply),
    /// Any other message to a client.
    Notify,
}

/// What a server has recovered from its disk.
#[derive(Deserialize)]
pub(crate) struct Start {
    pub(crate) node: u16,
    pub(crate) disk: u64,
    pub(crate) is_blank: bool,
    pub(crate) initial_voters: u16,
    pub(crate) initial_paths: Vec<String>,
    pub(crate) configuration: usize,
    pub(crate) promised: OwnedBallot,
    pub(crate) snapshot: u64,
    pub(crate) chosen: u64,
    /// The votes in the slots from `chosen` on.
    pub(crate) votes: Vec<Batch>,
}

#[derive(Clone, Copy, Deserialize)]
pub(crate) struct OwnedBallot {
    round: u32,
    pub(crate) owner: u8,
    pub(crate) incarnation: u16,
}

impl OwnedBallot {
    /// The three parts as decimal digits, which keeps their order: `[2, 1, 3]` is 200100003.
    pub(crate) fn number(self) -> Ballot {
        Ballot(
            100_000_000 * u64::from(self.round)
                + 100_000 * u64::from(self.owner)
                + u64::from(self.incarnation),
        )
    }
}

/// Values for consecutive slots.
#[derive(Deserialize)]
pub(crate) struct Batch {
    pub(crate) ballot: OwnedBallot,
    first: u64,
    values: Vec<Digest>,
}

impl Batch {
    pub(crate) fn slots(&self) -> impl Iterator<Item = (u64, &Digest)> {
        (self.first..=u64::MAX).zip(&self.values)
    }
}

#[derive(Deserialize)]
pub(crate) enum Record {
    Promise(OwnedBallot),
    Votes(Batch),
    /// A snapshot of the slots before this one.
    Snapshot(u64),
    Configuration(usize),
}

#[derive(Deserialize)]
#[serde(tag = "message")]
pub(crate) enum Message {
    /// Each of these reveals that the sender has promised the ballot.
    #[serde(alias = "Prepare", alias = "Reject")]
    Promise { configuration: usize, ballot: OwnedBallot },
    Accept {
        configuration: usize,
        /// The first slot of the ballot.
        floor: u64,
        #[serde(flatten)]
        batch: Batch,
    },
    /// Acknowledges all slots of the ballot before `upto`.
    Accepted { configuration: usize, ballot: OwnedBallot, upto: u64 },
    #[serde(other)]
    Other,
}

#[derive(Deserialize)]
pub(crate) struct Voter {
    pub(crate) node: u16,
    /// `None` for the first disk that votes.
    pub(crate) disk: Option<u64>,
}

/// What an entry does to the tree.
#[derive(PartialEq, Debug, Deserialize)]
pub(crate) enum Step {
    Nothing,
    Open,
    Lead,
    Close(Session),
    Expire(Session),
    Reap(String),
    Write(Write),
    /// The effect of an entry whose result the model cannot decide.
    Changes {
        owner: Option<Session>,
        operations: Vec<Operation>,
    },
}

#[derive(PartialEq, Debug, Deserialize)]
pub(crate) struct Write {
    pub(crate) session: Session,
    pub(crate) request: String,
    /// The path of a sequential node is the digest of its whole name, whose number is in `numbers`.
    pub(crate) operations: Vec<Operation>,
    pub(crate) numbers: Vec<u64>,
    pub(crate) result: tree::Reply,
}

#[derive(Deserialize)]
pub(crate) struct Request {
    pub(crate) connection: String,
    pub(crate) xid: i32,
    /// The digest of its operations.
    pub(crate) write: Option<String>,
    /// Its path.
    pub(crate) read: Option<String>,
    #[serde(default)]
    pub(crate) is_ping: bool,
}

#[derive(Deserialize)]
pub(crate) struct Reply {
    pub(crate) connection: String,
    pub(crate) xid: i32,
    /// The number of executed slots that the reply reflects.
    pub(crate) zxid: u64,
    pub(crate) result: Option<tree::Reply>,
    pub(crate) node: Option<Stat>,
    /// The children of the node.
    pub(crate) names: Option<Vec<String>>,
}

#[derive(PartialEq, Debug, Deserialize)]
pub(crate) struct Stat {
    pub(crate) created: u64,
    pub(crate) changed: u64,
    pub(crate) version: u64,
    pub(crate) owner: Option<Session>,
    pub(crate) children: usize,
}
