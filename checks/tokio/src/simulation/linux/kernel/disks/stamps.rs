//! The times of the simulated files, and the order in which they have got their names.
//!
//! Each method follows the real call that it is named for. Reading changes no time, as with the mount option
//! `noatime`.

use rustix::fs::{AtFlags, CWD, Timespec, Timestamps, utimensat};
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

/// A device and an inode.
pub(crate) type FileId = (u64, u64);

#[derive(Clone, Copy)]
pub(crate) struct Times {
    pub(crate) created: Timespec,
    pub(crate) accessed: Timespec,
    pub(crate) modified: Timespec,
    /// The last change of the contents or of the attributes.
    pub(crate) changed: Timespec,
}

#[derive(Clone, Copy)]
struct Stamp {
    times: Times,
    /// A file that has got its name later has a higher rank.
    rank: u64,
}

#[derive(Default)]
pub(crate) struct Stamps {
    files: BTreeMap<FileId, Stamp>,
    names_given: u64,
}

pub(crate) fn file_id(path: &Path) -> Option<FileId> {
    fs::metadata(path).ok().map(|file| (file.dev(), file.ino()))
}

fn timespec(time: Duration) -> Timespec {
    Timespec { tv_sec: time.as_secs().cast_signed(), tv_nsec: time.subsec_nanos().into() }
}

impl Stamps {
    /// `None` for a file outside the simulation.
    pub(crate) fn times(&self, file: FileId) -> Option<Times> {
        self.files.get(&file).map(|stamp| stamp.times)
    }

    pub(crate) fn rank(&self, file: FileId) -> u64 {
        self.files.get(&file).map_or(0, |stamp| stamp.rank)
    }

    fn at(&mut self, path: &Path) -> Option<&mut Stamp> {
        self.files.get_mut(&file_id(path)?)
    }

    fn insert_newest(&mut self, path: &Path, times: Times) {
        if let Some(file) = file_id(path) {
            self.names_given += 1;
            self.files.insert(file, Stamp { times, rank: self.names_given });
        }
    }

    pub(crate) fn create(&mut self, path: &Path, now: Duration) {
        let time = timespec(now);
        self.insert_newest(path, Times { created: time, accessed: time, modified: time, changed: time });
        self.change_entry(path, now);
    }

    /// The file has got the name `path`, by a link or a rename.
    pub(crate) fn link(&mut self, path: &Path, now: Duration) {
        if let Some(Stamp { times, .. }) = self.at(path).copied() {
            self.insert_newest(path, Times { changed: timespec(now), ..times });
        }
        self.change_entry(path, now);
    }

    /// The name `path` was added or removed.
    pub(crate) fn change_entry(&mut self, path: &Path, now: Duration) {
        if let Some(directory) = path.parent() {
            self.modify(directory, now);
        }
    }

    pub(crate) fn modify(&mut self, path: &Path, now: Duration) {
        if let Some(file) = file_id(path) {
            self.write(file, now);
        }
    }

    pub(crate) fn write(&mut self, file: FileId, now: Duration) {
        if let Some(stamp) = self.files.get_mut(&file) {
            stamp.times.modified = timespec(now);
            stamp.times.changed = timespec(now);
        }
    }

    /// Makes a `real` call that may set times, in any of the formats that C has for them.
    pub(crate) fn alter<T, E>(
        &mut self,
        path: &Path,
        now: Duration,
        real: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        let Some(Stamp { times, .. }) = self.at(path) else { return real() };

        // The real file gets the simulated times first, so that it shows which of them the call keeps.
        let before = Timestamps { last_access: times.accessed, last_modification: times.modified };
        let _ = utimensat(CWD, path, &before, AtFlags::empty());
        let result = real()?;

        if let Ok(file) = fs::metadata(path) {
            let simulated = |tv_sec: i64, tv_nsec: i64| {
                let is_real_now = tv_sec == file.ctime() && tv_nsec == file.ctime_nsec();
                if is_real_now { timespec(now) } else { Timespec { tv_sec, tv_nsec } }
            };
            times.accessed = simulated(file.atime(), file.atime_nsec());
            times.modified = simulated(file.mtime(), file.mtime_nsec());
            times.changed = timespec(now);
        }
        Ok(result)
    }

    /// A crash has replaced the file at `original` by `copy`.
    pub(super) fn copy(&mut self, original: &Path, copy: &Path) {
        if let Some(Stamp { times, .. }) = self.at(original).copied() {
            self.insert_newest(copy, times);
        }
    }
}
