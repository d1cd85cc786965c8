//! An acceptance names what it left unchecked, and nothing else.

use super::*;
use std::process::Command;

#[test]
fn a_run_with_every_gap_passes() {
    let mut first =
        vec!["Mutex 1.0", "[INFO] ready", r#"{"event": "started"}"#, r#"{"send": 1, "event": "sent"}"#];
    first.extend([LOCK_ANY; 20]);
    first.push(r#"{"send": 1}"#);

    let folder = tempfile::tempdir().unwrap();
    quorate::test::validates(&mutex().unlogged(["Unlock"]), write(folder.path(), &[&first, &[LOCK_0]]));
}

#[test]
fn a_passing_test_shows_every_gap() {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command
        .args(["--exact", "validate::caveats::a_run_with_every_gap_passes"])
        .env_remove("RUST_TEST_NOCAPTURE");
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");

    let shown = String::from_utf8(output.stderr).unwrap();
    for caveat in [
        "Skipped 2 lines of",
        "p0 with plain text, the first at line 1.",
        "p0 without `action`, `state`, `send` or `receive`, the first at line 3.",
        "not evaluated: event without an action (",
        "Took 1 send with an earlier id as retransmitted",
        "any value was accepted: Lock.client in 20 events.",
        "Assumed 20 unlogged steps: Unlock ×20.",
        "Nothing orders these files",
        "not evaluated: early (no run triggered these claims)",
    ] {
        assert!(shown.contains(caveat), "expected {caveat:?} in\n{shown}");
    }
}

#[test]
fn a_complete_log_has_no_gaps() {
    let first = [r#"{"action": "Tick"}"#, LOCK_0, UNLOCK_0, r#"{"send": 1}"#];
    let relay = [r#"{"receive": 1, "send": 2}"#];
    let validation =
        accepted(&mutex().unlogged(["Unlock"]), &[&first, &relay, &[r#"{"receive": 2}"#, LOCK_1]]);
    assert_eq!(validation.caveats, ["not evaluated: held (left to a search)"]);
}

#[test]
fn a_common_cause_does_not_order_two_files() {
    let start = r#"{"receive": "go"}"#;
    let files: [&[&str]; 3] =
        [&[start, LOCK_0, UNLOCK_0], &[start, LOCK_1, UNLOCK_1], &[r#"{"action": "Tick", "send": "go"}"#]];
    assert_named(&accepted(&mutex(), &files), "p1. Steps that overlap");
}

#[test]
fn an_early_message_does_not_order_later_events() {
    let first = [r#"{"action": "Tick", "send": 1}"#, LOCK_0, UNLOCK_0];
    let validation = accepted(&mutex(), &[&first, &[r#"{"receive": 1}"#, LOCK_1, UNLOCK_1]]);
    for part in ["Nothing orders these events: ", "p0:3 (Unlock client=0)", "p1:2 (Lock client=1)"] {
        assert_named(&validation, part);
    }
}
