//! The commands that TLC's users type, and what they read in return.

use crate::fixture::*;
use serde_json::Value;
use std::fs;
use std::process::Command;
use tempfile::TempDir;

/// `x` counts to 3, where the run is stuck. The definitions that follow begin in line 6.
const FOUR: &str = "VARIABLES x, idle\nUp == x < 3 /\\ x' = x + 1 /\\ UNCHANGED idle
Spec == x = 0 /\\ idle = \"yes\" /\\ [][Up]_<<x, idle>>";

fn four(definitions: &str, config: &str) -> TempDir {
    folder_with(&format!("{FOUR}\n{definitions}"), config)
}

/// The property and the verdict of each result that is not as expected.
fn unmet(folder: &TempDir, line: &str, code: i32) -> Vec<[String; 2]> {
    assert_ends(folder, &format!("{line} --json results.jsonl"), code, &[]);
    let text = fs::read_to_string(folder.path().join("results.jsonl")).unwrap();
    let results = text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let unmet = results.filter(|result| result["met"] == false);
    unmet.map(|result| ["property", "verdict"].map(|key| result[key].as_str().unwrap().to_owned())).collect()
}

#[test]
fn the_options_of_tlc_take_effect_with_or_without_check() {
    let folder = four("Low == x < 2  Lower == x < 1", "");
    fs::write(folder.path().join("Both.cfg"), "SPECIFICATION Spec INVARIANT Low Lower").unwrap();

    assert_ends(&folder, "M.tla", 1, &["no-deadlock"]);
    for line in [
        "-deadlock M.tla",
        "check M -deadlock",
        "-workers 2 -deadlock M",
        "-workers auto -cleanup -metadir states -checkpoint 0 -deadlock -config M.cfg M",
    ] {
        assert_ends(&folder, line, 0, &["4 states"]);
    }

    assert!(!unmet(&folder, "-config Both M", 1).contains(&["Low", "violated"].map(str::to_owned)));
    assert_eq!(
        unmet(&folder, "-config Both -deadlock -continue M", 1),
        [["Low", "violated"], ["Lower", "violated"]]
    );

    assert_ends(&folder, "-workers 0 M", 2, &["--threads"]);
    assert_ends(&folder, "-dump dot graph M", 2, &["-dump is not supported"]);
    assert_ends(&folder, "M -depth", 2, &["-depth expects a value"]);
    assert_ends(&folder, "-simulate file=out M", 2, &["only num=N"]);
    assert_ends(&folder, "Missing", 2, &["cannot read Missing.tla"]);
}

#[test]
fn each_option_in_the_help_of_check_works() {
    let folder = four("", "");
    let help = assert_ends(&folder, "check --help", 0, &["-simulate"]);
    let options = help.split_once("Options for").unwrap().1.split_once("Options of `validate`").unwrap().0;

    let mut tried = 0;
    for line in options.lines().filter(|line| line.starts_with("  -")) {
        let usage = line.trim().split("  ").next().unwrap();
        let value = match usage.rsplit(' ').next().unwrap() {
            "FILE" => "M.cfg",
            "NAME=VALUE" => "Up=TRUE",
            "NAME" => "no-error",
            "[num=N]" => "num=9",
            "N" | "SIZE" | "DURATION" | "DIR" => "60",
            "PATH" => "-",
            _ => "",
        };
        for flag in usage.split([' ', ',']).filter(|word| word.starts_with('-')) {
            // With `Up = TRUE`, no step assigns the variables.
            let code = i32::from(flag == "--constant");
            assert_ends(&folder, &format!("M.tla -deadlock {flag} {value}"), code, &[]);
            tried += 1;
        }
    }
    assert!(tried >= 15, "{options}");
}

#[test]
fn modules_are_found_on_a_path_and_the_configuration_beside_its_module() {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [
        ("specs/M.tla", "---- MODULE M ----\nEXTENDS Counter\n====\n"),
        ("specs/Small.cfg", "INIT Init NEXT Next CONSTANT Limit = 2"),
        ("shared/Counter.tla", include_str!("../specs/Counter.tla")),
    ] {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    assert_ends(&folder, "-config Small.cfg specs/M.tla", 2, &["Counter.tla is missing", "--library"]);
    assert_ends(&folder, "-config Small.cfg specs/M.tla --library shared", 0, &["3 states"]);
    assert_ends(&folder, "-DTLA-Library=none:shared -config Small specs/M", 0, &["3 states"]);
}

#[test]
fn random_runs_print_their_seed_and_are_never_complete() {
    let folder = folder_with(
        r"VARIABLE x  Spec == x = 0 /\ [][x' \in {x + 1, x + 2}]_x  Inv == x < 19",
        "INVARIANT Inv",
    );
    let output = assert_ends(
        &folder,
        "-simulate num=40 -depth 9 M",
        0,
        &["from -seed ", "40 random runs", "360 steps"],
    );
    assert!(!output.contains("complete"), "{output}");
    assert_ends(&folder, "-simulate -depth 9 M --time 0.1", 3, &["from -seed "]);

    // One run in 93 violates it, and the runs end there although they have no limit.
    let output = assert_ends(&folder, "-simulate -depth 10 M", 1, &["VIOLATED", "  10  Next"]);
    let again = output.lines().find_map(|line| line.trim().strip_prefix("reproduce: quorate-tla")).unwrap();
    assert_ends(&folder, again, 1, &["VIOLATED"]);
    assert_ends(&folder, "replay M.tla target/quorate/traces/tla-M-random-Inv.itf.json", 0, &["Replays"]);
}

#[test]
fn a_violation_prints_its_steps_by_the_alias_if_there_is_one() {
    let definitions = r#"Inv == x < 2  Faulty == [half |-> 2 \div x]
        Shown == [twice |-> 2 * x, after |-> x', level |-> TLCGet("level")]"#;
    let steps = |config: &str| {
        let output = assert_ends(&four(definitions, &format!("INVARIANT Inv {config}")), "M", 1, &[]);
        Vec::from_iter(output.split_whitespace()).join(" ")
    };

    let plain = r#"0 the initial state /\ x = 0 /\ idle = "yes" 1 Next, at M.tla:4 /\ x = 1 2 Next, at M.tla:4 /\ x = 2"#;
    assert_has(&steps(""), &[plain]);
    assert_has(&steps("ALIAS Shown"), &[r"1 Next, at M.tla:4 /\ twice = 2 /\ after = 2 /\ level = 2 2 Next"]);
    assert_has(&steps("ALIAS Faulty"), &[plain, "in place of the ALIAS", "divides by zero"]);
    assert_ends(&four(definitions, "ALIAS Missing"), "M", 2, &["Missing is not defined"]);
}

#[test]
fn an_error_of_evaluation_is_one_message_with_its_run_and_no_violation() {
    let in_action = folder_with("VARIABLE x\nSpec == x = 1 /\\ [][x' = <<2, 3>>[x]]_x", "");
    let in_invariant = four("Inv == <<1, 2>>[x + 1] > 0", "INVARIANT Inv");
    for (folder, place) in [(&in_action, "M.tla:4"), (&in_invariant, "M.tla:6")] {
        for line in ["M", "M -deadlock -workers 2", "M -simulate num=3"] {
            let output = assert_ends(folder, line, 1, &[place, "   2  Next"]);
            assert_eq!(output.matches("3 is not in function domain").count(), 1, "{output}");
            assert!(!output.contains("panic") && !output.contains("VIOLATED"), "{output}");
            assert_eq!(unmet(folder, line, 1), [["no-error", "error"]]);
        }
        let output =
            assert_ends(folder, "replay M.tla target/quorate/traces/tla-M-no-error.itf.json", 0, &[place]);
        assert!(!output.contains("panic"), "{output}");
    }

    fs::write(in_action.path().join("log"), "{\"action\": \"Next\"}\n".repeat(3)).unwrap();
    let output =
        assert_ends(&in_action, "validate M.tla log", 1, &["error: cannot evaluate `Next`: M.tla:4"]);
    assert_eq!(output.lines().count(), 1, "{output}");
}

#[test]
fn a_false_assertion_is_a_violation() {
    let folder =
        folder_with(r#"VARIABLE x  Spec == x = 0 /\ [][Assert(x < 2, "too far") /\ x' = x + 1]_x"#, "");
    assert_ends(&folder, "M", 1, &["VIOLATED in 2 steps", "too far", r"/\ x = 2"]);
    assert_eq!(unmet(&folder, "M", 1), [["Assert", "violated"]]);
}

#[test]
fn a_postcondition_is_judged_by_the_statistics_of_the_search() {
    let with =
        |formula: &str| four(&format!("After == {formula}"), "POSTCONDITION After CHECK_DEADLOCK FALSE");

    let folder = with(r#"TLCGet("stats").diameter = 9"#);
    assert_ends(&folder, "M", 1, &["POSTCONDITION After is false", ".diameter = 4"]);
    assert_eq!(unmet(&folder, "M", 1), [["After", "violated"]]);
    assert_ends(&folder, "M -simulate num=1", 3, &["POSTCONDITION After needs a search"]);

    assert_eq!(unmet(&with("1 \\div 0 = 1"), "M", 1), [["no-error", "error"]]);
    assert_eq!(unmet(&with("TLCGet(7) = 1"), "M", 3), [["After", "bounded"]]);

    // TLC has these figures.
    let grid = r#"VARIABLES x, y  Spec == x \in {0, 1} /\ y = 0 /\ [][\E d \in {0, 1} : x' = x + d /\ y' = y + 1 - d]_<<x, y>>
        Small == x + y < 40
        After == LET s == TLCGet("stats") IN
            <<s.diameter, s.distinct, s.generated, s.initial, s.queue>> = <<40, 820, 1642, 2, 0>> /\ TLCGet("distinct") = 820"#;
    let folder = folder_with(grid, "CONSTRAINT Small POSTCONDITION After");
    assert_ends(&folder, "M -workers 1", 0, &["POSTCONDITION After holds"]);
    assert_ends(&folder, "M -workers 3", 0, &["POSTCONDITION After holds"]);
    assert_ends(&folder_with(grid, "POSTCONDITION After"), "M --time 0.1", 3, &["needs a complete search"]);
}

#[test]
fn a_specification_reads_the_environment_and_neither_runs_nor_writes_anything() {
    let folder = four(
        r#"Inv == x < atoi(IOEnv.LIMIT)
        Runs == IOExec(<<"touch", "made">>).exitValue = 0
        Writes == JsonSerialize("made", <<x>>) /\ CSVWrite("%1$s", <<x>>, "made")"#,
        "INVARIANT Inv CHECK_DEADLOCK FALSE",
    );
    for (limit, code) in [("4", 0), ("3", 1)] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_quorate-tla"));
        let output = command.arg("M").env("LIMIT", limit).current_dir(&folder).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }

    // The text of the published module has placeholders, for which TLC runs Java.
    fs::write(folder.path().join("Json.tla"), "---- MODULE Json ----\nJsonSerialize(f, v) == TRUE\n====\n")
        .unwrap();
    for (name, call) in [("Runs", "IOExec("), ("Writes", "JsonSerialize(")] {
        fs::write(folder.path().join("M.cfg"), format!("SPECIFICATION Spec INVARIANT {name}")).unwrap();
        assert_ends(&folder, "M", 1, &[call, "is not supported"]);
    }
    assert!(!folder.path().join("made").exists());
}

#[test]
fn json_that_cannot_be_read_is_named_with_its_line() {
    let folder = four(r#"ASSUME Len(ndJsonDeserialize("log")) = 2"#, "CHECK_DEADLOCK FALSE");
    assert_ends(&folder, "M", 2, &["cannot read log"]);
    for (text, code, part) in [
        ("\u{feff}{\"a\": 1}\r\n\r\n[true]\r\n", 0, "4 states"),
        ("1\n{\"a\": 1.5}", 2, "log:2 has 1.5"),
        ("1\n[null]", 2, "log:2 has null"),
        ("1\n\n{", 2, "expected JSON in log:3"),
    ] {
        fs::write(folder.path().join("log"), text).unwrap();
        assert_ends(&folder, "M", code, &[part]);
    }
}

#[test]
fn pluscal_without_its_translation_is_named() {
    let algorithm = "(* --fair algorithm Count\nvariable x = 0; begin x := 1; end algorithm *)";
    assert_ends(
        &folder_with(algorithm, ""),
        "M",
        2,
        &["M.tla:3: this PlusCal algorithm is not translated", "pcal.trans"],
    );
    assert_ends(&four(algorithm, ""), "M -deadlock", 0, &["4 states"]);
}

#[test]
fn one_huge_value_obeys_the_limit_on_memory() {
    let huge = "Cardinality({<<n, x>> : n \\in 1..19000000}) > 0";
    let folder = four(&format!("Inv == {huge}"), "INVARIANT Inv");
    fs::write(folder.path().join("log"), r#"{"action": "Next"}"#).unwrap();
    for line in ["M --memory 80MB", "validate M.tla log --memory 80MB"] {
        assert_ends(&folder, line, 3, &["its limit of 80 MB"]);
    }
    assert_ends(&folder, "M --memory none", 2, &["--memory expects"]);
}

#[test]
fn a_number_with_a_decimal_point_in_a_log_gets_its_reason() {
    let folder = folder_with(
        r"VARIABLE x  Add(n) == x' = x + n  Next == \E n \in 1..3 : Add(n)  Spec == x = 0 /\ [][Next]_x",
        "",
    );
    for (event, reason) in [
        (r#"{"action": "Add", "n": 2.0}"#, "`n` has 2.0"),
        (r#"{"action": "Add", "n": 7.5}"#, "`n` has 7.5"),
        (r#"{"action": "Add", "n": 2, "state.x": 2.0}"#, "`state.x` has 2.0"),
    ] {
        fs::write(folder.path().join("log"), event).unwrap();
        assert_ends(&folder, "validate M.tla log", 1, &[reason, "are integers"]);
    }
}

#[test]
fn a_specification_can_ask_how_it_is_checked_and_hold_its_own_configuration() {
    let folder = four(r#"ASSUME TLCGet("config").mode = "simulate" /\ ~TLCGet("config").deadlock"#, "");
    assert_ends(&folder, "M -deadlock -simulate num=1", 0, &[]);
    assert_ends(&folder, "M -deadlock", 2, &["is false"]);
    assert_ends(&folder, "M -simulate num=1", 2, &["is false"]);

    let embedded = |lines: &str| four(&format!("====\n---- CONFIG M ----\nSPECIFICATION Spec\n{lines}"), "");
    assert_ends(&embedded("CHECK_DEADLOCK FALSE"), "-config M.tla M.tla", 0, &["4 states"]);
    assert_ends(&embedded("CHECK_DEADLOCK"), "-config M.tla M.tla", 2, &["M.tla:9: expected TRUE or FALSE"]);
    assert_ends(&folder, "-config M.tla M.tla", 2, &["expected a line `---- CONFIG"]);
}

#[test]
fn a_loop_is_printed_and_counting_levels_changes_no_temporal_verdict() {
    let ring = r#"VARIABLE x  Turn == x' = (x + 1) % 3  Spec == x = 0 /\ [][Turn \/ x' = x]_x /\ WF_x(Turn)
        Recurs == []<>(x = 1)  Settles == <>[](x = 1)  After == TLCGet("diameter") = 3"#;
    assert_ends(
        &folder_with(ring, "PROPERTY Recurs POSTCONDITION After"),
        "M",
        0,
        &["POSTCONDITION After holds"],
    );
    let folder = folder_with(ring, "PROPERTY Settles POSTCONDITION After");
    assert_ends(&folder, "M", 1, &["The run for Settles", "and again from step 1, forever"]);
}
