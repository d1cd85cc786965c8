//! The builders of checks name a check alike, and their defaults are strict.

use crate::panics::run;
use quorate::prelude::*;
use quorate::registry::{Check, Conclusion, Judgement, PropertyResult, ProptestCheck, Sampling};
use quorate::trace::Form;

/// A counter that goes up to `most`, and back to 0 by a crash.
struct Counter {
    most: u8,
    can_crash: bool,
}

const SOUND: Counter = Counter { most: 3, can_crash: true };
const FAULTY: Counter = Counter { most: 9, can_crash: true };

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
        Some(if is_crash { 0 } else { self.most.min(count + 1) })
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

fn choosing(model: Counter) -> ProptestCheck<Counter> {
    ProptestCheck::new("toy", "counter", model, Form::serde())
}

fn result(check: impl Into<Check>) -> PropertyResult {
    run(&check.into(), "counter").results.remove(0)
}

fn is_met(check: impl Into<Check>) -> bool {
    result(check).judgement == Judgement::Met
}

#[test]
fn the_names_reach_the_check() {
    let sampled = Check::from(sampling(SOUND).scope("low", "up to 3").bound("most", 3).deep());
    let chosen = Check::from(choosing(SOUND).scope("low", "up to 3").bound("most", 3).deep());
    for (check, kind) in [(sampled, "random"), (chosen, "choices")] {
        let own = check.identity();
        assert_eq!([&own.kind, &own.scope, &check.properties()[0].id], [kind, "low", "small"]);
        assert!(check.is_deep() && own.bounds["most"] == 3, "{own:?}");
    }
}

#[test]
fn a_planted_defect_must_be_found() {
    assert!(is_met(sampling(FAULTY).planted("high")) && !is_met(sampling(SOUND).planted("high")));
    assert!(is_met(choosing(FAULTY).planted("high")) && !is_met(choosing(SOUND).planted("high")));
}

#[test]
fn random_runs_must_take_every_kind_of_action() {
    let steady = || sampling(Counter { can_crash: false, ..SOUND });
    assert_eq!(result(steady()).sentence.as_deref(), Some("never exercised: crash"));
    assert!(is_met(steady().exercised(&["up"])));
}

#[test]
fn faults_are_rare_and_counted_without_being_named() {
    let Conclusion::Sampled { steps, faults, .. } = result(sampling(SOUND)).conclusion else { panic!() };
    assert!(0 < faults && faults < steps / 4, "{faults} faults in {steps} steps");
}

#[test]
fn chosen_runs_fail_for_any_broken_claim_and_only_the_named_one_is_expected() {
    let found = result(choosing(FAULTY).property("digit"));
    assert!(found.judgement != Judgement::Met && found.trace.is_some(), "{found:?}");
    assert!(is_met(choosing(FAULTY).violated("small")) && !is_met(choosing(FAULTY).violated("digit")));
}

#[test]
fn chosen_runs_must_trigger_every_claim() {
    assert!(is_met(choosing(SOUND)) && !is_met(choosing(SOUND).steps(2)));
    assert!(is_met(choosing(SOUND).steps(2).untested(&[("three", "the runs are too short")])));
}
