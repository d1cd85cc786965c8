//! The state of single-decree Paxos: the acceptors, and every message ever sent.

use quorate_flat::Set;
use serde::{Deserialize, Serialize};

/// A ballot, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Ballot(pub u8);

/// A value that may be chosen, numbered from 1.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Value(pub u8);

/// A proposer, numbered from 0. Lamport's specification does not name proposers, because each ballot has only
/// one. This model names them, so that it can detect a ballot with two proposers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Proposer(pub u8);

/// An acceptor, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Acceptor(pub u8);

/// A vote for a value at a ballot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Vote {
    /// The ballot.
    pub ballot: Ballot,
    /// The value.
    pub value: Value,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The acceptors.
    pub acceptors: Vec<Memory>,
    /// Every message ever sent (`msgs`). A message that was sent can be received at any time, any number of times, or
    /// never.
    #[serde(with = "quorate_spec::set")]
    pub messages: Set<Message>,
    /// The number of acceptor restarts so far.
    pub restarts: u8,
}

/// The state of one acceptor.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Memory {
    /// The highest ballot that the acceptor has promised (`maxBal`).
    pub promised: Option<Ballot>,
    /// The acceptor's last vote (`maxVBal`, `maxVal`).
    pub accepted: Option<Vote>,
    /// The acceptor's promised ballot at its last restart. Only the claim PX-R4 uses this field.
    pub promised_at_restart: Option<Ballot>,
}

/// A message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Message {
    /// Phase 1a: a proposer starts a ballot.
    Prepare {
        /// The ballot.
        ballot: Ballot,
        /// The proposer that starts it.
        proposer: Proposer,
    },
    /// Phase 1b: an acceptor promises a ballot and reports its last vote.
    Promise {
        /// The acceptor.
        acceptor: Acceptor,
        /// The ballot.
        ballot: Ballot,
        /// The proposer that receives the promise.
        proposer: Proposer,
        /// The acceptor's last vote (`mbal`, `mval`).
        reported: Option<Vote>,
    },
    /// Phase 2a: a proposer proposes a value at its ballot.
    Propose {
        /// The proposer.
        proposer: Proposer,
        /// The ballot and the value.
        vote: Vote,
    },
    /// Phase 2b: an acceptor votes.
    Accept {
        /// The acceptor.
        acceptor: Acceptor,
        /// The ballot and the value.
        vote: Vote,
    },
}

impl State {
    /// All acceptors, in order.
    pub fn acceptors(&self) -> impl Iterator<Item = Acceptor> + use<> {
        (0..self.acceptors.len() as u8).map(Acceptor)
    }

    /// The state of `acceptor`.
    ///
    /// # Panics
    /// If there is no such acceptor.
    pub fn memory(&self, acceptor: Acceptor) -> &Memory {
        &self.acceptors[acceptor.0 as usize]
    }

    /// Every proposal ever made, in order.
    pub fn proposals(&self) -> impl Iterator<Item = (Proposer, Vote)> + '_ {
        let proposals = self.messages.range(Message::FIRST_PROPOSE..Message::FIRST_ACCEPT);
        proposals.filter_map(|message| match message {
            Message::Propose { proposer, vote } => Some((*proposer, *vote)),
            _ => None,
        })
    }

    /// Every vote ever cast, in order.
    pub fn votes(&self) -> impl Iterator<Item = (Acceptor, Vote)> + '_ {
        self.messages.range(Message::FIRST_ACCEPT..).filter_map(|message| match message {
            Message::Accept { acceptor, vote } => Some((*acceptor, *vote)),
            _ => None,
        })
    }

    /// Whether `acceptor` has ever cast this vote.
    pub fn voted(&self, acceptor: Acceptor, vote: Vote) -> bool {
        self.messages.contains(&Message::Accept { acceptor, vote })
    }

    /// Every promise of `ballot` sent to `proposer`, with the vote that it reports, in the order of acceptors.
    pub fn promises(
        &self,
        ballot: Ballot,
        proposer: Proposer,
    ) -> impl Iterator<Item = (Acceptor, Option<Vote>)> + '_ {
        self.messages.range(..Message::FIRST_PROPOSE).filter_map(move |message| match message {
            Message::Promise { acceptor, ballot: promised, proposer: to, reported }
                if *promised == ballot && *to == proposer =>
            {
                Some((*acceptor, *reported))
            }
            _ => None,
        })
    }
}

/// The smallest vote in the derived ordering.
const LEAST: Vote = Vote { ballot: Ballot(0), value: Value(0) };

impl Message {
    /// The smallest `Propose` in the derived ordering of messages. All promises sort before it.
    const FIRST_PROPOSE: Message = Message::Propose { proposer: Proposer(0), vote: LEAST };
    /// The smallest `Accept` in the derived ordering of messages. All other kinds of message sort before it.
    const FIRST_ACCEPT: Message = Message::Accept { acceptor: Acceptor(0), vote: LEAST };

    /// The acceptor that sent this message; `None` if a proposer sent it.
    pub fn sender(&self) -> Option<Acceptor> {
        match self {
            Message::Promise { acceptor, .. } | Message::Accept { acceptor, .. } => Some(*acceptor),
            Message::Prepare { .. } | Message::Propose { .. } => None,
        }
    }
}
