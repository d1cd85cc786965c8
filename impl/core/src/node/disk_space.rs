//! Computes how much data a disk can hold. A disk needs room for two snapshots, the log between them, and the
//! entries in flight.

use serde::{Deserialize, Serialize};

/// The maximum disk space, in bytes, that is reserved for log entries in flight while a snapshot is written.
/// Those entries are stored twice: in the log, and again in the checkpoint record that completes the
/// snapshot.
const MAX_SLACK: u64 = 64 << 20;

/// The disk space that is available for a node's log and snapshots, in bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DiskSpace {
    /// The bytes used by the newest complete snapshot and the log after it.
    pub used: u64,
    /// The bytes that the node may still write. The space of an unfinished snapshot counts as free.
    pub free: u64,
}

impl DiskSpace {
    /// Creates a measurement from the used and the free bytes.
    pub fn new(used: u64, free: u64) -> DiskSpace {
        DiskSpace { used, free }
    }

    fn usable(self) -> u64 {
        let total = self.used.saturating_add(self.free);
        total - MAX_SLACK.min(total / 8 * 3)
    }

    /// The size of the state, in [stored bytes](super::State::stored_bytes), beyond which this disk has no
    /// room for writes that add data.
    pub fn limit(self) -> u64 {
        (self.usable() / 8 * 3).min(self.free / 4 * 3)
    }

    /// The largest state, in bytes as counted by `State::stored_bytes`, at which a node with this disk still
    /// accepts entries from the leader. It is a sixth above `limit`, the size at which client writes are
    /// refused. With this margin, a node whose disk is slightly smaller than its peers' disks keeps
    /// replicating until the peers reach their own `limit`.
    pub(super) fn ceiling(self) -> u64 {
        self.limit() / 6 * 7
    }

    /// The size of the log, in bytes, at which the node must take a snapshot so that the log does not fill
    /// this disk.
    pub(super) fn log_bytes(self) -> u64 {
        (self.usable() / 8).min(self.free / 2)
    }
}

/// What a node tells its peers about its disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct SpaceReport {
    pub(super) space: DiskSpace,
    pub(super) zxid: u64,
    /// The highest value of `State::stored_bytes` on this node since its last complete snapshot. A peer that
    /// catches up from this node needs room for that much data.
    pub(super) peak: u64,
    pub(super) is_full: bool,
}
