//! The state of the turns.

use serde::{Deserialize, Serialize};

/// A host in a snapshot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Host {
    /// Its weight.
    pub weight: i8,
    /// It takes part.
    pub is_up: bool,
}

/// Everything there is. Each list has a place for every host.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The hosts.
    pub hosts: Vec<Host>,
    /// Their credits.
    pub credits: Vec<i8>,
    /// The turns that each had in this cycle.
    pub turns: Vec<i8>,
    /// The host that had the last turn, if there was one.
    pub last: Option<u8>,
}
