//! A field that the log names otherwise than the model leaves a validation undecided.

use super::*;

/// Client 1 releases the lock of client 0.
const STOLEN: [&str; 2] =
    [r#"{"action": "Lock", "client_id": 0}"#, r#"{"action": "Unlock", "client_id": 1}"#];

#[track_caller]
fn unknown(validator: &Validator, lines: &[&str]) -> String {
    let validation = try_validate(validator, &[lines]).unwrap();
    assert_eq!(validation.verdict, Verdict::Unknown, "{validation}");
    validation.to_string()
}

#[test]
fn an_unknown_field_in_place_of_an_argument_is_undecided() {
    let report = unknown(&mutex(), &STOLEN);
    assert!(
        report.contains("p0:2 has the field `client_id`, which Unlock does not have, and lacks `client`"),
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
