//! The actions of the model.

use super::state::{Entry, Server};
use serde::{Deserialize, Serialize};

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// An entry is appended to the log.
    Order(Entry),
    /// A server applies the next entry.
    Apply(Server),
    /// A leader's clock ticks.
    Tick(Server),
    /// A heartbeat of the client reaches a leader.
    Hear(Server),
    /// A leader proposes to expire the session.
    Propose(Server),
}
