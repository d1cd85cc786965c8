//! Tests of `replay` and `trace`: recorded traces replay, edited ones are refused, and errors give a location.

use super::quorate::{Folder, text};
use serde_json::Value;

#[test]
fn every_trace_of_a_check_verifies_and_is_read_by_the_itf_crate() {
    let folder = Folder::with_traces();
    let files = std::fs::read_dir(folder.path("target/quorate/traces")).unwrap();
    let files: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    assert!(files.len() >= 6, "{files:?}");
    let mut arguments = vec!["trace", "verify"];
    arguments.extend(files.iter().map(|file| text(file)));
    let ran = folder.run(&arguments).exits(0);
    assert_eq!(ran.stdout.matches("verified ").count(), files.len(), "{}", ran.stdout);
    for file in files {
        let json = std::fs::read_to_string(&file).unwrap();
        let read: itf::Trace<itf::Value> = serde_json::from_str(&json).unwrap();
        assert!(!read.states.is_empty());
    }
}

#[test]
fn a_replay_prints_every_step_with_its_changes() {
    let folder = Folder::with_traces();
    let ran = folder.run(&["replay", text(&folder.planted())]).exits(0);
    assert!(ran.stdout.contains("✗ 2PC-1"), "{}", ran.stdout);
    assert!(ran.stdout.contains("  15  resource manager 6 aborts of its own accord"), "{}", ran.stdout);
    assert!(ran.stdout.contains("Working → Aborted"), "{}", ran.stdout);
    assert!(ran.stdout.contains("Replays: every state, message and property value"), "{}", ran.stdout);
}

#[test]
fn a_trace_is_found_by_its_id() {
    let folder = Folder::with_traces();
    let trace = quorate::trace::Trace::load(&folder.planted()).unwrap();
    folder.run(&["replay", &trace.id()[..8]]).exits(0);
    let ran = folder.run(&["replay", "0123456789ab"]).exits(2);
    assert!(ran.stderr.contains("neither a file nor the id of a trace"), "{}", ran.stderr);
}

/// Edits the planted trace, then replays and verifies it. Both commands must exit with `code` and print `message`.
fn edited(edit: impl FnOnce(String) -> String, code: i32, message: &str) {
    let folder = Folder::with_traces();
    let whole = std::fs::read_to_string(folder.planted()).unwrap();
    let broken = edit(whole.clone());
    assert_ne!(broken, whole, "the edit must change the file");
    std::fs::write(folder.path("edited.itf.json"), broken).unwrap();
    let ran = folder.run(&["trace", "verify", "edited.itf.json"]).exits(code);
    assert!(ran.stdout.contains(message), "{}", ran.stdout);
    let ran = folder.run(&["replay", "edited.itf.json"]).exits(code);
    assert!(ran.stdout.contains(message) || ran.stderr.contains(message), "{}{}", ran.stdout, ran.stderr);
}

#[test]
fn a_corrupted_trace_does_not_pass() {
    let at = |whole: String| whole.len() / 2;
    edited(|whole| whole.replacen("TTTF", "TTTT", 1), 2, "has a reason, but the property does not fail");
    edited(
        |whole| whole.replacen("TTTF", "TTTT", 1).replace("\"why\"", "\"unused\""),
        1,
        "2PC-1 fails here, the trace says it holds",
    );
    edited(|whole| whole.replacen("Prepared", "Committed", 1), 1, "the state differs");
    edited(
        |whole| whole.replacen("\"verdict\":\"violated\"", "\"verdict\":\"open\"", 1),
        1,
        "verdict is violated",
    );
    edited(|whole| whole[..at(whole.clone())].to_owned(), 2, "cut short");
    edited(|whole| whole.replacen("\"steps\": [", "\"steps\": [7,", 1), 2, "harness.steps[0]: invalid type");
    edited(
        |whole| whole.replacen("two-phase-commit", "three-phase-commit", 1),
        2,
        "no model three-phase-commit",
    );
}

#[test]
fn verify_exits_with_the_highest_code_of_its_files() {
    let folder = Folder::with_traces();
    let ran = folder.run(&["trace", "verify", text(&folder.planted()), "none.itf.json"]).exits(2);
    assert!(
        ran.stdout.contains("verified ") && ran.stdout.contains("cannot be read none.itf.json"),
        "{}",
        ran.stdout
    );
    folder.run(&["trace", "verify"]).exits(2);
}

#[test]
fn replaying_a_trace_of_another_tool_explains_why_it_cannot_replay() {
    let folder = Folder::new();
    let plain = r##"{"vars": ["x"], "states": [{"#meta": {"index": 0}, "x": {"#bigint": "1"}}]}"##;
    std::fs::write(folder.path("plain.itf.json"), plain).unwrap();
    let ran = folder.run(&["replay", "plain.itf.json"]).exits(0);
    assert!(ran.stdout.contains("a plain trace of another tool"), "{}", ran.stdout);
}

#[test]
fn the_export_format_follows_the_file_extension() {
    let folder = Folder::with_traces();
    let planted = folder.planted();
    let export = |output: &str| folder.run(&["trace", "export", text(&planted), "-o", output]);
    export("run.md").exits(0);
    let markdown = std::fs::read_to_string(folder.path("run.md")).unwrap();
    assert!(markdown.contains("**2PC-1 fails**"), "{markdown}");
    export("run.html").exits(0);
    let page = std::fs::read_to_string(folder.path("run.html")).unwrap();
    assert!(page.contains("<html") && page.contains("2PC-1"));
    export("copy.json").exits(0);
    folder.run(&["trace", "verify", "copy.json"]).exits(0);
    let ran = export("run.pdf").exits(2);
    assert!(ran.stderr.contains(".html, .rs, .md or .json"), "{}", ran.stderr);
}

#[test]
fn minimise_keeps_a_shortest_run_and_writes_a_trace_that_verifies() {
    let folder = Folder::with_traces();
    let ran = folder.run(&[
        "trace",
        "minimise",
        text(&folder.planted()),
        "-o",
        "short.itf.json",
        "--states",
        "1000",
    ]);
    let ran = ran.exits(0);
    assert!(ran.stdout.starts_with("Kept 15 of 15 steps"), "the run was already shortest: {}", ran.stdout);
    folder.run(&["trace", "verify", "short.itf.json"]).exits(0);
    let short = std::fs::read_to_string(folder.path("short.itf.json")).unwrap();
    let short: Value = serde_json::from_str(&short).unwrap();
    assert_eq!(short["harness"]["check"]["minimised"]["from"], 15);
}

#[test]
fn every_message_is_sent_by_a_step_of_its_sender() {
    let folder = Folder::new();
    folder.run(&["check", "node", "--scope", "lock-silent-server", "--traces", "."]).exits(0);
    let file = folder.path("node-locks-refinement-lock-silent-server-ND-R3.itf.json");
    let run = quorate::trace::Trace::load(&file).unwrap().harness.unwrap();
    assert!(run.messages.iter().any(|message| message.kind == "Paxos"), "some messages use no connection");
    for message in run.messages.iter().filter(|message| message.sent > 0) {
        assert_eq!(run.steps[message.sent].actor.as_ref(), Some(&message.src), "{message:?}");
    }
}
