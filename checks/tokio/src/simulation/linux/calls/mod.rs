//! The thin, unsafe layer between the C library's interface and the simulated kernel.
//!
//! `table` lists the functions that `intercept_io!` defines. `sockets`, `files`, `locks`, `metadata`, `threads`
//! and `process` convert their arguments, `c_locks` follows the mutexes of C code, and `startup` precedes `main`.
//! Every `unsafe fn` here requires what the C function requires of the same arguments.

#![allow(unsafe_code, reason = "stands in for C functions, in a program that invokes `intercept_io!`")]

mod c_locks;
mod files;
mod locks;
mod metadata;
mod process;

mod sockets;
pub mod startup;
pub mod table;
mod threads;

pub use libc;

use super::current::{self, try_kernel};
use super::kernel::{DEAD, Errno, Kernel, WAIT};
use super::signals;
use std::ffi::c_void;
use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};

/// The return value of a C function, or its `errno`.
type Reply = Result<usize, Errno>;

/// Whether the program has invoked `intercept_io!`.
pub(super) fn are_intercepted() -> bool {
    // SAFETY: the call takes no pointer. Only our `fcntl` accepts this descriptor.
    unsafe { libc::fcntl(i32::MAX, libc::F_GETFD) != -1 }
}

/// The C library's own function, whose `name` ends with a zero. It takes no lock, since an allocator may call.
fn original(name: &str, cache: &AtomicPtr<c_void>) -> *mut c_void {
    if cache.load(Relaxed).is_null() {
        // SAFETY: the handle is valid, and the name ends with a zero.
        let mut function = unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr().cast()) };
        // On x86-64, an older glibc finds the first version of these, whose condition variables differ.
        if cfg!(target_arch = "x86_64") && matches!(name, "pthread_cond_wait\0" | "pthread_cond_timedwait\0")
        {
            // SAFETY: likewise.
            function =
                unsafe { libc::dlvsym(libc::RTLD_NEXT, name.as_ptr().cast(), c"GLIBC_2.3.2".as_ptr()) };
        }
        assert!(!function.is_null(), "`intercept_io!` needs a dynamically linked glibc with {name}");
        cache.store(function, Relaxed);
    }
    cache.load(Relaxed)
}

fn from_c(value: usize) -> Reply {
    // SAFETY: every thread has an `errno`.
    if value == usize::MAX { Err(unsafe { *libc::__errno_location() }) } else { Ok(value) }
}

/// The result of `handler` as a C function returns it. The handler is repeated after each wait.
fn simulate(handler: &mut dyn FnMut(&mut Kernel) -> Reply) -> usize {
    let mut reply = try_kernel(|kernel| {
        kernel.begin_call(c_locks::holds_static());
        handler(kernel)
    });
    while reply == Some(Err(WAIT)) {
        current::switch();
        reply = try_kernel(&mut *handler);
    }
    signals::after_call();

    match reply.unwrap_or(Err(libc::EIO)) {
        Ok(value) => value,
        Err(DEAD) => current::stop(),
        Err(errno) => {
            // SAFETY: every thread has an `errno`.
            unsafe { *libc::__errno_location() = errno };
            usize::MAX
        }
    }
}

/// The running thread keeps reading a clock. C code that holds a mutex, as an allocator may, keeps its turn.
pub(super) fn spin_on_clock() {
    if current::is_simulated() {
        simulate(&mut |kernel| kernel.spin_on_clock(!c_locks::holds_any()).map(done));
    }
}

/// The reply of `handler`; or `success`, without an effect, to a destructor of a dead process.
fn or_pretend(kernel: &mut Kernel, success: usize, handler: impl FnOnce(&mut Kernel) -> Reply) -> Reply {
    match handler(kernel) {
        Err(DEAD) if kernel.may_pretend() => Ok(success),
        reply => reply,
    }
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
