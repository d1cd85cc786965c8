//! Trims a host's inventory (the list of its services and checks) to the part that a cluster at its quota
//! still accepts: removals, check results, and changes that make no record larger.
//!
//! A server trims an inventory before proposing it, so these rules do not affect how a log entry executes,
//! and may change between releases.

use super::quota::{FREE_OUTPUT_BYTES, counted_weight};
use super::state::State;
use crate::catalog::{Check, Inventory, Operation, Query, Record, Status};
use quorate_machine::Replicated;
use smol_str::StrExt;
use std::collections::BTreeSet;
use std::sync::Arc;

impl State {
    /// Returns the inventory without the changes that add data. Returns `None` if the trimmed inventory would
    /// change nothing, or the host is not in the catalog.
    pub(super) fn fit_inventory(&self, inventory: &Inventory) -> Option<Inventory> {
        let node = Record::Node(Arc::clone(&inventory.node));
        self.catalog.replaced_by(&node)?;
        let Some(Record::Node(node)) = self.fit_record(&node) else {
            // The host's address or id has changed, and the quota leaves no room for the new, larger record
            // of the host. The service instances in the catalog would still refer to the old address or id,
            // so remove them all.
            let is_empty = self.catalog.records_of(&inventory.node.name).is_empty();
            return (!is_empty).then(|| Inventory { records: Vec::new(), ..inventory.clone() });
        };

        let mut records: Vec<Record> =
            inventory.records.iter().filter_map(|record| self.fit_record(record)).collect();
        // To overwrite a service instance's tags in the catalog, a host's agent lists the instance twice in a
        // row: first with `tag_override` off, then with it on. Keep the first copy, because only that one
        // overwrites the tags.
        records.dedup_by_key(|record| record.target());

        // Drop any other duplicates, which would count against the quota twice.
        let mut listed = BTreeSet::new();
        records.retain(|record| listed.insert(record.target()));

        // Drop a service instance if it has a critical check, but trimming has removed all of its checks. An
        // instance without checks counts as healthy, so it would hide the failure.
        let service_of = |check: &Check| check.service.to_ascii_lowercase_smolstr();
        let checked: BTreeSet<_> = checks(&records).map(service_of).collect();
        let failed: BTreeSet<_> = checks(&inventory.records)
            .filter(|check| check.status == Status::Critical)
            .map(service_of)
            .collect();
        records.retain(|record| {
            let Record::Service(service) = record else { return true };
            let id = service.id.to_ascii_lowercase_smolstr();
            checked.contains(&id) || !failed.contains(&id)
        });

        let fitted = Inventory::new(node, records, inventory.timeout_ms);
        self.is_changed_by(&fitted).then_some(fitted)
    }

    /// Returns a substitute for `record` that does not grow the catalog. That is `record` itself, if it is no
    /// larger than the stored record that it replaces. Otherwise it is the stored record, updated with the
    /// new status in the case of a health check. Returns `None` if no stored record describes the same host,
    /// service instance or check.
    fn fit_record(&self, record: &Record) -> Option<Record> {
        let stored = self.catalog.replaced_by(record)?;
        if counted_weight(record) <= counted_weight(stored) {
            return Some(record.clone());
        }

        let is_same = match (record, stored) {
            (Record::Check(new), Record::Check(old)) if new.service == old.service => {
                let output = if new.output.len() <= FREE_OUTPUT_BYTES { &new.output } else { "" };
                return Some(Check { status: new.status, output: output.into(), ..Check::clone(old) }.into());
            }
            (Record::Service(new), Record::Service(old)) => {
                new.name == old.name && new.address == old.address && new.port == old.port
            }
            (Record::Node(new), Record::Node(old)) => new.id == old.id && new.address == old.address,
            _ => false,
        };
        is_same.then(|| stored.clone())
    }

    /// Whether applying the inventory would change any of the host's records. Marking a failed host as alive
    /// again counts as a change.
    fn is_changed_by(&self, inventory: &Inventory) -> bool {
        let name = &inventory.node.name;
        let Ok(status) = self.catalog.host_status(name, &inventory.node.id) else { return false };

        let mut after = self.catalog.clone();
        let sync = vec![Operation::SyncHost(inventory.clone().into(), status.stamp)];
        after.apply(self.zxid().0, &sync.into()).is_ok()
            && [Query::Node(name.clone()), Query::NodeChecks(name.clone())]
                .iter()
                .any(|query| after.index(query) != self.catalog.index(query))
    }
}

fn checks(records: &[Record]) -> impl Iterator<Item = &Check> {
    records.iter().filter_map(|record| if let Record::Check(check) = record { Some(&**check) } else { None })
}
