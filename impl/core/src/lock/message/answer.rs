//! The answers to writes and to questions, and the changes that those who watch are told.

use super::{Acl, Data, SessionId, Zxid};
use crate::lock::error::Error;
use serde::{Deserialize, Serialize};

/// The facts about a node that ZooKeeper's clients see, in ZooKeeper's order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Stat {
    /// The write that created it.
    pub created: Zxid,
    /// The last write of its data.
    pub changed: Zxid,
    /// The leader's clock at its creation, in milliseconds since 1970.
    pub created_ms: u64,
    /// The leader's clock at the last write of its data.
    pub changed_ms: u64,
    /// How often its data was written since.
    pub version: i32,
    /// How often children came or went.
    pub children_version: i32,
    /// How often its access list was written.
    pub acl_version: i32,
    /// The session that it belongs to, if it is ephemeral.
    pub owner: Option<SessionId>,
    /// The number of bytes of its data.
    pub data_length: u32,
    /// The number of its children.
    pub children: u32,
    /// The last write by which a child came or went.
    pub children_changed: Zxid,
}

/// The outcome of one operation.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// The node exists.
    Created {
        /// Its path, with the number of a sequential node.
        path: String,
        /// Its facts.
        stat: Stat,
    },
    /// The node is gone.
    Deleted,
    /// The data or the access list is replaced.
    Set(Stat),
    /// The version is as expected.
    Checked,
}

/// The output of a [`Command`](super::Command). It is kept for retries, so it never holds data of a node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Output {
    /// A session is open.
    Opened(SessionId),
    /// The session is this client's, on this connection.
    Attached {
        /// The number of the connection, for [`Caller::connection`](super::Caller::connection).
        connection: u32,
        /// The session's timeout in milliseconds.
        timeout_ms: u32,
    },
    /// The outcome of a single operation.
    One(Outcome),
    /// The outcomes of several operations, all of which took effect.
    Many(Vec<Outcome>),
    /// Nothing took effect.
    Refused(Error),
    /// Nothing took effect, because of one operation among several.
    RefusedAt {
        /// Its place, from 0.
        at: u32,
        /// The reason.
        error: Error,
    },
    /// The entry took effect and has nothing to say.
    Done,
    /// The entry came too late to have an effect.
    Void,
}

/// A change that those who watch a node are told. Changes are no part of the state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Change {
    /// A node was created.
    Created(String),
    /// A node was deleted.
    Deleted(String),
    /// The data of a node was replaced.
    Data(String),
    /// A child of a node came or went.
    Children(String),
}

impl Change {
    /// The path of the node that changed.
    pub fn path(&self) -> &str {
        match self {
            Change::Created(path) | Change::Deleted(path) | Change::Data(path) | Change::Children(path) => {
                path
            }
        }
    }
}

/// A question, and who asks it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ReadRequest {
    /// The question.
    pub query: Query,
    /// The identities that the caller has proven, as `user:digest`.
    pub identities: Vec<String>,
}

/// A question that changes nothing.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Query {
    /// Whether there is a node at this path.
    Exists(String),
    /// Its data.
    Data(String),
    /// The names of its children.
    Children(String),
    /// Its access list.
    Acl(String),
    /// The session's ephemeral nodes at or below this path.
    Ephemerals(SessionId, String),
}

impl Query {
    /// The path that is asked for.
    pub fn path(&self) -> &str {
        match self {
            Query::Exists(path)
            | Query::Data(path)
            | Query::Children(path)
            | Query::Acl(path)
            | Query::Ephemerals(_, path) => path,
        }
    }
}

/// The answer to a [`Query`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Answer {
    /// The node exists.
    Exists(Stat),
    /// Its data.
    Data(Data, Stat),
    /// The names of its children, sorted.
    Children(Vec<String>, Stat),
    /// Its access list.
    Acl(Acl, Stat),
    /// Paths, sorted by parent and then by name.
    Paths(Vec<String>),
    /// There is no answer.
    Refused(Error),
}
