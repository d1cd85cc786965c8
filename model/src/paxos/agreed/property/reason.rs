//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use quorate_spec::words::{list, named, plural};
use quorate_spec::{Step, Violation, property};

fn describe(entry: &Entry) -> String {
    match entry {
        Entry::Command(id) => format!("command {} of client {}", id.sequence, id.client.0),
        Entry::Evict(client) => format!("the eviction of client {}", client.0),
    }
}

/// Explains a violation of PX-S4 (an ordered entry keeps its index, and a server goes back only after a
/// crash).
pub(super) fn stability(run: &Violation<Agreed>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let lost = before.order.iter().enumerate().find(|(index, old)| after.order.get(*index) != Some(old));
    if let Some((index, old)) = lost {
        let when = run.when(|past| past.order.get(index) == Some(old));
        let new = list(after.order.get(index).map(describe));
        return Some(format!(
            "{} got index {index} of the log {when}, but that index now holds {new}",
            describe(old)
        ));
    }

    let servers = before.servers.iter().zip(&after.servers).enumerate();
    let changes = servers.map(|(server, (old, new))| (server, old.upto.0, new.upto.0));
    property::monotonicity("without a crash, the number of entries applied by server", changes).err()
}

/// Explains a violation of PX-S13 (every server has applied a prefix of the agreed log).
pub(super) fn executed_prefix(run: &Violation<Agreed>) -> Option<String> {
    let state = run.last;
    let (server, applied) =
        (0..).zip(&state.servers).find(|(_, applied)| !state.order.starts_with(&applied.entries))?;
    let (index, applied_entry) = applied
        .entries
        .iter()
        .enumerate()
        .find(|(index, applied_entry)| state.order.get(*index) != Some(applied_entry))?;

    Some(format!(
        "server {server} applied {} as entry {index}, but the log has {} there",
        describe(applied_entry),
        list(state.order.get(index).map(describe))
    ))
}

/// Explains a violation of PX-S14 (a command takes effect at most once, and every reply to it is the same).
pub(super) fn exactly_once(run: &Violation<Agreed>) -> Option<String> {
    let state = run.last;
    for (index, entry) in state.order.iter().enumerate() {
        if let Some(first) = state.order[..index].iter().position(|other| other == entry) {
            return Some(format!(
                "{} takes effect twice, as entries {first} and {index} of the log",
                describe(entry)
            ));
        }
    }

    state.calls.iter().find_map(|(id, call)| {
        let answer = call.answers.iter().find(|answer| state.place(*id) != Some(**answer))?;
        let position = named("entry", state.place(*id).map(|position| position.0));
        Some(format!(
            "{} took effect as {position} of the log, but is answered with the result of entry {}",
            describe(&Entry::Command(*id)),
            answer.0
        ))
    })
}

/// Explains a violation of PX-S15 (a snapshot at index i is the state after exactly i entries).
pub(super) fn snapshot_exact(run: &Violation<Agreed>) -> Option<String> {
    let state = run.last;
    let (server, applied) =
        (0..).zip(&state.servers).find(|(_, applied)| applied.entries.len() as u64 != applied.upto.0)?;
    Some(format!(
        "server {server} has a snapshot that is labelled as the state after {}, but contains {}",
        plural(applied.upto.0, "entry"),
        applied.entries.len()
    ))
}

/// Explains a violation of PX-S25 (no command of a client takes effect after the client is evicted).
pub(super) fn evicted_for_good(run: &Violation<Agreed>) -> Option<String> {
    let state = run.last;
    state.order.iter().enumerate().find_map(|(index, entry)| {
        let Entry::Command(id) = entry else { return None };
        let eviction = state.order[..index].iter().position(|other| *other == Entry::Evict(id.client))?;
        Some(format!(
            "{} takes effect, although its client was evicted {}",
            describe(entry),
            run.when(|past| past.order.len() > eviction)
        ))
    })
}

/// Explains a violation of PX-S17 (a read reflects every reply sent before the read began).
pub(super) fn reads_see_answers(run: &Violation<Agreed>) -> Option<String> {
    let state = run.last;
    let (id, read) =
        state.reads.iter().find(|(_, read)| read.answer.is_some_and(|answer| answer < read.covers))?;
    let shown = run.when(|past| past.shown() >= read.covers);
    let began = run.when(|past| past.reads.contains_key(id));

    Some(format!(
        "read {} began {began} and sees {} of the log, but a reply {shown} had already shown {}",
        id.0,
        plural(read.answer?.0, "entry"),
        plural(read.covers.0, "entry")
    ))
}
