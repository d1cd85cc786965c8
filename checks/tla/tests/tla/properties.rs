//! A `PROPERTY`, in searches and beside code.

use crate::fixture::*;
use quorate::prelude::*;
use quorate::test::complete;
use quorate::validate::{LogVerdict, Validator};
use quorate_tla::{Tla, step};

const NEXT: &str = r#"{"action": "Next"}"#;

/// `x` counts to 3, and starts again.
fn with(property: &str, lines: &str) -> Tla {
    let definitions =
        format!("Next == x' = (x + 1) % 4  Below(n) == [](x < n)  Small == x < 2\nWanted == {property}");
    over_x(&definitions, &format!("{PLAIN} PROPERTY Wanted {lines}"))
}

#[test]
fn each_form_of_conjunct_is_checked_wherever_it_stands() {
    for (property, length) in [
        ("x = 1", 0),
        ("[](x < 2)", 2),
        ("[][x' > x]_x", 4),
        (r"<>(x = 3) /\ Below(3)", 3),
        (r"\A n \in {5, 2} : Below(n) /\ WF_x(Next)", 2),
        ("LET top == 1 IN 2 > top => Below(top)", 1),
        ("IF 1 > 2 THEN <>(x = 1) ELSE Below(3)", 3),
    ] {
        assert_eq!(violation(&searched(&with(property, "")), "Wanted"), Some(length), "{property}");
    }

    let both = searched(&with(r"x = 0 /\ Below(3) /\ [][x' # 1]_x", ""));
    assert_eq!([violation(&both, "Wanted"), violation(&both, "Wanted-states")], [Some(1), Some(3)]);
}

#[test]
fn a_property_that_holds_passes_without_a_caveat() {
    let report = complete(with(r"x = 0 /\ Below(4) /\ [][Next]_x /\ [][FALSE]_(x > 9)", ""));
    assert_eq!((report.unique_states, report.remarks.lines()), (4, Vec::new()));
}

#[test]
fn a_constraint_hides_no_violation_at_its_edge() {
    for property in ["[][x' < 2]_x", "Below(2)"] {
        assert_eq!(violation(&searched(&with(property, "CONSTRAINT Small")), "Wanted"), Some(2));
    }
}

#[test]
fn a_search_judges_liveness_unless_it_is_waived_and_is_only_listed_beside_code() {
    for property in [
        "<>(x = 9)",
        r"Below(4) /\ <>(x = 9)",
        "x = 0 => <>(x = 9)",
        "[](x = 1 => <>(x = 9))",
        r"\A n \in {1, 9} : x = 0 ~> x = n",
        r"[](<>(x = 1) /\ <>[](x = 2))",
        "~Below(9)",
        "~<>[](x = 0)",
        "WF_x(Next)",
    ] {
        let spec = with(property, "");
        assert_has(&failure(|| complete(spec.clone())), &["is violated", "assumed: no fairness"]);

        let caveat = ["the liveness of PROPERTY Wanted"];
        assert_has(&complete(spec.safety_only()).remarks.lines().join("\n"), &caveat);
        assert_has(
            &quorate::test::validates(&Validator::new(spec.clone()), [&log(&[NEXT])]).to_string(),
            &caveat,
        );

        let oracle = Oracle::new(spec.mapped());
        oracle.start().take(step!("Next"));
        assert_has(&oracle.caveats().join("\n"), &caveat);
    }
}

#[test]
fn nested_safety_is_never_waived_and_leaves_all_checks_but_a_search_undecided() {
    for property in ["~<>(x = 2)", "x = 0 => [](x = 0)", "[](x = 1 => [](x = 1))", r"[](x < 2 /\ <>(x = 1))"]
    {
        let spec = with(property, "").safety_only();
        assert_has(&failure(|| complete(spec.clone())), &["Wanted is violated"]);
        assert_has(&failure(|| spec.mapped()), &["undecided", "in PROPERTY Wanted"]);

        let random_runs = Sampling::new("tla", "test", spec.clone(), Form::debug()).seeds(0..1);
        assert_has(&failure(|| quorate::test::check(random_runs)), &["undecided", "in PROPERTY Wanted"]);

        let validation = Validator::new(spec).validate([&log(&[NEXT])]).unwrap();
        assert_eq!(validation.verdict, LogVerdict::Unknown, "{validation}");
    }
}

#[test]
fn code_must_satisfy_a_property_on_the_steps_that_it_takes() {
    let run = |formulas: &[&str]| {
        let oracle = Oracle::new(undo("NEXT Next PROPERTY Grows").mapped());
        let run = oracle.start();
        for formula in formulas {
            run.take(step!("{formula}"));
        }
    };
    run(&["Add(1)", "Jump", "n = 6", "Jump"]);
    assert_has(
        &failure(|| run(&["Add(1)", "Undo"])),
        &["Grows is false of this step: `n' >= n` is false at tests/specs/Undo.tla:17, where n' = 0, n = 1"],
    );

    let first = Oracle::new(with("x = 1", "").mapped());
    assert_has(&failure(move || first.start().take(step!("Next"))), &["Wanted is false of the first state"]);
}

#[test]
fn a_step_is_judged_from_the_candidate_that_it_leaves() {
    // After `Jump` the candidates are 5 and 6, and `Add(1)` leads to 6 and 7. None of the steps goes from 6 to 6 or 5
    // to 7.
    let spec = over_x(
        r"Jump == x = 0 /\ x' \in {5, 6}  Add == x' = x + 1  Next == Jump \/ Add  Slow == [][x = 0 \/ x' = x + 1]_x",
        &format!("{PLAIN} PROPERTY Slow"),
    );
    let state = after(&spec.mapped(), &["Jump", "Add"]).unwrap();
    assert!(state.holds(r"x \in {6, 7}"));

    let oracle = Oracle::new(spec.mapped());
    let run = oracle.start();
    run.take(step!("Jump"));
    run.take(step!("Add"));
}
