//! The reason why a host was picked.

use serde::{Deserialize, Serialize};

/// The reason why a host was picked.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum PickReason {
    /// The host was the only eligible one.
    Only,
    /// The host was chosen at random.
    Chance,
    /// The host was next in the round-robin schedule.
    Turn,
    /// The host won a comparison of all hosts, by cost and weight.
    Least {
        /// The host's cost (see [`Load::cost`](super::Load::cost)), capped at `u32::MAX`.
        cost: u32,
    },
    /// The host won a comparison of a random sample, by cost and weight.
    Sampled {
        /// The size of the sample.
        of: u8,
        /// The host's cost (see [`Load::cost`](super::Load::cost)), capped at `u32::MAX`.
        cost: u32,
    },
    /// The host that the policy chose was at its request limit, so this host was picked instead.
    Room,
    /// The host owns the next point on the ring after the key.
    Ring {
        /// The number of points that were skipped because their hosts were overloaded.
        passed: u32,
    },
}

/// A [`PickReason`] whose cost is computed on demand, because that takes a division and few callers need the cost.
#[derive(Clone, Copy)]
pub(super) struct LazyReason {
    /// The reason, with 0 in place of its `cost` or `passed` field.
    blank: PickReason,
    /// The host's cost or the number of skipped ring points, multiplied by `factor` unless that is 0.
    number: u64,
    factor: u32,
}

impl LazyReason {
    /// A reason like `blank`, whose `cost` or `passed` field is `number / factor`. A factor of 0 counts as 1.
    #[inline]
    pub(super) fn new(blank: PickReason, number: u64, factor: u32) -> LazyReason {
        LazyReason { blank, number, factor }
    }

    /// The complete reason, with its `cost` or `passed` field computed.
    pub(super) fn why(self) -> PickReason {
        let number = clamp_cost(self.number / u64::from(self.factor.max(1)));
        match self.blank {
            PickReason::Least { .. } => PickReason::Least { cost: number },
            PickReason::Sampled { of, .. } => PickReason::Sampled { of, cost: number },
            PickReason::Ring { .. } => PickReason::Ring { passed: number },
            PickReason::Only | PickReason::Chance | PickReason::Turn | PickReason::Room => self.blank,
        }
    }
}

impl From<PickReason> for LazyReason {
    fn from(why: PickReason) -> LazyReason {
        let number = match why {
            PickReason::Least { cost } | PickReason::Sampled { cost, .. } => cost,
            PickReason::Ring { passed } => passed,
            PickReason::Only | PickReason::Chance | PickReason::Turn | PickReason::Room => 0,
        };
        LazyReason { blank: why, number: number.into(), factor: 0 }
    }
}

/// A cost clamped to the `u32` of a [`PickReason`].
pub(super) fn clamp_cost(cost: u64) -> u32 {
    cost.min(u32::MAX.into()) as u32
}
