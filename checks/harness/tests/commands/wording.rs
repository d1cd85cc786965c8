//! Tests that `replay` accepts other wording but no difference in the run itself, and that `trace verify` accepts neither.

use super::toys::{run_in, toy};
use serde_json::{Value, json};

/// Writes the toy's counterexample, applies `edit` to the file, and runs `command` on it.
fn run_edited(command: &[&str], edit: impl FnOnce(&mut Value)) -> (u8, String) {
    let folder = tempfile::tempdir().unwrap();
    let checks = || vec![toy().violated("T-S1", 7).into()];
    let (code, text) = run_in(folder.path(), checks(), &["check"]);
    assert_eq!(code, 0, "{text}");
    let path = folder.path().join("traces/toy-toy-T-S1.itf.json");
    let mut trace: Value = serde_json::from_str(&std::fs::read_to_string(&path).unwrap()).unwrap();
    edit(&mut trace);
    std::fs::write(&path, trace.to_string()).unwrap();
    run_in(folder.path(), checks(), &[command, &[path.to_str().unwrap()]].concat())
}

type Edit = fn(&mut Value);

/// Edits that change only human-readable text, each with the JSON path at which `replay` reports the
/// difference.
const REWORDINGS: [(Edit, &str); 3] = [
    (|trace| trace["harness"]["steps"][1]["label"] = json!("another label"), "harness.steps[1]"),
    (
        |trace| trace["harness"]["properties"][0]["text"] = json!("another sentence"),
        "harness.properties.T-S1",
    ),
    (|trace| trace["#meta"]["description"] = json!("another description"), "#meta.description"),
];

#[test]
fn replay_warns_of_other_wording_and_verify_rejects_it() {
    for (reword, location) in REWORDINGS {
        let (code, text) = run_edited(&["replay"], reword);
        assert_eq!(code, 0, "{text}");
        assert!(text.contains(&format!("describes the run differently: {location}")), "{text}");
        assert!(text.contains("Replays: every state and violation agrees"), "{text}");

        let (code, text) = run_edited(&["trace", "verify"], reword);
        assert!(code == 1 && text.contains(location), "{text}");
    }
}

#[test]
fn other_wording_does_not_hide_a_changed_state_property_value_or_verdict() {
    let changes: [(Edit, &str); 3] = [
        (|trace| trace["states"][1]["holds"][0] = json!(true), "step 1: the state differs"),
        (|trace| trace["harness"]["properties"][0]["values"] = json!("TTTTTTTT"), "step 7: T-S1 fails here"),
        (|trace| trace["harness"]["check"]["verdict"] = json!("open"), "step 7: verdict is violated"),
    ];
    for (change, problem) in changes {
        let (code, text) = run_edited(&["replay"], |trace| {
            trace["harness"]["steps"][1]["label"] = json!("another label");
            change(trace);
        });
        assert_eq!(code, 1, "{text}");
        assert!(text.contains(&format!("DOES NOT REPLAY: {problem}")), "{text}");
    }
}

#[test]
fn the_wording_version_of_an_older_trace_is_ignored() {
    let (code, text) = run_edited(&["trace", "verify"], |trace| trace["harness"]["wording"] = json!(7));
    assert!(code == 0 && text.starts_with("verified "), "{text}");
}

/// Adds a property that the model does not have.
fn add_property(trace: &mut Value, values: &str) {
    let rows = trace["harness"]["properties"].as_array_mut().unwrap();
    let mut row = rows[0].clone();
    (row["name"], row["values"]) = (json!("T-S9"), json!(values));
    rows.push(row);
}

#[test]
fn another_release_may_differ_in_triggers_and_in_properties_that_hold() {
    let retrigger: Edit = |trace| {
        let values = &mut trace["harness"]["properties"][0]["values"];
        *values = json!(if *values == "TTTTTTTF" { ".......F" } else { "TTTTTTTF" });
    };
    let changes: [(Edit, u8); 4] = [
        (retrigger, 0),
        (|trace| add_property(trace, "..TTTTTT"), 0),
        (|trace| add_property(trace, "..TTTTTF"), 1),
        (|trace| trace["harness"]["properties"][0]["values"] = json!("TTTTTTFF"), 1),
    ];
    for (change, expected) in changes {
        let (code, text) = run_edited(&["replay"], change);
        assert_eq!(code, expected, "{text}");
        assert_eq!(run_edited(&["trace", "verify"], change).0, 1);
    }
}

#[test]
fn verify_says_that_the_model_has_changed_if_it_has_a_new_action() {
    let (code, text) = run_edited(&["trace", "verify"], |trace| {
        trace["harness"]["alternatives"][0].as_array_mut().unwrap().pop();
    });
    assert_eq!(code, 1, "{text}");
    assert!(
        text.contains("the model has changed since the trace was written: in state 0 it now offers"),
        "{text}"
    );
}
