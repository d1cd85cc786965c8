//! Duelling proposers: why Paxos needs a stable leader.
//!
//! # The algorithm
//!
//! Two proposers run [`super::single_decree`] Paxos. A proposer whose message is rejected retries with a higher ballot,
//! which gets the messages of the other proposer rejected. That can go on forever, although no message is lost. So
//! Lamport lets only a distinguished proposer start ballots (*Paxos Made Simple* §2.4).
//!
//! # The model
//!
//! The transitions are those of [`super::single_decree`], with three acceptors and no bound on ballots. At some point
//! the system *stabilises*: from then on only one of the proposers starts ballots. The other may still finish its last
//! one. [`super::election`] shows how replicas get there. One acceptor may crash and stay down.
//!
//! A proposer that retries picks a ballot above all others, and the messages of its previous ballot are lost. A run
//! ends once a value is chosen. Reported votes decide only which value is proposed, never whether one is. So there is one
//! value, and promises report no votes.
//!
//! Ballots grow forever, so no state would repeat. After each step they are therefore replaced by the smallest ballots
//! that have the same order and the same owners. The transitions use nothing else of a ballot, and no action names one.
//! So a state and its normal form enable the same actions, which lead to states with the same normal form. A unit test
//! confirms that for the first ballots. In a trace, a loop shows as ballots that return to smaller numbers.
//!
//! # Properties
//!
//! Fairness is weak: every live node keeps taking steps, and the system stabilises.
//!
//! | property | source | planted livelock |
//! |---|---|---|
//! | PX-L4 duelling proposers settle, and a value is chosen | *Paxos Made Simple* §2.4 | [`Defect::P29`] |

mod action;
mod diagram;
mod planted;
mod property;
mod state;
mod step;

pub use action::Action;
pub use planted::Defect;
pub use state::State;

use quorate_spec::{Actor, Claims, Diagram, Fairness, Kind, Spec};
use state::PAXOS;
use stateright::Model;

/// Two proposers that retry without bound. The default has no defect.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Duel {
    planted: Option<Defect>,
}

impl Duel {
    /// The model with a planted defect.
    pub fn with(defect: Defect) -> Duel {
        Duel { planted: Some(defect) }
    }

    fn stabilises(&self) -> bool {
        self.planted != Some(Defect::P29)
    }
}

impl Model for Duel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let start = |paxos| State { paxos, leader: None, crashed: None };
        PAXOS.init_states().into_iter().map(start).collect()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.possible(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, action).map(State::normalised)
    }
}

impl Spec for Duel {
    fn kinds(&self) -> Vec<Kind> {
        let mut kinds = ["Prepare", "Promise", "Propose", "Accept", "Crash"].map(Kind).to_vec();
        if self.stabilises() {
            kinds.push(Kind("Stabilise"));
        }
        kinds
    }

    fn kind(&self, action: &Action) -> Kind {
        action.kind()
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn is_fault(&self, action: &Action) -> bool {
        matches!(action, Action::Crash { .. })
    }

    fn fairness(&self) -> Vec<Fairness> {
        let mut fairness = vec![Fairness::progress().per("node")];
        if self.stabilises() {
            fairness.push(Fairness::weak("Stabilise"));
        }
        fairness
    }

    /// The node that takes the step. Fairness applies to each node separately.
    fn owner(&self, action: &Action) -> Option<u64> {
        // The proposers are numbered first, and the acceptors after them.
        match *action {
            Action::Prepare { proposer } | Action::Propose { proposer } => Some(proposer.0.into()),
            Action::Promise { acceptor, .. } | Action::Accept { acceptor, .. } => {
                Some((state::PROPOSERS + acceptor.0).into())
            }
            Action::Stabilise { .. } | Action::Crash { .. } => None,
        }
    }

    fn actors(&self, init: &State) -> Vec<Actor> {
        PAXOS.actors(&init.paxos)
    }

    fn picture(&self, before: &State, action: &Action, _: &State) -> Diagram {
        diagram::picture(self, before, *action)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::paxos::ranks::assert_bisimulation;

    #[test]
    fn normalising_ballots_preserves_every_step_and_the_goal() {
        let within = |state: &State| state.ballots().iter().all(|ballot| ballot.0 < 5);
        assert_bisimulation(&Duel::default(), Duel::apply, State::normalised, within, property::is_chosen);
    }
}
