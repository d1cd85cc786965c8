//! The values that a learner could learn from the votes. The model has no learner state. Instead it
//! computes every value that a learner could learn from some subset of the votes.

use super::Paxos;
use super::planted::Defect;
use super::state::{Acceptor, State, Value, Vote};
use quorate_flat::Set;

impl Paxos {
    /// Every value that some learner could learn from the votes cast so far.
    pub fn learned(&self, state: &State) -> Set<Value> {
        match self.planted {
            Some(Defect::P15a) => {
                // Once a quorum has voted, even for different values, the learner takes whichever vote
                // arrived last.
                if self.is_quorum(state, |_| true) {
                    state.votes().map(|(_, vote)| vote.value).collect()
                } else {
                    Set::new()
                }
            }
            // The learner adds up the votes for a value across ballots.
            Some(Defect::P15b) => {
                self.values().filter(|value| self.is_quorum(state, |vote| vote.value == *value)).collect()
            }
            _ => self.chosen(state),
        }
    }

    /// The values that a quorum has voted for at one ballot: Lamport's `chosen`.
    pub fn chosen(&self, state: &State) -> Set<Value> {
        let votes = |vote| state.acceptors().filter(|acceptor| state.voted(*acceptor, vote)).count();
        let cast = state.votes().map(|(_, vote)| vote);
        cast.filter(|vote| votes(*vote) >= self.quorum as usize).map(|vote| vote.value).collect()
    }

    /// Whether a quorum of acceptors have each cast a vote that `counts`.
    fn is_quorum(&self, state: &State, counts: impl Fn(Vote) -> bool) -> bool {
        let voted =
            |acceptor: &Acceptor| state.votes().any(|(voter, vote)| voter == *acceptor && counts(vote));
        state.acceptors().filter(voted).count() >= self.quorum as usize
    }
}
