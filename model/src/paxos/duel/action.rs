//! The actions. They name a proposer instead of a ballot, and mean its current ballot.

use crate::paxos::single_decree::state::{Acceptor, Proposer};
use quorate_spec::Kind;
use serde::Serialize;

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Action {
    /// Phase 1a: a proposer starts its first ballot, or a higher one after a rejection.
    Prepare {
        /// The proposer.
        proposer: Proposer,
    },
    /// Phase 1b: an acceptor promises a proposer's ballot.
    Promise {
        /// The acceptor.
        acceptor: Acceptor,
        /// The proposer.
        proposer: Proposer,
    },
    /// Phase 2a: a proposer has a quorum of promises and proposes the value.
    Propose {
        /// The proposer.
        proposer: Proposer,
    },
    /// Phase 2b: an acceptor votes for a proposer's value.
    Accept {
        /// The acceptor.
        acceptor: Acceptor,
        /// The proposer.
        proposer: Proposer,
    },
    /// From now on, only one proposer starts ballots.
    Stabilise {
        /// That proposer.
        leader: Proposer,
    },
    /// An acceptor crashes and stays down.
    Crash {
        /// The acceptor.
        acceptor: Acceptor,
    },
}

impl Action {
    /// The name by which reports and diagrams group this action.
    pub(super) fn kind(self) -> Kind {
        Kind(match self {
            Action::Prepare { .. } => "Prepare",
            Action::Promise { .. } => "Promise",
            Action::Propose { .. } => "Propose",
            Action::Accept { .. } => "Accept",
            Action::Stabilise { .. } => "Stabilise",
            Action::Crash { .. } => "Crash",
        })
    }
}
