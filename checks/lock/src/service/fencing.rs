//! LK-S2 for the guard of the native locks. Sources: Kleppmann, *How to do distributed locking* (2016); Burrows, *The Chubby
//! lock service* (OSDI'06) §2.4.

use super::{
    Applied, Sequences, Step, consistent,
    entries::{MUTEX, SESSIONS, acquire, caller, expire, keeps_nodes, kind, open, release, set},
    kinds,
};
use quorate_core::lock::{Demand, Entry, Operations, Output, ServiceOutput, Zxid};
use quorate_spec::words::named;
use quorate_spec::{Claims, Violation};

/// A mutex, and a semaphore that both sessions can hold at once.
const LOCKS: [(&str, Demand); 2] = [("mutex", MUTEX), ("semaphore", Demand { capacity: 2, ..MUTEX })];

/// Two sessions take two locks. Each sends guarded writes under both locks, with the zxid of any earlier request as the token.
pub fn fencing() -> Sequences {
    let kinds = kinds(&["Acquire", "Release", "Expire", "Guarded"]);
    Sequences { begin: vec![open(), open()], offer, longest: 4, kinds, kind, claims, apply: None }
}

fn offer(applied: &Applied) -> Vec<Entry> {
    let mut entries = Vec::new();
    for session in SESSIONS {
        entries.extend(expire(applied, session, 0));
        for (name, demand) in LOCKS {
            entries.push(acquire(session, name, demand));
            entries.extend(release(applied, session, name));
            entries.extend((SESSIONS.len() as u64 + 1..=applied.index).map(|token| Entry::Guarded {
                caller: caller(session),
                name: name.to_owned(),
                token: Zxid(token),
                at_ms: 1_234,
                operations: Operations::One(set("/", 1)),
            }));
        }
    }
    entries
}

fn claims(claims: &mut Claims<Sequences>) {
    claims
        .every_step(
            "LK-S2",
            "fencing: a guarded write is refused and changes no node, unless its sender holds the lock with \
             its token",
            is_refused,
        )
        .because(why_misjudged)
        .on(|step| has_valid_token(step) == Some(false))
        .every_step("LK-S2-holder", "a guarded write with the sender's current token takes effect", |step| {
            matches!(step.after.output, Some(ServiceOutput::Tree(Output::One(_)))) && !keeps_nodes(step)
        })
        .because(why_misjudged)
        .on(|step| has_valid_token(step) == Some(true));
    consistent(claims);
}

/// For a guarded write, whether its sender is among the holders of its lock, with its token.
fn has_valid_token(step: &Step) -> Option<bool> {
    let Entry::Guarded { caller, name, token, .. } = step.event else { return None };
    let mut holders = step.before.machine.locks.get(name).into_iter().flat_map(|lock| &lock.holders);
    Some(holders.any(|hold| (hold.session, hold.token) == (caller.session, *token)))
}

fn is_refused(step: &Step) -> bool {
    let output = &step.after.output;
    matches!(output, Some(ServiceOutput::NotHeld | ServiceOutput::Tree(Output::Refused(_))))
        && keeps_nodes(step)
}

fn why_misjudged(run: &Violation<Sequences>) -> Option<String> {
    let step = &run.step()?;
    let Entry::Guarded { caller, name, token, .. } = step.event else { return None };
    let held = named("token", step.before.machine.locks.holds(caller.session, name).map(|token| token.0));
    Some(format!(
        "session {} holds {held} of the {name}, but its write with token {} {}",
        caller.session.0,
        token.0,
        super::entries::outcome(step)
    ))
}
