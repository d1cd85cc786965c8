//! LK-S18 across leader changes, with clocks that are not zero. Source: Burrows, *The Chubby lock service* (OSDI'06) §2.4.

use super::{
    Applied, Sequences, Step, consistent,
    entries::{MUTEX, SESSIONS, acquire, expire, kind, open},
    kinds,
};
use quorate_core::lock::{Command, Delay, Demand, Entry, Lock};
use quorate_machine::NodeId;
use quorate_spec::words::{named, plural};
use quorate_spec::{Claims, Violation};

const NAME: &str = "lock";
const DELAY_MS: u32 = 730;
/// The leader's clock at every expiry. It does not fit in 32 bits.
const EXPIRED_MS: u64 = 1_700_000_000_123;
/// The end of every lock-delay.
const UNTIL_MS: u64 = EXPIRED_MS + DELAY_MS as u64;
const DEMAND: Demand = Demand { delay_ms: DELAY_MS, ..MUTEX };

/// The holder of a lock with a lock-delay expires, and the leader changes at any moment. A leader's clock may be behind the
/// time of the expiry, or just before, at or after the end of the delay.
pub fn delay() -> Sequences {
    let begin = vec![open(), open(), acquire(SESSIONS[0], NAME, DEMAND)];
    let kinds = kinds(&["Acquire", "Expire", "Lead", "Elapsed"]);
    Sequences { begin, offer, longest: 6, kinds, kind, claims, apply: None }
}

fn offer(applied: &Applied) -> Vec<Entry> {
    let clocks = [EXPIRED_MS - 5_000, UNTIL_MS - 1, UNTIL_MS, UNTIL_MS + 1];
    let mut entries: Vec<Entry> = clocks.map(|at_ms| Entry::Elapsed { name: NAME.to_owned(), at_ms }).into();
    let term = applied.machine.tree.term() + 1;
    entries.push(Entry::Tree(Command::Lead { term, leader: NodeId((term % 2) as u16) }));
    entries.push(acquire(SESSIONS[1], NAME, DEMAND));
    entries.extend(SESSIONS.into_iter().filter_map(|session| expire(applied, session, EXPIRED_MS)));
    entries
}

fn claims(claims: &mut Claims<Sequences>) {
    claims
        .every_step(
            "LK-S18-start",
            "the expiry of a holder blocks its lock for the holder's lock-delay",
            is_blocked,
        )
        .because(why_mistimed)
        .on(|step| match step.event {
            Entry::Tree(Command::Expire { session, .. }) => {
                step.before.machine.locks.holds(*session, NAME).is_some()
            }
            _ => false,
        })
        .every_step(
            "LK-S18",
            "lock-delay: the lock stays blocked until a leader's clock reaches the end",
            is_blocked,
        )
        .because(why_mistimed)
        .on(|step| is_delayed(step.before) && !reaches_the_end(step) && !changes_the_leader(step))
        .every_step("LK-S18-leader", "a leader change neither ends nor extends a lock-delay", is_blocked)
        .because(why_mistimed)
        .on(|step| is_delayed(step.before) && changes_the_leader(step))
        .every_step("LK-S18-end", "a lock-delay ends when a leader's clock reaches its end", |step| {
            !is_delayed(step.after)
        })
        .because(why_mistimed)
        .on(|step| is_delayed(step.before) && reaches_the_end(step));
    consistent(claims);
}

fn lock(applied: &Applied) -> Option<&Lock> {
    applied.machine.locks.get(NAME)
}

fn is_delayed(applied: &Applied) -> bool {
    lock(applied).is_some_and(|lock| !lock.delays.is_empty())
}

/// Whether the lock has no holder after the step, and is blocked until [`UNTIL_MS`].
fn is_blocked(step: &Step) -> bool {
    let delay = Delay { share: 1, until_ms: UNTIL_MS };
    lock(step.after).is_some_and(|lock| lock.holders.is_empty() && lock.delays == [delay])
}

fn reaches_the_end(step: &Step) -> bool {
    matches!(step.event, Entry::Elapsed { at_ms: UNTIL_MS.., .. })
}

fn changes_the_leader(step: &Step) -> bool {
    matches!(step.event, Entry::Tree(Command::Lead { .. }))
}

fn why_mistimed(run: &Violation<Sequences>) -> Option<String> {
    let step = &run.step()?;
    let ends = lock(step.after)
        .into_iter()
        .flat_map(|lock| &lock.delays)
        .map(|delay| format!("until {} ms", delay.until_ms));
    let holders = plural(lock(step.after).map_or(0, |lock| lock.holders.len()), "holder");
    let clock = if reaches_the_end(step) { "the leader's" } else { "no leader's" };
    Some(format!(
        "{clock} clock has reached the end of the lock-delay at {UNTIL_MS} ms, but the lock has \
         {holders} and {}",
        named("delay", ends)
    ))
}
