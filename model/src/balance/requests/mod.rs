//! Retries: sending a failed request to another host, within limits.
//!
//! # The algorithm
//!
//! A balancer sends a client's request to a host. If that fails, it may retry on another host. This has two
//! risks. The first host may have executed the request, and some requests must not be executed twice. And
//! when a whole service fails, the extra load of retries can keep it down. So all requests share a retry
//! budget: each request adds a fraction of a retry, and each retry costs a whole one. An attempt that did
//! not reach its host added no load, so it counts towards neither the budget nor the limit on attempts.
//!
//! | what happens | action |
//! |---|---|
//! | a client's request arrives | `Begin` |
//! | the request goes to a host, for the first time or again | `Try` |
//! | the host answers, fails, is not reached, or takes too long | `End` |
//! | the client gets the answer, or the last failure | `Reply` |
//! | the overall deadline passes | `Expire` |
//! | the client goes away | `Leave` |
//!
//! Which host is picked is the subject of the model [`choose`](super::choose). Here it may be any.
//!
//! Sources: Envoy's documentation of retries and of host predicates; finagle's documentation of retry budgets; RFC 9110,
//! section 9.2.2.
//!
//! # What refines it
//!
//! `quorate_core::balance::requests`, with hosts that answer late, twice or never.
//! `checks/balance/src/requests/refine.rs` maps its steps to actions.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | RB-S10 bounded retries | [`property::retries_are_bounded`] | Envoy, finagle |
//! | `executed-once`: no unsafe retry | [`property::executed_once`] | RFC 9110 |
//! | `nothing-left`: no attempt outlives its client | [`property::nothing_is_left`] | linkerd2-proxy#4537 |
//! | `not-given-up`: no failure while a retry is allowed | [`property::not_given_up`] | |
//! | `answered`: every client gets a reply | [`property::all_go_on`] | |
//! | RB-R4 | [`property`] | |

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
use state::{Fate, Host, RETRY_COST, Request, State};
use stateright::{Model, Property};

/// Requests that share a retry budget.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Requests {
    /// The number of requests.
    pub requests: u8,
    /// The number of hosts.
    pub hosts: u8,
    /// The maximum number of attempts per request that reach a host, including the first.
    pub tries: u8,
    /// The initial retry budget, in whole retries, which is also the budget's cap. If this is 0, the budget
    /// starts empty and is capped at one retry.
    pub burst: u8,
    /// The fraction of a retry that each request adds to the budget, in percent.
    pub percent: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Requests {
    /// Two attempts per request, an initial budget of one retry, and half a retry added per request.
    pub fn new(requests: u8, hosts: u8) -> Self {
        Requests { requests, hosts, tries: 2, burst: 1, percent: 50, planted: None }
    }
}

/// The name by which reports and diagrams group this action.
fn kind(action: &Action) -> Kind {
    Kind(match action {
        Action::Begin { .. } => "Begin",
        Action::Try { .. } => "Try",
        Action::End { .. } => "End",
        Action::Reply { .. } => "Reply",
        Action::Expire { .. } => "Expire",
        Action::Leave { .. } => "Leave",
    })
}

impl Model for Requests {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let requests = vec![Request::default(); usize::from(self.requests)];
        vec![State { requests, left: u16::from(self.burst) * RETRY_COST }]
    }

    /// Lists every action of every request. `apply` refuses those that are not enabled.
    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        let fates = [Fate::Answered, Fate::Unreached, Fate::Broken, Fate::Late];
        for request in 0..self.requests {
            actions.extend([false, true].map(|is_safe| Action::Begin { request, is_safe }));
            actions.extend((0..self.hosts).map(|host| Action::Try { request, host: Host(host) }));
            actions.extend(fates.map(|fate| Action::End { request, fate }));
            actions.extend([
                Action::Reply { request },
                Action::Expire { request },
                Action::Leave { request },
            ]);
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Requests {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Begin", "Try", "End", "Reply", "Expire", "Leave"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        kind(action)
    }

    fn difference(&self, expected: &State, found: &State) -> Option<String> {
        mismatch::difference(expected, found)
    }

    fn refusal(&self, state: &State, action: &Action) -> Option<String> {
        mismatch::refusal(state, action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self, claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, _: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(action, after)
    }
}
