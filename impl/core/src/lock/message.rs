//! The commands that enter the log, their outputs, and the questions that change nothing.

mod access;
mod answer;
mod operation;

pub(super) use access::acl_weight;
pub use access::{Acl, Grant, Holder, Permissions};
pub use answer::{Answer, Change, Outcome, Output, Query, ReadRequest, Stat};
pub use operation::{Create, Data, Lifetime, Operation};

use crate::pages::Key;
use quorate_machine::{NodeId, Weigh};
use serde::{Deserialize, Serialize};

/// The name of a session: the place of its opening in the log, so that no two sessions share a name under any leader.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct SessionId(pub u64);

/// A point in the order of all writes, from 1. A write that a node shows by it is the only one of this number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Zxid(pub u64);

/// The secret by which a client takes its session to another server.
pub type Password = [u8; 16];

/// The sender of a request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Caller {
    /// Its session.
    pub session: SessionId,
    /// The connection of that session, counted from 0. A request that an earlier connection left behind is refused.
    pub connection: u32,
    /// The identities that it has proven, as `user:digest`.
    pub identities: Vec<String>,
}

/// One entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    /// A client opens a session.
    Open {
        /// The time without a sign of life after which the session may expire, in milliseconds.
        timeout_ms: u32,
        /// The secret with which the client comes back to it.
        password: Password,
    },
    /// A client comes back to its session, on a new connection.
    Attach {
        /// The session.
        session: SessionId,
        /// Its password.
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
        /// The leader's clock at the proposal, in milliseconds since 1970.
        at_ms: u64,
        /// The operations, in order. All but [`Output::Many`] of one operation is answered by [`Output::One`].
        operations: Operations,
    },
    /// The leader removes a container that is empty, or a node whose time is over.
    Reap {
        /// The path.
        path: String,
        /// The leader's clock at the proposal, in milliseconds since 1970.
        at_ms: u64,
    },
    /// A leader begins its reign. Its number is greater than that of any reign before.
    Lead {
        /// The reign.
        reign: u64,
        /// The server that leads.
        leader: NodeId,
    },
    /// The leader has heard nothing from a session for its whole timeout.
    Expire {
        /// The session.
        session: SessionId,
        /// The reign in which the leader watched it. In a later one the entry has no effect.
        reign: u64,
        /// How many entries of the session the leader knew ([`super::Session::touches`]). If there are more, the entry has
        /// no effect.
        touches: u64,
        /// The leader's clock at the proposal, in milliseconds since 1970. Lock-delays begin here.
        at_ms: u64,
    },
    /// Other limits hold from here on.
    Limit(Limits),
}

/// The operations of one write.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Operations {
    /// One operation.
    One(Operation),
    /// Several that take effect together or not at all.
    Many(Vec<Operation>),
}

/// Bounds on the state, the same on every replica because they change through the log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Limits {
    /// Bytes of a path. A longer one is refused with [`super::Error::BadArguments`].
    pub path_bytes: u32,
    /// Bytes of data of one node. More are refused with [`super::Error::QuotaExceeded`], as is whatever goes beyond the
    /// following three.
    pub data_bytes: u32,
    /// Nodes in the tree.
    pub nodes: u32,
    /// Open sessions.
    pub sessions: u32,
    /// Ephemeral nodes of one session.
    pub ephemerals: u32,
    /// Bytes of an answer. A longer list of children is refused with [`super::Error::MarshallingError`].
    pub answer_bytes: u32,
}

impl Default for Limits {
    /// Data and answers of 1 MB, as ZooKeeper's `jute.maxbuffer`; ten million nodes, a hundred thousand sessions.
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
        const REST: u64 = 64;
        REST + match self {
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
