//! A small volume, which counts the encoded bytes of a server's records.

use quorate_core::node::{DiskSpace, Durable, Write};
use quorate_core::paxos;
use quorate_machine::Plain;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Volume {
    size: u64,
    used: u64,
    unfinished_snapshot: u64,
}

impl Volume {
    pub(super) fn new(size: u64, files: &Durable) -> Volume {
        let log = paxos::Durable { partial: None, ..files.log().clone() };
        Volume { size, used: encoded_bytes(&log), unfinished_snapshot: 0 }
    }

    pub(super) fn space(&self) -> DiskSpace {
        DiskSpace::new(self.used, self.size.saturating_sub(self.used))
    }

    /// Returns whether the record fits.
    pub(super) fn write(&mut self, write: &Write) -> bool {
        let bytes = encoded_bytes(write);
        match write {
            Write::Log(paxos::Write::Chunk { at: 0, .. }) => self.unfinished_snapshot = bytes,
            Write::Log(paxos::Write::Chunk { .. }) | Write::Checkpoint(_) => {
                self.unfinished_snapshot += bytes
            }
            _ => self.used += bytes,
        }

        let fits = self.used + self.unfinished_snapshot <= self.size;
        if let Write::Checkpoint(_) = write {
            self.used = std::mem::take(&mut self.unfinished_snapshot);
        }
        fits
    }
}

fn encoded_bytes(value: &impl Plain) -> u64 {
    let mut bytes = Vec::new();
    quorate_wire::encode(value, &mut bytes);
    bytes.len() as u64
}
