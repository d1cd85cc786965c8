//! The production code of the balancer, with several concurrent requests.
//!
//! The hosts, the snapshots, the decisions and the counters are those of `quorate_core::balance`. The system
//! only schedules the steps. A decision is a pure function that reads loads through a callback. To interleave
//! those reads, the system stops the decision at the first load that it has not read yet, and later repeats
//! it with that load known.

pub use super::decision::considered;
use super::decision::{CHANCE, Progress, progress, randoms};
use super::planted::Defect;
use quorate_core::balance::{
    Change, Config, Host, HostId, InFlight, Load, Members, Outcome, Policy, Snapshot,
};
use quorate_spec::{Claims, Kind, Spec};
use serde::{Deserialize, Serialize};
use stateright::{Model, Property};

/// The file that the traces of a defect link to.
pub(super) const FILE: &str = file!();

/// The configuration of a production balancer, and the bounds of its search.
#[derive(Clone, Debug)]
pub struct System {
    /// The configuration.
    pub config: Config,
    /// The weight of each host. The first host has the number 0.
    pub weights: Vec<u32>,
    /// How many requests there are.
    pub requests: u8,
    /// How often the health of a host may change.
    pub changes: u8,
    /// How often the clock may tick.
    pub ticks: u8,
    /// The defect that is planted, if any.
    pub planted: Option<Defect>,
}

/// The progress of a request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Request {
    /// The request has not begun.
    Waiting,
    /// The request is comparing hosts of a snapshot.
    Comparing {
        /// The snapshot.
        snapshot: Snapshot,
        /// The random number.
        random: u64,
        /// The costs that the decision has read so far, in order.
        costs: Vec<u64>,
    },
    /// No host was available.
    Refused,
    /// The request has picked this host, which does not count it yet.
    Chosen(HostId),
    /// The request is in flight at this host.
    Running(HostId),
    /// The request has ended.
    Over,
    /// The request was cancelled.
    Cancelled,
}

/// The state of the balancer and its requests.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct State {
    /// The hosts of the newest snapshot.
    pub newest: Members,
    /// The hosts of the previous snapshot.
    pub previous: Members,
    /// Whether the newest snapshot's version number is published, so that new picks must use that snapshot.
    pub is_announced: bool,
    /// For each host, its requests in flight and its consecutive failures.
    pub counters: Vec<(u64, u64)>,
    /// The requests.
    pub requests: Vec<Request>,
    /// How often the health of a host may still change.
    pub changes: u8,
    /// How often the clock may still tick.
    pub ticks: u8,
}

/// One step of a request or of the publisher.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Event {
    /// A request takes a snapshot and a random number.
    Look {
        /// The request.
        request: u8,
        /// Whether the request takes the previous snapshot.
        is_behind: bool,
        /// The random number.
        random: u64,
    },
    /// This request reads the cost of one more host.
    Read(u8),
    /// This request has read all the costs that it needs, and picks a host.
    Decide(u8),
    /// The picked host's in-flight counter is incremented for this request.
    Count(u8),
    /// This request ends.
    End(u8, Outcome),
    /// The health checks of a host have a new result.
    Health(HostId),
    /// A host drains.
    Drain(HostId),
    /// The clock ticks.
    Tick,
    /// The version of the newest snapshot is published.
    Announce,
}

pub(super) const OUTCOMES: [Outcome; 5] =
    [Outcome::Answered, Outcome::Failed, Outcome::Late, Outcome::Abandoned, Outcome::Cancelled];

/// Builds a production `Load` with these counters, by running requests through it. Also returns the requests
/// in flight.
fn counted((in_flight, failures): (u64, u64)) -> (std::sync::Arc<Load>, Vec<InFlight>) {
    let load = std::sync::Arc::new(Load::default());
    for _ in 0..failures {
        load.begin().into_iter().for_each(|request| request.end(Outcome::Failed));
    }
    let running = (0..in_flight).filter_map(|_| load.begin()).collect();
    (load, running)
}

impl System {
    fn snapshot(&self, state: &State, is_behind: bool) -> Snapshot {
        let members = if is_behind { &state.previous } else { &state.newest };
        Snapshot::of(members, |_| ())
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = HostId> + use<> {
        (0..self.weights.len() as u64).map(HostId)
    }

    fn offer_looks(&self, state: &State, request: u8, events: &mut Vec<Event>) {
        let is_replaced = self.planted == Some(Defect::B03) && state.previous != state.newest;
        let may_be_behind = !state.is_announced || is_replaced;
        for is_behind in [false, true].into_iter().take(1 + usize::from(may_be_behind)) {
            let randoms = randoms(&self.snapshot(state, is_behind));
            events.extend(randoms.into_iter().map(|random| Event::Look { request, is_behind, random }));
        }
    }

    /// The progress of a request after `event`.
    fn proceed(&self, state: &State, event: Event) -> Option<Request> {
        Some(match event {
            Event::Look { is_behind, random, .. } => {
                let snapshot = self.snapshot(state, is_behind);
                match snapshot.refusal() {
                    Some(_) => Request::Refused,
                    None => Request::Comparing { snapshot, random, costs: Vec::new() },
                }
            }
            Event::Read(request) | Event::Decide(request) => {
                let at = state.requests[usize::from(request)].clone();
                let Request::Comparing { snapshot, random, mut costs } = at else { return None };
                match progress(&snapshot, random, &costs)? {
                    Progress::Made(_) if event == Event::Read(request) => {
                        Request::Comparing { snapshot, random: random | CHANCE, costs }
                    }
                    Progress::Made(decision) => Request::Chosen(snapshot.hosts[decision.index].id),
                    Progress::Asks(host) => {
                        let (load, _running) = counted(state.counters[host.0 as usize]);
                        costs.push(load.cost(0));
                        Request::Comparing { snapshot, random, costs }
                    }
                }
            }
            Event::Count(request) => match state.requests[usize::from(request)] {
                Request::Chosen(host) => Request::Running(host),
                _ => return None,
            },
            Event::End(_, Outcome::Cancelled) => Request::Cancelled,
            Event::End(..) => Request::Over,
            Event::Health(_) | Event::Drain(_) | Event::Tick | Event::Announce => return None,
        })
    }

    /// Updates a host's counters for a request that begins, or that ends with `outcome`.
    fn count(&self, counter: &mut (u64, u64), outcome: Option<Outcome>) {
        let (load, mut running) = counted(*counter);
        match (outcome, self.planted) {
            (None, Some(Defect::B13)) | (Some(Outcome::Cancelled), Some(Defect::B11)) => {}
            (None, _) => running.extend(load.begin()),
            (Some(outcome), _) => running.pop().into_iter().for_each(|request| request.end(outcome)),
        }
        *counter = (load.in_flight(), load.failures());
        if outcome.is_some() && self.planted == Some(Defect::C05) {
            counter.0 = counter.0.wrapping_sub(1);
        }
    }

    /// Applies a change, as `Publisher::publish` does.
    fn publish(&self, state: &mut State, change: &Change) {
        let before = state.newest.clone();
        let is_new = state.newest.apply(change);
        for (host, (_, failures)) in self.ids().zip(&mut state.counters) {
            let is_down = |members: &Members| members.get(host).is_some_and(|member| !member.is_up());
            if is_down(&before) || is_down(&state.newest) {
                *failures = 0;
            }
        }
        if is_new {
            state.previous = before;
            state.is_announced = false;
        }
    }

    fn failing(&self, state: &State) -> Vec<HostId> {
        let threshold = self.config.ejection.map_or(u64::MAX, |ejection| ejection.failures.into());
        let failing = self.ids().zip(&state.counters).filter(|(_, (_, failures))| *failures >= threshold);
        failing.map(|(host, _)| host).collect()
    }
}

impl Model for System {
    type State = State;
    type Action = Event;

    fn init_states(&self) -> Vec<State> {
        let mut members = Members::new(self.config);
        let hosts = self.ids().zip(&self.weights).map(|(id, weight)| Host::new(id.0, *weight));
        members.apply(&Change::Hosts(hosts.collect()));
        // Tick until the initial hosts have finished slow start.
        for _ in 0..self.config.slow_start {
            members.apply(&Change::Tick { failing: Vec::new() });
        }
        vec![State {
            newest: members.clone(),
            previous: members,
            is_announced: true,
            counters: vec![(0, 0); self.weights.len()],
            requests: vec![Request::Waiting; self.requests.into()],
            changes: self.changes,
            ticks: self.ticks,
        }]
    }

    fn actions(&self, state: &State, events: &mut Vec<Event>) {
        for (request, at) in (0..).zip(&state.requests) {
            match at {
                Request::Waiting => self.offer_looks(state, request, events),
                Request::Comparing { snapshot, random, costs } => {
                    let [progress, other] = [0, CHANCE].map(|bits| progress(snapshot, random | bits, costs));
                    let is_made = matches!(progress, Some(Progress::Made(_)));
                    events.push(if is_made { Event::Decide(request) } else { Event::Read(request) });
                    events.extend((progress != other).then_some(Event::Read(request)));
                }
                Request::Chosen(_) => events.push(Event::Count(request)),
                Request::Running(_) => {
                    events.extend(OUTCOMES.map(|outcome| Event::End(request, outcome)));
                }
                Request::Refused | Request::Over | Request::Cancelled => {}
            }
        }
        if !state.is_announced {
            events.push(Event::Announce);
            return;
        }
        if state.changes > 0 {
            events.extend(self.ids().map(Event::Health));
            let is_drained = |host: &HostId| state.newest.get(*host).is_some_and(|host| host.is_draining);
            events.extend(self.ids().filter(|host| !is_drained(host)).map(Event::Drain));
        }
        events.extend((state.ticks > 0).then_some(Event::Tick));
    }

    fn next_state(&self, state: &State, event: Event) -> Option<State> {
        let mut next = state.clone();
        match event {
            Event::Look { request, .. } | Event::Read(request) | Event::Decide(request) => {
                next.requests[usize::from(request)] = self.proceed(state, event)?;
            }
            Event::Count(request) | Event::End(request, _) => {
                let (Request::Chosen(host) | Request::Running(host)) = state.requests[usize::from(request)]
                else {
                    return None;
                };
                next.requests[usize::from(request)] = self.proceed(state, event)?;
                let outcome = if let Event::End(_, outcome) = event { Some(outcome) } else { None };
                self.count(&mut next.counters[host.0 as usize], outcome);
            }
            Event::Health(host) => {
                next.changes -= 1;
                let is_healthy = !state.newest.get(host)?.is_healthy;
                self.publish(&mut next, &Change::Health { host, is_healthy });
            }
            Event::Drain(host) => {
                next.changes -= 1;
                self.publish(&mut next, &Change::Drain { host, is_draining: true });
            }
            Event::Tick => {
                next.ticks -= 1;
                self.publish(&mut next, &Change::Tick { failing: self.failing(state) });
            }
            Event::Announce => next.is_announced = true,
        }
        Some(next)
    }

    /// Returns no stateright properties: the claims are stated through `Spec`, for Quorate's own engine.
    fn properties(&self) -> Vec<Property<Self>> {
        Vec::new()
    }
}

impl Spec for System {
    fn runs_code(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        let mut kinds = vec!["Look", "Decide", "Count", "End"];
        kinds.extend((self.config.policy != Policy::Random).then_some("Read"));
        kinds.extend((self.changes > 0).then_some(["Health", "Drain"]).into_iter().flatten());
        kinds.extend((self.ticks > 0).then_some("Tick"));
        kinds.extend((self.changes > 0 || self.ticks > 0).then_some("Announce"));
        kinds.into_iter().map(Kind).collect()
    }

    fn kind(&self, event: &Event) -> Kind {
        Kind(match event {
            Event::Look { .. } => "Look",
            Event::Read(_) => "Read",
            Event::Decide(_) => "Decide",
            Event::Count(_) => "Count",
            Event::End(..) => "End",
            Event::Health(_) => "Health",
            Event::Drain(_) => "Drain",
            Event::Tick => "Tick",
            Event::Announce => "Announce",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("consistent", "the hosts' ejections and slow starts are consistent", consistent);
    }

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        vec![["the code's steps", FILE]]
    }
}

/// Checks the internal invariants of the host list.
fn consistent(_: &System, state: &State) -> Result<(), String> {
    state.newest.consistent()
}
