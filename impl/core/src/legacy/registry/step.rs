//! The effect of each command.

use super::{
    message::{Command, Instance, Name, Output, Query, Set},
    state::{Checked, List, Record, Registry},
};
use crate::{
    balance::health::{Incarnation, Status},
    pages::{Cursor, guess_both},
};
use quorate_machine::Weigh;
use smol_str::SmolStr;
use std::sync::Arc;

/// The maximum number of instances. It stops a client that registers a new instance on every start from
/// exhausting memory.
const MAX_INSTANCES: usize = 1_000_000;

/// The maximum total size of all instances, in bytes.
const MAX_TOTAL_BYTES: u64 = 4 << 30;

/// The number of a service's instance lists to prefetch. An instance with one tag belongs to up to four lists.
const LISTS: usize = 4;

/// Two search positions: of an instance's record, and of the entry just before its service's instance lists.
#[derive(Clone, Copy)]
struct Cursors {
    record: Cursor,
    lists: Cursor,
}

impl Set {
    /// The components of the list's tombstone key. The passing-only list has a key of its own.
    pub(super) fn tombstone_key(&self) -> [&str; 3] {
        [&self.service, self.tag.as_deref().unwrap_or(""), if self.is_passing { "passing" } else { "" }]
    }
}

impl Name {
    /// The components of the instance's tombstone key.
    pub(super) fn tombstone_key(&self) -> [&str; 2] {
        [&self.service, &self.id]
    }
}

impl Registry {
    /// Performs a command. Appends a query to `changed` for every list of instances that the command changes.
    pub(super) fn perform(&mut self, index: u64, command: &Command, changed: &mut Vec<Query>) -> Output {
        // Index 1 is reserved for lists that never existed, so the first entry gets index 2.
        let now = index + 2;
        match command {
            Command::Register { instance, seen } => self.register(now, instance, *seen, changed),
            Command::Deregister { name, incarnation } => {
                let cursor = self.seek(name);
                let record = self.instances.at(cursor.record);
                if incarnation.is_some_and(|wanted| record.map(|own| own.incarnation) != Some(wanted)) {
                    return Output::Unknown;
                }
                let output = if record.is_some() { Output::Done } else { Output::Unknown };
                self.removed.record(name.tombstone_key(), now);
                self.replace(now, (name, cursor), None, changed);
                output
            }
            Command::Report { name, incarnation, check, status, number } => {
                let result = Checked { status: *status, number: *number };
                self.report(now, (name, *incarnation), check, result, changed)
            }
            Command::Maintain { name, is_on } => {
                let cursor = self.seek(name);
                let Some(record) = self.instances.at(cursor.record) else { return Output::Unknown };
                if record.is_maintained != *is_on {
                    self.revise(now, (name, cursor), |record| record.is_maintained = *is_on, changed);
                }
                Output::Done
            }
        }
    }

    /// Finds an instance's record and its service's lists. The two searches are interleaved to overlap cache misses.
    fn seek(&self, name: &Name) -> Cursors {
        let all = Set { service: name.service.clone(), tag: None, is_passing: false };
        let (record, lists) = guess_both((&self.instances, name), (&self.lists, &all));
        self.instances.touch(record, 1, |name, record| {
            (name.service.is_heap_allocated(), record.is_maintained, record.instance.first_byte())
        });
        let tag = |set: &Set| set.tag.as_ref()?.bytes().next();
        self.lists.touch(lists, LISTS, |set, list| (set.service.is_heap_allocated(), list.members, tag(set)));
        Cursors { record: self.instances.seek_after(record.before(), name), lists: lists.before() }
    }

    fn register(
        &mut self,
        now: u64,
        instance: &Arc<Instance>,
        seen: u64,
        changed: &mut Vec<Query>,
    ) -> Output {
        if let Err(invalid) = instance.validate() {
            return Output::Invalid(invalid);
        }
        let name = &instance.name;
        let cursor = self.seek(name);
        let before = self.instances.at(cursor.record);
        if let Some(record) = before.filter(|record| *record.instance == **instance) {
            return registered(record);
        }
        let known = self.known(name);
        if seen < known {
            return Output::Stale(known);
        }
        let weight = |instance: &Instance| instance.weight() + 16 * instance.checks.len() as u64;
        let grows = before.is_none_or(|record| weight(&record.instance) < weight(instance));
        let is_full = grows && self.instances.weight() + weight(instance) > MAX_TOTAL_BYTES;
        if is_full || (before.is_none() && self.instances.len() >= MAX_INSTANCES) {
            return Output::Full;
        }
        let old = |check: &SmolStr| {
            let record = before?;
            let at = record.instance.checks.iter().position(|other| other == check)?;
            record.checks.get(at).copied()
        };
        let new = Checked { status: Status::Critical, number: 0 };
        // An added check may have the name of a removed one. So adding a check starts a new incarnation,
        // which makes the registry ignore late results of the removed check.
        let is_kept = instance.checks.iter().all(|check| old(check).is_some());
        let incarnation = before.filter(|_| is_kept).map_or(Incarnation(now), |record| record.incarnation);
        let record = Record {
            instance: Arc::clone(instance).into(),
            incarnation,
            described: now,
            is_maintained: before.is_some_and(|record| record.is_maintained),
            checks: instance.checks.iter().map(|check| old(check).unwrap_or(new)).collect(),
        };
        let output = registered(&record);
        self.replace(now, (name, cursor), Some(record), changed);
        output
    }

    fn report(
        &mut self,
        now: u64,
        (name, incarnation): (&Name, Incarnation),
        check: &SmolStr,
        result: Checked,
        changed: &mut Vec<Query>,
    ) -> Output {
        let cursor = self.seek(name);
        let record = self.instances.at(cursor.record).filter(|record| record.incarnation == incarnation);
        let Some(record) = record else { return Output::Unknown };
        let Some(at) = record.instance.checks.iter().position(|other| other == check) else {
            return Output::Unknown;
        };
        if result.number <= record.checks[at].number {
            return Output::Stale(record.checks[at].number);
        }
        if result.status == record.checks[at].status {
            self.instances.edit(cursor.record, |record| record.checks[at] = result);
        } else {
            self.revise(now, (name, cursor), |record| record.checks[at] = result, changed);
        }
        Output::Done
    }

    /// Stores or removes an instance's record.
    fn replace(
        &mut self,
        now: u64,
        (name, cursor): (&Name, Cursors),
        after: Option<Record>,
        changed: &mut Vec<Query>,
    ) {
        let before = self.instances.at(cursor.record);
        let touched = Listed::of(before).touched(&name.service, Listed::of(after.as_ref()));
        match after {
            Some(record) => _ = self.instances.put(cursor.record, name.clone(), record),
            None => _ = self.instances.remove(name),
        }
        self.note(now, cursor.lists, touched, changed);
    }

    /// Updates an instance's check results or maintenance mode, and leaves its registered fields unchanged.
    fn revise(
        &mut self,
        now: u64,
        (name, cursor): (&Name, Cursors),
        change: impl FnOnce(&mut Record),
        changed: &mut Vec<Query>,
    ) {
        let was_healthy = self.instances.at(cursor.record).is_some_and(is_healthy);
        self.instances.edit(cursor.record, change);
        let Some(record) = self.instances.at(cursor.record) else { return };
        let tags = record.instance.sorted_tags();
        let after = Listed { is_there: true, is_healthy: is_healthy(record), tags: &tags };
        let before = Listed { is_healthy: was_healthy, ..after };
        let touched = before.touched(&name.service, after);
        self.note(now, cursor.lists, touched, changed);
    }

    /// Updates the size of every list of instances in `touched`, and sets the list's index to `now`.
    fn note(&mut self, now: u64, mut cursor: Cursor, touched: Vec<Touched>, changed: &mut Vec<Query>) {
        let mut is_new_name = false;
        for Touched { set, had, has } in touched {
            // The touched lists are usually adjacent in the map, so search from the previous one.
            cursor = self.lists.seek_after(cursor, &set);
            let members = self.lists.at(cursor).map_or(0, |list| list.members);
            let after = members + u32::from(has) - u32::from(had);
            if after == 0 {
                self.lists.remove(&set);
                self.emptied.record(set.tombstone_key(), now);
            } else {
                self.lists.put(cursor, set.clone(), List { index: now, members: after });
            }
            is_new_name |= !set.is_passing && (members == 0 || after == 0);
            changed.push(Query::Instances(set));
        }
        if is_new_name {
            self.services = now;
            changed.push(Query::Services);
        }
    }
}

fn is_healthy(record: &Record) -> bool {
    record.status() == Status::Passing
}

/// A list affected by a change to an instance. `had` and `has` say whether the list contains the instance
/// before and after the change.
struct Touched {
    set: Set,
    had: bool,
    has: bool,
}

/// The properties that determine which lists contain an instance.
#[derive(Clone, Copy)]
struct Listed<'r> {
    is_there: bool,
    is_healthy: bool,
    tags: &'r [SmolStr],
}

impl<'r> Listed<'r> {
    fn of(record: Option<&'r Record>) -> Self {
        let is_healthy = record.is_some_and(is_healthy);
        let tags = record.map_or(&[][..], |record| record.instance.tags.iter().as_slice());
        Listed { is_there: record.is_some(), is_healthy, tags }
    }

    /// Every list that contains the instance before a change (`self`) or after it (`after`), sorted.
    fn touched(self, service: &SmolStr, after: Listed) -> Vec<Touched> {
        let mut touched = Vec::with_capacity(2 + 2 * self.tags.len().max(after.tags.len()));
        let mut touch = |tag: Option<&SmolStr>, had, has| {
            let set = |is_passing| Set { service: service.clone(), tag: tag.cloned(), is_passing };
            touched.extend((had || has).then(|| Touched { set: set(false), had, has }));
            let (had, has) = (had && self.is_healthy, has && after.is_healthy);
            touched.extend((had || has).then(|| Touched { set: set(true), had, has }));
        };
        touch(None, self.is_there, after.is_there);
        let mut tags: Vec<&SmolStr> = self.tags.iter().chain(after.tags).collect();
        tags.sort_unstable();
        tags.dedup();
        for tag in tags {
            touch(Some(tag), self.tags.binary_search(tag).is_ok(), after.tags.binary_search(tag).is_ok());
        }
        touched
    }
}

fn registered(record: &Record) -> Output {
    Output::Registered { incarnation: record.incarnation, described: record.described }
}
