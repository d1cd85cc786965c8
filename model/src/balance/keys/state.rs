//! The state of one key.

use serde::{Deserialize, Serialize};

/// A place in the order of requests. A key that never was has the index 1.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Index(pub u64);

/// The holder of the key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Holder {
    /// The session.
    pub session: u8,
    /// The request that granted it.
    pub token: Index,
}

/// The key, while it exists.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// Its value.
    pub value: u8,
    /// The request that changed it last.
    pub modified: Index,
    /// Its holder.
    pub holder: Option<Holder>,
}

/// The answer to a request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// It is done. After an acquisition, with the token.
    Done(Index),
    /// Nothing has changed.
    Refused(Refusal),
}

/// The reason for a refusal.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Refusal {
    /// The session has ended.
    Ended,
    /// There is no such key.
    Unknown,
    /// It has changed since.
    Changed,
    /// Another session has it.
    Taken,
    /// The lock-delay is not over.
    Delayed,
    /// The session does not have it.
    NotHeld,
}

/// Everything there is.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The last request.
    pub now: Index,
    /// Is the session open?
    pub open: Vec<bool>,
    /// The key, if it exists.
    pub entry: Option<Entry>,
    /// The request that deleted the key; 0 if it exists, or never did.
    pub deleted: Index,
    /// The session of the last holder has ended, and nobody has taken the key since.
    pub is_resting: bool,
    /// The answer to the last request.
    pub reply: Option<Reply>,
}

impl State {
    /// The index of the key, which tells those who wait that it has changed.
    pub fn index(&self) -> Index {
        self.entry.map_or(self.deleted.max(Index(1)), |entry| entry.modified)
    }

    /// The holder of the key.
    pub fn holder(&self) -> Option<Holder> {
        self.entry.and_then(|entry| entry.holder)
    }
}

#[doc(hidden)]
pub use crate::renamed::balance_keys_state::*;
