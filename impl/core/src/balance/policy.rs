//! Choosing a host: a pure function of a snapshot, the hosts' loads and a random number.
//!
//! The policies that compare loads draw a first host in proportion to the weights, and move the request to a
//! less loaded rival. Between hosts of different weights, the move has a probability that makes both directions
//! equally frequent at equal latencies, as in the Metropolis algorithm. An unconditional move would give an idle
//! host of weight 1 every request that finds a host of weight 99 busy. The move is certain only if the rival,
//! even with the new request, has no more requests for its weight: a draw would keep feeding a heavy host that is slow.
//!
//! A host's *factor* is inversely proportional to its weight, so that multiplying by it replaces a division. Its
//! *rank* is its cost, counting the new request, times its factor. `Scored` pairs an index into `hosts` with a cost
//! or a rank; lower is better.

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
    let Scored { index, score } = choose(snapshot, draw.random, DrawInputs { draw, cost });
    let host = snapshot.hosts.get(index)?;
    Some(Decision { index, why: LazyReason::new(snapshot.why, score, host.factor).why() })
}

/// The inputs for picking a host, other than the snapshot and the random number. Each policy reads only the
/// inputs that it needs.
pub(super) trait Inputs<L> {
    /// See [`Draw::turn`].
    fn turn(self, snapshot: &Snapshot<L>) -> u64;
    /// See [`Draw::key`].
    fn key(&self) -> u64;
    /// See [`Draw::all`].
    fn total_requests(&self) -> u64;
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
    /// The load of a host whose latency is not measured.
    fn of_requests(cost: u64) -> Timing {
        Timing { requests: cost.min(i64::MAX as u64), latency: 1, cost }
    }
}

/// The inputs of [`decide`].
struct DrawInputs<'a, C> {
    draw: &'a Draw,
    cost: C,
}

impl<L, C: FnMut(&Candidate<L>) -> u64> Inputs<L> for DrawInputs<'_, C> {
    fn turn(self, _: &Snapshot<L>) -> u64 {
        self.draw.turn
    }

    fn key(&self) -> u64 {
        self.draw.key
    }

    fn total_requests(&self) -> u64 {
        self.draw.all
    }

    fn requests(self) -> impl FnMut(&Candidate<L>) -> u64 {
        self.cost
    }

    fn latencies(mut self, _: Decay) -> impl FnMut(&Candidate<L>) -> Timing {
        move |host| Timing::of_requests((self.cost)(host))
    }
}

/// A host with the number by which it is compared. Each function says which number that is.
///
/// Two integers are returned in registers. A [`Decision`] would go through memory, which can cost more than
/// the choice.
#[derive(Clone, Copy, Default)]
pub(super) struct Scored {
    /// The host's index in [`Snapshot::hosts`].
    pub(super) index: usize,
    pub(super) score: u64,
}

/// A host's index in [`Snapshot::hosts`], with its requests and latency.
struct Timed {
    index: usize,
    load: Timing,
}

/// Picks a host. The score is the cost or count that its [`LazyReason`] reports. If there are no hosts, the
/// index is out of range.
#[inline(always)]
pub(super) fn choose<L>(snapshot: &Snapshot<L>, random: u64, inputs: impl Inputs<L>) -> Scored {
    let hosts = &snapshot.hosts;
    match &snapshot.method {
        Method::Only => Scored { index: 0, score: 0 },
        Method::Chance(shares) => Scored { index: shares.draw(random), score: 0 },
        Method::Round => Scored { index: inputs.turn(snapshot) as usize, score: 0 },
        Method::Turns(schedule) => Scored { index: schedule.host(inputs.turn(snapshot)), score: 0 },
        Method::Two(rule) => least::<2, L>(hosts, rule, random, inputs.requests()),
        Method::Sample(rule) => least::<{ Policy::SAMPLE }, L>(hosts, rule, random, inputs.requests()),
        Method::All(rule) => least_of_all(hosts, rule, random, inputs.requests()),
        Method::ByWeights(rule, None) => least_by_weights(hosts, rule, random, inputs.requests()),
        Method::Timed(rule, decay) | Method::ByWeights(rule, Some(decay)) => {
            faster(hosts, rule, random, inputs.latencies(*decay))
        }
        Method::Ring(ring) => on_ring(hosts, ring, inputs.key(), inputs.total_requests(), inputs.requests()),
    }
}

/// The host for a hash key, and the number of ring points skipped. Like the other slow policies, this is not
/// inlined into [`choose`], because the fast policies would then have to save more registers.
#[inline(never)]
fn on_ring<L>(
    hosts: &[Candidate<L>],
    ring: &Ring,
    key: u64,
    total_requests: u64,
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> Scored {
    let requests_and_weight = move |index: usize| (cost(&hosts[index]), hosts[index].weight);
    let (index, skipped) = ring.host(key, total_requests, requests_and_weight);
    Scored { index, score: skipped.into() }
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
    let is_untried = |index: &usize| !tried.contains(&hosts[*index].id);
    if let Some(decision) = decide(snapshot, draw, &mut cost)
        && is_untried(&decision.index)
    {
        return Some(decision);
    }

    let others = rotated(draw.random, hosts.len()).filter(is_untried).take(Policy::OTHERS);
    let mut compared = 0;
    let costs = others.map(|index| {
        compared += 1;
        Scored { index, score: cost(&hosts[index]) }
    });
    let Scored { index, score } = cheapest(hosts, costs)?;
    Some(Decision { index, why: PickReason::Sampled { of: compared, cost: clamp_cost(score) } })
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

    /// The indices of the hosts to compare: `compared` distinct ones out of `count`, evenly spaced with a random start
    /// and stride. If `compared` is 2, every pair of hosts is possible. If all hosts are compared, the stride is 1.
    #[inline(always)]
    fn indices(&self, random: u64, compared: usize, count: usize) -> impl Iterator<Item = usize> {
        let mut next = self.start(random, count);
        // The high 32 bits of `random` are scaled to a stride in `1..=self.distances`.
        let distance = 1 + (((random >> 32) * u64::from(self.distances)) >> 32) as usize;

        (0..compared).map(move |_| {
            let index = next;
            // This is `(next + distance) % count`, without a division or a branch.
            let (wrapped, is_within) = next.overflowing_sub(count - distance);
            next = select_unpredictable(is_within, next + distance, wrapped);
            index
        })
    }
}

/// Converts through `i64`, which takes one instruction. `number` is below 2^63.
#[inline(always)]
fn to_f64(number: u64) -> f64 {
    number as i64 as f64
}

/// A random number below 2^16, from bits that hardly affect which hosts are compared.
#[inline(always)]
fn chance(random: u64) -> u64 {
    random >> 32 & 0xFFFF
}

/// Chooses between the first host and its rival, each scored by its [requests per weight](Candidate::rank). The winner's score
/// is its cost times its factor.
///
/// The rival wins with the probability `difference × lighter² / weight of the first`, where `difference` is that
/// of their requests per weight, and `lighter` is the lower weight. With equal weights, that is 0 or at least 1. It
/// always wins if its lead is *clear*: with the new request, it has no more requests per weight than the first has now.
#[inline(always)]
fn contest<L>(hosts: &[Candidate<L>], mut first: Scored, mut rival: Scored, random: u64) -> Scored {
    let first_factor = u64::from(hosts[first.index].factor);
    let rival_factor = u64::from(hosts[rival.index].factor);

    // The scores include the new request, which adds one factor. The contest compares the current loads.
    first.score -= first_factor;
    rival.score -= rival_factor;
    let difference = first.score.saturating_sub(rival.score);

    // This is `probability > chance / 2^16`, multiplied out. A factor is inversely proportional to its weight.
    let lighter_factor = first_factor.max(rival_factor);
    let lead = u128::from(difference) * u128::from(first_factor << 16);
    let threshold = u128::from(chance(random)) * u128::from(lighter_factor.pow(2));
    let is_clear = difference >= rival_factor;
    select_unpredictable(is_clear | (lead > threshold), rival, first)
}

/// Like [`contest`], for any weights and latencies. The winner's score is its cost.
///
/// A host's expected latency is `latency × (1 + requests × lighter weight / weight)`: a host of twice the weight
/// counts as two hosts that share its requests. The rival wins if its expected latency is lower by a margin,
/// which is 0 if the weights are equal or its lead in requests is clear, and otherwise random.
#[inline(always)]
fn timed_contest<L>(hosts: &[Candidate<L>], first: Timed, rival: Timed, random: u64) -> Scored {
    let first_weight = hosts[first.index].weight;
    let rival_weight = hosts[rival.index].weight;
    let is_clear = u128::from(rival.load.requests + 1) * u128::from(first_weight)
        <= u128::from(first.load.requests) * u128::from(rival_weight);
    let margin_chance = select_unpredictable(is_clear | (first_weight == rival_weight), 0, chance(random));
    // Dividing by 2^16 turns the chance into a fraction below 1.
    let margin = to_f64(margin_chance * rival.load.latency) / 65_536.0;

    let lighter_weight = to_f64(first_weight.min(rival_weight));
    let first_weight = to_f64(first_weight);
    let rival_weight = to_f64(rival_weight);
    let first_latency = to_f64(first.load.latency);
    let rival_latency = to_f64(rival.load.latency);

    // Every term is multiplied by both weights, to avoid divisions.
    let both_weights = first_weight * rival_weight;
    let first_queue = to_f64(first.load.requests) * first_latency * rival_weight;
    let rival_queue = to_f64(rival.load.requests) * rival_latency * first_weight;
    let lead = (first_queue - rival_queue) * lighter_weight + (first_latency - rival_latency) * both_weights;

    select_unpredictable(
        lead * lighter_weight > margin * first_weight * both_weights,
        Scored { index: rival.index, score: rival.load.cost },
        Scored { index: first.index, score: first.load.cost },
    )
}

/// Compares `COMPARED` distinct hosts. The first one's rival is the other host that would have the fewest requests per
/// weight, including the new request.
///
/// No branch depends on the loads or the random number, because half of them would be mispredicted.
#[inline(never)]
fn least<const COMPARED: usize, L>(
    hosts: &[Candidate<L>],
    comparison: &Comparison,
    random: u64,
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> Scored {
    let indices = comparison.indices(random, COMPARED, hosts.len());
    let mut ranks = indices.map(|index| Scored { index, score: hosts[index].rank(cost(&hosts[index])) });

    let first = ranks.next().unwrap_or_default();
    let rival = ranks.reduce(|best, next| select_unpredictable(next.score < best.score, next, best));
    contest(hosts, first, rival.unwrap_or(first), random)
}

/// Compares the expected latencies of two hosts. With equal latencies it decides like [`contest`].
#[inline(never)]
fn faster<L>(
    hosts: &[Candidate<L>],
    comparison: &Comparison,
    random: u64,
    mut timing: impl FnMut(&Candidate<L>) -> Timing,
) -> Scored {
    let mut indices = comparison.indices(random, 2, hosts.len());
    let first_index = indices.next().unwrap_or(0);
    let rival_index = indices.next().unwrap_or(0);

    let first = Timed { index: first_index, load: timing(&hosts[first_index]) };
    let rival = Timed { index: rival_index, load: timing(&hosts[rival_index]) };
    let Scored { index, score: cost } = timed_contest(hosts, first, rival, random);

    // `LazyReason` divides the score by the factor.
    Scored { index, score: cost.saturating_mul(hosts[index].factor.max(1).into()) }
}

/// Like [`least`], for weights whose least common multiple is too large to precompute a factor for each host.
#[inline(never)]
fn least_by_weights<L>(
    hosts: &[Candidate<L>],
    comparison: &Comparison,
    random: u64,
    mut cost: impl FnMut(&Candidate<L>) -> u64,
) -> Scored {
    let indices = comparison.indices(random, comparison.of, hosts.len());
    let mut costs = indices.map(|index| Scored { index, score: cost(&hosts[index]) });
    let first = costs.next().unwrap_or_default();
    let rival = cheapest(hosts, costs).unwrap_or(first);

    let timed = |host: Scored| Timed { index: host.index, load: Timing::of_requests(host.score) };
    timed_contest(hosts, timed(first), timed(rival), random)
}

/// The first of these hosts with the lowest cost relative to its weight, including the new request.
fn cheapest<L>(hosts: &[Candidate<L>], costs: impl Iterator<Item = Scored>) -> Option<Scored> {
    // Compare cost / weight by cross-multiplying.
    let product =
        |host: &Scored, other: &Scored| (u128::from(host.score) + 1) * u128::from(hosts[other.index].weight);
    costs.min_by(|a, b| product(a, b).cmp(&product(b, a)))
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
) -> Scored {
    const { assert!(Policy::EXACT.is_power_of_two(), "a distance must fill whole bits") };
    let first = comparison.start(random, hosts.len());
    let mut greatest = 0;
    let mut least = u64::MAX;

    for (host, distance) in hosts.iter().zip(&DISTANCES[Policy::EXACT - first..]) {
        // `factor` is a multiple of `EXACT`, so the low bits of a rank can hold the host's distance from `first`.
        let packed = host.rank(cost(host)) | distance;
        greatest = greatest.max(packed);
        least = least.min(packed);
    }

    // Unpack both: the minimum is the rival, and the maximum is the first host, which carries the mark `FIRST`.
    let distance = least % Policy::EXACT as u64;
    let rival = (first + distance as usize) % Policy::EXACT;
    let rival_rank = least - distance;
    let first_rank = greatest - FIRST;
    contest(
        hosts,
        Scored { index: first, score: first_rank },
        Scored { index: rival, score: rival_rank },
        random,
    )
}

/// Marks the first host of [`least_of_all`], so that it has the maximum and is not its own rival.
const FIRST: u64 = 1 << 63;

/// Each index modulo [`Policy::EXACT`], with [`FIRST`] in place of 0.
static DISTANCES: [u64; 2 * Policy::EXACT] = {
    let mut all = [FIRST; 2 * Policy::EXACT];
    let mut index = 1;
    while index < Policy::EXACT {
        all[index] = index as u64;
        all[Policy::EXACT + index] = index as u64;
        index += 1;
    }
    all
};
