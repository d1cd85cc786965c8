//! The clocks. Computation and packets take no simulated time, but programs rely on two readings of the wall clock
//! being different, and on the end of a loop that waits for a clock.
//!
//! So time also passes in these ways:
//!
//! * After 1,000 steps without a pause, each step takes 4 µs, and a refused connection a millisecond.
//! * After 100,000 such steps, each takes a millisecond, and a failure says so.
//! * After a thread has read `Instant` 1,000 times, or the wall clock 10,000 times, without a wait or a poll, each
//!   further reading takes a microsecond.
//! * After the first reading of the wall clock since time has moved, each further reading, on any host, is a
//!   microsecond later, and after 500 readings a nanosecond. That lead stays below a millisecond. `Instant` and timers
//!   have no lead.

use super::Kernel;
use super::net::Errno;
use super::threads::Blocker;
use crate::system::SPIN_STEP;
use std::time::Duration;

/// Within one millisecond of simulated time, this many readings are a microsecond apart, and later ones a
/// nanosecond.
const COARSE_READINGS: u64 = 500;

/// No reading reaches the next millisecond, so the clock never goes back.
const MAX_LEAD_NANOS: u64 = 999_999;

impl Kernel {
    /// The time since 1970. The first reading after simulated time has moved is exact.
    pub(crate) fn read_wall_clock(&mut self) -> Duration {
        self.clock_readings += 1;
        self.wall_time()
    }

    /// The reading of `Instant`, from the start of the run.
    pub(super) fn uptime(&self) -> Duration {
        Duration::from_millis(self.now) + self.spun
    }

    /// A thread reads a clock in a loop. `Instant` advances, and at the end of the millisecond the thread waits for
    /// the next one, if it `may_wait`.
    pub(crate) fn spin_on_clock(&mut self, may_wait: bool) -> Result<(), Errno> {
        if self.threads.current().call.has_waited {
            return Ok(());
        }
        if self.spun + SPIN_STEP <= Duration::from_nanos(MAX_LEAD_NANOS) {
            self.spun += SPIN_STEP;
            self.publish_time();
        } else if may_wait {
            return Err(self.wait(Blocker::Time, Some(self.now + 1)));
        }
        Ok(())
    }

    /// The latest reading, without taking another.
    pub(crate) fn wall_time(&self) -> Duration {
        let earlier = self.clock_readings.saturating_sub(1);
        let lead = 1_000 * earlier.min(COARSE_READINGS) + earlier.saturating_sub(COARSE_READINGS);
        self.settings.start + Duration::from_millis(self.now) + Duration::from_nanos(lead.min(MAX_LEAD_NANOS))
    }
}
