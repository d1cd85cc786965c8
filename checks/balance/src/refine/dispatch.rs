//! The production `Dispatcher` and `Retry` refine the model `dispatch`. They are offered the model's own inputs.
//!
//! The abstraction reads health, ejections, failure counts, assigned hosts and recalls from the code. The model's other
//! fields are history variables. A dispatcher cannot be cloned, so each step replays the events.

use crate::PROTOCOL;
use quorate::{
    check::Search,
    engine::fingerprint,
    refine::{Mapping, Refinement, Walk},
    registry::Registry,
    trace::Form,
};
use quorate_core::balance::{
    Assignment, Condition, Config, Dispatcher, Ejection, Ending, Host, HostId, Retry, Safety,
    health::{self, Status},
    requests,
};
use quorate_model::balance::dispatch::{
    Dispatch,
    action::{Action, Input},
    scopes::{self, Focus},
    state::{Listing, Method, Outcome, Probe, State},
};
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use serde::Serialize;
use stateright::Model;
use std::{
    hash::{Hash, Hasher},
    io::ErrorKind,
    time::Duration,
};

/// Registers the refinement in each scope of the model.
#[inline]
pub(crate) fn register(registry: &mut Registry) {
    for (tier, scope) in scopes::tiered() {
        let refinement = refining(scope.model);
        let search = Search::new(PROTOCOL, "dispatcher", refinement, Form::serde().beside_specification())
            .scope(scope.name, scope.says)
            .bound("hosts", scope.model.focus.hosts() as u64)
            .bound("steps", scope.model.longest);
        registry.add(search.kind("refinement").in_tier(tier));
    }
}

/// The refinement within the bounds of `model`.
#[inline]
pub(crate) fn refining(model: Dispatch) -> Refinement<RefinesDispatch> {
    Refinement::new(System(model), RefinesDispatch(model))
}

/// The production code, within the bounds of a model.
#[derive(Clone, Debug)]
pub(crate) struct System(Dispatch);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(crate) struct Event {
    input: Input,
    /// Selects the random number of a pick. There is one for each host.
    draw: usize,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct Reached {
    observed: State,
    /// A digest of all fields of the code. Runs that agree in it and in `observed` reach the same state.
    #[serde(skip)]
    digest: u128,
    #[serde(skip)]
    events: Vec<Event>,
}

impl PartialEq for Reached {
    fn eq(&self, other: &Reached) -> bool {
        self.digest == other.digest && self.observed == other.observed
    }
}

impl Eq for Reached {}

impl Hash for Reached {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.digest, &self.observed).hash(hasher);
    }
}

#[derive(Debug)]
struct Run {
    dispatcher: Dispatcher,
    hosts: Vec<(Host, Condition)>,
    running: Vec<(Assignment, Retry)>,
}

impl Run {
    /// The defaults of the tower layer, with a low count of failures, and low thresholds for the check.
    fn new(focus: Focus) -> Run {
        let mut config = Config::without_panic();
        config.ejection =
            config.ejection.map(|ejection| Ejection { failures: focus.threshold().into(), ..ejection });
        let mut dispatcher = Dispatcher::new(config).expect("the configuration is valid");

        if focus == Focus::Probes {
            dispatcher.set_check(Some(health::Config {
                failures: 1,
                successes: 1,
                ..health::Config::default()
            }));
        }
        let hosts: Vec<_> =
            (0..focus.hosts() as u64).map(|id| (Host::new(id, 1), Condition::Passing)).collect();
        dispatcher.set_hosts(&hosts);
        Run { dispatcher, hosts, running: Vec::new() }
    }

    /// Returns the host of the attempt that the event starts.
    fn perform(&mut self, Event { input, draw }: Event) -> Option<usize> {
        match input {
            Input::Send(method) => {
                return self.assign(Retry::new(requests::Config::default(), safety(method)), draw);
            }
            Input::End(index, outcome) => {
                let (attempt, mut request) = self.running.remove(index);
                self.dispatcher.report(&attempt, ending(outcome));
                request.after(attempt.host(), ending(outcome)).ok()?;
                drop(attempt);
                return self.assign(request, draw);
            }
            Input::List(host, listing) => {
                self.hosts[host].1 = condition(listing);
                self.dispatcher.set_hosts(&self.hosts);
            }
            Input::Probe(host, probe) => {
                let status = if probe == Probe::Passing { Status::Passing } else { Status::Critical };
                self.dispatcher.report_probe(HostId(host as u64), (probe != Probe::Hung).then_some(status));
            }
            Input::Tick => _ = self.dispatcher.publisher().tick(),
            other => panic!("the mapping does not know {other:?}"),
        }
        None
    }

    fn assign(&mut self, request: Retry, draw: usize) -> Option<usize> {
        // The low 32 bits select the first host of a comparison. These are the middles of the hosts' ranges.
        let random = ((2 * draw as u64 + 1) << 31) / self.hosts.len() as u64;
        let attempt = self.dispatcher.assign(random.into(), request.failed(), |_| true).ok()?;
        let HostId(host) = attempt.host();
        self.running.push((attempt, request));
        Some(host as usize)
    }

    /// Overwrites all fields of `observed` but its history variables.
    fn observe(mut self, focus: Focus, mut observed: State, events: Vec<Event>) -> Reached {
        let publisher = self.dispatcher.publisher();
        publisher.members().check_invariants();
        for (host, (id, member)) in observed.hosts.iter_mut().zip(publisher.members().iter()) {
            let failures = publisher.load(id).filter(|_| member.is_up()).map_or(0, |load| load.failures());
            host.failures = failures.min(focus.threshold().into()) as u8;
            host.is_healthy = member.is_healthy;
            host.is_ejected = member.ejected > 0;
        }

        for (request, (attempt, retry)) in observed.running.iter_mut().zip(&self.running) {
            request.is_recalled = self.dispatcher.should_recall(attempt, retry);
        }
        Reached { observed, digest: fingerprint(&format!("{self:?}")), events }
    }
}

fn safety(method: Method) -> Safety {
    match method {
        Method::Get => Safety::Read,
        Method::Put => Safety::IdempotentWrite,
        _ => Safety::Write,
    }
}

fn condition(listing: Listing) -> Condition {
    let status = |failure| if listing == failure { "critical" } else { "passing" };
    let agent = Condition::of_check("serfHealth", status(Listing::AgentGone), "output");
    agent.max(Condition::of_check("service:web", status(Listing::Failing), "output"))
}

/// Classifies an outcome with the functions that the tower layer calls.
fn ending(outcome: Outcome) -> Ending {
    let of_io_error = |kind: ErrorKind| Ending::of_io_error(&kind.into()).unwrap_or(Ending::Disconnected);
    match outcome {
        Outcome::Answered => Ending::of_http_status(200),
        Outcome::Error => Ending::of_http_status(500),
        Outcome::Unavailable => Ending::of_http_status(503),
        Outcome::GatewayTimeout => Ending::of_http_status(504),
        Outcome::Refused => of_io_error(ErrorKind::ConnectionRefused),
        Outcome::Closed => of_io_error(ErrorKind::ConnectionReset),
        Outcome::Lost => of_io_error(ErrorKind::HostUnreachable),
        Outcome::TimedOut => Ending::TimedOut,
        Outcome::Unprocessed => Ending::Unprocessed,
        Outcome::ProxyFault => Ending::of_connect_error(&ErrorKind::AddrNotAvailable.into()),
        Outcome::ClientFault => Ending::Cancelled,
        Outcome::ClientLeft => Ending::of_departure(Duration::from_secs(1), Duration::ZERO, Duration::MAX),
        other => panic!("the mapping does not know {other:?}"),
    }
}

/// The model's action for a step of the code. A new attempt is the last of those in flight.
fn action(before: &Reached, event: &Event, after: &Reached) -> Action {
    let remaining = before.observed.running.len() - usize::from(matches!(event.input, Input::End(..)));
    Action::new(event.input, after.observed.running.get(remaining).map(|request| request.host))
}

impl Model for System {
    type State = Reached;
    type Action = Event;

    fn init_states(&self) -> Vec<Reached> {
        let start = |state| Run::new(self.0.focus).observe(self.0.focus, state, Vec::new());
        self.0.init_states().into_iter().map(start).collect()
    }

    fn actions(&self, state: &Reached, events: &mut Vec<Event>) {
        for input in self.0.inputs(&state.observed) {
            // Only scopes of two hosts have retries, and those have a choice only if they may return to their host.
            let has_choice = matches!(input, Input::Send(_) | Input::End(_, Outcome::Unprocessed));
            let draws = if has_choice { self.0.focus.hosts() } else { 1 };
            events.extend((0..draws).map(|draw| Event { input, draw }));
        }
    }

    fn next_state(&self, state: &Reached, event: Event) -> Option<Reached> {
        let mut run = Run::new(self.0.focus);
        for earlier in &state.events {
            run.perform(*earlier);
        }

        let host = run.perform(event);
        let history = self.0.apply(&state.observed, Action::new(event.input, host));
        Some(run.observe(self.0.focus, history, [&state.events[..], &[event]].concat()))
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

    fn picture(&self, before: &Reached, event: &Event, after: &Reached) -> Diagram {
        self.0.picture(&before.observed, &action(before, event, after), &after.observed)
    }
}

/// The mapping from the dispatcher to its model.
#[derive(Clone, Debug)]
pub(crate) struct RefinesDispatch(Dispatch);

impl Mapping for RefinesDispatch {
    type Concrete = System;
    type Abstract = Dispatch;

    fn specification(&self) -> &Dispatch {
        &self.0
    }

    fn abstraction(&self, _: &System, state: &Reached) -> State {
        state.observed.clone()
    }

    fn view(&self, _: &System, state: &Reached) -> u128 {
        fingerprint(&state.observed)
    }

    fn witness(
        &self,
        _: &System,
        before: &Reached,
        event: &Event,
        after: &Reached,
        walk: &mut Walk<'_, Dispatch>,
    ) {
        walk.take(action(before, event, after));
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }
}
