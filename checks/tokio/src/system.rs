//! Seeded random numbers and a virtual clock in place of the C library's, for the threads of hosted nodes.

#![allow(
    unsafe_code,
    reason = "stands in for two C functions, in a program that invokes `intercept_system!`"
)]

use std::cell::Cell;
use std::time::{Duration, UNIX_EPOCH};

/// The reading of every clock at a node's first start.
pub(crate) const FIRST_START: Duration = Duration::from_secs(1_700_000_000);

/// Each start is this much later than the one before, so that the wall clock does not go back.
const RESTART_INTERVAL: Duration = Duration::from_secs(24 * 60 * 60);

/// A thread that reads `Instant` this often without a wait or a poll is taken to wait for the clock. From then on,
/// each reading takes a [`SPIN_STEP`]. Programs read the wall clock in bulk, for timestamps, so that limit is higher.
#[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "no clock is replaced"))]
const MAX_READINGS: u32 = 1_000;
#[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "no clock is replaced"))]
const MAX_WALL_READINGS: u32 = 10_000;
pub(crate) const SPIN_STEP: Duration = Duration::from_micros(1);

/// Returns the time since 1970, unless the simulation itself asks.
type WallClock = fn() -> Option<Duration>;

thread_local! {
    /// When this thread's node started; `None` on any other thread.
    static STARTED: Cell<Option<Duration>> = const { Cell::new(None) };
    static UPTIME: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    static RANDOM: Cell<u64> = const { Cell::new(0) };
    /// How often this thread has read `Instant` and the wall clock since its last wait or poll.
    static READINGS: Cell<u32> = const { Cell::new(0) };
    static WALL_READINGS: Cell<u32> = const { Cell::new(0) };
    /// Lets a [`SPIN_STEP`] pass.
    #[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "no clock is replaced"))]
    pub(crate) static ON_SPIN: Cell<fn()> = const { Cell::new(|| UPTIME.set(UPTIME.get() + SPIN_STEP)) };
    /// Called whenever this thread reads a clock.
    #[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "only a simulation sets it"))]
    pub(crate) static ON_CLOCK: Cell<Option<fn()>> = const { Cell::new(None) };
    /// Replaces the wall clock of this thread.
    #[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "only a simulation sets it"))]
    pub(crate) static WALL_CLOCK: Cell<Option<WallClock>> = const { Cell::new(None) };
}

/// Makes `HashMap`, `rand`, `std::time::Instant` and `SystemTime` deterministic in hosted nodes.
///
/// ```standalone_crate
/// quorate_tokio::intercept_system!();
///
/// fn main() {}
/// ```
///
/// Invoke it once in a test program, and never in one that ships. It defines the C symbols `getrandom` and `clock_gettime`
/// for the whole program, with `unsafe` code. A node then gets predictable bytes from [its seed](crate::Program::seed), and
/// tokio's virtual time. Other threads get the real functions. It has an effect only on 64-bit Linux with glibc.
#[macro_export]
macro_rules! intercept_system {
    () => {
        #[cfg(all(target_os = "linux", target_env = "gnu", target_pointer_width = "64"))]
        #[allow(unsafe_code, reason = "replaces two functions of the C library")]
        const _: () = {
            #[unsafe(no_mangle)]
            unsafe extern "C" fn getrandom(buffer: *mut u8, length: usize, flags: u32) -> isize {
                // SAFETY: both functions have the same contract.
                unsafe { $crate::system::glibc::getrandom(buffer, length, flags) }
            }

            #[unsafe(no_mangle)]
            unsafe extern "C" fn clock_gettime(clock: i32, time: *mut [i64; 2]) -> i32 {
                // SAFETY: both functions have the same contract.
                unsafe { $crate::system::glibc::clock_gettime(clock, time) }
            }
        };
    };
}

/// Makes the current thread that of a node.
pub(crate) fn enter(seed: u64, incarnation: u16) {
    enter_at(seed, FIRST_START + RESTART_INTERVAL * u32::from(incarnation));
}

/// Like [`enter`], with the reading of the clocks at an uptime of zero.
pub(crate) fn enter_at(seed: u64, start: Duration) {
    STARTED.set(Some(start));
    RANDOM.set(seed);
}

#[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "only a simulation calls it"))]
pub(crate) fn set_uptime(uptime: Duration) {
    UPTIME.set(uptime);
}

/// Like [`set_uptime`] after a wait, unless a spin has taken the clock further.
pub(crate) fn advance_uptime(uptime: Duration) {
    end_spin();
    UPTIME.set(UPTIME.get().max(uptime));
}

/// This thread has waited or polled, so its readings of the clocks were no endless loop.
pub(crate) fn end_spin() {
    READINGS.set(0);
    WALL_READINGS.set(0);
}

/// Whether `intercept_system!` is in effect.
pub(crate) fn is_intercepted() -> bool {
    let before = STARTED.replace(Some(FIRST_START));
    let now = UNIX_EPOCH.elapsed().ok();
    STARTED.set(before);
    now == Some(FIRST_START + UPTIME.get())
}

/// The bodies of the functions that the macro defines.
#[cfg(all(target_os = "linux", target_env = "gnu", target_pointer_width = "64"))]
pub mod glibc {
    use super::{
        MAX_READINGS, MAX_WALL_READINGS, ON_CLOCK, ON_SPIN, RANDOM, READINGS, STARTED, UPTIME, WALL_CLOCK,
        WALL_READINGS,
    };
    use crate::history::hash;
    use std::ffi::{CStr, c_char, c_void};
    use std::mem::transmute;
    use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};

    type GetRandom = unsafe extern "C" fn(*mut u8, usize, u32) -> isize;
    type GetTime = unsafe extern "C" fn(i32, *mut [i64; 2]) -> i32;

    const RTLD_NEXT: *mut c_void = std::ptr::without_provenance_mut(usize::MAX);

    unsafe extern "C" {
        fn dlsym(handle: *mut c_void, name: *const c_char) -> *mut c_void;
    }

    /// The C library's own function. This takes no lock of ours, since an allocator may be the caller.
    fn original(name: &CStr, cache: &AtomicPtr<c_void>) -> *mut c_void {
        if cache.load(Relaxed).is_null() {
            // SAFETY: the handle is valid, and the name ends with a zero.
            let function = unsafe { dlsym(RTLD_NEXT, name.as_ptr()) };
            assert!(
                !function.is_null(),
                "`intercept_system!` needs a dynamically linked glibc with {name:?}"
            );
            cache.store(function, Relaxed);
        }
        cache.load(Relaxed)
    }

    /// # Safety
    /// `buffer` must be valid for writing `length` bytes.
    pub unsafe fn getrandom(buffer: *mut u8, length: usize, flags: u32) -> isize {
        static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
        if STARTED.get().is_none() {
            // SAFETY: this is the function's signature, and the caller keeps its contract.
            return unsafe {
                transmute::<*mut c_void, GetRandom>(original(c"getrandom", &ORIGINAL))(buffer, length, flags)
            };
        }

        // A request for 0 bytes must not advance the generator: libraries make one, once in a process, as a probe.
        for index in 0..length {
            RANDOM.set(hash(&RANDOM.get()));
            // SAFETY: the index is within the buffer.
            unsafe { buffer.add(index).write(RANDOM.get() as u8) };
        }
        length.cast_signed()
    }

    /// Counts a reading. Allocators read the coarse clocks, as often as their own state demands.
    fn is_spinning(clock: i32) -> bool {
        let (readings, max) = match clock {
            libc::CLOCK_MONOTONIC_COARSE | libc::CLOCK_REALTIME_COARSE => return false,
            libc::CLOCK_REALTIME => (&WALL_READINGS, MAX_WALL_READINGS),
            _ => (&READINGS, MAX_READINGS),
        };
        readings.set(readings.get().saturating_add(1));
        readings.get() > max
    }

    /// # Safety
    /// `time` must be valid for writing a `timespec`.
    pub unsafe fn clock_gettime(clock: i32, time: *mut [i64; 2]) -> i32 {
        static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
        let Some(started) = STARTED.get() else {
            // SAFETY: this is the function's signature, and the caller keeps its contract.
            return unsafe {
                transmute::<*mut c_void, GetTime>(original(c"clock_gettime", &ORIGINAL))(clock, time)
            };
        };

        if let Some(hook) = ON_CLOCK.get() {
            hook();
        }
        if is_spinning(clock) {
            ON_SPIN.get()();
        }
        let wall_clock = if clock == libc::CLOCK_REALTIME { WALL_CLOCK.get() } else { None };
        let now = wall_clock.and_then(|read| read()).unwrap_or(started + UPTIME.get());
        // SAFETY: on this target, a `timespec` is two 64-bit integers.
        unsafe { time.write([now.as_secs().cast_signed(), now.subsec_nanos().into()]) };
        0
    }
}
