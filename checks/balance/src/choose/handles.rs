//! Checks the production `Publisher` and `Picker` in every short sequence of calls from one thread.
//!
//! `system.rs` interleaves the steps of a pick, and so bypasses the two handles, `Publisher` and `Picker`.
//! Here they are called as a user would call them. They cannot be cloned, so a state is the list of calls so
//! far, and each step replays them.
//!
//! A run ends with a quiet phase, [`Call::Rest`]: all requests end, the ejections expire, and more requests
//! follow, whose random numbers and keys cover all hosts. That is the fairness assumption under which
//! RB-L2 is evaluated at the end of a run.

mod reason;

use super::choice::{Choice, Rival};
use quorate_core::balance::{
    Change, Config, Ejection, Host, HostId, Outcome, Pick, PickRequest, Picker, Policy, Publisher,
    SkipReason, open,
};
use quorate_flat::Set;
use quorate_spec::{Claims, Kind, Spec};
use serde::Serialize;
use stateright::Model;

/// The maximum number of calls in a run, before its final quiet phase ([`Call::Rest`]).
const CALLS: usize = 4;
/// The number of requests in the quiet phase that ends a run.
const REQUESTS: u64 = 12;
/// The limit on requests in flight at one host. A reload lowers it by one.
const LIMIT: u32 = 2;

/// The host lists that can be published, with the id, weight and health of each host. A run begins with the
/// first list.
const VERSIONS: [&[(u64, u32, bool)]; 4] = [
    &[(0, 1, true), (1, 1, true)],
    &[(0, 2, true), (1, 1, false), (2, 1, true)],
    &[(1, 3, true), (2, 0, true)],
    &[(0, 1, true), (1, 2, true), (2, 3, true)],
];

/// The latency of a host. The highest latency is less than twice the lowest.
fn latency_us(host: HostId) -> u32 {
    1_000 + 400 * host.0 as u32
}

/// The policies, each with the name of its scope.
pub const POLICIES: [(&str, Policy); 7] = [
    ("random", Policy::Random),
    ("round-robin", Policy::RoundRobin),
    ("smooth", Policy::SmoothRoundRobin),
    ("least-requests", Policy::LeastRequests),
    ("two-choices", Policy::TwoChoices),
    ("peak-ewma", Policy::PeakEwma { decay_ms: 1_000 }),
    ("hash", Policy::Hash { points: 16, bound: 100 }),
];

/// The model of a publisher and a picker that use this policy.
#[derive(Clone, Debug)]
pub struct Handles(pub Policy);

/// One step: a call to the publisher or the picker.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Call {
    /// The host list with this index in `VERSIONS` is published.
    Publish(usize),
    /// A request picks a host.
    Pick,
    /// The oldest request ends with this outcome, or is dropped if it is `None`.
    End(Option<Outcome>),
    /// The clock ticks.
    Tick,
    /// A configuration reload switches to another policy and request limit, or back to the first ones.
    Reload,
    /// The quiet phase that ends a run: all requests end, ejections expire, and a fixed series of requests
    /// follows.
    Rest {
        /// Whether a host of weight 0 joins or leaves before each request, so that each request sees a new
        /// snapshot.
        churns: bool,
    },
}

/// The calls so far, and the observable state of the publisher and the picker after them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct State {
    calls: Vec<Call>,
    /// The index in `VERSIONS` of the host list that was published last.
    version: usize,
    /// The hosts in the picker's snapshot, each with its weight or the reason why it gets no requests.
    shown: Vec<Result<u64, SkipReason>>,
    /// The counters of the hosts.
    counts: Vec<Count>,
    /// The number of requests in flight.
    running: usize,
    /// The hosts that got a request in the quiet phase.
    served: Set<u64>,
    /// The decision of the last call, if that was a pick.
    choice: Option<Choice>,
}

/// The request counts of one host.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Count {
    /// The expected count: the unfinished requests that picked the host after it last joined.
    held: u64,
    /// The requests that the production code counts for the host.
    counted: u64,
    /// The number of additional requests that the host would admit.
    free: u64,
}

/// The publisher and the picker during a replay, with the bookkeeping that the claims need.
struct Balancer {
    publisher: Publisher,
    picker: Picker,
    version: usize,
    /// The configuration of the next reload.
    next: Config,
    /// The requests in flight. The flag says whether the picked host has been a member ever since the pick.
    picks: Vec<(Pick, bool)>,
    served: Set<u64>,
    /// The hosts for which peak EWMA has recorded a latency since they joined.
    timed: Set<u64>,
    choice: Option<Choice>,
}

impl Balancer {
    fn perform(&mut self, call: Call) {
        self.choice = None;
        match call {
            Call::Publish(version) => self.publish(version, None),
            Call::Pick => self.pick(),
            Call::End(Some(outcome)) => self.end(outcome),
            Call::End(None) => drop(self.picks.remove(0)),
            Call::Tick => _ = self.publisher.tick(),
            Call::Reload => {
                let config = std::mem::replace(&mut self.next, *self.publisher.members().config());
                self.publisher.reload(config).expect("expected a valid configuration");
            }
            Call::Rest { churns } => self.rest(churns),
        }
    }

    fn pick(&mut self) {
        let Config { policy, limit, .. } = *self.publisher.members().config();
        let eligible: Vec<_> =
            self.picker.snapshot().hosts.iter().map(|host| (host.id, host.weight)).collect();
        let rival = |(id, weight): (HostId, u64)| {
            let latency_us = self.timed.contains(&id.0).then(|| latency_us(id));
            Rival { id, weight, requests: self.held(id), latency_us }
        };
        let (rivals, all) = (eligible.into_iter().map(rival).collect(), self.picks.len() as u64);
        let pick = self.picker.pick(0).ok();
        self.choice =
            Some(Choice { policy, limit: limit.into(), all, rivals, picked: pick.as_ref().map(Pick::host) });
        self.picks.extend(pick.map(|pick| (pick, true)));
    }

    fn end(&mut self, outcome: Outcome) {
        let (pick, has_stayed) = self.picks.remove(0);
        if outcome == Outcome::Answered {
            pick.took(latency_us(pick.host()), 0);
            let is_timed = matches!(self.publisher.members().config().policy, Policy::PeakEwma { .. });
            self.timed.extend((is_timed && has_stayed).then_some(pick.host().0));
        }
        pick.end(outcome);
    }

    fn publish(&mut self, version: usize, further: Option<Host>) {
        let hosts = VERSIONS[version];
        let listed = hosts.iter().map(|(id, weight, _)| Host::new(*id, *weight)).chain(further);
        let mut changes = vec![Change::Hosts(listed.collect())];
        changes
            .extend(hosts.iter().map(|&(id, _, is_healthy)| Change::Health { host: HostId(id), is_healthy }));
        self.publisher.publish(&changes);
        self.version = version;
        self.timed.retain(|timed| hosts.iter().any(|(id, ..)| id == timed));
        for (pick, has_stayed) in &mut self.picks {
            *has_stayed &= hosts.iter().any(|(id, ..)| *id == pick.host().0);
        }
    }

    fn rest(&mut self, churns: bool) {
        self.picks.clear();
        // Let all ejections expire. Up to three hosts have failed, and they are ejected in turn for one tick
        // each.
        (0..4).for_each(|_| _ = self.publisher.tick());
        for request in 0..REQUESTS {
            if churns {
                self.publish(self.version, (request % 2 == 0).then(|| Host::new(9, 0)));
            }
            let half = (request << 32).div_ceil(REQUESTS);
            // A minute has passed, so the recorded latencies have decayed.
            let (random, now_ms) = (half << 32 | half, 60_000);
            if let Ok(pick) = self.picker.pick(PickRequest { random, key: request, now_ms }) {
                pick.took(latency_us(pick.host()), now_ms);
                self.served.insert(pick.host().0);
                pick.end(Outcome::Answered);
            }
        }
    }

    /// The number of unfinished requests that picked `host` after it last joined.
    fn held(&self, host: HostId) -> u64 {
        self.picks.iter().filter(|(pick, has_stayed)| *has_stayed && pick.host() == host).count() as u64
    }

    fn count(&self, host: HostId) -> Option<Count> {
        let load = self.publisher.load(host)?;
        let counted = load.in_flight();
        let further: Vec<_> = (0..=LIMIT).filter_map(|_| load.begin()).collect();
        Some(Count { held: self.held(host), counted, free: further.len() as u64 })
    }
}

impl Handles {
    fn after(&self, calls: Vec<Call>) -> State {
        let ejection = Some(Ejection { failures: 1, ticks: 1, percent: 50 });
        let config =
            Config { policy: self.0, panic_threshold: 0, ejection, limit: LIMIT, ..Config::default() };
        let (publisher, picker) = open(config).expect("expected a valid configuration");
        let later = POLICIES.iter().skip_while(|(_, policy)| *policy != self.0).nth(1);
        let next = Config { policy: later.unwrap_or(&POLICIES[0]).1, limit: LIMIT - 1, ..config };
        let mut balancer = Balancer {
            publisher,
            picker,
            version: 0,
            next,
            picks: Vec::new(),
            served: Set::new(),
            timed: Set::new(),
            choice: None,
        };
        balancer.publish(0, None);
        if matches!(self.0, Policy::PeakEwma { .. }) {
            // Give both hosts a latency sample first, so that even a short run compares latencies.
            let answer = Call::End(Some(Outcome::Answered));
            [Call::Pick, answer, Call::Pick, answer].into_iter().for_each(|call| balancer.perform(call));
        }
        calls.iter().for_each(|call| balancer.perform(*call));
        let (snapshot, hosts) = (balancer.picker.snapshot(), || (0..3).map(HostId));
        let shown = hosts().map(|id| snapshot.explain(id).map(|host| host.weight)).collect();
        let counts = hosts().filter_map(|id| balancer.count(id)).collect();
        let Balancer { version, picks, served, choice, .. } = balancer;
        State { calls, version, shown, counts, running: picks.len(), served, choice }
    }
}

impl Model for Handles {
    type State = State;
    type Action = Call;

    fn init_states(&self) -> Vec<State> {
        vec![self.after(Vec::new())]
    }

    fn actions(&self, state: &State, calls: &mut Vec<Call>) {
        if matches!(state.calls.last(), Some(Call::Rest { .. })) {
            return;
        }
        calls.extend([false, true].map(|churns| Call::Rest { churns }));
        if state.calls.len() < CALLS {
            calls.extend((0..VERSIONS.len()).map(Call::Publish).chain([
                Call::Pick,
                Call::Tick,
                Call::Reload,
            ]));
            if state.running > 0 {
                calls.extend([Some(Outcome::Answered), Some(Outcome::Cancelled), None].map(Call::End));
            }
        }
    }

    fn next_state(&self, state: &State, call: Call) -> Option<State> {
        Some(self.after(state.calls.iter().copied().chain([call]).collect()))
    }
}

impl Spec for Handles {
    fn runs_code(&self) -> bool {
        true
    }

    fn bounds(&self) -> String {
        format!("3 hosts in {} versions, {CALLS} calls, then {REQUESTS} requests", VERSIONS.len())
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Publish", "Pick", "End", "Tick", "Reload", "Rest"].map(Kind).into()
    }

    fn kind(&self, call: &Call) -> Kind {
        Kind(match call {
            Call::Publish(_) => "Publish",
            Call::Pick => "Pick",
            Call::End(_) => "End",
            Call::Tick => "Tick",
            Call::Reload => "Reload",
            Call::Rest { .. } => "Rest",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        let compares = |_: &Handles, state: &State| state.choice.as_ref().is_some_and(Choice::compares_loads);
        if !matches!(self.0, Policy::Random | Policy::RoundRobin | Policy::SmoothRoundRobin) {
            let says =
                "least load: a pick follows request counts, latency, or the load bound of the hash ring";
            claims
                .always("RB-S8", says, |_, state| state.choice.iter().all(Choice::follows_the_loads))
                .because(reason::choice)
                .when(compares);
        }
        claims
            .always("RB-S3", "availability: a pick returns a host whenever an eligible one has spare capacity", |_, state| state.choice.iter().all(Choice::is_total))
            .because(reason::choice)
            .when(|_, state| state.choice.is_some())
            .always("RB-S9", "in-flight accounting: each host counts its requests, and admits new ones up to its limit", is_conserved)
            .because(reason::is_conserved)
            .when(|_, state| state.calls.contains(&Call::Pick))
            .always("RB-S18", "consistent snapshots: a snapshot has the members, health and weights that were published last", is_of_one_version)
            .because(reason::is_of_one_version)
            .at_end("RB-L2", "no starvation: every healthy host with a positive weight is eventually picked, even under churn", every_host_is_served)
            .because(reason::every_host_is_served);
    }
}

/// RB-S9: each host counts exactly its requests in flight. Compare linkerd2-proxy#4537, and glommio#147,
/// where a permit was released twice.
fn is_conserved(_: &Handles, state: &State) -> bool {
    let limit = limit(state);
    // A host may exceed a limit that a reload has lowered, but never the initial limit.
    state.counts.iter().all(|&Count { held, counted, free }| {
        counted == held && held <= u64::from(LIMIT) && free == limit.saturating_sub(held)
    })
}

/// RB-S18: the picker's snapshot matches the version that was published last.
fn is_of_one_version(_: &Handles, state: &State) -> bool {
    (0..).zip(&state.shown).all(|(id, shown)| {
        match VERSIONS[state.version].iter().find(|host| host.0 == id) {
            None => *shown == Err(SkipReason::Unknown),
            Some((_, 0, _)) => *shown == Err(SkipReason::Weightless),
            Some((_, _, false)) => *shown == Err(SkipReason::Unhealthy),
            Some((_, weight, true)) => {
                *shown == Ok((*weight).into()) || matches!(shown, Err(SkipReason::Ejected { .. }))
            }
        }
    })
}

/// RB-L2: exactly the healthy hosts with a positive weight get requests in the quiet phase. Compare
/// haproxy#1234.
fn every_host_is_served(_: &Handles, state: &State) -> bool {
    let mut hosts = VERSIONS[state.version].iter();
    hosts.all(|(id, weight, is_healthy)| state.served.contains(id) == (*weight > 0 && *is_healthy))
}

/// The current limit on requests in flight at one host.
fn limit(state: &State) -> u64 {
    u64::from(LIMIT) - state.calls.iter().filter(|call| **call == Call::Reload).count() as u64 % 2
}
