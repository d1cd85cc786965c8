//! The registry of a service: which instances there are, and which of them pass.
//!
//! # The algorithm
//!
//! All requests go through one log, so there is an order. What was sent earlier may still come later, and more than once. So each
//! request says what its sender knew, and has no effect if that is out of date.
//!
//! | what happens | action |
//! |---|---|
//! | an owner registers an instance or describes it anew, and says which index it has seen | `Register` |
//! | an owner removes an instance; or a check removes one registration of it | `Deregister` |
//! | a health check reports a result, with its number, for one registration | `Report` |
//! | an operator takes an instance out of service, or puts it back | `Maintain` |
//!
//! Clients read lists, and each list has an index. To wait for a change means to wait for a greater index.
//!
//! Sources: Consul's documentation of services and blocking queries; consul#3890, consul#5358 and consul#7939.
//!
//! # What refines it
//!
//! `quorate_core::balance::registry::Registry`, in every sequence of requests of this scope.
//! `checks/src/balance/refine/registry.rs` maps its steps to actions.
//!
//! # What is claimed
//!
//! | property | function | source |
//! |---|---|---|
//! | RB-S13 nothing unchecked passes | [`property::nothing_unchecked_passes`] | Consul, *Define health checks* |
//! | RB-S13 registering twice changes nothing | [`property::twice_is_once`] | |
//! | RB-S14 a late result has no effect | [`property::late_results_are_void`] | |
//! | RB-S16 no resurrection | [`property::nothing_comes_back`] | |
//! | RB-S17 indices never go back | [`property::indices_never_go_back`] | Consul, *Blocking queries* |
//! | RB-S17 an index grows when its list changes | [`property::an_index_is_that_of_the_last_change`] | Consul, *Blocking queries* |
//! | RB-R6 a resurrection is refused | [`property::resurrection_refused`] | |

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
use state::{Index, LISTS, Number, State};
use stateright::{Model, Property};

/// One service with its bounds. They bound what a search tries; [`Registry::apply`] knows none of them.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Registry {
    /// The number of instances.
    pub instances: u8,
    /// The most requests in one run.
    pub longest: u64,
    /// The rule that is broken on purpose, if any.
    pub planted: Option<Defect>,
}

impl Registry {
    /// A registry of `instances`, in runs of up to `longest` requests.
    pub fn new(instances: u8, longest: u64) -> Self {
        Registry { instances, longest, planted: None }
    }

    /// The requests that a search tries in `state`: each may have been sent at any moment before.
    pub fn requests(&self, state: &State) -> Vec<Action> {
        let mut requests = Vec::new();
        let past = || (1..=state.now.0).map(Index);
        for instance in 0..self.instances {
            for is_tagged in [false, true] {
                requests.extend(past().map(|seen| Action::Register { instance, is_tagged, seen }));
            }
            let registrations = past().map(Some).chain([None]);
            requests.extend(registrations.map(|registration| Action::Deregister { instance, registration }));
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

    fn init_states(&self) -> Vec<State> {
        let instances = usize::from(self.instances);
        let (records, removed) = (vec![None; instances], vec![Index(0); instances]);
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
        Action::Register { .. } => "Register",
        Action::Deregister { .. } => "Deregister",
        Action::Report { .. } => "Report",
        Action::Maintain { .. } => "Maintain",
    })
}
