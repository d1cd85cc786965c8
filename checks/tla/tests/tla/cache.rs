//! The evaluator's cache changes no result.
//!
//! A new copy of a specification caches nothing in its first steps, and so serves as the reference.

use crate::fixture::*;
use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate_tla::{State, Tla};
use std::collections::HashSet;

fn steps(spec: &Tla, state: &State) -> Vec<(String, State)> {
    spec.next_steps(state).into_iter().map(|(action, after)| (format!("{action:?}"), after)).collect()
}

#[test]
fn a_warm_specification_has_the_steps_of_a_new_one() {
    let warm = open("Cached");
    let mut unvisited = warm.init_states();
    let mut seen = HashSet::new();
    while let Some(state) = unvisited.pop() {
        if !seen.insert(format!("{state:?}")) {
            continue;
        }
        // States are equal only if the steps to them violate the same properties.
        let found = steps(&warm, &state);
        assert_eq!(found, steps(&warm.allow_deadlock(), &state), "in {state:?}");
        unvisited.extend(found.into_iter().map(|(_, after)| after));
    }
    assert_eq!(seen.len(), 768);
}

#[test]
fn a_formula_that_prints_is_evaluated_each_time() {
    let folder = folder_with(
        r#"VARIABLE x  Spec == x = 0 /\ [][x < 3000 /\ x' = x + 1]_x
        Inv == \A n \in {1, 2} : n = 1 \/ PrintT("visited")"#,
        "INVARIANT Inv",
    );
    let output = assert_ends(&folder, "M -deadlock", 0, &["3,001 states"]);
    assert!(output.matches("visited").count() >= 3_001);
}

/// The graphs on 4 nodes without labels are known: 11 are undirected, and 218 are directed.
#[test]
fn a_symmetry_merges_exactly_the_images_of_a_state() {
    for (edges, added, count) in [
        ("{}", r"edges \cup {{from, to}}", 11),
        ("{}", r"edges \cup {<<from, to>>}", 218),
        ("{}", r"edges \cup {[source |-> from, target |-> to]}", 218),
        (r"[n \in Node |-> {}]", r"[edges EXCEPT ![from] = @ \cup {to}]", 218),
    ] {
        let body = format!(
            r"EXTENDS TLC  CONSTANT Node  VARIABLE edges  Alike == Permutations(Node)  Init == edges = {edges}
            Next == \E from \in Node : \E to \in Node \ {{from}} : edges' = {added}"
        );
        let spec = module(&body, &format!("{PLAIN} CONSTANT Node = {{a, b, c, d}} SYMMETRY Alike"));
        for threads in [1, 2] {
            assert_eq!(
                search(&spec, &Options { threads, ..Options::single() }).unique_states,
                count,
                "{added}"
            );
        }
    }
}
