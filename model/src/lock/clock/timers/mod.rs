//! The clock model for a whole server: many timers with unequal timeouts, and leaders that come and go.
//!
//! The algorithm is that of [`Sessions`](super::Sessions). This model adds what a deployed server does:
//!
//! | what happens | action |
//! |---|---|
//! | a session is resumed with another timeout, or closed | `Order` of `Start`, `Cancel` |
//! | a change of the membership ends a term before the next begins | `Order` of `Seal` |
//! | a leader takes its timers from its state, which may come from a snapshot | `TakeOver` |
//! | a leader crashes, or steps down before it has applied its successor's entry | `StepDown` |
//! | a leader has no room for an expiry, and tries again at its next tick | `Defer` |
//! | a server asks how long the session of a silent client has left | `Query` |
//!
//! Followers keep no timers, so their progress is not modelled. Only the enumeration of actions for a search is bounded.
//!
//! `quorate_core::node::Node` refines the model. `checks/node/src/sessions/refine/clock.rs` maps its steps to actions.

mod diagram;
mod property;
pub mod scopes;
mod state;
mod step;

pub use state::{Action, Entry, Key, Position, Server, State};

use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use stateright::{Model, Property};

// The bounds of a search.
const SERVERS: Server = 2;
const KEYS: Key = 2;
const ENTRIES: Position = 4;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Defect {
    AnyTerm,
    AnyStart,
    Late,
}

/// The timers of a cluster.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Timers {
    start: State,
    planted: Option<Defect>,
    has_queries: bool,
}

impl Timers {
    /// The model with this initial state.
    pub fn starting_at(start: State) -> Timers {
        Timers { start, planted: None, has_queries: false }
    }

    /// Adds [`Action::Query`] to the actions that a search takes, and that a refinement must cover.
    #[must_use]
    pub fn with_queries(self) -> Timers {
        Timers { has_queries: true, ..self }
    }
}

impl Model for Timers {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![self.start.clone()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let end = state.end();
        if end < ENTRIES {
            let mut entries = vec![Entry::Seal];
            entries.extend((0..SERVERS).map(Entry::Lead));
            for key in 0..KEYS {
                entries.extend([Entry::Start(key, key + 1), Entry::Cancel(key), Entry::Expire(key)]);
            }
            actions.extend(entries.into_iter().map(|entry| Action::Order(end + 1, entry)));
        }

        for server in 0..SERVERS {
            actions.extend([Action::StepDown(server), Action::Tick(server), Action::Defer(server)]);
            for upto in 1..=end {
                actions.extend([Action::TakeOver(server, upto), Action::Apply(server, upto)]);
            }
            for key in 0..KEYS {
                actions.extend([Action::Hear(server, key), Action::Propose(server, key)]);
                if self.has_queries
                    && let Some(timer) = state.timer(server, key)
                {
                    actions.push(Action::Query(server, key, timer.remaining()));
                }
            }
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.guard(state, action).ok()?;

        let mut next = state.clone();
        next.record(action);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Timers {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        let mut kinds =
            ["Order", "TakeOver", "Apply", "StepDown", "Tick", "Hear", "Propose", "Defer"].map(Kind).to_vec();
        if self.has_queries {
            kinds.push(Kind("Query"));
        }
        kinds
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(match action {
            Action::Order(..) => "Order",
            Action::TakeOver(..) => "TakeOver",
            Action::Apply(..) => "Apply",
            Action::StepDown(_) => "StepDown",
            Action::Tick(_) => "Tick",
            Action::Hear(..) => "Hear",
            Action::Propose(..) => "Propose",
            Action::Defer(_) => "Defer",
            Action::Query(..) => "Query",
        })
    }

    fn refusal(&self, state: &State, action: &Action) -> Option<String> {
        self.guard(state, *action).err().map(str::to_owned)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors()
    }

    fn picture(&self, before: &State, action: &Action, _: &State) -> Diagram {
        diagram::picture(before, *action, self.kind(action))
    }
}
