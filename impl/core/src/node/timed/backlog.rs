//! The records that a node has issued, and that its disk has not written yet.

use crate::node::disk_budget::entry_weight;
use crate::node::{DiskSpace, Write};
use crate::paxos;

/// A count of records that wait for the disk.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Backlog {
    bytes: u64,
    checkpoints: u32,
}

impl Backlog {
    /// Counts a record. Snapshot chunks need no weight: the node waits for the disk after every few, and their space
    /// counts as free.
    pub fn add(&mut self, write: &Write) {
        self.bytes += paxos::Config::SLOT;
        match write {
            Write::Log(write) => self.bytes += entry_weight(write),
            Write::Checkpoint(_) => self.checkpoints += 1,
            _ => {}
        }
    }

    /// Takes off a part that the disk has written.
    pub fn remove(&mut self, written: Backlog) {
        self.bytes -= written.bytes;
        self.checkpoints -= written.checkpoints;
    }

    /// The approximate size of the records.
    pub fn bytes(self) -> u64 {
        self.bytes
    }

    /// The space that is left of `measured` once these records are written too. `None` if they include a checkpoint,
    /// which frees an unknown amount.
    pub fn deduct_from(self, measured: DiskSpace) -> Option<DiskSpace> {
        (self.checkpoints == 0).then(|| measured.after_writing(self.bytes))
    }
}
