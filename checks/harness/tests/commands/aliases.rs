//! Tests that the old names of a renamed model and scope keep working, on the command line and in stored traces.

use super::toys::{registry, run_in, run_registry};
use quorate::prelude::*;
use quorate::registry::Check;
use quorate_harness_tests::Toy;
use std::path::Path;

/// A check of the defective toy model, registered under the given names.
fn named(protocol: &str, model: &str, scope: &str) -> Check {
    let search = Search::new(protocol, model, Toy { durable: false }, Form::serde());
    search.scope(scope, "two clients").violated("T-S1", 7).into()
}

/// A registry with two protocols that use the new model and scope names. Only the protocol `toy` has aliases
/// for the old names.
fn renamed() -> Registry {
    let mut registry =
        registry(vec![named("other", "new-model", "new-scope"), named("toy", "new-model", "new-scope")]);
    registry.model_alias("toy", "old-model", "new-model").scope_alias("toy", "old-scope", "new-scope");
    registry
}

/// Writes a trace under the old names, and returns its path.
fn old_trace(folder: &Path) -> String {
    let (code, text) = run_in(folder, vec![named("toy", "old-model", "old-scope")], &["check"]);
    assert_eq!(code, 0, "{text}");
    folder.join("traces/toy-old-model-T-S1.itf.json").display().to_string()
}

#[test]
fn an_old_scope_name_selects_the_renamed_scope_of_its_protocol_only() {
    let folder = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| run_registry(folder.path(), &renamed(), arguments);
    let (code, text) = run(&["check", "--scope", "old-scope"]);
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("✓ toy new-model") && !text.contains("✓ other new-model"), "{text}");
    assert!(text.contains("new-scope") && !text.contains("old-scope"), "results use the new name: {text}");
    assert_eq!(run(&["check", "other", "--scope", "new-scope"]).0, 0);
    assert_eq!(run(&["check", "other", "--scope", "old-scope"]).0, 2);
}

#[test]
fn model_named_accepts_any_mix_of_old_and_new_names() {
    let registry = renamed();
    let found = |name: &str| {
        let identity = registry.model_named(name)?.identity();
        Some([identity.protocol.as_str(), &identity.model, &identity.scope].join("/"))
    };
    for name in [
        "old-model",
        "toy/old-model",
        "toy/old-model/old-scope",
        "toy/old-model/new-scope",
        "toy/new-model/old-scope",
        "toy/exhaustive/old-model/old-scope",
    ] {
        assert_eq!(found(name).as_deref(), Some("toy/new-model/new-scope"), "{name}");
    }
    for name in ["other/old-model", "other/new-model/old-scope"] {
        assert_eq!(found(name), None, "{name}");
    }
}

#[test]
fn a_trace_with_the_old_names_replays_only_with_both_aliases() {
    let folder = tempfile::tempdir().unwrap();
    let trace = old_trace(folder.path());
    let replay = |registry: &Registry| run_registry(folder.path(), registry, &["replay", &trace]);
    let (code, text) = replay(&renamed());
    assert!(code == 0 && text.contains("Replays: every state, message and property value"), "{text}");

    let bare = || registry(vec![named("toy", "new-model", "new-scope")]);
    assert_eq!(replay(bare().model_alias("toy", "old-model", "new-model")).0, 2);
    assert_eq!(replay(bare().scope_alias("toy", "old-scope", "new-scope")).0, 2);
}

#[test]
fn replay_prefers_a_current_name_to_an_alias() {
    let folder = tempfile::tempdir().unwrap();
    let trace = old_trace(folder.path());
    // The aliases lead to a model without the defect, in which the trace does not replay.
    let fixed = Search::new("toy", "new-model", Toy { durable: true }, Form::serde()).scope("new-scope", "");
    let mut registry = registry(vec![fixed.into()]);
    registry.model_alias("toy", "old-model", "new-model").scope_alias("toy", "old-scope", "new-scope");
    assert_eq!(run_registry(folder.path(), &registry, &["replay", &trace]).0, 1);
    registry.add(named("toy", "old-model", "old-scope"));
    assert_eq!(run_registry(folder.path(), &registry, &["replay", &trace]).0, 0);
}
