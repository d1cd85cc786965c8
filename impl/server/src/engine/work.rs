//! The bound on the work that clients cause in one batch, so that timers and sockets get their turn.

use std::time::Duration;
use tokio::time::Instant;

const MAX_INPUTS: usize = 4096;
const MAX_TIME: Duration = Duration::from_millis(10);
/// Replies are encoded after the batch, on the same thread, so the clock does not show their cost.
const MAX_REPLY_BYTES: u64 = 512 << 10;

pub(super) struct Work {
    deadline: Instant,
    inputs: usize,
    reply_bytes: u64,
}

impl Work {
    pub(super) fn begin() -> Work {
        Work { deadline: Instant::now() + MAX_TIME, inputs: 0, reply_bytes: 0 }
    }

    pub(super) fn add_input(&mut self) {
        self.inputs += 1;
    }

    pub(super) fn add_bytes(&mut self, bytes: u64) {
        self.reply_bytes += bytes;
    }

    pub(super) fn has_begun(&self) -> bool {
        self.inputs > 0
    }

    /// One input is always allowed.
    pub(super) fn is_exhausted(&self) -> bool {
        self.has_begun()
            && (self.inputs >= MAX_INPUTS
                || self.reply_bytes >= MAX_REPLY_BYTES
                || Instant::now() >= self.deadline)
    }
}
