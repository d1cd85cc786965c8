//! The write operations that a client can request.

use super::access::{Acl, acl_weight};
use crate::batch::Batch;
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};

/// The data of a node, shared between the log and the tree.
pub type Data = Batch<u8>;

/// How long a node exists.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Lifetime {
    /// The node exists until it is deleted.
    Persistent,
    /// The node exists until the session of its creator ends.
    Ephemeral,
    /// The node exists until its last child is deleted.
    Container,
    /// The node exists until it has no children and has not been modified for this many milliseconds.
    Ttl(u64),
}

/// A node to be created.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Create {
    /// The node's path, or the path's prefix if the node is sequential.
    pub path: String,
    /// The node's data.
    #[serde(with = "crate::bytes")]
    pub data: Data,
    /// The node's access list.
    pub acl: Acl,
    /// How long the node exists.
    pub lifetime: Lifetime,
    /// Whether to append a ten-digit sequence number: the number of children ever created under the parent.
    pub sequential: bool,
}

/// One write. It is refused if `expected` is set and differs from the node's version.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Operation {
    /// Creates a node.
    Create(Create),
    /// Deletes a node without children.
    Delete {
        /// The path.
        path: String,
        /// The expected data version.
        expected: Option<i32>,
    },
    /// Replaces the data of a node.
    Set {
        /// The path.
        path: String,
        /// The new data.
        #[serde(with = "crate::bytes")]
        data: Data,
        /// The expected data version.
        expected: Option<i32>,
    },
    /// Replaces the access list of a node.
    SetAcl {
        /// The path.
        path: String,
        /// The new list.
        acl: Acl,
        /// The expected version of the access list.
        expected: Option<i32>,
    },
    /// Changes nothing, but fails if the node is missing or its version differs from `expected`. Use it as a
    /// precondition in a write with several operations.
    Check {
        /// The path.
        path: String,
        /// The expected data version.
        expected: Option<i32>,
    },
}

impl Weigh for Operation {
    fn weight(&self) -> u64 {
        let (path, rest) = match self {
            Operation::Create(Create { path, data, acl, .. }) => (path, data.weight() + acl_weight(acl)),
            Operation::Set { path, data, .. } => (path, data.weight()),
            Operation::SetAcl { path, acl, .. } => (path, acl_weight(acl)),
            Operation::Delete { path, .. } | Operation::Check { path, .. } => (path, 0),
        };
        path.weight() + rest
    }
}
