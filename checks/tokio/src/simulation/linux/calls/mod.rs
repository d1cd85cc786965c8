//! The thin, unsafe layer between the C library's interface and the simulated kernel.
//!
//! `table` lists the functions that `intercept_io!` defines. `sockets` and `files` convert their arguments. Every
//! `unsafe fn` here requires what the C function requires of the same arguments.

#![allow(unsafe_code, reason = "stands in for C functions, in a program that invokes `intercept_io!`")]

mod files;
mod sockets;
pub mod table;

pub use libc;

use super::current::try_kernel;
use super::kernel::{Errno, Kernel};
use std::ffi::c_void;
use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};

/// The return value of a C function, or its `errno`.
type Reply = Result<usize, Errno>;

/// Whether the program has invoked `intercept_io!`.
pub(super) fn are_intercepted() -> bool {
    // SAFETY: the call takes no pointer. Only our `fcntl` accepts this descriptor.
    unsafe { libc::fcntl(i32::MAX, libc::F_GETFD) != -1 }
}

pub(super) fn thread_cpu_seconds() -> f64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: `time` is writable. The function `clock_gettime` would return virtual time.
    unsafe { libc::syscall(libc::SYS_clock_gettime, libc::CLOCK_THREAD_CPUTIME_ID, &raw mut time) };
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

/// The C library's own function, whose `name` ends with a zero. It takes no lock, since an allocator may call.
fn original(name: &str, cache: &AtomicPtr<c_void>) -> *mut c_void {
    if cache.load(Relaxed).is_null() {
        // SAFETY: the handle is valid, and the name ends with a zero.
        let function = unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr().cast()) };
        assert!(!function.is_null(), "`intercept_io!` needs a dynamically linked glibc with {name}");
        cache.store(function, Relaxed);
    }
    cache.load(Relaxed)
}

fn from_c(value: usize) -> Reply {
    // SAFETY: every thread has an `errno`.
    if value == usize::MAX { Err(unsafe { *libc::__errno_location() }) } else { Ok(value) }
}

/// The result of `handler` as a C function returns it.
fn simulate(handler: &mut dyn FnMut(&mut Kernel) -> Reply) -> usize {
    try_kernel(handler).unwrap_or(Err(libc::EIO)).unwrap_or_else(|errno| {
        // SAFETY: every thread has an `errno`.
        unsafe { *libc::__errno_location() = errno };
        usize::MAX
    })
}

fn done((): ()) -> usize {
    0
}

fn unmodelled(kernel: &mut Kernel, call: &str, remedy: &str) -> Reply {
    Err(kernel.refuse(&format!("calls `{call}`, which is not simulated"), remedy))
}

/// C allows a null pointer for an empty buffer, and Rust does not.
unsafe fn slice<'a, T>(start: *const T, length: usize) -> &'a [T] {
    // SAFETY: the caller passes a readable buffer.
    if length == 0 { &[] } else { unsafe { std::slice::from_raw_parts(start, length) } }
}
