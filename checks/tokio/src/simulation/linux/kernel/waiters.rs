//! Says where threads wait, and names everyone who does when a run does not finish: clients, tasks and threads.
//!
//! After a deadlock, the last step lists where each thread waits and was spawned, and counts the live tasks. With
//! `--cfg tokio_unstable`, it shows where each task was spawned.

use super::Kernel;
use super::host::Host;
use super::threads::{Blocker, State, ThreadId, stack_if};
use crate::simulation::run::{Millis, plural};
use quorate::logs::caller;
use std::backtrace::Backtrace;
use std::sync::Arc;

impl Kernel {
    /// The clients that have not finished.
    pub(super) fn waiting_clients(&self) -> Vec<&str> {
        self.hosts.iter().filter(|host| host.is_awaited()).map(|host| host.name.as_str()).collect()
    }

    /// Logs a line for each live task and each waiting thread. A deadlock lies among them, and seldom in a client.
    pub(super) fn log_waiters(&self) {
        if !self.journal.logs.is_captured() {
            return;
        }

        for host in self.hosts.iter().filter(|host| host.is_up() && !host.has_finished) {
            self.log_tasks(host);
        }

        // A wait for a lock is more often the cause than a wait for another thread's end.
        let threads = &self.threads.all;
        let mut alive = Vec::from_iter((0..threads.len()).filter(|id| !threads[*id].is_dead));
        alive.sort_by_key(|id| threads[*id].futex().is_none());
        for id in alive {
            self.log_thread(id);
        }
    }

    fn log_tasks(&self, host: &Host) {
        let process = &host.process;
        if !cfg!(tokio_unstable) && process.task_count > 1 {
            let tasks = plural(process.task_count, "live task");
            let text =
                format!("{} has {tasks}; `--cfg tokio_unstable` shows where each was spawned", host.name);
            self.journal.logs.note("waiting", text, None);
        }

        // A server may have a task for each connection.
        let mut places = Vec::new();
        for (_, place) in process.tasks.iter().filter(|(id, _)| Some(*id) != process.main) {
            match places.iter_mut().find(|(known, _)| known == place) {
                Some((_, count)) => *count += 1,
                None => places.push((*place, 1)),
            }
        }
        for (place, count) in places {
            let text = format!("{} has {} spawned here", host.name, plural(count, "live task"));
            self.journal.logs.note("waiting", text, Some(place));
        }
    }

    fn log_thread(&self, id: ThreadId) {
        let thread = &self.threads.all[id];
        let State::Waiting(blocker) = &thread.state else { return };
        let stack = thread.wait_stack.as_ref();
        if thread.is_idle && thread.futex().is_some() || stack.is_some_and(|stack| is_idle_worker(stack)) {
            return;
        }

        let name = self.thread_name(id);
        let cause = self.cause_of_wait(blocker);
        let origin = thread.origin.as_deref().and_then(caller).map(|place| format!(", spawned in {place},"));
        let place = stack.and_then(|stack| caller(stack)).map(|place| format!(" in {place}"));
        let text =
            format!("{name}{} waits for {cause}{}", origin.unwrap_or_default(), place.unwrap_or_default());
        self.journal.logs.note("waiting", text, None);

        if let Some(stack) = stack {
            self.journal.logs.call("blocked", format!("{name}, waiting for {cause}"), Arc::clone(stack));
        }
    }

    /// Records where the running thread begins to wait, if the run is logged.
    pub(super) fn log_wait(&mut self, blocker: &Blocker, until: Option<Millis>) {
        // A run that never ends may have a million sleeps after its last recorded step.
        let is_wanted = (self.journal.has_labels() || until.is_none()) && self.current.is_some();
        let stack = stack_if(is_wanted && self.journal.logs.is_captured());

        if let Some(stack) = stack.clone().filter(|_| self.journal.has_labels()) {
            self.journal.logs.call("waits", format!("for {}", self.cause_of_wait(blocker)), stack);
        }
        self.threads.current_mut().wait_stack = stack;
    }

    fn cause_of_wait(&self, blocker: &Blocker) -> String {
        match blocker {
            Blocker::Futex(futex) if futex.is_static => {
                "a lock in a static (which an earlier run may have left locked)".to_owned()
            }
            Blocker::Futex(_) => "a lock or a channel".to_owned(),
            Blocker::Join(other) => format!("the end of {}", self.thread_name(*other)),
            Blocker::Io(_) => "input or output".to_owned(),
            Blocker::FileLock(_) => "the lock of a file".to_owned(),
            Blocker::Time => "the end of a sleep".to_owned(),
        }
    }
}

/// Whether the stack is that of a worker of the program's own runtime, which waits for a task.
fn is_idle_worker(stack: &Backtrace) -> bool {
    let text = stack.to_string();
    text.contains("::multi_thread::park::") || text.contains("::multi_thread::worker::Context>::park")
}
