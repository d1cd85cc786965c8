//! Resets the state of common libraries that would differ between runs, and that their users cannot set.
//!
//! * fastrand seeds each thread's generator with the thread's id.
//! * parking_lot, before 0.13, hands a lock over fairly whenever a deadline in a global table has passed.
//! * tokio seeds the generator behind `select!` and `watch` from a global counter, whenever a runtime is entered.

#![allow(unsafe_code, reason = "finds and overwrites a thread-local generator, and calls `parking_lot_core`")]

use super::kernel::Job;
use super::real::thread_local_words;
use crate::history::hash;
use crate::system;
use std::cell::Cell;
use std::sync::{OnceLock, RwLock};
use std::time::Duration;

/// A reading of the clock that no run reaches.
const FAR_FUTURE: Duration = Duration::from_secs(1 << 40);

/// Up to this many draws between two looks at tokio's generator are told from a new seed.
const MAX_DRAWS: usize = 64;

/// The distance from [`EXPECTED`] to tokio's generator, which is the same in every thread.
static GENERATOR_OFFSET: OnceLock<isize> = OnceLock::new();

thread_local! {
    /// The state of tokio's generator at the last look.
    static EXPECTED: Cell<[u32; 2]> = const { Cell::new([0; 2]) };
    static HAS_ENTERED_RUNTIME: Cell<bool> = const { Cell::new(false) };
    static FASTRAND_SEED: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Prepares a new thread. `enter` must give it its clock and its random numbers.
pub(super) fn prepare_thread(seed: u64, job: Job, enter: impl FnOnce()) {
    join_parking_lot();
    enter();
    FASTRAND_SEED.set(Some(seed));

    draw();
    EXPECTED.set([seed as u32, (seed >> 32) as u32]);
    reseed_tokio();
    // The runtimes of the simulation are seeded by their supervisor.
    if job != Job::Runtime {
        system::ON_CLOCK.set(Some(correct_tokio));
    }
}

/// Completes [`prepare_thread`]. fastrand asks for the thread's handle, so Rust must have set that up.
pub(super) fn seed_fastrand() {
    if let Some(seed) = FASTRAND_SEED.take() {
        fastrand::seed(seed);
    }
}

/// The first wait of a thread may enlarge parking_lot's table, whose new deadlines count from that moment.
fn join_parking_lot() {
    system::enter_at(0, FAR_FUTURE);
    let key = EXPECTED.with(Cell::as_ptr).addr();
    // SAFETY: the address is ours, and the callbacks do nothing. The first one declines to wait.
    unsafe {
        parking_lot_core::park(key, || false, || {}, |_, _| {}, parking_lot_core::DEFAULT_PARK_TOKEN, None)
    };
}

/// Enlarges parking_lot's table for this many more threads, so that none with a real clock does so.
pub(super) fn reserve_parking_lot(threads: usize) {
    let gate = RwLock::new(());
    let (joined, arrivals) = std::sync::mpsc::channel::<()>();
    std::thread::scope(|scope| {
        let closed = gate.write();
        let mut helpers = Vec::new();
        for joined in std::iter::repeat_n(joined, threads) {
            helpers.extend(std::thread::Builder::new().spawn_scoped(scope, || {
                join_parking_lot();
                drop(joined);
                drop(gate.read());
            }));
        }
        let _ = arrivals.recv();
        drop(closed);

        // A scope waits only for the closures. After its closure, a thread takes a lock that the next run needs.
        for helper in helpers {
            let _ = helper.join();
        }
    });
}

fn draw() {
    tokio::macros::support::thread_rng_n(1);
}

/// One step of tokio's generator, which is Marsaglia's xorshift.
fn successor([one, two]: [u32; 2]) -> [u32; 2] {
    let mixed = one ^ (one << 17);
    [two, mixed ^ two ^ (mixed >> 7) ^ (two >> 16)]
}

/// Looks for the two words of thread-local storage that a draw changes as a step would. If there are none, programs
/// that depend on the generator are reported as not deterministic.
pub(super) fn find_tokio_generator() {
    let anchor = EXPECTED.with(Cell::as_ptr).addr();
    let words = thread_local_words(anchor);
    // SAFETY: the words are this thread's own.
    let read = || Vec::from_iter(words.iter().map(|word| unsafe { word.read_volatile() }));

    draw();
    let before = read();
    draw();
    let after = read();

    let is_generator = |index: &usize| {
        let old = [before[*index], before[index + 1]];
        old != [0; 2] && successor(old) == after[*index..index + 2]
    };
    if let [index] = Vec::from_iter((0..words.len().saturating_sub(1)).filter(is_generator))[..] {
        let _ = GENERATOR_OFFSET.set(words[index].addr().wrapping_sub(anchor).cast_signed());
    }
}

fn generator() -> Option<*mut [u32; 2]> {
    let anchor = EXPECTED.with(Cell::as_ptr).addr();
    Some(std::ptr::with_exposed_provenance_mut(anchor.wrapping_add_signed(*GENERATOR_OFFSET.get()?)))
}

/// Gives this thread's generator the next of a fixed sequence of seeds.
pub(super) fn reseed_tokio() {
    let Some(generator) = generator() else { return };
    let seed = hash(&EXPECTED.get());
    EXPECTED.set([seed as u32, (seed >> 32) as u32 | 1]);
    // SAFETY: the generator is two plain words in a `Cell` of this thread.
    unsafe { generator.write_volatile(EXPECTED.get()) };
}

/// Must precede every intercepted call. Between tokio's seeding and its first poll, a thread reads the clock or
/// registers the destructor of its parker.
pub(super) fn repair() {
    if let Some(correct) = system::ON_CLOCK.get() {
        correct();
    }
}

/// Whether this thread may have entered a runtime whose tasks the simulation does not steer.
pub(super) fn has_entered_runtime() -> bool {
    HAS_ENTERED_RUNTIME.get() || GENERATOR_OFFSET.get().is_none()
}

/// Replaces a seed that tokio has set. Otherwise it changes nothing, so it does not matter how often it is called.
fn correct_tokio() {
    let Some(generator) = generator() else { return };
    // SAFETY: as above.
    let found = unsafe { generator.read_volatile() };
    let mut state = EXPECTED.get();
    for _ in 0..=MAX_DRAWS {
        if state[0] == found[0] && state[1] == found[1] {
            return EXPECTED.set(found);
        }
        state = successor(state);
    }
    HAS_ENTERED_RUNTIME.set(true);
    reseed_tokio();
}
