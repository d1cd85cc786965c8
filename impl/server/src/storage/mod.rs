//! The data directory: a write-ahead log in segments, snapshots, and a manifest.
//!
//! Storage keeps [`Write`] records and folds them through `Node::persist` at recovery. `format.rs` gives the bytes.
//!
//! | file | what it holds |
//! |---|---|
//! | `manifest` | the members of configuration 0, and how far the log is *sealed*: a segment and a batch that are known to be durable |
//! | `segment-N` | one batch of records for each group commit. Batch numbers continue from segment to segment |
//! | `snapshot-N` | the chunks of one snapshot |
//! | `*.tmp` | one of those while it is written. Recovery deletes it |
//! | `cut-batch-N-HASH` | the bytes that a recovery has cut. Nothing reads or deletes it |
//! | `.reserve` | space that is given up in small steps when the disk is full |
//! | `aside-TIME/` | the files that `replace.rs` has replaced. Nothing reads or deletes them |
//!
//! # Rules for writing
//!
//! 1. A file gets its name only once it is durable (sync, rename, directory sync). A segment then has its first batch.
//! 2. A batch is written only once the batch before it is durable. So only the last batch can be torn, and a sound batch header proves that
//!    every earlier batch was whole. A *mark* stands in for the next header, from the end of the sync until that batch is written.
//! 3. Durable batches are never changed, though a batch may share a sector with them. The disk must not damage the bytes that an interrupted
//!    write leaves as they are (*powersafe overwrite*). Padding would protect only at 4 KiB a batch, thirty times a small write.
//! 4. A checkpoint publishes its snapshot, then a segment that begins with the checkpoint, then the manifest. Only then are older files deleted.
//! 5. The manifest is a lower bound, rewritten at each start, new segment, pause of the log and clean stop. It is the first file of a new directory,
//!    and the last of a seeded one.
//! 6. If the disk is full, a snapshot is dropped with its checkpoint, provided that the log records all of its slots as chosen. The
//!    log then has everything that those two would restate.
//!
//! # Recovery
//!
//! The header of the newest segment names the snapshot and the first segment to replay. Recovery reads them all before it changes anything.
//!
//! | found | outcome |
//! |---|---|
//! | a batch that is not whole, is not sealed, and has no mark or later batch header behind it | kept aside and cut, with a warning |
//! | any other damage; a missing manifest, segment, batch or snapshot; a file of another node | refused, with file and offset |
//! | a newer format version, or a sound record of an unknown kind | refused as the work of a newer release |
//!
//! Damage that reaches from a batch to the end of an unsealed log, and leaves no mark or later header, looks like a torn write and is cut too.

pub(crate) mod backup;
mod clock;
mod directory;
mod disk;
mod error;
mod format;
pub(crate) mod origin;
mod reader;
mod recover;
pub(crate) mod replace;
mod seed;
mod space;
#[cfg(test)]
mod tests;
mod upkeep;

pub(crate) use clock::DiskClock;
pub(crate) use disk::Stats;
pub(crate) use error::StorageError;
pub(crate) use format::CONFIGURED_ID_BYTES;
pub use recover::replay_untrusted;
pub(crate) use space::{Measurement, Shortage};

use disk::{Appender, Disk, Need};
use error::Problem;
use format::{BatchBuffer, Header, Kind, Manifest, Name, Owner, Supplement};
use quorate_core::node::{Checkpoint, Durable, Node, Write};
use quorate_core::paxos::{self, Slot};
use quorate_machine::{Machine, NodeId};
use recover::{Recovered, Tail};
use space::Gauge;
use std::path::Path;
use std::time::Instant;

/// The node to which a data directory belongs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Identity {
    pub(crate) cluster: [u8; 16],
    pub(crate) node: NodeId,
    /// The configured ids of the members of configuration 0, in the order of their [`NodeId`]s, voters first.
    pub(crate) members: Vec<u64>,
    pub(crate) voters: u16,
    /// The id of a server whose directory was created for a running cluster. Its node need not be among `members`.
    pub(crate) joined: Option<u64>,
}

impl Identity {
    /// The id by which users know the server. The node id stands in if the member list lacks it.
    fn server_id(&self) -> u64 {
        let listed = self.members.get(usize::from(self.node.0)).copied();
        self.joined.or(listed).unwrap_or(self.node.0.into())
    }
}

/// Thresholds in bytes. None of them is part of the format.
#[derive(Clone, Copy, Debug)]
struct Tuning {
    /// A segment of this size takes no more batches.
    segment: u64,
    /// A group commit is split into batches of about this size, since recovery holds one batch in memory.
    batch: usize,
    /// The zeros that are written ahead of the log. A sync of space that is already written updates no metadata, and is faster by a third or more.
    preallocate: u64,
    /// A batch of this size gains less from preallocation than the zeros cost.
    large_batch: usize,
    /// A group commit syncs an unfinished snapshot that has this much unsynced, so that little is left for its last sync.
    snapshot_step: u64,
}

impl Tuning {
    const DEFAULT: Tuning = Tuning {
        segment: 64 << 20,
        batch: 16 << 20,
        preallocate: 256 << 10,
        large_batch: 32 << 10,
        snapshot_step: 1 << 20,
    };
}

/// An open, locked data directory. Every method blocks.
pub(crate) struct Storage {
    disk: Disk,
    identity: Identity,
    tuning: Tuning,
    segment: Appender,
    snapshot: Option<PartialSnapshot>,
    /// The records so far say that the slots before this one are chosen.
    chosen: Slot,
    /// The records of the next batch. Empty between calls.
    batch: BatchBuffer,
    /// Whether a call has failed. What the disk holds is then unknown, and a repeated sync could report a false success.
    has_failed: bool,
    /// When the log is to be sealed, unless another batch comes first; `None` if it is sealed.
    seal_at: Option<Instant>,
    /// When all files were last seen in the directory.
    inspected_at: Instant,
    gauge: Option<Gauge>,
}

/// The lock on a new data directory, which is held until this is dropped.
pub(crate) struct Reservation {
    _disk: Disk,
}

/// A snapshot whose checkpoint is still to come.
struct PartialSnapshot {
    file: Appender,
    /// Each chunk is encoded here, so that the buffer grows only once.
    buffer: BatchBuffer,
    upto: Slot,
    next_chunk: u32,
    chunk_count: u32,
}

impl PartialSnapshot {
    /// Whether this chunk belongs to the snapshot, and is its next one.
    fn expects(&self, upto: Slot, index: u32, chunk_count: u32) -> bool {
        self.upto == upto
            && self.chunk_count == chunk_count
            && self.next_chunk == index
            && index < chunk_count
    }

    fn is_completed_by(&self, checkpoint: &Checkpoint) -> bool {
        self.upto == checkpoint.upto() && self.next_chunk == self.chunk_count
    }
}

impl Storage {
    /// Whether a server has begun to use the directory.
    pub(crate) fn exists(dir: &Path) -> bool {
        dir.join(Name::MANIFEST.to_string()).exists()
    }

    /// Locks a directory that has no manifest, and checks that a server could begin to use it. Writes no file.
    pub(crate) fn reserve(dir: &Path, identity: &Identity) -> Result<Reservation, StorageError> {
        let disk = Disk::lock(dir)?;
        recover::read(&disk, identity, None)?;
        Ok(Reservation { _disk: disk })
    }

    /// Checks that an existing directory could be opened, and changes nothing. Returns what a server would recover, or `None` if
    /// the directory is new or in use.
    pub(crate) fn check(
        dir: &Path,
        identity: &Identity,
        cluster: Option<[u8; 16]>,
    ) -> Result<Option<(Identity, Durable)>, StorageError> {
        let (directory, is_in_use) =
            directory::SystemDirectory::observe(dir).map_err(|problem| StorageError::new(dir, problem))?;
        let disk = Disk::new(dir, Box::new(directory));
        if is_in_use && Storage::exists(dir) {
            recover::check_manifest(&disk, identity, cluster)?;
            return Ok(None);
        }

        let Recovered { stored, durable, .. } = recover::read(&disk, identity, cluster)?;
        Ok(stored.map(|stored| (stored, durable)))
    }

    /// Reads the directory of any stopped server, and changes nothing. Returns that server's identity, and what it would recover.
    pub(crate) fn read(dir: &Path) -> Result<(Identity, Durable), StorageError> {
        let disk = Disk::lock_existing(dir)?;
        if !Storage::exists(dir) {
            return Err(disk.error("", Problem::NoLog));
        }

        let identity = recover::identity(&disk)?;
        let recovered = recover::read(&disk, &identity, None)?;
        let Tail { header, end, .. } = recovered.tail.ok_or_else(|| disk.error("", Problem::NoLog))?;
        if end.torn > 0 {
            let file = disk.path(header.name());
            tracing::warn!(file = %file.display(), offset = end.offset, "ignoring an incomplete last batch");
        }
        Ok((identity, recovered.durable))
    }

    /// Locks the directory, creates it if it is new, and returns what it holds. All of that is durable.
    ///
    /// An existing directory keeps its cluster id, since an id that is derived from addresses changes when a server moves.
    /// Its member list may differ from that of `identity` if the membership has changed, or if either of them has `joined`.
    ///
    /// # Errors
    /// If the directory is locked, damaged, or that of another node or member list, it is left as it was.
    pub(crate) fn open(dir: &Path, identity: &Identity) -> Result<(Storage, Durable), StorageError> {
        Storage::open_on(Disk::lock(dir)?, identity, None, Tuning::DEFAULT)
    }

    /// Like [`Storage::open`], but also refuses a directory with another cluster id.
    pub(crate) fn open_exact(dir: &Path, identity: &Identity) -> Result<(Storage, Durable), StorageError> {
        Storage::open_on(Disk::lock(dir)?, identity, Some(identity.cluster), Tuning::DEFAULT)
    }

    /// Recovers the directory, deletes obsolete files, and opens the newest segment for appending.
    /// If `cluster` is given, the directory must belong to it.
    fn open_on(
        mut disk: Disk,
        identity: &Identity,
        cluster: Option<[u8; 16]>,
        tuning: Tuning,
    ) -> Result<(Storage, Durable), StorageError> {
        let Recovered { owner, stored, mut durable, tail, obsolete } =
            recover::read(&disk, identity, cluster)?;
        let identity = stored.as_ref().unwrap_or(identity);

        // A killed process may have left a rename unsynced, and that rename may be what makes other files obsolete.
        disk.sync_directory()?;
        for name in obsolete {
            disk.remove(name)?;
        }

        let segment = match tail {
            Some(tail) => resume(&mut disk, tail)?,
            None => create(&mut disk, identity, owner, &mut durable)?,
        };

        let identity = Identity { cluster: segment.header().owner.cluster, ..identity.clone() };
        let batch = BatchBuffer::default();
        let mut storage = Storage {
            disk,
            identity,
            tuning,
            segment,
            snapshot: None,
            chosen: durable.log().chosen,
            batch,
            has_failed: false,
            seal_at: None,
            inspected_at: Instant::now(),
            gauge: None,
        };
        storage.seal()?;
        Ok((storage, durable))
    }

    /// The identity that the directory stores.
    pub(crate) fn identity(&self) -> &Identity {
        &self.identity
    }

    pub(crate) fn clock(&self) -> DiskClock {
        self.disk.clock.clone()
    }

    /// From now on, a write that finds no space blocks until there is some. [`DiskClock`] shows that to other threads.
    pub(crate) fn wait_when_full(&mut self) {
        self.disk.waits_when_full = true;
    }

    /// The work done since [`Storage::open`] was called.
    pub(crate) fn stats(&self) -> Stats {
        self.disk.stats()
    }

    /// One group commit. After `Ok` no crash loses any of the writes, except the chunks of a snapshot that has no checkpoint yet.
    ///
    /// # Errors
    /// Any failure of the disk. Every later call fails too.
    pub(crate) fn append(&mut self, writes: &[Write]) -> Result<(), StorageError> {
        self.unless_failed(|storage| {
            // A deleted directory would still take the writes.
            storage.disk.find(Name::MANIFEST)?;

            for write in writes {
                storage.add(write)?;
            }
            storage.sync_snapshot_if_due()?;
            storage.commit()?;
            storage.measure_if_due();
            Ok(())
        })
    }

    /// Seals the log and unlocks the directory.
    ///
    /// # Errors
    /// Any failure of the disk, now or earlier. No write is lost by it.
    pub(crate) fn close(mut self) -> Result<(), StorageError> {
        self.unless_failed(|storage| {
            storage.inspect()?;
            if storage.seal_at.is_some() { storage.seal() } else { Ok(()) }
        })
    }

    /// Runs `work`, unless an earlier call has failed.
    fn unless_failed(
        &mut self,
        work: impl FnOnce(&mut Storage) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        if self.has_failed {
            return Err(self.disk.error("", Problem::Poisoned));
        }

        // The flag stays set after an error or a panic.
        self.has_failed = true;
        work(self)?;
        self.has_failed = false;
        Ok(())
    }

    /// Routes a write to the snapshot file, to a new segment or to the current batch, which is
    /// committed early if it is full.
    fn add(&mut self, write: &Write) -> Result<(), StorageError> {
        match write {
            Write::Log(paxos::Write::Chunk { upto, at, of, .. }) => self.add_chunk(write, *upto, *at, *of),
            Write::Checkpoint(checkpoint) => self.add_checkpoint(write, checkpoint),
            Write::Log(paxos::Write::Snapshot { .. }) => Err(self.misuse("a snapshot without a checkpoint")),
            _ if !write.is_plausible() => Err(self.misuse("a record that recovery would refuse")),
            _ => {
                self.chosen = self.chosen.max(chosen_by(write));
                self.batch.push(write);
                if self.batch.len() >= self.tuning.batch { self.commit() } else { Ok(()) }
            }
        }
    }

    fn misuse(&self, what: &'static str) -> StorageError {
        self.disk.error("", Problem::Misuse(what))
    }

    /// Appends a chunk to the snapshot file. Chunk 0 begins a new file, and abandons an unfinished one.
    fn add_chunk(
        &mut self,
        write: &Write,
        upto: Slot,
        index: u32,
        chunk_count: u32,
    ) -> Result<(), StorageError> {
        if index == 0 {
            let Header { owner, snapshot, .. } = *self.segment.header();
            let header = Header::new(owner, Kind::Snapshot, snapshot + 1, self.disk.random()?);
            self.disk.unfinished_snapshot.set(Need::Needed);
            let file = self.disk.create(header)?;

            // Without measurements, nobody would learn that the snapshot has freed no space.
            if upto <= self.chosen && self.gauge.is_some() {
                self.disk.unfinished_snapshot.set(Need::Expendable);
            }

            let buffer = BatchBuffer::default();
            self.snapshot = Some(PartialSnapshot { file, buffer, upto, next_chunk: 0, chunk_count });
        }

        let partial = match &mut self.snapshot {
            Some(partial) if partial.expects(upto, index, chunk_count) => partial,
            _ => return Err(self.misuse("a snapshot chunk out of order")),
        };

        partial.next_chunk += 1;
        if self.disk.unfinished_snapshot.get() == Need::Dropped {
            return Ok(());
        }

        partial.buffer.push(write);
        self.disk.append(&mut partial.file, &mut partial.buffer)?;
        if self.disk.unfinished_snapshot.get() != Need::Dropped {
            return Ok(());
        }

        // The write was repeated in the emptied file. The reserve must get that space before another program does.
        self.disk.drop_snapshot();
        self.measure();
        Ok(())
    }

    /// A group commit syncs the snapshot at most once, however many chunks it has.
    fn sync_snapshot_if_due(&mut self) -> Result<(), StorageError> {
        if let Some(partial) = &mut self.snapshot
            && partial.file.unsynced() >= self.tuning.snapshot_step
        {
            self.disk.sync(&mut partial.file)?;
        }
        Ok(())
    }

    /// Publishes the snapshot, begins a segment with the checkpoint, and deletes the files that those replace.
    fn add_checkpoint(&mut self, write: &Write, checkpoint: &Checkpoint) -> Result<(), StorageError> {
        let mut partial = match self.snapshot.take() {
            Some(partial) if partial.is_completed_by(checkpoint) && write.is_plausible() => partial,
            _ => return Err(self.misuse("a checkpoint that does not complete its snapshot")),
        };

        if self.disk.unfinished_snapshot.replace(Need::Needed) == Need::Dropped {
            tracing::warn!("the disk has filled during a snapshot; keeping the log instead");
            self.measure();
            return Ok(());
        }

        self.disk.publish(&mut partial.file)?;
        self.chosen = self.chosen.max(checkpoint.upto());
        // The checkpoint restates the records that wait for their batch.
        self.batch = BatchBuffer::of(write);

        let old = *self.segment.header();
        self.begin_segment(old.number + 1, partial.file.header().number)?;

        for number in old.base..=old.number {
            self.disk.remove_later(Name::Final(Kind::Segment, number));
        }
        // Snapshot 0 stands for none.
        if old.snapshot > 0 {
            self.disk.remove_later(Name::Final(Kind::Snapshot, old.snapshot));
        }
        Ok(())
    }

    /// Makes the waiting records durable as one batch.
    fn commit(&mut self) -> Result<(), StorageError> {
        if self.batch.is_empty() {
            return Ok(());
        }
        if self.segment.end() >= self.tuning.segment {
            let Header { base, snapshot, .. } = *self.segment.header();
            return self.begin_segment(base, snapshot);
        }

        let is_small = self.batch.len() < self.tuning.large_batch;
        self.disk.append(&mut self.segment, &mut self.batch)?;
        // Zeros ahead of the log speed up later syncs, which pays only for small batches.
        if is_small && !self.gauge.as_ref().is_some_and(Gauge::is_nearly_full) {
            self.disk.preallocate(&mut self.segment, self.tuning.preallocate)?;
        }

        let sync_start = Instant::now();
        self.disk.sync(&mut self.segment)?;

        self.seal_at = Some(Instant::now() + upkeep::seal_delay(sync_start.elapsed()));
        self.disk.mark(&mut self.segment)
    }

    /// Makes the waiting records durable as the first batch of a new segment.
    fn begin_segment(&mut self, base: u64, snapshot: u64) -> Result<(), StorageError> {
        let Header { owner, number, .. } = *self.segment.header();
        let header = Header::new(owner, Kind::Segment, number + 1, self.disk.random()?);
        let header = Header { first_batch: self.segment.next_batch(), base, snapshot, ..header };
        self.segment = self.disk.create_with(header, &mut self.batch)?;
        self.seal()
    }

    /// Records in the manifest that every batch so far is durable.
    fn seal(&mut self) -> Result<(), StorageError> {
        self.seal_at = None;
        let Header { owner, number, .. } = *self.segment.header();
        write_manifest(&mut self.disk, &self.identity, owner, number, self.segment.next_batch())
    }
}

/// The end of the slots that a record declares chosen.
fn chosen_by(write: &Write) -> Slot {
    match write {
        Write::Log(paxos::Write::Chosen(upto)) | Write::Configured { upto, .. } => *upto,
        Write::Log(paxos::Write::Learned { first, entries }) => first.after(entries.len()),
        _ => Slot(0),
    }
}

/// Replaces the manifest. It records that `segment` exists, and that all batches before
/// `next_batch` are durable.
fn write_manifest(
    disk: &mut Disk,
    identity: &Identity,
    owner: Owner,
    segment: u64,
    next_batch: u64,
) -> Result<(), StorageError> {
    let manifest =
        Manifest { members: identity.members.clone(), voters: identity.voters, segment, next_batch };
    let header = Header::new(owner, Kind::Manifest, 0, disk.random()?);
    let mut batch = BatchBuffer::of(&manifest);
    if let Some(id) = identity.joined {
        batch.push(&Supplement::Joined(id));
    }

    disk.create_with(header, &mut batch)?;
    Ok(())
}

/// Begins the log of a new directory. `owner` is known if an earlier attempt got as far as the manifest.
fn create(
    disk: &mut Disk,
    identity: &Identity,
    owner: Option<Owner>,
    durable: &mut Durable,
) -> Result<Appender, StorageError> {
    let Identity { cluster, node, .. } = *identity;
    let owner = owner.unwrap_or(Owner { cluster, node, configuration: 0, directory: disk.random()? });
    // Segment 0 marks a directory that is still being created.
    write_manifest(disk, identity, owner, 0, 0)?;

    // Epoch 0 would mean that the log has none.
    let epoch = Write::Log(paxos::Write::Epoch(disk.random()?.max(1)));
    Node::persist(durable, &epoch);
    let header = Header { base: 1, ..Header::new(owner, Kind::Segment, 1, disk.random()?) };
    disk.create_with(header, &mut BatchBuffer::of(&epoch))
}

/// Cuts the newest segment behind its last whole batch, and makes that batch durable.
fn resume(disk: &mut Disk, tail: Tail) -> Result<Appender, StorageError> {
    let Tail { header, end, unsealed } = tail;
    if end.torn > 0 {
        let copy = match disk.keep_aside(header.name(), end) {
            // The torn batch may hold the only space that is left.
            Err(error)
                if error.is_full() && space::available(&disk.path("")).is_ok_and(|free| free < end.torn) =>
            {
                "no file, because the disk is full".to_owned()
            }
            copy => copy?.display().to_string(),
        };
        tracing::warn!(
            file = %disk.path(header.name()).display(),
            offset = end.offset,
            bytes = end.torn,
            kept_in = %copy,
            "cutting the last batch of the log, which is incomplete; a crash during a write causes this"
        );
    }

    let mut segment = disk.reopen(header, end.offset, end.next_batch)?;
    // After a failed sync, Linux keeps the pages readable but never writes them. Only writing them again makes the sync below count.
    if let Some(batch) = unsealed {
        disk.write_at(&mut segment, batch.offset, &batch.bytes)?;
    }

    disk.sync(&mut segment)?;
    Ok(segment)
}
