//! Threads and futures under loom.

use loom::sync::Notify;
use loom::thread::{Builder, JoinHandle};
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

struct Unparker(Notify);

impl Wake for Unparker {
    fn wake(self: Arc<Self>) {
        self.0.notify();
    }
}

/// loom reports a lost wake-up as a deadlock.
pub(super) fn block_on<T>(poll: impl Fn(&Context<'_>) -> Poll<T>) -> T {
    let unparker = Arc::new(Unparker(Notify::new()));
    loop {
        match poll(&Context::from_waker(&Waker::from(unparker.clone()))) {
            Poll::Ready(result) => return result,
            Poll::Pending => unparker.0.wait(),
        }
    }
}

pub(super) fn spawn<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    Builder::new().stack_size(1 << 16).spawn(work).unwrap()
}
