//! Logs the calls of a counterexample with their stacks, and with the stack of the code that has caused them.
//!
//! `tokio::fs` works in blocking jobs, and hyper sends from tasks of its own, so no function of the program
//! is on those stacks. A send therefore falls back on the opening of its socket, and a job on its spawn.
//!
//! tokio has no hook for such a spawn, and any thread of the pool may take the job. But the spawn draws the
//! job's task id, and then starts or wakes a thread. So each such call draws an id too: the first one above a
//! job's is that of its spawn.
//!
//! A counterexample names the functions that make each change of a file, each send and each blocking wait. A blocking
//! job shows the function that has spawned it, unless it had to queue for a full pool. A send from a library's own task
//! shows where your code has opened or accepted the socket.

use super::Kernel;
use super::net::SocketId;
use crate::simulation::run::{Owner, plural};
use quorate::logs::Origin;
use std::backtrace::Backtrace;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::runtime::{Builder, Handle};

pub(super) struct Origins {
    /// A runtime that has shut down. Spawning there draws an id, and has no other effect.
    ids: Handle,
    /// By their task ids. The end of a turn is `None`.
    marks: BTreeMap<Owner, BTreeMap<u64, Option<Mark>>>,
    sockets: BTreeMap<SocketId, Arc<Backtrace>>,
}

/// A call that may be a part of a spawn.
struct Mark {
    stack: Arc<Backtrace>,
    /// Whether an earlier spawn of this turn may have made no call, because an idle thread had just timed
    /// out.
    may_follow_silent_spawn: bool,
}

impl Origins {
    pub(super) fn new() -> Origins {
        let runtime = Builder::new_current_thread().build().expect("expected a runtime without I/O to build");
        let ids = runtime.handle().clone();
        runtime.shutdown_background();
        Origins { ids, marks: BTreeMap::new(), sockets: BTreeMap::new() }
    }
}

fn number(id: tokio::task::Id) -> Option<u64> {
    id.to_string().parse().ok()
}

fn stack() -> Arc<Backtrace> {
    Arc::new(Backtrace::force_capture())
}

impl Kernel {
    fn logs_calls(&self) -> bool {
        self.origins.is_some() && self.journal.has_labels() && self.current.is_some() && self.alive().is_ok()
    }

    fn mark(&mut self, describe: fn(&Kernel) -> Option<Mark>) -> Option<()> {
        let id = number(self.origins.as_ref().filter(|_| self.logs_calls())?.ids.spawn(async {}).id())?;
        let mark = describe(self);
        self.origins.as_mut()?.marks.entry(self.threads.current().owner).or_default().insert(id, mark);
        Some(())
    }

    /// The running thread starts a thread, wakes one, or waits for a lock.
    pub(crate) fn mark_possible_spawn(&mut self) {
        self.mark(|kernel| {
            let mut siblings =
                kernel.threads.all.iter().filter(|thread| thread.owner == kernel.threads.current().owner);
            let may_follow_silent_spawn = siblings.any(|thread| thread.is_ready() && thread.has_timed_out);
            Some(Mark { stack: stack(), may_follow_silent_spawn })
        });
    }

    /// A full pool queues a job without a call. This keeps a later spawn from being taken for that job's.
    pub(crate) fn mark_end_of_turn(&mut self) {
        self.mark(|_| None);
    }

    /// The stack that has spawned the running task, provided that this is a blocking job.
    fn origin_of_job(&self) -> Option<Origin> {
        let job = number(tokio::task::try_id()?)?;
        let (id, mark) =
            self.origins.as_ref()?.marks.get(&self.threads.current().owner)?.range(job..).next()?;
        // Other tests draw ids too, so a gap alone means nothing.
        let mark = mark.as_ref().filter(|mark| *id == job + 1 || !mark.may_follow_silent_spawn)?;
        Some(Origin::Job(Arc::clone(&mark.stack)))
    }

    /// Adds the current call to the effects of the step, if the run is logged.
    pub(super) fn log_file_call(&self, verb: &'static str, text: impl FnOnce() -> String) {
        if self.logs_calls() {
            self.journal.logs.call_from(verb, text(), stack(), self.origin_of_job());
        }
    }

    /// The running thread has created or accepted this socket.
    pub(super) fn record_socket_origin(&mut self, socket: SocketId) {
        if self.logs_calls()
            && let Some(origins) = &mut self.origins
        {
            origins.sockets.insert(socket, stack());
        }
    }

    pub(super) fn log_send(&self, socket: SocketId, length: usize) {
        let Some(origins) = self.origins.as_ref().filter(|_| self.logs_calls()) else { return };
        let origin = origins.sockets.get(&socket).cloned().map(Origin::Socket);
        self.journal.logs.call_from("sends", plural(length, "byte"), stack(), origin);
    }
}
