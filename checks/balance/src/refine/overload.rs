//! The production `Dispatcher`, with the defaults of the tower layer, refines the model `overload`.
//!
//! The abstraction reads ejections, hangs and the hosts of all attempts from the code. A dispatcher cannot be cloned,
//! so each step replays the events.

use crate::PROTOCOL;
use quorate::{
    check::Search,
    engine::fingerprint,
    refine::{Mapping, Refinement, Walk},
    registry::Registry,
    trace::Form,
};
use quorate_core::balance::{
    Assignment, Condition, Config, Dispatcher, Ending, Host, HostId, PickRequest, Retries, Retry, Safety,
    health::{self, Status},
    requests,
};
use quorate_model::balance::overload::{
    Overload,
    action::{Action, Input},
    scopes::{self, Traffic},
    state::{Request, State},
};
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use serde::Serialize;
use stateright::Model;
use std::{
    hash::{Hash, Hasher},
    time::Duration,
};

/// The hosts are equally fast.
const LATENCY: Duration = Duration::from_millis(10);

/// Registers the refinement in each scope of the model.
#[inline]
pub(crate) fn register(registry: &mut Registry) {
    for (tier, scope) in scopes::tiered() {
        let refinement = refining(scope.model);
        let search = Search::new(PROTOCOL, "dispatcher", refinement, Form::serde().beside_specification())
            .scope(scope.name, scope.says)
            .bound("hosts", scope.model.traffic.hosts() as u64)
            .bound("steps", scope.model.longest);
        registry.add(search.kind("refinement").in_tier(tier));
    }
}

/// The refinement within the bounds of `model`.
#[inline]
pub(crate) fn refining(model: Overload) -> Refinement<RefinesOverload> {
    Refinement::new(System(model), RefinesOverload(model))
}

/// The production code, within the bounds of a model.
#[derive(Clone, Debug)]
pub(crate) struct System(Overload);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(crate) struct Event {
    input: Input,
    /// Selects the random number of a pick. There is one for each host.
    draw: usize,
}

/// A random number affects only the hosts that are picked, so runs with the same actions reach the same state.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Reached {
    observed: State,
    #[serde(skip)]
    actions: Vec<Action>,
    #[serde(skip)]
    events: Vec<Event>,
}

impl Reached {
    fn last_action(&self) -> &Action {
        self.actions.last().expect("a step has an action")
    }
}

impl PartialEq for Reached {
    fn eq(&self, other: &Reached) -> bool {
        self.actions == other.actions
    }
}

impl Eq for Reached {}

impl Hash for Reached {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.actions.hash(hasher);
    }
}

struct Run {
    traffic: Traffic,
    dispatcher: Dispatcher,
    running: Vec<(Assignment, Retry)>,
}

impl Run {
    fn new(traffic: Traffic) -> Run {
        let retries = Retries { burst: Overload::BUDGET.into(), percent: 0 };
        let config = Config { retries, ..Config::without_panic() };
        let mut dispatcher = Dispatcher::new(config).expect("the configuration is valid");
        let hosts: Vec<_> =
            (0..traffic.hosts() as u64).map(|id| (Host::new(id, 1), Condition::Passing)).collect();
        dispatcher.set_hosts(&hosts);

        if traffic == Traffic::SlowReads {
            dispatcher.set_check(Some(health::Config {
                failures: 1,
                successes: 1,
                ..health::Config::default()
            }));
            for (host, _) in hosts {
                dispatcher.report_probe(host.id, Some(Status::Passing));
            }
        }
        Run { traffic, dispatcher, running: Vec::new() }
    }

    /// Returns the hosts of the attempts that the event starts.
    fn perform(&mut self, Event { input, draw }: Event) -> Vec<usize> {
        // The low 32 bits select the first host of a comparison. These are the middles of the hosts' ranges.
        let random = ((2 * draw as u64 + 1) << 31) / self.traffic.hosts() as u64;
        let pick = |request| PickRequest { random, key: request as u64, now_ms: 0 };

        match input {
            Input::Send(request) => self.send(request, pick(request)),
            Input::Probe(host) => self.time_out(HostId(host as u64), pick(Request::Read)),
            Input::Finish => {
                for (attempt, _) in self.running.drain(..) {
                    self.dispatcher.report_timed(&attempt, Ending::Answered, LATENCY, 0);
                    if self.traffic == Traffic::SlowReads {
                        self.dispatcher.report_probe(attempt.host(), Some(Status::Passing));
                    }
                }
                Vec::new()
            }
            Input::Tick => {
                self.dispatcher.publisher().tick();
                Vec::new()
            }
            other => panic!("the mapping does not know {other:?}"),
        }
    }

    fn send(&mut self, request: Request, pick: PickRequest) -> Vec<usize> {
        let safety = if request == Request::Write { Safety::Write } else { Safety::Read };
        let mut retry = Retry::new(requests::Config::default(), safety);
        let mut hosts = Vec::new();

        while let Ok(attempt) = self.dispatcher.assign(pick, retry.failed(), |_| true) {
            hosts.push(attempt.host().0 as usize);
            let is_busy = self.running.iter().any(|(other, _)| other.host() == attempt.host());
            let ending = Ending::of_http_status(match request {
                Request::Quick => 200,
                Request::Bad => 500,
                _ if is_busy && self.traffic != Traffic::SlowReads => 503,
                _ => {
                    self.running.push((attempt, retry));
                    break;
                }
            });

            self.dispatcher.report_timed(&attempt, ending, LATENCY, 0);
            if retry.after(attempt.host(), ending).is_err() {
                break;
            }
        }
        hosts
    }

    fn time_out(&mut self, hung: HostId, pick: PickRequest) -> Vec<usize> {
        self.dispatcher.report_probe(hung, None);
        let mut copies = Vec::new();
        for (attempt, retry) in self.running.iter_mut().filter(|(attempt, _)| attempt.host() == hung) {
            let copy = self.dispatcher.assign_copy(pick, attempt, retry, |_| true);
            copies.extend(copy.map(|copy| (copy, retry.clone())));
        }

        let hosts = copies.iter().map(|(copy, _)| copy.host().0 as usize).collect();
        self.running.extend(copies);
        hosts
    }

    fn ejected(&mut self) -> Option<usize> {
        self.dispatcher.publisher().members().iter().position(|(_, member)| member.ejected > 0)
    }
}

impl Model for System {
    type State = Reached;
    type Action = Event;

    fn init_states(&self) -> Vec<Reached> {
        let start = |observed| Reached { observed, actions: Vec::new(), events: Vec::new() };
        self.0.init_states().into_iter().map(start).collect()
    }

    fn actions(&self, state: &Reached, events: &mut Vec<Event>) {
        for input in self.0.inputs(&state.observed) {
            // The bad URL always prefers the same host, which is the worst case.
            let has_choice = !matches!(input, Input::Finish | Input::Tick | Input::Send(Request::Bad));
            let draws = if has_choice { self.0.traffic.hosts() } else { 1 };
            events.extend((0..draws).map(|draw| Event { input, draw }));
        }
    }

    fn next_state(&self, state: &Reached, event: Event) -> Option<Reached> {
        let mut run = Run::new(self.0.traffic);
        for earlier in &state.events {
            run.perform(*earlier);
        }

        let attempts = run.perform(event);
        let ejected = run.ejected().filter(|host| !state.observed.hosts[*host].is_ejected);
        let action = Action::new(event.input, attempts, ejected);

        let mut observed = self.0.apply(&state.observed, &action);
        for (id, host) in (0..).map(HostId).zip(&mut observed.hosts) {
            host.is_hung = run.dispatcher.condition(id) == Some(Condition::Failing);
            host.is_ejected = run.ejected() == Some(id.0 as usize);
        }
        Some(Reached {
            observed,
            actions: [&state.actions[..], &[action]].concat(),
            events: [&state.events[..], &[event]].concat(),
        })
    }
}

impl Spec for System {
    fn runs_code(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        self.0.kinds()
    }

    fn kind(&self, event: &Event) -> Kind {
        event.input.kind()
    }

    fn claims(&self, _: &mut Claims<Self>) {}

    fn actors(&self, state: &Reached) -> Vec<Actor> {
        self.0.actors(&state.observed)
    }

    fn picture(&self, before: &Reached, _: &Event, after: &Reached) -> Diagram {
        self.0.picture(&before.observed, after.last_action(), &after.observed)
    }
}

/// The mapping from the dispatcher to its model.
#[derive(Clone, Debug)]
pub(crate) struct RefinesOverload(Overload);

impl Mapping for RefinesOverload {
    type Concrete = System;
    type Abstract = Overload;

    fn specification(&self) -> &Overload {
        &self.0
    }

    fn abstraction(&self, _: &System, state: &Reached) -> State {
        state.observed.clone()
    }

    fn view(&self, _: &System, state: &Reached) -> u128 {
        fingerprint(&state.observed)
    }

    fn witness(&self, _: &System, _: &Reached, _: &Event, after: &Reached, walk: &mut Walk<'_, Overload>) {
        walk.take(after.last_action().clone());
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }
}
