//! Fails the run of a host that gets a fatal signal, which would otherwise end the test program without a word.
//!
//! The first handler runs on the thread's small stack for signals, so that `std` can still report an overflow of the
//! ordinary one. It raises the signal again for the second handler, which has room to give up the thread's turn.
//!
//! A store that maps a file beyond its end gets SIGBUS, as LMDB does without its syncs.

#![allow(unsafe_code, reason = "installs signal handlers")]

use super::current;
use libc::{SIG_DFL, SIG_IGN, SIGBUS, SIGFPE, SIGILL, SIGSEGV, siginfo_t};
use std::cell::Cell;
use std::ffi::c_void;
use std::ptr::null;
use std::sync::OnceLock;

type Handler = unsafe extern "C" fn(i32, *mut siginfo_t, *mut c_void);

const SIGNALS: [(i32, &str); 4] = [
    (SIGBUS, "SIGBUS, as when it uses a map beyond the end of its file"),
    (SIGSEGV, "SIGSEGV"),
    (SIGILL, "SIGILL"),
    (SIGFPE, "SIGFPE"),
];

/// The actions that the program had for those signals.
static EARLIER: OnceLock<[libc::sigaction; SIGNALS.len()]> = OnceLock::new();

thread_local! {
    /// Whether the kernel has read a buffer of this thread that is mapped beyond the end of its file.
    static HAS_BAD_BUFFER: Cell<bool> = const { Cell::new(false) };
}

pub(super) fn install() {
    EARLIER.get_or_init(|| SIGNALS.map(|(signal, _)| action_of(signal)));
    for (signal, _) in SIGNALS {
        set_handler(signal, intercept, libc::SA_ONSTACK);
    }
}

fn action_of(signal: i32) -> libc::sigaction {
    // SAFETY: zeros are a valid action, and the call only writes it.
    unsafe {
        let mut action = std::mem::zeroed();
        libc::sigaction(signal, null(), &raw mut action);
        action
    }
}

fn set_handler(signal: i32, handler: Handler, flags: i32) {
    let mut action = action_of(signal);
    action.sa_sigaction = handler as usize;
    action.sa_flags = libc::SA_SIGINFO | flags;
    // SAFETY: the handler has the signature that the flag demands.
    unsafe { libc::sigaction(signal, &raw const action, std::ptr::null_mut()) };
}

fn index_of(signal: i32) -> usize {
    SIGNALS.iter().position(|(known, _)| *known == signal).unwrap_or_default()
}

unsafe extern "C" fn intercept(signal: i32, info: *mut siginfo_t, context: *mut c_void) {
    let earlier = EARLIER.wait()[index_of(signal)].sa_sigaction;
    // SAFETY: the earlier handler gets what Linux would pass, and one that takes fewer arguments ignores the others.
    // The page that is replaced has no contents.
    unsafe {
        if signal == SIGBUS && current::is_in_kernel() {
            // The thread holds the kernel's lock, so it must finish its call. It reads zeros meanwhile.
            let size = libc::sysconf(libc::_SC_PAGESIZE) as usize;
            let page = (*info).si_addr().map_addr(|address| address / size * size);
            let flags = libc::MAP_FIXED | libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
            if libc::mmap(page, size, libc::PROT_READ | libc::PROT_WRITE, flags, -1, 0) == page {
                return HAS_BAD_BUFFER.set(true);
            }
        }

        if earlier != SIG_DFL && earlier != SIG_IGN {
            std::mem::transmute::<usize, Handler>(earlier)(signal, info, context);
            // A handler that cannot help restores the default action, as that of `std` does.
            if action_of(signal).sa_sigaction != SIG_DFL {
                return;
            }
        }
        if current::is_simulated() {
            set_handler(signal, report, 0);
        } else {
            libc::signal(signal, SIG_DFL);
        }
        libc::raise(signal);
    }
}

extern "C" fn report(signal: i32, _: *mut siginfo_t, _: *mut c_void) {
    set_handler(signal, intercept, libc::SA_ONSTACK);
    // If the thread was inside the allocator, it hangs here, where the `stall_limit` still ends the check.
    drop(std::hint::black_box(Vec::<u8>::with_capacity(1 << 12)));
    fail(signal)
}

fn fail(signal: i32) -> ! {
    current::kernel(|kernel| kernel.fatal_signal(SIGNALS[index_of(signal)].1));
    current::stop()
}

/// Must follow each call that the kernel has handled.
pub(super) fn after_call() {
    if HAS_BAD_BUFFER.take() {
        fail(SIGBUS);
    }
}
