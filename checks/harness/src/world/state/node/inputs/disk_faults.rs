//! The budgets of disks that forget.

use quorate_spec::words::plural;
use std::fmt;

/// The budgets of disks that forget: see [`Scope::disk_faults`](crate::world::Scope::disk_faults).
///
/// ```
/// use quorate::world::DiskFaults;
///
/// let faults = DiskFaults::new().truncations(1, 2).reverts(1);
/// assert_eq!(faults.to_string(), "1 crash with the loss of up to 2 synced writes, 1 restart from an earlier disk");
/// ```
///
/// Each budget is summed over all nodes, and is separate from that of crashes. A fault hits a running node whose role
/// may crash. Except for a clone, the node also loses its memory and its unsynced writes, and restarts as it does after any crash.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[must_use]
pub struct DiskFaults {
    pub(crate) truncations: u8,
    pub(crate) max_writes: u8,
    pub(crate) reverts: u8,
    pub(crate) clones: u8,
}

impl DiskFaults {
    /// No faults.
    pub fn new() -> Self {
        DiskFaults::default()
    }

    /// Up to `times` crashes also lose the newest synced writes: at least one, and at most `max_writes`.
    ///
    /// # Panics
    /// If `max_writes` is 0.
    #[track_caller]
    pub fn truncations(self, times: u8, max_writes: u8) -> Self {
        assert!(max_writes > 0, "a truncation must lose at least 1 write, got a maximum of 0");
        DiskFaults { truncations: times, max_writes, ..self }
    }

    /// Up to `times` disks are copied, between any two events. Up to `times` crashes replace the node's disk by one of
    /// its own copies that differs from it.
    pub fn reverts(self, times: u8) -> Self {
        DiskFaults { reverts: times, ..self }
    }

    /// Up to `times` second processes start, each from a copy of a running node's disk. The messages of that start are sent under the
    /// node's id. The clone receives nothing and takes no further step, and the node itself goes on undisturbed.
    pub fn clones(self, times: u8) -> Self {
        DiskFaults { clones: times, ..self }
    }

    pub(in crate::world) fn is_none(self) -> bool {
        !self.has_rollbacks() && self.clones == 0
    }

    /// Whether a fault crashes its node.
    pub(in crate::world) fn has_rollbacks(self) -> bool {
        self.truncations > 0 || self.reverts > 0
    }

    /// The number of writes that all truncations together can lose.
    pub(in crate::world) fn tail_length(self) -> usize {
        usize::from(self.truncations) * usize::from(self.max_writes)
    }
}

impl fmt::Display for DiskFaults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let writes = plural(self.max_writes, "synced write");
        let truncations = format!("{} with the loss of up to {writes}", plural(self.truncations, "crash"));
        let reverts = format!("{} from an earlier disk", plural(self.reverts, "restart"));
        let clones = format!("{} of a running node", plural(self.clones, "clone"));

        let all = [(self.truncations, truncations), (self.reverts, reverts), (self.clones, clones)];
        let parts: Vec<String> =
            all.into_iter().filter(|(times, _)| *times > 0).map(|(_, text)| text).collect();
        if parts.is_empty() { write!(f, "no disk faults") } else { write!(f, "{}", parts.join(", ")) }
    }
}
