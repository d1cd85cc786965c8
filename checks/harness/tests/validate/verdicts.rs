//! Accepted, rejected and unknown runs.

use super::*;

#[test]
fn an_accepted_run_lists_what_it_never_took_or_compared() {
    let validation = accepted(&mutex(), &[&[r#"{"action": "Lock", "client": 1, "request": 2, "time": 5}"#]]);
    assert_eq!(validation.never_taken, [Kind("Unlock"), Kind("Tick")]);

    let report = validation.to_string();
    for line in ["Never taken: Unlock and Tick.", "not evaluated: Lock.request (", "not evaluated: held ("] {
        assert!(report.contains(line), "{report}");
    }
}

#[test]
fn a_rejection_names_the_event_the_nearest_action_and_the_reason() {
    let cases = [
        (UNLOCK_1, "Unlock { client: 0 }", "`client` is 1 in the event, but 0 in the model"),
        (LOCK_1, "Lock { client: 1 }", "client 0 holds the mutex"),
        (r#"{"action": "Tick"}"#, "Tick", "the step breaks brief"),
        (
            r#"{"action": "Unlock", "state.ticks": 4}"#,
            "Unlock { client: 0 }",
            "`state.ticks` is 4 in the event, but 0 in the model",
        ),
    ];

    for (event, nearest, reason) in cases {
        let unexplained = rejected(&mutex(), &[&[LOCK_0, "", event, UNLOCK_0]]);
        assert_eq!(unexplained.line, 3);
        assert_eq!(unexplained.nearest.as_deref(), Some(nearest));
        assert_eq!(unexplained.reason, reason);
    }
    assert_eq!(rejected(&mutex(), &[&[UNLOCK_0]]).reason, "the model allows no Unlock here");
}

#[test]
fn a_step_that_breaks_an_invariant_is_rejected() {
    let reason = rejected(&mutex(), &[&[r#"{"action": "Lock", "client": 2}"#]]).reason;
    assert_eq!(
        reason,
        "the step breaks barred (client 2 never holds); the model would allow Lock { client: 0 }"
    );
}

#[test]
fn a_later_event_decides_a_missing_field() {
    accepted(&mutex(), &[&[LOCK_ANY, UNLOCK_1]]);
    assert_eq!(rejected(&mutex(), &[&[LOCK_ANY, r#"{"state.holder": 0}"#, UNLOCK_1]]).line, 3);
}

#[test]
fn only_the_declared_kinds_may_be_unlogged() {
    accepted(&mutex().unlogged(["Unlock"]), &[&[LOCK_0, LOCK_1]]);
    accepted(&mutex().unlogged(["Tick"]), &[&[r#"{"action": "Lock", "state.ticks": 20}"#]]);
    assert_eq!(rejected(&mutex().unlogged(["Lock"]), &[&[LOCK_0, LOCK_1]]).line, 2);
}

#[test]
fn messages_order_the_files_and_clocks_do_not() {
    let early = r#"{"action": "Lock", "client": 0, "time": 1, "send": 7}"#;
    let late = r#"{"action": "Lock", "client": 1, "time": 2}"#;
    accepted(&mutex(), &[&[early], &[late, UNLOCK_1]]);

    let unexplained = rejected(&mutex(), &[&[early], &[r#"{"receive": ["7"]}"#, late, UNLOCK_1]]);
    assert!(unexplained.file.ends_with("p1"));
    assert_eq!(unexplained.line, 2);
}

#[test]
fn an_endless_search_is_unknown() {
    let validation = try_validate(&mutex().unlogged(["Tick"]).budget(500), &[&[UNLOCK_0]]).unwrap();
    assert_eq!(validation.verdict, LogVerdict::Unknown);
    assert_eq!(validation.states, 500);
}

#[test]
#[should_panic(expected = "Unknown: the budget ran out")]
fn an_unknown_run_fails_a_test() {
    let folder = tempfile::tempdir().unwrap();
    quorate::test::validates(&mutex().budget(1), write(folder.path(), &[&[LOCK_0]]));
}

/// The model's steps for a run in which two processes take turns, with missing fields and unlogged steps.
fn work(events: usize, ends_badly: bool) -> u64 {
    let mut processes = [vec![r#"{"send": 0}"#.to_owned()], Vec::new()];
    for turn in 0..events / 2 {
        let lines = &mut processes[turn % 2];
        lines.push(format!(r#"{{"action": "Lock", "receive": {turn}, "send": {}}}"#, turn + 1));
        lines.push(LOCK_1.to_owned());
    }
    if ends_badly {
        processes[1].push(r#"{"state.ticks": 1}"#.to_owned());
    }

    let model = Mutex::default();
    let validator = Validator::new(model.clone()).unlogged(["Unlock"]);
    let [first, second] = processes.map(|lines| lines.join("\n"));
    if ends_badly {
        assert_eq!(rejected(&validator, &[&[&first], &[&second]]).line, events / 2 + 1);
    } else {
        accepted(&validator, &[&[&first], &[&second]]);
    }
    model.steps.load(Relaxed)
}

#[test]
fn ten_times_the_events_take_at_most_eleven_times_the_steps() {
    let events = if quorate::test::tier() == Tier::Quick { 1_000 } else { 10_000 };
    for ends_badly in [false, true] {
        let short = work(events, ends_badly);
        let long = work(10 * events, ends_badly);
        assert!(long <= 11 * short, "{short} steps for {events} events, and {long} for ten times as many");
    }
}

#[test]
fn an_unknown_run_has_the_nearest_action_and_the_reason() {
    let validator = mutex().unlogged(["Tick"]).budget(50);
    let report = try_validate(&validator, &[&[LOCK_0, LOCK_1]]).unwrap().to_string();
    for line in ["Unknown: ", "nearest  Lock { client: 1 }", "why not  client 0 holds the mutex"] {
        assert!(report.contains(line), "{report}");
    }
}
