//! The arguments of calls on files. `real` is the C library's own function.

use super::{Reply, done, from_c, or_pretend, simulate, unmodelled};
use crate::simulation::linux::current::{is_simulated, try_kernel};
use crate::simulation::linux::kernel::{Access, DEAD, Errno, Kernel, path_of};
use crate::simulation::linux::real::files_mapped_at;
use libc::{AT_FDCWD, c_char, c_int};
use std::ffi::{CStr, OsStr};
use std::fs::File;
use std::os::fd::{AsRawFd, IntoRawFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// Every host has a volume of this many blocks. It is empty, unless a fault has filled it.
const VOLUME_BLOCKS: u64 = 1 << 24;
const BLOCK_BYTES: u64 = 4096;

pub(super) fn may_change(flags: c_int) -> bool {
    flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) != 0
}

pub(super) unsafe fn at(directory: c_int, path: *const c_char) -> Result<PathBuf, Errno> {
    if path.is_null() {
        return Err(libc::EFAULT);
    }
    // SAFETY: the caller passes a C string.
    let path = unsafe { CStr::from_ptr(path) };
    Kernel::locate(directory, Path::new(OsStr::from_bytes(path.to_bytes())))
}

pub(super) unsafe fn here(path: *const c_char) -> Result<PathBuf, Errno> {
    // SAFETY: the contract is the same.
    unsafe { at(AT_FDCWD, path) }
}

pub(super) fn open(
    kernel: &mut Kernel,
    path: PathBuf,
    flags: c_int,
    mode: u32,
    real: &dyn Fn() -> Reply,
) -> Reply {
    let truncates = flags & libc::O_TRUNC != 0;
    match kernel.open_to_write(path.clone(), truncates) {
        Ok(()) => {
            let is_new = !path.exists();
            let fd = real()? as c_int;
            kernel.disks.open.insert(fd, kernel.calling_process());

            let now = kernel.wall_time();
            if flags & libc::O_TMPFILE == libc::O_TMPFILE {
                kernel.disks.stamps.create(&path_of(fd), now);
                kernel.apply_umask(&path_of(fd), mode);
            } else if is_new {
                kernel.disks.stamps.create(&path, now);
                kernel.apply_umask(&path, mode);
            } else if truncates {
                kernel.disks.stamps.modify(&path, now);
            }
            Ok(fd as usize)
        }
        Err(DEAD) if kernel.may_pretend() => {
            let sink = File::options().read(true).write(true).open("/dev/null").map_err(|_| DEAD)?;
            Ok(sink.into_raw_fd() as usize)
        }
        Err(errno) => Err(errno),
    }
}

pub(super) fn create_directory(
    kernel: &mut Kernel,
    path: PathBuf,
    mode: u32,
    real: &dyn Fn() -> Reply,
) -> Reply {
    or_pretend(kernel, 0, |kernel| {
        kernel.create_directory(path.clone())?;
        real().inspect(|_| {
            kernel.disks.stamps.create(&path, kernel.wall_time());
            kernel.apply_umask(&path, mode);
        })
    })
}

pub(super) fn remove(kernel: &mut Kernel, path: PathBuf, real: &dyn Fn() -> Reply) -> Reply {
    or_pretend(kernel, 0, |kernel| {
        kernel.change("removes", std::slice::from_ref(&path))?;
        real().inspect(|_| kernel.disks.stamps.change_entry(&path, kernel.wall_time()))
    })
}

pub(super) fn link(kernel: &mut Kernel, paths: [PathBuf; 2], real: &dyn Fn() -> Reply) -> Reply {
    or_pretend(kernel, 0, |kernel| {
        kernel.change("links", &paths)?;
        real().inspect(|_| kernel.disks.stamps.link(&paths[1], kernel.wall_time()))
    })
}

pub(super) fn rename(kernel: &mut Kernel, paths: [PathBuf; 2], real: &dyn Fn() -> Reply) -> Reply {
    or_pretend(kernel, 0, |kernel| {
        kernel.change("renames", &paths)?;
        real().inspect(|_| kernel.record_rename(&paths[0], &paths[1]))
    })
}

/// A change of the attributes of the file that `path` leads to, or of its length if there is a `new_length`.
pub(super) fn alter(
    kernel: &mut Kernel,
    path: PathBuf,
    new_length: Option<i64>,
    real: &dyn Fn() -> Reply,
) -> Reply {
    if path.is_symlink() {
        return unmodelled(
            kernel,
            "chmod, chown, truncate or utimes on a symbolic link",
            "use the file's own path",
        );
    }
    or_pretend(kernel, 0, |kernel| {
        kernel.change("alters", std::slice::from_ref(&path))?;
        if let Some(length) = new_length {
            kernel.discard_bytes(&path, length.cast_unsigned()..u64::MAX);
        }
        kernel.disks.stamps.alter(&path, kernel.wall_time(), real)
    })
}

pub(super) fn change(kernel: &mut Kernel, verb: &'static str, fd: c_int, real: &dyn Fn() -> Reply) -> Reply {
    or_pretend(kernel, 0, |kernel| {
        kernel.change_open_file(verb, fd)?;
        kernel.disks.stamps.alter(&path_of(fd), kernel.wall_time(), real)
    })
}

pub(super) fn truncate(kernel: &mut Kernel, fd: c_int, length: i64, real: &dyn Fn() -> Reply) -> Reply {
    or_pretend(kernel, 0, |kernel| {
        kernel.change_open_file("resizes", fd)?;
        kernel.discard_bytes(&path_of(fd), length.cast_unsigned()..u64::MAX);
        real().inspect(|_| kernel.disks.stamps.modify(&path_of(fd), kernel.wall_time()))
    })
}

/// `fallocate`, which takes no real space.
pub(super) fn allocate(kernel: &mut Kernel, fd: c_int, mode: c_int, offset: i64, length: i64) -> Reply {
    let end = offset.checked_add(length).filter(|_| offset >= 0 && length > 0).ok_or(libc::EINVAL)?;
    or_pretend(kernel, 0, |kernel| {
        kernel.change_open_file("resizes", fd)?;
        let size = path_of(fd).metadata().map_err(|_| libc::EBADF)?.len();
        let reply = match mode & !libc::FALLOC_FL_KEEP_SIZE {
            0 if kernel.has_full_disk() => Err(kernel.disk_error(libc::ENOSPC)),
            // SAFETY: the call takes no pointer.
            0 if mode == 0 && end.cast_unsigned() > size => {
                from_c(unsafe { libc::ftruncate(fd, end) } as usize)
            }
            0 => Ok(0),
            libc::FALLOC_FL_PUNCH_HOLE => {
                kernel.discard_bytes(&path_of(fd), offset.cast_unsigned()..end.cast_unsigned());
                // SAFETY: the call takes no pointer.
                from_c(unsafe { libc::fallocate(fd, mode, offset, length) } as usize)
            }
            // Many file systems answer so.
            _ => Err(libc::EOPNOTSUPP),
        };
        reply.inspect(|_| kernel.disks.stamps.modify(&path_of(fd), kernel.wall_time()))
    })
}

/// Writes up to `length` bytes at `offset`, or else at the descriptor's position. `real` writes so many.
pub(super) fn write_with(
    kernel: &mut Kernel,
    fd: c_int,
    offset: Option<i64>,
    length: usize,
    real: &dyn Fn(usize) -> isize,
) -> Reply {
    if Kernel::is_simulated(fd) {
        return unmodelled(kernel, "sendfile, splice or pwrite on a socket", "use `write`");
    }
    // SAFETY: the calls take no pointer.
    let (flags, position) = unsafe { (libc::fcntl(fd, libc::F_GETFL), libc::lseek(fd, 0, libc::SEEK_CUR)) };
    let start = u64::try_from(offset.unwrap_or(position)).ok().filter(|_| flags & libc::O_APPEND == 0);

    or_pretend(kernel, length, |kernel| {
        let Some(admitted) = kernel.write_file(fd, start, length)? else { return Ok(length) };
        let written = from_c(real((admitted.end - admitted.start) as usize).cast_unsigned());
        kernel.end_write()?;
        // Such a write saves its own bytes, and no earlier ones.
        if written.is_ok() && flags & libc::O_DSYNC != 0 {
            kernel.sync(fd, admitted, true)?;
        }
        written
    })
}

pub(super) fn write(kernel: &mut Kernel, fd: c_int, offset: Option<i64>, bytes: &[u8]) -> Reply {
    // SAFETY: the count does not exceed the buffer.
    write_with(kernel, fd, offset, bytes.len(), &|count| unsafe {
        match offset {
            Some(offset) => libc::pwrite(fd, bytes.as_ptr().cast(), count, offset),
            None => libc::write(fd, bytes.as_ptr().cast(), count),
        }
    })
}

/// Precedes the real call, which may block on a pipe, and so must be made outside the kernel. Returns whether the
/// call fails instead, with `errno` set.
pub(super) fn fails_to_read(fd: c_int, access: Access) -> bool {
    let is_file = is_simulated() && fd > libc::STDERR_FILENO && !Kernel::is_simulated(fd);
    is_file && simulate(&mut |kernel| kernel.before_read(fd, access).map(done)) != 0
}

/// Likewise, before a file or a directory is opened.
pub(super) unsafe fn fails_to_open(directory: c_int, path: *const c_char) -> bool {
    let mut admit = |kernel: &mut Kernel| {
        // SAFETY: the contract is the same.
        let path = kernel.may_fail_reads().then(|| unsafe { at(directory, path) }.ok()).flatten();
        path.map_or(Ok(0), |path| kernel.admit_read("opens", &path).map(done))
    };
    is_simulated() && simulate(&mut admit) != 0
}

/// Precedes the real `dup`.
pub(super) fn before_duplicate(fd: c_int) {
    if !Kernel::is_simulated(fd) {
        try_kernel(|kernel| kernel.duplicate_file(fd));
    }
}

/// Whether a call of `mmap` may let the program change a file.
pub(super) fn may_write_through(fd: c_int, flags: c_int) -> bool {
    let is_shared_file = fd >= 0 && flags & libc::MAP_SHARED != 0 && flags & libc::MAP_ANONYMOUS == 0;
    // SAFETY: the call takes no pointer. A later `mprotect` may allow what the descriptor allows.
    is_shared_file
        && !Kernel::is_simulated(fd)
        && unsafe { libc::fcntl(fd, libc::F_GETFL) } & libc::O_ACCMODE == libc::O_RDWR
}

/// How many of `count` bytes a copy from `source` can take. Callers often ask for far more than there are.
pub(super) unsafe fn available(source: c_int, offset: *const i64, count: usize) -> usize {
    // SAFETY: the caller passes an offset or null.
    let start = unsafe { offset.as_ref().copied().unwrap_or_else(|| libc::lseek(source, 0, libc::SEEK_CUR)) };
    match path_of(source).metadata() {
        Ok(file) if file.is_file() => count.min(file.len().saturating_sub(start.cast_unsigned()) as usize),
        _ => count.min(1 << 16),
    }
}

/// `fsync` or `fdatasync`. They differ only in the attributes of a file, which no power cut takes back.
pub(super) fn sync(kernel: &mut Kernel, fd: c_int) -> Reply {
    or_pretend(kernel, 0, |kernel| kernel.sync(fd, 0..u64::MAX, false).map(done))
}

/// `msync`, which saves only the pages in its range, and only with `MS_SYNC`.
pub(super) fn sync_map(kernel: &mut Kernel, start: usize, length: usize, flags: c_int) -> Reply {
    // SAFETY: the call changes no memory, and Linux checks the range.
    from_c(unsafe { libc::msync(std::ptr::without_provenance_mut(start), length, flags) } as usize)?;
    if flags & libc::MS_SYNC == 0 {
        return Ok(0);
    }
    or_pretend(kernel, 0, |kernel| {
        for (file, range) in files_mapped_at(start as u64..(start + length) as u64) {
            kernel.sync(file.as_raw_fd(), range, false)?;
        }
        Ok(0)
    })
}

/// Replaces the sizes that `statvfs` has written to `volume`.
pub(super) unsafe fn report_space(kernel: &Kernel, volume: *mut u8) -> usize {
    // SAFETY: the real call has just filled the structure.
    let volume = unsafe { &mut *volume.cast::<libc::statvfs>() };
    volume.f_bsize = BLOCK_BYTES;
    volume.f_frsize = BLOCK_BYTES;
    volume.f_blocks = VOLUME_BLOCKS;
    volume.f_bfree = if kernel.has_full_disk() { 0 } else { VOLUME_BLOCKS };
    volume.f_bavail = volume.f_bfree;
    volume.f_files = VOLUME_BLOCKS;
    volume.f_ffree = VOLUME_BLOCKS;
    volume.f_favail = VOLUME_BLOCKS;
    0
}

pub(super) fn close(kernel: &mut Kernel, fd: c_int, real: &dyn Fn() -> Reply) -> Reply {
    if Kernel::is_simulated(fd) {
        kernel.close(fd);
        return Ok(0);
    }
    kernel.close_file(fd);
    real()
}

/// Whether the mode of `fopen` allows writing.
pub(super) unsafe fn is_writing_mode(mode: *const c_char) -> bool {
    // SAFETY: the caller passes a C string.
    unsafe { CStr::from_ptr(mode) }.to_bytes().iter().any(|letter| b"wa+".contains(letter))
}
