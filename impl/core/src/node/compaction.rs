//! Bounds the size of the in-memory log on a node with a large state.
//!
//! A snapshot is written to disk only once the log is as large as the state. Waiting that long to compact the
//! log would more than double the memory use: the log entries stay in memory, and the previous snapshot still
//! holds values that have since been overwritten. So the node also compacts the log earlier, with snapshots
//! that it keeps only in memory. These are cheap, because they are copy-on-write clones of the state.

use super::Node;

/// Between two compactions, the log must grow by at least the state's size divided by this number. A
/// compaction takes time proportional to the state's size, so this minimum keeps the amortized cost per entry
/// constant.
const STATE_DIVISOR: u64 = 16;

impl Node {
    /// Compacts the in-memory log if a compaction is due. `capture_threshold` is the size of the log, in
    /// bytes, at which the node writes a snapshot to disk.
    pub(super) fn compact_if_due(&mut self, capture_threshold: u64) {
        let interval = self.config.compaction_bytes.max(self.state.weight() / STATE_DIVISOR);
        if self.config.compaction_bytes == 0 || capture_threshold <= interval {
            return;
        }

        // Also compact just before a snapshot is written to disk, in order to free the previous snapshot.
        // Pages are copy-on-write, so an old snapshot keeps an extra copy of every page that has changed
        // since it was taken.
        let is_due = self.unsnapshotted >= capture_threshold.min(self.compacted_weight + interval);
        // Do not compact between a stop entry (a membership change) and the switch to the next configuration.
        // `enter_configuration` would mistake the in-memory snapshot for one that is already on disk.
        let is_possible = self.capture.is_none() && !self.is_sealed() && !self.has_failed;
        if !is_due || !is_possible {
            return;
        }

        self.compacted_weight = self.unsnapshotted;
        let take_snapshot = || {
            self.state.tree.flatten();
            self.state.to_snapshot()
        };
        self.replica.compact_in_memory(take_snapshot, &mut self.from_log);
    }
}
