//! The right to run, which the threads of a run pass to each other.
//!
//! These functions wait for real, so the caller must not count as simulated.

#![allow(unsafe_code, reason = "waits on a futex, and ends a thread without its destructors")]

use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

const WAITS: u32 = 0;
const RUNS: u32 = 1;
const VANISHES: u32 = 2;

/// More than a thread needs of its stack to end, and a multiple of any page size.
const LIVE_BYTES: usize = 1 << 16;

/// The program's own waits use the thread's parker, so this needs a word of its own.
#[derive(Default)]
pub(crate) struct Baton(AtomicU32);

impl Baton {
    pub(super) fn give(&self) {
        self.signal(RUNS);
    }

    /// Makes the thread end where it is, without running any more of its code.
    pub(super) fn abandon(&self) {
        self.signal(VANISHES);
    }

    fn signal(&self, order: u32) {
        self.0.store(order, SeqCst);
        // SAFETY: the word is valid.
        unsafe {
            libc::syscall(libc::SYS_futex, self.0.as_ptr(), libc::FUTEX_WAKE | libc::FUTEX_PRIVATE_FLAG, 1)
        };
    }

    /// Waits for the thread's next turn. Never returns if the thread is abandoned.
    pub(super) fn take(&self) {
        loop {
            match self.0.swap(WAITS, SeqCst) {
                RUNS => return,
                VANISHES => vanish(),
                _ => {
                    let wait = libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG;
                    // SAFETY: the word is valid, and there is no timeout.
                    unsafe { libc::syscall(libc::SYS_futex, self.0.as_ptr(), wait, WAITS, 0usize) };
                }
            }
        }
    }
}

/// Ends the thread behind the C library's back. Its stack and its thread-local storage are never freed, because
/// lists of waiters may still point into them.
pub(super) fn vanish() -> ! {
    // SAFETY: the calls get writable buffers. The guard pages belong to this thread, which uses them no more.
    unsafe {
        // A process may have only some 65,000 mappings. Without their guards, adjacent stacks count as one.
        let mut attributes = std::mem::zeroed();
        if libc::pthread_getattr_np(libc::pthread_self(), &raw mut attributes) == 0 {
            let mut start = std::ptr::null_mut();
            let mut size = 0;
            let mut guard = 0;
            libc::pthread_attr_getstack(&raw const attributes, &raw mut start, &raw mut size);
            libc::pthread_attr_getguardsize(&raw const attributes, &raw mut guard);
            libc::pthread_attr_destroy(&raw mut attributes);
            libc::mprotect(start.wrapping_byte_sub(guard), guard, libc::PROT_READ | libc::PROT_WRITE);

            // What earlier calls have left below the current frames is garbage.
            let unused =
                (&raw const guard).addr().saturating_sub(start.addr() + LIVE_BYTES) / LIVE_BYTES * LIVE_BYTES;
            if unused < size {
                libc::madvise(start, unused, libc::MADV_DONTNEED);
            }
        }

        // Rust gives each thread a second stack for signals, also above a guard page.
        let mut stack: libc::stack_t = std::mem::zeroed();
        let page = libc::sysconf(libc::_SC_PAGESIZE) as usize;
        if libc::sigaltstack(std::ptr::null(), &raw mut stack) == 0 && stack.ss_flags == 0 {
            libc::mprotect(stack.ss_sp.wrapping_byte_sub(page), page, libc::PROT_READ | libc::PROT_WRITE);
        }

        loop {
            libc::syscall(libc::SYS_exit, 0);
        }
    }
}
