//! Weighted random choice and the round-robin schedule. Both are precomputed once per snapshot.
//!
//! Each host owns an interval of positions as long as its weight, and `ends` has their exclusive ends. `parts` has
//! the first host of each *bucket* of `2^shift` positions. A `Listed` schedule stores the host of each turn. A
//! `Strided` one moves through the positions by a step that is coprime to their number.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Cumulative weights for weighted choice. Each host covers an interval of positions, whose length is the
/// host's weight divided by the GCD of all weights.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Shares {
    /// The position at which each host's interval ends.
    ends: Vec<u64>,
    /// An index into `ends`: the positions are divided into equal buckets, and this holds the host at the start of
    /// each. There are at most four buckets per host, so finding a position's host takes a step or two from there.
    parts: Vec<u32>,
    /// Each bucket has 2^`shift` positions.
    shift: u32,
}

impl Shares {
    /// The intervals for these weights, which must not be 0.
    pub fn new(weights: &[u64]) -> Shares {
        let mut total = 0;
        let mut ends = Vec::with_capacity(weights.len());
        for weight in reduced(weights) {
            total += weight;
            ends.push(total);
        }

        // Take the smallest buckets of which there are about four per host at most.
        let max_buckets = 4 * ends.len() as u64;
        let shift = (0..u64::BITS).find(|shift| total >> shift <= max_buckets).unwrap_or(0);
        let buckets = total.div_ceil(1 << shift);

        let mut parts = Vec::with_capacity(buckets as usize);
        let mut host = 0;
        for bucket in 0..buckets {
            let first_position = bucket << shift;
            while ends[host] <= first_position {
                host += 1;
            }
            parts.push(host as u32);
        }
        Shares { ends, parts, shift }
    }

    /// The total length of all intervals.
    #[inline]
    pub fn total(&self) -> u64 {
        self.ends.last().copied().unwrap_or(0)
    }

    /// A random host, chosen in proportion to the weights. If the weights are small, each bucket holds one
    /// position, so the host is found without a scan.
    #[inline(always)]
    pub fn draw(&self, random: u64) -> usize {
        if self.shift == 0 {
            return self.parts[below(random, self.parts.len() as u64) as usize] as usize;
        }
        self.host(below(random, self.total()))
    }

    /// The host whose interval contains `position`, which must be below [`Shares::total`].
    #[inline]
    pub fn host(&self, position: u64) -> usize {
        // Start at the first host of the position's bucket. With a shift of 0, a bucket is a single position.
        let first = self.parts[(position >> self.shift) as usize] as usize;
        if self.shift == 0 {
            return first;
        }
        first + self.ends[first..].iter().take_while(|end| **end <= position).count()
    }
}

/// The schedule of smooth weighted round robin. In each cycle a host gets as many turns as its weight,
/// divided by the GCD of all weights.
///
/// ```
/// use quorate_core::balance::Schedule;
///
/// let schedule = Schedule::new(&[5, 1, 1]);
/// let cycle: Vec<usize> = (0..schedule.cycle()).map(|turn| schedule.host(turn)).collect();
/// assert_eq!(cycle, [0, 0, 1, 0, 2, 0, 0]);
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Schedule {
    /// The host for each turn of the cycle, precomputed with nginx's algorithm.
    Listed(Vec<u32>),
    /// For a cycle that is too long to store. The schedule steps through the hosts' intervals with a fixed
    /// stride. The stride is coprime to the intervals' total length, so a cycle visits every position once.
    /// It is about that length divided by the golden ratio, which spreads each host's turns over the cycle.
    Strided {
        /// The hosts' intervals.
        shares: Shares,
        /// The stride.
        step: u64,
    },
}

impl Schedule {
    /// A cycle is precomputed if the work to do so, its length times the number of hosts, is at most this.
    const WORK: u64 = 1 << 22;
    /// A cycle that exceeds `WORK` is still precomputed if that takes at most this many additions per host.
    /// The cost is then linear in the number of hosts, like the cost of building the rest of a snapshot.
    const WORK_EACH: u64 = 32;

    /// The schedule for these weights, which must not be 0.
    pub fn new(weights: &[u64]) -> Schedule {
        let weights = reduced(weights);
        let shares = Shares::new(&weights);
        let total = shares.total();
        let hosts = weights.len() as u64;
        if total == hosts {
            // All weights are equal.
            return Schedule::Listed((0..hosts as u32).collect());
        }

        let distinct_weights = weights.iter().collect::<BTreeSet<_>>().len() as u64;
        let is_small = total.saturating_mul(hosts) <= Schedule::WORK;
        let is_linear = total.saturating_mul(distinct_weights) <= Schedule::WORK_EACH * hosts;
        if is_small || is_linear {
            return Schedule::Listed(smooth(&weights, total));
        }

        // The constant is 2^64 divided by the golden ratio.
        let golden = ((u128::from(total) * 0x9E37_79B9_7F4A_7C15) >> 64) as u64;
        let step = (golden.max(1)..total).find(|step| gcd(*step, total) == 1).unwrap_or(1);
        Schedule::Strided { shares, step }
    }

    /// The length of the cycle.
    #[inline]
    pub fn cycle(&self) -> u64 {
        match self {
            Schedule::Listed(hosts) => hosts.len() as u64,
            Schedule::Strided { shares, .. } => shares.total(),
        }
    }

    /// The schedule position that follows `turn`. `turn` must be below [`Schedule::cycle`].
    #[inline]
    pub fn after(&self, turn: u64) -> u64 {
        let step = if let Schedule::Strided { step, .. } = self { *step } else { 1 };
        let next = turn + step;
        let cycle = self.cycle();
        if next >= cycle { next - cycle } else { next }
    }

    /// The host at position `turn` of the schedule.
    #[inline]
    pub fn host(&self, turn: u64) -> usize {
        match self {
            Schedule::Listed(hosts) => hosts[turn as usize] as usize,
            Schedule::Strided { shares, .. } => shares.host(turn),
        }
    }
}

/// The hosts that have the same weight.
struct WeightGroup {
    weight: i64,
    hosts: Vec<u32>,
    /// The index in `hosts` of the host whose turn is next.
    next: usize,
    /// The credit (nginx's current weight) of the host whose turn is next.
    credit: i64,
}

/// One cycle of smooth weighted round robin. Source: nginx, commit 52327e0627f49dbda1e8db695e63a4b0af4448b1.
///
/// On each turn nginx adds every host's weight to its credit, picks the first host with the most credit, and
/// subtracts the total from it. Hosts of equal weight therefore follow each other in order, so one credit per
/// group is enough.
fn smooth(weights: &[u64], total: u64) -> Vec<u32> {
    let mut by_weight = BTreeMap::<u64, Vec<u32>>::new();
    for (host, weight) in (0..).zip(weights) {
        by_weight.entry(*weight).or_default().push(host);
    }

    let group = |(weight, hosts)| WeightGroup { weight: weight as i64, hosts, next: 0, credit: 0 };
    let mut groups: Vec<WeightGroup> = by_weight.into_iter().map(group).collect();
    (0..total).map(|_| next_turn(&mut groups, total)).collect()
}

/// Takes one turn of [`smooth`], and returns its host.
fn next_turn(groups: &mut [WeightGroup], total: u64) -> u32 {
    let mut best_group = 0;
    let mut best_credit = i64::MIN;
    let mut best_host = u32::MAX;
    for (index, group) in groups.iter_mut().enumerate() {
        group.credit += group.weight;
        let wins_tie = group.credit == best_credit && group.hosts[group.next] < best_host;
        if group.credit > best_credit || wins_tie {
            best_group = index;
            best_credit = group.credit;
            best_host = group.hosts[group.next];
        }
    }

    // The group's credit falls only when each of its hosts has had a turn.
    let group = &mut groups[best_group];
    group.next += 1;
    if group.next == group.hosts.len() {
        group.next = 0;
        group.credit -= total as i64;
    }
    best_host
}

/// The weights divided by their greatest common divisor.
fn reduced(weights: &[u64]) -> Vec<u64> {
    let common = weights.iter().fold(0, |common, weight| gcd(common, *weight)).max(1);
    weights.iter().map(|weight| weight / common).collect()
}

/// The greatest common divisor.
pub(super) fn gcd(mut one: u64, mut other: u64) -> u64 {
    while other > 0 {
        (one, other) = (other, one % other);
    }
    one
}

/// Maps `random` to a nearly uniform number below `bound`, by multiplying and shifting. The probabilities
/// differ by less than `bound` in 2^64, or in 2^32 if only half the bits of `random` are random. Source:
/// Lemire, *Fast Random Integer Generation in an Interval* (2019), without its rejection step.
#[inline]
pub fn below(random: u64, bound: u64) -> u64 {
    ((u128::from(random) * u128::from(bound)) >> 64) as u64
}
