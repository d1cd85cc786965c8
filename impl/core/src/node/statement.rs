//! What nodes tell each other about their disks and histories.

use super::fault::Fault;
use super::history::Position;
use crate::paxos::{Ballot, Slot};
use serde::{Deserialize, Serialize};

/// What a node knows about the disk and the history of a peer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct PeerHealth {
    /// Whether the peer votes.
    pub votes: bool,
    /// Whether the peer's history differs from this node's.
    pub differs: bool,
    /// The reason why the peer is quarantined.
    pub fault: Option<Fault>,
}

/// A node's description of itself. It is sent once all that it describes is durable.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Statement {
    pub(super) synced: Synced,
    pub(super) position: Position,
    pub(super) tail: Tail,
    /// Whether its configuration gives this disk a vote.
    pub(super) has_vote: bool,
    /// Whether it is a voter with a new disk, has caught up, and may be replaced without a command.
    pub(super) wants_vote: bool,
    pub(super) fault: Option<Fault>,
    /// In a reply: the sender's review of the receiver's statement.
    pub(super) review: Option<Review>,
    pub(super) wants_reply: bool,
}

/// The result of comparing a peer's statement with the local history, and all that is remembered of that peer's disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Review {
    /// The run that made the statement.
    pub(super) run: Run,
    pub(super) differs: bool,
    pub(super) remembered: Option<Synced>,
    /// The number of commands under that run's id in the reviewer's log; `None` if the log has one from a later start.
    pub(super) commands: Option<u64>,
}

/// One run of a node's process. The nonce tells apart two runs that began from the same state of the disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Run {
    pub(super) disk: u64,
    pub(super) start: u32,
    pub(super) nonce: u64,
}

/// The facts about a disk that only grow.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Synced {
    pub(super) run: Run,
    pub(super) configuration: u64,
    /// The promise and the end of the log. Entering a configuration resets both.
    pub(super) promised: Ballot,
    pub(super) end: Slot,
}

impl Synced {
    /// Whether a disk that keeps what it syncs can have got here from `earlier`.
    pub(super) fn follows(&self, earlier: &Synced) -> bool {
        let has_start = self.run == earlier.run || self.run.start > earlier.run.start;
        let has_votes = if self.configuration == earlier.configuration {
            self.promised >= earlier.promised && self.end >= earlier.end
        } else {
            self.configuration > earlier.configuration
        };
        has_start && has_votes
    }
}

/// The end of a log before its first gap, with its newest ballot. A greater tail is more up to date.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Tail {
    pub(super) configuration: u64,
    pub(super) ballot: Ballot,
    pub(super) end: Slot,
}
