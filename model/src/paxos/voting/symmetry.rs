//! Acceptors are interchangeable, and so are values.

use super::Voting;
use super::state::{State, VALUES, Value};
use crate::permutations::permutations;

impl Voting {
    /// The representative of all states that differ from `state` only by a permutation of acceptors and
    /// values.
    ///
    /// It is the lesser of two states, each with its acceptors sorted: `state` itself, and `state` with its
    /// two values swapped. No claim and no guard distinguishes acceptors or values.
    pub fn canonical(&self, state: &State) -> State {
        let sorted = |mut state: State| {
            state.acceptors.sort();
            state
        };
        sorted(*state).min(sorted(values_swapped(state)))
    }

    /// All states that differ from `state` only by a permutation of acceptors and values; `state` itself first.
    pub fn images(&self, state: &State) -> Vec<State> {
        let mut images = Vec::new();
        for renamed in [*state, values_swapped(state)] {
            for order in permutations(state.acceptors.len()) {
                let acceptors = std::array::from_fn(|index| renamed.acceptors[order[index]]);
                images.push(State { acceptors });
            }
        }
        images
    }
}

/// `state` with the values 1 and 2 exchanged.
fn values_swapped(state: &State) -> State {
    let mut swapped = *state;
    for memory in &mut swapped.acceptors {
        memory.votes = memory.votes.map(|vote| vote.map(|value| Value(VALUES + 1 - value.0)));
    }
    swapped
}
