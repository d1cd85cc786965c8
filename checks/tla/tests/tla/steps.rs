//! The steps that a mapping names, and the states to which they lead.

use crate::fixture::*;
use quorate::prelude::*;
use quorate_tla::{Mapped, step};

fn kinds(model: &Mapped) -> String {
    Vec::from_iter(model.kinds().iter().map(|kind| kind.0)).join(" ")
}

#[test]
fn a_step_must_be_a_step_of_next() {
    let names = open("Names").mapped();
    assert_eq!(after(&names, &["FromState(7)"]).unwrap().value("box"), "{8}");
    assert!(after(&names, &["Guarded(9)"]).unwrap().holds("x = 9"));
    assert_has(&after(&names, &["Guarded(10)"]).unwrap_err(), &["is enabled, but is no step of Next"]);
    assert!(after(&names, &["Guarded(9)", "Guarded(9)"]).is_err());
    assert_has(&after(&names, &["Never"]).unwrap_err(), &["`x = -1` is false"]);
    assert!(after(&names, &["x' > 1000"]).is_err());
}

#[test]
fn constraints_symmetry_and_views_do_not_apply_to_code() {
    for (config, line) in [
        ("Tickets", "CONSTRAINT Small"),
        ("TicketsSymmetry", "SYMMETRY Alike"),
        ("TicketsView", "VIEW Holders"),
    ] {
        let tickets = configured("Tickets", config).mapped();
        let first = ["Take(c1)", "Drop(c1)", "Take(c2)"];
        let then = |more: &[&str]| after(&tickets, &[&first, more].concat());
        assert_has(&then(&["Drop(c1)"]).unwrap_err(), &["`Drop(c1)`", "held[c] = 0"]);
        assert_eq!(then(&["Take(c1)", "Drop(c2)", "Take(c2)"]).unwrap().value("last"), "4");
        assert_has(&after(&tickets, &["Take(c2)", "Drop(c1)"]).unwrap_err(), &["`Drop(c1)`"]);

        let oracle = Oracle::new(tickets);
        oracle.start().take(step!("Take(c1)"));
        assert_has(&oracle.caveats().join("\n"), &[line, "Drop (no run took"]);
    }
}

#[test]
fn a_later_step_decides_among_several_successors() {
    let blocks = open("Blocks").mapped();
    let open = after(&blocks, &["Allocate(c1, 2)"]).unwrap();
    assert!(open.holds("next >= 2") && !open.holds("next = 0"));
    assert_has(&failure(|| open.holds("next = 2")), &["`next = 2` has no single value", ", or next = 3"]);
    assert_has(&format!("{open:?}"), &["next: OneOf([2, 3, 4])"]);

    assert_eq!(after(&blocks, &["Allocate(c1, 2)", "Allocate(c2, 2)"]).unwrap().value("owned[c1]"), "{0, 1}");
    assert_eq!(
        after(&blocks, &["Allocate(c1, 2)", r"Refuse /\ next = 4"]).unwrap().value("owned[c1]"),
        "{2, 3}"
    );
}

#[test]
fn code_starts_in_any_initial_state_unless_some_are_chosen() {
    let shapes = open("Shapes").mapped();
    let put = [r#"Put("negative", -3)"#];
    assert!(after(&shapes, &put).is_ok());
    assert!(after(&shapes.clone().starting_in("x[2] = 1"), &put).is_err());
    assert_has(&failure(|| shapes.starting_in("x[2] = 2")), &["no initial state satisfies"]);
}

#[test]
fn an_invariant_must_hold_of_every_candidate() {
    let spec = over_x(r"Next == x' \in 1..3  NotTwo == x # 2", &format!("{PLAIN} INVARIANT NotTwo"));
    Oracle::new(spec.mapped()).start().take(step!("x' # 2"));
    assert_has(
        &failure(|| Oracle::new(spec.mapped()).start().take(step!("Next"))),
        &["NotTwo is false", "where x = 2"],
    );
}

#[test]
fn the_kinds_are_the_operators_under_next() {
    let names = open("Names").mapped();
    assert_eq!(
        kinds(&names),
        "Plain FromState Guarded Outer Chooses Unused Receive Pair Twin Never Computed"
    );
    assert_eq!(kinds(&open("Counters").mapped()), "Left!Raise Left!Clear Right!Raise");

    for (next, expected) in [
        (r"Group \/ (x = 2 /\ UNCHANGED x)", "A B"),
        (r"x < 5 /\ (A \/ B) /\ x' > 0", "A B"),
        ("IF x = 0 THEN A ELSE CASE x = 1 -> B [] OTHER -> x' = 0", "A B Next"),
    ] {
        let spec = over_x(
            &format!(r"Set(v) == x' = v  A == Set(1)  B == Set(2)  Group == A \/ B  Next == {next}"),
            PLAIN,
        );
        assert_eq!(kinds(&spec.mapped()), expected);
        assert_eq!(searched(&spec).unique_states, 3);
    }
}

#[test]
fn a_formula_counts_only_for_an_action_that_it_implies() {
    let names = open("Names").mapped();
    for (formula, kind) in [
        (r"x' = 1 /\ \E v \in 1..2 : Plain(v)", "Plain"),
        ("Inner(21)", "Outer"),
        (r"Never \/ Twin", "Next"),
        (r"~Never /\ Twin", "Twin"),
    ] {
        assert_eq!(names.kind(&step!("{formula}")), Kind(kind), "{formula}");
    }
}
