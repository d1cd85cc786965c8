//! Three classic protocols with their classic defects, at sizes that are too large for a complete search.

mod commit;
mod raft;
mod register;

use quorate::engine::{Limits, Options, search};
use quorate::prelude::*;
use quorate::test::{LIMITS, complete_within, within_deviations};
use std::fmt::Debug;
use std::hash::Hash;
use std::panic::{AssertUnwindSafe, catch_unwind};

const NODES: u16 = 3;

fn peers(id: NodeId) -> impl Iterator<Item = NodeId> {
    (0..NODES).map(NodeId).filter(move |peer| *peer != id)
}

/// `world` builds the protocol with or without its defect.
fn is_found_after_the_cut<M>(world: fn(bool) -> M)
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    let limits = Limits { states: Some(50_000), ..LIMITS };
    let failure = catch_unwind(AssertUnwindSafe(|| drop(complete_within(world(true), limits))));
    let message: String = *failure.unwrap_err().downcast().unwrap();

    for words in ["cut at", "is violated in", "so this run may not be the shortest"] {
        assert!(message.contains(words), "{message}");
    }
    assert!(!message.contains("QUORATE_THREADS") && !message.contains("complete_within"), "{message}");
    within_deviations(world(false), 2);
}

#[test]
fn a_register_without_its_write_back_goes_back_in_time() {
    is_found_after_the_cut(register::world);
}

#[test]
fn a_raft_that_does_not_store_its_vote_commits_two_values() {
    is_found_after_the_cut(raft::world);
}

#[test]
fn a_commit_without_a_barrier_is_decided_both_ways() {
    is_found_after_the_cut(commit::world);
}

#[test]
fn the_graph_of_dead_messages_asks_only_the_coordinator() {
    let graph = |world: Scope<commit::Node, commit::Decisions>| {
        let report = search(&world, &Options::single());
        assert!(report.is_green(), "{report:?}");
        let (graph, _drops) = report
            .remarks
            .statistics
            .iter()
            .find(|line| line.contains("local graph"))
            .unwrap()
            .split_once(';')
            .unwrap();
        graph.to_owned()
    };
    let by_role = |has_guard| commit::with_claim(commit::small(has_guard).roles(commit::role));
    let by_filter = |has_guard| {
        commit::with_claim(commit::small(has_guard).asking(|_, id, ()| id == commit::COORDINATOR))
    };

    let guarded = graph(by_role(true));
    assert!(guarded.contains("dead messages dropped") && !guarded.contains("open"), "{guarded}");
    assert_eq!(graph(by_role(false)), guarded);
    assert_eq!(graph(by_filter(false)), guarded);
}
