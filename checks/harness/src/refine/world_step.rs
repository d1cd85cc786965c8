//! What every mapping of a world does with a step. `refines.rs` defines the terms.

use super::{Mapping, Refines, Walk};
use crate::user_code::guard::quietly;
use crate::world::{Checkable, Event, Ghost, Observation, Scope, Step, World};
use quorate_machine::NodeId;
use stateright::Model;
use std::borrow::Cow;
use std::time::Duration;

/// Passes each observation of the step to [`Refines::witness`], in order. `history` is the mapping's ghost before the
/// step. An event that no replica handles is a stutter, unless it is a tick.
pub(super) fn witness_event<R: Refines, G: Ghost<R::Machine>>(
    mapping: &R,
    step: &Step<R::Machine, G>,
    history: &R::Ghost,
    walk: &mut Walk<'_, R::Abstract>,
) {
    let model = step.model;
    if let Event::Tick { node } = step.event {
        let readings: Vec<_> = model.ticking(*node).map(|id| (id, step.after.now(id))).collect();
        return witness_ticks(mapping, &readings, history, walk);
    }

    let is_starting = step.before.is_starting();
    let Some((before, event)) = model.machine_step(step.before, step.event) else { return };
    let Some(node) = event.node() else { return };

    // The ghost passed with each observation must include the earlier observations of the same step. Most
    // steps have only one observation, so the ghost is cloned lazily.
    let mut ghost: Option<R::Ghost> = None;
    model.with_outputs(&before, &event, |outputs| {
        if let Some([old, new]) = &outputs.rollback {
            mapping.witness_rollback(node, old, new, history, walk);
            ghost.insert(R::Ghost::clone(history)).observe_rollback(node, old, new);
        }

        if let Some(input) = &outputs.input {
            mapping.witness_input(node, input, history, walk);
            ghost.insert(R::Ghost::clone(history)).observe_input(node, input);
        }

        let last = outputs.seen.iter().rposition(|seen| !mapping.never_witnesses(seen));
        let observations = &outputs.seen[..last.map_or(0, |last| last + 1)];
        for (index, seen) in observations.iter().enumerate() {
            if index > 0 {
                let updated = ghost.get_or_insert_with(|| R::Ghost::clone(history));
                updated.observe(node, &observations[index - 1]);
            }

            let current = ghost.as_ref().unwrap_or(history);
            if index == 0 && is_starting && matches!(seen, Observation::Restarted) {
                mapping.witness_first_start(node, current, walk);
            } else {
                mapping.witness(node, seen, current, walk);
            }
        }
    });
}

/// Passes the new reading of each clock to [`Refines::witness_tick`].
pub(super) fn witness_ticks<R: Refines>(
    mapping: &R,
    readings: &[(NodeId, Duration)],
    history: &R::Ghost,
    walk: &mut Walk<'_, R::Abstract>,
) {
    let mut ghost = history.clone();
    for &(node, now) in readings {
        mapping.witness_tick(node, now, &ghost, walk);
        ghost.observe_tick(node, now);
    }
}

/// See [`Mapping::witness_key`].
pub(super) fn witness_key<M: Checkable, G: Ghost<M>>(
    scope: &Scope<M, G>,
    before: &World<M, G>,
    event: &Event<M>,
) -> Option<u128> {
    if before.is_starting() {
        return None;
    }
    let (before, event) = scope.machine_step(before, event)?;
    scope.observed(&before, &event)
}

/// Makes the nodes' first starts steps of the runs, if one of them names an action of the specification or changes the
/// abstract state. Returns whether it did.
pub(super) fn search_start<M, G, R>(mapping: &R, scope: &mut Scope<M, G>) -> bool
where
    M: Checkable,
    G: Ghost<M>,
    R: Mapping<Concrete = Scope<M, G>>,
{
    // Every start that acts is a step of such a scope already.
    if scope.is_extended() {
        return false;
    }

    // A panic occurs again when the check takes the start as a step.
    let acts = quietly(|| has_acting_start(mapping, scope)).unwrap_or(true);
    if acts {
        scope.show_start();
    }
    acts
}

fn has_acting_start<M, G, R>(mapping: &R, scope: &Scope<M, G>) -> bool
where
    M: Checkable,
    G: Ghost<M>,
    R: Mapping<Concrete = Scope<M, G>>,
{
    // The initial state of a specification may already include the first start.
    let initial = mapping.specification().init_states();
    let is_initial = |world: &World<M, G>| initial.contains(&mapping.abstraction(scope, world));
    if !scope.unstarted_worlds().iter().all(is_initial) {
        return false;
    }

    scope.any_start(&|before, event, after| {
        // The walk gets no claims: the search checks them when it takes the step.
        let mut walk =
            Walk::new(mapping.specification(), &[], Cow::Owned(mapping.abstraction(scope, before)));
        mapping.witness(scope, before, event, after, &mut walk);
        !walk.taken().is_empty()
            || walk.refused().is_some()
            || *walk.state() != mapping.abstraction(scope, after)
    })
}
