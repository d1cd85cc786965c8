//! Checks systems that can be neither cloned nor compared, by replaying their inputs.
//!
//! A foreign core, for example a Raft library, rarely derives `Clone`, `Eq` and `Hash`. It can still be searched: a
//! state is the list of events that led to it, a fork replays this list from the start, and a *projection*, written by
//! the user, defines which part of the system counts as its state. The price is time, counted in [`Replayed::cost`];
//! the checked code is not changed.
//!
//! *Less replay.* A state caches the system that was driven to it, and its first successor takes that system over. So a
//! random run applies each event only once. Every further successor needs a system of its own: a copy if
//! [`Foreign::snapshot`] can make one, otherwise a replay from the start. A system whose parts cannot be cloned can
//! still be copied if it consists of [`Rebuilt`] parts. One fork in [`AUDITED`] is made in both ways, and the results
//! must agree.
//!
//! If a projection leaves out something that affects the system's behaviour, a search skips states, and may miss a
//! violation. [`sample_projection`] looks for such cases. If a system hides its state altogether, use the inputs of
//! each of its parts since the start, in order, as its projection: a deterministic part with the same inputs is in the
//! same state.
//!
//! ```
//! use quorate::{foreign::{Foreign, Replayed}, prelude::*};
//! use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
//!
//! /// A standard-library channel with a capacity of two. Its receiver can be neither cloned nor compared.
//! struct Channel;
//!
//! struct Live { ends: (SyncSender<u8>, Receiver<u8>), sent: u8, received: Vec<u8> }
//!
//! impl Foreign for Channel {
//!     type Live = Live;
//!     type Event = &'static str;
//!     type Projection = (u8, Vec<u8>);
//!
//!     fn start(&self) -> Live { Live { ends: sync_channel(2), sent: 0, received: Vec::new() } }
//!     fn events(&self, live: &Live) -> Vec<&'static str> { if live.sent < 3 { vec!["send", "receive"] } else { vec!["receive"] } }
//!     fn apply(&self, live: &mut Live, event: &&'static str) {
//!         match *event {
//!             "send" => live.sent += u8::from(live.ends.0.try_send(live.sent).is_ok()),
//!             _ => live.received.extend(live.ends.1.try_recv()),
//!         }
//!     }
//!     fn project(&self, live: &Live) -> (u8, Vec<u8>) { (live.sent, live.received.clone()) }
//!     fn kinds(&self) -> Vec<Kind> { vec![Kind("send"), Kind("receive")] }
//!     fn kind(&self, event: &&'static str) -> Kind { Kind(event) }
//!     fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
//!         claims.always("order", "values arrive in order", |_, past| [0, 1, 2].starts_with(&past.projection().1));
//!     }
//! }
//!
//! assert_eq!(quorate::test::complete(Replayed::new(Channel)).unique_states, 9);
//! ```

mod cache;
mod caught;
mod consistency;
mod rebuilt;
mod sample;
mod state;

pub use caught::caught;
pub use rebuilt::{Part, Rebuilt};
pub use sample::{Difference, ProjectionSample, sample_projection};
pub use state::ReplayedState;

use cache::{Cached, Count};
use consistency::Consistency;
use quorate_spec::words::plural;
use quorate_spec::{Actor, Claims, Counterpart, Diagram, Fairness, Kind, Remarks, Spec};
use rebuilt::take_identity_read;
use sample::{audit_identities, replay};
use serde::Serialize;
use state::History;
use stateright::Model;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::{fmt, fmt::Debug, hash::Hash};

/// A third-party system whose states are reached by replaying events from the start.
///
/// It must be deterministic: the same events from the start must give the same projection. [`Replayed`]
/// checks this on every replay, and panics if it fails. In one state, [`Foreign::events`] must always return
/// the same events in the same order. [`Replayed`] checks this on every replay, in the first thousand states,
/// and in one state in 64 after that. If the lists differ, the search or the random runs fail.
pub trait Foreign: Sync + Sized {
    /// The running system.
    type Live: Send;
    /// An event.
    type Event: Clone + Debug + PartialEq + Send + Sync;
    /// The part of the system that a search compares and hashes as its state. Two systems with equal
    /// projections must behave identically from then on. Differences that the projection omits are not
    /// explored; say so in the scope's description.
    type Projection: Clone + Eq + Hash + Debug + Serialize + Send + Sync;

    /// Starts the system.
    fn start(&self) -> Self::Live;

    /// The events that may happen now.
    fn events(&self, live: &Self::Live) -> Vec<Self::Event>;

    /// Applies `event`.
    fn apply(&self, live: &mut Self::Live, event: &Self::Event);

    /// Extracts the projection (the state that a search compares) from the running system.
    fn project(&self, live: &Self::Live) -> Self::Projection;

    /// Every kind of event.
    fn kinds(&self) -> Vec<Kind>;

    /// The kind of one event.
    fn kind(&self, event: &Self::Event) -> Kind;

    /// The assumptions of liveness claims: see [`Spec::fairness`].
    fn fairness(&self) -> Vec<Fairness> {
        Vec::new()
    }

    /// The node that takes the event: see [`Spec::owner`].
    fn owner(&self, _event: &Self::Event) -> Option<u64> {
        None
    }

    /// Adds the claims to check. They are evaluated on projections.
    fn claims(&self, claims: &mut Claims<Replayed<Self>>);

    /// A copy of the running system that shares nothing with it; `None` if it cannot be copied. A search caches up to
    /// 200,000 copies; other states are reached by replay.
    fn snapshot(&self, _live: &Self::Live) -> Option<Self::Live> {
        None
    }

    /// The actors of the system, in order. Each gets one lane in a run's sequence diagram.
    fn actors(&self) -> Vec<Actor> {
        Vec::new()
    }

    /// The diagram of the step from `before` to `after` by `event`.
    fn picture(&self, _before: &Self::Projection, event: &Self::Event, _after: &Self::Projection) -> Diagram {
        Diagram { kind: self.kind(event).to_string(), label: format!("{event:?}"), ..Diagram::default() }
    }
}

/// Counts the work spent so far on bringing the foreign system into the searched states.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Cost {
    /// How often a new system was started and brought to a state by replaying events.
    pub replays: u64,
    /// How often a cached system, or a copy of one, made a replay unnecessary.
    pub cached: u64,
    /// The number of events applied.
    pub events: u64,
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Cost { replays, cached, events } = self;
        write!(
            f,
            "{} applied in {} and on {}",
            plural(events, "event"),
            plural(replays, "replay"),
            plural(cached, "cached system")
        )
    }
}

/// A foreign system as a model. Limit the depth of searches: most foreign systems have infinitely many states.
#[derive(Debug)]
pub struct Replayed<F: Foreign> {
    foreign: F,
    forks: AtomicU64,
    replays: AtomicU64,
    cached: AtomicU64,
    events: AtomicU64,
    running: Count,
    consistency: Consistency,
    /// Whether the system calls [`Rebuilt::identity`].
    reads_identities: AtomicBool,
}

/// One successor in this many is computed twice, from a cached system and by replay, and the two results are
/// compared.
pub const AUDITED: u64 = 64;

impl<F: Foreign> Replayed<F> {
    /// Turns `foreign` into a model.
    pub fn new(foreign: F) -> Self {
        let zero = AtomicU64::default;
        let (running, consistency) = (Count::default(), Consistency::default());
        Replayed {
            foreign,
            forks: zero(),
            replays: zero(),
            cached: zero(),
            events: zero(),
            running,
            consistency,
            reads_identities: AtomicBool::new(false),
        }
    }

    /// The foreign system.
    pub fn foreign(&self) -> &F {
        &self.foreign
    }

    /// The replays, cache hits and events so far, summed over all threads.
    pub fn cost(&self) -> Cost {
        let [replays, cached, events] =
            [&self.replays, &self.cached, &self.events].map(|count| count.load(Relaxed));
        Cost { replays, cached, events }
    }

    fn state(
        &self,
        live: F::Live,
        history: Option<Arc<History<F::Event>>>,
        projection: F::Projection,
    ) -> ReplayedState<F> {
        let next: Arc<[F::Event]> = self.foreign.events(&live).into();
        if self.consistency.is_sampled() {
            self.consistency.compare(&next, &self.foreign.events(&live));
        }
        let cached = Cached::new(live, &self.running, |live| self.foreign.snapshot(live));
        ReplayedState { history, projection: Arc::new(projection), next, cached: Arc::new(cached) }
    }

    /// Starts a new system, and replays the events that lead to `state`.
    fn replayed(&self, state: &ReplayedState<F>) -> F::Live {
        let _silence = crate::logs::silence();
        let events = state.events();
        let live = replay(&self.foreign, &events);
        self.replays.fetch_add(1, Relaxed);
        self.events.fetch_add(events.len() as u64, Relaxed);
        let again = self.foreign.project(&live);
        assert_eq!(again, *state.projection, "replaying the same events led to a different state");
        self.consistency.compare(&state.next, &self.foreign.events(&live));
        live
    }

    /// Applies `event`, and returns the system and its projection.
    fn after(&self, mut live: F::Live, event: &F::Event) -> (F::Live, F::Projection) {
        take_identity_read();
        self.foreign.apply(&mut live, event);
        self.events.fetch_add(1, Relaxed);
        let projection = self.foreign.project(&live);

        if take_identity_read() && !self.reads_identities.swap(true, Relaxed) {
            crate::distributed::note_evidence();
        }
        (live, projection)
    }
}

impl<F: Foreign + Clone> Clone for Replayed<F> {
    /// Clones the model, and resets the cost counters in the clone.
    fn clone(&self) -> Self {
        Replayed::new(self.foreign.clone())
    }
}

impl<F: Foreign> Model for Replayed<F> {
    type State = ReplayedState<F>;
    type Action = F::Event;

    fn init_states(&self) -> Vec<Self::State> {
        let live = self.foreign.start();
        let projection = self.foreign.project(&live);
        vec![self.state(live, None, projection)]
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        actions.extend_from_slice(&state.next);
    }

    /// # Panics
    /// If replaying the same events leads to another projection, or if a cached system behaves differently from a
    /// replayed one. Then the system is not deterministic, or a copy shares data with its original.
    fn next_state(&self, state: &Self::State, event: Self::Action) -> Option<Self::State> {
        let is_audited = self.forks.fetch_add(1, Relaxed).is_multiple_of(AUDITED);
        let cached = state.cached.fork(|live| self.foreign.snapshot(live));
        let (live, projection) = match cached {
            Some(live) => {
                self.cached.fetch_add(1, Relaxed);
                let cached = self.after(live, &event);
                if is_audited {
                    let _silence = crate::logs::silence();
                    let replayed = self.after(self.replayed(state), &event);
                    assert_eq!(
                        cached.1, replayed.1,
                        "a cached system behaves differently from a replayed one"
                    );
                    self.consistency
                        .compare(&self.foreign.events(&cached.0), &self.foreign.events(&replayed.0));
                }
                cached
            }
            None => self.after(self.replayed(state), &event),
        };
        // A step that leaves the projection unchanged is returned as a stutter, so that step claims still see
        // it.
        if projection == *state.projection {
            return Some(state.clone());
        }
        let history = History::after(state.history.clone(), event);
        Some(self.state(live, Some(history), projection))
    }
}

impl<F: Foreign> Spec for Replayed<F> {
    fn runs_code(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        self.foreign.kinds()
    }

    fn kind(&self, event: &Self::Action) -> Kind {
        self.foreign.kind(event)
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.foreign.fairness()
    }

    fn owner(&self, event: &Self::Action) -> Option<u64> {
        self.foreign.owner(event)
    }

    fn is_stutter(&self, before: &Self::State, after: &Self::State) -> bool {
        Arc::ptr_eq(&before.projection, &after.projection)
    }

    fn again(&self, state: &Self::State, event: &Self::Action) -> Counterpart<Self::Action> {
        if state.next.contains(event) { Counterpart::Here(event.clone()) } else { Counterpart::Gone }
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        self.foreign.claims(claims);
    }

    fn before_search(&self) {
        self.consistency.reset();
    }

    fn after_search(&self, complete: bool) -> Remarks {
        let mut failures = Vec::from_iter(self.consistency.finding());
        if complete && self.reads_identities.load(Relaxed) {
            failures.extend(audit_identities(&self.foreign));
        }
        Remarks { failures, ..Remarks::default() }
    }

    fn before_runs(&self) {
        self.consistency.reset();
    }

    fn after_runs(&self) -> Remarks {
        // Random runs merge no states.
        self.after_search(false)
    }

    fn actors(&self, _init: &Self::State) -> Vec<Actor> {
        self.foreign.actors()
    }

    fn picture(&self, before: &Self::State, event: &Self::Action, after: &Self::State) -> Diagram {
        self.foreign.picture(&before.projection, event, &after.projection)
    }
}
