//! The arguments of calls on files. `real` is the C library's own function.

use super::{Reply, from_c, unmodelled};
use crate::simulation::linux::kernel::{Errno, Kernel};
use libc::{AT_FDCWD, c_char, c_int};
use std::ffi::{CStr, OsStr};
use std::fs::File;
use std::os::fd::BorrowedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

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

pub(super) fn open(kernel: &mut Kernel, path: PathBuf, real: &dyn Fn() -> Reply) -> Reply {
    kernel.open_to_write(path)?;
    real()
}

/// A change of directory entries.
pub(super) fn name(kernel: &mut Kernel, verb: &str, paths: &[PathBuf], real: &dyn Fn() -> Reply) -> Reply {
    kernel.change(verb, paths)?;
    real()
}

/// A change of the length or the attributes of the file that `path` leads to.
pub(super) fn alter(kernel: &mut Kernel, path: PathBuf, real: &dyn Fn() -> Reply) -> Reply {
    if path.is_symlink() {
        return unmodelled(
            kernel,
            "chmod, chown, truncate or utimes on a symbolic link",
            "use the file's own path",
        );
    }
    name(kernel, "alters", &[path], real)
}

pub(super) fn change(kernel: &mut Kernel, verb: &str, fd: c_int, real: &dyn Fn() -> Reply) -> Reply {
    kernel.change_open_file(verb, fd)?;
    real()
}

pub(super) fn write(kernel: &mut Kernel, fd: c_int, real: &dyn Fn() -> Reply) -> Reply {
    if Kernel::is_simulated(fd) {
        return unmodelled(kernel, "sendfile, splice or pwrite on a socket", "use `write`");
    }
    let written = change(kernel, "writes", fd, real)?;
    // SAFETY: the call takes no pointer.
    if unsafe { libc::fcntl(fd, libc::F_GETFL) } & libc::O_DSYNC != 0 {
        kernel.sync(fd)?;
    }
    Ok(written)
}

pub(super) unsafe fn flock(kernel: &mut Kernel, fd: c_int, operation: c_int) -> Reply {
    // SAFETY: the caller passes an open descriptor.
    kernel.lock_file(fd, unsafe { BorrowedFd::borrow_raw(fd) }.try_clone_to_owned().map(File::from))?;
    // SAFETY: the call takes no pointer.
    match from_c(unsafe { libc::flock(fd, operation | libc::LOCK_NB) } as usize) {
        Err(libc::EWOULDBLOCK) if operation & libc::LOCK_NB == 0 => {
            Err(kernel.refuse("waits in `flock`", "use `try_lock`, and sleep between attempts"))
        }
        reply => reply,
    }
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
