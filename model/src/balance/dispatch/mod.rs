//! Dispatching requests to hosts that are sick but alive: health, blame and repetition.
//!
//! # The algorithm
//!
//! A host is *healthy* if its checks pass: those of the registry, and the balancer's own probes. A host about which
//! nothing is known is a *reserve*, and counts as healthy while none passes. First attempts go to the hosts that are
//! *up*: healthy and not ejected. There is no panic mode.
//!
//! Any attempt may have any outcome. So the runs include hosts that answer errors and recover, requests that fail on
//! every host, and clients that leave. Only a host's own failures count against it, and enough of them in a row eject
//! it while another host answers. One host may be ejected at a time, so picks pass a second one over. An ejection ends
//! if no host in use answers, or if a check recovers. A host that answers is a reserve even if its probes time out.
//!
//! A read is retried after any failure, and is due for a copy if its host is hung. A write is retried only if no
//! earlier attempt may be running. The model assumes that a host which closes a connection has stopped its request.
//!
//! Sources: Envoy's documentation of outlier detection; RFC 9110, section 9.2.2; RFC 9113, section 8.7.
//!
//! # What refines it
//!
//! `quorate_core::balance::Dispatcher` with `Retry`, through `checks/balance/src/refine/dispatch.rs`. Other models have
//! the expiry of ejections (`choose`), the retry budget (`requests`) and the thresholds of a check (`health`). The model
//! `overload` has copies, and the ejection of outliers, which replaces the count of failures by default.
//!
//! # Properties
//!
//! | property | statement |
//! |---|---|
//! | RB-S41 | no first attempt goes to a host whose check has failed, while a passing host is up |
//! | RB-S42-fault, -everywhere | nobody is blamed for a client's or the proxy's own fault, or for errors that every host gives |
//! | RB-S43 | a host whose check recovers returns |
//! | RB-S44 | a write that may be running is not sent again |
//! | RB-S45 | an earlier ejection does not keep a failing host in use |
//! | RB-S46 | a request is refused only if the check of every host fails |
//! | RB-S53 | while no host passes, timeouts of probes keep none out that answers a request |

pub mod action;
pub mod planted;
mod property;
pub mod scopes;
pub mod state;
mod step;

use action::{Action, Input};
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use scopes::Focus;
use state::{Host, Listing, Outcome, Probe, State};
use stateright::{Model, Property};

/// A balancer with two or three hosts, and the bounds of a search.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct Dispatch {
    /// The hosts and the inputs.
    pub focus: Focus,
    /// The maximum number of steps in one run.
    pub longest: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Dispatch {
    /// A model with these fields.
    pub fn new(focus: Focus, longest: u8, planted: Option<Defect>) -> Dispatch {
        Dispatch { focus, longest, planted }
    }

    /// What clients, hosts and checks may do next.
    pub fn inputs(&self, state: &State) -> Vec<Input> {
        let focus = self.focus;
        let mut inputs = Vec::new();
        if state.steps == self.longest {
            return inputs;
        }

        if state.running.len() < focus.concurrency() {
            inputs.extend(focus.methods().iter().copied().map(Input::Send));
        }
        for (index, request) in state.running.iter().enumerate() {
            inputs.extend(focus.outcomes().iter().map(|outcome| Input::End(index, *outcome)));
            if request.is_recalled {
                inputs.push(Input::End(index, Outcome::TimedOut));
            }
        }

        for (id, host) in state.hosts.iter().enumerate() {
            for listing in [Listing::Passing, Listing::AgentGone, Listing::Failing] {
                if focus.has_registry() && listing != host.listing {
                    inputs.push(Input::List(id, listing));
                }
            }
            if focus == Focus::Probes {
                inputs.extend(
                    [Probe::Passing, Probe::Failing, Probe::Hung].map(|probe| Input::Probe(id, probe)),
                );
            }
        }

        if focus == Focus::Errors && state.hosts.iter().any(|host| host.is_passed_over) {
            inputs.push(Input::Tick);
        }
        inputs
    }
}

impl Model for Dispatch {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let probe = (self.focus == Focus::Probes).then_some(Probe::Pending);
        let host = Host { probe, is_healthy: true, ..Host::default() };
        vec![State { hosts: vec![host; self.focus.hosts()], running: Vec::new(), steps: 0 }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for input in self.inputs(state) {
            actions.extend(self.choices(state, input).into_iter().map(|host| Action::new(input, host)));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let is_enabled = self.inputs(state).contains(&action.input)
            && self.choices(state, action.input).contains(&action.host);
        is_enabled.then(|| self.apply(state, action))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

/// The only lane of the diagram.
const LANE: &str = "balancer";

impl Spec for Dispatch {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        let others: &[_] = match self.focus {
            Focus::Registry => &["List"],
            Focus::Probes => &["List", "Probe"],
            Focus::Errors => &["Tick"],
            Focus::Faults => &[],
        };
        ["Send", "End"].iter().chain(others).copied().map(Kind).collect()
    }

    fn kind(&self, action: &Action) -> Kind {
        action.input.kind()
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self.focus, claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        vec![Actor { id: LANE.to_owned(), name: LANE.to_owned(), role: LANE.to_owned() }]
    }

    fn picture(&self, before: &State, action: &Action, _: &State) -> Diagram {
        Diagram {
            actor: Some(LANE.to_owned()),
            kind: self.kind(action).to_string(),
            label: action.describe(before),
            ..Diagram::default()
        }
    }
}
