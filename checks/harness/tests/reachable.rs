//! A plain traversal of a model, which shares no code with the engine.

use quorate::steps;
use stateright::Model;
use std::collections::HashSet;
use std::hash::Hash;

/// Every state that `model` reaches within its boundary.
pub(crate) fn reachable<M: Model<State: Clone + Eq + Hash>>(model: &M) -> HashSet<M::State> {
    let mut reached = HashSet::new();
    let mut pending = Vec::from_iter(steps::initial(model).into_iter().map(|(_, state)| state));
    while let Some(state) = pending.pop() {
        if reached.insert(state.clone()) {
            let actions = steps::offers(model, &state).into_iter();
            pending.extend(actions.filter_map(|action| steps::take(model, &state, action)));
        }
    }
    reached
}
