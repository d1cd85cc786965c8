//! The actions. None names a log position, because normalisation changes those.

use quorate_spec::Kind;
use serde::Serialize;

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Action {
    /// The leader gets more commands chosen.
    Choose,
    /// The leader takes a snapshot of its whole log, and truncates the log.
    Compact,
    /// The leader sends a heartbeat while no message is in flight.
    Heartbeat,
    /// A message arrives.
    Deliver {
        /// The message's index among those in flight.
        index: u8,
    },
    /// A message is lost.
    Lose {
        /// The message's index among those in flight.
        index: u8,
    },
    /// The leader sends a heartbeat while other messages are in flight.
    EarlyHeartbeat,
    /// The leader restarts, and forgets its pin.
    Restart,
}

impl Action {
    /// The name by which reports and diagrams group this action.
    pub(super) fn kind(self) -> Kind {
        Kind(match self {
            Action::Choose => "Choose",
            Action::Compact => "Compact",
            Action::Heartbeat => "Heartbeat",
            Action::Deliver { .. } => "Deliver",
            Action::Lose { .. } => "Lose",
            Action::EarlyHeartbeat => "EarlyHeartbeat",
            Action::Restart => "Restart",
        })
    }
}
