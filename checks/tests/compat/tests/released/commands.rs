//! The subcommands, flags and check names of 30a3ba3.

use crate::{REGISTRY, data, quorate};
use serde_json::Value;
use std::fs;

/// Command lines that end at once. Together they have every subcommand, alias and flag but those of [`NOT_RUN`].
const RUN: [&str; 12] = [
    "--version",
    "-V",
    "list",
    "list paxos lock --property PX-S1",
    "check calibration --property 8T-1 --scope 8-timers --verbose --deep --audit --traces DIR --json DIR/results",
    "check calibration --property 8T-1 -v --memory 7.5 --threads 1 --progress never --traces DIR",
    "replay calibration-eight-timers-8T-1 --traces DIR",
    "trace verify TRACE TRACE",
    "trace export TRACE --output DIR/trace.md",
    "trace export TRACE -o DIR/trace.html",
    "trace minimise TRACE --output DIR/short.itf.json --states 10",
    "trace shorten TRACE -o DIR/short.itf.json",
];

/// Command lines that would run for minutes or serve for ever. They are only parsed, up to a request for help.
const NOT_RUN: [&str; 4] = [
    "check paxos --seeds 300..400 --progress auto --json - --help",
    "defects --traces DIR --help",
    "report -h",
    "explore paxos --port 0 --stateright --help",
];

#[test]
fn every_subcommand_and_flag_is_accepted() {
    let directory = tempfile::tempdir().unwrap();
    let code = |line: &str| {
        let line = line.replace("TRACE", "DIR/calibration-eight-timers-8T-1.itf.json");
        let words = Vec::from_iter(
            line.split(' ').map(|word| word.replace("DIR", directory.path().to_str().unwrap())),
        );
        quorate(words.iter().map(String::as_str))
    };
    for line in RUN.into_iter().chain(NOT_RUN) {
        let (code, output) = code(line);
        assert_eq!(code, 0, "quorate {line}\n{output}");
    }
    assert_eq!(
        code("explore --no-such-flag --help").0,
        2,
        "a request for help does not excuse a flag before it"
    );
}

#[test]
fn the_full_name_of_every_model_selects_it() {
    let names = fs::read_to_string(data("models.txt")).unwrap();
    let lost = Vec::from_iter(names.lines().filter(|name| REGISTRY.model_named(name).is_none()));
    assert!(lost.is_empty(), "`quorate explore` no longer finds {lost:?}");
}

#[test]
fn the_short_names_of_renamed_models_select_them() {
    for (name, model, scope) in [
        ("door", "frontend", "recipe"),
        ("turns", "round-robin", "all-weights"),
        ("paxos/core/lessons", "core", "catch-up"),
    ] {
        let found = REGISTRY
            .model_named(name)
            .unwrap_or_else(|| panic!("`quorate explore {name}` finds nothing"))
            .identity();
        assert_eq!((found.model.as_str(), found.scope.as_str()), (model, scope));
    }
}

/// The protocol, the name at 30a3ba3 and today's name of each renamed scope.
const SCOPES: [(&str, &str, &str); 9] = [
    ("balance", "told-late", "notified-late"),
    ("balance", "told-twice", "notified-twice"),
    ("lock", "L15-reign", "L15-term"),
    ("lock", "door-crash", "frontend-crash"),
    ("lock", "long-reign", "long-term"),
    ("lock", "reign", "term"),
    ("lock", "reigns", "terms"),
    ("paxos", "lessons", "catch-up"),
    ("paxos", "taught-transfer", "catch-up-transfer"),
];

#[test]
fn the_names_of_renamed_scopes_select_their_checks() {
    let directory = tempfile::tempdir().unwrap();
    let (traces, results) = (directory.path().to_str().unwrap(), directory.path().join("results"));
    for (protocol, old, new) in SCOPES {
        // With so little memory each search is cut at once, and its result still names the scope.
        let flags = ["--deep", "--memory", "0.001", "--traces", traces, "--json", results.to_str().unwrap()];
        let (code, output) = quorate(["check", protocol, "--scope", old].into_iter().chain(flags));
        assert_ne!(code, 2, "--scope {old}\n{output}");
        let lines = fs::read_to_string(&results).unwrap();
        let scopes = Vec::from_iter(
            lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()["scope"].take()),
        );
        assert!(
            !scopes.is_empty() && scopes.iter().all(|scope| scope == new),
            "--scope {old} selects {scopes:?}"
        );
    }
}
