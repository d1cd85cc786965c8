//! How much data a disk can hold. It needs room for two snapshots, the log between them, and the entries in flight.

use serde::{Deserialize, Serialize};

/// The most that is set aside for entries in flight. A checkpoint writes them a second time.
const MAX_SLACK: u64 = 64 << 20;

/// The space for a node's records, in bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DiskSpace {
    /// The newest complete snapshot, and the log after it.
    pub used: u64,
    /// What the node may write besides. An unfinished snapshot counts as free.
    pub free: u64,
}

impl DiskSpace {
    /// A measurement.
    pub fn new(used: u64, free: u64) -> DiskSpace {
        DiskSpace { used, free }
    }

    fn usable(self) -> u64 {
        let total = self.used.saturating_add(self.free);
        total - MAX_SLACK.min(total / 8 * 3)
    }

    /// The [stored bytes](super::State::stored_bytes) up to which this disk has room for growth.
    pub fn limit(self) -> u64 {
        (self.usable() / 8 * 3).min(self.free / 4 * 3)
    }

    /// The most stored bytes that it can follow. It lies above the limit, so that nearly equal disks fill together.
    pub(super) fn ceiling(self) -> u64 {
        self.limit() / 6 * 7
    }

    /// The length of the log at which a snapshot is due.
    pub(super) fn log_bytes(self) -> u64 {
        (self.usable() / 8).min(self.free / 2)
    }
}

/// What a node tells its peers about its disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct SpaceReport {
    pub(super) space: DiskSpace,
    pub(super) zxid: u64,
    /// The most stored bytes since its last complete snapshot. A node that catches up from it must hold as much.
    pub(super) peak: u64,
    pub(super) is_full: bool,
}
