//! A field that the log names otherwise than the model leaves a validation undecided.

use super::*;

/// Client 1 releases the lock of client 0.
const STOLEN: [&str; 2] =
    [r#"{"action": "Lock", "client_id": 0}"#, r#"{"action": "Unlock", "client_id": 1}"#];

#[track_caller]
fn unknown(validator: &Validator, lines: &[&str]) -> String {
    let validation = try_validate(validator, &[lines]).unwrap();
    assert_eq!(validation.verdict, LogVerdict::Unknown, "{validation}");
    validation.to_string()
}

#[test]
fn an_unknown_field_in_place_of_an_argument_is_undecided() {
    let report = unknown(&mutex(), &STOLEN);
    assert!(
        report.contains("p0:2 has the field `client_id`, which is not compared, and lacks `client`"),
        "{report}"
    );

    // One program may name the field correctly, and another not.
    unknown(&mutex(), &[LOCK_0, UNLOCK_0, LOCK_0, STOLEN[1]]);

    rejected(&mutex(), &[&[LOCK_0, UNLOCK_1]]);
}

#[test]
#[should_panic(expected = "`client_id`")]
fn an_undecided_log_fails_its_test() {
    let folder = tempfile::tempdir().unwrap();
    quorate::test::validates(&mutex(), write(folder.path(), &[&STOLEN]));
}

#[test]
fn an_extra_field_or_a_missing_one_is_accepted() {
    let with_extra = r#"{"action": "Lock", "client": 0, "request": 7}"#;
    accepted(&mutex(), &[&[with_extra, UNLOCK_0]]);
    accepted(&mutex(), &[&[LOCK_ANY, r#"{"action": "Unlock", "message": "done"}"#]]);

    // The first event shows that `request` is not the client.
    accepted(&mutex(), &[&[with_extra, UNLOCK_0, r#"{"action": "Lock", "request": 8}"#]]);
}

#[test]
fn a_field_is_declared_extra_by_its_name() {
    accepted(&mutex().extra_fields(["client_id"]), &[&STOLEN]);
    unknown(&mutex().extra_fields(["request"]), &STOLEN);
}

#[test]
fn a_part_of_the_state_without_its_prefix_is_undecided() {
    let tick = |field: &str, ticks: u8| format!(r#"{{"action": "Tick", "{field}": {ticks}}}"#);
    rejected(&mutex(), &[&[&tick("state.ticks", 1), &tick("state.ticks", 1)]]);
    accepted(&mutex(), &[&[&tick("state.ticks", 1), &tick("state.ticks", 2)]]);

    for field in ["ticks", "tick", "state_ticks", "self.ticks", "totalTicks"] {
        let lines = [&*tick(field, 1), &tick(field, 1)];
        assert_undecided(&mutex(), &[&lines], &["p0:1", &format!("`{field}`"), "`state.ticks`"]);
        accepted(&mutex().extra_fields([field]), &[&lines]);
    }

    // A field under an unrelated name is the program's own.
    accepted(&mutex(), &[&[&tick("clock", 1), &tick("clock", 1)]]);
}

#[test]
fn a_misnamed_state_or_action_is_undecided() {
    let cases = [
        (r#"{"after": {"holder": 1}}"#, "`after`", "`state`"),
        (r#"{"after": "State { holder: Some(1), ticks: 0 }"}"#, "`after`", "`state`"),
        (r#"{"holder": 1}"#, "`holder`", "`state.holder`"),
        (r#"{"message": "locked", "state_holder": 1}"#, "`state_holder`", "`state.holder`"),
        (r#"{"event": "Unlock", "client": 1}"#, "`event`", "`action`"),
        (r#"{"op": {"Unlock": {"client": 1}}, "send": 1}"#, "`op`", "`action`"),
    ];
    for (line, field, meant) in cases {
        assert_undecided(&mutex(), &[&[LOCK_0, line]], &["p0:2", field, meant]);
    }
}

#[test]
fn a_misnamed_receipt_is_undecided() {
    for (field, id) in [("cause", r#""m1""#), ("recv", "1")] {
        let send = format!(r#"{{"send": {id}}}"#);
        let receive = |field| format!(r#"{{"action": "Tick", "{field}": {id}}}"#);

        rejected(&mutex(), &[&[LOCK_0, &send], &[&receive("receive")]]);
        assert_undecided(&mutex(), &[&[LOCK_0, &send], &[&receive(field)]], &[field, "`receive`"]);
        accepted(&mutex(), &[&[LOCK_0, UNLOCK_0, &send], &[&receive("receive")]]);
    }
}

#[test]
fn ordinary_fields_are_not_suspect() {
    let lines = [
        r#"{"message": "waiting", "holder": 2}"#,
        r#"{"action": "Lock", "client": 0, "stage": "late", "tokens": 1, "kind": "Lock"}"#,
        r#"{"action": "Unlock", "client": 0, "span": {"holder": 0, "step": "Lock", "name": "serve"}}"#,
        r#"{"action": "Tick", "ticks": 7, "state.ticks": 1}"#,
        r#"{"action": "Tick", "ticks": 8, "state.ticks": 2, "send": ["m", 4]}"#,
    ];
    let others = [
        r#"{"message": "got", "request": "m", "workers": 4}"#,
        r#"{"receive": "m"}"#,
        r#"{"action": "Tick", "request": "m"}"#,
    ];
    accepted(&mutex(), &[&lines, &others]);
}
