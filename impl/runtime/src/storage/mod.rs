//! A node's directory: group commits, checkpoints and seals, each in a blocking job.
//!
//! One job at a time owns the log, and the writes that arrive meanwhile form the next batch. A job that fails does not
//! return the log, so a failed sync is never repeated: the repetition could report a false success.
//!
//! A second job writes a checkpoint to a new log, while commits continue on the old one. The writes since the checkpoint
//! are then appended to the new log, and a rename replaces the old.

mod directory;
pub(crate) mod export;
mod format;
mod layout;
mod log;
mod recover;

pub(crate) use layout::Layout;
pub(crate) use log::round_trip;
pub(crate) use recover::{inspect, log_size, stored_identity};

use crate::config::Config;
use crate::error::{Error, ErrorKind};
use crate::identity::OwnIdentity;
use directory::Directory;
use format::Header;
use log::Log;
use quorate_log::BatchBuffer;
use quorate_machine::Machine;
use std::mem;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::task::{JoinError, JoinHandle, spawn_blocking};
use tokio::time::{Sleep, sleep};

/// The time from a commit to the seal that covers it.
const SEAL_DELAY: Duration = Duration::from_secs(1);

/// The node takes no input while this much waits for the disk.
const MAX_BATCH_BYTES: usize = 16 << 20;

/// Commits wait while the last writes are appended to a new log, so a larger backlog is first reduced beside them.
const MAX_FINAL_BACKLOG_BYTES: usize = 4 << 20;

type Job<T> = Option<JoinHandle<Result<T, Error>>>;

pub(crate) struct Storage<M: Machine> {
    identity: OwnIdentity,
    layout: Layout<M>,
    /// The size of the log after the last job.
    pub(crate) log_bytes: Arc<AtomicU64>,
    checkpoint_bytes: u64,
    verifies_checkpoints: bool,
    /// `None` while `job` has it, and after a failure.
    log: Option<Log>,
    /// Returns the log, and the number of writes that it has made durable.
    job: Job<(Log, usize)>,
    batch: BatchBuffer,
    batched_writes: usize,
    /// The fold of all writes, except while `checkpoint` has it.
    durable: M::Durable,
    checkpoint: Job<(Log, M::Durable)>,
    /// The writes that `checkpoint` lacks, and the size of their records.
    backlog: Vec<M::Write>,
    backlog_bytes: usize,
    /// The size of the backlog that `checkpoint` was last given.
    appended_bytes: usize,
    /// `None` if every commit is sealed.
    seal_timer: Option<Pin<Box<Sleep>>>,
}

/// The state with which a node may begin.
pub(crate) enum Initial<D> {
    IfNew(D),
    /// It replaces the state in the directory, from which the caller has derived it.
    Amended(D),
}

/// A directory that is locked and read, but still unchanged.
pub(crate) struct Recovered<M: Machine> {
    directory: Directory,
    /// `None` if no machine has run on the directory.
    header: Option<Header>,
    identity: OwnIdentity,
    layout: Layout<M>,
    durable: M::Durable,
}

impl<M: Machine + 'static> Recovered<M> {
    pub(crate) async fn read(
        config: &Config,
        identity: OwnIdentity,
        initial: Initial<M::Durable>,
        layout: Layout<M>,
    ) -> Result<Self, Error> {
        let path = config.directory.clone();
        blocking(move || {
            let directory = Directory::create_and_lock(&path)?;
            let (header, stored) = recover::read(&directory, &identity.get(), layout)?.unzip();
            let durable = match initial {
                Initial::IfNew(initial) => stored.unwrap_or(initial),
                Initial::Amended(amended) => amended,
            };
            Ok(Recovered { directory, header, identity, layout, durable })
        })
        .await
    }

    pub(crate) fn durable(&self) -> &M::Durable {
        &self.durable
    }

    /// Writes a checkpoint. That drops a torn tail, and stores the current version. It also makes durable what was
    /// read: after a failed sync, Linux keeps pages readable that it will never write.
    pub(crate) async fn open(self, config: &Config) -> Result<Storage<M>, Error> {
        let Recovered { directory, header, identity, layout, durable } = self;
        let verifies_checkpoints = config.verifies_checkpoints;
        let opening = blocking(move || {
            if header.is_none() {
                directory.sync_ancestors()?;
            }
            if verifies_checkpoints {
                round_trip(&durable)?;
            }

            let header = header.map_or_else(Header::first, Header::successor);
            let mut log = Log::create(Arc::new(directory), header, &identity.get(), &durable, layout)?;
            log.publish()?;
            Ok((log, identity, durable))
        });

        let (log, identity, durable) = opening.await?;
        Ok(Storage {
            identity,
            layout,
            log_bytes: Arc::new(AtomicU64::new(log.end)),
            checkpoint_bytes: config.checkpoint_bytes,
            verifies_checkpoints,
            log: Some(log),
            job: None,
            batch: BatchBuffer::default(),
            batched_writes: 0,
            durable,
            checkpoint: None,
            backlog: Vec::new(),
            backlog_bytes: 0,
            appended_bytes: 0,
            seal_timer: None,
        })
    }
}

impl<M: Machine + 'static> Storage<M> {
    pub(crate) fn push(&mut self, write: M::Write) -> Result<(), Error> {
        // A type that cannot be decoded would otherwise show only at the next start.
        if (self.layout.is_unverified)(&write) {
            round_trip(&write)?;
        }

        let before = self.batch.len();
        (self.layout.push_write)(&write, &mut self.batch);
        self.batched_writes += 1;
        if self.checkpoint.is_some() {
            self.backlog.push(write);
            self.backlog_bytes += self.batch.len() - before;
        } else {
            M::persist(&mut self.durable, &write);
        }
        Ok(())
    }

    pub(crate) fn is_full(&self) -> bool {
        self.batch.len() >= MAX_BATCH_BYTES
    }

    /// Starts the next job if none runs. When a job ends, returns the number of writes that it has made durable.
    pub(crate) fn poll_synced(&mut self, context: &mut Context<'_>) -> Poll<Result<usize, Error>> {
        if let Some(log) = self.log.take() {
            self.dispatch(log, context)?;
        }
        if self.job.is_none() && self.batch.is_empty() && self.batched_writes > 0 {
            // These writes have no records.
            return Poll::Ready(Ok(mem::take(&mut self.batched_writes)));
        }

        let (log, writes) = ready!(poll_job(&mut self.job, context))?;
        self.log_bytes.store(log.end, Ordering::Relaxed);
        self.log = Some(log);
        Poll::Ready(Ok(writes))
    }

    fn dispatch(&mut self, log: Log, context: &mut Context<'_>) -> Result<(), Error> {
        // After a crash, data under an identity that lacks a learned setting would pass for that of another cluster.
        let lacks_setting = log.setting_count < self.identity.setting_count();
        if lacks_setting && self.checkpoint.is_none() && !self.batch.is_empty() {
            self.begin_checkpoint(&log);
        }

        while let Poll::Ready((new_log, durable)) = poll_job(&mut self.checkpoint, context)? {
            let is_shrinking = self.backlog_bytes < self.appended_bytes;
            if self.backlog_bytes <= MAX_FINAL_BACKLOG_BYTES || !is_shrinking {
                self.durable = durable;
                self.replace(log, new_log);
                return Ok(());
            }
            self.append_backlog(new_log, durable);
        }
        if self.seal_timer.take_if(|timer| timer.as_mut().poll(context).is_ready()).is_some() {
            self.start(log, 0, Log::seal);
            return Ok(());
        }

        let growth = log.end - log.checkpoint_end;
        let threshold = self.checkpoint_bytes.max(log.checkpoint_end);
        // Commits wait for a checkpoint that falls this far behind, so that the backlog is bounded.
        let is_overdue = self.checkpoint.is_some() && growth / 2 >= threshold;
        if self.batch.is_empty() || is_overdue || lacks_setting {
            self.log = Some(log);
            return Ok(());
        }

        if self.checkpoint.is_none()
            && (growth >= threshold || (self.layout.version)(&self.durable) > log.header.version)
        {
            self.begin_checkpoint(&log);
        }
        self.seal_timer.get_or_insert_with(|| Box::pin(sleep(SEAL_DELAY)));
        let batch = mem::take(&mut self.batch);
        let writes = mem::take(&mut self.batched_writes);
        self.start(log, writes, |log| log.commit(batch));
        Ok(())
    }

    fn begin_checkpoint(&mut self, log: &Log) {
        let directory = Arc::clone(&log.directory);
        let header = log.header.successor();
        let identity = self.identity.get();
        let durable = mem::take(&mut self.durable);
        let verifies = self.verifies_checkpoints;
        let layout = self.layout;

        self.appended_bytes = usize::MAX;
        self.checkpoint = Some(spawn_blocking(move || {
            if verifies {
                round_trip(&durable)?;
            }
            let log = Log::create(directory, header, &identity, &durable, layout)?;
            // This leaves little for the later syncs, which commits wait for.
            log.sync()?;
            Ok((log, durable))
        }));
    }

    /// Brings the log of a checkpoint closer to the current one, while commits continue.
    fn append_backlog(&mut self, mut new_log: Log, mut durable: M::Durable) {
        let layout = self.layout;
        let backlog = mem::take(&mut self.backlog);
        self.appended_bytes = mem::take(&mut self.backlog_bytes);
        self.checkpoint = Some(spawn_blocking(move || {
            new_log.commit(fold(backlog, &mut durable, layout))?;
            Ok((new_log, durable))
        }));
    }

    /// Continues on the log of a finished checkpoint.
    fn replace(&mut self, old_log: Log, new_log: Log) {
        let batch = fold(mem::take(&mut self.backlog), &mut self.durable, self.layout);
        self.backlog_bytes = 0;

        // The new log also gets the writes that wait for a commit.
        self.batch.clear();
        let writes = mem::take(&mut self.batched_writes);
        self.seal_timer = None;
        self.start(new_log, writes, |log| {
            drop(old_log);
            log.commit(batch)?;
            log.publish()
        });
    }

    fn start(
        &mut self,
        mut log: Log,
        writes: usize,
        work: impl FnOnce(&mut Log) -> Result<(), Error> + Send + 'static,
    ) {
        self.job = Some(spawn_blocking(move || work(&mut log).map(|()| (log, writes))));
    }

    /// Waits for the running jobs, seals the log unless it has failed, and unlocks the directory.
    pub(crate) async fn close(self) -> Result<(), Error> {
        if let Some(checkpoint) = self.checkpoint {
            // The old log is complete without it.
            let _ = checkpoint.await;
        }
        let log = match self.job {
            Some(job) => Some(job.await.map_err(interrupted)??.0),
            None => self.log,
        };
        let Some(mut log) = log else { return Ok(()) };
        blocking(move || log.seal()).await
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

/// Runs work that blocks, and waits for it.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    spawn_blocking(work).await.map_err(interrupted)?
}

/// Takes the result of a job that has ended. Without a job, it is pending.
fn poll_job<T>(job: &mut Job<T>, context: &mut Context<'_>) -> Poll<Result<T, Error>> {
    let Some(running) = job else { return Poll::Pending };
    let result = ready!(Pin::new(running).poll(context));
    *job = None;
    Poll::Ready(result.map_err(interrupted)?)
}

fn interrupted(error: JoinError) -> Error {
    let kind = if error.is_panic() { ErrorKind::Panicked } else { ErrorKind::Unavailable };
    Error::new(kind, format_args!("a disk job did not finish: {error}"))
}
