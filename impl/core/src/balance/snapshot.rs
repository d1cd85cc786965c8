//! A snapshot of the hosts: everything that a pick needs, prepared once and never changed.

use super::error::{Refused, SkipReason};
use super::latency::Decay;
use super::message::{HostId, Panic, Policy};
use super::reason::PickReason;
use super::ring::Ring;
use super::schedule::{Schedule, Shares, divisor};
use super::state::{Member, Members};
use serde::{Deserialize, Serialize};

/// The greatest common multiple of weights that is used. Times such a number, costs below 2^44 fit into 64 bits: for
/// [`Policy::PeakEwma`], a million requests that take 17 seconds each.
const MOST: u64 = 1 << 20;

/// A host that may be picked. `L` is whatever counts its requests.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Candidate<L = ()> {
    /// The host.
    pub id: HostId,
    /// Its weight, smaller during its slow start.
    pub weight: u64,
    /// A common multiple of all weights, divided by this one. Costs are compared times this number, which is faster than
    /// to divide them by the weight. 0: the multiple is too great.
    pub(super) factor: u32,
    /// The counter of its requests.
    pub load: L,
}

/// The data that the policy prepares for all picks from one snapshot. Each way to choose has a variant, and the variant has a byte of
/// its own, so that a pick finds its way with one jump.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[repr(u8)]
pub enum Method {
    /// There is one host at most.
    Only,
    /// A random place on the line of shares.
    Chance(Shares),
    /// One host after the other.
    Round,
    /// One turn after the other.
    Turns(Schedule),
    /// The host with the fewest requests, of two.
    Two(Comparison),
    /// The host with the fewest requests, of [`Policy::SAMPLE`].
    Sample(Comparison),
    /// The host with the fewest requests, of all.
    All(Comparison),
    /// The host with the least expected latency, of two.
    Timed(Comparison, Decay),
    /// One of the four methods above, for weights without a small common multiple.
    ByWeights(Comparison, Option<Decay>),
    /// The next point on a ring.
    Ring(Ring),
}

impl Method {
    /// The reason that this method gives among `count` hosts, with the number 0.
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
    /// The number of hosts that are compared: 2 at least.
    pub(super) of: usize,
    /// The number of distances from one to the next from which chance chooses.
    pub(super) distances: u32,
    /// Chance takes the first one from here, so that idle hosts get requests by their weights. `None`: all weights are equal.
    pub(super) first: Option<Shares>,
}

/// The hosts as they were at one moment.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Snapshot<L = ()> {
    /// The hosts that may be picked, in the order of their numbers.
    pub hosts: Vec<Candidate<L>>,
    /// The other ones, each with the reason.
    pub passed: Vec<(HostId, SkipReason)>,
    /// Too many hosts are down for the others to carry the load.
    pub is_panic: bool,
    /// The hosts of other zones, while requests stay in one: for those that have failed everywhere there, or find it full.
    pub far: Option<Box<Snapshot<L>>>,
    pub(super) method: Method,
    /// The reason that the method gives, with the number 0.
    pub(super) why: PickReason,
}

impl<L> Snapshot<L> {
    /// A snapshot of `members`. `load` finds the counter of each host.
    pub fn of(members: &Members, mut load: impl FnMut(HostId) -> L) -> Snapshot<L> {
        let (config, is_panic, near) = (members.config(), members.is_panic(), members.near());
        let (mut hosts, mut distant, mut passed) = (Vec::new(), Vec::new(), Vec::new());
        for (id, member) in members.iter() {
            // In a panic, hosts that are down have made no step of a slow start, and must help all the same.
            let weight = if is_panic { member.weight.into() } else { member.share() };
            let candidate = |load| Candidate { id, weight, factor: 0, load };
            match reason(member, is_panic.then_some(config.panic)) {
                Some(reason) => passed.push((id, reason)),
                None if near.is_some_and(|zone| zone != member.zone) => {
                    passed.push((id, SkipReason::Far));
                    distant.push(candidate(load(id)));
                }
                None => hosts.push(candidate(load(id))),
            }
        }
        let far = (!distant.is_empty()).then(|| {
            let method = prepare(config.policy, &mut distant);
            let why = method.why(distant.len());
            Box::new(Snapshot { hosts: distant, passed: Vec::new(), is_panic, far: None, method, why })
        });
        let method = prepare(config.policy, &mut hosts);
        Snapshot { why: method.why(hosts.len()), hosts, passed, is_panic, far, method }
    }

    /// Whether new requests may go to a host.
    ///
    /// # Errors
    /// The reason why they may not.
    pub fn explain(&self, host: HostId) -> Result<&Candidate<L>, SkipReason> {
        if let Ok(at) = self.hosts.binary_search_by_key(&host, |candidate| candidate.id) {
            return Ok(&self.hosts[at]);
        }
        let at = self.passed.binary_search_by_key(&host, |(id, _)| *id);
        Err(at.map_or(SkipReason::Unknown, |at| self.passed[at].1))
    }

    /// The reason why a request gets no host, if there is none.
    pub fn refusal(&self) -> Option<Refused> {
        let takes = |(_, passed): &&(HostId, SkipReason)| {
            !matches!(passed, SkipReason::Weightless | SkipReason::Draining)
        };
        match (self.hosts.is_empty(), self.passed.iter().find(takes)) {
            (false, _) => None,
            (true, None) => Some(Refused::NoHosts),
            (true, Some(_)) if self.passed.iter().any(|(_, passed)| *passed == SkipReason::Panic) => {
                Some(Refused::Panic)
            }
            (true, Some(_)) => Some(Refused::AllDown),
        }
    }

    /// The number of different turns, for the policies that take turns.
    #[inline]
    pub fn cycle(&self) -> u64 {
        match &self.method {
            Method::Turns(turns) => turns.cycle(),
            _ => self.hosts.len() as u64,
        }
    }

    /// The turn after `turn`.
    #[inline]
    pub fn after(&self, turn: u64) -> u64 {
        match &self.method {
            Method::Turns(turns) => turns.after(turn),
            _ if turn + 1 < self.cycle() => turn + 1,
            _ => 0,
        }
    }
}

/// Why a host gets no new requests, if it gets none.
fn reason(member: &Member, panic: Option<Panic>) -> Option<SkipReason> {
    match (member, panic) {
        (Member { weight: 0, .. }, _) => Some(SkipReason::Weightless),
        (Member { is_draining: true, .. }, _) => Some(SkipReason::Draining),
        (_, Some(Panic::Spread)) => None,
        (Member { is_healthy: false, .. }, _) => Some(SkipReason::Unhealthy),
        (Member { ejected: ticks @ 1.., .. }, _) => Some(SkipReason::Ejected { ticks: *ticks }),
        (_, Some(Panic::Refuse)) => Some(SkipReason::Panic),
        (_, None) => None,
    }
}

fn prepare<L>(policy: Policy, hosts: &mut [Candidate<L>]) -> Method {
    let count = hosts.len();
    let weights = || hosts.iter().map(|host| host.weight).collect::<Vec<u64>>();
    match policy {
        _ if count < 2 => Method::Only,
        Policy::Random => Method::Chance(Shares::new(&weights())),
        Policy::RoundRobin => Method::Round,
        Policy::SmoothRoundRobin => Method::Turns(Schedule::new(&weights())),
        Policy::LeastRequests if count <= Policy::EXACT => compare(count, policy, hosts),
        Policy::LeastRequests => compare(Policy::SAMPLE, policy, hosts),
        Policy::TwoChoices | Policy::PeakEwma { .. } => compare(2, policy, hosts),
        Policy::Hash { points, bound } => {
            Method::Ring(Ring::new(hosts.iter().map(|host| (host.id, host.weight)), points, bound))
        }
    }
}

/// Prepares the hosts for comparisons of so many of them.
fn compare<L>(of: usize, policy: Policy, hosts: &mut [Candidate<L>]) -> Method {
    let multiple = hosts.iter().try_fold(1_u64, |multiple, host| {
        let multiple = (host.weight / divisor(host.weight, multiple)).checked_mul(multiple);
        multiple.filter(|multiple| *multiple <= MOST)
    });
    // Where all hosts are compared, the lowest bits of a product hold the place of the host.
    let scale = if of > 2 { Policy::EXACT as u64 } else { 1 };
    for host in hosts.iter_mut() {
        host.factor = multiple.map_or(0, |multiple| (multiple / host.weight * scale) as u32);
    }
    let weights: Vec<u64> = hosts.iter().map(|host| host.weight).collect();
    let first = weights.iter().any(|weight| *weight != weights[0]).then(|| Shares::new(&weights));
    let comparison = Comparison { of, distances: ((hosts.len() - 1) / (of - 1)) as u32, first };
    match (multiple, Decay::of(policy)) {
        (None, decay) => Method::ByWeights(comparison, decay),
        (_, Some(decay)) => Method::Timed(comparison, decay),
        _ if of == 2 => Method::Two(comparison),
        _ if of == hosts.len() => Method::All(comparison),
        _ => Method::Sample(comparison),
    }
}
