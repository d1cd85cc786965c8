//! The ids of the hosts' processes. Each start gets a new one.

use super::Kernel;
use crate::simulation::run::HostId;

/// The parent of all hosts. Linux has no ids above 2²², so even a call that escapes finds no real process
/// there.
pub(crate) const SUPERVISOR_ID: i32 = 5_000_000;

impl Kernel {
    /// Follows each start of `host`.
    pub(super) fn assign_process_id(&mut self, host: HostId) {
        let starts: u64 = self.hosts.iter().map(|host| host.starts).sum();
        let host = &mut self.hosts[host];
        if !std::mem::take(&mut host.keeps_process_id) {
            host.process_id = SUPERVISOR_ID + starts as i32;
        }
    }

    /// `None` in the test's own closures, which belong to the real process.
    pub(crate) fn process_id(&self) -> Option<i32> {
        self.threads.current().host.map(|host| self.hosts[host].process_id)
    }

    pub(crate) fn host_name(&self) -> Option<&str> {
        self.threads.current().host.map(|host| self.hosts[host].name.as_str())
    }

    /// Hosts see each other's processes, since they may share a folder with its lock file.
    pub(crate) fn has_process(&self, id: i32) -> bool {
        let is_outside = [1, SUPERVISOR_ID, std::process::id().cast_signed()].contains(&id);
        is_outside || self.hosts.iter().any(|host| host.is_up() && host.process_id == id)
    }
}
