//! A stable leader gets commands chosen and answered, although messages are lost.
//!
//! # The algorithm
//!
//! After phase 1 the leader proposes the reported values again, and no-ops for the holes between them (*Paxos Made
//! Simple* §3). It gives a client's command the next slot. It repeats its first unchosen proposal until a quorum has
//! voted, and a follower acknowledges every copy. The leader executes the chosen prefix of the log, and replies. The
//! client retries until it has a reply, and a retry of an executed command is answered from the client table.
//!
//! # The model
//!
//! There are a leader, two followers, and one client with one command. The leader is stable, so the model has no
//! ballots; [`super::duel`] and [`super::election`] show how a leader becomes stable. A run starts after phase 1, in
//! which the promises reported nothing, slot 0, or only slot 1. The leader's own vote and one more are a quorum.
//!
//! Both timers fire at any time, and without bound. The network is a set: it reorders messages, and merges equal ones. It
//! may lose two messages, and one follower may crash and stay down. The messages about a chosen slot are discarded,
//! since they have no effect. [`super::catch_up`] shows how followers learn what is chosen.
//!
//! # Properties
//!
//! Fairness is weak, for each message, each timer and the leader's first step.
//!
//! | property | source | planted livelock |
//! |---|---|---|
//! | PX-L1-fair a submitted command is chosen | *Paxos Made Simple* §2.4 | [`Defect::P31`] |
//! | PX-L2-fair holes are filled | *Paxos Made Simple* §3 | [`Defect::P17`] |
//! | PX-L7-fair every request is answered | | [`Defect::P33`] |

mod action;
mod diagram;
mod planted;
mod property;
mod state;
mod step;

pub use action::Action;
pub use planted::Defect;
pub use state::{Message, State};

use quorate_spec::{Actor, Claims, Diagram, Fairness, Kind, Spec};
use state::Slot;
use stateright::Model;

/// A stable leader with two followers and a client. The default has no defect.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Replication {
    planted: Option<Defect>,
}

impl Replication {
    /// The model with a planted defect.
    pub fn with(defect: Defect) -> Replication {
        Replication { planted: Some(defect) }
    }
}

impl Model for Replication {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        [vec![], vec![Slot::Reported], vec![Slot::Hole, Slot::Reported]].map(State::new).to_vec()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        step::possible(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let next = self.apply(state, action);
        (next != *state).then_some(next)
    }
}

impl Spec for Replication {
    fn kinds(&self) -> Vec<Kind> {
        ["Recover", "Request", "Resend", "Deliver", "Lose", "Crash"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        action.kind()
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn is_fault(&self, action: &Action) -> bool {
        matches!(action, Action::Lose(_) | Action::Crash)
    }

    fn fairness(&self) -> Vec<Fairness> {
        let mut fairness = ["Recover", "Request", "Resend"].map(Fairness::weak).to_vec();
        fairness.push(Fairness::weak("Deliver").per("message"));
        fairness
    }

    /// Identifies the message that a step delivers.
    fn owner(&self, action: &Action) -> Option<u64> {
        let Action::Deliver(message) = *action else { return None };

        // Fairness is per message, so each message gets its own number: a tag, followed by its fields.
        let bytes = match message {
            Message::Request => [0, 0, 0, 0],
            Message::Reply => [1, 0, 0, 0],
            Message::Accept { follower, slot } => [2, follower, slot, 0],
            Message::Accepted { follower, slot } => [3, follower, slot, 0],
        };
        Some(u32::from_le_bytes(bytes).into())
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors()
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(before, *action, after)
    }
}
