//! Looks for readings of the wall clock in a machine's state and outputs.
//!
//! A step that reads the time in whole seconds gives the same result throughout a short search. It differs only if
//! it is repeated in a later second, and that wait is too long for every search. A number near the current Unix
//! time is reason enough to wait. It proves nothing by itself, so a false match costs only time.

use std::hash::Hasher;
use std::time::{Duration, SystemTime};

/// A number within this many seconds of the current time may be a timestamp or a deadline.
const NEAR_SECONDS: u64 = 2 * 24 * 60 * 60;

/// Sees the numbers of a value through its `Hash`.
pub(crate) struct TimestampFinder {
    now: Duration,
    has_found: bool,
}

impl TimestampFinder {
    pub(crate) fn new() -> Self {
        TimestampFinder { now: SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default(), has_found: false }
    }

    /// Waits for the next second of the wall clock, if some value held a timestamp.
    pub(crate) fn wait_if_found(&self) {
        if self.has_found {
            std::thread::sleep(Duration::from_millis(u64::from(1_010 - self.now.subsec_millis())));
        }
    }
}

impl Hasher for TimestampFinder {
    /// A slice of integers arrives in one call, so this tries every aligned position.
    fn write(&mut self, bytes: &[u8]) {
        let seconds = bytes.as_chunks().0.iter().map(|word| u64::from(u32::from_ne_bytes(*word)));
        let from_millis = bytes.as_chunks().0.iter().map(|word| u64::from_ne_bytes(*word) / 1_000);
        if seconds.chain(from_millis).any(|time| time.abs_diff(self.now.as_secs()) <= NEAR_SECONDS) {
            self.has_found = true;
        }
    }

    fn finish(&self) -> u64 {
        self.has_found.into()
    }
}
