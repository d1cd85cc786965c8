//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use quorate_spec::words::plural;
use quorate_spec::{Step, Violation, property};

/// Explains a violation of RB-S17-replica (a replica's indices never decrease, even when it installs a
/// snapshot).
pub(super) fn indices_grow(run: &Violation<Queries>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    before.replicas.iter().zip(&after.replicas).enumerate().find_map(|(replica, (old, new))| {
        let changes = (0..old.indices.len()).map(|list| (list, old.indices[list].0, new.indices[list].0));
        property::monotonicity(&format!("at replica {replica}, the index of list"), changes).err()
    })
}

/// Explains a violation of RB-S17-watch (a blocking query returns only a result that is newer than the
/// client's).
pub(super) fn answers_are_newer(run: &Violation<Queries>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let Action::Hear { watcher } = *event else { return None };
    let known = |state: &State| state.watchers[usize::from(watcher)].known.0;
    Some(format!(
        "watcher {watcher} receives the result with index {}, although it got index {} {}",
        known(after),
        known(before),
        run.when(|past| known(past) == known(before))
    ))
}

/// Explains a violation of RB-L3-index (a replica's indices are determined by the entries that it has
/// applied).
pub(super) fn indices_follow_the_log(run: &Violation<Queries>) -> Option<String> {
    let state = run.last;
    (0..).zip(&state.replicas).find_map(|(number, replica)| {
        let expected = state.indices(replica.applied);
        let list = (0..expected.len()).find(|list| replica.indices[*list] != expected[*list])?;
        Some(format!(
            "replica {number} gives list {list} the index {}, but after {} of the log that list must have \
             index {}, that of its last change",
            replica.indices[list].0,
            plural(replica.applied, "entry"),
            expected[list].0
        ))
    })
}

/// Explains a violation of RB-L3 (every server eventually applies the whole log).
pub(in crate::balance) fn replicas_converge(run: &Violation<Queries>) -> Option<String> {
    let state = run.last;
    let (number, replica) =
        (0..).zip(&state.replicas).find(|(_, replica)| usize::from(replica.applied) != state.log.len())?;
    Some(format!(
        "the log has {}, but replica {number} is left with {} applied",
        plural(state.log.len(), "entry"),
        replica.applied
    ))
}

/// Explains a violation of RB-L5 (every watching client eventually has the latest result).
pub(in crate::balance) fn watchers_have_the_last_answer(run: &Violation<Queries>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    (0..).zip(&state.watchers).find_map(|(number, watcher)| {
        let latest = |state: &State| state.indices(state.log.len() as u8)[model.list(number)];
        if watcher.known == latest(state) {
            return None;
        }

        let when = run.when(|past| latest(past) == latest(state));
        Some(format!(
            "watcher {number} is left with the result of index {}, and never hears that its list changed \
             to index {} {when}",
            watcher.known.0,
            latest(state).0
        ))
    })
}
