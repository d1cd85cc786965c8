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
    /// The index of the request that registered the instance.
    pub registration: Index,
    /// The index of the request that last updated the instance.
    pub described: Index,
    /// Whether the instance is tagged. The model has only one tag.
    pub is_tagged: bool,
    /// Whether the instance's health check passes.
    pub is_passing: bool,
    /// The sequence number of the check's last result.
    pub number: Number,
    /// Whether the instance is in maintenance mode.
    pub is_maintained: bool,
}

/// A list of instances that clients can read, defined by two filters.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct List {
    /// Whether the list has only tagged instances.
    pub is_tagged: bool,
    /// Whether the list has only passing instances.
    pub is_passing: bool,
}

/// Every combination of the two filters.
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
    /// For each instance, a tombstone: the index of its last deregistration request, even one that found the
    /// instance unregistered. 0 if the instance is registered now, or was never deregistered.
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
        let mut members = Vec::new();
        for (instance, record) in self.records.iter().enumerate() {
            let Some(Record { registration, is_tagged, is_passing, is_maintained, .. }) = *record else {
                continue;
            };

            let matches_tag = is_tagged || !list.is_tagged;
            let matches_health = (is_passing && !is_maintained) || !list.is_passing;
            if matches_tag && matches_health {
                members.push((instance, registration, is_tagged, is_passing, is_maintained));
            }
        }
        members
    }
}
