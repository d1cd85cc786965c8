//! Replaces the times of files and the order of listings, which would be those of the real machine.

use super::{Reply, from_c};
use crate::simulation::linux::current::{is_simulated, try_kernel, unsimulated};
use crate::simulation::linux::kernel::{Kernel, Times, path_of};
use libc::{c_char, c_int, dirent64};

/// `fstatat`. On both architectures, the C library's structure is that of Linux.
pub(super) unsafe fn stat_at(base: c_int, path: *const c_char, to: *mut u8, flags: c_int) -> c_int {
    // SAFETY: the contract is the same.
    let call = || unsafe { libc::syscall(libc::SYS_newfstatat, base, path, to, flags) };
    if unsimulated(|_| call()).unwrap_or_else(call) != 0 {
        return -1;
    }

    // SAFETY: the call has just filled the structure.
    let file = unsafe { &mut *to.cast::<libc::stat>() };
    if let Some(times) = try_kernel(|kernel| kernel.disks.stamps.times((file.st_dev, file.st_ino))).flatten()
    {
        file.st_atime = times.accessed.tv_sec;
        file.st_atime_nsec = times.accessed.tv_nsec;
        file.st_mtime = times.modified.tv_sec;
        file.st_mtime_nsec = times.modified.tv_nsec;
        file.st_ctime = times.changed.tv_sec;
        file.st_ctime_nsec = times.changed.tv_nsec;
    }
    0
}

/// Follows a real `statx` that has succeeded.
pub(super) unsafe fn correct_statx(kernel: &Kernel, to: *mut libc::statx) {
    // SAFETY: that call has filled the structure.
    let file = unsafe { &mut *to };
    let id = (libc::makedev(file.stx_dev_major, file.stx_dev_minor), file.stx_ino);
    let Some(Times { created, accessed, modified, changed }) = kernel.disks.stamps.times(id) else { return };

    file.stx_mask |= libc::STATX_BTIME;
    let fields = [&mut file.stx_btime, &mut file.stx_atime, &mut file.stx_mtime, &mut file.stx_ctime];
    for (field, time) in fields.into_iter().zip([created, accessed, modified, changed]) {
        field.tv_sec = time.tv_sec;
        field.tv_nsec = time.tv_nsec as u32;
    }
}

/// The result of `readdir`, or `None` unless the directory is simulated.
pub(super) unsafe fn next_entry(stream: usize) -> Option<usize> {
    if !is_simulated() {
        return None;
    }

    let directory = std::ptr::with_exposed_provenance_mut(stream);
    // SAFETY: the caller passes an open stream, and every thread has an `errno`.
    unsafe {
        // Only an unchanged `errno` tells the end of a listing from an error.
        let errno = *libc::__errno_location();
        let entry = try_kernel(|kernel| {
            if kernel.listing_position(stream).is_none() {
                kernel.open_listing(stream, libc::dirfd(directory), || read_all(directory))?;
            }
            Some(kernel.next_listed(stream).map_or(0, |entry| std::ptr::from_ref(entry).expose_provenance()))
        });
        *libc::__errno_location() = errno;
        entry.flatten()
    }
}

/// `getdents64`. The position of the descriptor counts the entries that it has returned.
pub(super) unsafe fn list(
    kernel: &mut Kernel,
    fd: c_int,
    to: *mut u8,
    size: usize,
    real: &dyn Fn() -> Reply,
) -> Reply {
    // No `DIR` has this address.
    let stream = !(fd as usize);
    // SAFETY: the call takes no pointer.
    let start = from_c(unsafe { libc::lseek(fd, 0, libc::SEEK_CUR) } as usize)?;
    if start == 0 || kernel.listing_position(stream).is_none() {
        kernel.close_listing(stream);
        if path_of(fd).is_dir() {
            kernel.open_listing(stream, fd, || entries_of(fd));
        }
    }
    let Some(position) = kernel.listing_position(stream) else { return real() };
    *position = start;

    let mut length = 0;
    while let Some(entry) = kernel.next_listed(stream) {
        let record = usize::from(entry.d_reclen);
        if length + record > size {
            return if length == 0 { Err(libc::EINVAL) } else { Ok(length) };
        }
        // SAFETY: the caller passes `size` writable bytes, and no record is longer than its type.
        unsafe {
            to.add(length).copy_from(std::ptr::from_ref(entry).cast(), record);
            libc::lseek(fd, entry.d_off, libc::SEEK_SET);
        }
        length += record;
    }
    Ok(length)
}

fn entries_of(fd: c_int) -> Vec<dirent64> {
    // SAFETY: the path is a C string, and the stream is used only while it is open.
    unsafe {
        let directory = libc::fdopendir(libc::openat(fd, c".".as_ptr(), libc::O_RDONLY));
        if directory.is_null() {
            return Vec::new();
        }
        let entries = read_all(directory);
        libc::closedir(directory);
        entries
    }
}

unsafe fn read_all(directory: *mut libc::DIR) -> Vec<dirent64> {
    let mut entries = Vec::new();
    loop {
        // SAFETY: the stream is open. A record has `d_reclen` bytes, which may be fewer than its type has.
        unsafe {
            let record = libc::readdir64(directory);
            if record.is_null() {
                return entries;
            }
            let mut entry: dirent64 = std::mem::zeroed();
            let length = usize::from((*record).d_reclen).min(size_of::<dirent64>());
            (&raw mut entry).cast::<u8>().copy_from(record.cast(), length);
            entries.push(entry);
        }
    }
}
