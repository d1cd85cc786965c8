//! A history with a misnamed field or a damaged line is undecided.

use crate::linear::command::Folder;

/// The read begins after the write has ended, but comes first in the file.
const LATE_READ: &str = r#"{"process": 1, "type": "invoke", "f": "read", "time": 30}
{"process": 1, "type": "ok", "f": "read", "value": null, "time": 40}
{"process": 0, "type": "invoke", "f": "write", "value": 1, "time": 10}
{"process": 0, "type": "ok", "f": "write", "value": 1, "time": 20}
"#;

fn code(history: &str, spec: &str) -> u8 {
    Folder::new().linearize(history, spec, &[]).0
}

/// Expects a history to be rejected, undecided with `field` named `wrong`, and to pass if that is declared extra.
#[track_caller]
fn assert_noticed(history: &str, spec: &str, field: &str, wrong: &str) {
    assert_eq!(code(history, spec), 1);

    let misnamed = history.replace(field, wrong);
    let (code, text) = Folder::new().linearize(&misnamed, spec, &[]);
    assert!(
        code == 3 && text.contains(&format!("`{wrong}`")) && text.contains(&format!("`{field}`")),
        "{text}"
    );
    assert_eq!(Folder::new().linearize(&misnamed, spec, &["--extra-fields", wrong]).0, 0);
}

#[test]
fn a_misnamed_time_is_undecided_unless_the_file_is_in_its_order() {
    assert_noticed(LATE_READ, "register", "time", "timestamp");
    assert_noticed(LATE_READ, "register", "time", "wall");

    let correct = LATE_READ.replace("null", "1");
    assert_eq!(code(&correct, "register"), 0);

    let in_order = LATE_READ.replace("30", "3").replace("40", "4");
    assert_eq!(code(&in_order.replace("time", "timestamp"), "register"), 0);
}

#[test]
fn a_time_may_be_text() {
    let history = LATE_READ.replace(r#""time": "#, r#""at": "2026-01-05T10:00:"#).replace('}', r#"Z"}"#);
    assert_eq!(code(&history, "register"), 3);
}

#[test]
fn a_misnamed_key_is_undecided() {
    let history = "{:process 0 :type :ok :f :write :key 1 :value 7 :start 0 :end 1}
                   {:process 0 :type :ok :f :read :key 2 :value 7 :start 2 :end 3}";
    assert_noticed(history, "register", "key", "key_id");
    assert_eq!(code(&history.replace(":key 2", ":key 1"), "register"), 0);
}

#[test]
fn a_misnamed_token_is_undecided() {
    let history = "{:process 0 :type :invoke :f :acquire} {:process 0 :type :ok :f :acquire :value 5}
                   {:process 0 :type :invoke :f :release} {:process 0 :type :ok :f :release}
                   {:process 1 :type :invoke :f :acquire} {:process 1 :type :ok :f :acquire :value 4}";
    assert_noticed(history, "lock", "value", "fence");
    assert_eq!(code(&history.replace('4', "6"), "lock"), 0);
}

#[test]
fn a_damaged_completion_is_undecided() {
    for prefix in ["", "INFO  jepsen.util - "] {
        let history = |last: &str| {
            format!("{prefix}0 :invoke :write 1\n{prefix}0 :ok :write 1\n{prefix}1 :invoke :read nil\n{last}")
        };
        assert_eq!(code(&history(&format!("{prefix}1 :ok :read 2")), "register"), 1);
        assert_eq!(code(&history(&format!("{prefix}1 :ok :read 1")), "register"), 0);

        for remains in ["k :read 2", "\0\0\0"] {
            let (code, text) = Folder::new().linearize(history(remains), "register", &[]);
            assert!(code == 3 && text.contains("line 4"), "{text}");
        }

        // A run may be killed while an operation is in flight.
        assert_eq!(code(&history(""), "register"), 0);
        let expected = if prefix.is_empty() { 3 } else { 0 };
        assert_eq!(code(&history("WARN  jepsen.core - Test crashed"), "register"), expected);
    }
}

#[test]
fn two_events_on_one_line_are_refused() {
    assert_eq!(code("0 :invoke :write 1\n1 :invoke :read nil\n0 :ok :write 1 1 :ok :read 2", "register"), 2);
}
