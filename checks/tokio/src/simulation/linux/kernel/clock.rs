//! The wall clock. Computation and packets take no simulated time, but programs rely on two readings being
//! different.

use super::Kernel;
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

    /// The latest reading, without taking another.
    pub(crate) fn wall_time(&self) -> Duration {
        let earlier = self.clock_readings.saturating_sub(1);
        let lead = 1_000 * earlier.min(COARSE_READINGS) + earlier.saturating_sub(COARSE_READINGS);
        self.settings.start + Duration::from_millis(self.now) + Duration::from_nanos(lead.min(MAX_LEAD_NANOS))
    }
}
