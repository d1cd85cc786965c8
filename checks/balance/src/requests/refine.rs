//! The refinement mapping from the production retry logic to the model `requests`.

use super::{
    history::{AttemptRecord, Client, History, RequestRecord},
    machine::{Party, Seen},
    scopes,
};
use quorate::{
    refine::{OnWorld, Refinement, Refines, Walk},
    world::{Observation, Scope},
};
use quorate_core::balance::{
    HostId, Outcome,
    requests::{ClientInput, Failure, Repeat, Reply, Stop},
};
use quorate_machine::NodeId;
use quorate_model::balance::requests::{
    Requests,
    action::Action,
    state::{self as model, Attempt, Fate, Host, Request, State},
};

/// Requests in a proxy, with the claim that they refine the model.
pub type Refining = Refinement<OnWorld<RefinesRequests>>;

/// The refinement mapping from the proxy to the model `requests` with these bounds.
#[derive(Clone, Debug)]
pub struct RefinesRequests(Requests);

/// The claim that the requests of `scope` refine the model.
#[inline]
pub fn refining(scope: Scope<Party, History>) -> Refining {
    let setup = scope.config;
    let specification = Requests {
        tries: setup.bounds.tries,
        burst: setup.retries.burst as u8,
        percent: setup.retries.percent as u8,
        ..Requests::new(setup.requests, setup.hosts)
    };
    Refinement::new(scopes::model(scope), OnWorld(RefinesRequests(specification)))
}

impl Refines for RefinesRequests {
    type Machine = Party;
    type Ghost = History;
    type Abstract = Requests;

    fn specification(&self) -> &Requests {
        &self.0
    }

    fn abstraction(&self, _: &[&()], past: &History) -> State {
        let all = 0..self.0.requests;
        let requests = all.map(|request| past.requests.get(&request).map_or_else(Request::default, asked));
        let left = past.left.map_or(u16::from(self.0.burst) * 100, |left| left as u16);
        State { requests: requests.collect(), left }
    }

    fn witness(&self, _: NodeId, seen: &Observation<Party>, past: &History, walk: &mut Walk<'_, Requests>) {
        let action = match seen {
            Observation::Requested { request: (request, ClientInput::Begin(repeat)), .. } => {
                Action::Begin { request: *request, is_safe: *repeat == Repeat::Safe }
            }
            Observation::Requested { request: (request, ClientInput::Leave), .. } => {
                Action::Leave { request: *request }
            }
            Observation::Published(Seen::Sent { request, to, .. }) => {
                Action::Try { request: *request, host: host(to.host) }
            }
            // The model's `Leave` action already includes the end of the abandoned attempt.
            Observation::Published(Seen::Over { outcome: Outcome::Abandoned, .. }) => return,
            Observation::Published(Seen::Over { request, number, outcome }) => {
                let tries = past.requests.get(request).map_or(&[][..], |asked| &asked.tries);
                let tried = tries.iter().find(|tried| tried.to.number == *number);
                let ended = tried.map(|tried| fate(&AttemptRecord { outcome: Some(*outcome), ..*tried }));
                Action::End { request: *request, fate: ended.unwrap_or(Fate::Running) }
            }
            Observation::Replied { response: (request, Reply::Failed { why: Stop::Time, .. }), .. } => {
                Action::Expire { request: *request }
            }
            Observation::Replied { response: (request, _), .. } => Action::Reply { request: *request },
            // A host's answer or failure becomes a step of the model only when the proxy ends the attempt.
            Observation::Published(Seen::Host { .. })
            | Observation::Sent { .. }
            | Observation::Durable(())
            | Observation::DiskLost(())
            | Observation::Crashed
            | Observation::Restarted => return,
        };
        walk.take(action);
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }
}

fn asked(asked: &RequestRecord) -> Request {
    let client = match asked.client {
        Client::Waits => model::Client::Waiting,
        Client::Has(Reply::Served(_)) => model::Client::Served,
        Client::Has(Reply::Failed { .. }) => model::Client::Failed,
        Client::Gone => model::Client::Gone,
    };
    let tries = asked.tries.iter().map(|tried| Attempt { host: host(tried.to.host), fate: fate(tried) });
    Request { client, is_safe: asked.repeat == Repeat::Safe, tries: tries.collect() }
}

/// Converts an attempt's outcome to the model's `Fate`. An outcome that contradicts the host's result maps to
/// `Running`, so that the refinement check fails.
fn fate(tried: &AttemptRecord) -> Fate {
    match (tried.outcome, tried.said) {
        (Some(Outcome::Answered), Some(None)) => Fate::Answered,
        (Some(Outcome::Failed), Some(Some(Failure::Unreached))) => Fate::Unreached,
        (Some(Outcome::Failed), Some(Some(_))) => Fate::Broken,
        (Some(Outcome::Late), _) => Fate::Late,
        (Some(Outcome::Abandoned), _) => Fate::Abandoned,
        _ => Fate::Running,
    }
}

fn host(host: HostId) -> Host {
    Host(host.0 as u8)
}
