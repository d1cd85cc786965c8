//! The production core, with one-byte commands.

use quorate_core::paxos::{Replica, Value};
use serde::{Deserialize, Serialize};

/// The production core, with small chunks of snapshots.
pub type Core = Replica<u8, Part>;

/// One chunk of a snapshot: the values of every n-th slot. So every chunk differs between two snapshots, and a mixture of
/// their chunks is noticed.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Part(pub Vec<Value<u8>>);

impl Part {
    /// Chunk `at` of `of` chunks of the state after these values.
    pub fn of(values: &[Value<u8>], at: u32, of: u32) -> Part {
        Part(values.iter().skip(at as usize).step_by(of as usize).cloned().collect())
    }

    /// The values of a snapshot, from all its chunks in order.
    pub fn join(parts: &[Part]) -> Vec<Value<u8>> {
        let slots = parts.iter().map(|Part(values)| values.len()).sum();
        let value = |slot: usize| parts[slot % parts.len()].0.get(slot / parts.len());
        (0..slots).filter_map(value).cloned().collect()
    }
}
