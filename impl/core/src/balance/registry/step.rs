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

/// The most instances. Somebody who registers a new one at each start must not fill the memory of every server.
const MOST_INSTANCES: usize = 1_000_000;

/// The most bytes of all descriptions.
const HEAVIEST: u64 = 4 << 30;

/// The lists of a service that are loaded ahead: those of an instance with one tag.
const LISTS: usize = 4;

/// The place of an instance, and a place from which the lists of its service are soon found.
#[derive(Clone, Copy)]
struct Spots {
    record: Cursor,
    lists: Cursor,
}

impl Set {
    /// Its name in parts. A list of passing instances is another one.
    pub(super) fn words(&self) -> [&str; 3] {
        [&self.service, self.tag.as_deref().unwrap_or(""), if self.is_passing { "passing" } else { "" }]
    }
}

impl Name {
    /// Its two parts.
    pub(super) fn words(&self) -> [&str; 2] {
        [&self.service, &self.id]
    }
}

impl Registry {
    /// Performs a command, and adds every list that it changes to `changed`.
    pub(super) fn perform(&mut self, index: u64, command: &Command, changed: &mut Vec<Query>) -> Output {
        // 1 is the index of a list that never was, so the first entry must have a greater one.
        let now = index + 2;
        match command {
            Command::Register { instance, seen } => self.register(now, instance, *seen, changed),
            Command::Deregister { name, incarnation } => {
                let spot = self.seek(name);
                let record = self.instances.at(spot.record);
                if incarnation.is_some_and(|wanted| record.map(|own| own.incarnation) != Some(wanted)) {
                    return Output::Unknown;
                }
                let output = if record.is_some() { Output::Done } else { Output::Unknown };
                self.removed.bury(name.words(), now);
                self.replace(now, (name, spot), None, changed);
                output
            }
            Command::Report { name, incarnation, check, status, number } => {
                let result = Checked { status: *status, number: *number };
                self.report(now, (name, *incarnation), check, result, changed)
            }
            Command::Maintain { name, is_on } => {
                let spot = self.seek(name);
                let Some(record) = self.instances.at(spot.record) else { return Output::Unknown };
                if record.is_maintained != *is_on {
                    self.revise(now, (name, spot), |record| record.is_maintained = *is_on, changed);
                }
                Output::Done
            }
        }
    }

    /// Finds an instance, and the lists of its service. Both are loaded from memory at the same time.
    fn seek(&self, name: &Name) -> Spots {
        let all = Set { service: name.service.clone(), tag: None, is_passing: false };
        let (record, lists) = guess_both((&self.instances, name), (&self.lists, &all));
        self.instances.touch(record, 1, |name, record| {
            (name.service.is_heap_allocated(), record.is_maintained, record.instance.first_byte())
        });
        let tag = |set: &Set| set.tag.as_ref()?.bytes().next();
        self.lists.touch(lists, LISTS, |set, list| (set.service.is_heap_allocated(), list.members, tag(set)));
        Spots { record: self.instances.seek_after(record.before(), name), lists: lists.before() }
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
        let spot = self.seek(name);
        let before = self.instances.at(spot.record);
        if let Some(record) = before.filter(|record| *record.instance == **instance) {
            return registered(record);
        }
        let known = self.known(name);
        if seen < known {
            return Output::Stale(known);
        }
        let weight = |instance: &Instance| instance.weight() + 16 * instance.checks.len() as u64;
        let grows = before.is_none_or(|record| weight(&record.instance) < weight(instance));
        let is_full = grows && self.instances.weight() + weight(instance) > HEAVIEST;
        if is_full || (before.is_none() && self.instances.len() >= MOST_INSTANCES) {
            return Output::Full;
        }
        let old = |check: &SmolStr| {
            let record = before?;
            let at = record.instance.checks.iter().position(|other| other == check)?;
            record.checks.get(at).copied()
        };
        let new = Checked { status: Status::Critical, number: 0 };
        // A check may be new under an old name. Late results of the old one name an earlier registration.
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
        self.replace(now, (name, spot), Some(record), changed);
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
        let spot = self.seek(name);
        let record = self.instances.at(spot.record).filter(|record| record.incarnation == incarnation);
        let Some(record) = record else { return Output::Unknown };
        let Some(at) = record.instance.checks.iter().position(|other| other == check) else {
            return Output::Unknown;
        };
        if result.number <= record.checks[at].number {
            return Output::Stale(record.checks[at].number);
        }
        if result.status == record.checks[at].status {
            self.instances.edit(spot.record, |record| record.checks[at] = result);
        } else {
            self.revise(now, (name, spot), |record| record.checks[at] = result, changed);
        }
        Output::Done
    }

    /// Sets or removes a record.
    fn replace(
        &mut self,
        now: u64,
        (name, spot): (&Name, Spots),
        after: Option<Record>,
        changed: &mut Vec<Query>,
    ) {
        let before = self.instances.at(spot.record);
        let touched = Listed::of(before).touched(&name.service, Listed::of(after.as_ref()));
        match after {
            Some(record) => _ = self.instances.put(spot.record, name.clone(), record),
            None => _ = self.instances.remove(name),
        }
        self.note(now, spot.lists, touched, changed);
    }

    /// Changes what is known of an instance, but not its description.
    fn revise(
        &mut self,
        now: u64,
        (name, spot): (&Name, Spots),
        change: impl FnOnce(&mut Record),
        changed: &mut Vec<Query>,
    ) {
        let was_well = self.instances.at(spot.record).is_some_and(is_well);
        self.instances.edit(spot.record, change);
        let Some(record) = self.instances.at(spot.record) else { return };
        let tags = record.instance.sorted_tags();
        let after = Listed { is_there: true, is_well: is_well(record), tags: &tags };
        let before = Listed { is_well: was_well, ..after };
        let touched = before.touched(&name.service, after);
        self.note(now, spot.lists, touched, changed);
    }

    /// The index of every list that looks different now is `now`.
    fn note(&mut self, now: u64, mut spot: Cursor, touched: Vec<Touched>, changed: &mut Vec<Query>) {
        let mut is_new_name = false;
        for Touched { set, had, has } in touched {
            // These lists mostly stand side by side.
            spot = self.lists.seek_after(spot, &set);
            let members = self.lists.at(spot).map_or(0, |list| list.members);
            let after = members + u32::from(has) - u32::from(had);
            if after == 0 {
                self.lists.remove(&set);
                self.emptied.bury(set.words(), now);
            } else {
                self.lists.put(spot, set.clone(), List { index: now, members: after });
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

fn is_well(record: &Record) -> bool {
    record.status() == Status::Passing
}

/// A list that a change touches: was the instance in it, and is it?
struct Touched {
    set: Set,
    had: bool,
    has: bool,
}

/// The facts that decide in which lists an instance is.
#[derive(Clone, Copy)]
struct Listed<'r> {
    is_there: bool,
    is_well: bool,
    tags: &'r [SmolStr],
}

impl<'r> Listed<'r> {
    fn of(record: Option<&'r Record>) -> Self {
        let is_well = record.is_some_and(is_well);
        let tags = record.map_or(&[][..], |record| record.instance.tags.iter().as_slice());
        Listed { is_there: record.is_some(), is_well, tags }
    }

    /// Every list that an instance was in before a change or is in after it, in order.
    fn touched(self, service: &SmolStr, after: Listed) -> Vec<Touched> {
        let mut touched = Vec::with_capacity(2 + 2 * self.tags.len().max(after.tags.len()));
        let mut touch = |tag: Option<&SmolStr>, had, has| {
            let set = |is_passing| Set { service: service.clone(), tag: tag.cloned(), is_passing };
            touched.extend((had || has).then(|| Touched { set: set(false), had, has }));
            let (had, has) = (had && self.is_well, has && after.is_well);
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
