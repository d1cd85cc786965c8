//! The refinement mapping from the production balancer to the model `choose`.
//!
//! `abstraction` maps the balancer's snapshots, counters and requests to a state of the model, and `witness` names the
//! model's actions for each step. Those actions must be enabled, and must lead to the mapped state.
//!
//! The tutorial's trait, `Describes`, maps a `Machine` that exchanges messages. The balancer is shared memory instead,
//! whose steps `system.rs` interleaves. So this mapping implements `Mapping`, which relates any two models.
//! `picker.rs` maps whole calls of the `Picker`, with the same abstraction.

use super::{
    decision::CHANCE,
    planted,
    system::{self, Event, Request, System, considered},
};
use quorate::{
    engine::fingerprint,
    refine::{Mapping, Refinement, Walk},
};
use quorate_core::balance::{Config, Ejection, HostId, Outcome, Policy, Snapshot};
use quorate_model::balance::choose::{
    self, Choose,
    action::Action,
    state::{Candidate, Host, HostStatus, State},
};

/// The production balancer, with the claim that it refines the model `choose`.
pub type Refining = Refinement<RefinesChoose>;

/// The mapping from the production balancer to the model `choose`.
#[derive(Clone, Debug)]
pub struct RefinesChoose(Choose);

impl Mapping for RefinesChoose {
    type Concrete = System;
    type Abstract = Choose;

    fn specification(&self) -> &Choose {
        &self.0
    }

    fn abstraction(&self, _: &System, state: &system::State) -> State {
        abstraction(&self.0, state)
    }

    fn view(&self, _: &System, state: &system::State) -> u128 {
        fingerprint(state)
    }

    fn witness(
        &self,
        _: &System,
        before: &system::State,
        event: &Event,
        _: &system::State,
        walk: &mut Walk<'_, Choose>,
    ) {
        walk.take(match *event {
            Event::Look { request, is_behind, random } => {
                let members = if is_behind { &before.previous } else { &before.newest };
                let hosts = considered(&Snapshot::of(members, |_| ()), random, host);
                Action::Look { request, is_behind, hosts }
            }
            Event::Read(request) => Action::Read { request },
            Event::Decide(request) => Action::Decide { request },
            Event::Count(request) => Action::Count { request },
            Event::End(request, outcome) => end(request, outcome),
            Event::Health(id) => Action::Health { host: host(id) },
            Event::Drain(id) => Action::Drain { host: host(id) },
            Event::Tick => Action::Tick,
            Event::Announce => Action::Announce,
        });
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }

    fn function(&self, system: &System, event: &Event) -> Option<(&'static str, &'static str)> {
        const LOAD: &str = "impl/core/src/balance/choose/load.rs";

        match (*event, system.planted) {
            // These defects leave the call out.
            (Event::Count(_) | Event::End(..), Some(planted::Defect::B13)) => None,
            (Event::End(_, Outcome::Cancelled), Some(planted::Defect::B11)) => None,

            (Event::Look { .. }, _) => Some(("impl/core/src/balance/snapshot.rs", "pub fn of(")),
            (Event::Read(_) | Event::Decide(_), _) => {
                Some(("impl/core/src/balance/policy.rs", "pub fn decide<"))
            }
            (Event::Count(_), _) => Some((LOAD, "pub fn begin(")),
            (Event::End(..), _) => Some((LOAD, "pub fn end(")),
            (Event::Health(_) | Event::Drain(_) | Event::Tick, _) => {
                Some(("impl/core/src/balance/step.rs", "pub fn apply("))
            }
            (Event::Announce, _) => None,
        }
    }
}

/// The state of the model that the snapshots, counters and requests stand for.
pub(super) fn abstraction(model: &Choose, state: &system::State) -> State {
    let standings = |members: &quorate_core::balance::Members| {
        let standing = |member: &quorate_core::balance::Member| HostStatus {
            is_healthy: member.is_healthy,
            is_draining: member.is_draining,
            ejected: member.ejected as u8,
            warmth: member.warmth as u8,
        };
        members.iter().map(|(_, member)| standing(member)).collect()
    };
    State {
        newest: standings(&state.newest),
        previous: standings(&state.previous),
        is_announced: state.is_announced,
        in_flight: state.counters.iter().map(|(in_flight, _)| *in_flight as i8).collect(),
        failures: state
            .counters
            .iter()
            .map(|(_, failures)| (*failures).min(model.failures.into()) as u8)
            .collect(),
        requests: state.requests.iter().map(request).collect(),
        changes: state.changes,
        ticks: state.ticks,
    }
}

/// The claim that the production code refines this model.
pub fn refining(model: Choose, planted: Option<planted::Defect>) -> Refining {
    let policy = match model.policy {
        choose::Policy::Random => Policy::Random,
        choose::Policy::TwoChoices => Policy::TwoChoices,
        choose::Policy::LeastRequests => Policy::LeastRequests,
    };
    refining_with(policy, model, planted)
}

/// Like [`refining`], for code with this policy.
pub(crate) fn refining_with(policy: Policy, model: Choose, planted: Option<planted::Defect>) -> Refining {
    let ejection = Ejection {
        failures: model.failures.into(),
        ticks: Choose::EJECTION.into(),
        percent: model.ejected.into(),
    };
    let config = Config {
        policy,
        panic_threshold: model.threshold.into(),
        panic: match model.panic {
            choose::Panic::Spread => quorate_core::balance::Panic::Spread,
            choose::Panic::Refuse => quorate_core::balance::Panic::Refuse,
        },
        slow_start: model.slow_start.into(),
        ejection: (model.failures > 0).then_some(ejection),
        ..Config::default()
    };
    let weights = model.weights.iter().map(|weight| u32::from(*weight)).collect();
    let Choose { requests, changes, ticks, .. } = model;
    Refinement::new(System { config, weights, requests, changes, ticks, planted }, RefinesChoose(model))
}

/// The model's action for a request that ends with this outcome.
pub(super) fn end(request: u8, outcome: Outcome) -> Action {
    match outcome {
        Outcome::Answered => Action::Finish { request },
        Outcome::Failed | Outcome::Late => Action::Fail { request },
        Outcome::Abandoned => Action::Abandon { request },
        Outcome::Cancelled => Action::Cancel { request },
    }
}

/// Converts a production host id to the model's host. Both are numbered from 0.
pub(super) fn host(id: HostId) -> Host {
    Host(id.0 as u8)
}

fn request(request: &Request) -> choose::state::Request {
    match request {
        Request::Waiting => choose::state::Request::Waiting,
        Request::Comparing { snapshot, random, costs } => {
            let weight = |id| snapshot.explain(id).map_or(0, |candidate| candidate.weight as u8);
            let mut loads = costs.iter().map(|cost| *cost as i8);
            let candidate = |id| Candidate { host: host(id), weight: weight(id), load: loads.next() };
            let mut candidates = considered(snapshot, *random, candidate);
            if random & CHANCE == CHANCE {
                candidates.truncate(1);
            }
            choose::state::Request::Comparing(candidates)
        }
        Request::Refused => choose::state::Request::Refused,
        Request::Chosen(id) => choose::state::Request::Chosen(host(*id)),
        Request::Running(id) => choose::state::Request::Running(host(*id)),
        Request::Over => choose::state::Request::Over,
        Request::Cancelled => choose::state::Request::Cancelled,
    }
}
