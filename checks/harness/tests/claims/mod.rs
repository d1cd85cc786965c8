//! Tests that a claim is evaluated exactly where its trigger holds, in searches, random runs and lockstep
//! tests.

use crate::properties::graph::{is_green, run, violated};
use quorate::check::{ProptestCheck, Sampling};
use quorate::engine::{Options, search};
use quorate::judge::Conclusion;
use quorate::trace::Form;
use quorate::verdict::Verdict;
use quorate_spec::{Claims, Kind, Spec, Truth};
use stateright::Model;

/// Counts from 0 to 3. Each claim is false wherever its trigger does not hold.
struct Counter;

impl Model for Counter {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, state: &u8, (): ()) -> Option<u8> {
        (*state < 3).then_some(state + 1)
    }
}

fn is_one(_: &Counter, state: &u8) -> bool {
    *state == 1
}

fn to_two(_: &Counter, _: &u8, (): &(), after: &u8) -> bool {
    *after == 2
}

fn never(_: &Counter, _: &u8) -> bool {
    false
}

impl Spec for Counter {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Count")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("Count")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("state", "the count is 1, when it is 1", is_one).when(is_one);
        claims.always_step("step", "a step to 2 leads to 2", to_two).when_step(to_two);
        claims.at_end("end", "the final count is 1, when it is 1", is_one).when(is_one);
        claims.sometimes("reached", "the count is 1, under a trigger that never fires", is_one).when(never);
    }
}

fn claims() -> Claims<Counter> {
    let mut claims = Claims::default();
    Counter.claims(&mut claims);
    claims
}

#[test]
fn a_claim_does_not_apply_where_its_trigger_does_not_hold() {
    let claims = claims();
    let [state, step, end, reached] = claims.as_slice() else { panic!("four claims") };
    assert_eq!(
        [0, 1, 2].map(|at| state.at_state(&Counter, &at)),
        [Truth::Silent, Truth::Holds, Truth::Silent]
    );
    assert_eq!(step.over_step(&Counter, &0, &(), &1), Truth::Silent);
    assert_eq!(step.over_step(&Counter, &1, &(), &2), Truth::Holds);
    assert_eq!(end.at_end(&Counter, &3), Truth::Silent);
    assert_eq!(end.at_end(&Counter, &1), Truth::Holds);
    assert_eq!(reached.at_state(&Counter, &1), Truth::Silent);
}

#[test]
fn searches_random_runs_and_proptest_runs_trigger_the_same_claims() {
    let report = search(&Counter, &Options { threads: 1, ..Options::default() });
    let reported: Vec<_> =
        report.findings.iter().map(|finding| (finding.claim.id(), finding.triggers)).collect();
    assert_eq!(reported, [("state", 1), ("step", 1), ("end", 0), ("reached", 0)]);
    assert!(matches!(report.findings[0].verdict, Verdict::Complete { .. }));
    assert!(matches!(report.findings[2].verdict, Verdict::Vacuous), "an untriggered claim must be vacuous");
    assert!(matches!(report.findings[3].verdict, Verdict::Unreached));

    for (id, triggers) in reported {
        let sampled = run(Sampling::new("p", "m", Counter, Form::debug()).seeds(0..1).steps(9).property(id));
        assert_ne!(sampled.results[0].conclusion, Conclusion::Violated);
        assert_eq!(sampled.results[0].triggers, triggers, "random runs must count {id} as the search does");
    }

    let proptest = || ProptestCheck::new("p", "m", Counter, Form::debug()).steps(9);
    assert!(!is_green(&run(proptest())));
    assert!(is_green(
        &run(proptest().untested(&[("end", "it ends at 3"), ("reached", "it has no trigger")]))
    ));
}

/// A model whose only state, the initial one, violates its claim.
struct BadStart;

impl Model for BadStart {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, _: &mut Vec<()>) {}

    fn next_state(&self, _: &u8, (): ()) -> Option<u8> {
        None
    }
}

impl Spec for BadStart {
    fn kinds(&self) -> Vec<Kind> {
        Vec::new()
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("none")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("positive", "the state is positive", |_, state| *state > 0);
    }
}

#[test]
fn a_proptest_run_checks_claims_in_the_initial_state() {
    assert_eq!(violated(ProptestCheck::new("p", "m", BadStart, Form::debug())), ["positive"]);
}

/// Adds invalid claims with `add`, and returns the resulting panic message.
fn refused(add: fn(&mut Claims<Counter>)) -> String {
    let panic =
        std::panic::catch_unwind(|| add(&mut Claims::default())).expect_err("adding the claims must panic");
    panic.downcast_ref::<String>().expect("expected a panic message").clone()
}

#[test]
fn a_blank_or_duplicate_id_panics_and_names_the_model_and_the_claims() {
    let twice = refused(|claims| {
        claims.always("C-1", "is small", never).sometimes("C-1", "is large", is_one);
    });
    assert_eq!(
        twice,
        "harness::claims::Counter: two claims have the id \"C-1\": \"is small\" and \"is large\""
    );
    let blank = refused(|claims| {
        claims.always("", "is small", never);
    });
    assert_eq!(blank, "harness::claims::Counter: the claim \"is small\" has a blank id");
    let blank = refused(|claims| {
        claims.at_end(" \t\n", "is small", never);
    });
    assert_eq!(blank, "harness::claims::Counter: the claim \"is small\" has a blank id");
}

#[test]
fn adding_a_second_trigger_to_a_claim_panics() {
    let twice = refused(|claims| {
        claims.always("C-1", "is small", never).when(is_one).when(never);
    });
    assert_eq!(twice, "C-1: the claim already has a trigger; combine both conditions in one function");
}

/// A light that can be switched on. Switching it on again is a stuttering step.
struct Light {
    /// Whether to claim that the light is never switched on twice.
    only_once: bool,
}

impl Model for Light {
    type State = bool;
    type Action = ();

    fn init_states(&self) -> Vec<bool> {
        vec![false]
    }

    fn actions(&self, _: &bool, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, _: &bool, (): ()) -> Option<bool> {
        Some(true)
    }
}

impl Spec for Light {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Switch")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("Switch")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        let again = |_: &Light, before: &bool, (): &(), _: &bool| *before;
        claims.always_step("stays", "the light stays on", |_, _, (), after| *after).when_step(again);
        if self.only_once {
            claims.always_step("once", "the light is switched on only once", |_, before, (), _| !before);
        }
    }

    fn is_stutter(&self, before: &bool, after: &bool) -> bool {
        before == after
    }
}

/// Random runs leave out steps that change nothing, and still evaluate the claims about them.
#[test]
fn a_stuttering_step_omitted_from_a_random_run_still_triggers_claims() {
    let outcome =
        run(Sampling::new("p", "m", Light { only_once: false }, Form::debug()).seeds(0..1).steps(9));
    assert!(is_green(&outcome), "{outcome:?}");
    assert_eq!((outcome.results[0].transitions, outcome.results[0].triggers), (1, 1));
}

#[test]
fn a_stuttering_step_that_violates_a_claim_stays_in_the_random_run() {
    let outcome = run(Sampling::new("p", "m", Light { only_once: true }, Form::debug()).seeds(0..1).steps(9));
    let result = &outcome.results[0];
    assert_eq!(
        (&*result.property, &result.conclusion, result.trace_steps),
        ("once", &Conclusion::Violated, Some(2))
    );
}
