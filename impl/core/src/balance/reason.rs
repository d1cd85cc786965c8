//! The reason why a host was picked.

use serde::{Deserialize, Serialize};

/// The reason why a host was picked.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum PickReason {
    /// There was no other.
    Only,
    /// By chance.
    Chance,
    /// It had the next turn.
    Turn,
    /// It had the least cost of all, for its weight.
    Least {
        /// Its cost, see [`Load::cost`](super::Load::cost); at most `u32::MAX`.
        cost: u32,
    },
    /// It had the least cost for its weight, of so many that were drawn by chance.
    Sampled {
        /// The hosts that were compared.
        of: u8,
        /// Its cost, see [`Load::cost`](super::Load::cost); at most `u32::MAX`.
        cost: u32,
    },
    /// The others had as many requests as they may have.
    Room,
    /// Its point on the ring is the next one after the key.
    Ring {
        /// The points before it whose hosts had too much to do.
        passed: u32,
    },
}

/// A [`PickReason`] before its number is worked out. That takes a division, and few callers ask.
#[derive(Clone, Copy)]
pub(super) struct Grounds {
    /// The reason, without regard to its number.
    blank: PickReason,
    /// The cost of the host, or the points that were passed on a ring; times `factor`, unless that is 0.
    number: u64,
    factor: u32,
}

impl Grounds {
    /// The reason `blank` with the number `number / factor`, or `number` if the factor is 0.
    #[inline]
    pub(super) fn new(blank: PickReason, number: u64, factor: u32) -> Grounds {
        Grounds { blank, number, factor }
    }

    /// The reason with its number.
    pub(super) fn why(self) -> PickReason {
        let number = shown(self.number / u64::from(self.factor.max(1)));
        match self.blank {
            PickReason::Least { .. } => PickReason::Least { cost: number },
            PickReason::Sampled { of, .. } => PickReason::Sampled { of, cost: number },
            PickReason::Ring { .. } => PickReason::Ring { passed: number },
            PickReason::Only | PickReason::Chance | PickReason::Turn | PickReason::Room => self.blank,
        }
    }
}

impl From<PickReason> for Grounds {
    fn from(why: PickReason) -> Grounds {
        let number = match why {
            PickReason::Least { cost } | PickReason::Sampled { cost, .. } => cost,
            PickReason::Ring { passed } => passed,
            PickReason::Only | PickReason::Chance | PickReason::Turn | PickReason::Room => 0,
        };
        Grounds { blank: why, number: number.into(), factor: 0 }
    }
}

/// A cost as a reason tells it.
pub(super) fn shown(cost: u64) -> u32 {
    cost.min(u32::MAX.into()) as u32
}
