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

    pub(super) fn total(self) -> u64 {
        self.used.saturating_add(self.free)
    }

    /// The same disk, with files of another size.
    pub(super) fn with_used(self, bytes: u64) -> DiskSpace {
        let used = bytes.min(self.total());
        DiskSpace { used, free: self.total() - used }
    }

    pub(super) fn after_writing(self, bytes: u64) -> DiskSpace {
        self.with_used(self.used.saturating_add(bytes))
    }

    /// The size of the largest snapshot that fits. The rest is a margin for the file system.
    pub(super) fn room_for_snapshot(self) -> u64 {
        self.free / 16 * 15
    }

    /// The bytes that may be written while a snapshot of this size must still fit. The margin is wider than that of
    /// `room_for_snapshot`, so that the snapshot also fits if the next measurement is a little lower than expected.
    pub(super) fn spare_beside(self, snapshot: u64) -> u64 {
        (self.free / 8 * 7).saturating_sub(snapshot)
    }

    /// The bytes that are spare after each snapshot of a state of this size.
    pub(super) fn lasting_room(self, state: u64) -> u64 {
        self.with_used(state).spare_beside(state)
    }

    /// The weight of the largest command that may use the reserve. It leaves as much for the commands in flight.
    /// The floor counts twice, so that an admitted command still fits if the next measurement is a few blocks lower.
    pub(super) fn room_for_delete(self, floor: u64) -> u64 {
        self.free.saturating_sub(2 * floor) / 2
    }

    fn usable(self) -> u64 {
        let total = self.total();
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

impl SpaceReport {
    /// The weight of the largest command that this disk can take again and again without its reserve, given the size
    /// of the state. It does not depend on the length of the log, so a burst of writes does not lower it.
    pub(super) fn room_for_write(self, state: u64, reserve: u64) -> u64 {
        // The state may have grown since the report, through writes that the disk had room for.
        if self.peak.min(state) > self.space.room_for_snapshot() {
            return 0;
        }

        // The first bound keeps snapshots from following each other without a pause.
        let lasting = self.space.lasting_room(state).saturating_sub(state / 16);
        let unreserved = self.space.total().saturating_sub(2 * state + reserve);

        // An entry needs three times its size, and the last quarter is for the log since the last snapshot.
        lasting.min(unreserved) / 4
    }
}
