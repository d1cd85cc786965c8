//! Decides whether a host's agent may send only its changes (an *update*), or must send its whole inventory.
//!
//! An update builds on records that the cluster has confirmed. One whose reply is lost may still be executed at any time, so the
//! next inventory asks for a *fence*, after which it is refused. A server of an earlier release ignores that request, and
//! takes no updates. So an agent sends none unless the reply to its inventory shows that the server takes them.
//!
//! An agent sends its whole inventory when it starts, after a failed call or a write by somebody else, and
//! for a service with `EnableTagOverride`. A fence raises the `ModifyIndex` of the check `serfHealth`.

use crate::catalog::{HostChanges, Record};

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Basis {
    /// Whether the next start must assume that an update is in flight. A fence wakes the watchers of the host's services,
    /// so an agent that has stopped in good order asks for none.
    pub(super) is_fence_due_at_start: bool,
    knowledge: Knowledge,
    /// The local records at the time of the last update or inventory.
    records: Vec<Record>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Knowledge {
    /// An update may be in flight, perhaps from before a restart.
    Unfenced,
    /// No update can take effect any more.
    Fenced,
    /// The cluster has `records`, under this version.
    Confirmed(u64),
    /// The last call with records was an update, and has had no reply.
    Updating,
}

impl Basis {
    pub(super) fn new(needs_fence: bool) -> Basis {
        let knowledge = if needs_fence { Knowledge::Unfenced } else { Knowledge::Fenced };
        Basis { is_fence_due_at_start: needs_fence, knowledge, records: Vec::new() }
    }

    pub(super) fn needs_fence(&self) -> bool {
        matches!(self.knowledge, Knowledge::Unfenced | Knowledge::Updating)
    }

    /// The version of the records that the cluster has confirmed.
    pub(super) fn version(&self) -> Option<u64> {
        if let Knowledge::Confirmed(version) = self.knowledge { Some(version) } else { None }
    }

    pub(super) fn is_updating(&self) -> bool {
        self.knowledge == Knowledge::Updating
    }

    /// Begins an update to these records, and returns the version on which it builds. `None` if an inventory is needed.
    pub(super) fn begin_update(&mut self, records: Vec<Record>) -> Option<(u64, HostChanges)> {
        let version = self.version()?;
        let changes = HostChanges::between(&self.records, &records);

        // Only an inventory leaves the tags in the cluster as they are.
        let keeps_tags = |record: &Record| matches!(record, Record::Service(service) if service.tag_override);
        if changes.written.iter().any(keeps_tags) {
            return None;
        }

        *self = Basis { is_fence_due_at_start: true, knowledge: Knowledge::Updating, records };
        Some((version, changes))
    }

    /// Takes the reply to an update. Without a `version`, an inventory must follow.
    pub(super) fn finish_update(&mut self, version: Option<u64>) {
        self.knowledge = version.map_or(Knowledge::Fenced, Knowledge::Confirmed);
    }

    pub(super) fn begin_inventory(&mut self, records: Vec<Record>) {
        self.knowledge = if self.needs_fence() { Knowledge::Unfenced } else { Knowledge::Fenced };
        self.records = records;
    }

    /// Records that a server which takes updates has stored the inventory.
    pub(super) fn confirm_inventory(&mut self, stamp: u64) {
        self.knowledge = Knowledge::Confirmed(stamp);
    }

    /// Makes the next change an inventory.
    pub(super) fn invalidate(&mut self) {
        if self.version().is_some() {
            self.knowledge = Knowledge::Fenced;
        }
    }
}
