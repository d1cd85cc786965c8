//! Acceptors are interchangeable, and so are values: states that differ only by a permutation of them behave alike.

use super::Paxos;
use super::state::{Acceptor, Memory, Message, State, Value, Vote};
use crate::permutations::permutations;

impl Paxos {
    /// The representative of all states that differ from `state` only by a permutation of acceptors and values.
    ///
    /// A message refers to at most one acceptor. So for a given permutation of the values it suffices to sort
    /// the acceptors by their state and the messages that they sent; the least result over all permutations
    /// of the values is the representative. Two states have equal representatives exactly if a permutation
    /// maps one to the other. No claim and no guard distinguishes acceptors or values.
    pub fn canonical(&self, state: &State) -> State {
        let sorted = self.value_permutations(state).map(|state| reordered(&state, &order(&state)));
        sorted.min().expect("expected at least one permutation")
    }

    /// All states that differ from `state` only by a permutation of acceptors and values; `state` itself first.
    pub fn images(&self, state: &State) -> Vec<State> {
        let orders = permutations(state.acceptors.len());
        let mut images = Vec::new();
        for renamed in self.value_permutations(state) {
            for order in &orders {
                let order: Vec<Acceptor> = order.iter().map(|acceptor| Acceptor(*acceptor as u8)).collect();
                images.push(reordered(&renamed, &order));
            }
        }
        images
    }

    /// `state` with its values renamed in every possible way.
    fn value_permutations(&self, state: &State) -> impl Iterator<Item = State> {
        let orders = permutations(self.values as usize).into_iter();
        // Values are numbered from 1, and the elements of a permutation from 0.
        orders.map(|order| renamed(state, |value| Value(order[value.0 as usize - 1] as u8 + 1)))
    }
}

/// `state` with `rename` applied to every value in it.
fn renamed(state: &State, rename: impl Fn(Value) -> Value) -> State {
    let rename_vote = |vote: Vote| Vote { value: rename(vote.value), ..vote };
    let rename_memory = |memory: &Memory| Memory { accepted: memory.accepted.map(rename_vote), ..*memory };
    let rename_message = |message: &Message| match *message {
        Message::Promise { acceptor, ballot, proposer, reported } => {
            Message::Promise { acceptor, ballot, proposer, reported: reported.map(rename_vote) }
        }
        Message::Propose { proposer, vote } => Message::Propose { proposer, vote: rename_vote(vote) },
        Message::Accept { acceptor, vote } => Message::Accept { acceptor, vote: rename_vote(vote) },
        Message::Prepare { .. } => *message,
    };

    State {
        acceptors: state.acceptors.iter().map(rename_memory).collect(),
        messages: state.messages.iter().map(rename_message).collect(),
        restarts: state.restarts,
    }
}

/// The acceptors, sorted by their state and the messages that they sent.
fn order(state: &State) -> Vec<Acceptor> {
    let mut order: Vec<Acceptor> = state.acceptors().collect();
    // The messages get one sender, so that the order does not depend on the acceptors' numbers.
    let placeholder = Acceptor(u8::MAX);
    order.sort_by_cached_key(|acceptor| {
        (*state.memory(*acceptor), sent_by(state, *acceptor, placeholder).collect::<Vec<_>>())
    });
    order
}

/// `state` with its acceptors in this order.
fn reordered(state: &State, order: &[Acceptor]) -> State {
    let targets = order.iter().zip((0..).map(Acceptor));
    let by_proposers = state.messages.iter().filter(|message| message.sender().is_none()).copied();
    State {
        acceptors: order.iter().map(|acceptor| *state.memory(*acceptor)).collect(),
        messages: targets
            .flat_map(|(acceptor, target)| sent_by(state, *acceptor, target))
            .chain(by_proposers)
            .collect(),
        restarts: state.restarts,
    }
}

/// The messages that `acceptor` has sent, with `known_as` as their sender.
fn sent_by(state: &State, acceptor: Acceptor, known_as: Acceptor) -> impl Iterator<Item = Message> + '_ {
    let sent = state.messages.iter().filter(move |message| message.sender() == Some(acceptor));
    sent.map(move |message| match *message {
        Message::Promise { ballot, proposer, reported, .. } => {
            Message::Promise { acceptor: known_as, ballot, proposer, reported }
        }
        Message::Accept { vote, .. } => Message::Accept { acceptor: known_as, vote },
        Message::Prepare { .. } | Message::Propose { .. } => *message,
    })
}
