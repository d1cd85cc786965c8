//! A file or a line that may have lost events leaves a validation undecided.

use super::*;

#[test]
fn a_file_without_events_is_undecided() {
    rejected(&mutex(), &[&[LOCK_0], &[UNLOCK_1]]);
    for text in ["action=Unlock client=1", "", r#"{"action": "Unl"#, r#"{"message": "ready"}"#] {
        assert_undecided(&mutex(), &[&[LOCK_0], &[text]], &["p1"]);
    }
    accepted(&mutex(), &[&[LOCK_0], &["ready", UNLOCK_0]]);
}

#[test]
fn the_remains_of_an_event_are_undecided() {
    for line in [&UNLOCK_1[1..], &UNLOCK_1[12..], r#"12:00 {"state.holder": 1}"#, "\0\0\0\0"] {
        assert_undecided(&mutex(), &[&[LOCK_0, line, UNLOCK_0]], &["p0:2"]);
    }
}

#[test]
fn plain_text_is_skipped() {
    let text = ["\x1b[32mINFO\x1b[0m\tready", r#"settings: {"port": 1}"#, "Config {", "    state: 1,", "}"];
    accepted(&mutex(), &[&[LOCK_0, &text.join("\n"), UNLOCK_0]]);
}
