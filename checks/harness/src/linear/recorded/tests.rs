//! Tests of the file formats: what they mean, and how their defects are reported.

use super::Specification::{self, CasRegister, Kv, Lock, Queue, Register};
use super::{Recording, Value};

/// Each operation as `label → result, invoked..settled`, in logical time.
fn operations(text: &str, spec: Specification) -> Vec<String> {
    let recording = Recording::parse(text, false, spec, Value::Nil)
        .unwrap_or_else(|error| panic!("{error:?} in\n{text}"));
    let operations = recording.history.operations().map(|(id, operation)| {
        let end = operation.settled().map_or_else(String::new, |at| at.to_string());
        format!("{} → {}, {}..{end}", recording.label(id), recording.result(id), operation.invoked)
    });
    operations.collect()
}

#[track_caller]
fn assert_rejected(text: &str, spec: Specification, line: usize, cause: &str) {
    let Err(error) = Recording::parse(text, false, spec, Value::Nil) else {
        panic!("expected an error for\n{text}")
    };
    assert!(error.line == line && error.cause.contains(cause), "{error:?} for\n{text}");
}

const EXPECTED: [&str; 4] =
    ["write 1 → ok, 0..2", "cas [1 2] → unknown, 1..", "read → 2, 3..4", "write 3 → failed, 5..6"];

const JSON: &str = r#"{"process": 0, "type": "invoke", "f": "write", "value": 1}
{"process": "b", "type": "invoke", "f": "cas", "value": [1, 2]}
{"process": "nemesis", "type": "info", "f": "start"}
{"process": 0, "type": "ok", "f": "write"}
{"process": "b", "type": "info", "f": "cas", "error": "timeout"}
{"process": 0, "type": "invoke", "f": "read"}
{"process": 0, "type": "ok", "f": "read", "value": 2.0}
{"process": 0, "type": "invoke", "f": "write", "value": 3}
{"process": 0, "type": "fail", "f": "write", "value": 3}
"#;

const EDN: &str = r#"{:type :invoke, :f :write, :value 1, :process 0, :time 10, :index 0}
{:type :invoke, :f :cas, :value [1 2], :process 1, :time 20} ; a comment
{:type :info, :f :start, :value [:isolated {"n1" #{"n2"}}], :process :nemesis}
#jepsen.history.Op{:index 3, :time 30, :type :ok, :process 0, :f :write, :value 1}
{:type :info, :f :cas, :value [1 2], :process 1, :time 40,
 :exception {:via [{:type java.io.IOException, :at [a.B$c invoke "B.java" -2]}], :data #object[a.B 0x1f "b"]}}
{:type :invoke, :f :read, :value nil, :process 0, :time 50}
{:type :ok, :f :read, :value 2, :process 0, :time 60}
{:type :invoke, :f :write, :value 3, :process 0, :time 70}
{:type :fail, :f :write, :value 3, :process 0, :time 80}
"#;

const TEXT: &str = "0\t:invoke\t:write\t1
1\t:invoke\t:cas\t[1 2]
:nemesis\t:info\t:start\t\"Cut off {n1
0\t:ok\t:write\t1
1\t:info\t:cas\t:timed-out\tindeterminate: Read timed out (
0  :invoke :read   nil
0  :ok     :read   2
0\t:invoke\t:write\t3
0\t:fail\t:write\t3\t[:unavailable \"no leader\"]
";

#[test]
fn every_format_gives_the_same_history() {
    let logged = |prefix: &str| {
        let lines: Vec<String> = TEXT.lines().map(|line| format!("{prefix}{line}\n")).collect();
        format!("INFO  jepsen.core - 5 workers\n{}{prefix}Retrying\n 3 {{:valid? true}}\n", lines.concat())
    };
    let forms = [
        JSON.to_owned(),
        format!("[{}]", JSON.trim_end().replace('\n', ",\n").replace(", ", ",\n  ")),
        EDN.to_owned(),
        format!("; a comment\n[{EDN}]"),
        format!("({EDN})"),
        TEXT.to_owned(),
        logged("INFO  jepsen.util - "),
        logged("INFO [2026-01-05 10:00:00,123] jepsen worker 0 - jepsen.util "),
        logged("2026-01-05 10:00:00,123{GMT}\tINFO\t[jepsen worker 0] jepsen.util: "),
        logged("[main] INFO jepsen.print: "),
    ];
    for form in forms {
        let saved = [format!("\u{feff}{form}"), form.trim_end().to_owned(), format!("\n{form}\n\n")];
        for text in saved.into_iter().chain(["\r\n", "\r", " \n\n"].map(|end| form.replace('\n', end))) {
            assert_eq!(operations(&text, CasRegister), EXPECTED, "{text}");
        }
    }
}

#[test]
fn timestamps_order_the_events_and_equal_ones_overlap() {
    let times = |first_end: &str, second_start: &str| {
        let text = format!(
            r#"{{"process": 1, "type": "ok", "f": "read", "value": [1, null], "start": {second_start}, "end": 1800000000000000009}}
               {{"process": 0, "type": "ok", "f": "write", "value": 1, "start": -1.5, "end": {first_end}}}"#
        );
        operations(&text, Register)
    };
    let (apart, overlapping) =
        (["write 1 → ok, 0..1", "read → [1 nil], 2..3"], ["write 1 → ok, 0..2", "read → [1 nil], 1..3"]);
    assert_eq!(times("5", "6"), apart);
    assert_eq!(times("5", "5.0"), overlapping);
    assert_eq!(times("5.25", "5.5"), apart);
    assert_eq!(times("-0.25", "-0.5"), overlapping);
    assert_eq!(times("1800000000000000001", "1800000000000000002"), apart);
}

#[test]
fn a_key_is_a_field_or_the_first_of_a_pair() {
    let pairs = "0 :invoke :cas [7 [1 2]]\n0 :ok :cas [7 [1 2]]\n0 :invoke :read [8 nil]\n0 :ok :read [8 3]";
    assert_eq!(operations(pairs, Kv), ["cas 7 [1 2] → ok, 0..1", "read 8 → 3, 2..3"]);
    let fields = r#"{:process 0 :type :invoke :f :put :key "a" :value [1 2]} {:process 0 :type :ok :f :put}"#;
    assert_eq!(operations(fields, Kv), [r#"put "a" [1 2] → ok, 0..1"#]);
    assert_rejected(pairs, CasRegister, 3, "`--spec kv`");
    assert_rejected("0 :invoke :put 3", Kv, 1, "expected a field `key`");
    assert_rejected(&pairs.replace("[8 3]", "[9 3]"), Kv, 4, "expected the key 8 of line 3, found 9");
    let mixed = format!("{fields}\n{{:process 0 :type :invoke :f :get}}");
    assert_rejected(&mixed, Register, 2, "`key` is missing, although line 1 has one");
}

#[test]
fn a_token_is_an_integer_or_in_a_map() {
    let text = "0 :invoke :acquire nil\n0 :ok :acquire {:node \"n1\", :fence 4}\n1 :invoke :release 4";
    assert_eq!(operations(text, Lock), ["acquire → 4, 0..1", "release 4 → unknown, 2.."]);
    assert_rejected(
        "0 :invoke :acquire nil\n0 :ok :acquire nil\n0 :invoke :release 4",
        Lock,
        2,
        "expected an integer fencing token",
    );
    assert_rejected("0 :invoke :release \"a\"", Lock, 1, "expects a fencing token or nil");
}

#[test]
fn a_syntax_error_is_reported_at_its_entry() {
    let json = |line: &str| format!("{}\n\n{line}\n{JSON}", JSON.lines().next().unwrap());
    assert_rejected(
        &json(r#"{"process": 0, type: "ok"}"#),
        Register,
        3,
        "invalid JSON: key must be a string",
    );
    assert_rejected(&json(r#"{"process": 0"#), Register, 3, "expected `,` or `}` at line 4");
    assert_rejected(&json("done"), Register, 3, "expected a JSON object, found `done`");
    assert_rejected(JSON.trim_end().trim_end_matches('}'), CasRegister, 9, "the object is not closed");
    assert_rejected(&EDN.replace(":time 50}", ":time 50"), CasRegister, 7, "not closed");
    assert_rejected(&EDN.replace("-2]", "-2)"), CasRegister, 5, "invalid EDN: unexpected `)` at line 6");
    assert_rejected(&format!("{EDN}7"), CasRegister, 11, "expected an EDN map, found `7`");
    assert_rejected(&format!("\n[{EDN}"), CasRegister, 2, "no closing `]`");
    assert_rejected(&format!("[{EDN}]\n[{EDN}]"), CasRegister, 12, "expected the end of the file");
    assert_rejected(
        "0 :invoke :read nil\n0 :ok :read",
        Register,
        2,
        "expected `PROCESS :TYPE :FUNCTION VALUE`",
    );
    assert_rejected("0 :invoke :cas [1 2", CasRegister, 1, "invalid EDN");
    assert_rejected(
        &format!("0 :invoke :write {}{}", "[".repeat(100), "]".repeat(100)),
        Register,
        1,
        "nested deeper",
    );
    assert_rejected(" \n", Register, 1, "the file is empty");
    assert_rejected("\nprocess,type\n0,ok", Register, 2, "expected JSON objects, EDN maps or a Jepsen log");
    assert_rejected(":nemesis :info :start nil", Register, 1, "nemesis");
}

#[test]
fn an_inconsistent_event_is_rejected() {
    let edited = |from: &str, to: &str, line: usize, cause: &str| {
        assert_rejected(&EDN.replacen(from, to, 1), CasRegister, line, cause);
    };
    edited(":process 0, ", "", 1, "the field `process` is missing");
    edited(":process 0", ":process nil", 1, "expected an integer or a name as `process`");
    edited(":type :fail", ":type :error", 10, "expected invoke, ok, fail or info as `type`, found :error");
    edited(":process 1", ":process 0", 2, "its operation of line 1 has not completed");
    edited(":ok, :f :read", ":ok, :f :cas", 8, "expected the completion of `read` from line 7, found `cas`");
    edited(":value 2, ", "", 8, "the field `value`, with the result, is missing");
    edited(":value 3, ", "", 9, "the field `value` is missing");
    edited(":value 1}", ":value 5}", 4, "expected the value 1 of the invocation at line 1, found 5");
    edited("[1 2]", "2", 2, "`cas` expects a value of the form [old new], found 2");
    edited(":time 60", ":time 45", 8, "before that of line 7");
    edited(":time 70", ":time 55", 9, "before that of line 8");
    edited(", :time 60", "", 8, "line 1 has one and line 8 has none");
    edited(":time 60", ":time \"noon\"", 8, "expected a number as `time`");
    edited(":value 2,", ":value 1e30,", 8, "too large to compare exactly");
    assert_rejected(EDN, Register, 2, "the specification register has no function `cas`");
    assert_rejected("0 :invoke :enqueue nil", Queue, 1, "nil cannot be enqueued");
    assert_rejected("0 :invoke :append [1 2]", Kv, 1, "`append` expects a string");
    assert_rejected("0 :invoke :append [1 \"a\"]\n1 :invoke :put [1 2]", Kv, 2, "line 1 appends to this key");
    assert_rejected("{:process 0 :type :ok :f :read :value 1 :start 2}", Register, 1, "`end` is missing");
    assert_rejected(
        "{:process 0 :type :ok :f :read :value 1 :start 2 :end 1}",
        Register,
        1,
        "`end` is before",
    );
}
