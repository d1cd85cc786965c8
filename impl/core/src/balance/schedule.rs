//! Shares by weight, and the order in which hosts take turns. Both are built once for each snapshot.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The hosts on a line, each as long as its weight, divided by what all weights have in common.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Shares {
    /// The place on the line at which each host ends.
    ends: Vec<u64>,
    /// The line in equal parts, at most four times as many as hosts: the host at the beginning of each. From there, a place is a step
    /// or two away.
    parts: Vec<u32>,
    /// A part has 2^`shift` places.
    shift: u32,
}

impl Shares {
    /// The line of these weights, none of which is 0.
    pub fn new(weights: &[u64]) -> Shares {
        let mut end = 0;
        let ends = reduced(weights).into_iter().map(|weight| {
            end += weight;
            end
        });
        let ends: Vec<u64> = ends.collect();
        let most = 4 * ends.len() as u64;
        let shift = (0..u64::BITS).find(|shift| end >> shift <= most).unwrap_or(0);
        let mut host = 0;
        let parts = (0..end.div_ceil(1 << shift)).map(|part| {
            while ends[host] <= part << shift {
                host += 1;
            }
            host as u32
        });
        Shares { parts: parts.collect(), ends, shift }
    }

    /// The length of the line.
    #[inline]
    pub fn total(&self) -> u64 {
        self.ends.last().copied().unwrap_or(0)
    }

    /// The host at a place of chance. Small weights need no search: each part is one place.
    #[inline(always)]
    pub fn draw(&self, random: u64) -> usize {
        if self.shift == 0 {
            return self.parts[below(random, self.parts.len() as u64) as usize] as usize;
        }
        self.host(below(random, self.total()))
    }

    /// The host at this place, which is below the total.
    #[inline]
    pub fn host(&self, place: u64) -> usize {
        let first = self.parts[(place >> self.shift) as usize] as usize;
        if self.shift == 0 {
            return first;
        }
        first + self.ends[first..].iter().take_while(|end| **end <= place).count()
    }
}

/// The order of smooth weighted round robin. Each cycle gives every host exactly its weight, divided by what all
/// weights have in common.
///
/// ```
/// use quorate_core::balance::Schedule;
///
/// let turns = Schedule::new(&[5, 1, 1]);
/// let cycle: Vec<usize> = (0..turns.cycle()).map(|turn| turns.host(turn)).collect();
/// assert_eq!(cycle, [0, 0, 1, 0, 2, 0, 0]);
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Schedule {
    /// The host of each turn, by nginx's algorithm.
    Listed(Vec<u32>),
    /// A cycle that is too long for a list. The turns walk along the line of shares with a step that has no divisor in
    /// common with its length, so that they meet every place once. The step is the golden section of the line, which
    /// spreads the turns of each host over the cycle.
    Strided {
        /// The line.
        shares: Shares,
        /// The step.
        step: u64,
    },
}

impl Schedule {
    /// A cycle is listed if its turns times its hosts are at most this number.
    const WORK: u64 = 1 << 22;
    /// A longer one is listed if that takes at most this number of additions for each host, like the rest of a snapshot.
    const WORK_EACH: u64 = 32;

    /// The turns of hosts with these weights, none of which is 0.
    pub fn new(weights: &[u64]) -> Schedule {
        let weights = reduced(weights);
        let shares = Shares::new(&weights);
        let (total, hosts) = (shares.total(), weights.len() as u64);
        if total == hosts {
            return Schedule::Listed((0..hosts as u32).collect());
        }
        let different = weights.iter().collect::<BTreeSet<_>>().len() as u64;
        if total.saturating_mul(hosts) <= Schedule::WORK
            || total.saturating_mul(different) <= Schedule::WORK_EACH * hosts
        {
            return Schedule::Listed(smooth(&weights, total));
        }
        let golden = ((u128::from(total) * 0x9E37_79B9_7F4A_7C15) >> 64) as u64;
        let step = (golden.max(1)..total).find(|step| divisor(*step, total) == 1).unwrap_or(1);
        Schedule::Strided { shares, step }
    }

    /// The number of different turns.
    #[inline]
    pub fn cycle(&self) -> u64 {
        match self {
            Schedule::Listed(hosts) => hosts.len() as u64,
            Schedule::Strided { shares, .. } => shares.total(),
        }
    }

    /// The turn after `turn`, which is below [`Schedule::cycle`].
    #[inline]
    pub fn after(&self, turn: u64) -> u64 {
        let step = if let Schedule::Strided { step, .. } = self { *step } else { 1 };
        let (next, cycle) = (turn + step, self.cycle());
        if next >= cycle { next - cycle } else { next }
    }

    /// The host that has this turn.
    #[inline]
    pub fn host(&self, turn: u64) -> usize {
        match self {
            Schedule::Listed(hosts) => hosts[turn as usize] as usize,
            Schedule::Strided { shares, .. } => shares.host(turn),
        }
    }
}

/// The hosts of one weight.
struct Equals {
    weight: i64,
    hosts: Vec<u32>,
    /// The place in `hosts` of the one whose turn comes next.
    next: usize,
    /// The credit of that host.
    credit: i64,
}

/// One cycle of smooth weighted round robin. Source: nginx, commit 52327e0627f49dbda1e8db695e63a4b0af4448b1.
///
/// nginx adds its weight to the credit of every host, and the first host with the most credit pays the total. Hosts of equal weight
/// thus follow each other in order, and only the next of them needs a credit.
fn smooth(weights: &[u64], total: u64) -> Vec<u32> {
    let mut equals = BTreeMap::<u64, Vec<u32>>::new();
    (0..).zip(weights).for_each(|(host, weight)| equals.entry(*weight).or_default().push(host));
    let group = |(weight, hosts)| Equals { weight: weight as i64, hosts, next: 0, credit: 0 };
    let mut groups: Vec<Equals> = equals.into_iter().map(group).collect();
    let turn = |_| {
        let mut best = (0, i64::MIN, u32::MAX);
        for (at, group) in groups.iter_mut().enumerate() {
            group.credit += group.weight;
            if group.credit > best.1 || (group.credit == best.1 && group.hosts[group.next] < best.2) {
                best = (at, group.credit, group.hosts[group.next]);
            }
        }
        let (at, _, host) = best;
        let group = &mut groups[at];
        group.next += 1;
        if group.next == group.hosts.len() {
            (group.next, group.credit) = (0, group.credit - total as i64);
        }
        host
    };
    (0..total).map(turn).collect()
}

/// The weights, divided by what all of them have in common.
fn reduced(weights: &[u64]) -> Vec<u64> {
    let common = weights.iter().fold(0, |common, weight| divisor(common, *weight)).max(1);
    weights.iter().map(|weight| weight / common).collect()
}

/// The greatest common divisor.
pub(super) fn divisor(mut one: u64, mut other: u64) -> u64 {
    while other > 0 {
        (one, other) = (other, one % other);
    }
    one
}

/// A number below `bound`, in proportion to `random`. Source: Lemire, *Fast Random Integer Generation in an Interval*
/// (2019), without its last step: the probabilities differ by less than `bound` parts of 2^64, or of 2^32 where half
/// the bits are used.
#[inline]
pub fn below(random: u64, bound: u64) -> u64 {
    ((u128::from(random) * u128::from(bound)) >> 64) as u64
}
