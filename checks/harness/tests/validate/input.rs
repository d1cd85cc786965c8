//! Malformed and unusual files.

use super::*;

#[test]
fn bad_input_names_the_file_the_line_and_the_cause() {
    let cases = [
        ("{\"action\": \n", "p1:2: expected a JSON object on one line: EOF"),
        ("{]", "p1:2: expected a JSON object on one line: key must be a string at column 2"),
        ("[1]", "p1:2: expected a JSON object, found [1]"),
        (r#"12:00 {"action": "Lock"}"#, "p1:2: expected a JSON object, found 12:00 {"),
        (r#"{"action": 1}"#, "p1:2: expected a string as `action`, found 1"),
        (r#"{"action": "lock"}"#, "p1:2: the model has no action \"lock\"; it has Lock, Unlock and Tick"),
        (r#"{"send": true}"#, "p1:2: expected a string, a number or a list of them as `send`"),
        (r#"{"receive": "m"}"#, "p1:2: the message \"m\" is received, but no file sends it"),
        (r#"{"receive": "m", "send": "m"}"#, "p1:2 cannot come first: the events form a cycle"),
    ];

    for (line, expected) in cases {
        let error = try_validate(&mutex(), &[&[LOCK_0], &[UNLOCK_0, line]]).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_run_without_events_is_not_accepted() {
    for line in ["", "a banner", r#"settings: {"port": 1}"#, r#"{"event": "Lock"}"#, r#"{"send": 1}"#] {
        let error = try_validate(&mutex(), &[&[line]]).unwrap_err().to_string();
        assert!(error.contains("found none"), "{error}");
    }
}

#[test]
fn a_file_in_utf_16_is_refused_instead_of_skipped() {
    let folder = tempfile::tempdir().unwrap();
    let files = ["narrow", "wide"].map(|name| folder.path().join(name));
    let wide: Vec<u8> = format!("\u{feff}{UNLOCK_1}\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(&files[0], LOCK_0).unwrap();
    std::fs::write(&files[1], wide).unwrap();

    let error = mutex().validate(&files).unwrap_err().to_string();
    assert!(error.ends_with("wide: expected text in UTF-8, found UTF-16LE"), "{error}");
}

#[test]
fn a_last_line_may_be_torn_at_any_byte() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let last = r#"{"action": "Lock", "note": "é\u00e9", "more": [-1.5e3, true, null]}"#.as_bytes();

    for length in 1..last.len() {
        std::fs::write(&file, [LOCK_0.as_bytes(), b"\n", &last[..length]].concat()).unwrap();
        let validation = mutex().validate([&file]).unwrap();
        assert_eq!(validation.verdict, LogVerdict::Accepted);
        assert!(validation.to_string().contains(":2, an unfinished last line"), "{validation}");
    }
}

#[test]
fn the_json_of_tracing_is_read_and_other_lines_are_counted() {
    let other = "\u{feff}{\"level\": \"INFO\", \"fields\": {\"message\": \"listening\"}}\r";
    let event = r#"{"level": "INFO", "fields": {"action": "Lock", "client": 1}}"#;

    let validation = accepted(&mutex(), &[&[other, event, UNLOCK_1]]);
    assert!(validation.to_string().contains("Skipped 1 line of"), "{validation}");
    assert_eq!(rejected(&mutex(), &[&[other, event, UNLOCK_0]]).line, 3);
}

#[test]
fn an_id_that_two_files_send_is_ambiguous() {
    let send = r#"{"send": "m"}"#;
    let error = try_validate(&mutex(), &[&[LOCK_0, send], &[send]]).unwrap_err().to_string();
    assert!(error.contains("p1:1: the message id \"m\" is ambiguous") && error.contains("p0:2"), "{error}");

    // A retransmission, a duplicate and a broadcast are not.
    let receive = r#"{"receive": "m"}"#;
    accepted(&mutex(), &[&[LOCK_0, send, send], &[receive, receive], &[receive]]);
}
