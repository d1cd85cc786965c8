//! Admits each change of a file: it must be inside a host's folder, and a deviation may precede it. So may a read.

use super::Kernel;
use super::deviations::Moment;
use super::disks::{Disks, file_id, is_of_a_run, path_of};
use super::net::Errno;
use super::sharing::Access;
use super::threads::{Blocker, DEAD};
use crate::simulation::run::{Deviation, Fault};
use libc::{EIO, ENOSPC};
use std::fs;
use std::io;
use std::ops::Range;
use std::os::fd::RawFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Linux follows at most this many symbolic links.
const MAX_LINKS: usize = 40;

fn errno(error: &io::Error) -> Errno {
    error.raw_os_error().unwrap_or(EIO)
}

impl Kernel {
    /// The canonical form of `path`, whose last component need not exist, and is not followed.
    pub(crate) fn locate(directory: RawFd, path: &Path) -> Result<PathBuf, Errno> {
        let path = if directory == libc::AT_FDCWD { ".".into() } else { path_of(directory) }.join(path);
        let located = match (path.parent(), path.file_name()) {
            (Some(parent), Some(name)) => parent.canonicalize().map(|parent| parent.join(name)),
            _ => path.canonicalize(),
        };
        located.map_err(|error| errno(&error))
    }

    /// Follows the symbolic links at a located path, even to a file that does not exist yet.
    pub(crate) fn follow(mut path: PathBuf) -> Result<PathBuf, Errno> {
        for _ in 0..MAX_LINKS {
            let Ok(target) = fs::read_link(&path) else { return Ok(path) };
            path.pop();
            path = Kernel::locate(libc::AT_FDCWD, &path.join(target))?;
        }
        Err(libc::ELOOP)
    }

    pub(super) fn on_disks<T: Default>(&mut self, work: impl FnOnce(&mut Disks) -> io::Result<T>) -> T {
        work(&mut self.disks).unwrap_or_else(|error| {
            self.stop_check("has files that the simulation cannot copy", &error.to_string());
            T::default()
        })
    }

    /// Admits a change of located paths, which `verb` describes.
    pub(crate) fn change(&mut self, verb: &'static str, paths: &[PathBuf]) -> Result<(), Errno> {
        self.admit(Moment::BeforeChange, verb, paths)?;
        for path in paths {
            self.record_writer(path);
        }
        Ok(())
    }

    /// Returns the deviation that makes the change fail, if there is one.
    fn admit(
        &mut self,
        moment: Moment,
        verb: &'static str,
        paths: &[PathBuf],
    ) -> Result<Option<Deviation>, Errno> {
        self.alive()?;
        self.on_disks(Disks::save_spared);
        let mut names = Vec::new();
        for path in paths {
            let Some(name) = self.disks.name_of(path) else {
                let deed = format!("{verb} {}, which is outside the simulation", path.display());
                return Err(self.refuse(&deed, "keep all files in `quorate_tokio::folder(host)`"));
            };
            names.push(name);
            self.use_folder(path);
        }

        let object = names.join(" to ");
        let deed = format!("{verb} {object}");
        if moment != Moment::Within {
            self.spin()?;
        }
        self.journal.observe(verb);
        let fault = self.change_point(moment, &format!("before it {deed}"), paths)?;
        self.journal.note(|| deed);
        self.log_file_call(verb, || object);
        self.journal.run.work.file_changes += 1;
        self.agenda.has_changed = true;
        self.disks.losses.clear();
        Ok(fault)
    }

    pub(super) fn path_of_open_file(fd: RawFd) -> Result<PathBuf, Errno> {
        fs::read_link(path_of(fd)).map_err(|_| libc::EBADF)
    }

    pub(crate) fn change_open_file(&mut self, verb: &'static str, fd: RawFd) -> Result<(), Errno> {
        let path = Kernel::path_of_open_file(fd)?;
        self.change(verb, std::slice::from_ref(&path))?;
        self.use_file(fd, &path, Access::Change);
        Ok(())
    }

    /// Whether reads are places to deviate. Otherwise they have no number, since stored traces name places by number.
    pub(crate) fn may_fail_reads(&self) -> bool {
        let is_server = self.current.is_some_and(|host| !self.hosts[host].is_client());
        self.settings.budget(Fault::ReadError) > 0 && is_server && self.alive().is_ok()
    }

    /// Admits a call that `verb` describes, and that only reads the located `path`.
    pub(crate) fn admit_read(&mut self, verb: &str, path: &Path) -> Result<(), Errno> {
        let Some(name) = self.disks.name_of(path).filter(|_| self.may_fail_reads()) else { return Ok(()) };
        match self.file_point(Moment::BeforeRead, &format!("before it {verb} {name}"))? {
            Some(_) => Err(self.disk_error(EIO)),
            None => Ok(()),
        }
    }

    /// A fault makes a call of the running host fail with `errno`.
    pub(crate) fn disk_error(&mut self, errno: Errno) -> Errno {
        if let Some(host) = self.current {
            self.hosts[host].process.has_disk_error = true;
        }
        errno
    }

    pub(crate) fn has_full_disk(&self) -> bool {
        self.current.is_some_and(|host| self.hosts[host].full_until > self.now)
    }

    /// Admits a write of `length` bytes at `offset`, or else at the end. Returns the offsets that may be
    /// written, or `None` if the write must only seem to succeed. [`Kernel::end_write`] must follow the write.
    pub(crate) fn write_file(
        &mut self,
        fd: RawFd,
        offset: Option<u64>,
        length: usize,
    ) -> Result<Option<Range<u64>>, Errno> {
        let path = Kernel::path_of_open_file(fd)?;
        if path == Path::new("/dev/null") {
            return Ok(Some(0..length as u64));
        }
        // A static, such as a global logger, has kept the file from another run.
        if self.disks.name_of(&path).is_none() && is_of_a_run(&path) {
            self.disks.inherited.insert(fd);
            self.journal.run.features.has_inherited_file = true;
            return Ok(None);
        }

        let file = fs::metadata(path_of(fd)).map_err(|error| errno(&error))?;
        let size = file.len();
        let start = offset.unwrap_or(size);
        let fault =
            self.admit(Moment::BeforeWrite { start, length }, "writes", std::slice::from_ref(&path))?;
        self.record_writer(&path);
        self.use_file(fd, &path, Access::Change);

        let length = self.length_after_faults(fault, length, start + length as u64 > size);
        let length = length.map_err(|errno| self.disk_error(errno))?;
        self.on_disks(|disks| disks.save(&path_of(fd), start..start + length as u64));
        if length > 0 {
            self.disks.stamps.write((file.dev(), file.ino()), self.wall_time());
        }
        Ok(Some(start..start + length as u64))
    }

    /// Kills the running host if that is why its write was short.
    pub(crate) fn end_write(&mut self) -> Result<(), Errno> {
        let Some(host) = self.current.filter(|host| self.hosts[*host].process.dies_after_write) else {
            return Ok(());
        };
        self.agenda.forced = Some(self.crash(Deviation::Kill(host)));
        Err(DEAD)
    }

    fn length_after_faults(
        &mut self,
        fault: Option<Deviation>,
        length: usize,
        grows: bool,
    ) -> Result<usize, Errno> {
        let is_full = self.has_full_disk();
        let Some(host) = self.current.map(|host| &mut self.hosts[host]) else { return Ok(length) };
        if let Some(Deviation::FillDisk(duration)) = fault {
            host.full_until = self.now + duration;
        }

        let fails = std::mem::replace(&mut host.process.fails_next_write, fault == Some(Deviation::FailHalf));
        match fault {
            _ if fails => Err(EIO),
            _ if is_full && grows => Err(ENOSPC),
            Some(Deviation::KillInWrite(_, written)) => {
                host.process.dies_after_write = true;
                Ok(written.min(length))
            }
            Some(Deviation::FailCall) => Err(EIO),
            Some(Deviation::FailHalf) => Ok(length / 2),
            Some(Deviation::FillDisk(_)) if grows && length < 2 => Err(ENOSPC),
            Some(Deviation::FillDisk(_)) if grows => Ok(length / 2),
            _ => Ok(length),
        }
    }

    /// Must precede an admitted change that discards these bytes of the file at `path`, if it has them.
    pub(crate) fn discard_bytes(&mut self, path: &Path, range: Range<u64>) {
        if path.is_file() {
            self.on_disks(|disks| disks.save_data(path, range));
        }
    }

    pub(crate) fn open_to_write(&mut self, path: PathBuf, truncates: bool) -> Result<(), Errno> {
        let path = Kernel::follow(path)?;
        if path == Path::new("/dev/null") {
            return Ok(());
        }
        self.admit(Moment::BeforeChange, "opens", std::slice::from_ref(&path))?;
        // Many readers open their files for writing too.
        if truncates || !path.exists() {
            self.record_writer(&path);
        }
        if truncates {
            self.discard_bytes(&path, 0..u64::MAX);
        }
        Ok(())
    }

    pub(crate) fn create_directory(&mut self, path: PathBuf) -> Result<(), Errno> {
        if path.exists() { Err(libc::EEXIST) } else { self.change("creates", &[path]) }
    }

    pub(crate) fn record_rename(&mut self, from: &Path, to: &Path) {
        self.on_disks(|disks| disks.record_rename(from, to));
        // A draft counts under its final name.
        self.written.retain(|(path, _)| path != from);
        // A rename between two names of one file does nothing.
        if file_id(from) != file_id(to) {
            self.disks.stamps.change_entry(from, self.wall_time());
            self.disks.stamps.link(to, self.wall_time());
        }
    }

    pub(crate) fn temporary_folder(&mut self) -> PathBuf {
        let host = self.current;
        self.on_disks(|disks| disks.temporary_folder(host))
    }

    /// Saves this `range` of a file, or the entries of a directory. If the sync `follows_write`, both are one call.
    pub(crate) fn sync(&mut self, fd: RawFd, range: Range<u64>, follows_write: bool) -> Result<(), Errno> {
        let path = fs::read_link(path_of(fd)).map_err(|_| libc::EINVAL)?;
        // A careful program also syncs the parents of its folder, which changes nothing.
        let Some(name) = self.disks.name_of(&path) else { return self.alive() };

        let moment = if follows_write { Moment::Within } else { Moment::BeforeSync };
        if self.admit(moment, "syncs", &[path])?.is_some() {
            self.on_disks(|disks| disks.fail_sync(&path_of(fd), range));
            return Err(self.disk_error(EIO));
        }
        self.on_disks(|disks| disks.sync(&path_of(fd), range));
        self.file_point(Moment::Within, &format!("after it syncs {name}")).map(drop)
    }

    /// Precedes a lock that belongs to the open file of `fd`. A crash calls `release`.
    pub(crate) fn lock_file(&mut self, fd: RawFd, release: impl FnOnce() + Send + 'static) {
        self.disks.locks.insert(fd, (self.current, Box::new(release)));
    }

    /// Precedes a lock on a range of `fd`.
    pub(crate) fn lock_range(&mut self, fd: RawFd) {
        if let Some(host) = self.calling_process() {
            self.disks.record_range_lock(host, fd);
        }
        if let Ok(path) = Kernel::path_of_open_file(fd) {
            self.use_folder(&path);
        }
    }

    /// The descriptor through which the caller's process locks the file of `fd`; `None` outside the folders.
    pub(crate) fn file_of_process(&mut self, fd: RawFd) -> Option<RawFd> {
        self.disks.name_of(&Kernel::path_of_open_file(fd).ok()?)?;
        self.disks.file_of_process(self.calling_process(), fd)
    }

    /// The id of the first host whose descriptor for the locks on the file of `fd` `is_wanted`.
    pub(crate) fn locking_process(&self, fd: RawFd, is_wanted: impl Fn(RawFd) -> bool) -> Option<i32> {
        Some(self.hosts[self.disks.locking_host(fd, is_wanted)?].process_id)
    }

    /// Makes the running thread wait until a lock on a file `is_free`.
    pub(crate) fn wait_for_lock(&mut self, is_free: impl Fn() -> bool + Send + 'static) -> Errno {
        self.wait(Blocker::FileLock(Box::new(is_free)), None)
    }

    /// Admits a shared memory map of a file that is open for writing.
    pub(crate) fn map_file(&mut self, fd: RawFd, is_writable: bool) -> Result<(), Errno> {
        let path = Kernel::path_of_open_file(fd)?;
        if let Some(name) = self.disks.name_of(&path) {
            let file = format!("{name} on {}", self.caller());
            self.journal.run.features.mapped_files.insert(file);
            self.on_disks(|disks| disks.map(&path_of(fd)));
            if is_writable && self.alive().is_ok() {
                self.record_writer(&path);
                if self.disks.spared.contains(&path) {
                    self.disks.mapped_by_clients.insert(path);
                }
            }
        } else if is_writable && path.is_file() {
            let deed = format!("maps {}, which is outside the simulation", path.display());
            return Err(self.refuse(&deed, "keep all files in `quorate_tokio::folder(host)`"));
        }
        Ok(())
    }

    pub(crate) fn close_file(&mut self, fd: RawFd) {
        self.sharing.close(fd);
        self.disks.open.remove(&fd);
        self.disks.locks.remove(&fd);
        self.disks.release_locks_of_process(self.calling_process(), fd);
    }
}
