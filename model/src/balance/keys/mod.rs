//! A key that sessions can hold, so that one process leads.
//!
//! # The algorithm
//!
//! All requests go through one log. Whoever acquires a key that is free has it until it gives the key back, until somebody deletes
//! it, or until its session ends.
//!
//! | what happens | action |
//! |---|---|
//! | somebody writes the value, perhaps only if the key has not changed since | `Set` |
//! | somebody deletes the key, likewise | `Delete` |
//! | a session takes the key, before or after the end of a lock-delay | `Acquire` |
//! | its holder gives it back | `Release` |
//! | a session ends; what it had rests for its lock-delay | `End` |
//!
//! Sources: Consul's documentation of sessions; Burrows, *The Chubby lock service* (OSDI'06) §2.4.
//!
//! # What refines it
//!
//! `quorate_core::balance::keys::Keys`, in every sequence of requests of this scope. `checks/src/balance/refine/keys.rs` maps its
//! steps to actions.
//!
//! # What is claimed
//!
//! | property | function | source |
//! |---|---|---|
//! | RB-S17-key an index never goes back | [`property::index_grows`] | Consul, *Blocking queries* |
//! | RB-S19-open the holder's session is open | [`property::holder_is_open`] | Consul, *Sessions* |
//! | RB-S19-free only a free key is taken | [`property::only_free_keys_are_taken`] | Consul, *Sessions* |
//! | RB-S19-delay the lock-delay is honoured | [`property::delay_honoured`] | *Chubby* §2.4 |
//! | RB-S19-token tokens grow | [`property::tokens_grow`] | *Chubby* §2.4 |
//! | RB-R7 a key is taken after a session has ended | [`property::taken_over`] | |

pub mod action;
mod diagram;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod state;
mod step;

use action::Action;
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use state::{Index, State};
use stateright::{Model, Property};

/// One key with its bounds. They bound what a search tries; [`Keys::apply`] knows none of them.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Keys {
    /// The number of sessions, all open at the start. The last one deletes its keys when it ends.
    pub sessions: u8,
    /// The most requests in one run.
    pub longest: u64,
    /// The rule that is broken on purpose, if any.
    pub planted: Option<Defect>,
}

impl Keys {
    /// A key for so many sessions, in runs of up to `longest` requests.
    pub fn new(sessions: u8, longest: u64) -> Self {
        Keys { sessions, longest, planted: None }
    }

    /// The requests that a search tries in `state`.
    pub fn requests(&self, state: &State) -> Vec<Action> {
        let seen = [None, Some(Index(0)), Some(state.index())];
        let about =
            |seen| [Action::Set { value: 0, seen }, Action::Set { value: 1, seen }, Action::Delete { seen }];
        let mut requests: Vec<Action> = seen.into_iter().flat_map(about).collect();
        for session in 0..self.sessions {
            requests.extend([false, true].map(|is_late| Action::Acquire { session, is_late }));
            requests.extend([Action::Release { session }, Action::End { session }]);
        }
        requests
    }

    /// The number of the first request: those before have opened the sessions.
    fn first(&self) -> Index {
        Index(u64::from(self.sessions) + 1)
    }
}

impl Model for Keys {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let open = vec![true; self.sessions.into()];
        vec![State {
            now: self.first(),
            open,
            entry: None,
            deleted: Index(0),
            is_resting: false,
            reply: None,
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if state.now.0 < self.first().0 + self.longest {
            actions.extend(self.requests(state));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        Some(self.apply(state, action))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Keys {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Set", "Delete", "Acquire", "Release", "End"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, _: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(action, after)
    }
}

fn kind(action: &Action) -> Kind {
    Kind(match action {
        Action::Set { .. } => "Set",
        Action::Delete { .. } => "Delete",
        Action::Acquire { .. } => "Acquire",
        Action::Release { .. } => "Release",
        Action::End { .. } => "End",
    })
}
