//! The reasons for quarantining a node.

use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// The reason why a node is quarantined. A quarantined node neither votes nor serves clients, because its
/// disk cannot be trusted.
// A stored format: append new variants.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Fault {
    /// The disk has lost synced writes. The given peer remembers that this node stored something that is now
    /// missing from the disk: a Paxos promise, a log entry, or a higher count of process starts.
    Forgotten(NodeId),
    /// The counter of process starts on this disk was rolled back: the log has commands from an earlier run
    /// of this node, but the counter does not include that run.
    RepeatedStart,
    /// This node's history differs from that of a majority of the voters. Its disk may hold the only copy of
    /// an acknowledged write.
    Diverged,
}
