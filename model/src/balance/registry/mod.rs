//! The service registry: which instances exist, and which of them pass their health checks.
//!
//! # The algorithm
//!
//! All requests go through one log, so they are totally ordered. But a request may be delayed or duplicated
//! on its way there. So each request says what its sender had seen, and has no effect if that is stale.
//!
//! | what happens | action |
//! |---|---|
//! | an owner registers or updates an instance, and says which index it has seen | `Register` |
//! | an owner removes an instance; or a check removes one registration of it | `Deregister` |
//! | a health check reports a result, with its number, for one registration | `Report` |
//! | an operator takes an instance out of service, or puts it back | `Maintain` |
//!
//! Clients read lists of instances, and each list has an index. A blocking query waits for a greater index.
//!
//! Sources: Consul's documentation of services and blocking queries; consul#3890, consul#5358 and consul#7939.
//!
//! # What refines it
//!
//! The superseded `quorate_core::balance::registry::Registry`, in every sequence of requests of this scope.
//! `checks/balance/src/legacy/registry/refine.rs` maps its steps to actions.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | RB-S13 no unchecked instance | [`property::nothing_unchecked_passes`] | Consul, *Define health checks* |
//! | RB-S13 registering twice changes nothing | [`property::twice_is_once`] | |
//! | RB-S14 a late result has no effect | [`property::late_results_are_void`] | |
//! | RB-S16 no resurrection | [`property::nothing_comes_back`] | |
//! | RB-S17 indices never decrease | [`property::indices_never_go_back`] | Consul, *Blocking queries* |
//! | RB-S17 an index grows when its list changes | [`property::an_index_is_that_of_the_last_change`] | Consul, *Blocking queries* |
//! | RB-R6 a resurrection is refused | [`property::resurrection_refused`] | |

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
use state::{Index, LISTS, Number, State};
use stateright::{Model, Property};

/// One service, with the bounds of a search. [`Registry::apply`] ignores the bounds.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Registry {
    /// The number of instances.
    pub instances: u8,
    /// The maximum number of requests in one run.
    pub longest: u64,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Registry {
    /// A registry with `instances` instances, in runs of up to `longest` requests.
    pub fn new(instances: u8, longest: u64) -> Self {
        Registry { instances, longest, planted: None }
    }

    /// The requests that a search tries in `state`. They include delayed requests, sent at any earlier point
    /// of the run.
    pub fn requests(&self, state: &State) -> Vec<Action> {
        let mut requests = Vec::new();
        let past = || (1..=state.now.0).map(Index);
        for instance in 0..self.instances {
            for is_tagged in [false, true] {
                requests.extend(past().map(|seen| Action::Register { instance, is_tagged, seen }));
            }

            let registrations = past().map(Some).chain([None]);
            requests.extend(registrations.map(|registration| Action::Deregister { instance, registration }));

            // Two sequence numbers suffice for reports that are repeated or out of order.
            for (number, is_passing) in [(1, false), (1, true), (2, false), (2, true)] {
                let number = Number(number);
                let report = |registration| Action::Report { instance, registration, number, is_passing };
                requests.extend(past().map(report));
            }

            requests.extend([false, true].map(|is_on| Action::Maintain { instance, is_on }));
        }
        requests
    }
}

impl Model for Registry {
    type State = State;
    type Action = Action;

    /// The only initial state: no instance is registered, and none has a tombstone. Indexes start at 1.
    fn init_states(&self) -> Vec<State> {
        let instances = usize::from(self.instances);
        let records = vec![None; instances];
        let removed = vec![Index(0); instances];
        vec![State { now: Index(1), records, removed, lists: [Index(1); LISTS.len()], reply: None }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if state.now.0 <= self.longest {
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

impl Spec for Registry {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Register", "Deregister", "Report", "Maintain"].map(Kind).to_vec()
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
        Action::Register { .. } => "Register",
        Action::Deregister { .. } => "Deregister",
        Action::Report { .. } => "Report",
        Action::Maintain { .. } => "Maintain",
    })
}
