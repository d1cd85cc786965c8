//! The size thresholds of the store. They decide what a log replays to, so they are no settings, and this scope begins at them instead.

use super::sessions::{ENDED_MS, UNTIL_MS, acquire, open};
use super::{Applied, Sequences, Step, kind};
use crate::legacy::{keys::scopes::session, registry::scopes::SERVICE};
use quorate_core::balance::{
    keys,
    reaping::Entry,
    registry::{Chunk, Command, Instance, Name, Registry, Set},
};
use quorate_machine::Replicated;
use quorate_spec::{Claims, Kind, Violation};

/// The number of entries in a full page. As many lock-delays are enough for a sweep.
const PAGE: usize = 256;

#[inline]
fn names() -> impl Iterator<Item = String> {
    (0..PAGE).map(|number| format!("m{number:03}"))
}

#[inline]
fn register(id: &str) -> Entry {
    Entry::Registry(Command::Register {
        instance: Instance::new(Name::new(SERVICE, id), "host", 80).into(),
        seen: 0,
    })
}

#[inline]
fn end(number: u8, at_ms: u64) -> Entry {
    Entry::Keys(keys::Command::End { session: session(number), at_ms })
}

/// The instances, the keys and their lock-delays each fill one page. Entries add to its front or its end, and remove from it.
#[inline]
pub(super) fn pages() -> Sequences {
    let mut begin = vec![open(false), open(true)];
    begin.extend(names().flat_map(|name| [register(&name), acquire(session(0), &name, 0)]));
    begin.push(end(0, ENDED_MS));
    let kinds = ["Register", "Deregister", "Acquire", "End"].map(Kind).into();
    Sequences { begin, offer, longest: 2, kinds, kind, claims, apply: None }
}

#[inline]
fn offer(_: &Applied) -> Vec<Entry> {
    let deregister =
        Entry::Registry(Command::Deregister { name: Name::new(SERVICE, "z"), incarnation: None });
    let additions =
        ["a", "z"].into_iter().flat_map(|name| [register(name), acquire(session(1), name, ENDED_MS)]);
    additions.chain([deregister, end(1, UNTIL_MS - 1), end(1, UNTIL_MS)]).collect()
}

#[inline]
fn claims(claims: &mut Claims<Sequences>) {
    claims
        .always("whole-list", "the list of a service has its instances from every page", |_, applied| {
            let all = Set { service: SERVICE.into(), tag: None, is_passing: false };
            applied.machine.store.registry.members(&all).count() == applied.machine.store.registry.len()
        })
        .because(why_incomplete)
        .when(|_, applied| matches!(Registry::chunk(&applied.machine.store.registry, 2), Chunk::Instances(_)))
        .every_step("RB-S19-sweep", "a sweep removes exactly the lock-delays that have ended", |step| {
            names().all(|key| {
                step.after.machine.store.keys.is_resting(&key) == (swept_at(step) < Some(UNTIL_MS))
            })
        })
        .because(why_misswept)
        .on(|step| swept_at(step).is_some());
}

/// The clock of a step that ends an open session, which starts a sweep.
#[inline]
fn swept_at(step: &Step) -> Option<u64> {
    let Entry::Keys(keys::Command::End { session, at_ms }) = step.event else { return None };
    step.before.machine.store.keys.session(*session).map(|_| *at_ms)
}

#[inline]
fn why_incomplete(run: &Violation<Sequences>) -> Option<String> {
    let state = run.last;
    let (registry, all) =
        (&state.machine.store.registry, Set { service: SERVICE.into(), tag: None, is_passing: false });
    Some(format!(
        "the service has {} instances, but its list has {}",
        registry.len(),
        registry.members(&all).count()
    ))
}

#[inline]
fn why_misswept(run: &Violation<Sequences>) -> Option<String> {
    let step = &run.step()?;
    let left = names().filter(|key| step.after.machine.store.keys.is_resting(key)).count();
    Some(format!(
        "{PAGE} lock-delays end at {UNTIL_MS} ms, but a sweep at {} ms leaves {left}",
        swept_at(step)?
    ))
}
