//! The part of a host's inventory that a full cluster still takes: removals, results, and changes that make nothing larger.
//!
//! A server trims an inventory before it proposes it, so these rules are no part of the stored format.

use super::quota::{FREE_OUTPUT_BYTES, counted_weight};
use super::state::State;
use crate::catalog::{Check, Inventory, Operation, Query, Record, Status};
use quorate_machine::Replicated;
use smol_str::StrExt;
use std::collections::BTreeSet;
use std::sync::Arc;

impl State {
    /// The inventory without its growth; `None` if that would change nothing, or the catalog does not know the host.
    pub(super) fn fit_inventory(&self, inventory: &Inventory) -> Option<Inventory> {
        let node = Record::Node(Arc::clone(&inventory.node));
        self.catalog.replaced_by(&node)?;
        let Some(Record::Node(node)) = self.fit_record(&node) else {
            // The stored instances are at another address.
            let is_empty = self.catalog.records_of(&inventory.node.name).is_empty();
            return (!is_empty).then(|| Inventory { records: Vec::new(), ..inventory.clone() });
        };

        let mut records: Vec<Record> =
            inventory.records.iter().filter_map(|record| self.fit_record(record)).collect();
        // An instance with new tags is listed twice, and the first copy sets them.
        records.dedup_by_key(|record| record.target());

        // A record that is listed twice would count twice.
        let mut listed = BTreeSet::new();
        records.retain(|record| listed.insert(record.target()));

        // An instance without any stored check would pass for ever, so it leaves the catalog when it fails.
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

    /// The record if it is no larger than the stored one. Otherwise the stored one, if that describes the same thing.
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

    /// Whether the inventory would change a record, which includes the check of a host that has failed.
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
