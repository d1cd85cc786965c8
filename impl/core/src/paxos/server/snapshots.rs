//! The schedule of snapshots: at a fixed interval of slots, and sooner if their commands are heavy.

use super::{Capture, Notice, Server, TimerKind, ValueOf};
use crate::paxos::{self, Slot};
use quorate_machine::{Effects, Replicated, Weigh};

impl<A: Replicated> Server<A> {
    /// The next slot before which the state is to be captured; none while a capture is under way.
    pub(super) fn boundary(&self) -> Option<Slot> {
        let every = u64::from(self.config.compact_every);
        let passed = self.executor.applied.0.checked_div(every)?;
        self.capture.is_none().then(|| Slot((passed + 1).saturating_mul(every)))
    }

    /// Shares the state, and goes on where the disk says that an earlier life of this replica, or another replica that
    /// sent the same snapshot, left off.
    pub(super) fn begin_capture(&mut self, effects: &mut Effects<Self>) {
        self.weight = 0;
        let mut capture = Capture::new(&mut self.executor);
        let partial = self.replica.durable().partial.as_ref();
        match partial {
            Some(partial) if partial.upto > capture.upto => return,
            Some(partial) if (partial.upto, partial.of) == (capture.upto, capture.chunks()) => {
                capture.at = partial.next().min(partial.of - 1);
            }
            _ => {}
        }
        effects.publish(Notice::Capturing(capture.upto));
        effects.set_timer(TimerKind::Capture);
        self.capture = Some(capture);
    }

    /// Has so much been executed since the last snapshot that the log takes too much memory?
    pub(super) fn is_heavy(&mut self, values: &[ValueOf<A>]) -> bool {
        let most = u64::from(self.config.log.log_bytes);
        if most == 0 || self.config.compact_every == 0 {
            return false;
        }
        self.weight += values.iter().map(|value| paxos::Config::SLOT + value.weight()).sum::<u64>();
        self.weight > most && self.capture.is_none()
    }
}
