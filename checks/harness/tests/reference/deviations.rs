//! Compares searches with a bound on deviations with the runs of the reference simulator within that bound.

use super::case::{Case, Flag, connection_of};
use super::expected::Expected;
use super::findings::{Findings, Method};
use super::simulator::{Event, State, Step};
use proptest::prelude::*;
use proptest::test_runner::TestCaseResult;
use std::collections::HashMap;

/// No further level is expanded once this many states are known.
const MAX_STATES: usize = 40;

/// The place of a step in the default order of `docs/check/large-searches.md`. The simulator lists steps with equal places in order.
fn place(step: &Step) -> [usize; 4] {
    match step.event {
        Event::Sync(_) => [0; 4],
        Event::Deliver(packet) if connection_of(packet.message).is_none() => {
            [1, packet.to, packet.from, packet.message.into()]
        }
        Event::Deliver(_) => [2; 4],
        Event::Close(node, number) => [3, number.into(), 1 - node, 0],
        Event::Request(_) => [4; 4],
        Event::Start(_) => [5; 4],
        Event::Heal => [6; 4],
        Event::Timer(..) => [7; 4],
        _ => [8; 4],
    }
}

/// Unlike the harness, this keeps only the fewest deviations with which each state was reached.
fn expected(case: &Case, max: u8) -> Expected {
    let mut found = Expected::default();
    let mut fewest: HashMap<State, u8> =
        State::unstarted(case).into_iter().map(|state| (state.prepared(case), 0)).collect();
    let mut level = Vec::from_iter(fewest.clone());

    loop {
        let depth = found.levels as usize;
        for (state, _) in &level {
            found.views.insert(state.view());
            if !case.is_safe(&state.view()) {
                found.shortest.entry("state").or_insert(depth);
            }
        }
        if level.is_empty() || fewest.len() > MAX_STATES {
            return Expected { depth: (!level.is_empty()).then_some(found.levels), ..found };
        }

        for (state, before) in std::mem::take(&mut level) {
            let mut steps = state.steps(case);
            steps.retain(|step| !step.is_withheld);
            steps.sort_by_key(place);

            let default = steps.iter().position(|step| !step.is_fault && step.next != state);
            let (_, notice) = state.view();
            if default.is_none() && notice.is_none() {
                found.shortest.entry("end").or_insert(depth);
            }

            for (index, step) in steps.into_iter().enumerate() {
                let after =
                    before + u8::from(step.is_fault || default.is_some_and(|default| index > default));
                if after > max {
                    continue;
                }

                if step.notices.contains(&1) {
                    found.shortest.entry("step").or_insert(depth + 1);
                }
                if fewest.get(&step.next).is_none_or(|known| after < *known) {
                    fewest.insert(step.next.clone(), after);
                    level.push((step.next, after));
                }
            }
        }
        found.levels += 1;
    }
}

/// The manual leaves open how many steps the first starts and a lost suffix take, so the comparison leaves both out.
pub(super) fn agrees(case: &Case, max: u8) -> TestCaseResult {
    if case.may_lose_suffix() {
        return Ok(());
    }
    let mut case = case.clone();
    case.flags.push(Flag::AfterStart);

    let expected = expected(&case, max);
    let found = Findings::of(&case, Method::Deviations { depth: expected.depth, max });

    prop_assert_eq!(expected.views.difference(&found.visited).next(), None, "missed within {}", max);
    prop_assert_eq!(found.visited.difference(&expected.views).next(), None, "beyond {}", max);
    for (id, verdict) in &found.verdicts {
        prop_assert_eq!(found.length(id), expected.shortest.get(id).copied(), "{} within {}", id, max);
        prop_assert!(matches!(*verdict, "violated" | "bounded" | "vacuous"), "{} is {}", id, verdict);
    }
    Ok(())
}
