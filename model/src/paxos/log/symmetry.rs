//! Acceptors are interchangeable, and so are learners: states that differ only by a permutation of them behave alike.

use super::Log;
use super::state::{Acceptor, State};
use crate::permutations::permutations;

impl Log {
    /// The representative of all states that differ from `state` only by a permutation of acceptors or learners.
    ///
    /// The state of an acceptor refers to no other acceptor, so sorting suffices: two states have equal representatives
    /// exactly if a permutation maps one to the other. No claim and no guard distinguishes acceptors or learners. If
    /// replicas restart or execute, the search treats some differently from others, so every state represents itself.
    pub fn canonical(&self, state: &State) -> State {
        if is_distinguished(state) {
            return state.clone();
        }

        let mut order: Vec<Acceptor> = state.acceptors().collect();
        order.sort_by_key(|acceptor| (state.promised(*acceptor), &state.votes[acceptor.0 as usize]));
        let mut canonical = reordered(state, &order);
        canonical.learned.sort();
        canonical
    }

    /// All states that differ from `state` only by a permutation of acceptors or learners; `state` itself first.
    pub fn images(&self, state: &State) -> Vec<State> {
        if is_distinguished(state) {
            return vec![state.clone()];
        }

        let mut images = Vec::new();
        for order in permutations(state.promised.len()) {
            let order: Vec<Acceptor> = order.iter().map(|acceptor| Acceptor(*acceptor as u8)).collect();
            for learners in permutations(state.learned.len()) {
                let mut image = reordered(state, &order);
                image.learned = learners.iter().map(|learner| state.learned[*learner].clone()).collect();
                images.push(image);
            }
        }
        images
    }
}

/// Whether acceptors have state besides their promises and votes, so that they are not interchangeable.
fn is_distinguished(state: &State) -> bool {
    !state.disks.is_empty() || !state.replicas.is_empty()
}

/// `state` with its acceptors in this order.
fn reordered(state: &State, order: &[Acceptor]) -> State {
    let mut next = state.clone();
    for (target, acceptor) in (0..).map(Acceptor).zip(order) {
        next.promised[target.0 as usize] = state.promised(*acceptor);
        next.votes[target.0 as usize].clone_from(&state.votes[acceptor.0 as usize]);
    }
    next
}
