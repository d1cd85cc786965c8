//! The properties of the model.

pub(in crate::balance) mod reason;

use super::Queries;
use super::action::Action;
use super::state::State;
use quorate_spec::Claims;

/// Adds the claims.
pub(super) fn claims(claims: &mut Claims<Queries>) {
    claims
        .always_step(
            "RB-S17-replica",
            "a replica's indices never decrease, even when it installs a snapshot",
            indices_grow,
        )
        .because(reason::indices_grow)
        .when_step(a_replica_moves)
        .always_step(
            "RB-S17-watch",
            "a blocking query returns only a result that is newer than the client's",
            answers_are_newer,
        )
        .because(reason::answers_are_newer)
        .when_step(a_watcher_gets_a_result)
        .always(
            "RB-L3-index",
            "a replica's indices are determined by the entries that it has applied",
            indices_follow_the_log,
        )
        .because(reason::indices_follow_the_log)
        .at_end("RB-L3", "convergence: every server eventually applies the whole log", replicas_converge)
        .because(reason::replicas_converge)
        .at_end(
            "RB-L5",
            "no lost wake-up: every watching client eventually has the latest result",
            watchers_have_the_last_answer,
        )
        .because(reason::watchers_have_the_last_answer);
}

/// RB-S17 for replicas: a replica's indices never decrease. Compare consul#5358.
pub fn indices_grow(_: &Queries, before: &State, _: &Action, after: &State) -> bool {
    let replicas = before.replicas.iter().zip(&after.replicas);
    replicas
        .flat_map(|(before, after)| before.indices.iter().zip(&after.indices))
        .all(|(old, new)| old <= new)
}

/// RB-S17 for watchers: each answer is newer than the last, even after the watcher moves to a lagging
/// replica.
pub fn answers_are_newer(_: &Queries, before: &State, action: &Action, after: &State) -> bool {
    let Action::Hear { watcher } = *action else { return true };
    before.watchers[usize::from(watcher)].known < after.watchers[usize::from(watcher)].known
}

/// RB-L3, as an invariant: replicas that have applied the same entries have the same indices. consul#3890.
pub fn indices_follow_the_log(_: &Queries, state: &State) -> bool {
    state.replicas.iter().all(|replica| replica.indices == state.indices(replica.applied))
}

/// RB-L3 in final states: every replica has applied the whole log.
pub fn replicas_converge(_: &Queries, state: &State) -> bool {
    state.replicas.iter().all(|replica| usize::from(replica.applied) == state.log.len())
}

/// RB-L5: every watcher eventually has the latest result. Compare shuttle#167, where a waiter was cancelled
/// and the next one was never woken.
pub fn watchers_have_the_last_answer(model: &Queries, state: &State) -> bool {
    let last = state.indices(state.log.len() as u8);
    (0..).zip(&state.watchers).all(|(number, watcher)| watcher.known == last[model.list(number)])
}

fn a_replica_moves(_: &Queries, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Apply { .. } | Action::Install { .. })
}

fn a_watcher_gets_a_result(_: &Queries, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Hear { .. })
}
