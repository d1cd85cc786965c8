//! The writes to the data tree, which are the actions of the model.

use super::state::Session;
use serde::{Deserialize, Serialize};

/// The lifetime of a new node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Lifetime {
    /// The node exists until it is deleted.
    Persistent,
    /// The node exists until its creator's session ends.
    Ephemeral,
    /// The node exists until its last child is deleted.
    Container,
}

/// One operation of a client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Operation {
    /// Creates a node.
    Create {
        /// The node's path; for a sequential node, the prefix of its path.
        path: String,
        /// The node's lifetime.
        lifetime: Lifetime,
        /// Whether a sequence number is appended to the path.
        sequential: bool,
    },
    /// Deletes a node without children.
    Delete {
        /// The path.
        path: String,
        /// The version that the node must have; `None` accepts any version.
        expected: Option<u64>,
    },
    /// Writes the data of a node.
    Set {
        /// The path.
        path: String,
        /// The version that the node must have; `None` accepts any version.
        expected: Option<u64>,
    },
    /// Tests the version of a node.
    Check {
        /// The path.
        path: String,
        /// The version that the node must have; `None` accepts any version.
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
        /// The client's session.
        session: Session,
        /// The operations, which take effect together or not at all.
        operations: Vec<Operation>,
    },
    /// The leader removes a container node whose last child was deleted.
    Reap {
        /// The path.
        path: String,
    },
    /// A leader begins its term.
    Lead {
        /// The number of the term.
        #[serde(rename = "reign")]
        term: u64,
    },
    /// The leader expires a session that has sent no heartbeat for its whole timeout.
    Expire {
        /// The session.
        session: Session,
        /// The term in which the leader timed the session out.
        #[serde(rename = "reign")]
        term: u64,
        /// How many writes of the session the leader had applied.
        known: u64,
    },
}
