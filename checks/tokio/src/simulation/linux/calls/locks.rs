//! The locks of `flock` and `fcntl`. The real system decides which conflict, but no call waits there.
//!
//! A lock of `F_SETLK` belongs to a process, and all hosts are one real process. So each host takes such locks as
//! those of `F_OFD_SETLK`, on an open file of its own.

use super::{Reply, c_locks, from_c, or_pretend};
use crate::simulation::linux::kernel::{DEAD, Errno, Kernel};
use crate::simulation::linux::outsiders::lock_despite_children;
use libc::{
    EWOULDBLOCK, F_GETLK, F_OFD_GETLK, F_OFD_SETLK, F_OFD_SETLKW, F_SETLK, F_SETLKW, c_int, flock as Range,
};
use std::fs::File;
use std::os::fd::{AsRawFd, BorrowedFd};

const UNLOCKED: i16 = libc::F_UNLCK as i16;

/// Lets a crash release the locks that belong to the open file of `fd`.
unsafe fn follow(kernel: &mut Kernel, fd: c_int) -> Result<(), Errno> {
    // SAFETY: the caller passes an open descriptor.
    let duplicate = unsafe { BorrowedFd::borrow_raw(fd) }.try_clone_to_owned();
    let file = File::from(duplicate.map_err(|error| error.raw_os_error().unwrap_or(libc::EIO))?);
    kernel.lock_file(fd, move || {
        let _ = file.unlock();
        let all = Range { l_type: UNLOCKED, l_whence: 0, l_start: 0, l_len: 0, l_pid: 0 };
        let _ = apply(file.as_raw_fd(), F_OFD_SETLK, all);
    });
    Ok(())
}

pub(super) unsafe fn flock(kernel: &mut Kernel, fd: c_int, operation: c_int) -> Reply {
    if kernel.alive().is_err() {
        return or_pretend(kernel, 0, |_| Err(DEAD));
    }
    kernel.change_open_file("calls flock on", fd)?;
    // SAFETY: the contract is the same.
    unsafe { follow(kernel, fd) }?;

    // SAFETY: the call takes no pointer.
    let apply =
        move |operation: c_int| from_c(unsafe { libc::flock(fd, operation | libc::LOCK_NB) } as usize);
    let try_lock = move || lock_despite_children(fd, &["FLOCK"], || apply(operation));
    match try_lock() {
        // As on Linux, all waiters wake and compete for the lock.
        Err(EWOULDBLOCK) if operation & libc::LOCK_NB == 0 => {
            Err(kernel
                .wait_for_lock(move || try_lock().and_then(|_| apply(libc::LOCK_UN)) != Err(EWOULDBLOCK)))
        }
        reply => reply,
    }
}

pub(super) fn is_range_command(command: c_int) -> bool {
    matches!(command, F_SETLK | F_SETLKW | F_GETLK | F_OFD_SETLK | F_OFD_SETLKW)
}

/// `fcntl` with such a command. `real` makes the call as it is.
pub(super) unsafe fn control(
    kernel: &mut Kernel,
    fd: c_int,
    command: c_int,
    range: *mut Range,
    real: &dyn Fn() -> Reply,
) -> Reply {
    if kernel.alive().is_err() {
        return or_pretend(kernel, 0, |_| Err(DEAD));
    }
    // SAFETY: the caller passes an open descriptor, and a range or null.
    let range = unsafe { range.as_mut() }.ok_or(libc::EFAULT)?;
    if command != F_GETLK {
        kernel.lock_range(fd);
    }

    if matches!(command, F_OFD_SETLK | F_OFD_SETLKW) {
        // SAFETY: likewise.
        unsafe { follow(kernel, fd) }?;
        return set(kernel, fd, *range, command == F_OFD_SETLKW);
    }

    // C code that holds a mutex, as SQLite does, lists the locks of all hosts in a static, as if they were one process.
    let Some(own) = kernel.file_of_process(fd).filter(|_| !c_locks::holds_any()) else {
        return if command == F_SETLKW { wait_as_one_process(kernel, fd, *range) } else { real() };
    };
    // SAFETY: the calls take no pointer. A range may be relative to the position.
    let mode = unsafe {
        libc::lseek(own, libc::lseek(fd, 0, libc::SEEK_CUR), libc::SEEK_SET);
        libc::fcntl(fd, libc::F_GETFL) & libc::O_ACCMODE
    };
    match (command, range.l_type.into(), mode) {
        (F_GETLK, libc::F_UNLCK, _) => Err(libc::EINVAL),
        (F_GETLK, ..) => describe_conflict(kernel, own, range),
        (_, libc::F_WRLCK, libc::O_RDONLY) | (_, libc::F_RDLCK, libc::O_WRONLY) => Err(libc::EBADF),
        _ => set(kernel, own, Range { l_pid: 0, ..*range }, command == F_SETLKW),
    }
}

fn apply(fd: c_int, command: c_int, mut range: Range) -> Result<Range, Errno> {
    // SAFETY: the range is writable.
    from_c(unsafe { libc::fcntl(fd, command, &raw mut range) } as usize).map(|_| range)
}

/// The first lock of another open file that is in the way of `wanted`.
fn conflict(fd: c_int, wanted: Range) -> Result<Range, Errno> {
    apply(fd, F_OFD_GETLK, Range { l_pid: 0, ..wanted })
}

fn set(kernel: &mut Kernel, fd: c_int, range: Range, waits: bool) -> Reply {
    const KINDS: &[&str] = &["OFDLCK", "POSIX"];
    let is_free = move || match conflict(fd, range) {
        Ok(found) if found.l_type != UNLOCKED => Err(EWOULDBLOCK),
        _ => Ok(0),
    };
    match lock_despite_children(fd, KINDS, || apply(fd, F_OFD_SETLK, range).map(|_| 0)) {
        Err(EWOULDBLOCK) if waits => {
            Err(kernel.wait_for_lock(move || lock_despite_children(fd, KINDS, is_free).is_ok()))
        }
        Err(EWOULDBLOCK) => kernel.spin().and(Err(EWOULDBLOCK)),
        reply => reply,
    }
}

/// `F_SETLKW` for the real process.
fn wait_as_one_process(kernel: &mut Kernel, fd: c_int, range: Range) -> Reply {
    let is_free = move || !apply(fd, F_GETLK, range).is_ok_and(|found| found.l_type != UNLOCKED);
    match apply(fd, F_SETLK, range) {
        Err(EWOULDBLOCK) => Err(kernel.wait_for_lock(is_free)),
        reply => reply.map(|_| 0),
    }
}

/// `F_GETLK`, which also names the process that holds the lock.
fn describe_conflict(kernel: &Kernel, own: c_int, range: &mut Range) -> Reply {
    let found = conflict(own, *range)?;
    if found.l_type == UNLOCKED {
        range.l_type = UNLOCKED;
        return Ok(0);
    }

    // A lock is in the way of every process except its holder.
    let extent = |lock: Range| (lock.l_type, lock.l_start, lock.l_len);
    let exclusive = Range { l_type: libc::F_WRLCK as i16, ..found };
    let is_holder =
        |fd: c_int| fd != own && conflict(fd, exclusive).is_ok_and(|seen| extent(seen) != extent(found));
    *range = Range { l_pid: kernel.locking_process(own, is_holder).unwrap_or(found.l_pid), ..found };
    Ok(0)
}
