//! Tests that the table of names in this project's stored traces does not disturb other programs.

use super::toys::{registry, run_in, run_registry};
use quorate::check::Check;
use quorate::prelude::*;
use quorate_harness_tests::Toy;
use std::path::Path;

/// Traces of the protocol `balance` may call the model `round-robin` by this name.
const STORED: &str = "turns";
const CURRENT: &str = "round-robin";

fn defective(protocol: &str, model: &str) -> Check {
    Search::new(protocol, model, Toy { durable: false }, Form::serde()).violated("T-S1", 7).into()
}

/// The exit code with which `checks` replay a trace of the model `STORED` of `protocol`.
fn replay(folder: &Path, protocol: &str, checks: Vec<Check>) -> u8 {
    let (code, text) = run_in(folder, vec![defective(protocol, STORED)], &["check"]);
    assert_eq!(code, 0, "{text}");
    let trace = folder.join(format!("traces/{protocol}-{STORED}-T-S1.itf.json"));
    run_registry(folder, &registry(checks), &["replay", trace.to_str().unwrap()]).0
}

#[test]
fn a_stored_name_applies_to_its_own_protocol_only() {
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(replay(folder.path(), "balance", vec![defective("balance", CURRENT)]), 0);
    assert_eq!(replay(folder.path(), "toy", vec![defective("toy", CURRENT)]), 2);
}

#[test]
fn replay_prefers_a_model_that_has_the_stored_name_today() {
    let folder = tempfile::tempdir().unwrap();
    // The trace does not replay in the model without the defect.
    let fixed = || Check::from(Search::new("balance", CURRENT, Toy { durable: true }, Form::serde()));
    assert_eq!(replay(folder.path(), "balance", vec![fixed()]), 1);
    assert_eq!(replay(folder.path(), "balance", vec![fixed(), defective("balance", STORED)]), 0);
}

#[test]
fn a_stored_name_selects_nothing_on_the_command_line() {
    let folder = tempfile::tempdir().unwrap();
    let registry = registry(vec![defective("balance", CURRENT)]);
    assert_eq!(run_registry(folder.path(), &registry, &["check", STORED]).0, 2);
    assert!(registry.model_named(STORED).is_none());
}
