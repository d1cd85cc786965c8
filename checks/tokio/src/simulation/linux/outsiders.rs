//! Keeps the other threads of the test program from changing a run.
//!
//! They share locks with it, such as those of standard output and of lazy statics. If a simulated thread gave up its
//! turn over such a lock, the run would depend on their timing. So a thread first waits for real on a lock in a
//! static, while any thread that could hold it is at work. If one still wakes a simulated thread, the run is repeated.

use super::kernel::{Futex, Kernel};
use super::real::{cpu_seconds_of, futex_value, thread_id};
use std::fs;
use std::time::Duration;

/// A thread that has had this much processor time has left any short critical section.
const CRITICAL_SECONDS: f64 = 0.001;

/// The wait for other threads ends after this many naps, even if one of them never gets a processor.
const MAX_NAPS: u32 = 20_000;
const NAP: Duration = Duration::from_micros(250);

fn task_file(thread: i32, name: &str) -> Option<String> {
    fs::read_to_string(format!("/proc/self/task/{thread}/{name}")).ok()
}

/// Whether the thread runs, or waits for a processor or a disk.
fn is_at_work(thread: i32) -> bool {
    let status = task_file(thread, "stat").unwrap_or_default();
    status.rsplit_once(") ").is_some_and(|(_, fields)| fields.starts_with(['R', 'D']))
}

/// Waits until `is_done`, or until each other thread has slept or worked for a while. Returns `is_done`.
pub(super) fn wait_until(is_done: impl Fn() -> bool) -> bool {
    let threads = fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    let threads = threads.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let busy = threads.filter(|thread| *thread != thread_id() && is_at_work(*thread));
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

/// Marks the run if a thread still waits on a word that has changed. A simulated thread would have woken it.
pub(super) fn detect_disturbance(kernel: &mut Kernel) {
    // The state of a read-write lock also changes without a wake. Its high bits are set while threads wait.
    let is_telling = |futex: &Futex| !futex.was_passed && (futex.value < 1 << 30 || futex.value == u32::MAX);
    let waits =
        Vec::from_iter(kernel.threads.all.iter().filter_map(|thread| thread.futex()).filter(is_telling));
    let has_changed = || waits.iter().any(|futex| futex_value(futex) != futex.value);

    let is_suspect = kernel.journal.run.failure.is_some() || kernel.journal.has_unused_choices();
    kernel.journal.run.is_disturbed |=
        if is_suspect && !waits.is_empty() { wait_until(has_changed) } else { has_changed() };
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
