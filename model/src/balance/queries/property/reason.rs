//! The reason for a violation of each claim.

use super::*;
use quorate_spec::words::plural;
use quorate_spec::{Step, Violation, property};

pub(super) fn indices_grow(run: &Violation<Queries>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    before.replicas.iter().zip(&after.replicas).zip(0..).find_map(|((old, new), replica)| {
        let changes = old.indices.iter().zip(new.indices).zip(0..).map(|((old, new), at)| (at, old.0, new.0));
        property::monotonicity(&format!("at replica {replica}, the index of list"), changes).err()
    })
}

pub(super) fn answers_are_newer(run: &Violation<Queries>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let Action::Hear { watcher } = *event else { return None };
    let known = |it: &State| it.watchers[usize::from(watcher)].known.0;
    Some(format!(
        "watcher {watcher} receives the result with index {}, although it got index {} {}",
        known(after),
        known(before),
        run.when(|it| known(it) == known(before))
    ))
}

pub(super) fn indices_follow_the_log(run: &Violation<Queries>) -> Option<String> {
    let state = run.last;
    (0..).zip(&state.replicas).find_map(|(number, replica)| {
        let (at, (own, due)) = (0..)
            .zip(replica.indices.into_iter().zip(state.indices(replica.applied)))
            .find(|(_, it)| it.0 != it.1)?;
        Some(format!(
            "replica {number} gives list {at} the index {}, but after {} of the log that list must have \
             index {}, that of its last change",
            own.0,
            plural(replica.applied, "entry"),
            due.0
        ))
    })
}

pub(in crate::balance) fn replicas_converge(run: &Violation<Queries>) -> Option<String> {
    let state = run.last;
    let (number, replica) =
        (0..).zip(&state.replicas).find(|(_, it)| usize::from(it.applied) != state.log.len())?;
    Some(format!(
        "the log has {}, but replica {number} is left with {} applied",
        plural(state.log.len(), "entry"),
        replica.applied
    ))
}

pub(in crate::balance) fn watchers_have_the_last_answer(run: &Violation<Queries>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    (0..).zip(&state.watchers).find_map(|(number, watcher)| {
        let latest = |it: &State| it.indices(it.log.len() as u8)[model.list(number)];
        (watcher.known != latest(state)).then_some(())?;
        let when = run.when(|it| latest(it) == latest(state));
        Some(format!(
            "watcher {number} is left with the result of index {}, and never hears that its list changed \
             to index {} {when}",
            watcher.known.0,
            latest(state).0
        ))
    })
}
