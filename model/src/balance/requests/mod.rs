//! The tries of a request: another host if one has failed, and an end to it.
//!
//! # The algorithm
//!
//! A balancer sends a client's request to a host. If that fails, it may send the request to another one. Two things speak
//! against it. The first host may have executed the request, and some requests must not be executed twice. And when a
//! whole service fails, retries are all that is needed to keep it down. So the requests share a budget: each earns a part
//! of a retry, and a retry costs a whole one.
//!
//! | what happens | action |
//! |---|---|
//! | a client asks | `Begin` |
//! | the request goes to a host, for the first time or again | `Try` |
//! | the host answers, fails, is not reached, or takes too long | `End` |
//! | the client gets the answer, or the last failure | `Reply` |
//! | the time for all tries is over | `Expire` |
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
//! `checks/src/balance/refine/requests.rs` maps its steps to actions.
//!
//! # What is claimed
//!
//! | property | function | source |
//! |---|---|---|
//! | RB-S10 elsewhere, within the budget | [`property::retries_are_bounded`] | Envoy, finagle |
//! | executed once | [`property::executed_once`] | RFC 9110 |
//! | nothing left behind | [`property::nothing_is_left`] | linkerd2-proxy#4537 |
//! | not given up too early | [`property::not_given_up`] | |
//! | every client gets an answer | [`property::all_go_on`] | |
//! | RB-R4 | [`property`] | |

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
use state::{Fate, Host, Request, State};
use stateright::{Model, Property};

/// Some requests that share a budget of retries.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Requests {
    /// The number of requests.
    pub requests: u8,
    /// The number of hosts.
    pub hosts: u8,
    /// The most tries of one request, the first included.
    pub tries: u8,
    /// The retries that are there at the start, and the most that are kept; 0: none at the start, and one is kept.
    pub burst: u8,
    /// The part of a retry that each request earns, in percent.
    pub percent: u8,
    /// The rule that is broken on purpose, if any.
    pub planted: Option<Defect>,
}

impl Requests {
    /// Requests with two tries each, one retry for all of them, and half of another for each.
    pub fn new(requests: u8, hosts: u8) -> Self {
        Requests { requests, hosts, tries: 2, burst: 1, percent: 50, planted: None }
    }
}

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
        vec![State { requests, left: u16::from(self.burst) * 100 }]
    }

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
