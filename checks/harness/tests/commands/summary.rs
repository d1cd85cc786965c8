//! Tests of the table that summarizes the results of more than 20 checks.

use super::toys::run_registry;
use quorate::prelude::*;
use quorate::registry::Summary;
use quorate_harness_tests::Toy;

/// Registers `count` checks that cycle through the models `a-one`, `b-one` and `a-two`, so that the protocols
/// `alpha` and `beta` interleave. `a-two` has the toy's defect.
///
/// Each check has three safety claims and two reachability results: `T-R1` and `coverage`.
fn interleaved(count: usize) -> Registry {
    let mut registry = Registry::new("toys", "Toys");
    registry.protocol("alpha", "the first protocol").protocol("beta", "the second protocol");
    let models = [("alpha", "a-one", true), ("beta", "b-one", true), ("alpha", "a-two", false)];
    for (index, (protocol, model, durable)) in models.into_iter().cycle().take(count).enumerate() {
        let search =
            Search::new(protocol, model, Toy { durable }, Form::serde()).scope(&format!("s{index}"), "");
        registry.add(if durable { search } else { search.violated("T-S1", 7) });
    }
    registry
}

fn check(registry: &Registry, arguments: &[&str]) -> (u8, String) {
    run_registry(tempfile::tempdir().unwrap().path(), registry, arguments)
}

/// The expected beginning of a row in the summary table, up to the column `reached`.
fn row(mark: char, model: &str, [hold, refuted, reached]: [&str; 3]) -> String {
    format!("{mark} {model}  {:<15}{hold:>9}{refuted:>9}{reached:>9}", "model")
}

#[test]
fn interleaved_checks_are_grouped_by_protocol_with_one_row_per_model() {
    let (code, text) = check(&interleaved(21), &["check"]);
    assert_eq!(code, 0, "{text}");
    assert!(text.lines().next().unwrap().contains("refuted on purpose"), "{text}");
    let table: Vec<&str> = text.lines().skip(1).take_while(|line| !line.is_empty()).collect();
    let headers: Vec<&str> = table[0].split_whitespace().collect();
    assert_eq!(headers, ["hold", "refuted", "reached", "sampled", "states", "time"], "{text}");
    let expected = [
        "alpha: the first protocol".to_owned(),
        row('✓', "a-one", ["3", "", "1"]),
        row('✓', "a-two", ["2", "1", "1"]),
        "beta: the second protocol".to_owned(),
        row('✓', "b-one", ["3", "", "1"]),
        format!("  {:22}{:>9}{:>9}{:>9}", "total", 8, 1, 3),
    ];
    assert_eq!(table.len(), 1 + expected.len(), "{text}");
    for (line, beginning) in table[1..].iter().zip(&expected) {
        assert!(line.starts_with(beginning.as_str()), "expected {beginning:?}, got {line:?} in:\n{text}");
    }
    assert!(text.contains("Ran 21 checks in ") && !text.contains("refuted as expected"), "{text}");
}

#[test]
fn the_totals_are_the_same_without_the_table() {
    let (_, text) = check(&interleaved(21), &["check", "--verbose"]);
    for total in ["     8 hold in every", "     1 refuted as expected", "     3 reached as expected"] {
        assert!(text.contains(total), "expected {total:?} in {text}");
    }
}

#[test]
fn cut_and_skipped_checks_are_listed_after_the_table() {
    let search = |scope| Search::new("alpha", "a-one", Toy { durable: true }, Form::serde()).scope(scope, "");
    let limits = quorate::engine::Limits { states: Some(3), ..Default::default() };
    let mut registry = interleaved(21);
    registry.add(search("cut").limits(limits)).add(search("large").deep());

    let (code, text) = check(&registry, &["check"]);
    let (_, end) = text.split_once("\n  total").unwrap();
    assert_eq!(code, 3, "{text}");
    assert!(end.contains("CUT short") && end.contains("1 check of the deep tier"), "{text}");
}

#[test]
fn each_of_twenty_checks_has_a_line_and_with_the_verbose_flag_each_property() {
    for (count, arguments, lines) in [(20, &["check"][..], 20), (21, &["check", "--verbose"][..], 5 * 21)] {
        let (code, text) = check(&interleaved(count), arguments);
        assert_eq!(code, 0, "{text}");
        assert_eq!(text.lines().filter(|line| line.starts_with('✓')).count(), lines, "{text}");
    }
}

#[test]
fn an_unexpected_result_is_printed_in_full_and_marks_only_its_row() {
    let mut registry = interleaved(21);
    registry.add(Search::new("alpha", "a-one", Toy { durable: false }, Form::serde()).scope("surprise", ""));
    let (code, text) = check(&registry, &["check"]);
    assert_eq!(code, 1, "{text}");
    assert!(
        text.contains(
            "✗ alpha a-one surprise: T-S1 (at most one client holds the lock) is violated in 7 steps"
        ),
        "{text}"
    );
    assert!(text.contains("     1 NOT AS EXPECTED"), "{text}");
    for beginning in ["✗ a-one  model", "✓ a-two  model", "✓ b-one  model"] {
        assert_eq!(text.lines().filter(|line| line.starts_with(beginning)).count(), 1, "{beginning}: {text}");
    }
}

#[test]
fn a_description_ends_the_row_of_its_model_only() {
    let mut registry = interleaved(21);
    registry.describe("alpha", "a-two", "a forgetful toy").describe("beta", "a-one", "a forgetful toy");
    let (_, text) = check(&registry, &["check"]);

    let described: Vec<&str> = text.lines().filter(|line| line.ends_with("  a forgetful toy")).collect();
    assert!(matches!(described[..], [row] if row.starts_with("✓ a-two")), "{text}");
}

#[test]
fn models_that_share_a_row_come_after_all_protocols() {
    let mut registry = interleaved(21);
    registry.share_row("alpha", &["a-one", "a-two"], "early").describe("alpha", "early", "two early toys");
    let (_, text) = check(&registry, &["check"]);

    let table: Vec<&str> = text.lines().skip(2).take(6).collect();
    let [heading, own, "", shared, _total, ""] = table[..] else { panic!("{text}") };
    assert_eq!(heading, "beta: the second protocol");
    assert!(own.starts_with("✓ b-one"), "{text}");
    assert!(shared.starts_with(&row('✓', "early", ["3", "1", "1"])), "{text}");
    assert!(shared.ends_with("  two early toys"), "{text}");
}

#[test]
fn the_recommended_trace_is_named_first_unless_a_result_is_unexpected() {
    let mut registry = interleaved(6);
    registry.summarise([Summary::model("alpha", "a-two", "a forgetful toy").start_at("s5", "T-S1")]);
    let first = |registry: &Registry| {
        let (_, text) = check(registry, &["check"]);
        text.lines().find(|line| line.starts_with("Look at this one first")).unwrap().to_owned()
    };
    assert!(first(&registry).ends_with("alpha-a-two-s5-T-S1.itf.json"));

    registry.add(Search::new("beta", "surprise", Toy { durable: false }, Form::serde()));
    assert!(first(&registry).ends_with("beta-surprise-T-S1.itf.json"));
}
