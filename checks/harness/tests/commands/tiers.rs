//! Tests of how `check` selects tiers, and of how it reports the checks that it did not run.

use super::toys::{registry, run_in, run_registry, toy};
use quorate::check::Check;
use quorate::prelude::*;
use quorate_harness_tests::Toy;

/// A passing check of `tier`, whose model is named after the tier.
fn passing(tier: Tier) -> Check {
    Search::new("toy", tier.name(), Toy { durable: true }, Form::serde()).in_tier(tier).into()
}

fn one_per_tier() -> Vec<Check> {
    [Tier::Quick, Tier::Full, Tier::Deep].map(passing).into()
}

/// The models whose checks ran, read from the headings in the output.
fn models_run(text: &str) -> Vec<&str> {
    text.lines().filter_map(|line| line.strip_prefix("✓ toy ")?.split([' ', ':']).next()).collect()
}

/// The entries under "Not run:".
fn not_run(text: &str) -> Vec<&str> {
    let section = text.lines().skip_while(|line| *line != "Not run:").skip(1);
    section.map_while(|line| line.strip_prefix("  ")).collect()
}

const QUICK: &str = "1 check of the quick tier: `toys check --quick`";
const FULL: &str = "1 check of the full tier: `toys check`";
const DEEP: &str = "1 check of the deep tier: `toys check --deep`";

#[test]
fn a_tier_flag_runs_that_tier_and_the_smaller_ones_and_lists_the_skipped_tiers() {
    let cases: [(&[&str], &[&str], &[&str]); 4] = [
        (&["check", "--skip-quick"], &["full"], &[QUICK, DEEP]),
        (&["check", "--quick"], &["quick"], &[FULL, DEEP]),
        (&["check"], &["quick", "full"], &[DEEP]),
        (&["check", "--deep"], &["quick", "full", "deep"], &[]),
    ];
    for (arguments, run, skipped) in cases {
        let folder = tempfile::tempdir().unwrap();
        let (code, text) = run_in(folder.path(), one_per_tier(), arguments);
        assert_eq!(code, 0, "{text}");
        assert_eq!(models_run(&text), run, "{text}");
        assert_eq!(not_run(&text), skipped, "{text}");
        assert_eq!(text.contains("Not run:"), !skipped.is_empty(), "{text}");
    }
}

#[test]
fn a_deep_scope_runs_when_it_is_named() {
    let folder = tempfile::tempdir().unwrap();
    let large = Search::new("toy", "deep", Toy { durable: true }, Form::serde()).scope("large", "").deep();
    let checks = vec![passing(Tier::Quick), large.into()];

    let (code, text) = run_in(folder.path(), checks, &["check", "--scope", "large"]);
    assert_eq!(code, 0, "{text}");
    assert_eq!(models_run(&text), ["deep"], "{text}");
}

#[test]
fn the_quick_and_deep_flags_cannot_be_combined() {
    let folder = tempfile::tempdir().unwrap();
    let (code, text) = run_in(folder.path(), one_per_tier(), &["check", "--quick", "--deep"]);
    assert_eq!((code, text.as_str()), (2, ""));
}

#[test]
fn the_quick_flag_is_an_error_if_no_selected_check_is_in_the_quick_tier() {
    let folder = tempfile::tempdir().unwrap();
    let slow = || vec![passing(Tier::Full), passing(Tier::Deep)];
    let (code, text) = run_in(folder.path(), slow(), &["check", "--quick"]);
    assert_eq!((code, text.as_str()), (2, ""));
    assert_eq!(run_in(folder.path(), slow(), &["check"]).0, 0, "the checks must pass without --quick");
}

#[test]
fn a_quick_run_does_not_overwrite_the_table_of_defects() {
    let folder = tempfile::tempdir().unwrap();
    let table = folder.path().join("defects.json");
    let table_after = |arguments: &[&str]| {
        std::fs::write(&table, "from a full run").unwrap();
        let (code, text) = run_in(folder.path(), vec![toy().violated("T-S1", 7).into()], arguments);
        assert_eq!(code, 0, "{text}");
        std::fs::read_to_string(&table).unwrap()
    };
    assert_eq!(table_after(&["check", "--quick"]), "from a full run");
    assert!(table_after(&["check"]).contains("T-S1"), "a full run must write the table");
}

#[test]
fn checks_that_the_program_lacks_are_listed_as_not_run_after_the_skipped_tiers() {
    let folder = tempfile::tempdir().unwrap();
    let mut registry = registry(one_per_tier());
    registry.omits("the large models", "all-toys check");
    let omitted = "the large models: `all-toys check`";
    for (flag, expected) in [("--quick", &[FULL, DEEP, omitted][..]), ("--deep", &[omitted][..])] {
        let (code, text) = run_registry(folder.path(), &registry, &["check", flag]);
        assert_eq!(code, 0, "{text}");
        assert_eq!(not_run(&text), expected, "{text}");
    }
}
