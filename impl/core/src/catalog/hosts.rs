//! Application hosts: nodes whose agents are not servers. Such an agent owns its node's records, and the catalog holds a copy.
//!
//! A host has one running timer: [`Timer::Host`] while it is alive, and then [`Timer::FailedHost`]. The index at which that timer
//! began is the host's *stamp*. An inventory takes effect only under the current stamp, so one that was delayed can neither replace a
//! newer one nor revive a host that has failed since.

use super::Catalog;
use super::operation::{Inventory, Refusal, Timer};
use super::query::Query;
use super::record::{Check, Name, Node, Record, Service, Target};
use super::row::Table;
use super::services::SERVER_CHECK;
use super::writer::Writer;
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use smol_str::StrExt;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A failed host stays in the catalog for three days, as in Consul.
const FAILED_HOST_MS: u64 = 72 * 3_600_000;

/// What the catalog knows of a host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HostStatus {
    /// The index of its last inventory or of its failure; 0 if it is unknown.
    pub stamp: u64,
    /// Whether it is known, and has not failed.
    pub is_alive: bool,
    /// Whether it is alive, and nothing has changed its records since its last inventory.
    pub is_intact: bool,
}

impl Catalog {
    /// The status of a host. Refused if its name belongs to a server, or to a live host with another id.
    pub fn host_status(&self, name: &str, id: &str) -> Result<HostStatus, Refusal> {
        if name.is_empty() || id.is_empty() {
            return Err(Refusal::Unnamed);
        }

        let name = name.to_ascii_lowercase_smolstr();
        let alive = self.countdown(&Timer::Host(name.clone()));
        if let Some(node) = self.node(&name) {
            let is_another = !node.id.is_empty() && !node.id.eq_ignore_ascii_case(id);
            if self.is_server(&name) || (alive.is_some() && is_another) {
                return Err(Refusal::Reserved(Arc::clone(node)));
            }
        }

        let Some(alive) = alive else {
            let stamp = self.countdown(&Timer::FailedHost(name)).map_or(0, |failed| failed.since);
            return Ok(HostStatus { stamp, is_alive: false, is_intact: false });
        };
        let changed = self.index(&Query::Node(name.clone())).max(self.index(&Query::NodeChecks(name)));
        Ok(HostStatus { stamp: alive.since, is_alive: true, is_intact: changed <= alive.since })
    }

    /// The live host that has this id under another name. An inventory with that id would remove it.
    pub(crate) fn live_twin(&self, name: &str, id: &str) -> Option<&Arc<Node>> {
        let node = self.record(&Table::NodeById.key(&[id]))?.as_node()?;
        let is_alive = self.countdown(&Timer::Host(node.name.to_ascii_lowercase_smolstr())).is_some();
        (is_alive && !node.name.eq_ignore_ascii_case(name)).then_some(node)
    }

    /// The node of a server that has joined the catalog.
    pub fn node_of_server(&self, server: NodeId) -> Option<&Arc<Node>> {
        self.record(&Table::NodeByServer.key(&[&server.to_string()]))?.as_node()
    }

    /// The instances of a node, and then its checks except [`SERVER_CHECK`].
    pub(crate) fn records_of(&self, node: &str) -> Vec<Record> {
        let is_reserved = |check: &Arc<Check>| check.id.eq_ignore_ascii_case(SERVER_CHECK);
        let records = self.scan(Table::Service.key(&[node])).chain(self.scan(Table::Check.key(&[node])));
        records.filter(|record| !record.as_check().is_some_and(is_reserved)).cloned().collect()
    }

    fn is_server(&self, name: &str) -> bool {
        let mut servers = self.scan(Table::NodeByServer.key(&[])).filter_map(Record::as_node);
        servers.any(|server| server.name.eq_ignore_ascii_case(name))
    }
}

impl Writer<'_> {
    /// Replaces a host's records, and restarts its failure timer. Returns its node, with the new stamp as the modify index.
    pub(super) fn sync_host(&mut self, inventory: &Inventory, stamp: u64) -> Result<Record, Refusal> {
        let name = &inventory.node.name;
        let current = self.catalog.host_status(name, &inventory.node.id)?.stamp;
        if stamp != current {
            return Err(Refusal::Index(current));
        }

        let mut node = self.store_node(&inventory.node);
        let mut kept = BTreeSet::new();
        for record in &inventory.records {
            if let Some(stored) = self.copy_to_host(name, record) {
                kept.insert(stored.target().key());
            }
        }

        // Checks go before their instances, so that none is removed twice.
        for record in self.catalog.records_of(name).iter().rev() {
            if !kept.contains(&record.target().key()) {
                self.remove(record);
            }
        }

        let key = name.to_ascii_lowercase_smolstr();
        self.revive_node(name);
        self.stop_timer(Timer::FailedHost(key.clone()));
        self.set_timer(Timer::Host(key), inventory.timeout_ms.max(1));

        node.indexes_mut().modified = self.now;
        Ok(node)
    }

    /// Stores an instance or a check on this node; `None` for any other record, or an invalid one.
    fn copy_to_host(&mut self, node: &Name, record: &Record) -> Option<Record> {
        match record {
            Record::Service(service) => {
                let mut service = Service { node: node.clone(), ..Service::clone(service) };
                if service.tag_override
                    && let Some(old) = self.catalog.service(node, &service.id)
                {
                    service.tags = old.tags.clone();
                }
                self.put_service(&service.into()).ok()
            }
            Record::Check(check) => self.put_check(&Check { node: node.clone(), ..Check::clone(check) }).ok(),
            _ => None,
        }
    }

    /// Hides a host's instances, ends its sessions, and gives it a new stamp.
    pub(super) fn fail_host(&mut self, name: &Name) {
        self.stop_timer(Timer::Host(name.clone()));
        self.set_timer(Timer::FailedHost(name.clone()), FAILED_HOST_MS);

        // The node may have been deregistered, or a server may have taken its name.
        if let Some(node) = self.catalog.node(name).cloned()
            && !self.catalog.is_server(name)
        {
            self.fail_node(&node.name);
        }
    }

    /// Removes a failed host, unless its name has gone to a server or to a node without an agent.
    pub(super) fn forget_host(&mut self, name: &Name) {
        if !self.catalog.is_server(name) && self.catalog.check(name, SERVER_CHECK).is_some() {
            self.remove_with_dependents(Target::Node(name.clone()).key());
        }
    }
}
