//! Updates some of a host's records, at a cost that does not grow with the others.
//!
//! An update is an ordinary transaction, which every release can execute. No operation tests a host's stamp without replacing all
//! its records, so an update tests the modify index of the host's [`SERVER_CHECK`] instead. That index changes when the host fails
//! or returns, and when an inventory has a *fence*. An agent asks for a fence whenever one of its updates may still be in flight.

use super::Catalog;
use super::operation::{Condition, Operation, Timer, Transaction};
use super::query::Query;
use super::record::{Check, Name, Record, Service, Target};
use super::row::Key;
use super::services::{SERVER_CHECK, alive_check};
use crate::balance::health::Status;
use serde::{Deserialize, Serialize};
use smol_str::StrExt;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The difference between two lists of a host's instances and checks. Agents store this format.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HostChanges {
    /// The instances that are new or have changed, and then the checks.
    pub written: Vec<Record>,
    /// The instances and checks that are gone.
    pub removed: Vec<Target>,
}

/// Sorts in the order of [`Catalog::records_of`].
fn position(target: &Target) -> (bool, Key) {
    (matches!(target, Target::Check(..)), target.key())
}

impl HostChanges {
    /// Compares two results of [`Catalog::records_of`]. A record that both share costs one comparison of pointers.
    pub(crate) fn between(mut old: &[Record], mut new: &[Record]) -> HostChanges {
        let mut changes = HostChanges::default();

        while let (Some(before), Some(after)) = (old.first(), new.first()) {
            if before == after {
                old = &old[1..];
                new = &new[1..];
                continue;
            }

            let order = position(&before.target()).cmp(&position(&after.target()));
            if order == Ordering::Less {
                changes.removed.push(before.target());
            } else {
                changes.written.push(after.clone());
                new = &new[1..];
            }
            if order != Ordering::Greater {
                old = &old[1..];
            }
        }

        changes.removed.extend(old.iter().map(Record::target));
        changes.written.extend_from_slice(new);
        changes
    }

    /// The inverse of [`HostChanges::between`], for a series of changes.
    pub(crate) fn apply_all(records: Vec<Record>, series: Vec<HostChanges>) -> Vec<Record> {
        let with_position = |record: Record| (position(&record.target()), record);
        let mut sorted: BTreeMap<_, _> = records.into_iter().map(with_position).collect();

        for HostChanges { written, removed } in series {
            for target in &removed {
                sorted.remove(&position(target));
            }
            sorted.extend(written.into_iter().map(with_position));
        }
        sorted.into_values().collect()
    }
}

impl Catalog {
    /// The index of a host's last inventory, or of a later change of its records; `None` unless the host is alive.
    pub fn host_version(&self, name: &str) -> Option<u64> {
        let name = name.to_ascii_lowercase_smolstr();
        let stamp = self.countdown(&Timer::Host(name.clone()))?.since;
        Some(stamp.max(self.index(&Query::Node(name.clone()))).max(self.index(&Query::NodeChecks(name))))
    }

    /// The operations that follow an inventory, so that no earlier update of this host can take effect after it.
    pub(crate) fn fence(&self, host: &Name) -> Vec<Operation> {
        // An inventory that revives the host raises the index by itself.
        if self.check(host, SERVER_CHECK).is_none_or(|check| check.status != Status::Passing) {
            return Vec::new();
        }

        // Only a change raises the modify index. Nobody sees the first of these writes.
        let alive = alive_check(host);
        vec![Operation::put(Check { output: Name::default(), ..alive.clone() }), Operation::put(alive)]
    }

    /// The transaction that makes these changes, unless another has changed the same records first. Returns `None` for changes
    /// that do not fit the host's records.
    pub(crate) fn update_of(&self, host: &Name, changes: &HostChanges) -> Option<Transaction> {
        let is_reserved = |id: &Name| id.eq_ignore_ascii_case(SERVER_CHECK);
        let index_of = |target: &Target| self.record(&target.key()).map_or(0, |old| old.indexes().modified);
        let put = |record: Record| {
            let index = index_of(&record.target());
            Operation::Put(record, Condition::Index(index))
        };
        let delete = |target: Target| {
            let index = index_of(&target);
            Operation::Delete(target, Some(index))
        };

        let mut operations = vec![put(Record::Check(Arc::clone(self.check(host, SERVER_CHECK)?)))];

        // Instances go last, because a check may move from one of them to another instance.
        let mut removed_instances = Vec::new();
        for target in &changes.removed {
            match target {
                Target::Service(_, id) => {
                    removed_instances.push(delete(Target::Service(host.clone(), id.clone())));
                }
                Target::Check(_, id) if !is_reserved(id) => {
                    operations.push(delete(Target::Check(host.clone(), id.clone())));
                }
                _ => return None,
            }
        }

        let mut written_names = BTreeMap::new();
        for record in &changes.written {
            match record {
                Record::Service(service) => {
                    written_names.insert(service.id.to_ascii_lowercase_smolstr(), &service.name);
                    operations.push(put(Service { node: host.clone(), ..Service::clone(service) }.into()));
                }
                Record::Check(check) if !is_reserved(&check.id) => {
                    // The sender's right to a check was judged by the name of the service that the check claims.
                    let written_name =
                        |id: &Name| written_names.get(&id.to_ascii_lowercase_smolstr()).copied();
                    let name = written_name(&check.service)
                        .or_else(|| Some(&self.service(host, &check.service)?.name));
                    if !check.service.is_empty() && name != Some(&check.service_name) {
                        return None;
                    }

                    // Writing an instance also writes its checks, so their indexes are no longer known.
                    let is_rewritten =
                        self.check(host, &check.id).is_some_and(|old| written_name(&old.service).is_some());
                    let check = Check { node: host.clone(), ..Check::clone(check) };
                    operations.push(if is_rewritten { Operation::put(check) } else { put(check.into()) });
                }
                _ => return None,
            }
        }

        operations.append(&mut removed_instances);
        Some(operations.into())
    }
}
