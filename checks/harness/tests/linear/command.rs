//! Tests of the output, the exit codes and the trace of `linearize`.

use crate::linear::workload::{Workload, json_lines};
use quorate::registry::Registry;
use quorate::simulate::Random;
use quorate::trace::{Harness, Trace};
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// A folder in which `linearize` runs.
pub(crate) struct Folder(TempDir);

impl Folder {
    pub(crate) fn new() -> Self {
        Folder(tempfile::tempdir().unwrap())
    }

    /// Checks `history`. Returns the exit code and the output.
    pub(crate) fn linearize(&self, history: impl AsRef<[u8]>, spec: &str, options: &[&str]) -> (u8, String) {
        // Replacing a file makes some file systems wait for the disk.
        for entry in std::fs::read_dir(self.0.path()).unwrap() {
            std::fs::remove_file(entry.unwrap().path()).unwrap();
        }
        self.check(&self.write("history", history), spec, options)
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Writes a file, with the folders above it.
    pub(crate) fn write(&self, name: &str, contents: impl AsRef<[u8]>) -> PathBuf {
        let file = self.path(name);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(&file, contents).unwrap();
        file
    }

    /// Checks the history at `file`. Returns the exit code and the output.
    pub(crate) fn check(&self, file: &Path, spec: &str, options: &[&str]) -> (u8, String) {
        let folder = self.0.path().to_str().unwrap();
        let arguments = ["quorate", "linearize", file.to_str().unwrap(), "--spec", spec, "--traces", folder];
        let mut out = Vec::new();
        let code =
            quorate::cli::run(&Registry::new("quorate", ""), [&arguments, options].concat(), &mut out, false);
        (code, String::from_utf8(out).unwrap().replace(&format!("{folder}{}", std::path::MAIN_SEPARATOR), ""))
    }

    /// The trace that the last check wrote, as the explorer reads it.
    pub(crate) fn trace(&self, spec: &str) -> (Trace, Harness) {
        let trace = Trace::load(&self.0.path().join(format!("linearize-{spec}-history.itf.json"))).unwrap();
        let harness = trace.harness.clone().unwrap();
        (trace, harness)
    }
}

pub(crate) const STALE_READ: &str = "\
0 :invoke :write 1
0 :ok :write 1
2 :invoke :write 9
1 :invoke :write 2
1 :ok :write 2
:nemesis :info :start nil
0 :invoke :read nil
0 :ok :read 1
0 :invoke :read nil
0 :ok :read 9
";

#[test]
fn a_stale_read_is_reported_with_its_lines_and_marked_in_the_trace() {
    let folder = Folder::new();
    let (code, text) = folder.linearize(STALE_READ, "register", &[]);
    let expected = "\
history: 5 operations by 3 processes; 4 ok, 0 failed, 1 unknown
The trace shows 1 nemesis event.
Not linearizable: no order explains read → 1 by process 0 (lines 7 to 8).
One order of the earlier responses ends in this state: 2
These responses are impossible together, whatever the outcomes of the other operations:
  write 1 → ok by process 0 (lines 1 to 2)
  write 2 → ok by process 1 (lines 4 to 5)
  read → 1 by process 0 (lines 7 to 8)
";
    assert!(code == 1 && text.starts_with(expected), "{code}: {text}");
    assert!(text.ends_with("quorate explore linearize-register-history.itf.json\n"), "{text}");
    let (trace, harness) = folder.trace("register");
    let bars: Vec<_> =
        harness.ops.iter().map(|op| (&*op.label, op.call, op.point, op.ret, op.refused)).collect();
    let expected = [
        ("write 1", 1, Some(2), Some(3), Some(true)),
        ("write 9", 4, None, None, None),
        ("write 2", 5, Some(6), Some(7), Some(true)),
        ("read", 8, None, Some(9), Some(true)),
    ];
    assert_eq!(bars, expected);
    assert_eq!(harness.steps[9].causes, [3, 7, 8]);
    assert_eq!((&*harness.check.verdict, harness.check.at), ("violated", Some(9)));
    assert_eq!(trace.states.last()["register"], "2");
}

#[test]
fn the_trace_of_a_linearizable_history_has_a_point_within_each_operation() {
    let folder = Folder::new();
    let (code, text) = folder.linearize(STALE_READ.replace(":read 1", ":read 2"), "register", &[]);
    assert!(code == 0 && text.contains("\nLinearizable"), "{code}: {text}");
    let (trace, harness) = folder.trace("register");
    assert_eq!((&*harness.check.verdict, harness.ops.len()), ("holds", 5));
    for op in &harness.ops {
        assert!(Some(op.call) < op.point && op.ret.is_none_or(|ret| op.point < Some(ret)), "{op:?}");
    }
    assert_eq!(trace.states.last()["register"], "9");
}

#[test]
fn a_spent_budget_gives_unknown() {
    let folder = Folder::new();
    let histories = [
        ("register", "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 1"),
        ("queue", "0 :invoke :enqueue 1\n0 :ok :enqueue 1\n0 :invoke :dequeue nil\n0 :ok :dequeue 1"),
        ("lock", "0 :invoke :acquire nil\n0 :ok :acquire 1\n0 :invoke :release nil\n0 :ok :release nil"),
    ];
    for (spec, history) in histories {
        let (code, text) = folder.linearize(history, spec, &["--budget", "1"]);
        assert!(code == 3 && text.contains("Unknown: the budget ran out at "), "{code}: {text}");
        assert_eq!(folder.trace(spec).1.check.verdict, "unknown");
        assert_eq!(folder.linearize(history, spec, &[]).0, 0);
    }
}

#[test]
fn a_refuted_key_outweighs_an_undecided_one() {
    let long: String = (0..50).map(|n| format!("0 :invoke :put [1 {n}]\n0 :ok :put [1 {n}]\n")).collect();
    let folder = Folder::new();
    assert_eq!(folder.linearize(&long, "kv", &["--budget", "20"]).0, 3);
    let (code, text) =
        folder.linearize(long + "0 :invoke :get [2 nil]\n0 :ok :get [2 7]", "kv", &["--budget", "20"]);
    assert!(code == 1 && text.contains("no order explains get 2 → 7"), "{code}: {text}");
    assert_eq!(folder.trace("kv").1.ops.len(), 1, "expected only the operations of the refuted key");
}

#[test]
fn a_history_without_a_success_does_not_pass() {
    let (code, text) =
        Folder::new().linearize("0 :invoke :write 1\n0 :fail :write 1\n0 :invoke :read nil", "register", &[]);
    assert!(code == 3 && text.contains("Vacuous"), "{code}: {text}");
}

#[test]
fn a_read_before_any_write_returns_the_initial_value() {
    let (folder, history) = (Folder::new(), "0 :invoke :get [1 nil]\n0 :ok :get [1 \"\"]");
    let (code, text) = folder.linearize(history, "kv", &[]);
    assert!(code == 1 && text.contains("The initial value is nil; `--initial VALUE`"), "{code}: {text}");
    assert_eq!(folder.linearize(history, "kv", &["--initial", "\"\""]).0, 0);
    assert_eq!(folder.linearize(history.replace("\"\"", "nil"), "kv", &["--initial", "-1"]).0, 1);
}

#[test]
fn a_lock_needs_both_exclusion_and_increasing_tokens() {
    let verdict = |between: &str, token: u8| {
        let history = format!(
            "0 :invoke :acquire nil\n0 :ok :acquire 5\n{between}\n1 :invoke :acquire nil\n1 :ok :acquire {token}"
        );
        Folder::new().linearize(history, "lock", &[]).0
    };
    let release = "0 :invoke :release nil\n0 :ok :release nil";
    assert_eq!([verdict(release, 6), verdict(release, 5), verdict("", 6)], [0, 1, 1]);
    let by_another = ["2 :invoke :release 5", "2 :invoke :release 4", "2 :invoke :release nil"];
    assert_eq!(by_another.map(|release| verdict(release, 6)), [0, 1, 1]);
}

#[test]
fn an_enqueue_that_is_retried_with_the_same_item_needs_no_search() {
    let workload = Workload { spec: "queue", clients: 16, operations: 500, values: None, timeouts: 100 };
    let lines = json_lines(&workload.run(&mut Random::new(0)));
    let succeeded = lines.lines().find(|line| line.contains(r#""ok","f":"enqueue""#)).unwrap();
    let history = succeeded.replace(r#""ok""#, r#""info""#) + "\n" + &lines;
    let (code, text) = Folder::new().linearize(history, "queue", &["--budget", "501"]);
    assert_eq!(code, 0, "{text}");
}

#[test]
fn a_value_that_nothing_writes_is_refuted_without_a_search() {
    let workload = Workload { spec: "register", clients: 16, operations: 300, values: Some(5), timeouts: 20 };
    let read = r#"{"process": 0, "type": "ok", "f": "read", "value": 9, "start": 9000, "end": 9001}"#;
    let history = json_lines(&workload.run(&mut Random::new(0))) + read;
    let (code, text) = Folder::new().linearize(history, "register", &["--budget", "20000"]);
    assert!(
        code == 1 && text.contains("no order explains read → 9 by process 0 (line 301)"),
        "{code}: {text}"
    );
    assert!(text.contains("The search took 0 steps"), "{text}");
}

#[test]
fn operations_of_unknown_outcome_may_form_a_chain_around_an_append() {
    let history = r#"
        0 :invoke :put [1 "a"]
        1 :invoke :cas [1 ["ab" "c"]]
        2 :invoke :append [1 "b"]
        2 :ok :append [1 "b"]
        2 :invoke :get [1 nil]
        2 :ok :get [1 "c"]"#;
    assert_eq!(Folder::new().linearize(history, "kv", &[]).0, 0);
    // The compare-and-set need not have taken effect, so the append need not have met "a".
    let without_put = history.replace(r#":put [1 "a"]"#, ":get [1 nil]");
    let late_put =
        without_put.replace(r#"2 :ok :get [1 "c"]"#, "3 :invoke :put [1 \"a\"]\n2 :ok :get [1 \"a\"]");
    assert_eq!([without_put, late_put].map(|history| Folder::new().linearize(history, "kv", &[]).0), [1, 0]);
}

#[test]
fn utf_16_is_read_and_an_invalid_file_exits_2() {
    let wide: Vec<u8> = format!("\u{feff}{STALE_READ}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(Folder::new().linearize(wide, "register", &[]).0, 1);
    assert_eq!(Folder::new().linearize(STALE_READ, "queue", &[]), (2, String::new()));
}

#[test]
fn replay_prints_the_trace_of_a_history_and_succeeds() {
    let folder = Folder::new();
    folder.linearize(STALE_READ, "register", &[]);
    let (trace, mut out) = (folder.0.path().join("linearize-register-history.itf.json"), Vec::new());
    let arguments = ["quorate", "replay", trace.to_str().unwrap()];
    assert_eq!(quorate::cli::run(&Registry::new("quorate", ""), arguments, &mut out, false), 0);
    assert!(String::from_utf8(out).unwrap().contains("a recorded history has no model"));
}
