//! The result of random runs lists the claims and actions that they require, and those that they excuse.

use super::server;
use quorate::check::{Check, Context, ProptestCheck, Sampling};
use quorate::judge::Judgement;
use quorate::proptest::prelude::{Just, any};
use quorate::trace::Form;
use serde_json::{Value, json};

/// The required and the excused names of a check that passes.
fn obligations(check: impl Into<Check>) -> [Value; 2] {
    let result = check.into().run(&Context { traces: None, ..Context::default() }, "lock").results.remove(0);
    assert_eq!(result.judgement, Judgement::Met);
    ["required", "excused"].map(|name| result.bounds[name].clone())
}

#[test]
fn random_runs_list_the_kinds_that_they_leave_out_and_the_claims_that_they_exempt() {
    let runs = || Sampling::new("lock", "server", server(true, false, false), Form::debug());

    let [required, excused] = obligations(runs());
    assert_eq!(required, json!({ "claims": ["refines"], "actions": ["Grant", "Release"] }));
    assert_eq!(excused, json!({ "claims": [], "actions": [] }));

    let [_, excused] = obligations(runs().exercised(&["Grant"]).untested(&[("refines", "a reason")]));
    assert_eq!(excused, json!({ "claims": ["refines"], "actions": ["Release"] }));
}

#[test]
fn a_property_test_lists_the_kinds_that_it_leaves_out() {
    let check =
        ProptestCheck::drawn("lock", "server", Just(()), |()| server(true, false, false), Form::debug());

    let [required, excused] = obligations(check.exercised(&["Grant"]));

    assert_eq!(required["claims"], json!(["refines"]));
    assert_eq!(excused["actions"], json!(["Release"]));
}

#[test]
fn an_action_of_the_model_is_excused_only_if_every_case_waives_it() {
    let build = |is_waived| server(true, false, is_waived);

    let [_, always] = obligations(ProptestCheck::drawn("lock", "server", Just(true), build, Form::debug()));
    let [_, sometimes] =
        obligations(ProptestCheck::drawn("lock", "server", any::<bool>(), build, Form::debug()));

    assert_eq!(always["actions"], json!(["Release"]));
    assert_eq!(sometimes["actions"], json!([]));
}
