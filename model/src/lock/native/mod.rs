//! The lock of one round trip: a queue that the state machine keeps itself.
//!
//! # The algorithm
//!
//! A lock has a capacity. Each client asks for a share of it, and the first in the queue has it as soon as there is room. A
//! capacity of 1 makes a lock; shares of 1 and of everything make readers and writers; anything between, a semaphore. Who asks
//! for everything has the lock alone, which the searches cover with a capacity of 2.
//!
//! `Acquire` grants a free lock at once (`acquire` in `step.rs`). Any action may make room; then `grant`, beside it, gives the lock
//! to the first in the queue.
//!
//! | what happens | action |
//! |---|---|
//! | a client asks for a share: it is granted at once if the lock is free; else the client waits for ever, for some time, or not at all | `Acquire` |
//! | it gives the lock back, with the token that it was told | `Release` |
//! | it wants to wait no longer | `Cancel` |
//! | it ends its session, and whatever it had goes to the next | `Close` |
//! | its session expires; what it held stays taken for its lock-delay | `Expire` |
//! | time has passed: it is over for some who wait, and for delays | `Elapsed` |
//!
//! Sources: Burrows, *The Chubby lock service* (OSDI'06) §2.4; Kleppmann, *How to do distributed locking* (2016).
//!
//! # What refines it
//!
//! `quorate_core::lock::Service`, in every sequence of up to 6 requests of 3 clients. `checks/src/lock/refine/native.rs` maps them
//! to actions. In `impl/core/src/lock/`, `Locks::acquire` (`native.rs`) and `Lock::grant` (`native/queue.rs`) decide who has the lock.
//!
//! # What is claimed
//!
//! | property | function | source |
//! |---|---|---|
//! | LK-S1 mutual exclusion | [`property::mutual_exclusion`] | *Chubby* §2.4 |
//! | LK-S1-told, the same as a client sees it | [`property::told_right`] | |
//! | LK-S3 tokens grow | [`property::tokens_grow`] | *Chubby* §2.4 |
//! | LK-S5 first come, first served | [`property::first_come_first_served`] | |
//! | LK-S8 released by its holder | [`property::released_by_its_holder`] | Kleppmann |
//! | LK-S18 the lock-delay is honoured | [`property::delay_honoured`] | *Chubby* §2.4 |
//! | LK-L1 nobody waits in vain | [`property::nobody_waits_in_vain`] | |
//! | LK-R1, LK-R2 | [`property`] | |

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
use state::{Client, Patience, State, Token};
use stateright::{Model, Property};

/// One lock with its bounds. They bound what a search tries; [`Native::apply`] knows the capacity alone.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Native {
    /// The sum of all shares that can be held at a time.
    pub capacity: u8,
    /// How many clients there are.
    pub clients: u8,
    /// The most requests in one run.
    pub longest: u64,
    /// The rule that is broken on purpose, if any.
    pub planted: Option<Defect>,
}

impl Native {
    /// Three clients and a lock that two may share, in runs of up to `longest` requests.
    pub fn new(longest: u64) -> Self {
        Native { capacity: 2, clients: 3, longest, planted: None }
    }

    /// The requests that a search tries in `state`.
    pub fn requests(&self, state: &State) -> Vec<Action> {
        let mut requests = [false, true].map(|is_over| Action::Elapsed { is_over }).to_vec();
        for client in (0..self.clients).map(Client) {
            let acquire =
                |share, patience, is_delayed| Action::Acquire { client, share, patience, is_delayed };
            requests.push(acquire(1, Patience::Endless, true));
            requests.push(acquire(self.capacity, Patience::Limited, false));
            requests.push(acquire(1, Patience::None, false));
            requests.extend([Action::Cancel { client }, Action::Close { client }, Action::Expire { client }]);
            let tokens = state.holders.iter().map(|hold| hold.token);
            requests.extend(tokens.map(|token| Action::Release { client, token }));
        }
        requests
    }
}

impl Model for Native {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        // Each session was opened by a request.
        let now = Token(self.clients.into());
        let open = (0..self.clients).map(Client).collect();
        vec![State { now, open, holders: Vec::new(), queue: Vec::new(), delayed: 0, reply: None }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if state.now.0 < u64::from(self.clients) + self.longest {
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

impl Spec for Native {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Acquire", "Release", "Cancel", "Close", "Expire", "Elapsed"].map(Kind).to_vec()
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
        Action::Acquire { .. } => "Acquire",
        Action::Release { .. } => "Release",
        Action::Cancel { .. } => "Cancel",
        Action::Close { .. } => "Close",
        Action::Expire { .. } => "Expire",
        Action::Elapsed { .. } => "Elapsed",
    })
}
