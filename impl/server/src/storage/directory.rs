//! The operations that storage needs from a file system, and their implementation on the real one. Tests use a simulated disk.

use super::error::Problem;
use super::format::RESERVE;
use quorate_core::node::timed::DISK_RESERVE_BYTES;
use std::cell::Cell;
use std::fs::{self, DirBuilder, OpenOptions, TryLockError};
use std::io::{self, Read, Seek};
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread::{self, JoinHandle};

/// The reserve is given up in steps, because the program that has filled the volume may take whatever is left over.
pub(super) const RESERVE_STEP_BYTES: u64 = 64 << 10;

/// A directory. A change of its names is durable only after [`Directory::sync`].
pub(super) trait Directory: Send {
    fn list(&self) -> io::Result<Vec<String>>;
    fn read(&self, name: &str) -> io::Result<Box<dyn Source>>;
    /// The inode number of the file that has this name.
    fn inode(&self, name: &str) -> io::Result<u64>;
    /// Opens an empty file for writing. An existing file loses its contents.
    fn create(&self, name: &str) -> io::Result<Box<dyn File>>;
    /// Opens an existing file for writing.
    fn open(&self, name: &str) -> io::Result<Box<dyn File>>;
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;
    fn remove(&self, name: &str) -> io::Result<()>;
    /// Removes a file without waiting for it. After a failure the file stays.
    fn remove_later(&self, name: String);
    /// Whether such a removal is unfinished.
    fn is_removing(&self) -> bool;
    /// Frees some space on a full disk, and returns whether there was any to free.
    fn free_space(&self) -> bool;
    fn sync(&self) -> io::Result<()>;
    /// A number that nobody can guess.
    fn random(&self) -> io::Result<u64>;
}

/// A file that is open for reading.
pub(super) trait Source: Read + Seek {}

impl<T: Read + Seek> Source for T {}

/// A file that is open for writing. A change is durable only after [`File::sync`].
pub(super) trait File: Send {
    fn inode(&self) -> io::Result<u64>;
    /// Writes all bytes, or fails.
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()>;
    fn truncate(&mut self, length: u64) -> io::Result<()>;
    fn sync(&mut self) -> io::Result<()>;
}

/// A locked directory of the operating system.
pub(super) struct SystemDirectory {
    path: PathBuf,
    /// The lock is on the directory itself, so there is no lock file that could be deleted or left behind.
    handle: fs::File,
    remover: Option<Remover>,
}

/// The thread that removes files, which can take long.
struct Remover {
    paths: mpsc::Sender<PathBuf>,
    /// Gets a message for each path that the thread has dealt with.
    done: mpsc::Receiver<()>,
    /// The number of such messages that are still to be received.
    pending: Cell<usize>,
    thread: JoinHandle<()>,
}

impl SystemDirectory {
    /// Creates the directory if it does not exist, and locks it.
    pub(super) fn lock(path: &Path) -> Result<SystemDirectory, Problem> {
        create_durably(path).map_err(Problem::io("create the directory"))?;
        SystemDirectory::lock_existing(path)
    }

    pub(super) fn lock_existing(path: &Path) -> Result<SystemDirectory, Problem> {
        let handle = fs::File::open(path).map_err(Problem::io("open the directory"))?;
        handle.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => Problem::Locked,
            TryLockError::Error(error) => Problem::Io("lock the directory", error),
        })?;

        let (paths, queue) = mpsc::channel();
        let (report, done) = mpsc::channel();
        let thread =
            thread::Builder::new().name("remover".to_owned()).spawn(move || remove_all(queue, &report));
        let thread = thread.map_err(Problem::io("start a thread"))?;

        let remover = Remover { paths, done, pending: Cell::new(0), thread };
        Ok(SystemDirectory { path: path.to_owned(), handle, remover: Some(remover) })
    }

    /// Opens the directory only for reading, without keeping a server from it. Also returns whether a server has it now.
    pub(super) fn observe(path: &Path) -> Result<(SystemDirectory, bool), Problem> {
        let handle = fs::File::open(path).map_err(Problem::io("open the directory"))?;
        let is_in_use = handle.try_lock_shared().is_err();
        handle.unlock().map_err(Problem::io("unlock the directory"))?;
        Ok((SystemDirectory { path: path.to_owned(), handle, remover: None }, is_in_use))
    }
}

/// Creates a directory with its ancestors, and syncs the entry of each in its parent.
fn create_durably(path: &Path) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    let created = path.ancestors().take_while(|ancestor| !ancestor.exists()).count();
    DirBuilder::new().recursive(true).mode(0o700).create(&path)?;
    for (depth, parent) in path.ancestors().skip(1).enumerate() {
        let synced = fs::File::open(parent).and_then(|parent| parent.sync_all());
        // An existing directory may have been made a moment ago, but its parent need not be readable or support a sync.
        if depth < created {
            synced?;
        }
    }
    Ok(())
}

/// Gives up a part of the reserve, and returns whether any was left.
fn shrink_reserve(dir: &Path) -> io::Result<bool> {
    let path = dir.join(RESERVE);
    let bytes = path.metadata()?.len();
    if bytes == DISK_RESERVE_BYTES {
        tracing::warn!(dir = %dir.display(), "the disk is full; using the reserve");
    }

    OpenOptions::new().write(true).open(path)?.set_len(bytes.saturating_sub(RESERVE_STEP_BYTES))?;
    Ok(bytes > 0)
}

fn remove_all(paths: mpsc::Receiver<PathBuf>, done: &mpsc::Sender<()>) {
    for path in paths {
        if let Err(error) = fs::remove_file(&path) {
            tracing::warn!(file = %path.display(), %error, "cannot delete an obsolete file");
        }
        let _ = done.send(());
    }
}

impl Drop for SystemDirectory {
    /// Waits for the pending removals, and then unlocks the directory.
    fn drop(&mut self) {
        if let Some(Remover { paths, thread, .. }) = self.remover.take() {
            drop(paths);
            let _ = thread.join();
        }
        // Closing the handle would keep the lock while a forked child has a copy of it.
        let _ = self.handle.unlock();
    }
}

impl Directory for SystemDirectory {
    fn list(&self) -> io::Result<Vec<String>> {
        fs::read_dir(&self.path)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    fn read(&self, name: &str) -> io::Result<Box<dyn Source>> {
        Ok(Box::new(fs::File::open(self.path.join(name))?))
    }

    fn inode(&self, name: &str) -> io::Result<u64> {
        Ok(fs::metadata(self.path.join(name))?.ino())
    }

    /// Only the owner may read the files, since they hold session passwords.
    fn create(&self, name: &str) -> io::Result<Box<dyn File>> {
        let path = self.path.join(name);
        Ok(Box::new(OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path)?))
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        Ok(Box::new(OpenOptions::new().write(true).open(self.path.join(name))?))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path.join(from), self.path.join(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        fs::remove_file(self.path.join(name))
    }

    fn remove_later(&self, name: String) {
        // The next recovery removes what the thread does not.
        if let Some(remover) = &self.remover
            && remover.paths.send(self.path.join(name)).is_ok()
        {
            remover.pending.update(|count| count + 1);
        }
    }

    fn is_removing(&self) -> bool {
        self.remover.as_ref().is_some_and(|Remover { done, pending, .. }| {
            pending.update(|count| count - done.try_iter().count());
            pending.get() > 0
        })
    }

    /// Obsolete files count as free space, so their removal comes before the reserve.
    fn free_space(&self) -> bool {
        let removed = self
            .remover
            .as_ref()
            .map_or(0, |remover| remover.done.iter().take(remover.pending.take()).count());
        removed > 0 || shrink_reserve(&self.path).unwrap_or(false)
    }

    fn sync(&self) -> io::Result<()> {
        self.handle.sync_all()
    }

    fn random(&self) -> io::Result<u64> {
        getrandom::u64().map_err(|error| io::Error::other(error.to_string()))
    }
}

impl File for fs::File {
    fn inode(&self) -> io::Result<u64> {
        Ok(self.metadata()?.ino())
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.write_all_at(bytes, offset)
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.set_len(length)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.sync_data()
    }
}
