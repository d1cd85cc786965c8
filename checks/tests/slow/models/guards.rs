//! Tests that each model's `next_state` refuses every action that `actions` does not list. Refinement checks
//! rely on these guards.
//!
//! There is one exception. To bound a search, `actions` lists only some actions of certain kinds. Each test
//! names those kinds.

#![allow(
    clippy::disallowed_types,
    reason = "the states have no order, and the test only asks whether it has seen one"
)]

use quorate_model::{Scope, balance, lock, paxos};
use quorate_spec::Spec;
use std::{
    collections::{BTreeMap, HashSet, VecDeque},
    fmt::Debug,
    hash::Hash,
};

/// Collects the actions that the model lists in its first 2,000 states, and tries each in a sample of the
/// states that do not list it. Asserts that the kinds of the accepted actions are exactly `bounded`.
fn assert_guarded<M>(scopes: Vec<Scope<M>>, bounded: &[&str])
where
    M: Spec<State: Clone + Eq + Hash + Debug, Action: Clone + Debug>,
{
    let mut unlisted = BTreeMap::new();
    for Scope { model, .. } in scopes {
        assert!(model.is_guarded());
        let mut seen: HashSet<M::State> = model.init_states().into_iter().collect();
        let mut queue: VecDeque<M::State> = seen.iter().cloned().collect();
        let (mut states, mut pool) = (Vec::new(), BTreeMap::new());
        while let Some(state) = queue.pop_front().filter(|_| states.len() < 2_000) {
            let mut actions = Vec::new();
            model.actions(&state, &mut actions);
            let offers: BTreeMap<String, M::Action> =
                actions.into_iter().map(|action| (format!("{action:?}"), action)).collect();
            for action in offers.values() {
                let next = model.next_state(&state, action.clone());
                let next = next.filter(|next| model.within_boundary(next) && seen.insert(next.clone()));
                queue.extend(next);
            }
            pool.extend(offers.clone());
            states.push((state, offers));
        }
        for (state, offers) in states.iter().step_by(7) {
            for (text, action) in pool.iter().filter(|(text, _)| !offers.contains_key(*text)) {
                let next = model.next_state(state, action.clone());
                if next.is_some() {
                    let example = || format!("{text} in {state:?}");
                    unlisted.entry(model.kind(action).0).or_insert_with(example);
                }
            }
        }
    }
    assert!(
        unlisted.keys().eq(bounded),
        "expected unlisted actions of the kinds {bounded:?} to be accepted, got {unlisted:#?}"
    );
}

macro_rules! guarded {
    ($($name:ident: $scopes:expr, $bounded:expr;)*) => { $(#[test] fn $name() { assert_guarded($scopes, &$bounded); })* };
}

guarded! {
    tree_model_refuses_unlisted_actions: lock::tree::scopes::all(), ["Expire", "Lead"];
    recipe_model_refuses_unlisted_actions: lock::recipe::scopes::all(), ["Move"];
    clock_model_refuses_unlisted_actions: lock::clock::scopes::all(), ["Order", "Tick"];
    native_model_refuses_unlisted_actions: lock::native::scopes::all(), ["Release"];
    choose_model_refuses_unlisted_actions: balance::choose::scopes::all(), ["Drain"];
    health_model_refuses_unlisted_actions: balance::health::scopes::all(), ["Count"];
    requests_model_refuses_unlisted_actions: balance::requests::scopes::all(), [];
    schedule_model_refuses_unlisted_actions: balance::schedule::scopes::all(), [];
    log_model_refuses_unlisted_actions: paxos::log::scopes::all(), ["ReadIndex"];
    agreed_model_refuses_unlisted_actions: paxos::agreed::scopes::all(), ["Ask"];
}
