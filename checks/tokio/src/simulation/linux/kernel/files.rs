//! Admits each change of a file: it must be inside a host's folder, and the host may crash just before it.

use super::Kernel;
use super::disks::{Disks, path_of};
use super::net::Errno;
use std::fs::{self, File};
use std::io;
use std::os::fd::RawFd;
use std::path::{Path, PathBuf};

/// Linux follows at most this many symbolic links.
const MAX_LINKS: usize = 40;

fn errno(error: &io::Error) -> Errno {
    error.raw_os_error().unwrap_or(libc::EIO)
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
    pub(crate) fn change(&mut self, verb: &str, paths: &[PathBuf]) -> Result<(), Errno> {
        let mut names = Vec::new();
        for path in paths {
            let Some(name) = self.disks.name_of(path) else {
                let deed = format!("{verb} {}, which is outside the simulation", path.display());
                return Err(self.refuse(&deed, "keep all files in `quorate_tokio::folder(host)`"));
            };
            names.push(name);
        }

        let deed = format!("{verb} {}", names.join(" to "));
        self.journal.observe(verb);
        self.crash_point(&format!("before it {deed}"))?;
        self.journal.note(|| deed);
        self.agenda.has_changed = true;
        Ok(())
    }

    pub(crate) fn change_open_file(&mut self, verb: &str, fd: RawFd) -> Result<(), Errno> {
        let path = fs::read_link(path_of(fd)).map_err(|_| libc::EBADF)?;
        if verb == "writes" && path == Path::new("/dev/null") { Ok(()) } else { self.change(verb, &[path]) }
    }

    pub(crate) fn open_to_write(&mut self, path: PathBuf) -> Result<(), Errno> {
        let path = Kernel::follow(path)?;
        if path == Path::new("/dev/null") { Ok(()) } else { self.change("opens", &[path]) }
    }

    pub(crate) fn create_directory(&mut self, path: PathBuf) -> Result<(), Errno> {
        if path.exists() { Err(libc::EEXIST) } else { self.change("creates", &[path]) }
    }

    pub(crate) fn sync(&mut self, fd: RawFd) -> Result<(), Errno> {
        let path = fs::read_link(path_of(fd)).map_err(|_| libc::EINVAL)?;
        // A careful program also syncs the parents of its folder, which changes nothing.
        let Some(name) = self.disks.name_of(&path) else { return self.alive() };
        self.change("syncs", &[path])?;
        self.on_disks(|disks| disks.sync(&path_of(fd)));
        self.crash_point(&format!("after it syncs {name}"))
    }

    /// Admits a lock on `fd`, of which `duplicate` is a copy.
    pub(crate) fn lock_file(&mut self, fd: RawFd, duplicate: io::Result<File>) -> Result<(), Errno> {
        self.change_open_file("calls flock on", fd)?;
        self.disks.locks.insert(fd, (self.current, duplicate.map_err(|error| errno(&error))?));
        Ok(())
    }

    pub(crate) fn close_file(&mut self, fd: RawFd) {
        self.disks.locks.remove(&fd);
    }
}
