//! How a formula is followed, and what a refusal says.

use crate::fixture::*;
use quorate::prelude::*;
use quorate::test::complete;
use quorate::trace::Trace;
use quorate_tla::step;

#[test]
fn a_formula_without_a_prime_is_a_read() {
    let model = open("Undo").mapped();
    let added = after(&model, &["Add(1)"]).unwrap();
    assert_eq!(after(&model, &["Add(1)", "n = 1", "3 = 3"]), Ok(added));
    assert_has(
        &after(&model, &["Add(1)", "n = 1", "n = 3"]).unwrap_err(),
        &["`n = 3` is false, where n = 1"],
    );

    assert_eq!(after(&model, &["Jump", "n > 5"]).unwrap().value("n"), "6");
    assert!(after(&model, &["TRUE"]).unwrap().holds(r"n \in {1, 2, 5, 6}"));
    assert!(!model.kinds().contains(&model.kind(&step!("ENABLED Add(1)"))));
}

#[test]
fn a_refusal_names_the_false_conjunct_and_what_it_reads() {
    let model = open("Undo").mapped();
    let refusal = |formulas: &[&str]| after(&model, formulas).unwrap_err();
    assert_eq!(
        refusal(&["Undo"]),
        "Undo does not allow `Undo`: `n > 0` is false at tests/specs/Undo.tla:8, where n = 0"
    );
    assert_has(
        &refusal(&["Add(3)"]),
        &["no step of Next", "`1..Max` does not contain 3 at tests/specs/Undo.tla:11, where Max = 2"],
    );
    assert_has(&refusal(&[r"Add(1) /\ n' = 2"]), &["`n' = 2` is false, where n' = 1"]);

    // Of two alternatives, the one with more true conjuncts is shown.
    assert_has(
        &refusal(&["Add(1)", "Add(1)", "Undo", r"(n > 5 /\ Jump) \/ Undo"]),
        &["`past[1] < n` is false", "past[1] = 1, n = 1"],
    );
}

#[test]
fn a_violated_invariant_names_the_false_conjunct() {
    let expected = "Small is false: `past[i] < Max` is false at tests/specs/Undo.tla:16, where past[i] = 2, i = 1, Max = 2";
    let oracle = Oracle::new(undo("NEXT Next INVARIANT Small").mapped());
    let run = oracle.start();
    run.take(step!("Add(2)"));
    assert_has(&failure(|| run.take(step!("Add(1)"))), &[expected]);
    oracle.acknowledge();
}

#[test]
fn the_steps_of_a_counterexample_show_their_lines() {
    let search = Search::new("tla", "lines", configured("Tickets", "TicketsStopped"), Form::debug());
    let outcome = quorate::test::check(search.violated("Wrong", 2));
    let trace =
        Trace::load(outcome.results.iter().find_map(|result| result.trace.as_ref()).unwrap()).unwrap();

    let harness = trace.harness.unwrap();
    assert_eq!(harness.steps[1].extra["src"], "tests/specs/Tickets.tla:7");
    assert_has(&serde_json::to_string(&harness.extra).unwrap(), &["Take(c) == held[c] = 0"]);
}

#[test]
fn the_set_of_a_named_argument_is_not_listed() {
    let model = undo("NEXT Unbounded").mapped();
    assert_eq!(after(&model, &["Add(700)", r"n' > 0 /\ Add(700)"]).unwrap().value("n"), "1400");
    assert_has(&after(&model, &["Add(-1)"]).unwrap_err(), &["`Nat` does not contain -1"]);
    assert_has(&failure(|| complete(undo("NEXT Unbounded"))), &["infinite set Nat"]);

    let large = open("Undo").constant("Max", 1_i64 << 50).mapped();
    assert_eq!(after(&large, &["Add(999999999999)"]).unwrap().value("n"), "999999999999");
}

#[test]
fn an_error_in_another_action_matters_only_if_that_is_named() {
    let model = undo("NEXT Faulty").mapped();
    assert_eq!(after(&model, &["Add(1)", "Add(1)"]).unwrap().value("n"), "2");
    assert_has(&failure(|| after(&model, &["Add(1)", "Peek"])), &["no verdict", "Undo.tla:14: `past[2]`"]);
}
