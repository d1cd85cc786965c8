//! `SYMMETRY` and `VIEW`.

use crate::fixture::*;
use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::test::complete;
use quorate_tla::Tla;

/// Each node counts up to 9. Four nodes have 715 multisets of counts.
fn counters(lines: &str) -> Tla {
    let body = r"EXTENDS Integers, TLC  CONSTANT Node  VARIABLES count, last
        Init == count = [n \in Node |-> 0] /\ last = {}
        Raise(n) == count[n] < 9 /\ count' = [count EXCEPT ![n] = @ + 1]
        Next == \E n \in Node : Raise(n) /\ UNCHANGED last
        Noted == \E n \in Node : Raise(n) /\ last' = {n}
        Alike == Permutations(Node)
        Counts == count
        Low == \E n \in Node : count[n] < 7";
    module(body, &format!("CONSTANT Node = {{a, b, c, d, e}} CHECK_DEADLOCK FALSE INIT Init {lines}"))
}

#[test]
fn a_search_has_the_counts_of_tlc_and_names_its_reduction() {
    for (config, count, line) in
        [("TicketsSymmetry", 7, "SYMMETRY Alike"), ("TicketsView", 4, "VIEW Holders")]
    {
        let report = complete(configured("Tickets", config));
        assert_eq!(report.unique_states, count);
        assert_eq!(report.remarks.reductions, [quorate::spec::Reduction::Declared(line.to_owned())]);
    }
}

#[test]
fn a_counterexample_is_a_real_run_with_any_number_of_threads() {
    for lines in ["NEXT Next SYMMETRY Alike", "NEXT Noted SYMMETRY Alike VIEW Counts"] {
        let spec = counters(&format!("{lines} INVARIANT Low")).constant("Node", "{a, b, c, d}");
        for threads in [1, 3] {
            let report = search(&spec, &Options { threads, ..Options::single() });
            assert_eq!(report.unique_states, 715);

            let run = report.finding("Low").unwrap().verdict.run().unwrap();
            let steps = run
                .steps
                .iter()
                .map(|(action, state)| format!(r"{action:?} /\ count' = {}", state.value("count")));
            let steps = Vec::from_iter(steps);
            assert_eq!(steps.len(), 28);
            assert!(
                !after(&spec.mapped(), &Vec::from_iter(steps.iter().map(String::as_str)))
                    .unwrap()
                    .holds("Low")
            );
        }
    }
}

#[test]
fn the_states_of_a_symmetry_class_list_their_steps_in_one_order() {
    let spec = counters("NEXT Next SYMMETRY Alike");
    let successors = spec.next_states(&spec.init_states()[0]);
    assert_ne!(successors[0].value("count"), successors[4].value("count"));
    assert_eq!(spec.next_states(&successors[0]), spec.next_states(&successors[4]));
}

#[test]
fn a_view_keeps_a_search_on_one_thread() {
    assert!(counters("NEXT Noted VIEW Counts").hooks().needs_one_thread());
    assert!(!counters("NEXT Next SYMMETRY Alike").hooks().needs_one_thread());
}

#[test]
fn a_symmetry_must_permute_model_values() {
    let spec = counters("NEXT Next SYMMETRY Alike").constant("Node", "{1, 2}");
    assert_has(
        &failure(|| complete(spec)),
        &["expected SYMMETRY Alike to be a set of permutations of model values"],
    );
}
