//! Tells whether a violation needs the default slow disk.

use super::format::REFINES;
use super::record::Recorder;
use crate::engine::signals::atomic_writes::AtomicWrites;
use crate::steps;
use crate::verdict::Run;
use quorate_spec::Spec;
use std::fmt::Debug;

/// The likely causes, if `run` violates `property` only because the default disk is slow. `init` is the index of its
/// initial state.
pub(super) fn advice<M>(
    model: &M,
    recorder: &Recorder<'_, M>,
    init: usize,
    actions: &[(M::Action, M::State)],
    property: &str,
) -> Option<String>
where
    M: Spec<State: Clone, Action: Clone + Debug>,
{
    if !model.hooks().has_default_slow_disk() || AtomicWrites::are_assumed() {
        return None;
    }

    let _assumed = AtomicWrites::assume();
    let mut run: Run<M> = Run { init: steps::initial_at(model, init)?, steps: Vec::new() };
    for (action, _) in actions {
        // A sync has nothing left to do, and is no step.
        if let Some(next) = steps::take(model, run.last(), action.clone()) {
            run.steps.push((action.clone(), next));
        }
    }
    if recorder.found_at(property, &run.init, &run.steps).is_some() {
        return None;
    }

    let cause = if recorder.knows(REFINES) {
        "the mapping assumes atomic writes (map `Observation::Durable`, or say `.atomic_writes()`)"
    } else {
        "the claim assumes `.atomic_writes()`"
    };
    Some(format!("these steps pass if each write is synced at once, so a `barrier` is missing, or {cause}"))
}
