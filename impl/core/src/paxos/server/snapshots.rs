//! When snapshots are taken: at a fixed interval of slots, and sooner if the commands are large.
//!
//! A snapshot covers the slots before `upto`. `at` is a chunk's index, and `of` the number of chunks. `partial` is
//! the incomplete snapshot on disk.

use super::{Capture, Config, Notice, Server, TimerKind, ValueOf};
use crate::paxos::{self, Slot};
use quorate_machine::{Effects, Replicated, Weigh};

impl<A: Replicated> Server<A> {
    /// The end slot of the next scheduled snapshot; `None` during a capture, or if snapshots are off.
    pub(super) fn boundary(&self) -> Option<Slot> {
        let interval = u64::from(self.config.compact_every);
        if interval == 0 || self.capture.is_some() {
            return None;
        }

        let intervals_passed = self.executor.applied.0 / interval;
        Some(Slot((intervals_passed + 1).saturating_mul(interval)))
    }

    /// Takes snapshots as `config` says, except that none begins before the log since the last has this weight.
    pub(in crate::paxos) fn defer_snapshots(&mut self, config: &Config, weight: u64) {
        // Without these limits, the log is not weighed.
        if config.compact_every == 0 || config.log.log_bytes == 0 {
            return;
        }

        let weight = u32::try_from(weight).unwrap_or(u32::MAX);
        self.config.log.log_bytes = config.log.log_bytes.max(weight);
        self.config.compact_every = if self.weight < weight.into() { u32::MAX } else { config.compact_every };
    }

    /// Begins a snapshot now, unless snapshots are off, one is being captured, or it would hold nothing new.
    pub(in crate::paxos) fn snapshot_early(&mut self, effects: &mut Effects<Self>) {
        if self.boundary().is_some() && self.executor.applied > self.replica.compacted() {
            self.begin_capture(effects);
        }
    }

    /// Takes a copy-on-write view of the state, and starts to capture a snapshot from it. The disk may
    /// already hold the first chunks of the same snapshot, from before a restart or from another replica. The
    /// capture then resumes after those chunks.
    pub(super) fn begin_capture(&mut self, effects: &mut Effects<Self>) {
        self.weight = 0;
        let mut capture = Capture::new(&mut self.executor);

        match &self.replica.durable().partial {
            // A newer snapshot is being received.
            Some(partial) if partial.upto > capture.upto => return,
            Some(partial) if (partial.upto, partial.of) == (capture.upto, capture.chunks()) => {
                // Resume at the first missing chunk, but always at a valid index.
                capture.at = partial.next().min(partial.of - 1);
            }
            _ => {}
        }

        effects.publish(Notice::Capturing(capture.upto));
        effects.set_timer(TimerKind::Capture);
        self.capture = Some(capture);
    }

    /// Adds the weight of these values to the total since the last snapshot. Returns whether the total now
    /// calls for a new snapshot (see `Config::log_bytes`).
    pub(super) fn add_log_weight(&mut self, values: &[ValueOf<A>]) -> bool {
        let limit = u64::from(self.config.log.log_bytes);
        if limit == 0 || self.config.compact_every == 0 {
            return false;
        }

        self.weight += values.iter().map(|value| paxos::Config::SLOT + value.weight()).sum::<u64>();
        self.weight > limit && self.capture.is_none()
    }
}
