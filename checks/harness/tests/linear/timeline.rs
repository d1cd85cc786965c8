//! The timeline that `linearize` writes for the explorer: times, faults and failing keys.

use crate::linear::command::{Folder, STALE_READ};
use serde_json::{Value, json};

const PARTITION: &str = include_str!("../../../../docs/histories/partition/history.edn");

/// The output and the timeline for a history.
fn check(history: &str, spec: &str) -> (String, Value) {
    let folder = Folder::new();
    let (_, text) = folder.linearize(history, spec, &[]);
    let (_, mut harness) = folder.trace(spec);

    assert_eq!(harness.schema, "protocol-trace/1");
    (text, harness.extra.remove("history").unwrap())
}

/// The start and the end of the first operation, and the time of the first fault.
fn times(timeline: &Value) -> [f64; 3] {
    let operation = &timeline["keys"][0]["operations"][0];
    [&operation["start"], &operation["end"], &timeline["faults"][0]["time"]]
        .map(|time| time.as_f64().unwrap())
}

#[test]
fn nemesis_events_and_recorded_times_are_kept() {
    let (_, timeline) = check(PARTITION, "kv");

    assert_eq!(timeline["unit"], "ns");
    assert_eq!(times(&timeline), [1e8, 9e8, 12e8]);
    assert_eq!(timeline["faults"][1]["name"], "start-partition");
    assert_eq!(timeline["faults"][1]["value"], r#"[:isolated {"n1" #{"n2" "n3"}}]"#);
}

#[test]
fn an_operation_keeps_its_error() {
    let edn = "{:process 0 :type :invoke :f :write :value 1} {:process 0 :type :info :f :write :value 1 :error :net-timeout}
        {:process 1 :type :invoke :f :read :value nil} {:process 1 :type :ok :f :read :value 1}";
    let log = "0 :invoke :write 1\n0 :info :write 1 :net-timeout\n1 :invoke :read nil\n1 :ok :read 1";

    for history in [edn, log, &log.replace(' ', "\t")] {
        let (_, timeline) = check(history, "register");
        let errors = [0, 1].map(|index| &timeline["keys"][0]["operations"][index]["error"]);
        assert_eq!(errors, [&json!(":net-timeout"), &Value::Null], "{history}");
    }
}

#[test]
fn nanoseconds_since_1970_stay_apart() {
    let history = r#"
        {"process": 0, "type": "invoke", "f": "write", "value": 1, "time": 1800000000000000001}
        {"process": 0, "type": "ok", "f": "write", "time": 1800000000000000004}
        {"process": "nemesis", "f": "kill", "value": 1e30}"#;
    let (_, timeline) = check(history, "register");

    assert_eq!(timeline["origin"], "1800000000000000001");
    assert_eq!(times(&timeline), [0.0, 3.0, 3.0]);
}

#[test]
fn a_log_is_drawn_by_its_timestamps_or_else_by_its_order() {
    let log = "
        INFO [2026-01-05 23:59:59,900] jepsen worker 0 - jepsen.util 0 :invoke :write 1
        INFO [2026-01-06 00:00:00,150] jepsen nemesis - jepsen.util :nemesis :info :start nil
        INFO [2026-01-06 00:00:00,149] jepsen worker 0 - jepsen.util 0 :ok :write 1";
    assert_eq!(times(&check(log, "register").1), [0.0, 25e7, 25e7]);

    let (_, timeline) = check(STALE_READ, "register");
    assert_eq!(timeline["unit"], "event");
    assert_eq!(times(&timeline), [1.0, 2.0, 6.0]);
}

#[test]
fn every_failing_key_is_reported() {
    let (text, timeline) = check(PARTITION, "kv");

    assert!(text.contains("Of 3 keys: 2 not linearizable, 0 unknown."), "{text}");
    assert!(text.contains("  key :x: Not") && text.contains("  key :z: Not"), "{text}");

    let verdicts = [0, 1, 2].map(|key| timeline["keys"][key]["finding"]["verdict"].as_str());
    assert_eq!(verdicts, [Some("violated"), None, Some("violated")]);
}

#[test]
fn a_long_history_keeps_the_operations_around_each_failure() {
    let impossible = |key: u8| format!("0 :invoke :get [{key} nil]\n0 :ok :get [{key} 7]\n");
    let between = "0 :invoke :put [1 1]\n0 :ok :put [1 1]\n".repeat(10_100);
    let (_, timeline) = check(&[impossible(0), between, impossible(2)].concat(), "kv");

    let shown = [0, 1, 2].map(|key| timeline["keys"][key]["operations"].as_array().unwrap().len());
    assert_eq!(shown, [1, 9_998, 1]);
    assert_eq!(timeline["total"], 10_102);
}

/// `QUORATE_PIN=1` rewrites the fixture.
#[test]
fn the_explorers_fixture_is_what_linearize_writes() {
    let folder = Folder::new();
    folder.linearize(PARTITION, "kv", &[]);
    let (mut trace, mut harness) = folder.trace("kv");

    // These parts depend on the temporary folder.
    trace.source = "partition/history.edn".to_owned();
    harness.check.scope = trace.source.clone();
    harness.check.replay[2] = trace.source.clone();
    harness.extra["history"]["source"] = json!("");
    trace.harness = Some(harness);

    let fixture = concat!(env!("CARGO_MANIFEST_DIR"), "/../explorer/fixtures/histories/partition.itf.json");
    if std::env::var_os("QUORATE_PIN").is_some() {
        trace.save(fixture.as_ref()).unwrap();
    }
    assert_eq!(quorate::trace::Trace::load(fixture.as_ref()).unwrap().harness, trace.harness);
}
