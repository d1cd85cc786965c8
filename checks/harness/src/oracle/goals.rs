//! Finds out whether the runs of an oracle could have reached a goal of the model.

use crate::refine::Specification;
use crate::steps;
use crate::validate::{Rules, Taken};
use quorate_spec::{Claim, Gap, Truth};
use std::collections::HashSet;

/// The search gives up after this many steps. The goals are then left to other checks.
const MAX_STEPS: u64 = 100_000;

/// Notes whether a run reaches a goal in `state`. One is enough.
pub(super) fn note<S: Specification>(rules: &Rules<S>, state: &S::State, taken: &mut Taken) {
    taken.has_goal = taken.has_goal || reached(rules, state).is_some();
}

fn reached<S: Specification>(rules: &Rules<S>, state: &S::State) -> Option<&'static str> {
    rules.goals.iter().find(|goal| goal.at_state(&rules.model, state) == Truth::Holds).map(Claim::id)
}

/// The gap of runs that have reached no goal, if the model reaches one without a fault in at most `depth` steps.
pub(super) fn missed<S: Specification>(rules: &Rules<S>, depth: u64) -> Option<Gap> {
    if rules.goals.is_empty() {
        return None;
    }

    let model = &rules.model;
    let mut level = Vec::from_iter(steps::initial(model).into_iter().map(|(_, state)| state));
    let mut seen: HashSet<S::State> = level.iter().cloned().collect();
    let mut budget = MAX_STEPS;

    for distance in 0..=depth {
        if let Some(goal) = level.iter().find_map(|state| reached(rules, state)) {
            return Some(Gap::Aimless { goal, steps: distance });
        }
        if distance == depth || level.is_empty() || budget == 0 {
            break;
        }

        for state in std::mem::take(&mut level) {
            for action in steps::offers(model, &state).into_iter().filter(|action| !model.is_fault(action)) {
                budget = budget.saturating_sub(1);
                level.extend(steps::take(model, &state, action).filter(|next| seen.insert(next.clone())));
            }
            if budget == 0 {
                break;
            }
        }
    }
    None
}
