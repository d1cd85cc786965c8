//! A plain breadth-first search of the reference simulator.

use super::case::{Case, Flag, View};
use super::simulator::State;
use std::collections::{BTreeMap, HashSet};

/// No further level is expanded once this many states are known.
const MAX_STATES: usize = 30;

pub(super) struct Expected {
    pub(super) initial: HashSet<State>,
    pub(super) views: HashSet<View>,
    /// The length of the shortest counterexample of each violated claim.
    pub(super) shortest: BTreeMap<&'static str, usize>,
    /// The depth at which the search was cut; `None` if it is complete.
    pub(super) depth: Option<u32>,
    pub(super) levels: u32,
}

/// Runs begin after the first starts. They also begin before them if a crash can interrupt one, or one violates a claim.
fn initial(case: &Case) -> HashSet<State> {
    let mut initial = HashSet::new();
    let mut shows_start = case.has(Flag::BetweenOutputs) && case.budgets.crashes > 0;
    let mut pending = State::unstarted(case);
    while let Some(state) = pending.pop() {
        if !state.is_starting() {
            initial.insert(state);
            continue;
        }
        for step in state.steps(case).into_iter().filter(|step| !step.is_fault) {
            shows_start |= step.notices.contains(&1);
            pending.push(step.next);
        }
    }

    if shows_start {
        initial.extend(State::unstarted(case));
    }
    initial
}

pub(super) fn expected(case: &Case) -> Expected {
    let initial = initial(case);
    let mut known = initial.clone();
    let mut level = Vec::from_iter(initial.clone());
    let mut shortest = BTreeMap::new();
    let mut depth = 0;

    loop {
        if level.iter().any(|state| !case.is_safe(&state.view())) {
            shortest.entry("state").or_insert(depth);
        }
        if level.is_empty() || known.len() > MAX_STATES {
            let views = known.iter().map(State::view).collect();
            let levels = depth as u32;
            return Expected {
                initial,
                views,
                shortest,
                depth: (!level.is_empty()).then_some(levels),
                levels,
            };
        }

        for state in std::mem::take(&mut level) {
            let steps = state.steps(case);
            let (_, notice) = state.view();
            if notice.is_none() && steps.iter().all(|step| step.is_fault || step.next == state) {
                shortest.entry("end").or_insert(depth);
            }

            for step in steps {
                if step.notices.contains(&1) {
                    shortest.entry("step").or_insert(depth + 1);
                }
                if known.insert(step.next.clone()) {
                    level.push(step.next);
                }
            }
        }
        depth += 1;
    }
}
