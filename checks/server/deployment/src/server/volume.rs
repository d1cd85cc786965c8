//! A small volume, which counts the encoded bytes of a server's records.

use crate::setup::{FLIGHT_MS, SMALL_RESERVE_BYTES};
use quorate_core::node::timed::Backlog;
use quorate_core::node::{DiskSpace, Durable, Write};
use quorate_core::paxos;
use quorate_machine::Plain;
use std::collections::VecDeque;

/// A server measures its volume this often, and whenever a 32nd of the free space has gone.
const MEASURE_MS: u64 = 500;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Volume {
    size: u64,
    /// The bytes that another program has taken.
    foreign: u64,
    filled_at: u64,
    /// Whether a snapshot that ended after the last fill has freed the room for another, so that the volume was not full.
    pub(super) has_escaped_fill: bool,
    /// The lowest free space since the last fill.
    pub(super) least_free: u64,
    used: u64,
    unfinished_snapshot: u64,
    /// The value of `used` as of the last sync, and after each later record.
    synced: u64,
    unsynced: VecDeque<(u64, Backlog)>,
    backlog: Backlog,
    /// The time of the last measurement that the node has got, and its free bytes.
    measured: (u64, u64),
    /// The most by which a measurement has exceeded the space that the issued records leave.
    pub(super) overrated: u64,
}

impl Volume {
    pub(super) fn new(size: u64, files: &Durable) -> Volume {
        let used = encoded_bytes(&paxos::Durable { partial: None, ..files.log().clone() });
        Volume {
            size,
            foreign: 0,
            filled_at: 0,
            has_escaped_fill: false,
            least_free: size,
            used,
            unfinished_snapshot: 0,
            synced: used,
            unsynced: VecDeque::new(),
            backlog: Backlog::default(),
            measured: (0, 0),
            overrated: 0,
        }
    }

    /// A measurement. As in the server, it misses the records that still wait for the disk.
    pub(super) fn space(&self) -> DiskSpace {
        DiskSpace::new(self.synced, self.size.saturating_sub(self.foreign + self.synced))
    }

    /// What the server tells its node, if a measurement is due.
    pub(super) fn measure(&mut self, now: u64) -> Option<DiskSpace> {
        let space = self.space();
        let (measured_at, free) = self.measured;
        if now < measured_at + MEASURE_MS && space.free.abs_diff(free) <= free / 32 {
            return None;
        }

        let left = self.backlog.deduct_from(space)?;
        self.measured = (now, space.free);
        self.overrated = self.overrated.max(left.free.saturating_sub(self.free_bytes()));
        Some(left)
    }

    /// The space for a snapshot, once all records are written.
    pub(super) fn free_bytes(&self) -> u64 {
        self.size.saturating_sub(self.foreign + self.used)
    }

    /// Lets another program take all free space except the server's reserve.
    pub(super) fn fill(&mut self, reserve: u64, now: u64) {
        self.filled_at = now;
        self.foreign += self.free_bytes().saturating_sub(self.unfinished_snapshot + reserve);
        self.has_escaped_fill = false;
        self.least_free = self.free_bytes();
    }

    pub(super) fn clear(&mut self) {
        self.foreign = 0;
    }

    /// Returns whether the record fits.
    pub(super) fn write(&mut self, write: &Write, now: u64) -> bool {
        let bytes = encoded_bytes(write);
        match write {
            Write::Log(paxos::Write::Chunk { at: 0, .. }) => self.unfinished_snapshot = bytes,
            Write::Log(paxos::Write::Chunk { .. }) | Write::Checkpoint(_) => {
                self.unfinished_snapshot += bytes
            }
            _ => self.used += bytes,
        }

        // The server cannot withdraw what it began before the fill, so that wins the race for the space.
        let own = self.used + self.unfinished_snapshot;
        if now < self.filled_at + FLIGHT_MS && self.foreign + own > self.size {
            self.foreign = self.size.saturating_sub(own + SMALL_RESERVE_BYTES / 8);
        }

        self.least_free = self.least_free.min(self.free_bytes());
        let fits = self.foreign + own <= self.size;
        if let Write::Checkpoint(_) = write {
            self.used = std::mem::take(&mut self.unfinished_snapshot);
            self.has_escaped_fill |= self.foreign > 0 && self.free_bytes() > self.used;
        }

        let mut record = Backlog::default();
        record.add(write);
        self.backlog.add(write);
        self.unsynced.push_back((self.used, record));
        fits
    }

    /// Notes that the oldest `count` unsynced records are durable.
    pub(super) fn sync(&mut self, count: usize) {
        for (used, record) in self.unsynced.drain(..count) {
            self.synced = used;
            self.backlog.remove(record);
        }
    }
}

fn encoded_bytes(value: &impl Plain) -> u64 {
    let mut bytes = Vec::new();
    quorate_wire::encode(value, &mut bytes);
    bytes.len() as u64
}
