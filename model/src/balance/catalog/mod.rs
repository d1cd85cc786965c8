//! Consul's catalog: nodes, instances, checks, sessions and keys, with transactions and timers.
//!
//! # The algorithm
//!
//! Records form trees. An instance belongs to a node, and a check to a node or an instance. A session belongs to a node or a check, and
//! holds keys. A record ends with its parent, and a session also when its check becomes critical.
//!
//! Every action is a transaction on one log. The model has no clock: a timer is the index at which it was last started. Its expiry is an
//! operation that names that index, and may arrive at any time, also after a renewal.
//!
//! Sources: Consul's documentation of sessions, health checks, transactions and blocking queries.
//!
//! # What refines it
//!
//! `quorate_core::catalog::Catalog`, through `checks/balance/src/refine/catalog.rs`. Letter case, node ids, servers, probes and
//! the limit on tombstones are not modelled.
//!
//! # Properties
//!
//! | property | statement |
//! |---|---|
//! | RB-S31-parent | no record outlives its parent, and no session a failure of its check |
//! | RB-S32-open, -free, -delay | a key's holder is open; only a free key is acquired; a lost key has a lock-delay |
//! | RB-S33-running, -renewed, -late | the right timers run; a renewal restarts one; a late expiry has no effect |
//! | RB-S34-atomic | a refused transaction changes nothing |
//! | RB-S35-index | a query's index rises when its result changes |
//! | RB-R8 | a session loses its key through a critical check |

pub mod action;
mod display;
pub mod planted;
mod property;
pub mod scopes;
pub mod state;
mod step;

use action::{Action, Operation};
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec, words::list};
use state::{Query, State};
use stateright::{Model, Property};

/// A catalog with two of each thing, and the bounds of a search.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct Catalog {
    /// The maximum number of transactions in one run, after [`action::setup`].
    pub longest: u64,
    /// Whether a transaction may have two operations.
    pub has_pairs: bool,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Catalog {
    /// A model with these fields.
    pub fn new(longest: u64, has_pairs: bool, planted: Option<Defect>) -> Catalog {
        Catalog { longest, has_pairs, planted }
    }
}

impl Model for Catalog {
    type State = State;
    type Action = Action;

    /// The state after the setup transaction.
    fn init_states(&self) -> Vec<State> {
        // Indexes start at 1, because 0 stands for a missing key in a compare-and-set.
        let empty = State { now: 1, indexes: Query::ALL.map(|query| (query, 1)).into(), ..State::default() };
        let without_defect = Catalog { longest: 0, has_pairs: false, planted: None };
        vec![without_defect.apply(&empty, &action::setup())]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        // The setup has the index 2.
        if state.now < 2 + self.longest {
            actions.extend(action::offered(state, self.has_pairs));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        Some(self.apply(state, &action))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

/// The only lane of the diagram.
const LANE: &str = "catalog";

impl Spec for Catalog {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        Operation::KINDS.map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        action[0].kind()
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        vec![Actor { id: LANE.to_owned(), name: LANE.to_owned(), role: LANE.to_owned() }]
    }

    /// Labels a transaction with its operations. Several are numbered from 1, and refused ones are marked.
    fn picture(&self, _: &State, action: &Action, after: &State) -> Diagram {
        let describe = |(position, operation): (u32, &Operation)| {
            let number = if action.len() > 1 { format!("({}) ", position + 1) } else { String::new() };
            let outcome = if after.refused.contains(&position) { ": refused" } else { "" };
            format!("{number}{operation}{outcome}")
        };

        Diagram {
            actor: Some(LANE.to_owned()),
            kind: self.kind(action).to_string(),
            label: list((0..).zip(action).map(describe)),
            ..Diagram::default()
        }
    }
}
