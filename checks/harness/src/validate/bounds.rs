//! What a validation has left unchecked.

use super::causality::{unordered_neighbours, unordered_pairs};
use super::outcome::Outcome;
use super::recording::Recording;
use crate::judge::Bound;
use quorate_spec::words::list;
use quorate_spec::words::plural;

/// A report names this many pairs of unordered files or events, and counts the rest.
const NAMED_PAIRS: usize = 3;

pub(super) fn of(recording: &Recording, outcome: &Outcome) -> Vec<Bound> {
    let mut bounds = Vec::from_iter(recording.notes.iter().chain(&outcome.caveats).cloned().map(Bound::Note));
    bounds.extend(Bound::unevaluated(&outcome.uncompared, "logged, but the action has no such field"));

    // The others weaken only an acceptance.
    if outcome.stop.is_none() {
        bounds.extend(unknowns(recording, outcome).into_iter().map(Bound::Note));
    }
    bounds
}

/// What the log does not say: fields, steps and the order of events.
fn unknowns(recording: &Recording, outcome: &Outcome) -> Vec<String> {
    let mut lines = Vec::new();
    if !outcome.missing.is_empty() {
        let fields =
            outcome.missing.iter().map(|(field, count)| format!("{field} in {}", plural(count, "event")));
        lines.push(format!("Not logged, so any value was accepted: {}.", list(fields)));
    }
    if !outcome.assumed.is_empty() {
        let total = plural(outcome.assumed.values().sum::<usize>(), "unlogged step");
        let kinds = outcome.assumed.iter().map(|(kind, count)| format!("{kind} ×{count}"));
        lines.push(format!("Assumed {total}: {}.", list(kinds)));
    }

    let files = unordered_pairs(recording);
    lines.extend(unordered("files", &files, |process| {
        recording.processes[process].file.display().to_string()
    }));

    let mut events = unordered_neighbours(recording);
    events.retain(|(one, other)| {
        let pair = (one.process.min(other.process), one.process.max(other.process));
        files.binary_search(&pair).is_err()
    });
    lines.extend(unordered("events", &events, |id| {
        format!("{} ({})", recording.location(id), recording.event(id).summary())
    }));
    lines
}

fn unordered<T: Copy>(what: &str, pairs: &[(T, T)], name: impl Fn(T) -> String) -> Option<String> {
    let mut named = Vec::new();
    for (one, other) in pairs.iter().take(NAMED_PAIRS) {
        named.push(format!("{} and {}", name(*one), name(*other)));
    }
    if pairs.len() > NAMED_PAIRS {
        named.push(plural(pairs.len() - NAMED_PAIRS, "more pair"));
    }

    let advice = "Steps that overlap go unnoticed unless `send` and `receive` link them.";
    (!named.is_empty()).then(|| format!("Nothing orders these {what}: {}. {advice}", named.join("; ")))
}
