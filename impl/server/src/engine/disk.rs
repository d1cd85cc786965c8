//! The storage thread. Whatever is queued while it syncs goes into its next commit.

use super::recorder::EventFile;
use crate::storage::{DiskClock, Measurement, Stats, Storage, StorageError};
use quorate_core::node::timed::Backlog;
use quorate_core::node::{DiskSpace, Write};
use std::time::{Duration, Instant};
use std::{io, mem, sync::mpsc, thread};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

/// While more than this waits for the disk, the engine reads nothing from peers. Writes of its own clients are bounded by the node's
/// window.
const BACKLOG_BYTES: u64 = 64 << 20;

/// A finished group commit.
pub(super) struct Commit {
    pub(super) writes: usize,
    written: Backlog,
    pub(super) duration: Duration,
    pub(super) stats: Stats,
    /// The space after these writes, if it was measured.
    pub(super) measurement: Option<Measurement>,
}

/// A report of the storage thread. Measurements keep their place among the commits, so that the engine knows which
/// writes they miss.
pub(super) enum Progress {
    Committed(Commit),
    Measured(Measurement),
}

/// The thread reports its progress here. It ends after an error, or once the [`Disk`] is dropped and the log is sealed.
pub(super) type Commits = UnboundedReceiver<Result<Progress, StorageError>>;

/// The queue of the storage thread.
pub(super) struct Disk {
    /// The writes of the current batch of inputs.
    batch: Vec<Write>,
    queue: mpsc::Sender<Vec<Write>>,
    /// The writes that are not yet durable.
    backlog: Backlog,
    pub(super) clock: DiskClock,
}

impl Disk {
    /// Starts the storage thread. Returns its queue, and the receiver of its results.
    pub(super) fn spawn(mut storage: Storage, events: Option<EventFile>) -> io::Result<(Disk, Commits)> {
        let (queue, batches) = mpsc::channel();
        let (done, commits) = unbounded_channel();
        let clock = storage.clock();
        storage.wait_when_full();
        thread::Builder::new()
            .name("storage".to_owned())
            .spawn(move || commit_all(storage, &batches, &done, events.as_ref()))?;
        Ok((Disk { batch: Vec::new(), queue, backlog: Backlog::default(), clock }, commits))
    }

    pub(super) fn push(&mut self, write: Write) {
        self.backlog.add(&write);
        self.batch.push(write);
    }

    /// Hands the batch to the thread. If that has ended, [`Commits`] says why.
    pub(super) fn flush(&mut self) {
        if !self.batch.is_empty() {
            let _ = self.queue.send(mem::take(&mut self.batch));
        }
    }

    /// Takes a finished commit off the backlog.
    pub(super) fn settle(&mut self, commit: &Commit) {
        self.backlog.remove(commit.written);
    }

    /// The space that will be left of `measured` after the backlog; `None` if only a later measurement can tell.
    pub(super) fn space_after_backlog(&self, measured: DiskSpace) -> Option<DiskSpace> {
        self.backlog.deduct_from(measured)
    }

    pub(super) fn has_room(&self) -> bool {
        self.backlog.bytes() < BACKLOG_BYTES
    }
}

/// The body of the storage thread: commits all queued batches together, and reports each commit. It
/// ends at the first error, or seals the log once the queue is closed.
fn commit_all(
    mut storage: Storage,
    batches: &mpsc::Receiver<Vec<Write>>,
    done: &UnboundedSender<Result<Progress, StorageError>>,
    events: Option<&EventFile>,
) {
    let report = |measurement| _ = done.send(Ok(Progress::Measured(measurement)));
    loop {
        let mut writes = match storage.wait_for_writes(batches, report) {
            Ok(Some(writes)) => writes,
            Ok(None) => break,
            Err(error) => {
                let _ = done.send(Err(error));
                return;
            }
        };
        writes.extend(batches.try_iter().flatten());

        let mut written = Backlog::default();
        for write in &writes {
            written.add(write);
        }

        let start = Instant::now();
        let result = storage.append(&writes).map(|()| Commit {
            writes: writes.len(),
            written,
            duration: start.elapsed(),
            stats: storage.stats(),
            measurement: storage.take_measurement(),
        });

        let has_failed = result.is_err();
        if !has_failed && let Some(events) = events {
            events.record_sync(&writes);
        }
        if done.send(result.map(Progress::Committed)).is_err() || has_failed {
            return;
        }
    }

    if let Err(error) = storage.close() {
        let _ = done.send(Err(error));
    }
}
