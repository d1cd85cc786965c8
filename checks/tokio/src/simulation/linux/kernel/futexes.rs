//! The waits and wakes behind Rust's locks, channels and parkers.

use super::Kernel;
use super::net::Errno;
use super::threads::{Blocker, Futex, Job, State, Thread, ThreadId};
use crate::simulation::features::{StoppedThread, has_fresh_statics};
use crate::simulation::run::{FOREVER, Millis};

impl Kernel {
    /// The repetition of the call reports how the wait has ended.
    pub(crate) fn wait_on_futex(&mut self, futex: Futex, until: Option<Millis>) -> Result<(), Errno> {
        let thread = self.threads.current_mut();
        if thread.call.has_waited {
            return if thread.has_timed_out { Err(libc::ETIMEDOUT) } else { Ok(()) };
        }

        // The simulation's pools keep their threads for this long, so only an idle one has such a timeout.
        thread.is_idle = thread.job == Job::Pool && until >= Some(FOREVER);
        let until = until.filter(|_| !thread.is_idle);
        if self.is_past(until) {
            return self.spin().and(Err(libc::ETIMEDOUT));
        }
        Err(self.wait(Blocker::Futex(futex), until))
    }

    /// Wakes up to `max` threads, and returns their number. As on Linux, those go first that have waited longest. A
    /// dead thread takes no wake from a living one.
    pub(crate) fn wake_futex(&mut self, address: usize, max: usize) -> usize {
        let waits_here = |id: &ThreadId| {
            let thread = &self.threads.all[*id];
            let is_sibling = || thread.owner == self.threads.current().owner;
            thread
                .futex()
                .is_some_and(|futex| futex.address == address && (!futex.is_swapped || is_sibling()))
        };
        let waiters = Vec::from_iter((0..self.threads.all.len()).filter(waits_here));

        let mut chosen = Vec::from_iter(waiters.iter().copied().filter(|id| !self.threads.all[*id].is_dead));
        chosen.sort_by_key(|id| self.threads.all[*id].ticket);
        if max == 1
            && let Some(other) = self.wake_point(&chosen)
        {
            chosen = vec![other];
        }
        chosen.truncate(max);

        for id in waiters {
            let thread = &mut self.threads.all[id];
            if let State::Waiting(Blocker::Futex(futex)) = &mut thread.state {
                futex.was_passed = true;
            }
            if thread.is_dead || chosen.contains(&id) {
                self.threads.make_ready(id, self.now, true);
            }
        }
        self.threads.current_mut().has_answered |= !chosen.is_empty();
        chosen.len()
    }

    /// Whether the run has no thread besides those of the simulation itself. Then a thread that blocks on a lock
    /// or a channel may wait for one outside.
    pub(crate) fn is_alone(&self) -> bool {
        let is_idle = |state: &State| matches!(state, State::Running | State::Resting | State::Ended);
        self.alive().is_ok()
            && matches!(self.threads.current().job, Job::Main | Job::Runtime)
            && self.threads.all.iter().all(|thread| is_idle(&thread.state))
            && self.hosts.iter().all(|host| !host.is_blocking)
    }

    /// The spawned threads that have not ended, and that a static may outlive, each with the futex on which
    /// it waits.
    pub(crate) fn stopped_threads(&self) -> Vec<(StoppedThread, Option<Futex>)> {
        let is_stopped = |thread: &Thread| {
            let keeps_statics = thread.owner.is_none() || !has_fresh_statics();
            thread.job == Job::Spawned && !thread.has_ended() && keeps_statics
        };
        let mut stopped = Vec::new();
        for (id, thread) in self.threads.all.iter().enumerate() {
            if is_stopped(thread) {
                let name = self.thread_name(id);
                let origin = thread.origin.clone();
                let futex = thread.futex().or(thread.stopped_at);

                // Which thread of a pool gets a job is arbitrary. Without their stacks, only the step tells siblings.
                let is_sibling =
                    |other: &&Thread| origin.is_none() && is_stopped(other) && other.birth == thread.birth;
                let has_answered = thread.has_answered
                    || self.threads.all.iter().filter(is_sibling).any(|other| other.has_answered);
                stopped.push((StoppedThread { name, origin, has_answered }, futex));
            }
        }
        stopped
    }
}
