//! The native lock: the state machine keeps the queue of waiters, so acquiring takes one round trip.
//!
//! # The algorithm
//!
//! A lock has a capacity. Each client requests a share of it, and the first waiter is granted its share as
//! soon as enough capacity is free. A capacity of 1 gives a mutex. Shares of 1 and of the whole capacity give
//! a read-write lock, and other shares give a semaphore. A client that requests the whole capacity holds the
//! lock exclusively; the searches cover this with a capacity of 2.
//!
//! `Acquire` grants a free lock at once (`acquire` in `step.rs`). Any action may free capacity; `grant` in
//! `step.rs` then gives the lock to the first waiter.
//!
//! | what happens | action |
//! |---|---|
//! | a client requests a share: it is granted at once if the lock is free; otherwise the client waits indefinitely, for a limited time, or not at all | `Acquire` |
//! | it releases the lock, with the token that it was granted | `Release` |
//! | it cancels its wait | `Cancel` |
//! | it closes its session, and its share goes to the next waiter | `Close` |
//! | its session expires; what it held stays taken for its lock-delay | `Expire` |
//! | time passes: limited waits and lock-delays may time out | `Elapsed` |
//!
//! Sources: Burrows, *The Chubby lock service* (OSDI'06) §2.4; Kleppmann, *How to do distributed locking* (2016).
//!
//! # What refines it
//!
//! `quorate_core::lock::Service`, in every sequence of up to 6 requests of 3 clients.
//! `checks/lock/src/refine/native.rs` maps the requests to actions. In `impl/core/src/lock/`,
//! `Locks::acquire` (`native.rs`) and `Lock::grant` (`native/queue.rs`) decide which client holds the lock.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | LK-S1 mutual exclusion | [`property::mutual_exclusion`] | *Chubby* §2.4 |
//! | LK-S1-told the reply matches the client's share | [`property::told_right`] | |
//! | LK-S3 monotonic tokens | [`property::tokens_grow`] | *Chubby* §2.4 |
//! | LK-S5 FIFO order | [`property::first_come_first_served`] | |
//! | LK-S8 only the holder releases | [`property::released_by_its_holder`] | Kleppmann |
//! | LK-S18 the lock-delay is honoured | [`property::delay_honoured`] | *Chubby* §2.4 |
//! | LK-L1 a free lock is granted | [`property::nobody_waits_in_vain`] | |
//! | LK-R1, LK-R2 | [`property`] | |
//!
//! [`super::liveness::grants`] checks LK-L1 in endless runs.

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
use state::{Client, Patience, State, Token};
use stateright::{Model, Property};

/// One lock, with the bounds of a search. [`Native::apply`] ignores all bounds except the capacity.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Native {
    /// The lock's capacity: the maximum sum of the shares that are held at a time.
    pub capacity: u8,
    /// How many clients there are.
    pub clients: u8,
    /// The maximum number of requests in one run.
    pub longest: u64,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Native {
    /// Three clients and a lock with capacity 2, in runs of up to `longest` requests.
    pub fn new(longest: u64) -> Self {
        Native { capacity: 2, clients: 3, longest, planted: None }
    }

    /// The requests that a search tries in `state`.
    pub fn requests(&self, state: &State) -> Vec<Action> {
        let mut requests = [false, true].map(|is_over| Action::Elapsed { is_over }).to_vec();
        for client in (0..self.clients).map(Client) {
            // These three cover each kind of patience, a part and the whole of the lock, and the lock-delay.
            requests.extend([
                Action::Acquire { client, share: 1, patience: Patience::Endless, is_delayed: true },
                Action::Acquire {
                    client,
                    share: self.capacity,
                    patience: Patience::Limited,
                    is_delayed: false,
                },
                Action::Acquire { client, share: 1, patience: Patience::None, is_delayed: false },
            ]);
            requests.extend([Action::Cancel { client }, Action::Close { client }, Action::Expire { client }]);
            // A client also tries the tokens of other holders, which must have no effect.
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
        // Start the log position after the requests that opened the sessions, one for each client.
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

    fn difference(&self, expected: &State, found: &State) -> Option<String> {
        mismatch::difference(expected, found)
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

/// The name by which reports and diagrams group this action.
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
