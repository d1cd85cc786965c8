//! The state, and its normal form.

use crate::paxos::single_decree::Paxos;
use crate::paxos::single_decree::state::{self as decree, Acceptor, Ballot, Message, Proposer};
use quorate_flat::Set;
use serde::Serialize;

/// The number of proposers. They own the ballots in turn.
pub(super) const PROPOSERS: u8 = 2;

/// Provides the transitions, which ignore its bound on ballots.
pub(super) const PAXOS: Paxos = Paxos {
    acceptors: 3,
    quorum: 2,
    proposers: PROPOSERS,
    values: 1,
    ballots: 0,
    restarts: 0,
    planted: None,
};

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub struct State {
    /// The acceptors, and the messages of each proposer's current ballot.
    pub(super) paxos: decree::State,
    /// The stable leader, once there is one.
    pub(super) leader: Option<Proposer>,
    /// The acceptor that is down, if any.
    pub(super) crashed: Option<Acceptor>,
}

impl State {
    /// The current ballot of `proposer`; `None` before its first one.
    pub(super) fn ballot(&self, proposer: Proposer) -> Option<Ballot> {
        self.paxos.messages.iter().find_map(|message| match *message {
            Message::Prepare { ballot, proposer: owner } if owner == proposer => Some(ballot),
            _ => None,
        })
    }

    /// Every ballot that occurs in the state.
    pub(super) fn ballots(&self) -> Set<Ballot> {
        let promised = self.paxos.acceptors.iter().filter_map(|memory| memory.promised);
        promised.chain(self.paxos.messages.iter().map(ballot_of)).collect()
    }

    /// This state with the smallest ballots that have the same order and the same owners.
    pub(super) fn normalised(mut self) -> State {
        let old = self.ballots();
        // `new[i]` replaces the `i`th lowest ballot.
        let mut new = Vec::new();
        for ballot in &old {
            new.push(ballot_above(new.last().copied(), owner(*ballot)));
        }

        let renumber = |ballot: &mut Ballot| {
            let rank = old.range(..*ballot).len();
            *ballot = new[rank];
        };
        for memory in &mut self.paxos.acceptors {
            if let Some(promised) = &mut memory.promised {
                renumber(promised);
            }
        }

        let messages = self.paxos.messages.iter().copied().map(|mut message| {
            match &mut message {
                Message::Prepare { ballot, .. } | Message::Promise { ballot, .. } => renumber(ballot),
                Message::Propose { vote, .. } | Message::Accept { vote, .. } => renumber(&mut vote.ballot),
            }
            message
        });
        self.paxos.messages = messages.collect();
        self
    }
}

/// The proposer that owns `ballot`.
pub(super) fn owner(ballot: Ballot) -> Proposer {
    Proposer(ballot.0 % PROPOSERS)
}

/// The smallest ballot of `proposer` above `other`.
pub(super) fn ballot_above(other: Option<Ballot>, proposer: Proposer) -> Ballot {
    let lowest = other.map_or(0, |other| other.0 + 1);
    // Ballots are owned round-robin, so this is the number of ballots until it is the turn of `proposer`.
    let distance = (PROPOSERS + proposer.0 - owner(Ballot(lowest)).0) % PROPOSERS;
    Ballot(lowest + distance)
}

/// The ballot to which `message` belongs.
pub(super) fn ballot_of(message: &Message) -> Ballot {
    match *message {
        Message::Prepare { ballot, .. } | Message::Promise { ballot, .. } => ballot,
        Message::Propose { vote, .. } | Message::Accept { vote, .. } => vote.ballot,
    }
}
