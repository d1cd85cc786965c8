//! A locked directory. Every function blocks.

use super::format::NEW_LOG;
use crate::error::{Error, ErrorKind};
use rustix::fs::{StatVfs, fstatvfs};
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{self, Path, PathBuf};

pub(super) struct Directory {
    pub(super) path: PathBuf,
    /// The lock is on the directory itself, so there is no lock file that could be deleted.
    handle: File,
}

impl Drop for Directory {
    fn drop(&mut self) {
        // Closing is not enough while a forked child has a copy of the descriptor.
        let _ = self.handle.unlock();
    }
}

impl Directory {
    pub(super) fn create_and_lock(path: &Path) -> Result<Directory, Error> {
        DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(cannot_open(path))?;
        Directory::lock(path)
    }

    pub(super) fn lock(path: &Path) -> Result<Directory, Error> {
        let failed = cannot_open(path);
        // The program may change its working directory later.
        let path = path::absolute(path).map_err(failed)?;

        let handle = File::open(&path).map_err(failed)?;
        match handle.try_lock() {
            Ok(()) => Ok(Directory { path, handle }),
            Err(TryLockError::WouldBlock) => {
                Err(Error::in_file(ErrorKind::Locked, &path, "another node has locked the directory"))
            }
            Err(TryLockError::Error(error)) => Err(failed(error)),
        }
    }

    /// Makes the path to the directory durable, whoever has created it.
    pub(super) fn sync_ancestors(&self) -> Result<(), Error> {
        use io::ErrorKind::{InvalidInput, PermissionDenied, ReadOnlyFilesystem};

        for ancestor in self.path.ancestors().skip(1) {
            match File::open(ancestor).and_then(|handle| handle.sync_all()) {
                // This program cannot have created anything there.
                Err(error)
                    if matches!(error.kind(), InvalidInput | PermissionDenied | ReadOnlyFilesystem) =>
                {
                    break;
                }
                result => result.map_err(self.failed("sync a parent", ""))?,
            }
        }
        Ok(())
    }

    pub(super) fn failed(&self, action: &'static str, name: &'static str) -> impl Fn(io::Error) -> Error {
        move |error| {
            Error::in_file(ErrorKind::Io, &self.path.join(name), format_args!("cannot {action}: {error}"))
        }
    }

    /// Like `failed`, for an action that may be repeated if the volume is full.
    pub(super) fn failed_to_grow(
        &self,
        action: &'static str,
        name: &'static str,
    ) -> impl Fn(io::Error) -> Error {
        move |error| {
            let is_full = matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded);
            let error = self.failed(action, name)(error);
            if is_full { error.out_of_space() } else { error }
        }
    }

    pub(super) fn volume(&self) -> Option<StatVfs> {
        fstatvfs(&self.handle).ok()
    }

    /// The result of work on a new log; `None` if that does not fit. Its file is then deleted, to return the space.
    pub(super) fn if_it_fits<T>(&self, result: Result<T, Error>) -> Result<Option<T>, Error> {
        match result {
            Err(error) if error.is_out_of_space => {
                self.remove_new_log();
                Ok(None)
            }
            result => result.map(Some),
        }
    }

    pub(super) fn remove_new_log(&self) {
        // The next checkpoint truncates a file that stays.
        let _ = fs::remove_file(self.path.join(NEW_LOG));
    }

    pub(super) fn create(&self, name: &'static str) -> Result<File, Error> {
        let file =
            File::options().write(true).create(true).truncate(true).mode(0o600).open(self.path.join(name));
        file.map_err(self.failed_to_grow("create", name))
    }

    /// Renames a file, and makes the new name durable.
    pub(super) fn rename(&self, from: &'static str, to: &str) -> Result<(), Error> {
        fs::rename(self.path.join(from), self.path.join(to)).map_err(self.failed("rename", from))?;
        self.handle.sync_all().map_err(self.failed("sync", ""))
    }
}

fn cannot_open(path: &Path) -> impl Fn(io::Error) -> Error + Copy {
    move |error| Error::in_file(ErrorKind::Io, path, format_args!("cannot open the directory: {error}"))
}
