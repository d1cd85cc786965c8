//! Tests that a refinement search verifies its assumptions about the mapping and the specification.

use quorate::engine::{Options, search};
use quorate::refine::{Mapping, Refinement, Walk};
use quorate::verdict::Verdict;
use quorate_spec::{Claims, Kind, Spec};
use stateright::Model;

/// A count, and a flag that the specification never changes.
type State = (u8, bool);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Step {
    Count,
    Leak,
    /// Increments the count and changes the flag in one step.
    Slip,
}

/// The specification: counts up to 2. As in many models, only `actions` checks this limit, and `next_state`
/// does not.
struct Counter;

/// The implementation: counts up to `max`, and may wrongly change the flag.
struct Code {
    max: u8,
    leaks: bool,
    slips: bool,
}

impl Model for Counter {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        vec![(0, false)]
    }

    fn actions(&self, (count, _): &State, actions: &mut Vec<Step>) {
        actions.extend((*count < 2).then_some(Step::Count));
    }

    fn next_state(&self, (count, flag): &State, step: Step) -> Option<State> {
        Some(match step {
            Step::Count => (count + 1, *flag),
            Step::Leak => (*count, true),
            Step::Slip => (count + 1, true),
        })
    }
}

impl Model for Code {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        vec![(0, false)]
    }

    fn actions(&self, (count, _): &State, actions: &mut Vec<Step>) {
        actions.extend((*count < self.max).then_some(Step::Count));
        actions.extend(self.leaks.then_some(Step::Leak));
        actions.extend((self.slips && *count < self.max).then_some(Step::Slip));
    }

    fn next_state(&self, state: &State, step: Step) -> Option<State> {
        Counter.next_state(state, step)
    }
}

macro_rules! counts {
    ($($model:ty)*) => { $(impl Spec for $model {
        fn kinds(&self) -> Vec<Kind> {
            vec![Kind("count")]
        }

        fn kind(&self, _: &Step) -> Kind {
            Kind("count")
        }

        fn claims(&self, _: &mut Claims<Self>) {}
    })* };
}

counts!(Counter Code);

struct AsCounter;

impl Mapping for AsCounter {
    type Concrete = Code;
    type Abstract = Counter;

    fn specification(&self) -> &Counter {
        &Counter
    }

    fn abstraction(&self, _: &Code, state: &State) -> State {
        *state
    }

    /// A deliberately incomplete `view`: it omits the flag, although `abstraction` reads the flag.
    fn view(&self, _: &Code, (count, _): &State) -> u128 {
        (*count).into()
    }

    fn witness(&self, _: &Code, _: &State, step: &Step, _: &State, walk: &mut Walk<'_, Counter>) {
        if *step != Step::Leak {
            walk.take(Step::Count);
        }
    }

    fn same(&self, wanted: &Step, named: &Step) -> bool {
        wanted == named
    }
}

/// The length of the shortest refinement counterexample, if there is one.
fn steps(max: u8, leaks: bool) -> Option<usize> {
    refuted(Code { max, leaks, slips: false })
}

fn refuted(code: Code) -> Option<usize> {
    let report = search(&Refinement::new(code, AsCounter), &Options::single());
    match &report.findings[0].verdict {
        Verdict::Violated(run) => Some(run.len()),
        verdict => {
            assert!(verdict.is_green(), "{verdict:?}");
            None
        }
    }
}

#[test]
fn refinement_fails_if_a_step_maps_to_a_disabled_specification_action() {
    assert_eq!(steps(2, false), None);
    assert_eq!(steps(3, false), Some(3));
}

#[test]
fn a_step_mapped_to_no_action_may_not_change_a_field_even_if_the_cache_key_omits_it() {
    assert_eq!(steps(2, true), Some(1));
}

#[test]
fn a_step_mapped_to_an_action_may_not_change_another_field_even_if_the_cache_key_omits_it() {
    assert_eq!(refuted(Code { max: 2, leaks: false, slips: true }), Some(1));
}
