//! The ids of the hosts' processes. Each start gets a new one.

use super::Kernel;
use crate::simulation::run::HostId;
use std::path::PathBuf;

/// The parent of all hosts. Linux has no ids above 2²², so even a call that escapes finds no real process
/// there.
pub(crate) const SUPERVISOR_ID: i32 = 5_000_000;

/// No run has enough starts to reach this id.
const PID_MAX: i32 = 1 << 23;

impl Kernel {
    /// Follows each start of `host`.
    pub(super) fn assign_process_id(&mut self, host: HostId) {
        let starts: u64 = self.hosts.iter().map(|host| host.starts).sum();
        let host = &mut self.hosts[host];
        if !std::mem::take(&mut host.keeps_process_id) {
            host.process_id = SUPERVISOR_ID + starts as i32;
        }
    }

    /// The host of the running thread.
    pub(crate) fn calling_process(&self) -> Option<HostId> {
        self.threads.current().host
    }

    /// `None` in the test's own closures, which belong to the real process.
    pub(crate) fn process_id(&self) -> Option<i32> {
        self.threads.current().host.map(|host| self.hosts[host].process_id)
    }

    pub(crate) fn host_name(&self) -> Option<&str> {
        self.threads.current().host.map(|host| self.hosts[host].name.as_str())
    }

    /// A file that stands for `name` in `/proc/sys/kernel`, if the real one contradicts what the host knows.
    pub(crate) fn system_setting(&mut self, name: &[u8]) -> Option<PathBuf> {
        let value = match name {
            b"pid_max" => PID_MAX.to_string(),
            b"hostname" => self.host_name()?.to_owned(),
            _ => return None,
        };
        Some(self.on_disks(|disks| disks.file_with(&format!("{value}\n"))))
    }

    /// Hosts see each other's processes, since they may share a folder with its lock file.
    pub(crate) fn has_process(&self, id: i32) -> bool {
        let is_outside = [1, SUPERVISOR_ID, std::process::id().cast_signed()].contains(&id);
        is_outside || self.hosts.iter().any(|host| host.is_up() && host.process_id == id)
    }
}
