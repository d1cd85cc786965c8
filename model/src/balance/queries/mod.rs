//! The model of blocking queries. Replicas of the registry apply one log, and watchers wait at a replica for
//! the next change to a list of instances.
//!
//! # The algorithm
//!
//! Each list has an index, which identifies the log entry that last changed it. A watcher sends a replica the
//! index that it has. The replica answers if its own index is greater, and otherwise lets the query wait. An
//! entry wakes the watchers of the lists that it changes. A snapshot wakes all watchers, because it does not
//! say what has changed.
//!
//! | what happens | action |
//! |---|---|
//! | the log gets an entry | `Append` |
//! | a replica applies its next entry, or installs a snapshot | `Apply`, `Install` |
//! | a watcher sends a query to a replica | `Ask` |
//! | the replica evaluates a new or woken query, and answers it or lets it wait | `Look` |
//! | the watcher receives the answer | `Hear` |
//! | its connection is cut, or its query times out | `Leave` |
//!
//! A result is modelled by its index only. The model [`super::catalog`] has the contents of lists, and
//! claims that an index grows when its list changes. Staleness bounds only delay `Look`, so they are
//! checked on the production code only.
//!
//! Source: Consul's documentation of blocking queries.
//!
//! # What refines it
//!
//! The agent of `quorate_core::node`, with an instance of the model for each watch: see `checks/node/src/agent/refine/watchers.rs`.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | RB-S17 no index decreases | [`property::indices_grow`], [`property::answers_are_newer`] | consul#5358 |
//! | RB-L3 convergence | [`property::indices_follow_the_log`], [`property::replicas_converge`] | consul#3890 |
//! | RB-L5 no lost wake-up | [`property::watchers_have_the_last_answer`] | Consul's documentation; shuttle#167 |
//!
//! [`super::liveness::convergence`] checks RB-L3 and RB-L5 in endless runs.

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
use state::{Call, Index, LISTS, Replica, State, Watcher};
use stateright::{Model, Property};

/// Replicas and watchers, with the bounds of a search.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Queries {
    /// The number of replicas.
    pub replicas: u8,
    /// The number of watchers.
    pub watchers: u8,
    /// The number of lists that are watched, at most [`LISTS`]. They are assigned to the watchers
    /// round-robin.
    pub lists: u8,
    /// The maximum number of log entries in one run.
    pub longest: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Queries {
    /// Two replicas, and watchers of one list.
    pub fn new(watchers: u8, longest: u8) -> Self {
        Queries { replicas: 2, watchers, lists: 1, longest, planted: None }
    }

    /// The list that `watcher` watches.
    pub fn list(&self, watcher: u8) -> usize {
        (watcher % self.lists).into()
    }
}

impl Model for Queries {
    type State = State;
    type Action = Action;

    /// The initial states, in which each watcher has sent its first query to one of the replicas.
    fn init_states(&self) -> Vec<State> {
        let begin = |replica| State {
            log: Vec::new(),
            replicas: vec![Replica { applied: 0, indices: [Index::FIRST; LISTS] }; self.replicas.into()],
            watchers: vec![Watcher { known: Index(0), call: Call::Asking(replica) }; self.watchers.into()],
        };
        (0..self.replicas).map(begin).collect()
    }

    /// Lists the actions within the search bounds. `apply` refuses those that are not enabled.
    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let length = state.log.len() as u8;
        if length < self.longest {
            // An entry may change any subset of the lists. Bit `i` of `subset` stands for list `i`.
            for subset in 0..(1_u8 << self.lists) {
                let changes = std::array::from_fn(|list| subset & (1 << list) != 0);
                actions.push(Action::Append { changes });
            }
        }

        for replica in 0..self.replicas {
            actions.push(Action::Apply { replica });
            actions.extend((1..=length).map(|length| Action::Install { replica, length }));
        }

        for watcher in 0..self.watchers {
            actions.extend((0..self.replicas).map(|replica| Action::Ask { watcher, replica }));
            actions.extend([Action::Look { watcher }, Action::Hear { watcher }, Action::Leave { watcher }]);
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Queries {
    fn is_guarded(&self) -> bool {
        true
    }

    /// Marks the actions that liveness claims must not rely on: a snapshot, or a watcher that gives up and
    /// queries again.
    fn is_fault(&self, action: &Action) -> bool {
        matches!(action, Action::Install { .. } | Action::Leave { .. })
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Append", "Apply", "Install", "Ask", "Look", "Hear", "Leave"].map(Kind).into()
    }

    /// The name by which reports and diagrams group this action.
    fn kind(&self, action: &Action) -> Kind {
        Kind(match action {
            Action::Append { .. } => "Append",
            Action::Apply { .. } => "Apply",
            Action::Install { .. } => "Install",
            Action::Ask { .. } => "Ask",
            Action::Look { .. } => "Look",
            Action::Hear { .. } => "Hear",
            Action::Leave { .. } => "Leave",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(self, before, action, after)
    }
}
