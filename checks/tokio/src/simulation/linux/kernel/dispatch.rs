//! Decides which thread runs next, whenever one gives up its turn.

use super::Kernel;
use super::events::Work;
use super::threads::{Job, State, TEST, Thread, ThreadId};
use crate::simulation::run::{HostId, Millis};

/// Outside the steps, threads get this many turns before the test continues. It bounds those that never idle.
const MAX_TURNS: u32 = 100_000;

#[derive(Default)]
pub(super) struct Dispatch {
    is_stepping: bool,
    is_in_step: bool,
    /// The host whose first thread the test's thread must start.
    to_start: Option<HostId>,
    /// When the steps ended, and the turns since the test last ran.
    ended_at: Millis,
    turns: u32,
}

impl Kernel {
    pub(super) fn begin_steps(&mut self) {
        self.dispatch.is_stepping = true;
    }

    /// What the test's thread was woken for; `None` if the steps are over.
    pub(crate) fn host_to_start(&mut self) -> Option<HostId> {
        let host = self.dispatch.to_start.take()?;
        self.threads.next_job = if self.hosts[host].is_blocking { Job::Main } else { Job::Runtime };
        Some(host)
    }

    /// Takes steps until a thread must run. Returns `None` if none ever will.
    pub(crate) fn next_thread(&mut self) -> Option<ThreadId> {
        self.collect_panic();
        self.wake_busy_runtimes();
        let next = if self.dispatch.is_stepping { self.next_in_steps() } else { self.next_outside_steps()? };

        self.threads.running = next;
        self.threads.spins = 0;
        self.sharing.used.clear();
        self.threads.all[next].state = State::Running;
        Some(next)
    }

    fn next_in_steps(&mut self) -> ThreadId {
        if let Some(thread) = self.agenda.sequel.take().or_else(|| self.runtime_after_job()) {
            return thread;
        }
        loop {
            if std::mem::replace(&mut self.dispatch.is_in_step, true) {
                self.end_step();
            }
            match self.begin_step() {
                Some(Work::Nothing) => {}
                Some(Work::Run(thread)) => return thread,
                Some(Work::Start(host)) => {
                    self.dispatch.to_start = Some(host);
                    return TEST;
                }
                None => {
                    self.dispatch = Dispatch { ended_at: self.now, ..Dispatch::default() };
                    return TEST;
                }
            }
        }
    }

    /// The tasks that a blocking job has woken run in the job's step.
    fn runtime_after_job(&self) -> Option<ThreadId> {
        let thread = self.threads.current();
        let host = thread.host.filter(|_| thread.job == Job::Pool && self.alive().is_ok())?;
        self.idle_runtime(host).filter(|_| self.hosts[host].process.is_woken && self.agenda.forced.is_none())
    }

    /// During the setup, the final assertions and the cleanup, other threads run only while the test waits.
    fn next_outside_steps(&mut self) -> Option<ThreadId> {
        loop {
            self.wake_threads();
            self.dispatch.turns += 1;
            let has_turns = self.dispatch.turns < MAX_TURNS;

            let threads = self.threads.all.iter().enumerate();
            let ready =
                threads.filter(|(_, thread)| thread.is_ready() && (self.has_ended || !thread.is_dead));
            let next = ready.min_by_key(|(id, thread)| (*id != TEST, thread.ticket)).map(|(id, _)| id);
            if let Some(next) = next.filter(|_| has_turns) {
                self.current = self.threads.all[next].host;
                return Some(next);
            }

            self.current = None;
            let test = &self.threads.all[TEST];
            let is_waiting = !matches!(test.state, State::Resting | State::Ended | State::Stopped);
            if is_waiting && has_turns && self.skip_to_timeout() {
                continue;
            }
            match self.threads.all[TEST].state {
                State::Resting => {
                    self.dispatch.turns = 0;
                    return Some(TEST);
                }
                State::Ended | State::Stopped => return None,
                _ if self.has_ended => return None,
                _ => {
                    self.stop_check("blocks forever outside the hosts", "do that work in a client");
                    return None;
                }
            }
        }
    }

    /// Lets time pass until a thread times out. Returns whether one does within the time limit.
    fn skip_to_timeout(&mut self) -> bool {
        let timeouts =
            self.threads.all.iter().filter(|thread| !thread.is_dead).filter_map(|thread| thread.until);
        let time = timeouts.min().filter(|time| *time <= self.dispatch.ended_at + self.settings.time_limit);
        time.inspect(|time| self.advance_to(*time)).is_some()
    }

    /// Stops the threads of a process where they are. Only a runtime between two polls can be freed.
    pub(super) fn stop_threads(&mut self, is_affected: impl Fn(&Thread) -> bool) {
        let mut frozen_hosts = Vec::new();
        for thread in self.threads.all.iter_mut().skip(1) {
            if thread.is_dead || thread.has_ended() || !is_affected(thread) {
                continue;
            }
            thread.is_dead = true;
            thread.is_cleaning = thread.is_resting();
            self.threads.has_interrupted |= thread.futex().is_none() && !thread.is_resting();

            // The host's closure may be called again, or dropped, so a call of it must never continue. Neither
            // may the later threads of that host, which can borrow from it.
            if matches!(thread.job, Job::Main | Job::Runtime) && !thread.is_resting() {
                frozen_hosts.push(thread.host);
            }
            if frozen_hosts.contains(&thread.host) {
                thread.stopped_at = thread.futex();
                thread.state = State::Stopped;
            }
        }
    }

    /// Ends all processes. The runtimes free their tasks when the test next rests, and idle threads follow them.
    pub(super) fn stop_all_threads(&mut self) {
        self.stop_threads(|_| true);
        for id in 1..self.threads.all.len() {
            if self.threads.all[id].is_resting() {
                self.threads.make_ready(id, self.now, false);
            }
        }
    }
}
