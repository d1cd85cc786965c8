//! Bounds the log that a node with a large state keeps in memory.
//!
//! A snapshot is written to disk only once the log is as large as the state. By then the entries, and the old values
//! that the previous snapshot keeps alive, would take more memory than the state itself. A snapshot in memory shares
//! all its pages with the state and costs little, so the node takes those more often.

use super::Node;

/// Between two compactions the log grows by at least the state's weight divided by this. A compaction visits every
/// page, so this keeps its cost for each entry constant.
const STATE_DIVISOR: u64 = 16;

impl Node {
    /// Compacts the log in memory if it has grown enough. `capture_threshold` is the weight of the log at which a
    /// snapshot is written to disk.
    pub(super) fn compact_if_due(&mut self, capture_threshold: u64) {
        let interval = self.config.compaction_bytes.max(self.state.weight() / STATE_DIVISOR);
        if self.config.compaction_bytes == 0 || capture_threshold <= interval {
            return;
        }

        // A capture begins with a compaction, because it would otherwise copy the pages of the previous snapshot.
        let is_due = self.unsnapshotted >= capture_threshold.min(self.compacted_weight + interval);
        // Entering a configuration takes a snapshot that ends at the stop entry for one whose chunks are on disk.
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
