//! A node's clock, whose rate may change.

use std::cell::Cell;
use std::time::Duration;

thread_local! {
    pub(super) static STEP_TIME: Cell<Option<Duration>> = const { Cell::new(None) };
}

/// The clock of the replayed machine that is taking a step of a timed run on this thread; `None` in any other check.
#[doc(hidden)]
pub fn step_time() -> Option<Duration> {
    STEP_TIME.get()
}

#[derive(Clone, Copy)]
pub(super) struct Clock {
    /// The true time and the reading at the last change of the rate.
    since: Duration,
    reading: Duration,
    percent: u32,
}

impl Clock {
    pub(super) const TRUE: Clock = Clock { since: Duration::ZERO, reading: Duration::ZERO, percent: 100 };

    #[inline]
    pub(super) fn read(&self, now: Duration) -> Duration {
        let elapsed = now - self.since;
        // Every tick reads every clock, and few of them drift.
        self.reading + if self.percent == 100 { elapsed } else { elapsed * self.percent / 100 }
    }

    /// The first true time at which it shows this reading, at the present rate.
    #[inline]
    pub(super) fn when(&self, reading: Duration) -> Duration {
        let nanos = (reading.saturating_sub(self.reading).as_nanos() * 100).div_ceil(self.percent.into());
        self.since + Duration::from_nanos(nanos.try_into().unwrap_or(u64::MAX))
    }

    pub(super) fn set_rate(&mut self, now: Duration, percent: u32) {
        *self = Clock { since: now, reading: self.read(now), percent: percent.max(1) };
    }
}
