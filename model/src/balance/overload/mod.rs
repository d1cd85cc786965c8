//! Equal hosts with a capacity: the limits of the balancer's safeguards.
//!
//! # The algorithm
//!
//! Each host has one worker. A request that finds it busy is shed with 503, or waits, and so does a probe. A request
//! for the bad URL gets 500 on every host. No host has a fault, so every ejection is a mistake.
//!
//! An attempt may go to any host that is up. A host may be ejected after five *strikes* without an answer between
//! them. A failure is a strike only if an attempt that began after the host's last strike has succeeded. So bad
//! requests among good ones can eject a host, and that mistake must be cheap: the next tick ends it.
//!
//! A read that was shed may be retried. One whose host lets a probe time out may get one copy. Both use the budget.
//!
//! Sources: Envoy's documentation of outlier detection; Dean and Barroso, *The Tail at Scale* (2013); Bronson et al.,
//! *Metastable Failures in Distributed Systems* (HotOS'21).
//!
//! # What refines it
//!
//! `quorate_core::balance::Dispatcher` with the defaults of the tower layer, through
//! `checks/balance/src/refine/overload.rs`. The model leaves out costs, which only choose among the hosts that it allows.
//!
//! # Properties
//!
//! | property | statement |
//! |---|---|
//! | RB-S47 | equal hosts are ejected only after five bad requests with good ones between them |
//! | RB-S48 | work is never multiplied beyond the budget |
//! | RB-S49 | all capacity returns when an overload ends |
//! | RB-S54 | an ejected outlier returns at the next tick |

pub mod action;
pub mod planted;
mod property;
pub mod scopes;
pub mod state;
mod step;

use action::{Action, Input};
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use scopes::Traffic;
use state::{Host, Request, State};
use stateright::{Model, Property};

/// A balancer with two or three equal hosts, and the bounds of a search.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct Overload {
    /// The hosts and the requests.
    pub traffic: Traffic,
    /// The maximum number of steps in one run.
    pub longest: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Overload {
    /// The retries and copies of one run.
    pub const BUDGET: u8 = 1;

    /// A model with these fields.
    pub fn new(traffic: Traffic, longest: u8, planted: Option<Defect>) -> Overload {
        Overload { traffic, longest, planted }
    }

    /// What clients, hosts and checks may do next.
    pub fn inputs(&self, state: &State) -> Vec<Input> {
        if state.steps == self.longest {
            return Vec::new();
        }

        let mut inputs: Vec<_> = self.traffic.requests().iter().copied().map(Input::Send).collect();
        if self.traffic == Traffic::Alternating {
            inputs.retain(|input| (*input == Input::Send(Request::Bad)) != state.was_last_bad);
            inputs.extend(state.ejected().map(|_| Input::Tick));
        }
        if !state.running.is_empty() {
            inputs.push(Input::Finish);
        }
        if self.traffic == Traffic::SlowReads {
            inputs.extend((0..state.hosts.len()).filter(|id| state.is_busy(*id)).map(Input::Probe));
        }
        inputs
    }
}

impl Model for Overload {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { hosts: vec![Host::default(); self.traffic.hosts()], ..State::default() }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for input in self.inputs(state) {
            actions.extend(self.reactions(state, input));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let is_enabled = self.inputs(state).contains(&action.input)
            && self.reactions(state, action.input).contains(&action);
        is_enabled.then(|| self.apply(state, &action))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

/// The only lane of the diagram.
const LANE: &str = "balancer";

impl Spec for Overload {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        let kinds: &[_] = match self.traffic {
            Traffic::BadUrl => &["Send"],
            Traffic::Alternating => &["Send", "Tick"],
            Traffic::ShedWrites | Traffic::ShedReads => &["Send", "Finish"],
            Traffic::SlowReads => &["Send", "Finish", "Probe"],
        };
        kinds.iter().copied().map(Kind).collect()
    }

    fn kind(&self, action: &Action) -> Kind {
        action.input.kind()
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self.traffic, claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        vec![Actor { id: LANE.to_owned(), name: LANE.to_owned(), role: LANE.to_owned() }]
    }

    fn picture(&self, _: &State, action: &Action, _: &State) -> Diagram {
        Diagram {
            actor: Some(LANE.to_owned()),
            kind: self.kind(action).to_string(),
            label: action.describe(),
            ..Diagram::default()
        }
    }
}
