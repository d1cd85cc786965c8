//! The caches of the checks of blocking queries give the results that a fresh computation gives.

use quorate::refine::Mapping;
use quorate_checks::balance::{
    queries::{routing, scopes},
    refine::queries::refining,
};
use quorate_spec::Claims;
use stateright::Model;
use std::{
    collections::{HashMap, HashSet, VecDeque},
    hash::Hash,
};

type Step<M> = (<M as Model>::State, <M as Model>::Action, <M as Model>::State);

/// The first 4,000 steps of a breadth-first search.
fn steps<M: Model<State: Clone + Eq + Hash, Action: Clone>>(model: &M) -> Vec<Step<M>> {
    let (mut queue, mut seen, mut all) = (VecDeque::from(model.init_states()), HashSet::new(), Vec::new());
    while let Some(before) = queue.pop_front().filter(|_| all.len() < 4_000) {
        for (action, after) in model.next_steps(&before) {
            if seen.insert(after.clone()) {
                queue.push_back(after.clone());
            }
            all.push((before.clone(), action, after));
        }
    }
    all
}

#[test]
fn two_states_have_one_view_exactly_if_they_have_one_abstraction() {
    // These two scopes have the same histories and servers at first, but map them differently.
    let mut swapped = scopes::folder();
    swapped.config.client.asks =
        |id| (scopes::folder().config.client.asks)(quorate_machine::NodeId(id.0 ^ 1));
    let (mut states, mut views) = (HashMap::new(), HashMap::new());
    for scope in [scopes::jump(), scopes::folder(), swapped] {
        let model = refining(scope);
        let (mapping, concrete) = (model.mapping(), model.concrete());
        for (_, _, world) in steps(concrete) {
            let (view, state) = (mapping.view(concrete, &world), mapping.abstraction(concrete, &world));
            assert_eq!(*states.entry(view).or_insert_with(|| state.clone()), state);
            assert_eq!(*views.entry(state).or_insert(view), view);
        }
    }
    assert!(views.len() > 100, "only {} abstract states", views.len());
}

#[test]
fn a_cached_balancer_belongs_to_one_history_and_one_client() {
    let mut scope = scopes::routing();
    scope.replicas += 1;
    let (model, mut claims) = (scopes::model(scope), Claims::default());
    routing::claims(&mut claims);
    let mut results = HashSet::new();
    for (before, event, after) in steps(&model) {
        let triggered = || -> Vec<bool> {
            claims
                .as_slice()
                .iter()
                .map(|claim| claim.triggered_by(&model, &before, &event, &after))
                .collect()
        };
        // A new thread has an empty cache.
        let fresh = std::thread::scope(|threads| threads.spawn(triggered).join().unwrap());
        assert_eq!(triggered(), fresh, "{event:?}");
        results.insert(fresh);
    }
    assert!(results.len() > 2, "the steps are too alike: {results:?}");
}
