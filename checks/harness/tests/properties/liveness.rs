//! Random runs judge a liveness claim where a run really ends.

use crate::properties::graph::{failures, is_green, run};
use quorate::judge::{Conclusion, Outcome};
use quorate::prelude::*;

/// Counts from 0 to `last`.
#[derive(Clone, Copy)]
struct Count {
    last: u8,
    stop: Stop,
    is_fair: bool,
    claims: fn(&mut Claims<Count>),
}

/// What keeps the count from going beyond `last`.
#[derive(Clone, Copy, PartialEq)]
enum Stop {
    End,
    /// An end, from which a fault leads on.
    Fault,
    Boundary,
    Budget,
}

const SHORT: Count = Count {
    last: 2,
    stop: Stop::End,
    is_fair: true,
    claims: |claims| {
        claims.always("small", "the count is small", |_, count| *count < 9);
        claims.eventually("three", "the count reaches 3", |_, count| *count == 3);
    },
};

impl Model for Count {
    type State = u8;
    /// Whether the step is a fault.
    type Action = bool;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, count: &u8, actions: &mut Vec<bool>) {
        actions.extend((*count < self.last || self.stop == Stop::Boundary).then_some(false));
        actions.extend((*count == self.last && self.stop == Stop::Fault).then_some(true));
    }

    fn next_state(&self, count: &u8, _: bool) -> Option<u8> {
        Some(count + 1)
    }

    fn within_boundary(&self, count: &u8) -> bool {
        self.stop != Stop::Boundary || *count <= self.last
    }
}

impl Spec for Count {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("count")]
    }

    fn kind(&self, _: &bool) -> Kind {
        Kind("count")
    }

    fn is_fault(&self, is_fault: &bool) -> bool {
        *is_fault
    }

    fn withheld(&self, count: &u8) -> Vec<bool> {
        Vec::from_iter((*count == self.last && self.stop == Stop::Budget).then_some(false))
    }

    fn fairness(&self) -> Vec<Fairness> {
        vec![if self.is_fair { Fairness::progress() } else { Fairness::none() }]
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        (self.claims)(claims);
    }
}

fn outcomes(model: Count, steps: usize) -> [Outcome; 2] {
    [
        run(Sampling::new("p", "m", model, Form::debug()).seeds(0..3).steps(steps)),
        run(ProptestCheck::new("p", "m", model, Form::debug()).cases(20).steps(steps)),
    ]
}

#[track_caller]
fn assert_stops_short(model: Count, steps: usize) {
    for outcome in outcomes(model, 9) {
        let result = &outcome.results[0];
        let found = (&*result.property, &result.conclusion, result.trace_steps);
        assert_eq!(found, ("three", &Conclusion::Violated, Some(steps)), "{outcome:?}");
        assert!(failures(&outcome)[0].contains("the run stops for good"), "{outcome:?}");
    }
}

#[track_caller]
fn assert_only_listed(model: Count, steps: usize) {
    for outcome in outcomes(model, steps) {
        assert!(is_green(&outcome), "{outcome:?}");
        assert!(
            outcome.caveats().into_iter().any(|line| line.starts_with("not evaluated: three (")),
            "{outcome:?}"
        );
    }
}

#[test]
fn a_run_that_ends_short_of_its_goal_violates_the_claim() {
    assert_stops_short(SHORT, 2);
    assert_only_listed(Count { last: 3, ..SHORT }, 9);
}

#[test]
fn a_run_need_not_take_the_fault_that_would_reach_the_goal() {
    assert_stops_short(Count { stop: Stop::Fault, ..SHORT }, 2);
}

#[test]
fn an_end_that_a_bound_causes_does_not_count() {
    assert_only_listed(SHORT, 1);
    assert_only_listed(Count { stop: Stop::Boundary, ..SHORT }, 9);
    assert_only_listed(Count { stop: Stop::Budget, ..SHORT }, 9);
}

#[test]
fn a_bound_is_not_the_cause_if_it_disables_only_an_unfair_step() {
    for outcome in outcomes(Count { stop: Stop::Budget, is_fair: false, ..SHORT }, 9) {
        assert_eq!(outcome.results[0].conclusion, Conclusion::Violated);
    }
}

#[test]
fn every_form_of_liveness_is_judged_and_can_be_the_only_claim() {
    let forms: [fn(&mut Claims<Count>); 4] = [
        |claims| _ = claims.eventually("three", "it gets to 3", |_, count| *count == 3),
        |claims| _ = claims.leads_to("three", "1 leads to 3", |_, count| *count == 1, |_, count| *count == 3),
        |claims| _ = claims.always_eventually("three", "it returns to 3", |_, count| *count == 3),
        |claims| _ = claims.eventually_always("three", "it stays at 3", |_, count| *count == 3),
    ];
    for claims in forms {
        assert_stops_short(Count { claims, ..SHORT }, 2);
        assert_only_listed(Count { claims, last: 3, ..SHORT }, 9);

        for outcome in outcomes(Count { claims, stop: Stop::Budget, ..SHORT }, 9) {
            assert!(failures(&outcome)[0].contains("three is vacuous"), "{outcome:?}");
        }
    }
    assert_stops_short(Count { claims: forms[3], last: 4, ..SHORT }, 4);
}
