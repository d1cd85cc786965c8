//! Why a node is quarantined.

use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// The reason why a node is quarantined: it neither votes nor serves with its disk.
// A stored format: append new variants.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Fault {
    /// This peer remembers a start, a promise or an entry that the disk had synced and no longer has.
    Forgotten(NodeId),
    /// The log has commands from a start that the disk has forgotten.
    RepeatedStart,
    /// A majority of the voters has executed other entries. The disk may hold the only copy of an acknowledged write.
    Diverged,
}
