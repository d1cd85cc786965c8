//! The reason for a violation of each claim.

use super::*;
use quorate_spec::words::{list, named, plural};
use quorate_spec::{Step, Violation, property};

fn entry(entry: &Entry) -> String {
    match entry {
        Entry::Command(id) => format!("command {} of client {}", id.sequence, id.client.0),
        Entry::Evict(client) => format!("the eviction of client {}", client.0),
    }
}

pub(super) fn stability(run: &Violation<Agreed>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let lost = before.order.iter().enumerate().find(|(at, old)| after.order.get(*at) != Some(old));
    if let Some((at, old)) = lost {
        let when = run.when(|it| it.order.get(at) == Some(old));
        let new = list(after.order.get(at).map(entry));
        return Some(format!(
            "{} got index {at} of the log {when}, but that index now holds {new}",
            entry(old)
        ));
    }

    let changes = before
        .servers
        .iter()
        .zip(&after.servers)
        .zip(0..)
        .map(|((old, new), at)| (at, old.upto.0, new.upto.0));
    property::monotonicity("without a crash, the number of entries applied by server", changes).err()
}

pub(super) fn executed_prefix(run: &Violation<Agreed>) -> Option<String> {
    let state = run.last;
    let (server, applied) =
        (0..).zip(&state.servers).find(|(_, it)| !state.order.starts_with(&it.entries))?;
    let (at, own) = applied.entries.iter().enumerate().find(|(at, own)| state.order.get(*at) != Some(own))?;

    Some(format!(
        "server {server} applied {} as entry {at}, but the log has {} there",
        entry(own),
        list(state.order.get(at).map(entry))
    ))
}

pub(super) fn exactly_once(run: &Violation<Agreed>) -> Option<String> {
    let state = run.last;
    for (at, one) in state.order.iter().enumerate() {
        if let Some(first) = state.order[..at].iter().position(|other| other == one) {
            return Some(format!(
                "{} takes effect twice, as entries {first} and {at} of the log",
                entry(one)
            ));
        }
    }

    state.calls.iter().find_map(|(id, call)| {
        let answer = call.answers.iter().find(|answer| state.place(*id) != Some(**answer))?;
        let place = named("entry", state.place(*id).map(|place| place.0));
        Some(format!(
            "{} took effect as {place} of the log, but is answered with the result of entry {}",
            entry(&Entry::Command(*id)),
            answer.0
        ))
    })
}

pub(super) fn snapshot_exact(run: &Violation<Agreed>) -> Option<String> {
    let state = run.last;
    let (server, it) = (0..).zip(&state.servers).find(|(_, it)| it.entries.len() as u64 != it.upto.0)?;
    Some(format!(
        "server {server} has a snapshot that is labelled as the state after {}, but contains {}",
        plural(it.upto.0, "entry"),
        it.entries.len()
    ))
}

pub(super) fn evicted_for_good(run: &Violation<Agreed>) -> Option<String> {
    let state = run.last;
    state.order.iter().enumerate().find_map(|(at, one)| {
        let Entry::Command(id) = one else { return None };
        let end = state.order[..at].iter().position(|other| *other == Entry::Evict(id.client))?;
        Some(format!(
            "{} takes effect, although its client was evicted {}",
            entry(one),
            run.when(|it| it.order.len() > end)
        ))
    })
}

pub(super) fn reads_see_answers(run: &Violation<Agreed>) -> Option<String> {
    let state = run.last;
    let (id, read) = state.reads.iter().find(|(_, it)| it.answer.is_some_and(|answer| answer < it.covers))?;
    let shown = run.when(|it| it.shown() >= read.covers);
    let began = run.when(|it| it.reads.contains_key(id));

    Some(format!(
        "read {} began {began} and sees {} of the log, but a reply {shown} had already shown {}",
        id.0,
        plural(read.answer?.0, "entry"),
        plural(read.covers.0, "entry")
    ))
}
