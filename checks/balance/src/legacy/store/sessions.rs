//! A session with several keys. Its end must free all of them, each after the session's lock-delay.

use super::{Applied, Sequences, Step, kind};
use crate::legacy::keys::scopes::session;
use quorate_core::balance::{
    keys::{Command, Output, Refused, SessionId},
    reaping::Entry,
    store,
};
use quorate_machine::Replicated;
use quorate_spec::words::named;
use quorate_spec::{Claims, Kind, Violation};
use std::sync::Arc;

const KEYS: [&str; 2] = ["a", "b"];
const DELAY_MS: u32 = 730;
/// The clock at the end of every session. It does not fit in 32 bits.
pub(super) const ENDED_MS: u64 = 1_700_000_000_123;
/// The end of every lock-delay.
pub(super) const UNTIL_MS: u64 = ENDED_MS + DELAY_MS as u64;

/// The times at which a lock-delay is tested.
const CLOCKS_MS: [u64; 4] = [ENDED_MS - 5_000, UNTIL_MS - 1, UNTIL_MS, UNTIL_MS + 1];

/// Two sessions lock two keys and end. The second deletes its keys then. A third session stays open.
#[inline]
pub(super) fn two_keys() -> Sequences {
    let (begin, kinds) =
        ([false, true, false].map(open).into(), ["Acquire", "Release", "End"].map(Kind).into());
    Sequences { begin, offer, longest: 5, kinds, kind, claims, apply: None }
}

#[inline]
pub(super) fn open(deletes: bool) -> Entry {
    Entry::Keys(Command::Open { delay_ms: DELAY_MS, deletes })
}

#[inline]
pub(super) fn acquire(session: SessionId, key: &str, at_ms: u64) -> Entry {
    Entry::Keys(Command::Acquire { key: key.to_owned(), value: Arc::default(), session, at_ms })
}

#[inline]
fn offer(applied: &Applied) -> Vec<Entry> {
    let mut entries = Vec::new();
    for session in [0, 1].map(session) {
        entries.push(Entry::Keys(Command::End { session, at_ms: ENDED_MS }));
        entries.extend(KEYS.map(|key| match holder(applied, key) == Some(session) {
            true => Entry::Keys(Command::Release { key: key.to_owned(), value: Arc::default(), session }),
            false => acquire(session, key, UNTIL_MS),
        }));
    }
    entries
}

#[inline]
fn claims(claims: &mut Claims<Sequences>) {
    claims
        .every_step("RB-S19-keys", "a session that ends gives up all its keys", |step| {
            lost(step).iter().all(|key| holder(step.after, key).is_none())
        })
        .because(why_held)
        .on(|step| lost(step).len() > 1)
        .every_step(
            "RB-S19-clock",
            "each key of an ended session is blocked for exactly its lock-delay",
            |step| {
                lost(step).iter().all(|key| {
                    CLOCKS_MS.map(|at_ms| is_delayed(step.after, key, at_ms)) == [true, true, false, false]
                })
            },
        )
        .because(why_mistimed)
        .on(|step| !lost(step).is_empty());
}

#[inline]
fn holder(applied: &Applied, key: &str) -> Option<SessionId> {
    Some(applied.machine.store.keys.entry(key)?.holder?.session)
}

/// The keys that were held by the session that the step ends.
#[inline]
fn lost(step: &Step) -> Vec<&'static str> {
    let Entry::Keys(Command::End { session, .. }) = step.event else { return Vec::new() };
    KEYS.into_iter().filter(|key| holder(step.before, key) == Some(*session)).collect()
}

/// Whether a lock-delay would keep the third session from acquiring the key at this time.
#[inline]
fn is_delayed(applied: &Applied, key: &str, at_ms: u64) -> bool {
    let output = applied.machine.clone().apply(applied.index, &acquire(session(2), key, at_ms));
    output == store::Output::Keys(Output::Refused(Refused::Delayed))
}

#[inline]
fn why_held(run: &Violation<Sequences>) -> Option<String> {
    let step = &run.step()?;
    let kept = lost(step).into_iter().filter(|key| holder(step.after, key).is_some());
    Some(format!("the session has ended, but still holds {}", named("key", kept)))
}

#[inline]
fn why_mistimed(run: &Violation<Sequences>) -> Option<String> {
    let step = &run.step()?;
    let mut tries = lost(step).into_iter().flat_map(|key| CLOCKS_MS.map(|at_ms| (key, at_ms)));
    let (key, at_ms) =
        tries.find(|(key, at_ms)| is_delayed(step.after, key, *at_ms) != (*at_ms < UNTIL_MS))?;
    let found = if at_ms < UNTIL_MS { "free" } else { "blocked" };
    Some(format!(
        "the lock-delay of key {key} must end at {UNTIL_MS} ms, but the key is {found} at {at_ms} ms"
    ))
}
