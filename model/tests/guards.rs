//! Refinements rely on the guards of these models: `next_state` refuses whatever is not allowed. That shows where `actions` lists
//! all that is: a few kinds of actions are listed in part, to bound a search, and are named here.

use quorate_model::{Scope, balance, lock, paxos};
use quorate_spec::Spec;
use std::{
    collections::{BTreeMap, HashSet, VecDeque},
    fmt::Debug,
    hash::Hash,
};

/// Tries every action that is on offer in one of the first states in others. Those of the `bounded` kinds may be possible and not
/// listed.
fn refuses<M>(scopes: Vec<Scope<M>>, bounded: &[&str])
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
    assert!(unlisted.keys().eq(bounded), "possible, and not on offer: {unlisted:#?}");
}

macro_rules! guarded {
    ($($name:ident: $scopes:expr, $bounded:expr;)*) => { $(#[test] fn $name() { refuses($scopes, &$bounded); })* };
}

guarded! {
    tree: lock::tree::scopes::all(), ["Expire", "Lead"];
    recipe: lock::recipe::scopes::all(), ["Move"];
    clock: lock::clock::scopes::all(), ["Order", "Tick"];
    native: lock::native::scopes::all(), ["Release"];
    registry: balance::registry::scopes::all(), ["Deregister", "Maintain", "Register", "Report"];
    choose: balance::choose::scopes::all(), ["Drain"];
    health: balance::health::scopes::all(), ["Count"];
    requests: balance::requests::scopes::all(), [];
    keys: balance::keys::scopes::all(), ["Delete", "Set"];
    turns: balance::schedule::scopes::all(), [];
    log: paxos::log::scopes::all(), ["ReadIndex"];
    agreed: paxos::agreed::scopes::all(), ["Ask"];
}
