//! A key that one session holds at a time, as used for leader election in Consul.
//!
//! # The algorithm
//!
//! All requests go through one log. A session that acquires a free key holds it until it releases the key,
//! the key is deleted, or the session ends.
//!
//! | what happens | action |
//! |---|---|
//! | a client writes the value, optionally with compare-and-set | `Set` |
//! | a client deletes the key, optionally with compare-and-delete | `Delete` |
//! | a session acquires the key, before or after the end of a lock-delay | `Acquire` |
//! | the holder releases the key | `Release` |
//! | a session ends; a key that it held is blocked for the lock-delay | `End` |
//!
//! Sources: Consul's documentation of sessions; Burrows, *The Chubby lock service* (OSDI'06) §2.4.
//!
//! # What refines it
//!
//! The superseded `quorate_core::balance::keys::Keys`, in every sequence of requests of this scope.
//! `checks/balance/src/legacy/keys/refine.rs` maps its steps to actions.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | RB-S17-key the index never decreases | [`property::index_grows`] | Consul, *Blocking queries* |
//! | RB-S19-open the holder's session is open | [`property::holder_is_open`] | Consul, *Sessions* |
//! | RB-S19-free only a free key is acquired | [`property::only_free_keys_are_taken`] | Consul, *Sessions* |
//! | RB-S19-delay the lock-delay is honoured | [`property::delay_honoured`] | *Chubby* §2.4 |
//! | RB-S19-token monotonic tokens | [`property::tokens_grow`] | *Chubby* §2.4 |
//! | RB-R7 a key is acquired after a session has ended | [`property::taken_over`] | |

pub mod action;
mod diagram;
mod mismatch;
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

/// One key, with the bounds of a search. [`Keys::apply`] ignores `longest`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Keys {
    /// The number of sessions, all open at the start. The last session deletes the key if it ends while
    /// holding it.
    pub sessions: u8,
    /// The maximum number of requests in one run.
    pub longest: u64,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Keys {
    /// One key and `sessions` sessions, in runs of up to `longest` requests.
    pub fn new(sessions: u8, longest: u64) -> Self {
        Keys { sessions, longest, planted: None }
    }

    /// The requests that a search tries in `state`.
    pub fn requests(&self, state: &State) -> Vec<Action> {
        let mut requests = Vec::new();
        // An unconditional write, one that requires a missing key, and a compare-and-set at the current
        // index.
        for seen in [None, Some(Index(0)), Some(state.index())] {
            requests.extend([0, 1].map(|value| Action::Set { value, seen }));
            requests.push(Action::Delete { seen });
        }
        for session in 0..self.sessions {
            requests.extend([false, true].map(|is_late| Action::Acquire { session, is_late }));
            requests.extend([Action::Release { session }, Action::End { session }]);
        }
        requests
    }

    /// The log index of the initial state. The requests up to this index are the ones that opened the
    /// sessions.
    fn first(&self) -> Index {
        Index(u64::from(self.sessions) + 1)
    }
}

impl Model for Keys {
    type State = State;
    type Action = Action;

    /// The only initial state: every session is open, and the key has never existed.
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

    fn difference(&self, expected: &State, found: &State) -> Option<String> {
        mismatch::difference(expected, found)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(before, action, after)
    }
}

/// The name by which reports and diagrams group this action.
fn kind(action: &Action) -> Kind {
    Kind(match action {
        Action::Set { .. } => "Set",
        Action::Delete { .. } => "Delete",
        Action::Acquire { .. } => "Acquire",
        Action::Release { .. } => "Release",
        Action::End { .. } => "End",
    })
}
