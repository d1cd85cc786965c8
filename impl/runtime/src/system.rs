//! The real clock, and random numbers.

use quorate_machine::environment::Environment;
use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, UNIX_EPOCH};
use tokio::time::Instant;

/// Each call hashes with a new key, which the operating system has seeded.
pub(crate) fn random() -> u64 {
    RandomState::new().hash_one(())
}

/// The clock starts at the Unix time, so that a stored reading keeps its meaning. From there it is monotonic.
pub(crate) struct System {
    origin: Duration,
    started: Instant,
}

impl System {
    pub(crate) fn new() -> System {
        System { origin: UNIX_EPOCH.elapsed().unwrap_or_default(), started: Instant::now() }
    }
}

impl Environment for System {
    fn now(&self) -> Duration {
        self.origin + self.started.elapsed()
    }

    fn choose(&self, options: usize) -> usize {
        random() as usize % options
    }
}
