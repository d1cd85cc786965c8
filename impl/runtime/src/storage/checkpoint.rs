//! When a checkpoint is written, and how its log replaces the current one.

use super::log::Log;
use super::space::RESERVE;
use super::{Layout, Outcome, Storage, has_expired, poll_job, round_trip, timer};
use crate::error::Error;
use quorate_machine::Machine;
use quorate_wire::log::BatchBuffer;
use std::mem;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::task::spawn_blocking;

/// Commits wait while the last writes are appended to a new log, so a larger backlog is first reduced beside them.
const MAX_FINAL_BACKLOG_BYTES: usize = 4 << 20;

/// The pause between two attempts to free space by a checkpoint.
const CHECKPOINT_RETRY: Duration = Duration::from_secs(1);

/// Below this headroom, a checkpoint follows any write, since that may have shrunk the state.
const SCARCE_HEADROOM: u64 = 4 << 20;

impl<M: Machine + 'static> Storage<M> {
    /// The growth of the log at which a checkpoint begins.
    pub(super) fn threshold(&self, log: &Log) -> u64 {
        self.checkpoint_bytes.max(log.checkpoint_end).min(RESERVE.max(self.gauge.headroom() / 2))
    }

    pub(super) fn begin_checkpoint_if_due(&mut self, log: &Log, is_needed: bool, context: &mut Context<'_>) {
        let has_grown = log.end - log.checkpoint_end >= self.threshold(log);
        let has_new_format = (self.layout.version)(&self.durable) > log.header.version;
        let is_due = is_needed || (self.has_records() && (has_grown || has_new_format));
        let may_free_space = self.has_changed && self.gauge.headroom() < SCARCE_HEADROOM;
        if !is_due && !(may_free_space && self.relief_pause_is_over(context)) {
            return;
        }

        if self.gauge.may_fit_checkpoint() {
            self.begin_checkpoint(log);
        } else {
            self.postpone_checkpoint(context);
        }
    }

    /// A checkpoint that is not due waits for a pause, so that it covers many writes.
    fn relief_pause_is_over(&mut self, context: &mut Context<'_>) -> bool {
        if self.relief_pause.is_none() {
            self.relief_pause = timer(CHECKPOINT_RETRY);
        }
        has_expired(&mut self.relief_pause, context)
    }

    fn postpone_checkpoint(&mut self, context: &mut Context<'_>) {
        self.lacks_checkpoint = true;
        self.has_changed = true;
        self.checkpoint_pause = timer(CHECKPOINT_RETRY);
        has_expired(&mut self.checkpoint_pause, context);
    }

    fn begin_checkpoint(&mut self, log: &Log) {
        let directory = Arc::clone(&log.directory);
        let header = log.header.successor();
        let identity = self.identity.get();
        let durable = mem::take(&mut self.durable);
        let verifies = self.verifies_checkpoints;
        let layout = self.layout;

        self.has_changed = false;
        self.appended_bytes = usize::MAX;
        self.checkpoint = Some(spawn_blocking(move || {
            if verifies {
                round_trip(&durable)?;
            }
            let created = Log::create(Arc::clone(&directory), header, &identity, &durable, layout);
            let log = directory.if_it_fits(created)?;
            if let Some(log) = &log {
                // This leaves little for the later syncs, which commits wait for.
                log.sync()?;
            }
            Ok((log, durable))
        }));
    }

    /// Returns the log of a checkpoint once that may replace `log`.
    pub(super) fn poll_checkpoint(
        &mut self,
        log: &Log,
        context: &mut Context<'_>,
    ) -> Result<Option<Log>, Error> {
        while let Poll::Ready((new_log, durable)) = poll_job(&mut self.checkpoint, context)? {
            let backlog = self.backlog_bytes as u64;
            let is_shrinking = self.backlog_bytes < self.appended_bytes;
            match new_log {
                None => {
                    self.absorb_backlog(durable);
                    self.postpone_checkpoint(context);
                }
                // This log would leave no room for its successor. A later state may have dropped much of the backlog.
                Some(new_log) if backlog > RESERVE && new_log.end + backlog > self.gauge.log_limit() => {
                    drop(new_log);
                    self.absorb_backlog(durable);
                    self.begin_checkpoint(log);
                }
                Some(new_log) if self.backlog_bytes <= MAX_FINAL_BACKLOG_BYTES || !is_shrinking => {
                    self.durable = durable;
                    self.lacks_checkpoint = false;
                    return Ok(Some(new_log));
                }
                Some(new_log) => self.append_backlog(new_log, durable),
            }
        }
        Ok(None)
    }

    /// Takes back the state of a checkpoint that is given up.
    fn absorb_backlog(&mut self, durable: M::Durable) {
        self.durable = durable;
        self.backlog_bytes = 0;
        for write in mem::take(&mut self.backlog) {
            M::persist(&mut self.durable, &write);
        }
    }

    /// Brings the log of a checkpoint closer to the current one, while commits continue.
    fn append_backlog(&mut self, mut new_log: Log, mut durable: M::Durable) {
        let layout = self.layout;
        let backlog = mem::take(&mut self.backlog);
        self.appended_bytes = mem::take(&mut self.backlog_bytes);
        self.checkpoint = Some(spawn_blocking(move || {
            let appended = new_log.commit(&mut fold(backlog, &mut durable, layout));
            let appended = new_log.directory.if_it_fits(appended)?;
            Ok((appended.map(|()| new_log), durable))
        }));
    }

    /// Continues on the log of a finished checkpoint.
    pub(super) fn replace(&mut self, old_log: Log, mut new_log: Log) {
        let mut backlog = fold(mem::take(&mut self.backlog), &mut self.durable, self.layout);
        self.backlog_bytes = 0;

        // The new log also gets the writes that wait for a commit. If it does not fit, they wait again.
        let mut waiting = mem::take(&mut self.unwritten);
        waiting.push_back(self.take_batch());
        self.seal_timer = None;
        self.start(old_log, move |log| {
            if log.directory.if_it_fits(new_log.commit(&mut backlog))?.is_none() {
                return Ok(Outcome::Unwritten(waiting));
            }
            *log = new_log;
            log.publish()?;
            Ok(Outcome::Synced(waiting.iter().map(|(_, writes)| writes).sum()))
        });
    }
}

/// Applies writes to a state, and returns their records.
fn fold<M: Machine>(writes: Vec<M::Write>, durable: &mut M::Durable, layout: Layout<M>) -> BatchBuffer {
    let mut batch = BatchBuffer::default();
    for write in writes {
        (layout.push_write)(&write, &mut batch);
        M::persist(durable, &write);
    }
    batch
}
