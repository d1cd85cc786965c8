//! The assumptions about a mapping and its specification are checked during the search.

use quorate::engine::{Options, search};
use quorate::refine::{Mapping, Refinement, Walk};
use quorate::verdict::Verdict;
use quorate_spec::{Claims, Kind, Spec};
use stateright::Model;

/// A count, and a flag that nothing may change.
type State = (u8, bool);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Step {
    Count,
    Leak,
    /// Counts and changes the flag in one step.
    Slip,
}

/// Counts up to 2. The guard is only in `actions`, as in many models.
struct Counter;

/// Counts up to `max`, and may change the flag.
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

    /// Omits the flag, although the abstraction reads it.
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
fn an_action_that_the_specification_does_not_offer_is_refused() {
    assert_eq!(steps(2, false), None);
    assert_eq!(steps(3, false), Some(3));
}

#[test]
fn an_incomplete_view_does_not_hide_a_change_in_a_stutter() {
    assert_eq!(steps(2, true), Some(1));
}

#[test]
fn an_incomplete_view_does_not_hide_a_change_during_an_action() {
    assert_eq!(refuted(Code { max: 2, leaks: false, slips: true }), Some(1));
}
