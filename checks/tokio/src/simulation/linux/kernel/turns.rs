//! Follows the runtime of the running host: its polls, and the moment when it would sleep.

use super::Kernel;
use crate::simulation::run::{HostId, Millis};

/// A host that is still busy after this many polls continues a millisecond later, so that a task which waits
/// with `yield_now` does not stop the world.
const MAX_POLLS: usize = 256;

/// What the running host has done in this step.
#[derive(Default)]
pub(crate) struct Turns {
    /// The next `epoll_wait` does not follow a poll.
    pub(crate) is_parking: bool,
    /// Consecutive polls of preempted tasks, which wake themselves forever.
    pub(crate) futile_polls: usize,
    pub(super) polls: usize,
    is_idle: bool,
}

impl Kernel {
    /// The runtime has called `epoll_wait`, and would sleep for `timeout`, or forever if that is negative.
    pub(super) fn turn(&mut self, host: HostId, timeout: i32) {
        if !std::mem::take(&mut self.turns.is_parking) {
            self.turns.polls += 1;
            self.progress += 1;
        }
        if timeout != 0 {
            self.turns.is_idle = true;
            self.hosts[host].process.timer = Millis::try_from(timeout).ok().map(|timeout| self.now + timeout);
        }
    }

    pub(crate) fn has_settled(&mut self, host: HostId) -> bool {
        self.collect_panic();
        if self.alive().is_err() {
            return true;
        }

        let process = &mut self.hosts[host].process;
        process.is_woken = false;
        if self.turns.futile_polls > process.preempted.len() + 1 {
            let Some(local) = process.preempted.iter().position(|(_, across_events)| !across_events) else {
                // The timer is learnt again when the task resumes, which is before the clock jumps.
                process.timer = process.timer.filter(|timer| *timer > self.now);
                return true;
            };
            process.preempted.remove(local);
            self.turns.futile_polls = 0;
        }
        if self.turns.polls >= MAX_POLLS {
            process.timer = Some(self.now + 1);
            return true;
        }
        self.turns.is_idle
    }

    pub(crate) fn main_returns(&mut self, host: HostId) {
        if self.alive().is_ok() {
            let is_client = self.hosts[host].is_client();
            self.hosts[host].has_finished = is_client;
            self.journal.note(|| if is_client { "finishes" } else { "its main task returns" }.to_owned());
        }
    }
}
