//! A shortened run of a steered property test stays within the premises of its case.

use quorate::check::{Check, Context};
use quorate::prelude::*;
use quorate::proptest::strategy::Just;
use quorate::simulate::Steering;

/// A counter that must stay below 10. A jump gets there at once.
struct Counter;

#[derive(Clone, PartialEq, Debug, serde::Serialize)]
enum Action {
    Step,
    Jump,
}

impl Model for Counter {
    type State = u8;
    type Action = Action;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<Action>) {
        actions.extend([Action::Step, Action::Jump]);
    }

    fn next_state(&self, count: &u8, action: Action) -> Option<u8> {
        count.checked_add(if action == Action::Step { 1 } else { 10 })
    }
}

impl Spec for Counter {
    kinds!(Step, Jump);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("small", "the count stays below 10", |_, count| *count < 10);
    }
}

/// The case jumps only after five steps.
fn drawn(count: u8) -> Action {
    if count < 5 { Action::Step } else { Action::Jump }
}

fn steering(has_premises: &bool) -> Steering<Counter> {
    let steering = Steering::new(|_, count, _| vec![drawn(*count)]);
    if *has_premises { steering.allowing(|_, count, action| *action == drawn(*count)) } else { steering }
}

fn failure(has_premises: bool) -> String {
    let check = ProptestCheck::drawn("counter", "steered", Just(has_premises), |_| Counter, Form::debug())
        .steering_by(steering);
    let outcome = Check::from(check.steps(100).seed(1)).run(&Context::default(), "counter-steered");
    outcome.results.into_iter().find_map(|result| result.sentence).unwrap()
}

#[test]
fn a_shortened_run_takes_no_action_that_its_case_cannot_draw() {
    let within_premises = failure(true);
    assert!(within_premises.contains("at step 6,"), "{within_premises}");

    let without_premises = failure(false);
    assert!(without_premises.contains("at step 1,"), "{without_premises}");
}
