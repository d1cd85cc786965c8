//! The decision of a pick: a pure function of a snapshot, of the loads that it reads, and of chance.

use super::latency::Decay;
use super::message::{HostId, Policy};
use super::reason::{Grounds, PickReason, shown};
use super::ring::Ring;
use super::schedule::below;
use super::snapshot::{Candidate, Comparison, Method, Snapshot};
use serde::{Deserialize, Serialize};
use std::hint::select_unpredictable;

/// The inputs of a decision, beside the snapshot and the loads.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Draw {
    /// A random number. All its bits are used.
    pub random: u64,
    /// The turn, below [`Snapshot::cycle`], for the policies that take turns.
    pub turn: u64,
    /// The number of the client or the object, for [`Policy::Hash`](super::Policy::Hash).
    pub key: u64,
    /// All requests in flight, for the same policy.
    pub all: u64,
}

/// The decision of a pick.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Decision {
    /// The place of the host in [`Snapshot::hosts`].
    pub index: usize,
    /// The reason.
    pub why: PickReason,
}

/// Picks a host. `cost` reads what a host costs now; it is asked only for the hosts that are compared, and once for
/// each.
///
/// ```
/// use quorate_core::balance::{Change, Config, Draw, Host, Members, Policy, Snapshot, decide};
///
/// let mut members = Members::new(Config { policy: Policy::LeastRequests, ..Config::default() });
/// members.apply(&Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1), Host::new(3, 2)]));
/// let snapshot = Snapshot::of(&members, |_| ());
///
/// // The third host has as many requests as the first, and twice the weight.
/// let costs = [3, 2, 3];
/// let decision = decide(&snapshot, &Draw::default(), |host| costs[host.id.0 as usize - 1]);
/// assert_eq!(decision.map(|decision| decision.index), Some(2));
/// ```
///
/// # Panics
/// May panic if [`Snapshot::hosts`] was changed after [`Snapshot::of`], or if the turn is not below [`Snapshot::cycle`].
#[inline]
pub fn decide<L>(
    snapshot: &Snapshot<L>,
    draw: &Draw,
    cost: impl FnMut(&Candidate<L>) -> u64,
) -> Option<Decision> {
    let (index, number) = choose(snapshot, draw.random, Given(draw, cost));
    let host = snapshot.hosts.get(index)?;
    Some(Decision { index, why: Grounds::new(snapshot.why, number, host.factor).why() })
}

/// The inputs of a decision, beside the snapshot and chance. A policy asks only for those that it needs.
pub(super) trait Inputs<L> {
    /// See [`Draw::turn`].
    fn turn(self, snapshot: &Snapshot<L>) -> u64;
    /// [`Draw::key`] and [`Draw::all`].
    fn key(&self) -> (u64, u64);
    /// Reads the requests that a host has.
    fn requests(self) -> impl FnMut(&Candidate<L>) -> u64;
    /// Reads the latency that a request can expect of a host.
    fn latencies(self, decay: Decay) -> impl FnMut(&Candidate<L>) -> u64;
}

/// The inputs of [`decide`].
struct Given<'a, C>(&'a Draw, C);

impl<L, C: FnMut(&Candidate<L>) -> u64> Inputs<L> for Given<'_, C> {
    fn turn(self, _: &Snapshot<L>) -> u64 {
        self.0.turn
    }

    fn key(&self) -> (u64, u64) {
        (self.0.key, self.0.all)
    }

    fn requests(self) -> impl FnMut(&Candidate<L>) -> u64 {
        self.1
    }

    fn latencies(self, _: Decay) -> impl FnMut(&Candidate<L>) -> u64 {
        self.1
    }
}

/// The place of the host, and the number of its [`Grounds`]. Without hosts, no host has the place.
///
/// Two numbers are returned in registers. A [`Decision`] would go through memory, which can take longer than to decide.
#[inline(always)]
pub(super) fn choose<L>(snapshot: &Snapshot<L>, random: u64, inputs: impl Inputs<L>) -> (usize, u64) {
    let hosts = &snapshot.hosts;
    match &snapshot.method {
        Method::Only => (0, 0),
        Method::Chance(shares) => (shares.draw(random), 0),
        Method::Round => (inputs.turn(snapshot) as usize, 0),
        Method::Turns(turns) => (turns.host(inputs.turn(snapshot)), 0),
        Method::Two(rule) => least::<2, L>(hosts, rule, random, inputs.requests()),
        Method::Sample(rule) => least::<{ Policy::SAMPLE }, L>(hosts, rule, random, inputs.requests()),
        Method::All(rule) => least_of_all(hosts, rule, random, inputs.requests()),
        Method::Timed(rule, decay) => least::<2, L>(hosts, rule, random, inputs.latencies(*decay)),
        Method::ByWeights(rule, None) => least_by_weights(hosts, rule, random, inputs.requests()),
        Method::ByWeights(rule, Some(decay)) => {
            least_by_weights(hosts, rule, random, inputs.latencies(*decay))
        }
        Method::Ring(ring) => on_ring(hosts, ring, inputs.key(), inputs.requests()),
    }
}

/// The host for a key, and the points that were passed. Like the other long ways to choose, it is not inlined: the short ones would
/// pay for its registers.
#[inline(never)]
fn on_ring<L>(
    hosts: &[Candidate<L>],
    ring: &Ring,
    (key, all): (u64, u64),
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> (usize, u64) {
    let (index, passed) = ring.host(key, all, move |host| (cost(&hosts[host]), hosts[host].weight));
    (index, passed.into())
}

/// Picks a host for a request that has failed on the hosts in `tried`: none of these. If the policy gives one of them again, the
/// least loaded of some others is picked.
pub fn decide_again<L>(
    snapshot: &Snapshot<L>,
    draw: &Draw,
    tried: &[HostId],
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> Option<Decision> {
    let hosts = &snapshot.hosts;
    let is_new = |index: &usize| !tried.contains(&hosts[*index].id);
    let first = decide(snapshot, draw, &mut cost).filter(|decision| is_new(&decision.index));
    first.or_else(|| {
        let others = around(draw.random, hosts.len()).filter(is_new).take(Policy::OTHERS);
        let mut of = 0;
        let (index, cost) =
            cheapest(hosts, others.inspect(|_| of += 1).map(|index| (index, cost(&hosts[index]))))?;
        Some(Decision { index, why: PickReason::Sampled { of, cost: shown(cost) } })
    })
}

/// All places below `count`, from one on that has little to do with what the policy makes of the same random number: the
/// neighbours of a host that failed must not get all its requests.
pub(super) fn around(random: u64, count: usize) -> impl Iterator<Item = usize> {
    let mixed = random.wrapping_add(1).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    let start = below(mixed, count as u64) as usize;
    (start..count).chain(0..start)
}

impl Comparison {
    /// The place of the first of the hosts that are compared, among `count`. It takes the lower half of `random`.
    #[inline(always)]
    fn start(&self, random: u64, count: usize) -> usize {
        match &self.first {
            Some(shares) => shares.draw(random << 32),
            None => below(random << 32, count as u64) as usize,
        }
    }

    /// The places of `of` different hosts. They stand at equal distances, and chance gives the first place and the distance, so that
    /// two are any two. If all are compared, they are neighbours.
    #[inline(always)]
    fn places(&self, random: u64, of: usize, count: usize) -> impl Iterator<Item = usize> {
        let mut next = self.start(random, count);
        let distance = 1 + (((random >> 32) * u64::from(self.distances)) >> 32) as usize;
        (0..of).map(move |_| {
            let place = next;
            let (wrapped, is_within) = next.overflowing_sub(count - distance);
            next = select_unpredictable(is_within, next + distance, wrapped);
            place
        })
    }
}

/// The host with the least cost for its weight, of `OF` different hosts; the first of several.
///
/// No branch depends on the loads or on chance, because a processor would predict half of them wrongly.
#[inline(never)]
fn least<const OF: usize, L>(
    hosts: &[Candidate<L>],
    comparison: &Comparison,
    random: u64,
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> (usize, u64) {
    let places = comparison.places(random, OF, hosts.len());
    let loads = places.map(|index| (index, cost(&hosts[index]).saturating_mul(hosts[index].factor.into())));
    let least = loads.reduce(|best, next| select_unpredictable(next.1 < best.1, next, best));
    least.unwrap_or_default()
}

/// As [`least`], for weights without a small common multiple.
#[inline(never)]
fn least_by_weights<L>(
    hosts: &[Candidate<L>],
    comparison: &Comparison,
    random: u64,
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> (usize, u64) {
    let costs =
        comparison.places(random, comparison.of, hosts.len()).map(|index| (index, cost(&hosts[index])));
    cheapest(hosts, costs).unwrap_or_default()
}

/// The first of the places with the least cost for the weight of its host.
fn cheapest<L>(hosts: &[Candidate<L>], costs: impl Iterator<Item = (usize, u64)>) -> Option<(usize, u64)> {
    // A cost for its weight is less than another if it is less times the other's weight.
    let times = |cost: u64, other: usize| u128::from(cost) * u128::from(hosts[other].weight);
    costs.min_by(|a, b| times(a.1, b.0).cmp(&times(b.1, a.0)))
}

/// As [`least`], where all are compared. One number holds the load of a host and its distance from the first one, so that the
/// least of these numbers is all that is sought. The loop goes over all hosts from the beginning: a processor could not foresee
/// where it ends if it began at a place of chance.
#[inline(never)]
fn least_of_all<L>(
    hosts: &[Candidate<L>],
    comparison: &Comparison,
    random: u64,
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> (usize, u64) {
    const { assert!(Policy::EXACT.is_power_of_two(), "distances wrap around with the numbers") };
    let first = comparison.start(random, hosts.len());
    let rank = |(index, host): (usize, &Candidate<L>)| {
        // A factor is at most 2^26, and has the bits of a distance free. No host has 2^37 requests.
        cost(host).min(1 << 37) * u64::from(host.factor) + (index.wrapping_sub(first) % Policy::EXACT) as u64
    };
    let least = hosts.iter().enumerate().map(rank).fold(u64::MAX, u64::min);
    (first.wrapping_add(least as usize) % Policy::EXACT, least)
}
