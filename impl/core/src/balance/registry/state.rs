//! The replicated state: records of instances, and the lists that they are in.

use super::description::Description;
use super::message::{Instance, Name, Query, Set};
use crate::{
    balance::{
        health::{Incarnation, Status},
        tombstones::Graves,
    },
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
    /// The number of the result; 0 before the first.
    pub number: u64,
}

/// An instance that is registered.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Record {
    /// The instance, as its owner described it last.
    pub instance: Description,
    /// The entry that registered it.
    pub incarnation: Incarnation,
    /// The entry that described it last.
    pub described: u64,
    /// It is out of service.
    pub is_maintained: bool,
    /// The last results of its checks, in the order of [`Instance::checks`].
    pub checks: Vec<Checked>,
}

impl Record {
    /// The worst status of its checks.
    pub fn status(&self) -> Status {
        let checks = self.checks.iter().map(|checked| checked.status);
        let maintenance = self.is_maintained.then_some(Status::Critical);
        checks.chain(maintenance).max().unwrap_or(Status::Passing)
    }

    /// Every list that it is in, in their order.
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
    /// The index of the list, from 1 on. It grows when the list changes, and never goes back.
    pub index: u64,
    /// The list.
    pub found: Found,
}

/// A list, in the order of names.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Found {
    /// Services, each with its tags.
    Services(BTreeMap<SmolStr, BTreeSet<SmolStr>>),
    /// Instances.
    Instances(Vec<Record>),
}

/// A list that is not empty.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct List {
    /// The entry that changed it last.
    pub index: u64,
    /// The number of its instances.
    pub members: u32,
}

impl Weigh for List {}

/// All instances of all services: a function of the log.
///
/// Cloning it copies nothing, and neither does [`view`](quorate_machine::Replicated::view).
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Registry {
    pub(super) instances: Pages<Name, Record>,
    pub(super) lists: Pages<Set, List>,
    /// The entry that changed the names or tags of services last.
    pub(super) services: u64,
    /// When instances were removed.
    pub(super) removed: Graves,
    /// When lists became empty.
    pub(super) emptied: Graves,
}

// To look at.
impl Registry {
    /// An instance that is registered.
    pub fn instance(&self, name: &Name) -> Option<&Record> {
        self.instances.get(name)
    }

    /// The index that the next registration of an instance must have seen: that of its last description, or of its removal.
    pub fn known(&self, name: &Name) -> u64 {
        self.instance(name).map_or_else(|| self.removed.last(name.words()), |record| record.described)
    }

    /// The number of instances.
    pub fn len(&self) -> usize {
        self.instances.len()
    }

    /// Are there none?
    pub fn is_empty(&self) -> bool {
        self.instances.is_empty()
    }

    /// The instances in a list, by name.
    pub fn members<'r>(&'r self, set: &'r Set) -> impl Iterator<Item = &'r Record> {
        let own = self.instances.from(|name| match name.service.cmp(&set.service) {
            Ordering::Equal => Ordering::Greater,
            other => other,
        });
        let own = own.take_while(|(name, _)| name.service == set.service).map(|(_, record)| record);
        own.filter(|record| set.tag.as_ref().is_none_or(|tag| record.instance.tags.contains(tag)))
            .filter(|record| !set.is_passing || record.status() == Status::Passing)
    }

    /// The index of what is asked, from 1 on.
    pub fn index(&self, question: &Query) -> u64 {
        let index = match question {
            Query::Services => self.services,
            Query::Instances(set) | Query::Filtered(set, _) => {
                self.lists.get(set).map_or_else(|| self.emptied.last(set.words()), |list| list.index)
            }
        };
        index.max(1)
    }

    /// The answer to a question, as [`Replicated::query`](quorate_machine::Replicated::query) gives it.
    pub fn answer(&self, question: &Query) -> Answer {
        let found = match question {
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
        Answer { index: self.index(question), found }
    }

    /// Panics if the lists contradict the instances. Its cost is proportional to the size of the registry.
    ///
    /// # Panics
    /// With the list.
    pub fn check_invariants(&self) {
        if let Err(what) = self.consistent() {
            panic!("{what}");
        }
    }

    /// The first contradiction between the parts of the state.
    pub(super) fn consistent(&self) -> Result<(), String> {
        let mut counted: BTreeMap<Set, u32> = BTreeMap::new();
        for (name, record) in self.instances.iter() {
            let is_whole = record.instance.name == *name
                && record.instance.validate().is_ok()
                && record.checks.len() == record.instance.checks.len();
            is_whole.then_some(()).ok_or_else(|| format!("{name:?} has a record that is not its own"))?;
            record.sets().into_iter().for_each(|set| *counted.entry(set).or_default() += 1);
        }
        for (set, list) in self.lists.iter() {
            let members = counted.remove(set).unwrap_or_default();
            let agree = members == list.members && members > 0;
            agree
                .then_some(())
                .ok_or_else(|| format!("{set:?} counts {} instances and has {members}", list.members))?;
        }
        let unlisted = counted.keys().next();
        unlisted.map_or(Ok(()), |set| Err(format!("{set:?} has instances and is not listed")))
    }
}
