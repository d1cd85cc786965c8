//! Notices that an HTTP/2 connection has gone silent. It sends no ping, because gRPC servers punish frequent ones.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// What a connection has received for its streams.
#[derive(Default)]
pub(super) struct Liveness {
    frames: AtomicU64,
    /// The connection is silent while `frames` is below this.
    needed_frames: AtomicU64,
}

/// The wait for a response. If it is dropped before any frame has arrived, the connection is silent until one does.
pub(super) struct Wait<'l> {
    liveness: &'l Liveness,
    frames_before: u64,
}

impl Liveness {
    pub(super) fn record_frame(&self) {
        self.frames.fetch_add(1, Relaxed);
    }

    pub(super) fn wait(&self) -> Wait<'_> {
        Wait { liveness: self, frames_before: self.frames.load(Relaxed) }
    }

    pub(super) fn is_silent(&self) -> bool {
        self.frames.load(Relaxed) < self.needed_frames.load(Relaxed)
    }
}

impl Drop for Wait<'_> {
    fn drop(&mut self) {
        self.liveness.needed_frames.fetch_max(self.frames_before + 1, Relaxed);
    }
}
