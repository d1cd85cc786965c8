//! The program `quorate-tla`.

use crate::fixture::*;
use std::process::Command;

fn folder() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for name in ["Blocks.tla", "Blocks.cfg", "Tickets.tla", "TicketsStopped.cfg", "Undo.tla", "Undo.cfg"] {
        std::fs::copy(format!("tests/specs/{name}"), folder.path().join(name)).unwrap();
    }
    folder
}

#[test]
fn check_has_the_exit_codes_of_the_harness() {
    let folder = folder();
    assert_ends(&folder, "check Blocks.tla", 0, &["81 states"]);
    assert_ends(&folder, "check --threads 2 Blocks.tla --constant Max=1", 0, &["3 states"]);
    assert_ends(&folder, "check Undo.tla --time 0.2", 3, &[]);

    assert_ends(&folder, "check", 2, &["expects a file that ends with .tla"]);
    assert_ends(&folder, "validate Blocks.tla", 2, &["expects a log"]);
    assert_ends(&folder, "check Tickets.tla", 2, &["cannot read Tickets.cfg"]);
    assert_ends(&folder, "check Blocks.tla --constant Max=0", 2, &["`ASSUME Max > 0` is false"]);
    assert_ends(&folder, "check Blocks.tla --constant Mxa=1", 2, &["Mxa is no constant"]);
    assert_ends(&folder, "check Blocks.tla --fast", 2, &["--fast"]);
    assert_ends(&folder, "check --help", 0, &["SPEC.tla", "--threads"]);
}

#[test]
fn a_search_that_leaves_out_a_property_or_a_postcondition_is_undecided() {
    let folder = folder();
    // The formula, its keyword, and the exit codes without and with `--safety-only`.
    for (formula, keyword, code, code_of_safety) in [
        ("[](x < 3)", "PROPERTY", 0, 0),
        ("<>(x = 3)", "PROPERTY", 1, 0),
        (r"[](x < 3) /\ <>(x = 3)", "PROPERTY", 1, 0),
        (r"[](x < 2) /\ <>(x = 3)", "PROPERTY", 1, 1),
        ("~<>(x = 2)", "PROPERTY", 1, 1),
        ("[](y < 2)", "PROPERTY", 2, 2),
        ("TLCGet(1) = 1", "POSTCONDITION", 3, 3),
    ] {
        let body = "EXTENDS Naturals VARIABLE x Init == x = 0 Next == x' = IF x < 2 THEN x + 1 ELSE x";
        let module = format!("---- MODULE Two ----\n{body}\nP == {formula}\n====\n");
        std::fs::write(folder.path().join("Two.tla"), module).unwrap();
        std::fs::write(folder.path().join("Two.cfg"), format!("{PLAIN} {keyword} P")).unwrap();

        let (text, json): (&[&str], &[&str]) = match code {
            2 => (&["`y` is not defined"], &[]),
            3 => (&["UNDECIDED"], &[r#""property":"P""#, r#""met":false,"reason":"P is not evaluated: "#]),
            _ => (&[], &[]),
        };
        assert_ends(&folder, "check Two.tla", code, text);
        assert_ends(&folder, "check Two.tla --json -", code, json);
        assert_ends(&folder, "check Two.tla --safety-only", code_of_safety, &[]);
        assert_eq!(run(&folder, "check Two.tla --property P").0 == 0, code == 0, "{formula}");
    }

    assert_ends(&folder, "check Blocks.tla --safety-only --json -", 0, &[r#""liveness":"waived""#]);
    assert_ends(&folder, "validate Blocks.tla log --safety-only", 2, &["takes no --safety-only"]);
    assert_ends(&folder, "list --constant Max=1", 2, &["expect a file that ends with .tla"]);
}

#[test]
fn a_counterexample_to_a_temporal_property_explains_itself_and_replays() {
    let folder = folder();
    let body = r"EXTENDS Naturals, TLC CONSTANT C VARIABLES x, at
Turn == x' = (x + 1) % 3 /\ at' \in C
Spec == x = 0 /\ at \in C /\ [][Turn]_x /\ WF_x(Turn)
Settles == \A n \in {3, 1} : <>[](x # n)
Stays == [](x = 1 => [](x = 1))
Small == x < 2
Alike == Permutations(C)";
    std::fs::write(folder.path().join("Ring.tla"), format!("---- MODULE Ring ----\n{body}\n====\n")).unwrap();

    // The line of the configuration, what the replay prints, and where the loop begins.
    for (line, parts, start) in [
        (
            "PROPERTY Settles",
            &["steps 1 to 3 repeat forever", "is false at Ring.tla:5, where n = 1", "assumed: WF_x(Turn)"][..],
            Some(0),
        ),
        ("PROPERTY Stays", &["is broken at step 2", "is false at Ring.tla:6"], None),
        ("PROPERTY Settles INVARIANT Small", &["Small is false"], None),
    ] {
        let config = format!("CONSTANT C = {{a, b}} SPECIFICATION Spec SYMMETRY Alike {line}");
        std::fs::write(folder.path().join("Ring.cfg"), config).unwrap();
        let output = assert_ends(&folder, "check Ring.tla", 1, &[]);
        let trace = output.split_whitespace().find(|word| word.ends_with(".itf.json")).unwrap();
        assert_ends(&folder, &format!("replay Ring.tla {trace}"), 0, parts);

        let trace = quorate::trace::Trace::load(&folder.path().join(trace)).unwrap();
        assert_eq!(trace.loop_start, start);
        let sources = trace.harness.unwrap().extra.get("sources").map(ToString::to_string);
        assert_eq!(sources.is_some_and(|sources| sources.contains("Ring.tla:")), !line.contains("Small"));
    }
}

#[test]
fn a_counterexample_replays_and_becomes_a_page() {
    let folder = folder();
    let spec = "Tickets.tla --config TicketsStopped.cfg";
    let output =
        assert_ends(&folder, &format!("check {spec}"), 1, &["`last < 2` is false at Tickets.tla:13"]);

    let trace = output.split_whitespace().find(|word| word.ends_with(".itf.json")).unwrap();
    assert_ends(&folder, &format!("replay {spec} {trace}"), 0, &["Take(c1)"]);
    assert_ends(&folder, &format!("trace export {trace} -o page.html"), 0, &[]);
    assert!(folder.path().join("page.html").exists());
    assert_has(&std::fs::read_to_string(folder.path().join(trace)).unwrap(), &["Take(c) == held[c] = 0"]);
}

#[test]
fn a_trace_of_version_0_1_13_still_replays() {
    let spec = open("Order");
    let mut registry = quorate::prelude::Registry::new("stored", "");
    registry.add(quorate::prelude::Search::new("tla", "order", spec, quorate::prelude::Form::debug()));

    let mut output = Vec::new();
    let code =
        quorate::cli::run(&registry, ["stored", "replay", "tests/traces/order.itf.json"], &mut output, false);
    let output = String::from_utf8(output).unwrap();
    assert_eq!(code, 0, "{output}");
    assert_has(&output, &["Pick #4", "Pick #5"]);
}

#[test]
fn validate_rejects_the_log_of_a_defective_program_in_python() {
    if !quorate_skip::require(Command::new("python3").arg("--version").output().is_ok(), "python3") {
        return;
    }

    let folder = folder();
    for (argument, code, parts) in [
        ("careful", 0, &["Accepted"][..]),
        ("forgetful", 1, &["no action explains server.jsonl:4", "`state.next` is 1 in the event, but 4"]),
    ] {
        let log = Command::new("python3").args(["tests/programs/server.py", argument]).output().unwrap();
        std::fs::write(folder.path().join("server.jsonl"), log.stdout).unwrap();
        assert_ends(&folder, "validate Blocks.tla server.jsonl", code, parts);
    }
}

#[test]
fn utf_16_is_read_and_latin_1_only_in_comments() {
    let folder = folder();
    let write = |name: &str, bytes: &[u8]| std::fs::write(folder.path().join(name), bytes).unwrap();
    let module = |values: &[u8]| {
        let head = b"caf\xe9\n---- MODULE M ----\nVARIABLE x (* caf\xe9 *)\nInit == x \\in ";
        [head, values, b"\nNext == UNCHANGED x\n====\ncaf\xe9"].concat()
    };

    let config = "\u{feff}INIT Init\r\nNEXT Next\r\n".encode_utf16().flat_map(u16::to_le_bytes);
    write("M.cfg", &Vec::from_iter(config));
    write("M.tla", &module(br#"{"a", "b"}"#));
    assert_ends(&folder, "check M.tla", 0, &["2 states"]);

    // With replaced bytes, the two strings would be one.
    write("M.tla", &module(b"{\"\xe9\", \"\xe8\"}"));
    assert_ends(&folder, "check M.tla", 2, &["M.tla:4: expected text in UTF-8"]);

    write("M.tla", &module(b"{1}"));
    write("M.cfg", b"INIT Init \\* caf\xe9\nNEXT N\xe9xt");
    assert_ends(&folder, "check M.tla", 2, &["M.cfg:2: expected text in UTF-8"]);
}
