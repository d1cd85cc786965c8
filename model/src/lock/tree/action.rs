//! The writes.

use super::state::Session;
use serde::{Deserialize, Serialize};

/// The lifetime of a new node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Lifetime {
    /// Until it is deleted.
    Persistent,
    /// Until the session of its creator ends.
    Ephemeral,
    /// Until its last child is deleted.
    Container,
}

/// One operation of a client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Operation {
    /// Creates a node.
    Create {
        /// Its path; for a sequential node, the prefix of its path.
        path: String,
        /// Its lifetime.
        lifetime: Lifetime,
        /// Whether a sequence number is appended to the path.
        sequential: bool,
    },
    /// Deletes a node without children.
    Delete {
        /// The path.
        path: String,
        /// The version that it must have.
        expected: Option<u64>,
    },
    /// Writes the data of a node.
    Set {
        /// The path.
        path: String,
        /// The version that it must have.
        expected: Option<u64>,
    },
    /// Tests the version of a node.
    Check {
        /// The path.
        path: String,
        /// The version that it must have.
        expected: Option<u64>,
    },
}

/// One write: an entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// A client opens a session.
    Open,
    /// A client ends its session.
    Close {
        /// The session.
        session: Session,
    },
    /// A client writes.
    Write {
        /// Its session.
        session: Session,
        /// The operations, which take effect together or not at all.
        operations: Vec<Operation>,
    },
    /// The leader removes a container that is no longer used.
    Reap {
        /// The path.
        path: String,
    },
    /// A leader begins its term.
    Lead {
        /// The number of the term.
        reign: u64,
    },
    /// The leader has had no heartbeat from a session for its whole timeout.
    Expire {
        /// The session.
        session: Session,
        /// The term in which the leader timed the session out.
        reign: u64,
        /// How many writes of the session the leader had applied.
        known: u64,
    },
}
