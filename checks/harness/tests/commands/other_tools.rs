//! Traces of other tools in `replay` and in exports.

use super::toys::run_checks;
use quorate::trace::{Trace, canonical, from_debug, show, to_itf};
use serde_json::{Value, json};

/// What `replay` prints for `file`, and its export as Markdown.
fn printed(file: &Value, options: &[&str]) -> [String; 2] {
    let folder = tempfile::tempdir().unwrap();
    let [input, output] = ["run.json", "run.md"].map(|name| folder.path().join(name).display().to_string());
    std::fs::write(&input, file.to_string()).unwrap();
    let run = |arguments: &[&str]| run_checks(Vec::new(), &[arguments, options].concat());
    assert_eq!(run(&["trace", "export", &input, "-o", &output]).0, 0);
    [run(&["replay", &input]).1, std::fs::read_to_string(output).unwrap()]
}

#[derive(serde::Deserialize)]
struct Reading {
    name: String,
    file: Value,
    /// The title of each step, followed by its changes.
    steps: Vec<Vec<String>>,
    lanes: Vec<String>,
    forever: Option<String>,
}

#[test]
fn the_terminal_and_markdown_read_each_file_as_the_page_does() {
    let cases: Vec<Reading> =
        serde_json::from_str(include_str!("../../explorer/fixtures/readings.json")).unwrap();
    for Reading { name, file, steps, lanes, forever } in cases {
        let [terminal, markdown] = printed(&file, &[]);
        let listed = terminal
            .lines()
            .skip_while(|line| !line.starts_with("   1  "))
            .filter(|line| line.starts_with(' '));
        assert_eq!(listed.map(|line| line[6..].trim()).collect::<Vec<_>>(), steps.concat(), "{name}");
        assert!(steps.concat().iter().all(|line| markdown.contains(line)), "{name}: {markdown}");
        let participants = markdown.lines().filter_map(|line| Some(line.split_once(" as ")?.1));
        assert_eq!(participants.collect::<Vec<_>>(), lanes, "{name}");
        for text in [&terminal, &markdown] {
            assert_eq!(text.lines().find(|line| line.ends_with("forever")), forever.as_deref(), "{name}");
        }
        let exported = Trace::from_json(&file.to_string()).unwrap().to_json();
        assert_eq!(printed(&serde_json::from_str(&exported).unwrap(), &[]), [terminal, markdown], "{name}");
    }
}

#[test]
fn constant_and_hidden_variables_are_left_out() {
    let file = json!({ "states": [{ "limit": 9, "log": [1], "logins": 0 }, { "limit": 9, "log": [2], "logins": 1 }] });
    for text in printed(&file, &["--hide", "log"]) {
        assert!(text.contains("logins = 0") && text.contains("logins: 0 → 1"), "{text}");
        assert!(!text.contains("limit") && !text.contains("log.0") && !text.contains("log ="), "{text}");
        assert!(text.contains("not shown: 1 constant variable"), "{text}");
    }
}

#[test]
fn each_tool_is_read_by_its_own_conventions() {
    let apalache = json!({ "#meta": { "description": "Created by Apalache on Monday" }, "states": [{ "log": [1] }, { "log": [2] }] });
    let quint = json!({ "states": [{ "commit_3::commit::votes": 0 }, { "commit_3::commit::votes": 1 }] });
    let tagged = json!({ "states": [{ "tag": "A", "value": 1 }, { "tag": "B", "value": 2 }] });

    for (file, change) in
        [(apalache, "log[1]: 1 → 2"), (quint.clone(), "votes: 0 → 1"), (tagged, "tag: A → B")]
    {
        let [terminal, _] = printed(&file, &[]);
        assert!(terminal.contains(&format!(" {change}\n")), "{terminal}");
    }
    assert_eq!(printed(&quint, &[])[0].matches("commit_3::commit::").count(), 1);
}

#[test]
fn an_export_keeps_the_source_line_of_each_action() {
    let file = json!({ "states": [{ "x": 0 }, { "#meta": { "source": "Gate.tla:4" }, "x": 1 }] });
    let exported: Value =
        serde_json::from_str(&Trace::from_json(&file.to_string()).unwrap().to_json()).unwrap();
    assert_eq!(exported["states"][1], json!({ "#meta": { "index": 1, "source": "Gate.tla:4" }, "x": 1 }));
}

#[test]
fn markup_and_control_characters_stay_text() {
    let state =
        |n: u8| json!({ "a\u{1b}`": n, "pc": { "<u>": n, "b": 0 }, "mbt::actionTaken": "*go* [x](y)\u{7}" });
    let [terminal, markdown] =
        printed(&json!({ "#meta": { "source": "<s> & _t_" }, "states": [state(0), state(1)] }), &[]);
    for line in
        [r"# \<s\> \& \_t\_", r"1. \<u\>: \*go\* \[x\](y)\\u{7}", r"- `` a\u{1b}`: 0 → 1 ``", "as #60;u#62;"]
    {
        assert!(markdown.contains(line), "{line} in {markdown}");
    }
    assert!(!(terminal + &markdown).contains(|c: char| c.is_control() && c != '\n'));
}

#[test]
fn a_list_of_traces_is_rejected_with_their_number() {
    let one = json!({ "vars": ["n"], "states": [{ "n": 1 }] });
    let error = Trace::from_json(&json!([one, one]).to_string()).unwrap_err().to_string();
    assert!(error.contains("expected one trace, found a list of 2"), "{error}");
}

#[test]
fn a_long_trace_is_exported_with_all_its_states() {
    let states: Vec<Value> = (0..600).map(|n| json!({ "n": n })).collect();
    let exported = Trace::from_json(&json!({ "states": states }).to_string()).unwrap().to_json();
    assert!(Trace::from_json(&exported).unwrap().states.iter().eq(states));
}

#[test]
fn the_console_output_of_tlc_is_rejected_with_the_flag_that_writes_json() {
    for text in
        ["TLC2 Version 2.19\n", "Error: Invariant Safe is violated.\nState 1: <Initial predicate>\nx = 0"]
    {
        let error = Trace::from_json(text).unwrap_err().to_string();
        assert!(error.contains("-dumpTrace json"), "{error}");
    }
}

#[test]
fn a_struct_with_the_fields_tag_and_value_is_no_variant() {
    #[derive(Debug, serde::Serialize)]
    struct Label {
        tag: &'static str,
        value: bool,
    }

    let label = Label { tag: "Red", value: true };
    let written = to_itf(&label).unwrap();
    assert_eq!(show(&written), "{tag: Red, value: true}");
    assert_eq!(show(&from_debug(&label)), "Label {tag: Red, value: true}");

    // Replay and fingerprints use the canonical text, so stored traces without the mark still replay.
    assert_eq!(canonical(&written), r#"{"tag":"Red","value":true}"#);
}
