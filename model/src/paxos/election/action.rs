//! The actions. Replicas are numbered from 0.

use quorate_spec::Kind;
use serde::Serialize;

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Action {
    /// A replica that has lost contact gets a pre-vote, and becomes a candidate with a new ballot.
    Campaign {
        /// The replica.
        replica: u8,
        /// The rank of the highest existing ballot below the new one.
        above: u8,
    },
    /// A peer receives a candidate's ballot, and promises or rejects it.
    Prepare {
        /// The candidate.
        from: u8,
        /// The peer.
        to: u8,
    },
    /// A peer receives a leader's heartbeat, and confirms or rejects it.
    Heartbeat {
        /// The leader.
        from: u8,
        /// The peer.
        to: u8,
    },
    /// A period of a replica's election timer ends.
    Timer {
        /// The replica.
        replica: u8,
    },
    /// A replica times out although its messages are only slow.
    EarlyTimeout {
        /// The replica.
        replica: u8,
    },
    /// A link fails in one direction, and stays down.
    LinkDown {
        /// The sender.
        from: u8,
        /// The receiver.
        to: u8,
    },
}

impl Action {
    /// The name by which reports and diagrams group this action.
    pub(super) fn kind(self) -> Kind {
        Kind(match self {
            Action::Campaign { .. } => "Campaign",
            Action::Prepare { .. } => "Prepare",
            Action::Heartbeat { .. } => "Heartbeat",
            Action::Timer { .. } => "Timer",
            Action::EarlyTimeout { .. } => "EarlyTimeout",
            Action::LinkDown { .. } => "LinkDown",
        })
    }
}
