//! The log, the replicas and the watchers.

use serde::{Deserialize, Serialize};

/// The maximum number of watched lists.
pub const LISTS: usize = 2;

/// The version of a watched list. It identifies the log entry that last changed the list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Index(pub u8);

impl Index {
    /// The index of a list that no entry has changed.
    pub const FIRST: Index = Index(1);

    /// The index of a list that was last changed by the entry at this log position.
    pub fn of(position: u8) -> Index {
        // Positions count from 0, and the first entry gets the index after `FIRST`.
        Index(position + 2)
    }
}

/// A replica of the registry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Replica {
    /// The number of log entries that the replica has applied.
    pub applied: u8,
    /// The index of each watched list at this replica.
    pub indices: [Index; LISTS],
}

/// The progress of a watcher's query.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Call {
    /// The watcher has no query in flight.
    Idle,
    /// This replica has yet to evaluate the query, which is new or was woken.
    Asking(u8),
    /// The query waits at this replica.
    Waiting(u8),
    /// The result with this index is in flight.
    Answered(Index),
}

/// A watcher.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Watcher {
    /// The index of the watcher's last result; 0 before the first result.
    pub known: Index,
    /// The state of the watcher's current query.
    pub call: Call,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// For each entry, the lists that it changes.
    pub log: Vec<[bool; LISTS]>,
    /// The replicas.
    pub replicas: Vec<Replica>,
    /// The watchers.
    pub watchers: Vec<Watcher>,
}

impl State {
    /// The index of each list after the first `length` entries.
    pub fn indices(&self, length: u8) -> [Index; LISTS] {
        let last = |list: usize| (0..length).rfind(|position| self.log[usize::from(*position)][list]);
        std::array::from_fn(|list| last(list).map_or(Index::FIRST, Index::of))
    }
}
