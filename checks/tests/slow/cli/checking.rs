//! Tests of `check` and `list`.

use super::quorate::Folder;
use serde_json::Value;
use std::collections::BTreeSet;

#[test]
fn a_passing_check_exits_0_and_writes_json_results() {
    let (folder, ran) = Folder::calibrated();
    assert!(ran.stdout.contains("refuted as expected in 15 steps"), "{}", ran.stdout);
    assert!(ran.stdout.contains("managers 7; 296,448 states"), "{}", ran.stdout);
    assert!(ran.stdout.contains("Everything came out as expected."), "{}", ran.stdout);
    assert_eq!(ran.stderr, "", "progress must not be written to a pipe");

    let results = std::fs::read_to_string(folder.path("results.jsonl")).unwrap();
    let results: Vec<Value> = results.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let fields = [
        "protocol",
        "check",
        "model",
        "scope",
        "property",
        "expect",
        "verdict",
        "triggers",
        "unique_states",
        "transitions",
        "depth",
        "trace_steps",
        "trace",
        "bounds",
        "cpu_seconds",
    ];
    let words = ["complete", "bounded", "sampled", "violated", "reached", "unreached"];
    for result in &results {
        assert!(fields.iter().all(|field| result.get(field).is_some()), "{result}");
        assert!(words.contains(&result["verdict"].as_str().unwrap()), "{result}");
        assert!(["holds", "violated", "reachable"].contains(&result["expect"].as_str().unwrap()), "{result}");
        assert!(
            result["triggers"].as_u64().unwrap() > 0 && result["cpu_seconds"].as_f64().is_some(),
            "{result}"
        );
        assert_eq!(result["met"], true, "{result}");
        if let Some(trace) = result["trace"].as_str() {
            assert!(folder.path(trace).exists(), "{result}");
        }
    }
    let planted = results.iter().find(|result| result["check"] == "planted").unwrap();
    assert_eq!((&planted["verdict"], &planted["trace_steps"]), (&"violated".into(), &15.into()));
    let timers = results.iter().find(|result| result["model"] == "eight-timers").unwrap();
    assert_eq!(timers["unique_states"], 256);
    let broken = results.iter().find(|result| result["model"] == "eight-timers-actor-model").unwrap();
    assert_eq!((&broken["property"], &broken["verdict"]), (&"hash".into(), &"violated".into()));
}

#[test]
fn results_do_not_depend_on_the_thread_count() {
    let found = |folder: &Folder| {
        let json = std::fs::read_to_string(folder.path("results.jsonl")).unwrap();
        let results = json.lines().map(|line| {
            let mut result: Value = serde_json::from_str(line).unwrap();
            result.as_object_mut().unwrap().remove("cpu_seconds");
            result.to_string()
        });
        let results: Vec<String> = results.collect();
        let planted = std::fs::read_to_string(folder.planted()).unwrap();
        (results, planted)
    };

    let single = Folder::new();
    single.run(&["check", "calibration", "--threads", "1", "--json", "results.jsonl"]).exits(0);
    assert!(
        found(&single) == found(&Folder::calibrated().0),
        "results and traces are the same at any thread count"
    );
}

#[test]
fn the_property_flag_selects_one_property() {
    let folder = Folder::new();
    let ran = folder.run(&["check", "--property", "2pc-1", "--scope", "5-managers", "--json", "-"]).exits(0);
    let properties: BTreeSet<String> = ran
        .stdout
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap()["property"].as_str().unwrap().to_owned())
        .collect();
    assert_eq!(properties, BTreeSet::from(["2PC-1".to_owned()]));
}

#[test]
fn audit_accepts_a_correct_hash_and_detects_a_broken_one() {
    let folder = Folder::new();
    let ran = folder.run(&["check", "calibration", "--audit", "--property", "8T-1", "-v"]).exits(0);
    assert!(ran.stdout.contains("reached in 7 steps"), "{}", ran.stdout);
    let ran = folder.run(&["check", "calibration", "--audit", "--property", "hash", "-v"]).exits(0);
    assert!(ran.stdout.contains("eight-timers-actor-model audit"), "{}", ran.stdout);
    assert!(ran.stdout.contains("247 states with the hash of a different state"), "{}", ran.stdout);
}

#[test]
fn an_unknown_protocol_or_property_is_an_error_that_lists_the_valid_names() {
    let folder = Folder::new();
    let ran = folder.run(&["check", "zab"]).exits(2);
    assert!(
        ran.stderr.contains("unknown protocol zab; expected one of paxos, lock, balance, node, calibration"),
        "{}",
        ran.stderr
    );
    let ran = folder.run(&["list", "zab"]).exits(2);
    assert!(ran.stderr.contains("unknown protocol zab"), "{}", ran.stderr);
    let ran = folder.run(&["check", "calibration", "--property", "PX-S1"]).exits(2);
    assert!(
        ran.stderr.contains("no selected check has the property PX-S1; other checks of "),
        "{}",
        ran.stderr
    );
    folder.run(&["chekc"]).exits(2);
    folder.run(&["check", "--threads", "0"]).exits(2);
    folder.run(&[]).exits(2);
}

#[test]
fn an_unwritable_output_path_is_an_error_before_any_check_runs() {
    let folder = Folder::new();
    std::fs::write(folder.path("file"), "").unwrap();
    let ran = folder.run(&["check", "calibration", "--traces", "file/traces"]).exits(2);
    assert!(ran.stderr.contains("the traces folder file/traces"), "{}", ran.stderr);
    let ran = folder.run(&["check", "calibration", "--json", "none/results.jsonl"]).exits(2);
    assert!(ran.stderr.contains("--json none/results.jsonl"), "{}", ran.stderr);
    assert_eq!(ran.stdout, "");
}

#[test]
fn pipes_and_no_color_get_plain_text() {
    let folder = Folder::new();
    for command in [&["list"][..], &["check", "calibration", "--property", "8T-1"]] {
        let plain = folder.run(command).exits(0);
        assert!(!plain.stdout.contains('\u{1b}'), "a pipe gets no colour");
        let refused = folder.command(command).env("NO_COLOR", "1").output().unwrap();
        assert!(!refused.stdout.contains(&0x1b));
    }
}

#[test]
fn a_closed_pipe_is_not_an_error() {
    use std::io::Read;
    let folder = Folder::new();
    let mut child = folder
        .command(&["check", "calibration", "--property", "8T-1"])
        .stdout(std::process::Stdio::piped())
        .stderr(std::process::Stdio::piped())
        .spawn()
        .unwrap();
    drop(child.stdout.take());
    let mut stderr = String::new();
    child.stderr.take().unwrap().read_to_string(&mut stderr).unwrap();
    assert_eq!((child.wait().unwrap().code(), stderr.as_str()), (Some(0), ""));
}

#[test]
fn an_interrupted_run_exits_3_and_says_so() {
    ends_with_its_summary(&["-INT"]);
}

#[test]
fn sigterm_ends_a_run_with_its_summary_even_if_it_comes_twice() {
    ends_with_its_summary(&["-TERM", "-TERM"]);
}

fn ends_with_its_summary(signals: &[&str]) {
    use std::io::{BufRead, BufReader, Read};
    let folder = Folder::new();
    let mut child = folder.command(&["check", "paxos"]).stdout(std::process::Stdio::piped()).spawn().unwrap();
    let mut stdout = BufReader::new(child.stdout.take().unwrap());
    let mut line = String::new();
    while !line.contains("naive-n1") {
        line.clear();
        stdout.read_line(&mut line).unwrap();
    }
    for signal in signals {
        let sent =
            std::process::Command::new("kill").args([signal, child.id().to_string().as_str()]).status();
        assert!(sent.unwrap().success());
    }
    let mut rest = String::new();
    stdout.read_to_string(&mut rest).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(3), "{rest}");
    assert!(rest.contains("Interrupted: ") && rest.contains("checks did not run"), "{rest}");
}

#[test]
fn the_list_names_protocols_models_scopes_and_expectations() {
    let folder = Folder::new();
    let ran = folder.run(&["list"]).exits(0);
    for name in
        ["naive-n1", "naive-n7", "two-phase-commit", "eight-timers", "(expected to be refuted in 15 steps)"]
    {
        assert!(ran.stdout.contains(name), "{name} is missing in\n{}", ran.stdout);
    }
    let one = folder.run(&["list", "calibration"]).exits(0);
    assert!(!one.stdout.contains("naive-n1"));
    let said = folder.run(&["list", "--property", "px-s14"]).exits(0);
    assert!(said.stdout.contains("PX-S14") && !said.stdout.contains("PX-S13"), "{}", said.stdout);
    assert!(!said.stdout.contains("calibration"), "{}", said.stdout);
    let by_words = folder.run(&["list", "--property", "Mutual Exclusion"]).exits(0);
    assert!(by_words.stdout.contains("LK-S1"), "{}", by_words.stdout);
    for (word, id) in [
        ("agreement", "PX-S1"),
        ("agreement", "agreement"),
        ("fencing", "LK-S2"),
        ("linearizability", "PX-S17"),
    ] {
        let found = folder.run(&["list", "--property", word]).exits(0).stdout;
        assert!(found.lines().any(|line| line.starts_with(&format!("{id} "))), "{word}: {found}");
    }
    folder.run(&["list", "--property", "PX-S140"]).exits(2);
}

#[test]
fn help_documents_the_exit_codes() {
    let ran = Folder::new().run(&["--help"]).exits(0);
    assert!(ran.stdout.contains("3  undecided: the run was interrupted"), "{}", ran.stdout);
}
