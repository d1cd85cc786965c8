//! When a packet, a thread's turn or a restart is due.

use crate::simulation::run::{Millis, Wait};

#[derive(Clone, Copy, Default)]
pub(crate) struct Delay {
    /// When the event was first due. Delays count from here, so that those of one connection do not add up.
    pub(super) since: Millis,
    pub(super) until: Millis,
    pub(super) waits_for_quiet: bool,
    /// The last deviation that delayed the event.
    pub(super) cause: Option<Wait>,
    /// Whether the program is to blame for the wait, which therefore counts towards the time limit.
    pub(super) is_self_inflicted: bool,
}

impl Delay {
    pub(super) fn due_at(time: Millis) -> Delay {
        Delay { since: time, until: time, ..Delay::default() }
    }

    pub(super) fn is_over(&self, now: Millis) -> bool {
        !self.waits_for_quiet && self.until <= now
    }

    pub(super) fn extend(&mut self, wait: Wait, longest_timer_wait: Millis) {
        self.cause = Some(wait);
        self.is_self_inflicted = false;
        match wait {
            Wait::Quiet => self.waits_for_quiet = true,
            Wait::Timer => self.until = self.since + longest_timer_wait,
            Wait::For(duration) => self.until = self.since + duration,
        }
    }
}
