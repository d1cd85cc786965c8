//! Times single calls to the disk, so that another thread can tell a hung disk from a series of slow syncs.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// An older sync says nothing about the disk's present speed.
const RECENT: Duration = Duration::from_secs(60);

/// Clones share their times.
#[derive(Clone, Default)]
pub(crate) struct DiskClock(Arc<Mutex<Times>>);

#[derive(Default)]
struct Times {
    pending_since: Option<Instant>,
    /// The start and the end of the last sync.
    last_sync: Option<(Instant, Instant)>,
    waits_for_space: bool,
}

impl DiskClock {
    fn times(&self) -> MutexGuard<'_, Times> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn time<T>(&self, call: impl FnOnce() -> T) -> T {
        self.times().pending_since = Some(Instant::now());
        let result = call();
        self.times().pending_since = None;
        result
    }

    pub(super) fn time_sync<T>(&self, sync: impl FnOnce() -> T) -> T {
        let start = Instant::now();
        let result = self.time(sync);
        self.times().last_sync = Some((start, Instant::now()));
        result
    }

    pub(super) fn wait_for_space<T>(&self, wait: impl FnOnce() -> T) -> T {
        self.times().waits_for_space = true;
        let result = wait();
        self.times().waits_for_space = false;
        result
    }

    /// Whether a write has found the disk full, even without the reserve, and is being repeated.
    pub(crate) fn waits_for_space(&self) -> bool {
        self.times().waits_for_space
    }

    /// The age of the unfinished write or sync; zero without one.
    pub(crate) fn pending(&self, now: Instant) -> Duration {
        self.times().pending_since.map_or(Duration::ZERO, |start| now.saturating_duration_since(start))
    }

    /// The duration of the last sync; zero without a recent one.
    pub(crate) fn sync_time(&self, now: Instant) -> Duration {
        let times = self.times();
        match times.last_sync {
            Some((start, end)) if times.pending_since.unwrap_or(now) < end + RECENT => end - start,
            _ => Duration::ZERO,
        }
    }
}
