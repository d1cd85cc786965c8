//! Names everyone who waits when a run does not finish: the clients, and the live tasks and threads.

use super::Kernel;
use super::host::Host;
use super::threads::{Blocker, Job, State, Thread};
use crate::simulation::run::plural;
use std::backtrace::Backtrace;

/// The crates whose functions lie between a program's `spawn` and the simulation.
const INTERMEDIARIES: [&str; 6] =
    ["std::", "core::", "alloc::", "tokio::", "quorate_tokio::", "pthread_create"];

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
        for (id, thread) in self.threads.all.iter().enumerate().filter(|(_, thread)| !thread.is_dead) {
            let Some(cause) = self.cause_of_wait(thread) else { continue };
            let origin =
                thread.origin.as_ref().and_then(spawner).map(|place| format!(", spawned in {place},"));
            let text = format!("{}{} waits for {cause}", self.thread_name(id), origin.unwrap_or_default());
            self.journal.logs.note("waiting", text, None);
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

    fn cause_of_wait(&self, thread: &Thread) -> Option<String> {
        let State::Waiting(blocker) = &thread.state else { return None };
        Some(match blocker {
            // An idle thread of the pool waits for a job with a timeout.
            Blocker::Futex(_) if thread.job == Job::Pool && thread.until.is_some() => return None,
            Blocker::Futex(_) => "a lock or a channel".to_owned(),
            Blocker::Join(other) => format!("the end of {}", self.thread_name(*other)),
            Blocker::Io(_) => "input or output".to_owned(),
            Blocker::Time => "the end of a sleep".to_owned(),
        })
    }
}

/// The function that has spawned a thread, with its line if the program has debug information.
///
/// `thread::spawn` tells nobody its caller, and a backtrace offers its frames only as text.
fn spawner(backtrace: &Backtrace) -> Option<String> {
    let text = backtrace.to_string();
    let mut lines = text.lines().map(str::trim);
    let function = lines.by_ref().filter_map(function_in).find(|function| {
        !INTERMEDIARIES.iter().any(|prefix| function.trim_start_matches('<').starts_with(prefix))
    })?;

    let function = function.trim_end_matches("::{{closure}}");
    let place = lines.next().filter(|line| line.starts_with("at ")).map(|place| format!(" {place}"));
    (function != "<unknown>").then(|| format!("{function}{}", place.unwrap_or_default()))
}

/// The name in a line such as `3: app::serve`.
fn function_in(line: &str) -> Option<&str> {
    let (number, function) = line.split_once(": ")?;
    number.parse::<usize>().is_ok().then_some(function)
}
