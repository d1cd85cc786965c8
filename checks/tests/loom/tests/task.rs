//! Runs a task on a loom thread.

use loom::thread::{self, Thread};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{Context, Poll, Wake, Waker};

/// The flags are the standard library's, so loom tries no further orders for them. A wake-up has the same effect
/// before and after the task parks, and loom's `Notify` would multiply the interleavings by its spurious wake-ups.
struct Task {
    thread: Thread,
    is_parked: AtomicBool,
    is_woken: AtomicBool,
}

impl Wake for Task {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Relaxed);
        // Loom's `unpark` would also resume a thread that waits for a mutex.
        if self.is_parked.swap(false, Relaxed) {
            self.thread.unpark();
        }
    }
}

/// Polls like an executor: again only after a wake-up, so that a lost one is a deadlock.
pub(crate) fn block_on<T>(mut poll: impl FnMut(&mut Context<'_>) -> Poll<T>) -> T {
    let task = Arc::new(Task { thread: thread::current(), is_parked: false.into(), is_woken: false.into() });
    let waker = Waker::from(Arc::clone(&task));

    loop {
        task.is_woken.store(false, Relaxed);
        if let Poll::Ready(value) = poll(&mut Context::from_waker(&waker)) {
            return value;
        }

        if !task.is_woken.load(Relaxed) {
            task.is_parked.store(true, Relaxed);
            thread::park();
        }
    }
}
