//! A node's directory: group commits, checkpoints and seals, each in a blocking job.
//!
//! One job at a time owns the log, and the writes that arrive meanwhile form the next batch. A job that fails does not
//! return the log, so a failed sync is never repeated: the repetition could report a false success.
//!
//! A second job writes a checkpoint to a new log, while commits continue on the old one. The writes since the checkpoint
//! are then appended to the new log, and a rename replaces the old.
//!
//! A write that finds the volume full loses nothing. It is tried again until it fits, and the later writes wait behind it.

mod checkpoint;
mod directory;
pub(crate) mod export;
mod format;
mod layout;
mod log;
mod recover;
mod space;

pub(crate) use layout::Layout;
pub(crate) use log::round_trip;
pub(crate) use recover::{inspect, log_size, stored_identity};
pub(crate) use space::volume_bytes;

use crate::config::Config;
use crate::error::{Error, ErrorKind};
use crate::identity::OwnIdentity;
use directory::Directory;
use format::Header;
use log::{Log, fits};
use quorate_machine::Machine;
use quorate_wire::log::BatchBuffer;
use space::{Gauge, RESERVE};
use std::collections::VecDeque;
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

/// The pause before a commit is tried again on a full volume.
const COMMIT_RETRY: Duration = Duration::from_millis(200);

type Job<T> = Option<JoinHandle<Result<T, Error>>>;
type Timer = Option<Pin<Box<Sleep>>>;

/// Batches in the order of their commits, each with its number of writes.
type Batches = VecDeque<(BatchBuffer, usize)>;

/// The result of a job on the log.
enum Outcome {
    /// This many writes have become durable.
    Synced(usize),
    /// These batches have found no space.
    Unwritten(Batches),
}

pub(crate) struct Storage<M: Machine> {
    identity: OwnIdentity,
    layout: Layout<M>,
    /// The size of the log after the last job.
    pub(crate) log_bytes: Arc<AtomicU64>,
    checkpoint_bytes: u64,
    verifies_checkpoints: bool,
    /// `None` while `job` has it, and after a failure.
    log: Option<Log>,
    job: Job<(Log, Outcome)>,
    /// The batches before `batch`, which have found no space.
    unwritten: Batches,
    batch: BatchBuffer,
    batched_writes: usize,
    /// The fold of all writes, except while `checkpoint` has it.
    durable: M::Durable,
    /// Returns no log if there was no space for it.
    checkpoint: Job<(Option<Log>, M::Durable)>,
    /// Whether there was any write since the last checkpoint began.
    has_changed: bool,
    /// The writes that `checkpoint` lacks, and the size of their records.
    backlog: Vec<M::Write>,
    backlog_bytes: usize,
    /// The size of the backlog that `checkpoint` was last given.
    appended_bytes: usize,
    /// `None` if every commit is sealed.
    seal_timer: Timer,
    commit_pause: Timer,
    checkpoint_pause: Timer,
    relief_pause: Timer,
    gauge: Gauge,
    /// Whether the last checkpoint has found no space.
    lacks_checkpoint: bool,
    is_out_of_space: bool,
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

            let directory = Arc::new(directory);
            let header = header.map_or_else(Header::first, Header::successor);
            let created = Log::create(Arc::clone(&directory), header, &identity.get(), &durable, layout);
            let mut log = created.inspect_err(|_| directory.remove_new_log())?;
            log.publish()?;
            // A log that has writes and no seal counts as damaged.
            if log.lacks_seal {
                log.write_seal()?;
            }
            Ok((log, identity, durable))
        });

        let (log, identity, durable) = opening.await?;
        Ok(Storage {
            identity,
            layout,
            log_bytes: Arc::new(AtomicU64::new(log.end)),
            checkpoint_bytes: config.checkpoint_bytes,
            verifies_checkpoints,
            gauge: Gauge::new(&log),
            log: Some(log),
            job: None,
            unwritten: Batches::new(),
            batch: BatchBuffer::default(),
            batched_writes: 0,
            durable,
            checkpoint: None,
            has_changed: false,
            backlog: Vec::new(),
            backlog_bytes: 0,
            appended_bytes: 0,
            seal_timer: None,
            commit_pause: None,
            checkpoint_pause: None,
            relief_pause: None,
            lacks_checkpoint: false,
            is_out_of_space: false,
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
        self.has_changed = true;
        if self.checkpoint.is_some() {
            self.backlog.push(write);
            self.backlog_bytes += self.batch.len() - before;
        } else {
            M::persist(&mut self.durable, &write);
        }
        Ok(())
    }

    pub(crate) fn is_full(&self) -> bool {
        self.waiting_bytes() >= MAX_BATCH_BYTES
    }

    /// Whether writes wait until the volume has space again.
    pub(crate) fn is_out_of_space(&self) -> bool {
        self.is_out_of_space
    }

    /// How many more bytes of commands the directory can take.
    pub(crate) fn room(&self) -> u64 {
        if self.is_out_of_space { 0 } else { self.gauge.room() }
    }

    fn waiting_bytes(&self) -> usize {
        self.batch.len() + self.unwritten.iter().map(|(batch, _)| batch.len()).sum::<usize>()
    }

    fn has_records(&self) -> bool {
        !self.batch.is_empty() || !self.unwritten.is_empty()
    }

    /// Starts the next job if none runs. When a job ends, returns the number of writes that it has made durable.
    pub(crate) fn poll_synced(&mut self, context: &mut Context<'_>) -> Poll<Result<usize, Error>> {
        if let Some(log) = self.log.take() {
            self.dispatch(log, context)?;
        }
        if self.job.is_none() && !self.has_records() && self.batched_writes > 0 {
            // These writes have no records.
            return Poll::Ready(Ok(mem::take(&mut self.batched_writes)));
        }

        let (log, outcome) = ready!(poll_job(&mut self.job, context))?;
        let writes = match outcome {
            Outcome::Synced(writes) => writes,
            Outcome::Unwritten(mut batches) => {
                batches.append(&mut self.unwritten);
                self.unwritten = batches;
                self.commit_pause = timer(COMMIT_RETRY);
                self.set_out_of_space(true, &log);
                0
            }
        };
        if writes > 0 {
            self.set_out_of_space(false, &log);
        }
        if log.lacks_seal && self.seal_timer.is_none() {
            self.seal_timer = timer(SEAL_DELAY);
        }

        self.log_bytes.store(log.end, Ordering::Relaxed);
        self.log = Some(log);
        Poll::Ready(Ok(writes))
    }

    fn set_out_of_space(&mut self, is_out: bool, log: &Log) {
        let directory = log.directory.path.display();
        match (mem::replace(&mut self.is_out_of_space, is_out), is_out) {
            (false, true) => tracing::error!("{directory}: the volume is full, so writes wait for space"),
            (true, false) => tracing::info!("{directory}: the volume has space again"),
            _ => {}
        }
    }

    fn dispatch(&mut self, log: Log, context: &mut Context<'_>) -> Result<(), Error> {
        has_expired(&mut self.commit_pause, context);
        has_expired(&mut self.checkpoint_pause, context);
        if self.checkpoint.is_none() {
            self.gauge.measure(&log);
        }

        // After a crash, data under an identity that lacks a learned setting would pass for that of another cluster.
        let lacks_setting = log.setting_count < self.identity.setting_count();
        let limit = self.gauge.log_limit().max(log.checkpoint_end) + RESERVE;
        let needs_checkpoint =
            self.has_records() && (lacks_setting || log.end + self.waiting_bytes() as u64 > limit);
        if self.checkpoint.is_none() && self.checkpoint_pause.is_none() {
            self.begin_checkpoint_if_due(&log, needs_checkpoint, context);
        }

        if let Some(new_log) = self.poll_checkpoint(&log, context)? {
            self.replace(log, new_log);
            return Ok(());
        }
        if has_expired(&mut self.seal_timer, context) {
            self.start(log, |log| log.seal().map(|()| Outcome::Synced(0)));
            return Ok(());
        }
        if needs_checkpoint && self.lacks_checkpoint {
            self.set_out_of_space(true, &log);
        }

        // Commits wait for a checkpoint that falls this far behind, so that the backlog is bounded.
        let is_overdue =
            self.checkpoint.is_some() && (log.end - log.checkpoint_end) / 2 >= self.threshold(&log);
        if !self.has_records() || is_overdue || needs_checkpoint || self.commit_pause.is_some() {
            self.log = Some(log);
        } else {
            self.commit(log);
        }
        Ok(())
    }

    fn commit(&mut self, log: Log) {
        if self.seal_timer.is_none() {
            self.seal_timer = timer(SEAL_DELAY);
        }
        let (mut batch, writes) = self.unwritten.pop_front().unwrap_or_else(|| self.take_batch());
        self.start(log, move |log| {
            let has_fitted = fits(log.commit(&mut batch))?;
            Ok(if has_fitted {
                Outcome::Synced(writes)
            } else {
                Outcome::Unwritten([(batch, writes)].into())
            })
        });
    }

    fn take_batch(&mut self) -> (BatchBuffer, usize) {
        (mem::take(&mut self.batch), mem::take(&mut self.batched_writes))
    }

    fn start(
        &mut self,
        mut log: Log,
        work: impl FnOnce(&mut Log) -> Result<Outcome, Error> + Send + 'static,
    ) {
        self.job = Some(spawn_blocking(move || work(&mut log).map(|outcome| (log, outcome))));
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

/// Runs work that blocks, and waits for it.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    spawn_blocking(work).await.map_err(interrupted)?
}

fn timer(duration: Duration) -> Timer {
    Some(Box::pin(sleep(duration)))
}

/// Clears a timer that has expired.
fn has_expired(timer: &mut Timer, context: &mut Context<'_>) -> bool {
    timer.take_if(|timer| timer.as_mut().poll(context).is_ready()).is_some()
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
