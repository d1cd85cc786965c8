//! Everything that can happen.

use super::state::Status;
use serde::{Deserialize, Serialize};

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// The registry says that it has the instance.
    Register {
        /// The registration, from 1.
        incarnation: u8,
        /// The status that the registry has.
        status: Status,
    },
    /// The registry says that this registration has ended.
    Remove {
        /// The registration.
        incarnation: u8,
    },
    /// The server of the check restarts, and has forgotten everything.
    Restart,
    /// A probe is sent.
    Probe,
    /// A result counts.
    Count {
        /// The probe that it answers, from 1; `None`: the instance has reported by itself. If such an instance is silent, this names
        /// the deadline that has passed, by the number of results before it was set.
        probe: Option<u8>,
        /// The result. That of a probe without an answer is critical.
        result: Status,
    },
    /// The instance has not failed for a while.
    Calm,
    /// The instance was critical for so long that its removal is asked for.
    Reap,
}
