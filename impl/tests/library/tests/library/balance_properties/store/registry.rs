//! The reference model of the registry: a map of records, from which every list is computed.

use quorate_core::balance::{
    health::{Incarnation, Status},
    registry::{Checked, Command, Found, Instance, Invalid, Name, Output, Record, Set},
};
use quorate_core_tests::strategies::reach_if;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

pub(super) const SITUATIONS: &[&str] = &[
    "a later check is worse than the first",
    "an update keeps a result",
    "an update adds a check",
    "a resurrection is refused",
    "a report is stale",
    "a report is for another incarnation",
    "an instance has 64 checks",
];

#[derive(Clone, Default)]
pub(super) struct Model {
    pub(super) records: BTreeMap<Name, Record>,
    /// The index of each name's last removal.
    pub(super) removed: BTreeMap<Name, u64>,
    /// The index of each list's last change.
    pub(super) lists: BTreeMap<Set, u64>,
    /// The index of the last change to the names or tags of services.
    pub(super) services: u64,
    /// The number of instances that the registry has room for.
    pub(super) capacity: usize,
}

/// Each check of an instance with its last result.
pub(super) fn results(record: &Record) -> impl Iterator<Item = (&str, Checked)> {
    record.instance.checks.iter().map(|check| check.as_str()).zip(record.checks.iter().copied())
}

pub(super) fn result(record: &Record, check: &str) -> Option<Checked> {
    results(record).find(|(name, _)| *name == check).map(|(_, result)| result)
}

pub(super) fn status(record: &Record) -> Status {
    let has = |status| record.checks.iter().any(|check| check.status == status);
    if record.is_maintained || has(Status::Critical) {
        Status::Critical
    } else if has(Status::Warning) {
        Status::Warning
    } else {
        Status::Passing
    }
}

/// The lists that contain an instance.
fn lists(record: &Record) -> Vec<Set> {
    let mut lists = Vec::new();
    for tag in record.instance.tags.iter().cloned().map(Some).chain([None]) {
        let list = Set { service: record.instance.name.service.clone(), tag, is_passing: false };
        if status(record) == Status::Passing {
            lists.push(Set { is_passing: true, ..list.clone() });
        }
        lists.push(list);
    }
    lists
}

fn faults(instance: &Instance) -> Vec<Output> {
    let Instance { name: Name { service, id }, address, tags, meta, checks, port: _, weight: _ } = instance;
    let mut strings = [service, id, address].into_iter().chain(tags).chain(checks).chain(meta.keys());
    let faults = [
        (Invalid::Nameless, service.is_empty() || id.is_empty()),
        (Invalid::Many, tags.len() > 64 || meta.len() > 64 || checks.len() > 64),
        (Invalid::Long, strings.any(|text| text.len() > 512) || meta.values().any(|text| text.len() > 512)),
    ];
    faults.into_iter().filter(|(_, applies)| *applies).map(|(fault, _)| Output::Invalid(fault)).collect()
}

impl Model {
    /// Applies a command whose changes get the index `now`, and returns the outputs that would be right.
    pub(super) fn apply(&mut self, now: u64, command: &Command) -> Vec<Output> {
        vec![match command {
            Command::Register { instance, seen } => match faults(instance) {
                faults if faults.is_empty() => self.register(now, instance, *seen),
                faults => return faults,
            },
            Command::Deregister { name, incarnation } => self.deregister(now, name, *incarnation),
            Command::Report { name, incarnation, check, status, number } => {
                self.report(now, name, *incarnation, check, Checked { status: *status, number: *number })
            }
            Command::Maintain { name, is_on } => match self.records.get(name).cloned() {
                None => Output::Unknown,
                Some(record) if record.is_maintained == *is_on => Output::Done,
                Some(record) => self.change(now, name, Some(Record { is_maintained: *is_on, ..record })),
            },
        }]
    }

    /// The index of a name's last update or removal.
    pub(super) fn known(&self, name: &Name) -> u64 {
        let updated = self.records.get(name).map(|record| record.described);
        updated.or(self.removed.get(name).copied()).unwrap_or(0)
    }

    pub(super) fn members(&self, set: &Set) -> Vec<Record> {
        let is_member = |record: &&Record| {
            record.instance.name.service == set.service
                && set.tag.as_ref().is_none_or(|tag| record.instance.tags.contains(tag))
                && (!set.is_passing || status(record) == Status::Passing)
        };
        self.records.values().filter(is_member).cloned().collect()
    }

    pub(super) fn catalog(&self) -> Found {
        let mut services = BTreeMap::<_, BTreeSet<_>>::new();
        for (name, record) in &self.records {
            services.entry(name.service.clone()).or_default().extend(record.instance.tags.iter().cloned());
        }
        Found::Services(services)
    }

    fn register(&mut self, now: u64, instance: &Arc<Instance>, seen: u64) -> Output {
        let name = &instance.name;
        let old = self.records.get(name);
        if let Some(old) = old.filter(|old| *old.instance == **instance) {
            return Output::Registered { incarnation: old.incarnation, described: old.described };
        }
        if seen < self.known(name) {
            reach_if(old.is_none(), "a resurrection is refused");
            return Output::Stale(self.known(name));
        }
        if old.is_none() && self.records.len() == self.capacity {
            return Output::Full;
        }
        let kept: Vec<_> = instance.checks.iter().map(|check| result(old?, check)).collect();
        let adds_check = kept.contains(&None);
        reach_if(old.is_some() && adds_check, "an update adds a check");
        reach_if(kept.iter().flatten().any(|result| result.number > 0), "an update keeps a result");
        reach_if(kept.len() == 64, "an instance has 64 checks");
        let incarnation = old.filter(|_| !adds_check).map_or(Incarnation(now), |old| old.incarnation);
        let unchecked = Checked { status: Status::Critical, number: 0 };
        let record = Record {
            instance: Arc::clone(instance).into(),
            incarnation,
            described: now,
            is_maintained: old.is_some_and(|old| old.is_maintained),
            checks: kept.iter().map(|result| result.unwrap_or(unchecked)).collect(),
        };
        self.change(now, name, Some(record));
        Output::Registered { incarnation, described: now }
    }

    fn deregister(&mut self, now: u64, name: &Name, only: Option<Incarnation>) -> Output {
        let current = self.records.get(name).map(|record| record.incarnation);
        if only.is_some() && only != current {
            return Output::Unknown;
        }
        self.removed.insert(name.clone(), now);
        if current.is_some() { self.change(now, name, None) } else { Output::Unknown }
    }

    fn report(&mut self, now: u64, name: &Name, of: Incarnation, check: &str, new: Checked) -> Output {
        let Some(record) = self.records.get_mut(name) else { return Output::Unknown };
        reach_if(record.incarnation != of, "a report is for another incarnation");
        let at = results(record).position(|(name, _)| name == check);
        let Some(at) = at.filter(|_| record.incarnation == of) else { return Output::Unknown };
        let old = record.checks[at];
        if new.number <= old.number {
            reach_if(true, "a report is stale");
            return Output::Stale(old.number);
        }
        // A new sequence number alone is no change of a list.
        record.checks[at].number = new.number;
        if new.status == old.status {
            return Output::Done;
        }
        let mut record = record.clone();
        record.checks[at] = new;
        let is_first_passing = record.checks[0].status == Status::Passing && !record.is_maintained;
        reach_if(
            is_first_passing && status(&record) != Status::Passing,
            "a later check is worse than the first",
        );
        self.change(now, name, Some(record))
    }

    /// Replaces a record by a different one, which changes every list that contains either.
    fn change(&mut self, now: u64, name: &Name, new: Option<Record>) -> Output {
        let catalog = self.catalog();
        let old = self.records.remove(name);
        self.lists.extend(old.iter().chain(&new).flat_map(lists).map(|list| (list, now)));
        self.records.extend(new.map(|record| (name.clone(), record)));
        if self.catalog() != catalog {
            self.services = now;
        }
        Output::Done
    }
}
