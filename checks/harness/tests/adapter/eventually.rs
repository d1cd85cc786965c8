//! `eventually` properties: where the verdict is stateright's, where it differs, and what fairness changes.

use super::commands::{Program, events};
use super::compare::{agree, conclusion, ours, outcome, panic_of, theirs, trace};
use super::courier::{Courier, Post, Progress, couriers};
use super::plain::Graph;
use quorate::judge::Conclusion;
use quorate::prelude::*;
use stateright::actor::{ActorModel, LossyNetwork, Network};
use stateright::{Checker, Expectation, Property};

/// A graph that starts in 0, with the property that every run reaches 9.
fn to_nine(next: fn(&u8) -> Vec<u8>) -> Graph<u8> {
    Graph { init: 0, next, properties: || vec![Property::eventually("nine", |_, state| *state == 9)] }
}

/// Whether stateright passes the model, and whether the adapter does.
fn passes(model: Graph<u8>) -> (bool, bool) {
    let expected = theirs(&model.clone().checker().spawn_bfs().join());
    let found = ours(Adapter::new(model));
    assert_eq!((found.states, found.steps), (expected.states, expected.steps));
    (expected.failed.is_empty(), found.failed.is_empty())
}

#[test]
fn on_a_tree_the_counts_and_verdicts_are_those_of_stateright() {
    assert_eq!(passes(to_nine(|state| if *state < 9 { vec![state + 1] } else { vec![] })), (true, true));
    assert_eq!(passes(to_nine(|state| if *state == 0 { vec![9, 1] } else { vec![] })), (false, false));
}

#[test]
fn a_cycle_that_misses_the_condition_is_a_violation_that_stateright_passes() {
    assert_eq!(passes(to_nine(|state| if *state < 2 { vec![1 - state, 9] } else { vec![] })), (true, false));
    assert_eq!(passes(to_nine(|state| vec![(state + 3) % 12])), (true, true));
}

#[test]
fn a_run_that_joins_a_successful_one_is_a_violation_that_stateright_passes() {
    let next = |state: &u8| match state {
        0 => vec![9, 1],
        1 | 9 => vec![2],
        _ => vec![],
    };
    assert_eq!(passes(to_nine(next)), (true, false));
}

#[test]
fn a_step_that_changes_nothing_is_no_cycle_and_no_way_out() {
    assert_eq!(passes(to_nine(|state| vec![*state, 9])), (true, true));
    assert_eq!(passes(to_nine(|state| vec![*state])), (true, false));
}

#[test]
fn a_model_with_eventually_is_searched_without_its_symmetry() {
    let model = to_nine(|state| if *state < 9 { vec![state + 1] } else { vec![] });
    let found = ours(Adapter::new(model).symmetry_fn(|state| state / 2));
    assert_eq!((found.states, found.failed()), (10, vec![]));
}

/// Two nodes. Each can flip its bit forever; node 1 can also finish while its bit is set.
struct Flippers;

#[derive(Clone, Debug)]
enum Act {
    Flip(usize),
    Finish,
}

impl Model for Flippers {
    type State = [bool; 3];
    type Action = Act;

    fn init_states(&self) -> Vec<[bool; 3]> {
        vec![[false; 3]]
    }

    fn actions(&self, bits: &[bool; 3], acts: &mut Vec<Act>) {
        acts.extend([Act::Flip(0), Act::Flip(1)].into_iter().chain(bits[1].then_some(Act::Finish)));
    }

    fn next_state(&self, bits: &[bool; 3], act: Act) -> Option<[bool; 3]> {
        let mut bits = *bits;
        match act {
            Act::Flip(node) => bits[node] ^= true,
            Act::Finish => bits[2] = true,
        }
        Some(bits)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::<Self>::eventually("finished", |_, bits| bits[2])]
    }
}

#[test]
fn fairness_is_assumed_of_kinds_and_owners() {
    let owner = |act: &Act| Some(if let Act::Flip(node) = act { *node as u64 } else { 1 });
    let failed = |flip, finish| ours(Adapter::new(Flippers).owners(owner).assume(flip).assume(finish)).failed;
    let each = || Fairness::weak("Flip").per("node");
    assert!(failed(each(), Fairness::strong("Finish")).is_empty());
    assert!(failed(each(), Fairness::weak("Finish")).contains("finished"));
    assert!(failed(Fairness::weak("Flip"), Fairness::strong("Finish")).contains("finished"));
}

#[test]
fn fairness_of_a_misspelt_kind_is_reported() {
    let results = outcome(Adapter::new(Flippers).assume(Fairness::strong("finish"))).results;
    assert!(format!("{results:?}").contains("the kind finish, but no action has that kind"), "{results:?}");
}

#[test]
fn an_assumption_about_one_kind_does_not_let_the_others_stop() {
    let model = signed(Network::new_unordered_duplicating([]));
    assert!(
        ours(Adapter::actors(model).assume(Fairness::strong("deliver").per("message"))).failed.is_empty()
    );
}

/// The couriers, with the property that the sender gets its receipt.
fn signed(network: Network<Post>) -> ActorModel<Courier> {
    couriers(network, true)
        .property(Expectation::Eventually, "finishes", |_, state| *state.actor_states[0] == Progress::Done)
}

fn lossy() -> ActorModel<Courier> {
    signed(Network::new_unordered_duplicating([])).lossy_network(LossyNetwork::Yes)
}

#[test]
fn retries_on_a_lossy_network_succeed_only_if_it_is_fair() {
    assert!(agree(signed(Network::new_unordered_duplicating([])), Adapter::actors).failed.is_empty());
    assert!(agree(lossy(), |model| Adapter::actors(model).fair()).failed.is_empty());
    let lasso = trace(Adapter::actors(lossy()), "finishes");
    let steps = &lasso.harness.as_ref().unwrap().steps[lasso.loop_start.unwrap() + 1..];
    assert_eq!(steps.iter().map(|step| step.kind.as_str()).collect::<Vec<_>>(), ["drop", "timeout"]);
}

#[test]
fn an_actor_that_crashes_forever_is_a_fair_counterexample() {
    let lasso = trace(Adapter::actors(lossy().max_crashes(1)).fair(), "finishes");
    let steps = &lasso.harness.as_ref().unwrap().steps[lasso.loop_start.unwrap() + 1..];
    assert!(["crash", "recover"].iter().all(|kind| steps.iter().any(|step| step.kind == *kind)), "{steps:?}");
}

#[test]
fn a_run_that_leaves_the_boundary_first_makes_the_verdict_bounded() {
    let model = signed(Network::new_ordered([]));
    assert!(theirs(&model.clone().checker().spawn_bfs().join()).failed.is_empty());
    assert!(matches!(conclusion(Adapter::actors(model), "finishes"), Conclusion::Bounded { .. }));
}

#[test]
fn a_run_that_stops_says_why_each_actor_is_idle() {
    let model = couriers(Network::new_unordered_duplicating([]), true);
    let program =
        Program::new(Adapter::actors(model.property(Expectation::Eventually, "never", |_, _| false)));
    let text = program.run(&["replay", &program.trace("never")], 0);
    assert!(text.contains("receiving Receipt changes nothing for sender 0"), "{text}");
}

#[test]
fn the_test_exported_from_a_loop_passes_once_the_loop_is_unfair() {
    let program = Program::new(Adapter::actors(lossy()));
    program.run(&["trace", "verify", &program.trace("finishes")], 0);
    let test = program.test("finishes");
    let replay = |adapter| quorate::test::replay_or_search(&adapter, "finishes", 0, &events(&test));
    assert!(panic_of(|| replay(Adapter::actors(lossy()))).contains("repeat forever"), "{test}");
    replay(Adapter::actors(lossy()).fair());
    let test = Program::new(Adapter::actors(lossy().max_crashes(1)).fair()).test("finishes");
    assert!(test.contains("Adapter::actors(model()).fair();"), "{test}");
}
