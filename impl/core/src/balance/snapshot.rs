//! A snapshot of the hosts: everything that a pick needs, prepared once and never changed.
//!
//! This is where health affects balancing: `skip_reason` leaves out the hosts that are unhealthy, ejected or draining.
//!
//! `hosts` are the *eligible* hosts, which take new requests. A snapshot's `passed` lists the others, each with the
//! reason. `near` is the preferred zone, and `far` a snapshot of the other zones. *Panic mode* applies when too few
//! hosts are up. A comparison's `of` is the number of hosts that a pick compares.

use super::error::{Refused, SkipReason};
use super::latency::Decay;
use super::message::{HostId, Panic, Policy, Strategy};
use super::reason::PickReason;
use super::ring::Ring;
use super::schedule::{Schedule, Shares, gcd};
use super::state::{Member, Members};
use serde::{Deserialize, Serialize};

/// Why a host gets no new requests; `None` if the host is eligible. `panic` is set only in panic mode.
fn skip_reason(member: &Member, panic: Option<Panic>) -> Option<SkipReason> {
    match (member, panic) {
        (Member { weight: 0, .. }, _) => Some(SkipReason::Weightless),
        (Member { is_draining: true, .. }, _) => Some(SkipReason::Draining),
        // Spreading ignores health and ejection.
        (_, Some(Panic::Spread)) => None,
        (Member { is_healthy: false, .. }, _) => Some(SkipReason::Unhealthy),
        (Member { ejected: ticks @ 1.., .. }, _) => Some(SkipReason::Ejected { ticks: *ticks }),
        (_, Some(Panic::Refuse)) => Some(SkipReason::Panic),
        (_, None) => None,
    }
}

/// The upper limit on the common multiple of the weights from which `Candidate::factor` is computed.
const MAX_COMMON_MULTIPLE: u64 = 1 << 20;

/// An eligible host. `L` is the type of its load counter.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Candidate<L = ()> {
    /// The host.
    pub id: HostId,
    /// The host's effective weight, which is reduced during slow start.
    pub weight: u64,
    /// A common multiple of all weights, divided by this host's weight. Multiplying a cost by this factor is
    /// faster than dividing the cost by the weight. 0 if the common multiple is too large.
    pub(super) factor: u32,
    /// The host's load counter.
    pub load: L,
}

/// The selection method with its precomputed data, shared by all picks from one snapshot. The explicit tag
/// byte lets a pick dispatch with one jump.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[repr(u8)]
pub enum Method {
    /// There is at most one host, so there is nothing to choose.
    Only,
    /// Weighted random choice.
    Chance(Shares),
    /// Unweighted round robin.
    Round,
    /// Smooth weighted round robin.
    Turns(Schedule),
    /// Picks the host with the fewest requests among two random hosts.
    Two(Comparison),
    /// Picks the host with the fewest requests among [`Policy::SAMPLE`] random hosts.
    Sample(Comparison),
    /// Picks the host with the fewest requests among all hosts.
    All(Comparison),
    /// Picks the host with the lowest expected latency among two random hosts.
    Timed(Comparison, Decay),
    /// Replaces `Two`, `Sample`, `All` or `Timed` if the weights have no small common multiple.
    ByWeights(Comparison, Option<Decay>),
    /// Picks the host of the next point on a consistent-hashing ring.
    Ring(Ring),
}

impl Method {
    /// The [`PickReason`] that this method reports if there are `count` hosts, with 0 for its `cost` or `passed`.
    fn why(&self, count: usize) -> PickReason {
        match self {
            Method::Only => PickReason::Only,
            Method::Chance(_) => PickReason::Chance,
            Method::Round | Method::Turns(_) => PickReason::Turn,
            Method::Two(rule)
            | Method::Sample(rule)
            | Method::All(rule)
            | Method::Timed(rule, _)
            | Method::ByWeights(rule, _) => match rule.of {
                of if of == count => PickReason::Least { cost: 0 },
                of => PickReason::Sampled { of: of as u8, cost: 0 },
            },
            Method::Ring(_) => PickReason::Ring { passed: 0 },
        }
    }
}

/// The rule that selects the hosts whose loads are compared.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Comparison {
    /// The number of hosts that are compared, at least 2.
    pub(super) of: usize,
    /// The number of possible strides between compared hosts. One is chosen at random.
    pub(super) distances: u32,
    /// The weights by which the first compared host is picked. Ties go to that host, so idle hosts get
    /// requests in proportion to their weights. `None` if all weights are equal.
    pub(super) first: Option<Shares>,
}

/// An immutable snapshot of the hosts, from which picks are made.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Snapshot<L = ()> {
    /// The eligible hosts, sorted by id.
    pub hosts: Vec<Candidate<L>>,
    /// The skipped hosts, each with the reason.
    pub passed: Vec<(HostId, SkipReason)>,
    /// Whether the balancer is in panic mode: so many hosts are down that the others cannot carry the load.
    pub is_panic: bool,
    /// The hosts outside the preferred zone. A request goes to them if it has tried every host in the zone,
    /// or if every host in the zone is at its request limit.
    pub far: Option<Box<Snapshot<L>>>,
    pub(super) method: Method,
    /// The [`PickReason`] that picks from this snapshot report, with 0 for its `cost` or `passed`.
    pub(super) why: PickReason,
}

impl<L> Snapshot<L> {
    /// A snapshot of `members`. `load` returns the load counter of each host.
    pub fn of(members: &Members, load: impl FnMut(HostId) -> L) -> Snapshot<L> {
        Snapshot::sampling_above(Policy::EXACT, members, load)
    }

    /// Sorts the members into eligible hosts, those of other zones, and skipped ones, and precomputes the policy's data.
    /// Least requests compares only a sample if there are more than `exact` hosts.
    pub(super) fn sampling_above(exact: usize, members: &Members, mut load: impl FnMut(HostId) -> L) -> Self {
        let config = members.config();
        let is_panic = members.is_panic();
        let near = members.near();
        let mut hosts = Vec::new();
        let mut distant = Vec::new();
        let mut passed = Vec::new();

        for (id, member) in members.iter() {
            // Panic mode uses the configured weights. Hosts that are down have no slow-start progress, but
            // must take their full share of the load.
            let weight = if is_panic { member.weight.into() } else { member.share() };
            // `prepare` fills in the factor, if the policy needs it.
            let candidate = |load| Candidate { id, weight, factor: 0, load };

            match skip_reason(member, is_panic.then_some(config.panic)) {
                Some(reason) => passed.push((id, reason)),
                None if near.is_some_and(|zone| zone != member.zone) => {
                    passed.push((id, SkipReason::Far));
                    distant.push(candidate(load(id)));
                }
                None => hosts.push(candidate(load(id))),
            }
        }

        let far = (!distant.is_empty()).then(|| {
            let method = prepare(members, exact, &mut distant);
            let why = method.why(distant.len());
            Box::new(Snapshot { hosts: distant, passed: Vec::new(), is_panic, far: None, method, why })
        });
        let method = prepare(members, exact, &mut hosts);
        Snapshot { why: method.why(hosts.len()), hosts, passed, is_panic, far, method }
    }

    /// Whether new requests may go to a host.
    ///
    /// # Errors
    /// If the host gets no new requests. The error gives the reason.
    pub fn explain(&self, host: HostId) -> Result<&Candidate<L>, SkipReason> {
        if let Ok(index) = self.hosts.binary_search_by_key(&host, |candidate| candidate.id) {
            return Ok(&self.hosts[index]);
        }

        let Ok(index) = self.passed.binary_search_by_key(&host, |(id, _)| *id) else {
            return Err(SkipReason::Unknown);
        };
        let (_, skipped) = self.passed[index];
        Err(skipped)
    }

    /// Why requests get no host; `None` if there is an eligible host.
    pub fn refusal(&self) -> Option<Refused> {
        if !self.hosts.is_empty() {
            return None;
        }

        let reasons = || self.passed.iter().map(|(_, reason)| *reason);
        if reasons().all(|reason| matches!(reason, SkipReason::Weightless | SkipReason::Draining)) {
            Some(Refused::NoHosts)
        } else if reasons().any(|reason| reason == SkipReason::Panic) {
            Some(Refused::Panic)
        } else {
            Some(Refused::AllDown)
        }
    }

    /// The length of the round-robin cycle, for the round-robin policies.
    #[inline]
    pub fn cycle(&self) -> u64 {
        match &self.method {
            Method::Turns(schedule) => schedule.cycle(),
            _ => self.hosts.len() as u64,
        }
    }

    /// The position in the round-robin schedule that follows `turn`.
    #[inline]
    pub fn after(&self, turn: u64) -> u64 {
        match &self.method {
            Method::Turns(schedule) => schedule.after(turn),
            _ if turn + 1 < self.cycle() => turn + 1,
            _ => 0,
        }
    }
}

/// Plain round robin. It ignores the configured weights, but a host in slow start skips turns.
fn rotation<L>(members: &Members, hosts: &[Candidate<L>]) -> Method {
    // The effective weight is the configured weight times the slow-start step.
    let step = |host: &Candidate<L>| host.weight / u64::from(members.hosts[&host.id].weight);
    let steps: Vec<u64> = hosts.iter().map(step).collect();
    if steps.iter().all(|step| *step == steps[0]) {
        Method::Round
    } else {
        Method::Turns(Schedule::new(&steps))
    }
}

/// Precomputes the selection method of the configured policy. Least requests compares up to `exact` hosts in full.
fn prepare<L>(members: &Members, exact: usize, hosts: &mut [Candidate<L>]) -> Method {
    let policy = members.config().policy;
    let count = hosts.len();
    let weights = || hosts.iter().map(|host| host.weight).collect::<Vec<u64>>();
    match members.strategy() {
        _ if count < 2 => Method::Only,
        Strategy::Random => Method::Chance(Shares::new(&weights())),
        Strategy::RoundRobin => rotation(members, hosts),
        Strategy::SmoothRoundRobin => Method::Turns(Schedule::new(&weights())),
        Strategy::LeastRequests | Strategy::Adaptive if count <= exact => compare(count, policy, hosts),
        Strategy::LeastRequests | Strategy::Adaptive => compare(Policy::SAMPLE, policy, hosts),
        Strategy::TwoChoices | Strategy::PeakEwma { .. } => compare(2, policy, hosts),
        Strategy::Hash { points, bound } => {
            Method::Ring(Ring::new(hosts.iter().map(|host| (host.id, host.weight)), points, bound))
        }
    }
}

/// The least common multiple of the weights; `None` if it exceeds [`MAX_COMMON_MULTIPLE`].
fn common_multiple(weights: &[u64]) -> Option<u64> {
    let mut multiple = 1;
    for &weight in weights {
        multiple = (weight / gcd(weight, multiple)).checked_mul(multiple)?;
        if multiple > MAX_COMMON_MULTIPLE {
            return None;
        }
    }
    Some(multiple)
}

/// Precomputes the selection method for a policy that compares the loads of `compared` hosts per pick.
fn compare<L>(compared: usize, policy: Policy, hosts: &mut [Candidate<L>]) -> Method {
    let weights: Vec<u64> = hosts.iter().map(|host| host.weight).collect();
    let multiple = common_multiple(&weights);

    // Scale the factors, so that the low bits of cost times factor are 0. `least_of_all` stores a host's
    // position in those bits.
    let scale = if compared > 2 { Policy::EXACT as u64 } else { 1 };
    for host in hosts.iter_mut() {
        host.factor = multiple.map_or(0, |multiple| (multiple / host.weight * scale) as u32);
    }

    let weights_differ = weights.iter().any(|weight| *weight != weights[0]);
    let first = weights_differ.then(|| Shares::new(&weights));
    // A longer stride would wrap around to the first host.
    let max_stride = (hosts.len() - 1) / (compared - 1);
    let comparison = Comparison { of: compared, distances: max_stride as u32, first };

    match (multiple, Decay::of(policy)) {
        (None, decay) => Method::ByWeights(comparison, decay),
        (_, Some(decay)) => Method::Timed(comparison, decay),
        _ if compared == 2 => Method::Two(comparison),
        _ if compared == hosts.len() => Method::All(comparison),
        _ => Method::Sample(comparison),
    }
}
