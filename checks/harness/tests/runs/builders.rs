//! The check builders share their setters, and their defaults are strict.

use crate::runs::panics::run;
use quorate::check::{Check, ProptestCheck, Sampling};
use quorate::judge::{Conclusion, Judgement, PropertyResult};
use quorate::prelude::*;
use quorate::trace::Form;

/// A counter that goes up to `max`. A crash resets it to 0.
struct Counter {
    max: u8,
    can_crash: bool,
}

const SOUND: Counter = Counter { max: 3, can_crash: true };
const FAULTY: Counter = Counter { max: 9, can_crash: true };

impl Model for Counter {
    type State = u8;
    type Action = bool;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, is_crash: &mut Vec<bool>) {
        is_crash.push(false);
        is_crash.extend(self.can_crash.then_some(true));
    }

    fn next_state(&self, count: &u8, is_crash: bool) -> Option<u8> {
        Some(if is_crash { 0 } else { self.max.min(count + 1) })
    }
}

impl Spec for Counter {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("up"), Kind("crash")]
    }

    fn kind(&self, is_crash: &bool) -> Kind {
        self.kinds()[usize::from(*is_crash)]
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.sometimes("three", "the count is 3", |_, count| *count == 3);
        claims.always("small", "the count is below 4", |_, count| *count < 4);
        claims.always("digit", "the count is below 10", |_, count| *count < 10);
    }
}

fn sampling(model: Counter) -> Sampling<Counter> {
    Sampling::new("toy", "counter", model, Form::serde())
}

fn proptest_check(model: Counter) -> ProptestCheck<Counter> {
    ProptestCheck::new("toy", "counter", model, Form::serde())
}

fn result(check: impl Into<Check>) -> PropertyResult {
    run(&check.into(), "counter").results.remove(0)
}

fn is_met(check: impl Into<Check>) -> bool {
    result(check).judgement == Judgement::Met
}

#[test]
fn scope_bound_and_tier_are_passed_to_the_check() {
    let sampled = Check::from(sampling(SOUND).scope("low", "up to 3").bound("max", 3).deep());
    let chosen = Check::from(proptest_check(SOUND).scope("low", "up to 3").bound("max", 3).deep());
    for (check, kind) in [(sampled, "random"), (chosen, "choices")] {
        let own = check.identity();
        assert_eq!([&own.kind, &own.scope, &check.properties()[0].id], [kind, "low", "small"]);
        assert!(check.is_deep() && own.bounds["max"] == 3, "{own:?}");
    }
}

#[test]
fn a_planted_defect_must_be_found() {
    assert!(is_met(sampling(FAULTY).planted("high")) && !is_met(sampling(SOUND).planted("high")));
    assert!(is_met(proptest_check(FAULTY).planted("high")) && !is_met(proptest_check(SOUND).planted("high")));
}

#[test]
fn random_runs_must_take_every_kind_of_action() {
    let steady = || sampling(Counter { can_crash: false, ..SOUND });
    assert_eq!(result(steady()).judgement.reason(), Some("no step of kind crash was ever taken"));
    assert!(is_met(steady().exercised(&["up"])));

    let steady = || proptest_check(Counter { can_crash: false, ..SOUND });
    assert_eq!(
        result(steady()).judgement,
        Judgement::Unmet("no step of kind crash was ever taken".to_owned())
    );
    assert!(is_met(steady().exercised(&["up"])));
}

#[test]
fn crashes_count_as_rare_faults_by_default() {
    let Conclusion::Sampled { steps, faults, .. } = result(sampling(SOUND)).conclusion else { panic!() };
    assert!(0 < faults && faults < steps / 4, "expected rare faults, got {faults} in {steps} steps");
}

#[test]
fn proptest_fails_on_any_violation_except_the_expected_one() {
    let found = result(proptest_check(FAULTY).property("digit"));
    assert!(found.judgement != Judgement::Met && found.trace.is_some(), "{found:?}");
    assert!(
        is_met(proptest_check(FAULTY).violated("small")) && !is_met(proptest_check(FAULTY).violated("digit"))
    );
}

#[test]
fn proptest_runs_must_trigger_every_claim() {
    assert!(is_met(proptest_check(SOUND)) && !is_met(proptest_check(SOUND).steps(2)));
    assert!(is_met(proptest_check(SOUND).steps(2).untested(&[("three", "the runs are too short")])));
}

#[test]
fn a_proptest_check_refuses_to_exempt_an_unknown_claim() {
    let drawn = ProptestCheck::drawn("toy", "counter", 0..1, |_| SOUND, Form::serde());
    for check in [proptest_check(SOUND), drawn] {
        let judgement = result(check.untested(&[("tree", "it is misspelt")])).judgement;
        assert!(
            judgement.reason().unwrap().starts_with("the check waives tree, but has nothing of that name")
        );
    }
}
