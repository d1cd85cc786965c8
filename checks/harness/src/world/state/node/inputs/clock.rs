//! The bounds of the clocks that machines read.

use quorate_spec::words::plural;
use std::{fmt, time::Duration};

/// The bounds of time in a scope: see [`Scope::clock`](crate::world::Scope::clock).
///
/// ```
/// use quorate::world::Clock;
/// use std::time::Duration;
///
/// let clock = Clock::new(4, Duration::from_secs(1)).drift(1);
/// assert_eq!(clock.to_string(), "clocks of 4 ticks of 1s, up to 1 tick apart, kept by restarts");
/// ```
///
/// Each node has a clock that starts at zero. Once all nodes have started, it may tick between any two events,
/// also while the node is down. Timers do not depend on it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[must_use]
pub struct Clock {
    pub(crate) ticks: u8,
    pub(crate) tick: Duration,
    pub(crate) drift: u8,
    pub(crate) resets: bool,
}

impl Clock {
    /// Clocks that advance together, up to `ticks` times, by `tick` each time.
    ///
    /// # Panics
    /// If either is zero.
    #[track_caller]
    pub fn new(ticks: u8, tick: Duration) -> Self {
        assert!(ticks > 0 && !tick.is_zero(), "a clock must advance, got {ticks} ticks of {tick:?}");
        Clock { ticks, tick, drift: 0, resets: false }
    }

    /// Lets each clock advance on its own, up to `ticks` ticks ahead of the slowest. A clock may go from behind to
    /// ahead, so two nodes may disagree about the length of an interval by twice that.
    pub fn drift(self, ticks: u8) -> Self {
        Clock { drift: ticks, ..self }
    }

    /// Lets a node's clock read zero again at each restart, as it does in a shell that measures from an `Instant`.
    pub fn reset_by_restarts(self) -> Self {
        Clock { resets: true, ..self }
    }
}

impl fmt::Display for Clock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "clocks of {} of {:?}, ", plural(self.ticks, "tick"), self.tick)?;
        match self.drift {
            0 => write!(f, "no drift")?,
            drift => write!(f, "up to {} apart", plural(drift, "tick"))?,
        }
        write!(f, ", {} by restarts", if self.resets { "reset" } else { "kept" })
    }
}
