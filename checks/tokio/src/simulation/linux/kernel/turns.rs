//! Follows the runtime of the running host: its polls, and the moment when it would sleep.

use super::Kernel;
use super::net::Errno;
use super::threads::WAIT;
use crate::simulation::run::{HostId, Millis};
use crate::system;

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
    /// Whether the host had several tasks before one of those polls.
    has_several_tasks: bool,
}

/// Why the supervising future interrupts a runtime.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Interruption {
    /// It has just woken, and a new step begins.
    NewStep,
    /// It gives up its turn, although it has tasks to poll.
    Rest,
}

impl Kernel {
    /// The runtime has called `epoll_wait`, and would sleep for `timeout`, or forever if that is negative.
    ///
    /// It rests inside that call, because only a runtime that sleeps there must be woken through its `eventfd`.
    pub(super) fn turn(&mut self, host: HostId, timeout: i32) -> Result<(), Errno> {
        if !std::mem::take(&mut self.turns.is_parking) {
            self.turns.polls += 1;
            self.progress += 1;

            // Without tokio's unstable hooks, only this shows that one task was ready when another had been polled.
            self.turns.has_several_tasks |= self.hosts[host].process.task_count > 1;
            self.journal.run.has_rival_tasks |= self.turns.has_several_tasks && self.turns.polls > 1;
        }
        if timeout == 0 || self.alive().is_err() {
            return Ok(());
        }

        self.hosts[host].process.timer = Millis::try_from(timeout).ok().map(|timeout| self.now + timeout);
        self.threads.current_mut().call.has_waited = true;
        self.rest();
        Err(WAIT)
    }

    /// Ends a sleep without events, and with the clock as it was. So the tasks that other threads have woken run
    /// before those of due timers and sockets, as if they had come a moment earlier.
    pub(super) fn end_sleep(&mut self, host: HostId) {
        self.hosts[host].process.has_slept = true;
        system::set_uptime(self.threads.current().call.began);
    }

    /// Decides, after each call of `epoll_wait`, whether the runtime goes on polling.
    pub(crate) fn interruption(&mut self, host: HostId, task_count: usize) -> Option<Interruption> {
        self.collect_panic();
        if std::mem::take(&mut self.hosts[host].process.has_slept) {
            self.publish_time();
            return Some(Interruption::NewStep);
        }
        if self.alive().is_err() {
            return Some(Interruption::Rest);
        }

        let process = &mut self.hosts[host].process;
        process.is_woken = false;
        process.task_count = task_count;
        if self.turns.futile_polls > process.preempted.len() + 1 {
            let Some(local) = process.preempted.iter().position(|(_, across_events)| !across_events) else {
                // The timer is learnt again when the task resumes, which is before the clock jumps.
                process.timer = process.timer.filter(|timer| *timer > self.now);
                return Some(Interruption::Rest);
            };
            process.preempted.remove(local);
            self.turns.futile_polls = 0;
        }
        if self.turns.polls >= MAX_POLLS {
            process.timer = Some(self.now + 1);
            return Some(Interruption::Rest);
        }
        None
    }

    /// Notices the tasks that other threads have woken in a runtime that rests outside `epoll_wait`.
    pub(super) fn wake_busy_runtimes(&mut self) {
        for host in &mut self.hosts {
            let process = &mut host.process;
            if let Some((metrics, queued)) = &process.busy {
                process.is_woken |= metrics.global_queue_depth() > *queued;
            }
        }
    }

    pub(crate) fn main_returns(&mut self, host: HostId) {
        if self.alive().is_ok() {
            let is_client = self.hosts[host].is_client();
            self.hosts[host].has_finished = is_client;
            self.journal.note(|| if is_client { "finishes" } else { "its main task returns" }.to_owned());
        }
    }
}
