//! The commands that enter the log, their outputs, and read-only queries.

mod access;
mod answer;
mod operation;

pub(crate) use access::acl_weight;
pub use access::{Acl, Grant, Holder, Permissions};
pub use answer::{Answer, Change, Outcome, Output, Query, ReadRequest, Stat};
pub use operation::{Create, Data, Lifetime, Operation};

use crate::pages::Key;
use quorate_machine::{NodeId, Weigh};
use serde::{Deserialize, Serialize};

/// A session's id: the zxid of the log entry that opened the session. So ids are unique across leaders.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct SessionId(pub u64);

/// A position in the total order of writes, starting at 1: the log index plus one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Zxid(pub u64);

/// The secret with which a client resumes its session on a new connection.
pub type Password = [u8; 16];

/// The sender of a request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Caller {
    /// The caller's session.
    pub session: SessionId,
    /// Which connection of the session sent the request, counted from 0. Requests from earlier connections are refused.
    pub connection: u32,
    /// The identities with which the caller has authenticated, as `user:digest`.
    pub identities: Vec<String>,
}

/// One entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    /// A client opens a session.
    Open {
        /// The time without a heartbeat after which the session may expire, in milliseconds.
        timeout_ms: u32,
        /// The secret with which the client resumes the session.
        password: Password,
    },
    /// A client resumes its session on a new connection.
    Attach {
        /// The session.
        session: SessionId,
        /// The session password.
        password: Password,
    },
    /// A client ends its session.
    Close {
        /// The session.
        session: SessionId,
    },
    /// A client writes: one operation, or several that take effect together or not at all.
    Write {
        /// The client.
        caller: Caller,
        /// The proposing server's clock, in milliseconds since 1970.
        at_ms: u64,
        /// The operations. [`Operations::One`] yields [`Output::One`], and [`Operations::Many`] yields
        /// [`Output::Many`].
        operations: Operations,
    },
    /// The leader removes an empty container, or a node whose TTL has expired.
    Reap {
        /// The path.
        path: String,
        /// The leader's clock at the proposal, in milliseconds since 1970.
        at_ms: u64,
    },
    /// A leader starts its term, which must be greater than every earlier term.
    Lead {
        /// The leader term.
        #[serde(rename = "reign")]
        term: u64,
        /// The leader.
        leader: NodeId,
    },
    /// The leader expires a session that sent no heartbeat for its whole timeout.
    Expire {
        /// The session.
        session: SessionId,
        /// The proposer's leader term. In any other term the entry has no effect.
        #[serde(rename = "reign")]
        term: u64,
        /// How many log entries of the session the leader had seen ([`super::Session::touches`]). If the
        /// session has sent more by the time this command is applied, the command has no effect.
        touches: u64,
        /// The leader's clock at the proposal, in milliseconds since 1970. The session's lock-delays start at
        /// this time.
        at_ms: u64,
    },
    /// Replaces the limits.
    Limit(Limits),
}

/// The operations of one write.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Operations {
    /// One operation.
    One(Operation),
    /// Several operations that take effect atomically.
    Many(Vec<Operation>),
}

/// Limits on the size of the state. They are changed through the log, so they are the same on every replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Limits {
    /// The maximum length of a path in bytes. A longer one is refused with [`super::Error::BadArguments`].
    pub path_bytes: u32,
    /// The maximum size of a node's data in bytes. A request that exceeds this limit, or the limits `nodes`,
    /// `sessions` or `ephemerals`, is refused with [`super::Error::QuotaExceeded`].
    pub data_bytes: u32,
    /// The maximum number of nodes in the tree.
    pub nodes: u32,
    /// The maximum number of open sessions.
    pub sessions: u32,
    /// The maximum number of ephemeral nodes per session. With 0, no node of any kind can be created.
    pub ephemerals: u32,
    /// The maximum size of a reply in bytes. A longer list of children is refused with
    /// [`super::Error::MarshallingError`].
    pub answer_bytes: u32,
}

impl Default for Limits {
    /// Node data and replies are limited to 1 MB, like ZooKeeper's `jute.maxbuffer`. There may be ten million
    /// nodes and a hundred thousand sessions.
    fn default() -> Self {
        Limits {
            path_bytes: 4096,
            data_bytes: 1 << 20,
            nodes: 10_000_000,
            sessions: 100_000,
            ephemerals: 100_000,
            answer_bytes: 1 << 20,
        }
    }
}

impl Weigh for Command {
    fn weight(&self) -> u64 {
        const FIXED: u64 = 64;
        FIXED
            + match self {
                Command::Write { caller, operations, .. } => caller.weight() + operations.weight(),
                Command::Reap { path, .. } => path.weight(),
                Command::Open { .. }
                | Command::Attach { .. }
                | Command::Close { .. }
                | Command::Lead { .. }
                | Command::Expire { .. }
                | Command::Limit(_) => 0,
            }
    }
}

impl Weigh for Caller {
    fn weight(&self) -> u64 {
        self.identities.iter().map(Weigh::weight).sum()
    }
}

impl Weigh for Operations {
    fn weight(&self) -> u64 {
        match self {
            Operations::One(operation) => operation.weight(),
            Operations::Many(all) => all.iter().map(Weigh::weight).sum(),
        }
    }
}

impl Key for SessionId {
    fn head(&self) -> u128 {
        self.0.into()
    }
}

impl Weigh for SessionId {}
