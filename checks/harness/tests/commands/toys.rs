//! A program named `toys` that runs in this process, and checks of the toy model to register in it.

use quorate::check::{Check, Search};
use quorate::cli::run;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate_harness_tests::Toy;
use std::path::Path;

/// Runs a command on the checks, in its own folder. Returns the exit code and the output.
pub(super) fn run_checks(checks: Vec<Check>, arguments: &[&str]) -> (u8, String) {
    let folder = tempfile::tempdir().unwrap();
    run_in(folder.path(), checks, arguments)
}

/// Like [`run_checks`], with the output files in `folder`.
pub(super) fn run_in(folder: &Path, checks: Vec<Check>, arguments: &[&str]) -> (u8, String) {
    run_registry(folder, &registry(checks), arguments)
}

/// The registry of a program named `toys` with these checks.
pub(super) fn registry(checks: Vec<Check>) -> Registry {
    let mut registry = Registry::new("toys", "Toys");
    for check in checks {
        registry.add(check);
    }
    registry
}

/// Runs a command on `registry`, with its traces in `folder/traces`. Returns the exit code and the output.
pub(super) fn run_registry(folder: &Path, registry: &Registry, arguments: &[&str]) -> (u8, String) {
    let traces = folder.join("traces").display().to_string();
    let mut all = vec!["toys"];
    all.extend(arguments);
    match arguments.first() {
        Some(&"check") => all.extend(["--threads", "1", "--progress", "never", "--traces", &traces]),
        Some(&"defects") => all.extend(["--traces", &traces]),
        _ => {}
    }
    let mut out = Vec::new();
    let code = run(registry, all, &mut out, false);
    (code, String::from_utf8(out).unwrap())
}

/// The toy model with its defect: it violates `T-S1` in 7 steps.
pub(super) fn toy() -> Search<Toy> {
    Search::new("toy", "toy", Toy { durable: false }, Form::serde()).scope("two", "two clients, one crash")
}

/// The toy model without its defect.
pub(super) fn sound() -> Search<Toy> {
    Search::new("toy", "sound", Toy { durable: true }, Form::serde()).scope("two", "two clients, one crash")
}
