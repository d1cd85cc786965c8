//! Shares by weight, and the order in which hosts take turns. Both are built once for each snapshot.

use serde::{Deserialize, Serialize};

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
/// use quorate_core::balance::Turns;
///
/// let turns = Turns::new(&[5, 1, 1]);
/// let cycle: Vec<usize> = (0..turns.cycle()).map(|turn| turns.host(turn)).collect();
/// assert_eq!(cycle, [0, 0, 1, 0, 2, 0, 0]);
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Turns {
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

impl Turns {
    /// The most additions that the list of a cycle may cost.
    const WORK: u64 = 1 << 22;

    /// The turns of hosts with these weights, none of which is 0.
    pub fn new(weights: &[u64]) -> Turns {
        let weights = reduced(weights);
        let shares = Shares::new(&weights);
        let (total, hosts) = (shares.total(), weights.len() as u64);
        if total == hosts {
            return Turns::Listed((0..hosts as u32).collect());
        }
        if total.saturating_mul(hosts) <= Turns::WORK {
            return Turns::Listed(smooth(&weights, total));
        }
        let golden = ((u128::from(total) * 0x9E37_79B9_7F4A_7C15) >> 64) as u64;
        let step = (golden.max(1)..total).find(|step| divisor(*step, total) == 1).unwrap_or(1);
        Turns::Strided { shares, step }
    }

    /// The number of different turns.
    #[inline]
    pub fn cycle(&self) -> u64 {
        match self {
            Turns::Listed(hosts) => hosts.len() as u64,
            Turns::Strided { shares, .. } => shares.total(),
        }
    }

    /// The turn after `turn`, which is below [`Turns::cycle`].
    #[inline]
    pub fn after(&self, turn: u64) -> u64 {
        let step = if let Turns::Strided { step, .. } = self { *step } else { 1 };
        let (next, cycle) = (turn + step, self.cycle());
        if next >= cycle { next - cycle } else { next }
    }

    /// The host that has this turn.
    #[inline]
    pub fn host(&self, turn: u64) -> usize {
        match self {
            Turns::Listed(hosts) => hosts[turn as usize] as usize,
            Turns::Strided { shares, .. } => shares.host(turn),
        }
    }
}

/// One cycle of smooth weighted round robin. Source: nginx, commit 52327e0627f49dbda1e8db695e63a4b0af4448b1.
fn smooth(weights: &[u64], total: u64) -> Vec<u32> {
    let mut credits = vec![0_i64; weights.len()];
    let turn = |_| {
        let mut best = 0;
        for (host, weight) in weights.iter().enumerate() {
            credits[host] += *weight as i64;
            if credits[host] > credits[best] {
                best = host;
            }
        }
        credits[best] -= total as i64;
        best as u32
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
