//! The records, timers and indexes.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The number of keys.
pub(super) const KEYS: u8 = 2;

/// Identifies a record. A node's instance and checks have the number of that node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Id {
    /// A node.
    Node(u8),
    /// Its instance.
    Instance(u8),
    /// The TTL check of the node.
    NodeCheck(u8),
    /// The TTL check of the instance.
    InstanceCheck(u8),
    /// A session. When it ends, session 0 releases its keys, and session 1 deletes them.
    Session(u8),
    /// A key.
    Key(u8),
}

/// The contents of a record.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Value {
    /// A node with this address.
    Address(u8),
    /// An instance of this service.
    Service(u8),
    /// A check that passes.
    Passing,
    /// A check that fails.
    Critical,
    /// A session with this parent.
    Bound(Id),
    /// A key with its value, its holder and its lock index.
    Entry(u8, Option<u8>, u64),
}

/// Something that happens after a time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Timer {
    /// This session ends, or this check becomes critical.
    Ttl(Id),
    /// This instance is removed, because its check is critical.
    Deregister(u8),
    /// This key can be acquired again.
    LockDelay(u8),
}

/// A read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Query {
    /// The instances of this service, with their nodes and checks.
    Health(u8),
    /// All sessions.
    Sessions,
    /// This key.
    Key(u8),
    /// All keys.
    Keys,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct State {
    /// The index of the last transaction.
    pub now: u64,
    /// The records that exist.
    pub records: BTreeMap<Id, Value>,
    /// The index at which each running timer was last started.
    pub timers: BTreeMap<Timer, u64>,
    /// The index of each query.
    pub indexes: BTreeMap<Query, u64>,
    /// The positions of the operations that the last transaction refused.
    pub refused: Vec<u32>,
}

impl Id {
    /// Every id.
    pub fn all() -> impl Iterator<Item = Id> {
        let kinds = [Id::Node, Id::Instance, Id::NodeCheck, Id::InstanceCheck, Id::Session, Id::Key];
        kinds.into_iter().flat_map(|kind| [0, 1].map(kind))
    }

    /// The record whose removal also removes this one, which has the contents `value`.
    pub(super) fn parent(self, value: Value) -> Option<Id> {
        match (self, value) {
            (Id::Instance(node) | Id::NodeCheck(node), _) => Some(Id::Node(node)),
            (Id::InstanceCheck(node), _) => Some(Id::Instance(node)),
            (_, Value::Bound(parent)) => Some(parent),
            _ => None,
        }
    }
}

impl Query {
    /// Every query.
    pub const ALL: [Query; 6] =
        [Query::Health(0), Query::Health(1), Query::Sessions, Query::Key(0), Query::Key(1), Query::Keys];
}

impl State {
    pub(super) fn get(&self, id: Id) -> Option<Value> {
        self.records.get(&id).copied()
    }

    /// The session that holds a key.
    pub(super) fn holder(&self, key: u8) -> Option<u8> {
        match self.get(Id::Key(key)) {
            Some(Value::Entry(_, holder, _)) => holder,
            _ => None,
        }
    }

    /// The lock index of a key, which counts its acquisitions; 0 for a missing key.
    pub(super) fn lock_index(&self, key: u8) -> u64 {
        match self.get(Id::Key(key)) {
            Some(Value::Entry(_, _, lock_index)) => lock_index,
            _ => 0,
        }
    }

    /// The records that `query` returns.
    pub(super) fn result(&self, query: Query) -> impl Iterator<Item = (&Id, &Value)> {
        self.records.iter().filter(move |(id, _)| match (query, **id) {
            (
                Query::Health(name),
                Id::Node(node) | Id::Instance(node) | Id::NodeCheck(node) | Id::InstanceCheck(node),
            ) => self.get(Id::Instance(node)) == Some(Value::Service(name)),
            (Query::Key(wanted), Id::Key(key)) => wanted == key,
            (Query::Sessions, Id::Session(_)) | (Query::Keys, Id::Key(_)) => true,
            _ => false,
        })
    }
}
