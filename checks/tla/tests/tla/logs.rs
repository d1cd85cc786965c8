//! Validation of logs.

use crate::fixture::*;
use quorate::prelude::*;
use quorate::validate::{LogVerdict, Unexplained, Validation, Validator};
use quorate_tla::{State, Tla, step};
use serde_json::{Value, json};

fn validated(validator: &Validator, lines: &[&str]) -> Validation {
    validator.validate([&log(lines)]).unwrap()
}

#[track_caller]
fn accepted(validator: &Validator, lines: &[&str]) -> String {
    let validation = validated(validator, lines);
    assert_eq!(validation.verdict, LogVerdict::Accepted, "{validation}");
    validation.to_string()
}

#[track_caller]
fn rejected(validator: &Validator, lines: &[&str]) -> Unexplained {
    match validated(validator, lines).verdict {
        LogVerdict::Rejected(unexplained) => unexplained,
        other => panic!("expected a rejection, got {other:?}"),
    }
}

fn of(spec: Tla) -> Validator {
    Validator::new(spec)
}

#[test]
fn a_misnamed_argument_is_undecided() {
    let validator = of(open("Undo"));
    rejected(&validator, &[r#"{"action": "Add", "k": 7}"#]);

    let validation = validated(&validator, &[r#"{"action": "Add", "K": 7}"#]);
    assert_eq!(validation.verdict, LogVerdict::Unknown);
    assert_has(&validation.to_string(), &["has the field `K`", "lacks `k`"]);

    accepted(&validator, &[r#"{"action": "Add", "k": 2, "K": 7}"#, r#"{"action": "Add"}"#]);
}

/// The log of the manual, whose last event gives out an id again.
const FORGETFUL: [&str; 4] = [
    r#"{"action": "Allocate", "c": "c1", "size": 2, "state.next": 2}"#,
    r#"{"action": "Allocate", "c": "c2", "size": 1, "state.next": 3}"#,
    r#"{"action": "Refuse"}"#,
    r#"{"action": "Allocate", "c": "c2", "size": 1, "state.next": 1}"#,
];

#[test]
fn a_variable_without_its_prefix_is_undecided() {
    let validator = of(open("Blocks"));
    rejected(&validator, &FORGETFUL);
    accepted(&validator, &[&FORGETFUL.join("\n").replace("next\": 1", "next\": 4")]);

    let misnamed = FORGETFUL.join("\n").replace("state.next", "next");
    let validation = validated(&validator, &[&misnamed]);
    assert_eq!(validation.verdict, LogVerdict::Unknown);
    assert_has(&validation.to_string(), &["`next`", "`state.next`"]);
    accepted(&validator.extra_fields(["next"]), &[&misnamed]);
}

#[test]
fn a_file_of_plain_text_is_undecided() {
    let first = log(&FORGETFUL[..3]);
    let verdict = |second: &str| of(open("Blocks")).validate([&first, &log(&[second])]).unwrap().verdict;

    assert_eq!(verdict("Allocate c=c2 size=1 state.next=1"), LogVerdict::Unknown);
    assert_eq!(verdict(&FORGETFUL[3].replace("next\": 1", "next\": 4")), LogVerdict::Accepted);
}

#[test]
fn an_event_names_an_action_in_any_of_the_usual_forms() {
    let validator = of(open("Undo"));
    for (event, other) in [
        (r#"{"action": "Add", "k": 2}"#, r#"{"action": "Add", "k": 1}"#),
        (r#"{"action": "Add", "arg0": 2}"#, r#"{"action": "Add", "arg0": 3}"#),
        (r#"{"action": "Add", "action.k": 2, "k": 1}"#, r#"{"action": "Add", "action.k": 1, "k": 2}"#),
        (r#"{"action": "Add(2)"}"#, r#"{"action": "Add(1)"}"#),
        (r#"{"action": {"Add": 2}}"#, r#"{"action": {"Add": {"k": 1}}}"#),
        (r#"{"action": "Next"}"#, r#"{"action": "Jump"}"#),
    ] {
        accepted(&validator, &[event, r#"{"state": {"n": 2}}"#]);
        rejected(&validator, &[other, r#"{"state": {"n": 2}}"#]);
    }
}

#[test]
fn a_report_names_what_the_log_leaves_open() {
    let validator = of(undo("NEXT Next CONSTRAINT Small")).extra_fields(["amount"]);
    assert_eq!(validated(&validator, &[r#"{"action": "Add(2)"}"#]).never_taken, [Kind("Undo"), Kind("Jump")]);
    assert_has(
        &accepted(&validator, &[r#"{"action": "Add", "amount": 1, "message": "added"}"#]),
        &[
            "a run of Undo",
            "Add.amount (logged",
            "accepted: Add.k in 1 event",
            "not evaluated: CONSTRAINT Small",
        ],
    );
}

#[test]
fn any_successor_of_an_action_may_explain_an_event() {
    let validator = of(open("Undo"));
    accepted(&validator, &[r#"{"action": "Jump", "state.n": 6}"#]);
    accepted(&validator, &[r#"{"action": "Jump"}"#, r#"{"action": "Add", "k": 1, "state.n": 7}"#]);
    accepted(&validator, &[r#"{"action": "Jump #2", "state.n": 6}"#]);
    rejected(&validator, &[r#"{"action": "Jump #2", "state.n": 5}"#]);

    let reason = rejected(&validator, &[r#"{"action": "Jump", "state.n": 7}"#]).reason;
    assert_eq!(reason, "`state.n` is 7 in the event, but 5 in the specification");
}

#[test]
fn unlogged_names_the_silent_actions() {
    let lines = [r#"{"action": "Add", "k": 2}"#, r#"{"action": "Add", "k": 1, "state.n": 1}"#];
    assert_eq!(rejected(&of(open("Undo")), &lines).line, 2);
    assert_has(&accepted(&of(open("Undo")).unlogged(["Undo"]), &lines), &["Assumed 1 unlogged step: Undo"]);

    let error = of(open("Undo")).unlogged(["Redo"]).validate([&log(&lines)]).unwrap_err();
    assert_has(&error.to_string(), &["Redo", "Undo, Jump and Add"]);
}

#[test]
fn a_rejection_cites_the_specification() {
    let validation = validated(&of(open("Undo")), &[r#"{"action": "Undo"}"#]);
    assert_has(
        &validation.to_string(),
        &["Undo is not enabled: `n > 0` is false at tests/specs/Undo.tla:8, where n = 0"],
    );
    assert_eq!(validation.trace.unwrap().harness.unwrap().steps[1].extra["src"], "tests/specs/Undo.tla:8");

    let add = r#"{"action": "Add", "k": 2}"#;
    assert_has(
        &rejected(&of(undo("NEXT Next INVARIANT Small")), &[add, add]).reason,
        &["Small is false: `past[i] < Max`"],
    );
    assert_has(
        &rejected(&of(undo("NEXT Next PROPERTY Grows")), &[add, r#"{"action": "Undo"}"#]).reason,
        &["Grows is false"],
    );
    accepted(&of(undo("NEXT Unbounded")), &[r#"{"action": "Add", "k": 700}"#]);
}

#[test]
fn an_unknown_action_or_variable_is_an_error() {
    for (event, cause) in
        [(r#"{"action": "Ad"}"#, "no action \"Ad\""), (r#"{"state.m": 1}"#, "no variable \"m\"")]
    {
        assert_has(&of(open("Undo")).validate([&log(&[event])]).unwrap_err().to_string(), &[":1", cause]);
    }
}

#[test]
fn json_is_compared_with_each_kind_of_value() {
    for (value, path, same, other) in [
        ("n1", "x", json!("n1"), json!("n2")),
        (r#""text""#, "x", json!("text"), json!(1)),
        ("{1, 2}", "x", json!([2, 1]), json!([1])),
        ("<<1, 2>>", "x", json!([1, 2]), json!([2, 1])),
        ("<<7, 8>>", "x.0", json!(7), json!(8)),
        ("<<>>", "x", json!({}), json!([0])),
        ("[a |-> 1, b |-> {n1}]", "x", json!({"a": 1, "b": ["n1"]}), json!({"a": 1})),
        ("[a |-> 1, b |-> TRUE]", "x.b", json!(true), json!(false)),
        ("n1 :> 1 @@ n2 :> 2", "x", json!({"n1": 1, "n2": 2}), json!({"n1": 1})),
        ("n1 :> 1 @@ n2 :> 2", "x.n2", json!(2), json!(1)),
        ("0 :> 5 @@ 3 :> 6", "x", json!({"0": 5, "3": 6}), json!({"0": 6, "3": 5})),
        ("{1} :> 5", "x", json!([[[1], 5]]), json!([[[2], 5]])),
    ] {
        let definitions =
            format!("CONSTANTS n1, n2  Put(v) == x' = v  Next == \\E v \\in {{{value}}} : Put(v)");
        let validator = of(over_x(&definitions, &format!("{PLAIN} CONSTANTS n1 = n1 n2 = n2")));
        for field in [format!("state.{path}"), path.replace('x', "v")] {
            let event = |logged: &Value| json!({"action": "Put", &field: logged}).to_string();
            accepted(&validator, &[&event(&same)]);
            rejected(&validator, &[&event(&other)]);
        }
    }
}

#[test]
fn messages_order_the_files_of_several_processes() {
    let undoing = |fields: &str| log(&[&format!(r#"{{"action": "Undo"{fields}}}"#)]);
    let adding = log(&[r#"{"send": "early"}"#, r#"{"receive": "done"}"#, r#"{"action": "Add", "k": 1}"#]);
    let verdict = |undoing| of(open("Undo")).validate([&undoing, &adding]).unwrap().verdict;
    assert!(matches!(verdict(undoing(r#", "send": "done""#)), LogVerdict::Rejected(_)));

    let adding = log(&[r#"{"action": "Add", "k": 1, "send": "done"}"#]);
    assert_eq!(of(open("Undo")).validate([&undoing(""), &adding]).unwrap().verdict, LogVerdict::Accepted);
}

#[test]
fn a_function_turns_each_event_into_any_number_of_formulas() {
    #[derive(serde::Deserialize)]
    struct Total {
        total: u32,
    }

    let translate = |Total { total }, state: &State| {
        let mut formulas =
            vec![step!("Add(1)"); total.saturating_sub(state.value("n").parse().unwrap()) as usize];
        formulas.extend((total > 0).then(|| step!("n = {total}")));
        formulas
    };
    let validator = open("Undo").validator_with(translate);
    let lines = [r#"{"total": 0}"#, r#"{"total": 4, "action": 7}"#, r#"{"total": 3}"#];
    assert_has(&accepted(&validator, &lines[..2]), &["Never taken: Undo and Jump"]);

    let unexplained = rejected(&validator, &lines);
    assert_eq!((unexplained.line, unexplained.reason.as_str()), (3, "`n = 3` is false, where n = 4"));
    assert_has(&accepted(&validator.clone().unlogged(["Undo"]), &lines), &["Assumed 1 unlogged step"]);
    assert_has(&validator.validate([&log(&["{}"])]).unwrap_err().to_string(), &["missing field `total`"]);

    // The invariant is false only between the formulas of the event.
    let there_and_back = |_: Value, _: &State| vec![step!("Add(2)"), step!("Undo")];
    let spec = module(
        "EXTENDS Naturals VARIABLE n  Init == n = 0  Add(k) == n' = k  Undo == n' = 0  Next == Add(2) \\/ Undo  Low == n < 2",
        &format!("{PLAIN} INVARIANT Low"),
    );
    assert_has(&rejected(&spec.validator_with(there_and_back), &["{}"]).reason, &["Low is false"]);
}
