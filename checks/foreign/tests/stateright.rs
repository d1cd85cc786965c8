//! Findings in stateright 0.31.0, one test each. Quorate cross-checks its engine against stateright, and
//! these tests show the limits of that cross-check.

use quorate::foreign::caught;
use stateright::util::HashableHashSet;
use stateright::{Checker, Model, Property};

/// The failure message for a reported defect that no longer reproduces as described. It says what to update.
fn changed(finding: &str, what: &str) -> String {
    format!(
        "finding {finding}: {what}. stateright behaves differently from the version in the report. Read its entry in \
         checks/foreign/tests/README.md, then change the entry and this test"
    )
}

/// A model that counts up to 50, and then stops or, if `wraps` is set, returns to 0. Each test sets its own
/// `properties`.
#[derive(Clone)]
struct Count {
    wraps: bool,
    properties: Vec<Property<Count>>,
}

impl Model for Count {
    type State = u32;
    type Action = ();

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, n: &u32, actions: &mut Vec<()>) {
        actions.extend((*n < 50 || self.wraps).then_some(()));
    }

    fn next_state(&self, n: &u32, (): ()) -> Option<u32> {
        Some(if *n == 50 { 0 } else { n + 1 })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }
}

/// Two sets, initially empty. An action inserts 1 into one of them.
struct Sets;

impl Model for Sets {
    type State = [HashableHashSet<u8>; 2];
    type Action = usize;

    fn init_states(&self) -> Vec<Self::State> {
        vec![[HashableHashSet::new(), HashableHashSet::new()]]
    }

    fn actions(&self, sets: &Self::State, actions: &mut Vec<usize>) {
        actions.extend((0..2).filter(|at| sets[*at].is_empty()));
    }

    fn next_state(&self, sets: &Self::State, at: usize) -> Option<Self::State> {
        let mut sets = sets.clone();
        sets[at].insert(1);
        Some(sets)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("the second is never alone", |_, sets: &Self::State| {
            sets[1].is_empty() || !sets[0].is_empty()
        })]
    }
}

#[test]
fn stateright_misses_a_violation_because_it_hashes_sets_without_their_lengths() {
    let checker = Sets.checker().spawn_bfs().join();
    let states = checker.unique_state_count();
    let passes = caught(|| checker.assert_properties());
    let result = format!("{states} of four states are visited, and assert_properties() returns {passes:?}");
    assert!(states == 3 && passes.is_ok(), "{}", changed("S1", &result));
}

#[test]
fn a_breadth_first_search_reports_the_last_violation_and_not_the_first() {
    let properties = vec![
        Property::always("below 3", |_: &Count, n: &u32| *n < 3),
        Property::sometimes("never", |_: &Count, _: &u32| false),
    ];
    let checker = Count { wraps: false, properties }.checker().spawn_bfs().join();
    let steps = checker.discovery("below 3").expect("expected a violation").into_actions().len();
    assert_eq!(
        steps,
        50,
        "{}",
        changed(
            "S2",
            &format!("the counterexample has {steps} steps; the report says 50, and the shortest has 3")
        )
    );
}

#[test]
fn an_eventually_property_is_not_reported_on_a_cycle_that_never_satisfies_it() {
    let properties = vec![Property::eventually("reaches 99", |_: &Count, n: &u32| *n == 99)];
    let checker = Count { wraps: true, properties }.checker().spawn_bfs().join();
    assert!(checker.discovery("reaches 99").is_none(), "{}", changed("S3", "a cycle violates `eventually`"));
}

#[test]
fn stateright_passes_a_depth_limited_search_as_if_it_were_complete() {
    let properties = vec![Property::always("below 40", |_: &Count, n: &u32| *n < 40)];
    let checker = Count { wraps: false, properties }.checker().target_max_depth(10).spawn_bfs().join();
    let states = checker.unique_state_count();
    let passes = caught(|| checker.assert_properties());
    let result = format!(
        "a depth-limited search visits {states} of 51 states, and assert_properties() returns {passes:?}"
    );
    assert!(states < 20 && passes.is_ok(), "{}", changed("S4", &result));
}

/// Two counters that are interchangeable.
struct Pair;

impl Model for Pair {
    type State = [u8; 2];
    type Action = usize;

    fn init_states(&self) -> Vec<[u8; 2]> {
        vec![[0, 0]]
    }

    fn actions(&self, pair: &[u8; 2], actions: &mut Vec<usize>) {
        actions.extend((0..2).filter(|at| pair[*at] < 4));
    }

    fn next_state(&self, pair: &[u8; 2], at: usize) -> Option<[u8; 2]> {
        let mut pair = *pair;
        pair[at] += 1;
        Some(pair)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::sometimes("never", |_, _| false)]
    }
}

#[test]
fn a_breadth_first_search_silently_ignores_symmetry() {
    let sorted = |pair: &[u8; 2]| {
        let mut pair = *pair;
        pair.sort_unstable();
        pair
    };
    let depth_first = Pair.checker().symmetry_fn(sorted).spawn_dfs().join().unique_state_count();
    let breadth_first = caught(|| Pair.checker().symmetry_fn(sorted).spawn_bfs().join().unique_state_count());
    let result =
        format!("depth-first search visits {depth_first} states, and breadth-first search {breadth_first:?}");
    assert!(depth_first == 15 && breadth_first == Ok(25), "{}", changed("S5", &result));
}
