//! The state of one service: its instances, and the lists that clients read.

use serde::{Deserialize, Serialize};

/// The position of a request in the log. The first request has the index 2, because a list that never existed
/// has the index 1.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Index(pub u64);

/// The sequence number of a health check's result. 0 means that there is no result yet.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Number(pub u64);

/// An instance that is registered.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Record {
    /// The request that registered it.
    pub registration: Index,
    /// The request that last updated it.
    pub described: Index,
    /// Whether it has the model's single tag.
    pub is_tagged: bool,
    /// Its health check passes.
    pub is_passing: bool,
    /// The sequence number of the check's last result.
    pub number: Number,
    /// It is out of service.
    pub is_maintained: bool,
}

/// A list that clients read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct List {
    /// Only instances with the tag.
    pub is_tagged: bool,
    /// Only instances that pass.
    pub is_passing: bool,
}

/// Every list.
pub const LISTS: [List; 4] = [
    List { is_tagged: false, is_passing: false },
    List { is_tagged: false, is_passing: true },
    List { is_tagged: true, is_passing: false },
    List { is_tagged: true, is_passing: true },
];

/// The reply to a request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// The instance is registered.
    Registered,
    /// The request succeeded.
    Done,
    /// There is no such instance or registration.
    Unknown,
    /// The request is stale: its sender had not seen a later change.
    Stale,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The index of the last request.
    pub now: Index,
    /// Each instance, if it is registered.
    pub records: Vec<Option<Record>>,
    /// For each instance, a tombstone: the index of its last deregistration, even if it was not registered
    /// then. 0 if it is registered, or was never deregistered.
    pub removed: Vec<Index>,
    /// The index of each of [`LISTS`].
    pub lists: [Index; LISTS.len()],
    /// The reply to the last request.
    pub reply: Option<Reply>,
}

/// An instance as a client sees it: its number, its registration, and whether it is tagged, passing, and out
/// of service.
pub type Seen = (usize, Index, bool, bool, bool);

impl State {
    /// The instances in a list, as a client sees them.
    pub fn members(&self, list: List) -> Vec<Seen> {
        let records = self.records.iter().enumerate();
        let records = records.filter_map(|(instance, record)| Some((instance, (*record)?)));
        records
            .filter(|(_, record)| record.is_tagged || !list.is_tagged)
            .filter(|(_, record)| (record.is_passing && !record.is_maintained) || !list.is_passing)
            .map(|(instance, record)| {
                let Record { registration, is_tagged, is_passing, is_maintained, .. } = record;
                (instance, registration, is_tagged, is_passing, is_maintained)
            })
            .collect()
    }
}
