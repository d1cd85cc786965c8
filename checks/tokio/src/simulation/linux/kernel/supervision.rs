//! Finds the servers that do not come back after a restart, although no client may notice.
//!
//! A server that has exited with an error is on *probation*. The run goes on, even without clients, until the server
//! has stayed up for twice as long as any of its failed processes, and a second more. If it is still exiting a
//! `time_limit` after the last client and the last fault, the run fails. A fault that a client leaves in force may be
//! the cause of the exits, so it ends the probation.

use super::Kernel;
use super::events::MAX_EXITS;
use super::host::{Death, Host, Status};
use super::threads::Job;
use crate::simulation::run::{FOREVER, Failure, HostId, Millis};

const GRACE: Millis = 1_000;

impl Kernel {
    /// Whether `host` restarts if it now exits with an error.
    pub(super) fn is_supervised(&self, host: HostId) -> bool {
        self.awaits_clients() || self.hosts[host].starts > 1 && !self.has_lasting_fault()
    }

    /// Whether a client has cut a link or stopped a server, and has not undone that.
    fn has_lasting_fault(&self) -> bool {
        let is_stopped = |host: &Host| {
            matches!(host.status, Status::Down(death) if death != Death::Exit) && host.restart.is_none()
        };
        !self.agenda.severed.is_empty() || self.hosts.iter().any(is_stopped)
    }

    /// Whether some server is still on probation at `time`, unless it exits again.
    pub(super) fn has_probation_at(&self, time: Millis) -> bool {
        let end = |host: &Host| match host.status {
            Status::Up => Some(host.started_at + 2 * host.longest_failure + GRACE),
            _ => host.restart.map(|_| FOREVER),
        };
        let ends = self.hosts.iter().filter(|host| !host.exits.is_empty()).filter_map(end);
        ends.max().is_some_and(|end| time <= end) && !self.has_lasting_fault()
    }

    /// The process of `host` ends by `call`, and asks for a restart.
    pub(super) fn count_exit(&mut self, id: HostId, call: String) {
        let host = &mut self.hosts[id];
        host.longest_failure = host.longest_failure.max(self.now - host.started_at);
        host.exits.push(call);

        let calm_since = self.agenda.calm_since.max(self.agenda.awaited_until);
        let is_hopeless = self.now > calm_since + self.settings.time_limit || host.exits.len() >= MAX_EXITS;
        if is_hopeless && !self.awaits_clients() {
            let text = format!("{} never stays up{}", self.caller(), self.repeated_exits());
            self.journal.fail(Failure::Unfinished(text));
        }
    }

    /// Notes which servers run at the end, and which have ended after a crash.
    pub(super) fn list_lapsed_servers(&mut self) {
        for (id, host) in self.hosts.iter().enumerate().filter(|(_, host)| !host.is_client()) {
            if self.has_ended_for_good(id) {
                self.journal.run.lapsed_servers.extend(host.was_crashed.then(|| host.name.clone()));
            } else if host.is_up() && self.journal.is_default {
                self.journal.run.running_servers.insert(host.name.clone());
            }
        }
    }

    /// An async server has ended with its last task and thread.
    fn has_ended_for_good(&self, id: HostId) -> bool {
        let host = &self.hosts[id];
        let has_thread = || {
            self.living_threads()
                .any(|thread| thread.host == Some(id) && thread.job == Job::Spawned && !thread.has_ended())
        };
        host.has_exited_for_good()
            || host.is_up() && !host.is_blocking && host.process.task_count == 0 && !has_thread()
    }
}
