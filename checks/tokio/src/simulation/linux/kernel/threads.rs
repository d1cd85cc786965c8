//! The threads of a run, and what they wait for. One runs at a time, and its next turn is an event like any other.
//!
//! By default, packets arrive first, and then the ready threads run in the order in which they became ready. Each of
//! these is a deviation:
//!
//! * Another ready thread goes first.
//! * A thread that has just been started or woken by another is delayed, for up to `max_delay`.
//! * A thread waits for all other events just before it changes a file, or just after it starts or wakes a thread.
//! * A thread waits likewise before it reads or seeks in a file that it has just used. This is tried only if another
//!   thread of the host then changes that file, or moves the position of the same open file.
//! * `notify_one` or an unlock wakes another thread than the one that has waited longest.

use super::Kernel;
use super::delay::Delay;
use super::net::Errno;
use super::objects::Object;
use crate::history::hash;
use crate::simulation::linux::baton::Baton;
use crate::simulation::millis;
use crate::simulation::run::{HostId, Millis, Owner, Wait};
use std::backtrace::Backtrace;
use std::sync::Arc;
use std::time::Duration;

pub(crate) type ThreadId = usize;

/// The thread that calls the test's own closures.
pub(crate) const TEST: ThreadId = 0;

/// Not an error: the thread gives up its turn, and then repeats the call.
pub(crate) const WAIT: Errno = -1;

/// Not an error: the caller's process or run has ended, so the call never returns.
pub(crate) const DEAD: Errno = -2;

/// A thread that makes this many calls without waiting continues a millisecond later, so that a loop which polls
/// does not stop the world.
const MAX_SPINS: u32 = 1_024;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Job {
    /// The test's thread, or a host's blocking `main`.
    Main,
    /// It polls the tasks of the runtime that the simulation has built for a host.
    Runtime,
    /// It belongs to the blocking pool of that runtime.
    Pool,
    Spawned,
}

/// A word in memory, and the value that it has while a thread waits on it.
#[derive(Clone, Copy)]
pub(crate) struct Futex {
    pub(crate) address: usize,
    pub(crate) value: u32,
    /// Whether the word is in a static that all processes share, or in one of which each has a copy.
    pub(crate) is_static: bool,
    pub(crate) is_swapped: bool,
    /// Whether a wake has passed this waiter by, after which any value is legitimate.
    pub(crate) was_passed: bool,
}

pub(crate) enum Blocker {
    Futex(Futex),
    Join(ThreadId),
    /// Any of these objects, each with the wanted bits of `poll`.
    Io(Vec<(Object, u32)>),
    /// The function says whether the lock is free.
    FileLock(Box<dyn Fn() -> bool + Send>),
    Time,
}

pub(super) enum State {
    Running,
    Ready(Delay),
    Waiting(Blocker),
    /// It waits for orders: a runtime between two steps, or the test during the steps.
    Resting,
    /// It never runs again.
    Stopped,
    Ended,
}

pub(crate) struct Thread {
    pub(crate) baton: Arc<Baton>,
    /// Its `pthread_t`.
    pub(crate) handle: u64,
    /// Its id in the real system.
    pub(crate) system_id: i32,
    pub(crate) seed: u64,
    pub(crate) job: Job,
    /// The process that it belongs to.
    pub(crate) owner: Owner,
    pub(crate) has_timed_out: bool,
    /// Whether its current call comes from C code that holds a static mutex.
    pub(crate) holds_static_lock: bool,
    /// `None` for the test's thread, and those that it starts.
    pub(super) host: Option<HostId>,
    /// Counts the threads of its process.
    pub(super) number: usize,
    pub(super) state: State,
    pub(super) until: Option<Millis>,
    /// Ready threads run in this order, and waiting ones are woken in it.
    pub(super) ticket: u64,
    /// Whether it is ready because of work that may be slow. To delay a timer or a reply would be a pause.
    pub(super) may_be_slow: bool,
    /// Whether its process has ended.
    pub(super) is_dead: bool,
    /// Whether it only runs destructors, to free memory.
    pub(super) is_cleaning: bool,
    /// Whether it belongs to a pool, and its latest wait on a futex is for a job.
    pub(super) is_idle: bool,
    /// Whether it has woken another thread or sent a packet.
    pub(super) has_answered: bool,
    pub(super) call: Call,
    /// The futex on which it was waiting when it was stopped.
    pub(super) stopped_at: Option<Futex>,
    /// The stack of the call that has spawned it, in a default run and in one that is logged.
    pub(super) origin: Option<Arc<Backtrace>>,
    /// The step in which it was spawned. A pool starts its threads together.
    pub(super) birth: u64,
    /// The stack of its latest wait, if the run is logged.
    pub(super) wait_stack: Option<Arc<Backtrace>>,
}

/// The call that a thread is in.
#[derive(Clone, Copy, Default)]
pub(super) struct Call {
    /// The reading of `Instant` at its start.
    pub(super) began: Duration,
    pub(super) has_waited: bool,
}

pub(crate) struct Threads {
    pub(crate) all: Vec<Thread>,
    pub(crate) running: ThreadId,
    /// What the next new thread is for.
    pub(crate) next_job: Job,
    pub(super) spins: u32,
    /// Whether a crash has stopped a thread while it was at work, so that it may hold a lock.
    pub(super) has_interrupted: bool,
    tickets: u64,
}

/// Without optimisation, `bool::then` would add a frame that passes for one of the program.
pub(super) fn stack_if(is_wanted: bool) -> Option<Arc<Backtrace>> {
    if is_wanted { Some(Arc::new(Backtrace::force_capture())) } else { None }
}

impl Thread {
    fn new(host: Option<HostId>, job: Job, number: usize, seed: u64) -> Thread {
        Thread {
            baton: Arc::default(),
            handle: 0,
            system_id: 0,
            seed,
            job,
            owner: None,
            has_timed_out: false,
            holds_static_lock: false,
            host,
            number,
            state: State::Running,
            until: None,
            ticket: 0,
            may_be_slow: false,
            is_dead: false,
            is_cleaning: false,
            is_idle: false,
            has_answered: false,
            call: Call::default(),
            stopped_at: None,
            origin: None,
            birth: 0,
            wait_stack: None,
        }
    }

    pub(crate) fn has_ended(&self) -> bool {
        matches!(self.state, State::Ended)
    }

    pub(super) fn is_ready(&self) -> bool {
        matches!(self.state, State::Ready(_))
    }

    pub(super) fn is_resting(&self) -> bool {
        matches!(self.state, State::Resting)
    }

    pub(crate) fn futex(&self) -> Option<Futex> {
        match self.state {
            State::Waiting(Blocker::Futex(futex)) => Some(futex),
            _ => None,
        }
    }
}

impl Threads {
    pub(super) fn new(seed: u64) -> Threads {
        let all = vec![Thread::new(None, Job::Main, 0, seed)];
        Threads { all, running: TEST, next_job: Job::Spawned, spins: 0, has_interrupted: false, tickets: 0 }
    }

    pub(crate) fn current(&self) -> &Thread {
        &self.all[self.running]
    }

    pub(crate) fn current_mut(&mut self) -> &mut Thread {
        &mut self.all[self.running]
    }

    pub(super) fn make_ready(&mut self, id: ThreadId, now: Millis, may_be_slow: bool) {
        self.tickets += 1;
        let thread = &mut self.all[id];
        thread.state = State::Ready(Delay::due_at(now));
        thread.until = None;
        thread.ticket = self.tickets;
        thread.may_be_slow = may_be_slow;
    }
}

impl Kernel {
    pub(crate) fn add_thread(&mut self) -> ThreadId {
        let job = std::mem::replace(&mut self.threads.next_job, Job::Spawned);
        let id = self.threads.all.len();
        let is_first = matches!(job, Job::Main | Job::Runtime);
        let host = if is_first { self.current } else { self.threads.current().host };

        let mut number = id;
        if let Some(host) = host.filter(|_| !self.threads.current().is_dead) {
            let process = &mut self.hosts[host].process;
            number = process.threads_started;
            process.threads_started += 1;
            process.runtime = process.runtime.or((job == Job::Runtime).then_some(id));
        }

        let seed = hash(&(self.settings.seed, host.map(|host| (host, self.hosts[host].starts)), number));
        let is_dead = self.threads.current().is_dead;
        let has_origin = job == Job::Spawned && (self.journal.is_default || self.journal.logs.is_captured());
        let origin = stack_if(has_origin);
        let birth = self.journal.run.length;
        let owner = if is_first {
            host.map(|host| (host, self.hosts[host].starts))
        } else {
            self.threads.current().owner
        };
        self.threads.all.push(Thread {
            owner,
            is_dead,
            origin,
            birth,
            ..Thread::new(host, job, number, seed)
        });
        self.threads.make_ready(id, self.now, true);
        if is_first {
            self.agenda.sequel = Some(id);
        } else if job == Job::Spawned && !is_dead {
            self.journal.note(|| format!("starts thread {number}"));
        }
        id
    }

    /// The system has refused to start the thread.
    pub(crate) fn withdraw_thread(&mut self, id: ThreadId, code: Errno) {
        self.threads.all[id].state = State::Ended;
        self.agenda.sequel = None;
        self.stop_check(
            &format!("cannot start a thread ({})", std::io::Error::from_raw_os_error(code)),
            "each simulated thread is a real one, so raise the limits of `ulimit -u` and `ulimit -v`",
        );
    }

    pub(crate) fn end_thread(&mut self) {
        self.collect_panic();
        self.threads.current_mut().state = State::Ended;
    }

    /// The running thread is in a call that never returns.
    pub(crate) fn stop_thread(&mut self) {
        self.threads.current_mut().state = State::Stopped;
    }

    pub(crate) fn rest(&mut self) {
        self.threads.current_mut().state = State::Resting;
    }

    pub(crate) fn begin_call(&mut self, holds_static_lock: bool) {
        let began = self.uptime();
        let thread = self.threads.current_mut();
        thread.holds_static_lock = holds_static_lock;
        thread.call = Call { began, has_waited: false };
        thread.has_timed_out = false;
    }

    /// The time at which the current call times out.
    pub(crate) fn deadline(&self, timeout: Millis) -> Millis {
        // After a spin, a call begins within a millisecond. It must neither time out early, nor wait unless it is asked to.
        let began = self.threads.current().call.began;
        if timeout == 0 { began.as_millis() as Millis } else { millis(began) + timeout }
    }

    pub(crate) fn is_past(&self, deadline: Option<Millis>) -> bool {
        deadline.is_some_and(|deadline| deadline <= self.now)
    }

    /// Makes the running thread wait. The caller must then give up its turn.
    pub(crate) fn wait(&mut self, blocker: Blocker, until: Option<Millis>) -> Errno {
        // A thread that is stopped while it unwinds gets this far, and must never be woken.
        if matches!(self.threads.current().state, State::Stopped) {
            return DEAD;
        }
        self.log_wait(&blocker, until);

        self.threads.tickets += 1;
        let ticket = self.threads.tickets;
        let thread = self.threads.current_mut();
        thread.state = State::Waiting(blocker);
        thread.ticket = ticket;
        thread.until = until;
        thread.has_timed_out = false;
        thread.call.has_waited = true;
        WAIT
    }

    /// Makes the running thread wait for all other events.
    pub(super) fn step_aside(&mut self) -> Errno {
        self.threads.make_ready(self.threads.running, self.now, true);
        if let State::Ready(delay) = &mut self.threads.current_mut().state {
            delay.extend(Wait::Quiet, 0);
        }
        WAIT
    }

    /// Counts a call that a loop could repeat forever.
    pub(crate) fn spin(&mut self) -> Result<(), Errno> {
        self.threads.spins += 1;
        if self.threads.spins < MAX_SPINS {
            return Ok(());
        }
        Err(self.wait(Blocker::Time, Some(self.now + 1)))
    }

    pub(crate) fn sleep_until(&mut self, time: Millis) -> Result<(), Errno> {
        self.alive()?;
        if time > self.now { Err(self.wait(Blocker::Time, Some(time))) } else { self.spin() }
    }

    pub(crate) fn join(&mut self, handle: u64) -> Result<(), Errno> {
        match self.threads.all.iter().position(|thread| thread.handle == handle && !thread.has_ended()) {
            Some(id) => Err(self.wait(Blocker::Join(id), None)),
            None => Ok(()),
        }
    }

    /// Readies the threads whose wait is over.
    pub(super) fn wake_threads(&mut self) {
        for id in 0..self.threads.all.len() {
            let thread = &self.threads.all[id];
            let State::Waiting(blocker) = &thread.state else { continue };
            let is_released = match blocker {
                Blocker::Join(other) => self.threads.all[*other].has_ended(),
                Blocker::Io(objects) if !thread.is_dead => {
                    objects.iter().any(|(object, wanted)| self.readiness(*object) & wanted != 0)
                }
                Blocker::FileLock(is_free) if !thread.is_dead => is_free(),
                _ => false,
            };

            if is_released || !thread.is_dead && self.is_past(thread.until) {
                self.threads.all[id].has_timed_out = !is_released;
                self.threads.make_ready(id, self.now, false);
            }
        }
    }

    /// Whether the caller runs only destructors, whose calls succeed without an effect once it is dead. Stopping
    /// it would leak what it is about to free.
    pub(crate) fn may_pretend(&self) -> bool {
        self.threads.running == TEST || self.threads.current().is_cleaning || std::thread::panicking()
    }
}
