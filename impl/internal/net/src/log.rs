//! Standard error behind a bounded queue, so that a stalled reader blocks nothing but the thread that writes to it.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::io::{self, Write};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{mem, panic, thread};

/// Lines are dropped while this many bytes are queued.
const MAX_QUEUED_BYTES: usize = 1 << 20;
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

struct Queue {
    has_thread: bool,
    /// Whether the thread holds lines that it has not written yet.
    is_writing: bool,
    lines: Vec<u8>,
    dropped: u64,
}

static QUEUE: Mutex<Queue> =
    Mutex::new(Queue { has_thread: false, is_writing: false, lines: Vec::new(), dropped: 0 });
/// Signalled when a line is queued, and when lines have been written.
static CHANGED: Condvar = Condvar::new();

fn queue() -> MutexGuard<'static, Queue> {
    QUEUE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Starts the writer's thread, and sends panic messages through it. Until then, [`Stderr`] writes directly.
pub fn start() {
    if mem::replace(&mut queue().has_thread, true) {
        return;
    }
    thread::spawn(write_queued_lines);

    // The default hook would block, and leave a crashed process running.
    panic::set_hook(Box::new(|panic| {
        write_line(&format!("thread '{}' {panic}", thread::current().name().unwrap_or_default()));
        let backtrace = Backtrace::capture();
        if backtrace.status() == BacktraceStatus::Captured {
            write_line(&backtrace.to_string());
        }
        flush();
    }));
}

/// Logs a text as it is, with a line break behind it.
pub fn write_line(text: &str) {
    let _ = Stderr.write_all(format!("{text}\n").as_bytes());
}

/// Waits up to two seconds until the queued lines are written.
pub fn flush() {
    let is_busy = |queue: &mut Queue| queue.is_writing || !queue.lines.is_empty();
    drop(CHANGED.wait_timeout_while(queue(), FLUSH_TIMEOUT, is_busy));
}

/// The lines that found the queue full, or could not be written.
pub fn dropped_lines() -> u64 {
    queue().dropped
}

/// The log's destination. Each write must be one whole line.
pub struct Stderr;

impl Write for Stderr {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut queue = queue();
        if !queue.has_thread {
            return io::stderr().write(line);
        }

        if queue.lines.len() < MAX_QUEUED_BYTES {
            queue.lines.extend_from_slice(line);
            CHANGED.notify_all();
        } else {
            queue.dropped += 1;
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The body of the writer's thread. It marks each gap in the log with the number of missing lines.
fn write_queued_lines() {
    let mut reported = 0;
    loop {
        let (lines, dropped) = take_lines();

        let mut failed = 0;
        // A pipe that several processes share keeps only short writes in one piece.
        for line in lines.split_inclusive(|byte| *byte == b'\n') {
            if io::stderr().write_all(line).is_err() {
                failed += 1;
            }
        }

        if dropped > reported {
            let count = dropped - reported;
            let notice =
                format!("WARN dropped {count} log lines, because standard error did not take them\n");
            if io::stderr().write_all(notice.as_bytes()).is_ok() {
                reported = dropped;
            }
        }

        let mut queue = queue();
        queue.dropped += failed;
        queue.is_writing = false;
        CHANGED.notify_all();
    }
}

/// Waits for lines. Returns them with the number of lines that were dropped so far.
fn take_lines() -> (Vec<u8>, u64) {
    let filled = CHANGED.wait_while(queue(), |queue| queue.lines.is_empty());
    let mut queue = filled.unwrap_or_else(PoisonError::into_inner);

    queue.is_writing = true;
    (mem::take(&mut queue.lines), queue.dropped)
}
