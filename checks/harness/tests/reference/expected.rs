//! A plain breadth-first search of the reference simulator.

use super::case::{Case, Flag, View};
use super::simulator::{Event, State, Step};
use std::collections::{BTreeMap, HashSet};

/// No further level is expanded once this many states are known in which all nodes have started.
const MAX_STATES: usize = 30;

#[derive(Default)]
pub(super) struct Expected {
    pub(super) initial: HashSet<State>,
    pub(super) views: HashSet<View>,
    /// The views in which all nodes have started. A search need not show the others.
    pub(super) started_views: HashSet<View>,
    /// The length of the shortest counterexample of each violated claim.
    pub(super) shortest: BTreeMap<&'static str, usize>,
    /// The depth at which the search was cut; `None` if it is complete.
    pub(super) depth: Option<u32>,
    pub(super) levels: u32,
    /// The expanded states with their steps, including those that the scope withholds.
    pub(super) graph: Vec<(State, Vec<Step>)>,
}

/// Runs begin before the first starts. Those of a plain world also begin after them.
fn initial(case: &Case) -> HashSet<State> {
    if case.has(Flag::AfterStart) {
        return State::unstarted(case).into_iter().map(|state| state.prepared(case)).collect();
    }

    let mut pending = State::unstarted(case);
    let mut initial: HashSet<_> =
        pending.iter().flat_map(|state| state.clone().and_silent_starts(case)).collect();
    while !case.is_extended()
        && let Some(state) = pending.pop()
    {
        if state.is_starting() {
            let is_start = |step: &Step| !step.is_fault && matches!(step.event, Event::Start(_));
            pending.extend(state.steps(case).into_iter().filter(is_start).map(|step| step.next));
        } else {
            initial.insert(state);
        }
    }
    initial
}

/// Searches this many `levels`, or else as many as fit.
pub(super) fn expected(case: &Case, levels: Option<u32>) -> Expected {
    expected_within(case, levels, MAX_STATES)
}

pub(super) fn expected_within(case: &Case, levels: Option<u32>, max_states: usize) -> Expected {
    let mut found = Expected { initial: initial(case), ..Expected::default() };
    let mut known = found.initial.clone();
    let mut level = Vec::from_iter(known.clone());
    let mut started = 0;

    loop {
        let depth = found.levels as usize;
        for state in &level {
            found.views.insert(state.view());
            if !state.is_starting() {
                found.started_views.insert(state.view());
                started += 1;
            }
            if !case.is_safe(&state.view()) {
                found.shortest.entry("state").or_insert(depth);
            }
        }
        if level.is_empty() || levels.map_or(started > max_states, |levels| found.levels == levels) {
            return Expected { depth: (!level.is_empty()).then_some(found.levels), ..found };
        }

        for state in std::mem::take(&mut level) {
            let steps = state.steps(case);
            let possible = || steps.iter().filter(|step| !step.is_withheld);
            let (_, notice) = state.view();
            if notice.is_none() && possible().all(|step| step.is_fault || step.next == state) {
                found.shortest.entry("end").or_insert(depth);
            }

            for step in possible() {
                if step.notices.contains(&1) {
                    found.shortest.entry("step").or_insert(depth + 1);
                }
                for next in step.next.clone().and_silent_starts(case) {
                    if known.insert(next.clone()) {
                        level.push(next);
                    }
                }
            }
            found.graph.push((state, steps));
        }
        found.levels += 1;
    }
}
