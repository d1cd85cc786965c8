//! The model of picking a host from a snapshot. It shows what a balancer guarantees although all its inputs
//! may be stale.
//!
//! `step.rs` has the guard and the effect of each action, and `property.rs` has the claims, beginning with availability.
//!
//! # The algorithm
//!
//! One publisher owns the list of hosts. After each change it installs a new immutable snapshot, and then
//! publishes its version. A request takes the newest snapshot, or the previous one as long as the new version
//! is not published. It considers some of the eligible hosts, reads their loads one by one, chooses one, and
//! increments that host's in-flight counter. Other requests do the same concurrently, so each load may be
//! stale when it is used. If the weights differ, a request may ignore a small difference in load, so that the
//! hosts' shares follow their weights.
//!
//! | what happens | action |
//! |---|---|
//! | a request takes a snapshot and picks the candidate hosts at random | `Look` |
//! | it reads the load of one of them; chooses one; is counted as in flight | `Read`, `Decide`, `Count` |
//! | its host answers, fails or is too late; its client goes away; it is cancelled | `Finish`, `Fail`, `Abandon`, `Cancel` |
//! | health checks pass or fail; a host is drained | `Health`, `Drain` |
//! | time passes: slow start advances, hosts are ejected and readmitted | `Tick` |
//! | the version of the new snapshot is published | `Announce` |
//!
//! The *members* are the hosts that have a positive weight and are not draining. A member is *available* if
//! its health checks pass and it is not ejected. If the share of available members is below a threshold, the
//! balancer is in *panic mode*: too many hosts seem to be down for the rest to carry the load. It then
//! spreads requests over all members, or refuses them, as configured.
//!
//! Sources: Envoy's documentation of panic thresholds, slow start and outlier detection; Mitzenmacher, *The Power of Two
//! Choices in Randomized Load Balancing* (2001).
//!
//! # What the model shows
//!
//! * **An ejected host still has requests in flight, and they may fail later.** If these failures counted,
//!   the host would be ejected again as soon as it returns, perhaps forever. So failures do not count while a
//!   host is ejected.
//! * **A bound on ejections is not enough.** The other hosts may go down after the ejection. The ejected
//!   hosts then return at once.
//! * **A load is read, used and changed at three different times.** No policy can promise the least loaded host, only
//!   the least loaded of those that it read.
//!
//! # What refines it
//!
//! `quorate_core::balance`, in the same scopes.
//! `checks/balance/src/choose/mapping.rs` maps its steps to actions.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | RB-S1 fresh snapshots | [`property::no_replaced_snapshot`] | grpc-go#5274 |
//! | RB-S2 no host that is known to be down | [`property::no_host_that_is_down`] | Envoy, *Outlier detection* |
//! | RB-S3 availability | [`property::picks_if_it_can`] | envoy#7478 |
//! | RB-S4 panic threshold | [`property::panics_by_the_threshold`] | Envoy, *Panic threshold* |
//! | RB-S5 ejection bound | [`property::few_are_ejected`] | Envoy, *Outlier detection*; envoy#26877, envoy#27909 |
//! | RB-S6 weight zero is never picked | [`property::weight_zero_gets_nothing`] | traefik#8157 |
//! | RB-S8 least load | [`property::least_loaded`] | Mitzenmacher |
//! | RB-S9 in-flight accounting | [`property::in_flight_is_conserved`] | linkerd2-proxy#4537 |
//! | RB-S11 slow start | [`property::starts_slowly`] | Envoy, *Slow start mode* |
//! | RB-S18 consistent snapshots | [`property::is_of_one_version`] | triple-buffer#14 |
//! | RB-L2 no starvation | [`property::ejected_hosts_return`] | haproxy#1234 |
//! | RB-R1, RB-R3, RB-R4 | [`property`] | |

pub mod action;
mod diagram;
mod kinds;
mod mismatch;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod state;
mod step;

use action::Action;
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use state::{HostStatus, Request, State};
use stateright::{Model, Property};

/// How a request chooses among the eligible hosts.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Policy {
    /// Takes any host, without reading a load.
    Random,
    /// Compares the loads of two hosts.
    TwoChoices,
    /// Compares the loads of all hosts.
    LeastRequests,
}

/// What the balancer does in panic mode.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Panic {
    /// Requests are spread over all members.
    Spread,
    /// Requests are refused.
    Refuse,
}

/// The configuration of a balancer, and the bounds of its search.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Choose {
    /// The policy.
    pub policy: Policy,
    /// The weight of each host.
    pub weights: Vec<u8>,
    /// How many requests there are.
    pub requests: u8,
    /// How often the health of a host may change.
    pub changes: u8,
    /// How often the clock may tick.
    pub ticks: u8,
    /// Panic mode applies while the percentage of available members is below this threshold. 0 disables panic
    /// mode.
    pub threshold: u8,
    /// What the balancer does in panic mode.
    pub panic: Panic,
    /// The length of slow start: the number of ticks until a readmitted host has its full weight.
    pub slow_start: u8,
    /// The number of consecutive failures that eject a host. 0 disables ejection.
    pub failures: u8,
    /// The maximum percentage of hosts that may be ejected at a time.
    pub ejected: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Choose {
    /// The ticks for which a host is ejected.
    pub const EJECTION: u8 = 1;

    /// A balancer that sends `requests` requests to hosts with these weights. The hosts never change.
    pub fn new(policy: Policy, weights: &[u8], requests: u8) -> Self {
        Choose {
            policy,
            weights: weights.to_vec(),
            requests,
            changes: 0,
            ticks: 0,
            threshold: 0,
            panic: Panic::Spread,
            slow_start: 0,
            failures: 0,
            ejected: 0,
            planted: None,
        }
    }

    /// Whether this configuration ever publishes a new snapshot. It does if health can change or hosts can be
    /// ejected.
    fn publishes(&self) -> bool {
        self.changes > 0 || (self.ticks > 0 && self.failures > 0)
    }
}

impl Model for Choose {
    type State = State;
    type Action = Action;

    /// The only initial state: every host is healthy, idle and past its slow start, and no request has begun.
    fn init_states(&self) -> Vec<State> {
        let hosts = self.weights.len();
        let status = HostStatus { is_healthy: true, is_draining: false, ejected: 0, warmth: self.slow_start };
        vec![State {
            newest: vec![status; hosts],
            previous: vec![status; hosts],
            is_announced: true,
            in_flight: vec![0; hosts],
            failures: vec![0; hosts],
            requests: vec![Request::Waiting; self.requests.into()],
            changes: self.changes,
            ticks: self.ticks,
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.offer(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, &action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Choose {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        kinds::possible(self)
    }

    fn kind(&self, action: &Action) -> Kind {
        kinds::of(action)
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

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        vec![["the model's steps", step::FILE]]
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(self, before, action, after)
    }
}
