//! The work between commits: sealing a log that has paused, noticing deleted files, and measuring the space.

use super::format::{Header, Kind, Name};
use super::space::{Gauge, Measurement, Trust};
use super::{Storage, StorageError};
use quorate_core::node::Write;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

/// A log is sealed after this long without a batch. Under load, each sync makes the evidence for the previous one durable.
const SEAL_AFTER: Duration = Duration::from_millis(750);
const INSPECT_EVERY: Duration = Duration::from_millis(500);

/// The pause after which a log is sealed, if its last sync took this long. A seal takes two syncs, and on a slow disk
/// it would otherwise get between the writes of a busy client.
pub(super) fn seal_delay(sync: Duration) -> Duration {
    if sync < SEAL_AFTER / 2 { SEAL_AFTER } else { 10 * sync }
}

impl Storage {
    /// Maintains the directory until the queue has writes. Returns `None` once the queue is closed.
    /// `report` gets each measurement of the space.
    pub(crate) fn wait_for_writes(
        &mut self,
        queue: &Receiver<Vec<Write>>,
        mut report: impl FnMut(Measurement),
    ) -> Result<Option<Vec<Write>>, StorageError> {
        loop {
            self.maintain(Instant::now())?;
            if let Some(measurement) = self.take_measurement() {
                report(measurement);
            }

            let mut deadline = self.inspected_at + INSPECT_EVERY;
            if let Some(seal_at) = self.seal_at {
                deadline = deadline.min(seal_at);
            }

            match queue.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
                Ok(writes) => return Ok(Some(writes)),
                Err(RecvTimeoutError::Disconnected) => return Ok(None),
                Err(RecvTimeoutError::Timeout) => {}
            }
        }
    }

    /// Begins to measure the space, and to keep a reserve. Returns the first measurement.
    pub(crate) fn watch_space(&mut self) -> Option<Measurement> {
        self.gauge = Some(Gauge::new(self.disk.path("")));
        self.measure();
        self.take_measurement()
    }

    /// The measurement that followed the last append, if there is a new one.
    pub(crate) fn take_measurement(&mut self) -> Option<Measurement> {
        self.gauge.as_mut()?.news.take()
    }

    pub(super) fn measure(&mut self) {
        let Some(gauge) = &mut self.gauge else { return };
        let trust = if self.disk.is_removing() {
            Trust::Never
        } else if self.disk.was_full.take() {
            Trust::AtOnce
        } else {
            Trust::IfSeenTwice
        };

        gauge.refill_reserve();
        gauge.measure(self.segment.header(), self.disk.stats().bytes_written, trust);
    }

    pub(super) fn measure_if_due(&mut self) {
        let written = self.disk.stats().bytes_written;
        let is_due = self.gauge.as_ref().is_some_and(|gauge| gauge.is_due(self.segment.header(), written));
        if is_due || self.disk.was_full.get() {
            self.measure();
        }
    }

    /// Does the work that is due.
    pub(super) fn maintain(&mut self, now: Instant) -> Result<(), StorageError> {
        let has_paused = self.seal_at.is_some_and(|seal_at| now >= seal_at);
        if !has_paused && now < self.inspected_at + INSPECT_EVERY {
            return Ok(());
        }

        self.inspected_at = now;
        self.unless_failed(|storage| {
            // The inspection comes first, because a seal would put a manifest into an emptied directory.
            storage.inspect()?;
            storage.measure();
            if has_paused { storage.seal() } else { Ok(()) }
        })
    }

    /// Fails unless the directory has every file that a recovery needs.
    pub(super) fn inspect(&self) -> Result<(), StorageError> {
        let Header { number, base, snapshot, .. } = *self.segment.header();
        self.disk.find(Name::MANIFEST)?;
        if snapshot > 0 {
            self.disk.find(Name::Final(Kind::Snapshot, snapshot))?;
        }
        for earlier in base..number {
            self.disk.find(Name::Final(Kind::Segment, earlier))?;
        }
        self.disk.check_linked(&self.segment)
    }
}
