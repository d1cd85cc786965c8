//! Tests that two reductions of the search lose no state of the Paxos model. Dropping messages that can never
//! have an effect keeps every model state reachable. Choosing crashes in advance (`foretold`) keeps every
//! model state without unsynced writes reachable.

use quorate::{
    engine::{Ended, Options, fingerprint, search},
    world::Persistence,
};
use quorate::{
    spec::Tier::{Full, Quick},
    test::tier,
};
use quorate_checks::paxos::{
    log::{
        history::{Scope, World},
        scopes::{self, campaigns},
    },
    refine::claim::refining,
};
use stateright::Model;
use std::{
    collections::{HashSet, VecDeque},
    fmt::Debug,
    hash::Hash,
};

/// Three scopes that are small enough to search without reductions, each with one command. They have two
/// ballots, one ballot with a crash, and one leader that announces chosen values.
fn unreduced() -> [Scope; 3] {
    [campaigns(scopes::duel(), 2), campaigns(scopes::crash(), 1), campaigns(scopes::gap(), 1)].map(
        |mut scope| {
            scope.requests.truncate(1);
            scope
        },
    )
}

#[test]
fn dropping_dead_messages_leaves_every_abstract_state_reachable() {
    for scope in unreduced() {
        let name = scope.name;
        let [whole, lean] = [false, true].map(|reduced| {
            let scope = Scope { reduced, ..scope.clone() };
            let model = refining(scope);
            let report = search(&model, &Options::default());
            assert!(matches!(report.ended, Ended::Complete), "{name}: the search did not complete");
            (report.unique_states, model.adequacy().image)
        });
        assert!(lean.0 < whole.0, "{name}: the reduction removed no state");
        // Every run with the reduction is also a run without it. So if both searches reach the same number of
        // abstract states, they reach the same states.
        assert_eq!(lean.1, whole.1, "{name}: some abstract state is no longer reached");
    }
}

/// The model states that `scope` reaches at moments when no replica has unsynced writes.
fn synced_states(scope: Scope) -> HashSet<impl Debug + Eq + Hash> {
    let model = refining(scope);
    let mut queue = VecDeque::<World>::from(model.init_states());
    let mut seen: HashSet<u128> = queue.iter().map(fingerprint).collect();
    let mut images = HashSet::new();
    while let Some(world) = queue.pop_front() {
        if world.nodes().iter().all(|node| node.unsynced().is_empty()) {
            images.insert(model.abstraction(&world));
        }
        let mut events = Vec::new();
        model.actions(&world, &mut events);
        for event in events {
            if let Some(next) = model.next_state(&world, event)
                && seen.insert(fingerprint(&next))
            {
                queue.push_back(next);
            }
        }
    }
    images
}

#[test]
fn choosing_crashes_in_advance_keeps_every_state_without_unsynced_writes_reachable() {
    for (count, least) in tier().select([(Quick, (1, 20)), (Full, (2, 100))]) {
        let mut scope = campaigns(scopes::crash(), count);
        scope.requests.truncate(1);
        assert_eq!(scope.persistence, Persistence::Asynchronous);
        let free = synced_states(Scope { foretold: false, ..scope.clone() });
        let foretold = synced_states(scope);
        assert!(free.len() > least, "expected more than {least} states, found {}", free.len());
        let missed: Vec<_> = free.difference(&foretold).collect();
        assert!(
            missed.is_empty(),
            "{} of {} states are unreachable, for example {:?}",
            missed.len(),
            free.len(),
            missed.first()
        );
        // With crashes chosen in advance, the search reaches a few more states: a replica that will not crash
        // again syncs all its writes at once, even those that no effect waits for.
    }
}
