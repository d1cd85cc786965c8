//! The registry's replicated state: a record for each instance, and the lists of instances that clients can query.

use super::description::Description;
use super::message::{Instance, Name, Query, Set};
use crate::{
    balance::health::{Incarnation, Status},
    legacy::tombstones::Tombstones,
    pages::Pages,
};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use std::{
    cmp::Ordering,
    collections::{BTreeMap, BTreeSet},
};

/// The last result of a health check.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Checked {
    /// The status.
    pub status: Status,
    /// The sequence number of the result; 0 before the check's first result.
    pub number: u64,
}

/// A registered instance with its health.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Record {
    /// The instance as last registered.
    pub instance: Description,
    /// The index of the entry that started this registration.
    pub incarnation: Incarnation,
    /// The index of the entry that last updated the instance.
    pub described: u64,
    /// Whether the instance is in maintenance mode.
    pub is_maintained: bool,
    /// The last result of each check, in the order of [`Instance::checks`].
    pub checks: Vec<Checked>,
}

impl Record {
    /// The worst status among the instance's checks. Maintenance mode counts as critical.
    pub fn status(&self) -> Status {
        let checks = self.checks.iter().map(|checked| checked.status);
        let maintenance = self.is_maintained.then_some(Status::Critical);
        checks.chain(maintenance).max().unwrap_or(Status::Passing)
    }

    /// The selectors of all lists that contain this instance, sorted.
    pub(super) fn sets(&self) -> Vec<Set> {
        let Instance { name, tags, .. } = &*self.instance;
        let is_passing = self.status() == Status::Passing;
        let mut sets = Vec::with_capacity(2 * tags.len() + 2);
        for tag in [None].into_iter().chain(tags.iter().map(Some)) {
            let set = |is_passing| Set { service: name.service.clone(), tag: tag.cloned(), is_passing };
            sets.push(set(false));
            sets.extend(is_passing.then(|| set(true)));
        }
        sets
    }
}

impl Weigh for Record {
    fn weight(&self) -> u64 {
        64 + self.instance.weight() + 16 * self.checks.len() as u64
    }
}

/// The answer to a [`Query`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Answer {
    /// The index of the list, at least 1. It grows when the list changes, and never decreases.
    pub index: u64,
    /// The list.
    pub found: Found,
}

/// The content of an [`Answer`], sorted by name.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Found {
    /// Services, each with its tags.
    Services(BTreeMap<SmolStr, BTreeSet<SmolStr>>),
    /// Instances.
    Instances(Vec<Record>),
}

/// The index and size of a non-empty list of instances.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct List {
    /// The index of the entry that last changed the list.
    pub index: u64,
    /// The number of instances in the list.
    pub members: u32,
}

impl Weigh for List {}

/// All instances of all services. The state is a pure function of the log.
///
/// Clones and [`view`](quorate_machine::Replicated::view) share their pages with the original.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Registry {
    pub(super) instances: Pages<Name, Record>,
    pub(super) lists: Pages<Set, List>,
    /// The index of the entry that last changed the names or tags of services.
    pub(super) services: u64,
    /// Tombstones for removed instances.
    pub(super) removed: Tombstones,
    /// Tombstones for lists that became empty.
    pub(super) emptied: Tombstones,
}

// Accessors.
impl Registry {
    /// The record of an instance, if it is registered.
    pub fn instance(&self, name: &Name) -> Option<&Record> {
        self.instances.get(name)
    }

    /// The lowest `seen` value that the next `Command::Register` of this instance may carry: the index of the
    /// instance's last update or removal.
    pub fn known(&self, name: &Name) -> u64 {
        self.instance(name).map_or_else(|| self.removed.last(name.tombstone_key()), |record| record.described)
    }

    /// The number of instances.
    pub fn len(&self) -> usize {
        self.instances.len()
    }

    /// Whether there are no instances.
    pub fn is_empty(&self) -> bool {
        self.instances.is_empty()
    }

    /// The instances that `set` selects, sorted by name.
    pub fn members<'r>(&'r self, set: &'r Set) -> impl Iterator<Item = &'r Record> {
        let own = self.instances.from(|name| match name.service.cmp(&set.service) {
            Ordering::Equal => Ordering::Greater,
            other => other,
        });
        let own = own.take_while(|(name, _)| name.service == set.service).map(|(_, record)| record);
        own.filter(|record| set.tag.as_ref().is_none_or(|tag| record.instance.tags.contains(tag)))
            .filter(|record| !set.is_passing || record.status() == Status::Passing)
    }

    /// The index that the answer to a query would have, at least 1.
    pub fn index(&self, query: &Query) -> u64 {
        let index = match query {
            Query::Services => self.services,
            Query::Instances(set) | Query::Filtered(set, _) => {
                self.lists.get(set).map_or_else(|| self.emptied.last(set.tombstone_key()), |list| list.index)
            }
        };
        index.max(1)
    }

    /// Answers a query, like [`Replicated::query`](quorate_machine::Replicated::query).
    pub fn answer(&self, query: &Query) -> Answer {
        let found = match query {
            Query::Instances(set) => Found::Instances(self.members(set).cloned().collect()),
            Query::Filtered(set, filter) => {
                let members = self.members(set).filter(|record| record.satisfies(filter));
                Found::Instances(members.cloned().collect())
            }
            Query::Services => {
                let mut services: BTreeMap<SmolStr, BTreeSet<SmolStr>> = BTreeMap::new();
                for (set, _) in self.lists.iter().filter(|(set, _)| !set.is_passing) {
                    services.entry(set.service.clone()).or_default().extend(set.tag.clone());
                }
                Found::Services(services)
            }
        };
        Answer { index: self.index(query), found }
    }

    /// Panics if the stored lists contradict the instances. The cost is proportional to the size of the registry.
    ///
    /// # Panics
    /// If an instance's record or a stored list is inconsistent. The message names it.
    pub fn check_invariants(&self) {
        if let Err(what) = self.consistent() {
            panic!("{what}");
        }
    }

    /// Like [`Self::check_invariants`], without a panic.
    ///
    /// # Errors
    /// A description of the first inconsistency.
    pub fn consistent(&self) -> Result<(), String> {
        let mut counted: BTreeMap<Set, u32> = BTreeMap::new();
        for (name, record) in self.instances.iter() {
            let is_whole = record.instance.name == *name
                && record.instance.validate().is_ok()
                && record.checks.len() == record.instance.checks.len();
            is_whole.then_some(()).ok_or_else(|| {
                format!("the record of {name:?} has the wrong name, invalid fields or mismatched checks")
            })?;
            record.sets().into_iter().for_each(|set| *counted.entry(set).or_default() += 1);
        }
        for (set, list) in self.lists.iter() {
            let members = counted.remove(set).unwrap_or_default();
            let agree = members == list.members && members > 0;
            agree
                .then_some(())
                .ok_or_else(|| format!("{set:?} records {} instances but has {members}", list.members))?;
        }
        let unlisted = counted.keys().next();
        unlisted.map_or(Ok(()), |set| Err(format!("{set:?} has instances but no stored list")))
    }
}
