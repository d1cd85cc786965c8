//! Keeps the other threads of the test program from changing a run.
//!
//! There are such threads if a test starts them, or if the user asks for parallel tests.
//!
//! They share locks with a run, such as those of standard output and of lazy statics. If a simulated thread gave up
//! its turn over such a lock, the run would depend on their timing. So a thread first waits for real on a lock in a
//! static, or in parking_lot's table, while any thread that could hold it is at work. If one still wakes a simulated
//! thread, the run is repeated.
//!
//! A run without threads of its own may also be waiting for such a thread on purpose. It waits for real for as long as
//! one could still wake it.

use super::current::Shared;
use super::kernel::{Errno, Futex, Kernel};
use super::lost::PARKED_IN_LOT;
use super::real::{
    cpu_seconds_of, has_changed, holds_file_lock, is_at_work, other_threads, real_seconds, strangers,
    task_file, thread_local_block, wait_on,
};
use super::wakes::Watch;
use std::backtrace::Backtrace;
use std::collections::{BTreeSet, VecDeque};
use std::os::fd::RawFd;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// A thread that has had this much processor time has left any short critical section.
const CRITICAL_SECONDS: f64 = 0.001;

/// The wait for other threads ends after this many naps, even if one of them never gets a processor.
const MAX_NAPS: u32 = 20_000;
const NAP: Duration = Duration::from_micros(250);

/// The time between two looks at the threads that could end a wait.
const LOOK_INTERVAL: Duration = Duration::from_millis(5);

/// The frames between a wait of parking_lot and its interception take less of the stack than this.
const FRAME_BYTES: usize = 1 << 16;

/// The threads of a run end a little later than the run. So many of the latest are remembered.
const REMEMBERED_THREADS: usize = 4_096;

/// The checks that have once waited for the whole `stall_limit`, and do not wait again.
static IMPATIENT: Mutex<BTreeSet<u64>> = Mutex::new(BTreeSet::new());

static SIMULATED: Mutex<VecDeque<i32>> = Mutex::new(VecDeque::new());

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) fn remember_simulated(thread: i32) {
    let mut simulated = lock(&SIMULATED);
    simulated.push_front(thread);
    simulated.truncate(REMEMBERED_THREADS);
}

/// The names of the other threads that no run has started.
pub(super) fn foreign_threads() -> BTreeSet<String> {
    let mut threads = strangers();
    let simulated = lock(&SIMULATED);
    threads.retain(|(thread, _)| !simulated.contains(thread));
    threads.into_iter().map(|(_, name)| name).collect()
}

/// Waits until another thread releases the lock of `futex`, or none seems to hold it. Returns whether one has.
pub(super) fn wait_for_release(futex: &Futex) -> bool {
    let watch = Watch::new(futex.address);
    wait_until(|| has_changed(futex) || watch.has_seen_wake())
}

/// Waits until the release, if `futex` stands for the lock of a bucket in parking_lot's table. Returns whether it does.
///
/// No thread gives up its turn while it holds such a lock, so the holder is outside the run. A waiter that gave up its
/// turn could be stopped in the lock's queue, or with the other buckets that it holds while it enlarges the table.
pub(super) fn wait_for_bucket(futex: &Futex) -> bool {
    // For its other waits, parking_lot uses a thread-local word.
    let frame = (&raw const futex).addr();
    let is_in_stack =
        || futex.address.wrapping_sub(frame) < FRAME_BYTES && thread_local_block(futex.address).is_none();
    if futex.value != PARKED_IN_LOT || !is_in_stack() {
        return false;
    }

    // Reading a stack is slow, and most releases come at once.
    if wait_for_release(futex) {
        return true;
    }
    if !Backtrace::force_capture().to_string().contains("parking_lot_core::word_lock") {
        return false;
    }
    while !wait_on(futex, true, LOOK_INTERVAL) {}
    true
}

/// Waits until `is_done`, or until each other thread has slept or worked for a while. Returns `is_done`.
fn wait_until(is_done: impl Fn() -> bool) -> bool {
    let busy = other_threads().filter(|thread| is_at_work(*thread));
    let mut busy = Vec::from_iter(busy.map(|thread| (thread, cpu_seconds_of(thread))));

    for _ in 0..MAX_NAPS {
        if busy.is_empty() || is_done() {
            break;
        }
        std::thread::sleep(NAP);
        busy.retain(|(thread, start)| {
            is_at_work(*thread) && cpu_seconds_of(*thread) < start + CRITICAL_SECONDS
        });
    }
    is_done()
}

/// Another test may be starting a child process. Until its `exec`, that has a copy of each descriptor, and so keeps the
/// lock of a file that a host has closed. So `try_lock` is repeated, unless this process holds a lock of one of the
/// conflicting `kinds`.
pub(super) fn lock_despite_children(
    fd: RawFd,
    kinds: &[&str],
    try_lock: impl Fn() -> Result<usize, Errno>,
) -> Result<usize, Errno> {
    for _ in 0..MAX_NAPS {
        match try_lock() {
            Err(libc::EWOULDBLOCK) if !holds_file_lock(fd, kinds) => std::thread::sleep(NAP),
            reply => return reply,
        }
    }
    try_lock()
}

/// Waits on `futex` for real, until no thread outside the run can end that wait, or for the `stall_limit`. Returns
/// whether one has ended it.
pub(super) fn wait_for_outsider(shared: &Shared, futex: &Futex, is_private: bool) -> bool {
    if lock(&IMPATIENT).contains(&shared.check) {
        return false;
    }

    let started = real_seconds();
    let limit = shared.lock().settings.stall_limit;
    let mut earlier = None;
    while real_seconds() - started < limit.as_secs_f64() {
        if wait_on(futex, is_private, LOOK_INTERVAL) {
            return true;
        }
        // One look takes time, in which a thread could wake another and fall asleep itself.
        let times = times_if_all_blocked(shared);
        if times.is_some() && times == earlier {
            return false;
        }
        earlier = times;
    }

    lock(&IMPATIENT).insert(shared.check);
    shared.lock().journal.run.features.has_waited_in_vain = true;
    false
}

/// The processor time of each other thread, if none of them will continue by itself.
fn times_if_all_blocked(shared: &Shared) -> Option<Vec<(i32, f64)>> {
    let outsiders = other_threads().filter(|thread| *thread != shared.supervisor);
    outsiders.map(|thread| is_blocked(thread).then(|| (thread, cpu_seconds_of(thread)))).collect()
}

/// Whether the thread waits on a futex without a timeout. That of libtest's main thread only reports slow tests.
fn is_blocked(thread: i32) -> bool {
    let call = task_file(thread, "syscall").unwrap_or_default();
    let [number, _, _, _, timeout, ..] = Vec::from_iter(call.split(' '))[..] else { return false };
    number.parse() == Ok(libc::SYS_futex)
        && (timeout == "0x0" || thread.cast_unsigned() == std::process::id())
}

/// Marks the run if a thread still waits on a word that has changed. A simulated thread would have woken it.
pub(super) fn detect_disturbance(kernel: &mut Kernel) {
    // The state of a read-write lock also changes without a wake. Its high bits are set while threads wait.
    let is_telling = |futex: &Futex| !futex.was_passed && (futex.value < 1 << 30 || futex.value == u32::MAX);
    let waits =
        Vec::from_iter(kernel.threads.all.iter().filter_map(|thread| thread.futex()).filter(is_telling));
    let any_has_changed = || waits.iter().any(has_changed);

    let is_suspect = kernel.journal.run.failure.is_some() || kernel.journal.has_unused_choices();
    kernel.journal.run.is_disturbed |=
        if is_suspect && !waits.is_empty() { wait_until(any_has_changed) } else { any_has_changed() };
}

/// What a thread that keeps its turn is doing.
pub(super) fn describe_stall(thread: i32) -> String {
    let call = task_file(thread, "syscall").and_then(|text| text.split(' ').next()?.trim().parse().ok());
    match call {
        Some(libc::SYS_futex) => {
            "in `futex`, for a lock of C code or for a thread outside the simulation".to_owned()
        }
        Some(libc::SYS_read) => "in `read` of a real pipe or device".to_owned(),
        Some(libc::SYS_write) => "in `write` to a real pipe or device".to_owned(),
        Some(number @ 0..) => format!("in the system call {number}"),
        _ => "without a call that the simulation sees".to_owned(),
    }
}
