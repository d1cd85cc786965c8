//! How much of its volume a node may use.
//!
//! Only a checkpoint frees space, and it is written beside the log that it replaces. So the log stays within half of what
//! the volume has for this directory. Another program can still take the rest, and the node then waits until that returns.

use super::log::Log;
use rustix::fs::{StatVfs, statvfs};
use std::path::{self, Path};
use std::time::Duration;
use tokio::time::Instant;

/// Is kept for the small writes of elections and queries.
pub(super) const RESERVE: u64 = 256 << 10;

/// More room than this is not reported, and is measured only at intervals.
const AMPLE: u64 = 16 << 20;
const MEASURE_INTERVAL: Duration = Duration::from_millis(100);

/// The least distance of the log's limit from half of the capacity, unless the volume is tiny.
const MIN_MARGIN: u64 = 6 << 20;

/// The room of a checkpoint that lies within that margin. Small commands must go on there, as they may shrink the state.
const MARGIN_ROOM: u64 = 32 << 10;

/// The room is reported in multiples of this, so that not every commit changes it.
const ROOM_STEP: u64 = 16 << 10;

/// The size of the volume on which this directory is, or will be created.
pub(crate) fn volume_bytes(directory: &Path) -> Option<u64> {
    let volume = path::absolute(directory).ok()?.ancestors().find_map(|path| statvfs(path).ok())?;
    Some(volume.f_blocks.saturating_mul(volume.f_frsize)).filter(|bytes| *bytes > 0)
}

pub(super) struct Gauge {
    free: u64,
    /// The most that the log and the free space have come to. What another program takes later may return.
    capacity: u64,
    checkpoint_end: u64,
    measured_at: Option<Instant>,
}

impl Gauge {
    pub(super) fn new(log: &Log) -> Gauge {
        let mut gauge = Gauge { free: 0, capacity: 0, checkpoint_end: 0, measured_at: None };
        gauge.measure(log);
        gauge
    }

    /// No job may run meanwhile, or its file would count as another program's.
    pub(super) fn measure(&mut self, log: &Log) {
        self.checkpoint_end = log.checkpoint_end;
        if self.free >= 4 * AMPLE && self.measured_at.is_some_and(|at| at.elapsed() < MEASURE_INTERVAL) {
            return;
        }

        // Some file systems report no size.
        let volume = log.directory.volume().filter(|volume: &StatVfs| volume.f_blocks > 0);
        self.free = volume.map_or(u64::MAX, |volume| volume.f_bavail.saturating_mul(volume.f_frsize));
        self.capacity = self.capacity.max(self.free.saturating_add(log.end));
        self.measured_at = Some(Instant::now());
    }

    /// The size up to which a log leaves room for its successor. That can be larger by the commands in flight, and by the
    /// entries that are kept beside a snapshot.
    pub(super) fn log_limit(&self) -> u64 {
        let margin = (self.capacity / 16).max(MIN_MARGIN).min(self.capacity / 4);
        self.capacity / 2 - margin
    }

    /// How far the log may grow beyond its checkpoint.
    pub(super) fn headroom(&self) -> u64 {
        self.log_limit().saturating_sub(self.checkpoint_end)
    }

    /// An attempt takes as long as a checkpoint, and holds all free space for a moment.
    pub(super) fn may_fit_checkpoint(&self) -> bool {
        self.free >= self.checkpoint_end / 2
    }

    /// How many more bytes of commands the directory can take; `u64::MAX` if that is ample.
    pub(super) fn room(&self) -> u64 {
        let has_margin = self.checkpoint_end + 4 * RESERVE <= self.capacity / 2;
        let headroom = self.headroom().max(if has_margin { MARGIN_ROOM } else { 0 });
        let room = self.free.saturating_sub(RESERVE).min(headroom);
        if room >= AMPLE { u64::MAX } else { room - room % ROOM_STEP }
    }
}
