//! Writes files of batches into a [`Directory`], counts the work, and names the file in each error.

use super::clock::DiskClock;
use super::directory::{Directory, File, Source, SystemDirectory};
use super::error::{Problem, StorageError, is_full};
use super::format::{self, BatchBuffer, CUT_PREFIX, Header, Kind, Name, RESERVE};
use super::reader::End;
use std::cell::Cell;
use std::fmt::Display;
use std::io::{self, Read, SeekFrom};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

/// Zeros are written a page at a time. A larger write gets a larger unit of the page cache, and each small batch then dirties all of it.
const PAGE: usize = 4096;

/// The pause before a call that has found the disk full is repeated.
const FULL_RETRY: Duration = Duration::from_millis(100);

/// The work that storage has done.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Stats {
    /// All bytes passed to the operating system: log, snapshots, manifests and preallocated zeros.
    pub(crate) bytes_written: u64,
    /// The syncs of files and of the directory.
    pub(crate) syncs: u64,
}

pub(super) struct Disk {
    path: PathBuf,
    directory: Box<dyn Directory>,
    stats: Stats,
    pub(super) clock: DiskClock,
    /// Whether a call has found the disk full since the last measurement.
    pub(super) was_full: Cell<bool>,
    pub(super) unfinished_snapshot: Cell<Need>,
    /// Whether a call waits for space on a full disk, instead of failing.
    pub(super) waits_when_full: bool,
}

/// Whether an unfinished snapshot may give its space to other writes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Need {
    Needed,
    /// The log has all that the snapshot has.
    Expendable,
    Dropped,
}

/// A file that takes batches.
pub(super) struct Appender {
    file: Box<dyn File>,
    name: Name,
    header: Header,
    next_batch: u64,
    /// The end of the last batch, of the synced part, and of the preallocated zeros.
    end: u64,
    synced: u64,
    allocated: u64,
}

impl Appender {
    pub(super) fn header(&self) -> &Header {
        &self.header
    }

    pub(super) fn next_batch(&self) -> u64 {
        self.next_batch
    }

    pub(super) fn end(&self) -> u64 {
        self.end
    }

    pub(super) fn unsynced(&self) -> u64 {
        self.end - self.synced
    }
}

impl Disk {
    pub(super) fn new(path: &Path, directory: Box<dyn Directory>) -> Disk {
        Disk {
            path: path.to_owned(),
            directory,
            stats: Stats::default(),
            clock: DiskClock::default(),
            was_full: Cell::new(false),
            unfinished_snapshot: Cell::new(Need::Needed),
            waits_when_full: false,
        }
    }

    /// Locks a directory of the operating system.
    pub(super) fn lock(path: &Path) -> Result<Disk, StorageError> {
        let directory = SystemDirectory::lock(path).map_err(|problem| StorageError::new(path, problem))?;
        Ok(Disk::new(path, Box::new(directory)))
    }

    /// Like [`Disk::lock`], but creates no directory.
    pub(super) fn lock_existing(path: &Path) -> Result<Disk, StorageError> {
        let directory =
            SystemDirectory::lock_existing(path).map_err(|problem| StorageError::new(path, problem))?;
        Ok(Disk::new(path, Box::new(directory)))
    }

    pub(super) fn stats(&self) -> Stats {
        self.stats
    }

    /// The path of a file. The empty name stands for the directory.
    pub(super) fn path(&self, name: impl Display) -> PathBuf {
        self.path.join(name.to_string())
    }

    pub(super) fn error(&self, name: impl Display, problem: Problem) -> StorageError {
        StorageError::new(&self.path(name), problem)
    }

    /// Adds the file and the action to an I/O error.
    fn with_context<T>(
        &self,
        name: impl Display,
        action: &'static str,
        result: io::Result<T>,
    ) -> Result<T, StorageError> {
        result.map_err(|error| self.error(name, Problem::Io(action, error)))
    }

    /// Repeats a call that finds the disk full, as long as space can be freed. A sync must never be repeated.
    fn with_reserve<T>(&self, mut call: impl FnMut() -> io::Result<T>) -> io::Result<T> {
        loop {
            match call() {
                Err(error) if is_full(&error) && self.free_space() => self.was_full.set(true),
                result => return result,
            }
        }
    }

    /// Repeats a call until another program has freed enough space for it. A sync must never be repeated.
    fn until_it_fits<T>(&self, mut call: impl FnMut() -> io::Result<T>) -> io::Result<T> {
        let mut result = call();
        if !self.waits_when_full || !result.as_ref().is_err_and(is_full) {
            return result;
        }

        tracing::error!(dir = %self.path.display(), "the disk is full, and the reserve is used up; waiting for space");
        self.was_full.set(true);
        self.clock.wait_for_space(|| {
            while result.as_ref().is_err_and(is_full) {
                thread::sleep(FULL_RETRY);
                result = call();
            }
        });
        result.inspect(|_| tracing::info!(dir = %self.path.display(), "the disk has space again"))
    }

    fn free_space(&self) -> bool {
        self.directory.free_space()
            || (self.unfinished_snapshot.get() == Need::Expendable && self.drop_snapshot())
    }

    /// Creates an empty file, if need be with the reserve's inode.
    fn create_file(&self, name: impl Display) -> Result<Box<dyn File>, StorageError> {
        let create = || self.directory.create(&name.to_string());
        let file = self.until_it_fits(|| match self.with_reserve(create) {
            Err(error) if is_full(&error) && self.directory.remove(RESERVE).is_ok() => create(),
            file => file,
        });
        self.with_context(&name, "create the file", file)
    }

    /// Empties the file of the unfinished snapshot, and returns whether that has worked.
    pub(super) fn drop_snapshot(&self) -> bool {
        self.unfinished_snapshot.set(Need::Dropped);
        self.directory.create(&Name::Temporary(Kind::Snapshot).to_string()).is_ok()
    }

    pub(super) fn is_removing(&self) -> bool {
        self.directory.is_removing()
    }

    pub(super) fn random(&self) -> Result<u64, StorageError> {
        self.with_context("", "draw a random number", self.directory.random())
    }

    pub(super) fn list(&self) -> Result<Vec<String>, StorageError> {
        self.with_context("", "list the directory", self.directory.list())
    }

    pub(super) fn read(&self, name: Name) -> Result<Box<dyn Source>, StorageError> {
        self.with_context(name, "open the file", self.directory.read(&name.to_string()))
    }

    /// Fails if a file is gone, and otherwise returns its inode number.
    pub(super) fn find(&self, name: Name) -> Result<u64, StorageError> {
        match self.directory.inode(&name.to_string()) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Err(self.error(name, Problem::Deleted)),
            result => self.with_context(name, "look the file up", result),
        }
    }

    /// Fails unless an open file still has its name. Writes to a deleted file succeed, and are lost.
    pub(super) fn check_linked(&self, file: &Appender) -> Result<(), StorageError> {
        let inode = self.with_context(file.name, "look the file up", file.file.inode())?;
        if self.find(file.name)? == inode { Ok(()) } else { Err(self.error(file.name, Problem::Deleted)) }
    }

    /// Copies the torn end of a segment to a durable file, and returns its path.
    pub(super) fn keep_aside(&mut self, segment: Name, end: End) -> Result<PathBuf, StorageError> {
        let mut source = self.read(segment)?;
        let mut bytes = Vec::new();
        self.with_context(segment, "read", source.seek(SeekFrom::Start(end.offset)))?;
        self.with_context(segment, "read", source.take(end.torn).read_to_end(&mut bytes))?;

        // A repeated recovery chooses the same name, and another torn batch with this number does not.
        let name =
            format!("{CUT_PREFIX}{:010}-{:.8}", end.next_batch, blake3::hash(&bytes).to_hex().as_str());
        let mut copy = self.create_file(&name)?;
        self.stats.bytes_written += end.torn;
        let written = self.with_reserve(|| copy.write_at(0, &bytes));
        if written.as_ref().is_err_and(is_full) {
            let _ = self.directory.remove(&name);
        }
        self.with_context(&name, "write", written)?;

        self.stats.syncs += 1;
        self.with_context(&name, "sync", copy.sync())?;
        self.sync_directory()?;
        Ok(self.path(name))
    }

    /// Begins a file under a temporary name.
    pub(super) fn create(&mut self, header: Header) -> Result<Appender, StorageError> {
        let name = Name::Temporary(header.kind);
        let bytes = header.encode();
        let file = self.create_file(name)?;

        let next_batch = header.first_batch;
        let end = bytes.len() as u64;
        let mut file = Appender { file, name, header, next_batch, end, synced: 0, allocated: end };
        self.write_at(&mut file, 0, &bytes)?;
        Ok(file)
    }

    /// Creates and publishes a file with one batch.
    pub(super) fn create_with(
        &mut self,
        header: Header,
        batch: &mut BatchBuffer,
    ) -> Result<Appender, StorageError> {
        let mut file = self.create(header)?;
        self.append(&mut file, batch)?;
        self.publish(&mut file)?;
        Ok(file)
    }

    /// Opens a file, and cuts it at `end`.
    pub(super) fn reopen(
        &mut self,
        header: Header,
        end: u64,
        next_batch: u64,
    ) -> Result<Appender, StorageError> {
        let name = header.name();
        let mut file = self.with_context(name, "open the file", self.directory.open(&name.to_string()))?;
        self.with_context(name, "truncate the file", file.truncate(end))?;
        Ok(Appender { file, name, header, next_batch, end, synced: 0, allocated: end })
    }

    pub(super) fn write_at(
        &mut self,
        file: &mut Appender,
        offset: u64,
        bytes: &[u8],
    ) -> Result<(), StorageError> {
        self.stats.bytes_written += bytes.len() as u64;
        let is_snapshot = file.header.kind == Kind::Snapshot;
        let result = self.until_it_fits(|| {
            let result = self.clock.time(|| self.with_reserve(|| file.file.write_at(offset, bytes)));
            // The write may have dropped its own file, which nobody will read.
            if is_snapshot && self.unfinished_snapshot.get() == Need::Dropped { Ok(()) } else { result }
        });
        self.with_context(file.name, "write", result)
    }

    /// Writes the batch, and empties its buffer.
    pub(super) fn append(
        &mut self,
        file: &mut Appender,
        batch: &mut BatchBuffer,
    ) -> Result<(), StorageError> {
        let bytes = batch.finish(file.header.salt, file.next_batch);
        self.write_at(file, file.end, bytes)?;

        file.end += bytes.len() as u64;
        file.next_batch += 1;
        batch.clear();
        Ok(())
    }

    /// Writes this many zeros behind the last batch, if that batch has used up the earlier ones.
    pub(super) fn preallocate(&mut self, file: &mut Appender, bytes: u64) -> Result<(), StorageError> {
        if file.end < file.allocated {
            return Ok(());
        }

        file.allocated = file.end;
        let target = file.end + bytes;
        while file.allocated < target {
            let rest_of_page = PAGE as u64 - file.allocated % PAGE as u64;
            let length = rest_of_page.min(target - file.allocated);
            self.write_at(file, file.allocated, &[0; PAGE][..length as usize])?;
            file.allocated += length;
        }
        Ok(())
    }

    pub(super) fn sync(&mut self, file: &mut Appender) -> Result<(), StorageError> {
        self.stats.syncs += 1;
        self.with_context(file.name, "sync", self.clock.time_sync(|| file.file.sync()))?;
        file.synced = file.end;
        Ok(())
    }

    /// Marks the last batch as synced. The mark itself is not synced.
    pub(super) fn mark(&mut self, file: &mut Appender) -> Result<(), StorageError> {
        debug_assert_eq!(file.unsynced(), 0, "a mark must not reach the disk before its batch");
        self.write_at(file, file.end, &format::mark(file.header.salt, file.next_batch))
    }

    /// Makes a file durable under its final name.
    pub(super) fn publish(&mut self, file: &mut Appender) -> Result<(), StorageError> {
        self.sync(file)?;
        let from = file.name;
        let to = file.header.name();
        let renamed = self.until_it_fits(|| self.directory.rename(&from.to_string(), &to.to_string()));
        self.with_context(from, "rename the file", renamed)?;
        file.name = to;
        self.sync_directory()
    }

    pub(super) fn sync_directory(&mut self) -> Result<(), StorageError> {
        self.stats.syncs += 1;
        let result = self.clock.time_sync(|| self.directory.sync());
        self.with_context("", "sync the directory", result)
    }

    pub(super) fn remove(&mut self, name: Name) -> Result<(), StorageError> {
        self.with_context(name, "delete the file", self.directory.remove(&name.to_string()))
    }

    pub(super) fn remove_later(&mut self, name: Name) {
        self.directory.remove_later(name.to_string());
    }
}
