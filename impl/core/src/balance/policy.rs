//! Choosing a host: a pure function of a snapshot, the hosts' loads and a random number.
//!
//! The policies that compare loads draw a first host in proportion to the weights, and move the request to a
//! less loaded rival. Between hosts of different weights, the move has a probability that makes both directions
//! equally frequent at equal latencies, as in the Metropolis algorithm. An unconditional move would give an idle
//! host of weight 1 every request that finds a host of weight 99 busy.

use super::latency::Decay;
use super::message::{HostId, Policy};
use super::reason::{LazyReason, PickReason, clamp_cost};
use super::ring::Ring;
use super::schedule::below;
use super::snapshot::{Candidate, Comparison, Method, Snapshot};
use serde::{Deserialize, Serialize};
use std::hint::select_unpredictable;

/// The inputs for picking a host, other than the snapshot and the hosts' loads.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Draw {
    /// A random number. All its bits are used.
    pub random: u64,
    /// The position in the schedule, below [`Snapshot::cycle`], for the round-robin policies.
    pub turn: u64,
    /// The hash key, such as a client or object id, for [`Policy::Hash`](super::Policy::Hash).
    pub key: u64,
    /// The total number of requests in flight, for [`Policy::Hash`](super::Policy::Hash).
    pub all: u64,
}

/// The host that was picked, and why.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Decision {
    /// The index of the host in [`Snapshot::hosts`].
    pub index: usize,
    /// Why this host was picked.
    pub why: PickReason,
}

/// Picks a host. `cost` returns a host's current cost, and is called once for each host that is compared.
///
/// Costs are compared as numbers of requests. For [`Policy::PeakEwma`] with different weights, a
/// [`Picker`](super::Picker) may decide otherwise, because it knows requests and latency separately.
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
/// May panic if [`Snapshot::hosts`] was changed after [`Snapshot::of`], or if the turn is not below
/// [`Snapshot::cycle`].
#[inline]
pub fn decide<L>(
    snapshot: &Snapshot<L>,
    draw: &Draw,
    cost: impl FnMut(&Candidate<L>) -> u64,
) -> Option<Decision> {
    let (index, number) = choose(snapshot, draw.random, DrawInputs(draw, cost));
    let host = snapshot.hosts.get(index)?;
    Some(Decision { index, why: LazyReason::new(snapshot.why, number, host.factor).why() })
}

/// The inputs for picking a host, other than the snapshot and the random number. Each policy reads only the
/// inputs that it needs.
pub(super) trait Inputs<L> {
    /// See [`Draw::turn`].
    fn turn(self, snapshot: &Snapshot<L>) -> u64;
    /// [`Draw::key`] and [`Draw::all`].
    fn key(&self) -> (u64, u64);
    /// A function that reads a host's number of requests in flight.
    fn requests(self) -> impl FnMut(&Candidate<L>) -> u64;
    /// A function that reads a host's requests and latency.
    fn latencies(self, decay: Decay) -> impl FnMut(&Candidate<L>) -> Timing;
}

/// The load of a host under [`Policy::PeakEwma`].
#[derive(Clone, Copy)]
pub(super) struct Timing {
    pub(super) requests: u64,
    pub(super) latency: u64,
    /// See [`Load::cost`](super::Load::cost).
    pub(super) cost: u64,
}

impl Timing {
    fn of_requests(cost: u64) -> Timing {
        Timing { requests: cost.min(i64::MAX as u64), latency: 1, cost }
    }
}

/// The inputs of [`decide`].
struct DrawInputs<'a, C>(&'a Draw, C);

impl<L, C: FnMut(&Candidate<L>) -> u64> Inputs<L> for DrawInputs<'_, C> {
    fn turn(self, _: &Snapshot<L>) -> u64 {
        self.0.turn
    }

    fn key(&self) -> (u64, u64) {
        (self.0.key, self.0.all)
    }

    fn requests(self) -> impl FnMut(&Candidate<L>) -> u64 {
        self.1
    }

    fn latencies(mut self, _: Decay) -> impl FnMut(&Candidate<L>) -> Timing {
        move |host| Timing::of_requests(self.1(host))
    }
}

/// Picks a host. Returns its index, and the cost or count that its [`LazyReason`] reports. If there are no
/// hosts, the index is out of range.
///
/// Two integers are returned in registers. A [`Decision`] would go through memory, which can cost more than
/// the choice.
#[inline(always)]
pub(super) fn choose<L>(snapshot: &Snapshot<L>, random: u64, inputs: impl Inputs<L>) -> (usize, u64) {
    let hosts = &snapshot.hosts;
    match &snapshot.method {
        Method::Only => (0, 0),
        Method::Chance(shares) => (shares.draw(random), 0),
        Method::Round => (inputs.turn(snapshot) as usize, 0),
        Method::Turns(schedule) => (schedule.host(inputs.turn(snapshot)), 0),
        Method::Two(rule) => least::<2, L>(hosts, rule, random, inputs.requests()),
        Method::Sample(rule) => least::<{ Policy::SAMPLE }, L>(hosts, rule, random, inputs.requests()),
        Method::All(rule) => least_of_all(hosts, rule, random, inputs.requests()),
        Method::ByWeights(rule, None) => least_by_weights(hosts, rule, random, inputs.requests()),
        Method::Timed(rule, decay) | Method::ByWeights(rule, Some(decay)) => {
            faster(hosts, rule, random, inputs.latencies(*decay))
        }
        Method::Ring(ring) => on_ring(hosts, ring, inputs.key(), inputs.requests()),
    }
}

/// The host for a hash key, and the number of ring points skipped. Like the other slow policies, this is not
/// inlined into [`choose`], because the fast policies would then have to save more registers.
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

/// Picks a host that is not in `tried`, for a retry. If the policy picks a tried host, the least loaded of up
/// to [`Policy::OTHERS`] other hosts is picked instead.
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
        let others = rotated(draw.random, hosts.len()).filter(is_new).take(Policy::OTHERS);
        let mut of = 0;
        let (index, cost) =
            cheapest(hosts, others.inspect(|_| of += 1).map(|index| (index, cost(&hosts[index]))))?;
        Some(Decision { index, why: PickReason::Sampled { of, cost: clamp_cost(cost) } })
    })
}

/// All indices below `count`, starting at a random one and wrapping around. `random` is rehashed, so that the
/// start is independent of the host that the policy chose. Otherwise the neighbours of a failed host would
/// get all of that host's requests.
pub(super) fn rotated(random: u64, count: usize) -> impl Iterator<Item = usize> {
    let mixed = random.wrapping_add(1).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    let start = below(mixed, count as u64) as usize;
    (start..count).chain(0..start)
}

impl Comparison {
    /// The index of the first host to compare, out of `count` hosts. Uses the low 32 bits of `random`.
    #[inline(always)]
    fn start(&self, random: u64, count: usize) -> usize {
        match &self.first {
            Some(shares) => shares.draw(random << 32),
            None => below(random << 32, count as u64) as usize,
        }
    }

    /// The indices of the hosts to compare: `of` distinct ones out of `count`, evenly spaced with a random start
    /// and stride. If `of` is 2, every pair of hosts is possible. If all hosts are compared, the stride is 1.
    #[inline(always)]
    fn indices(&self, random: u64, of: usize, count: usize) -> impl Iterator<Item = usize> {
        let mut next = self.start(random, count);
        let distance = 1 + (((random >> 32) * u64::from(self.distances)) >> 32) as usize;
        (0..of).map(move |_| {
            let index = next;
            let (wrapped, is_within) = next.overflowing_sub(count - distance);
            next = select_unpredictable(is_within, next + distance, wrapped);
            index
        })
    }
}

/// Converts through `i64`, which takes one instruction. `number` is below 2^63.
#[inline(always)]
fn real(number: u64) -> f64 {
    number as i64 as f64
}

/// A random number below 2^16, from bits that hardly affect which hosts are compared.
#[inline(always)]
fn chance(random: u64) -> u64 {
    random >> 32 & 0xFFFF
}

/// Chooses between the first host and its rival, each given as an index and a rank. Returns the winner's index,
/// and its cost times its factor.
///
/// The rival wins with the probability `difference × lighter² / weight of the first`, where `difference` is that
/// of their requests per weight, and `lighter` is the lower weight. With equal weights, that is 0 or at least 1.
#[inline(always)]
fn contest<L>(hosts: &[Candidate<L>], first: (usize, u64), rival: (usize, u64), random: u64) -> (usize, u64) {
    let (own, other) = (u64::from(hosts[first.0].factor), u64::from(hosts[rival.0].factor));
    let (first, rival) = ((first.0, first.1 - own), (rival.0, rival.1 - other));
    let lead = u128::from(first.1.saturating_sub(rival.1)) * u128::from(own << 16);
    select_unpredictable(lead > u128::from(chance(random)) * u128::from(own.max(other).pow(2)), rival, first)
}

/// Like [`contest`], for any weights and latencies. Returns the winner's index and cost.
#[inline(always)]
fn timed_contest<L>(
    hosts: &[Candidate<L>],
    (first, here): (usize, Timing),
    (rival, there): (usize, Timing),
    random: u64,
) -> (usize, u64) {
    let (own, other) = (hosts[first].weight, hosts[rival].weight);
    let margin = real(select_unpredictable(own == other, 0, chance(random)) * there.latency) / 65_536.0;
    let (lighter, own, other) = (real(own.min(other)), real(own), real(other));
    // A host of twice the weight counts as two hosts that share its requests.
    let (near, far) = (real(here.latency), real(there.latency));
    let queued = real(here.requests) * near * other - real(there.requests) * far * own;
    let lead = (queued * lighter + (near - far) * (own * other)) * lighter;
    select_unpredictable(lead > margin * own * (own * other), (rival, there.cost), (first, here.cost))
}

/// Compares `OF` distinct hosts. The first one's rival is the other host that would have the fewest requests per
/// weight, including the new request.
///
/// No branch depends on the loads or the random number, because half of them would be mispredicted.
#[inline(never)]
fn least<const OF: usize, L>(
    hosts: &[Candidate<L>],
    comparison: &Comparison,
    random: u64,
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> (usize, u64) {
    let indices = comparison.indices(random, OF, hosts.len());
    let mut ranks = indices.map(|index| (index, hosts[index].rank(cost(&hosts[index]))));
    let first = ranks.next().unwrap_or_default();
    let least = ranks.reduce(|best, next| select_unpredictable(next.1 < best.1, next, best));
    contest(hosts, first, least.unwrap_or(first), random)
}

/// Compares the expected latencies of two hosts. With equal latencies it decides like [`contest`].
#[inline(never)]
fn faster<L>(
    hosts: &[Candidate<L>],
    comparison: &Comparison,
    random: u64,
    mut timing: impl FnMut(&Candidate<L>) -> Timing,
) -> (usize, u64) {
    let mut indices = comparison.indices(random, 2, hosts.len());
    let (first, rival) = (indices.next().unwrap_or(0), indices.next().unwrap_or(0));
    let (first, rival) = ((first, timing(&hosts[first])), (rival, timing(&hosts[rival])));
    let (index, cost) = timed_contest(hosts, first, rival, random);
    (index, cost.saturating_mul(hosts[index].factor.max(1).into()))
}

/// Like [`least`], for weights whose least common multiple is too large to precompute a factor for each host.
#[inline(never)]
fn least_by_weights<L>(
    hosts: &[Candidate<L>],
    comparison: &Comparison,
    random: u64,
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> (usize, u64) {
    let mut costs =
        comparison.indices(random, comparison.of, hosts.len()).map(|index| (index, cost(&hosts[index])));
    let first = costs.next().unwrap_or_default();
    let rival = cheapest(hosts, costs).unwrap_or(first);
    let [first, rival] = [first, rival].map(|(index, cost)| (index, Timing::of_requests(cost)));
    timed_contest(hosts, first, rival, random)
}

/// The first of these hosts with the lowest cost relative to its weight, including the new request.
fn cheapest<L>(hosts: &[Candidate<L>], costs: impl Iterator<Item = (usize, u64)>) -> Option<(usize, u64)> {
    // Compare cost / weight by cross-multiplying.
    let times = |cost: u64, other: usize| (u128::from(cost) + 1) * u128::from(hosts[other].weight);
    costs.min_by(|a, b| times(a.1, b.0).cmp(&times(b.1, a.0)))
}

impl<L> Candidate<L> {
    /// A multiple of the host's requests per weight, including the new request. `factor` is at most 2^26, and no
    /// host has 2^36 requests in flight.
    #[inline(always)]
    fn rank(&self, cost: u64) -> u64 {
        (cost.min(1 << 36) + 1) * u64::from(self.factor)
    }
}

/// Like [`least`], but compares all hosts.
///
/// Each host's load and its distance from the random start are packed into one integer, so a plain minimum
/// finds the host and breaks ties. The loop starts at index 0, because its end would be mispredicted after a
/// random start.
#[inline(never)]
fn least_of_all<L>(
    hosts: &[Candidate<L>],
    comparison: &Comparison,
    random: u64,
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> (usize, u64) {
    const { assert!(Policy::EXACT.is_power_of_two(), "a distance must fill whole bits") };
    let first = comparison.start(random, hosts.len());
    let (mut own, mut least) = (0, u64::MAX);
    for (host, distance) in hosts.iter().zip(&DISTANCES[Policy::EXACT - first..]) {
        // `factor` is a multiple of `EXACT`, so the low bits of a rank can hold the host's distance from `first`.
        let packed = host.rank(cost(host)) | distance;
        (own, least) = (own.max(packed), least.min(packed));
    }
    let distance = least % Policy::EXACT as u64;
    let rival = (first + distance as usize) % Policy::EXACT;
    contest(hosts, (first, own - FIRST), (rival, least - distance), random)
}

/// Marks the first host of [`least_of_all`], so that it has the maximum and is not its own rival.
const FIRST: u64 = 1 << 63;

/// Each index modulo [`Policy::EXACT`], with [`FIRST`] in place of 0.
static DISTANCES: [u64; 2 * Policy::EXACT] = {
    let (mut all, mut index) = ([FIRST; 2 * Policy::EXACT], 1);
    while index < Policy::EXACT {
        (all[index], all[Policy::EXACT + index]) = (index as u64, index as u64);
        index += 1;
    }
    all
};
