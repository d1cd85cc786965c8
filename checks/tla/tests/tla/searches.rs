//! Searches of a specification alone.

use crate::fixture::*;
use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::test::complete;
use quorate::trace::{Trace, show};

#[test]
fn each_specification_has_as_many_states_as_in_tlc() {
    let counts =
        [("Shapes", 13), ("N", 201), ("Names", 15), ("Tickets", 11), ("Counters", 12), ("Language", 1)];
    for (name, count) in counts {
        assert_eq!(complete(open(name).safety_only()).unique_states, count, "{name}");
    }
}

#[test]
fn specifications_with_instances_share_threads() {
    let small = open("Counters");
    let large = small.constant("Limit", 15);
    for threads in [1, 3] {
        let options = Options { threads, ..Options::single() };
        assert_eq!(search(&large, &options).unique_states, 16 * 17);
        assert_eq!(search(&small, &options).unique_states, 12);
        assert_eq!(search(&open("N"), &options).unique_states, 201);
    }
}

#[test]
fn a_value_for_a_name_that_does_not_exist_is_a_caveat() {
    let spec = over_x("Next == x' = x", &format!("{PLAIN} CONSTANTS Gone = 3 m = m"));
    assert!(spec.init_states()[0].holds("m # x"));
    assert_has(&failure(|| spec.init_states()[0].holds("Gone = 3")), &["is not defined"]);
    assert_eq!(complete(spec).remarks.lines().len(), 1);
}

#[test]
fn a_counterexample_has_variables_values_and_actions() {
    let spec = configured("Tickets", "TicketsStopped");
    assert_has(
        &failure(|| complete(spec.clone())),
        &[
            "Wrong is false: `last < 2` is false at tests/specs/Tickets.tla:13, where last = 2",
            "Take(c1)",
            "Take(c2)",
            ".html",
        ],
    );

    let outcome =
        quorate::test::check(Search::new("tla", "tickets", spec, Form::debug()).violated("Wrong", 2));
    let trace =
        Trace::load(outcome.results.iter().find_map(|result| result.trace.as_ref()).unwrap()).unwrap();
    assert_eq!(trace.vars[..2], ["held", "last"]);
}

#[test]
fn every_kind_of_value_is_written_as_data_and_as_tla() {
    let spec = open("Shapes");
    let initial = spec.init_states().remove(0);
    let mut shown = String::new();
    for action in quorate::steps::offers(&spec, &initial) {
        let state = spec.next_state(&initial, action.clone()).unwrap();
        assert!(state.holds(format!("x = {}", state.value("x"))));
        assert_eq!(after(&spec.mapped(), &[&format!("{action:?}")]), Ok(state.clone()));

        let variable = show(&Form::debug().vars(&spec, &state)["x"]);
        assert_eq!(variable, show(&quorate::trace::to_itf(&state).unwrap()["x"]));
        shown += &variable;
    }
    assert_has(&shown, &["-3", "{1, 2, 3}", "n1: false", "a: 2"]);
}

#[test]
fn a_deadlock_is_a_state_without_any_step() {
    let stops = r"Next == x < 2 /\ x' = x + 1  Small == x < 2";
    assert_eq!(violation(&searched(&over_x(stops, PLAIN)), "no-deadlock"), Some(2));
    complete(over_x(stops, "INIT Init NEXT Next CHECK_DEADLOCK FALSE"));
    complete(over_x(stops, "INIT Init NEXT Next CONSTRAINT Small"));
    complete(over_x("Next == x' = 1", PLAIN));
}

#[test]
fn constraints_bound_a_search_but_hide_no_violation_at_its_edge() {
    let counter = "Next == x' = x + 1  Small == x < 3  Slow == x' < 3";
    for bound in ["CONSTRAINT Small", "ACTION_CONSTRAINT Slow"] {
        assert_eq!(complete(over_x(counter, &format!("{PLAIN} {bound}"))).unique_states, 3);
        let spec = over_x(counter, &format!("{PLAIN} {bound} INVARIANT Small"));
        assert_eq!(violation(&searched(&spec), "Small"), Some(3));
    }
}

#[test]
fn only_the_configured_invariants_are_checked() {
    let definitions = "Next == x' = 1  TypeOK == x = 0";
    complete(over_x(definitions, PLAIN));
    assert_eq!(
        violation(&searched(&over_x(definitions, &format!("{PLAIN} INVARIANT TypeOK"))), "TypeOK"),
        Some(1)
    );
}

#[test]
fn a_result_names_what_was_not_evaluated() {
    let lines = |spec| complete(spec).remarks.lines().join("\n");
    assert_has(
        &lines(open("Counters").safety_only()),
        &["not evaluated: the liveness of PROPERTY Returns", "ASSUME in Counter"],
    );
    assert_has(&lines(open("Names")), &["the action Never was never enabled"]);

    let spec = over_x("Next == x' = x  Done == TRUE", &format!("{PLAIN} TYPE Done"));
    assert_has(&lines(spec), &["not evaluated: TYPE Done"]);
}

#[test]
fn a_configuration_replaces_definitions_and_standard_sets() {
    let definitions = r"Few == 0..2  None == CHOOSE n : n \notin Nat  Next == x' \in Nat \cup {None}";
    let spec = over_x(definitions, &format!("{PLAIN} CONSTANTS Nat <- Few None = None"));
    assert_eq!(complete(spec.clone()).unique_states, 4);
    assert_eq!(complete(spec.constant("Few", "{0}")).unique_states, 2);
}

#[test]
fn an_argument_that_a_step_does_not_use_needs_no_value() {
    let spec = over_x("Set(v) == x' = IF x = 0 THEN 1 ELSE v  Next == Set(<<2, 0>>[x])", PLAIN);
    assert_eq!(complete(spec).unique_states, 3);
}

#[test]
fn a_replaced_definition_is_also_replaced_within_an_instance() {
    let body =
        "EXTENDS Counter  Other == INSTANCE Counter WITH Limit <- 3  Jump == count' = 7  Step == Other!Next";
    let spec = module(body, "INIT Init NEXT Step CONSTANTS Limit = 1 Clear <- Jump");
    assert_eq!(complete(spec).unique_states, 5);
}

#[test]
fn a_guard_with_many_true_branches_is_evaluated_once() {
    let next = r"RECURSIVE Ends(_)  Ends(n) == n = 0 \/ Ends(n - 1)  Next == x' = 1 /\ \A n \in 1..40 : Ends(1) \/ n > 0";
    assert_eq!(complete(over_x(next, PLAIN)).transitions, 2);
}

#[test]
fn a_test_may_share_a_specification_between_threads_and_catch_its_panics() {
    fn shared<T: Send + Sync + Unpin + std::panic::UnwindSafe + std::panic::RefUnwindSafe>(value: T) -> T {
        value
    }

    let spec = shared(open("Tickets"));
    let state = shared(shared(spec.mapped()).init_states().remove(0));
    let action = shared(quorate::steps::offers(&spec, &state).remove(0));

    // In another state, the action stands for the step with its label.
    let later = after(&spec.mapped(), &["Take(c2)"]).unwrap();
    assert_eq!(spec.next_state(&later, action).unwrap().value("held[c1]"), "2");
}
