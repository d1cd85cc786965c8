//! The tests of the explorer's page that need this program. They are in `checks/harness/explorer/test`.

use quorate::check::{Check, Context};
use quorate::judge::{Expect, Identity};
use quorate::spec::Tier;
use std::path::Path;
use std::process::Command;

/// The command that runs a folder of tests; `None` if a tool is missing.
fn suite(name: &str) -> Option<Command> {
    let explorer = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../harness/explorer");
    if Command::new("node").arg("--version").output().is_err() || !explorer.join("node_modules").exists() {
        quorate_skip::skip("node or `npm ci --prefix checks/harness/explorer`");
        return None;
    }

    let mut node = Command::new("node");
    node.args(["test/run.mjs", name]).current_dir(explorer);
    node.env("QUORATE", env!("CARGO_BIN_EXE_quorate-under-test"));
    Some(node)
}

fn assert_passes(suite: &mut Command) {
    let output = suite.output().unwrap();
    print!("{}", String::from_utf8_lossy(&output.stdout));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// The page works without this program, so it has a trace reader of its own.
#[test]
fn the_page_and_the_terminal_read_random_traces_of_other_tools_alike() {
    if let Some(mut suite) = suite("terminal") {
        assert_passes(&mut suite);
    }
}

#[test]
fn the_page_shows_the_counterexamples_of_the_tour_and_explores_their_models() {
    let Some(mut suite) = suite("served") else { return };
    if std::env::var_os("CHROMIUM").is_none() && !Path::new("/usr/bin/chromium").exists() {
        quorate_skip::skip("chromium");
        return;
    }

    let folder = tempfile::tempdir().unwrap();
    let traces = folder.path().join("traces");
    let context = Context { threads: 1, traces: Some(traces.clone()), ..Context::default() };

    let tour = quorate_tour::registry();
    for check in tour.checks().iter().filter(|check| check.tier() == Tier::Quick && is_refuted(check)) {
        check.run(&context, &tour.stem(check));
    }
    assert_passes(suite.env("QUORATE_TRACES", traces));
}

fn is_refuted(check: &Check) -> bool {
    check.properties().iter().any(|property| matches!(property.expect, Expect::Violated { .. }))
}

#[test]
fn every_defect_that_is_planted_in_production_code_has_its_place() {
    let registry = quorate_checks::registry();
    let is_planted_code = |identity: &Identity| {
        identity.runs_code && identity.defect.is_some() && identity.protocol != "calibration"
    };

    let mut unplaced = Vec::new();
    for live in registry.models().filter(|live| is_planted_code(live.identity())) {
        if !live.walk(&[]).trace.harness.unwrap().extra.contains_key("defect") {
            unplaced.push(format!("{} {}", live.identity().model, live.identity().scope));
        }
    }
    assert!(unplaced.is_empty(), "{unplaced:?}");
}
