//! The budgets of a scope that remain in a state.

use super::foretold_crashes::ForetoldCrashes;
use super::timer_budgets::TimerBudgets;
use quorate_machine::NodeId;
use std::hash::{Hash, Hasher};

/// The crashes that may still happen.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, serde::Serialize)]
pub enum Crashes {
    /// One budget for all replicas.
    Any(u8),
    /// A budget for each replica, by id.
    Foretold(ForetoldCrashes),
}

impl Crashes {
    /// How many crashes of replica `id` may still happen.
    #[inline]
    pub fn of(&self, id: NodeId) -> u8 {
        match self {
            Crashes::Any(left) => *left,
            Crashes::Foretold(left) => left.of(id),
        }
    }

    /// The budget after one crash of replica `id`; `None` if it may not crash.
    pub(crate) fn without_one(self, id: NodeId) -> Option<Crashes> {
        let left = self.of(id).checked_sub(1)?;
        Some(match self {
            Crashes::Any(_) => Crashes::Any(left),
            Crashes::Foretold(crashes) => Crashes::Foretold(crashes.with(id, left)),
        })
    }
}

/// The remaining budgets of a scope.
#[derive(Clone, PartialEq, Eq, Debug, serde::Serialize)]
pub struct RemainingBudgets {
    /// The remaining timer firings: one count for each entry of the scope's `timers`, followed by one for each
    /// entry of its `role_timers`.
    pub timers: TimerBudgets,
    /// Crashes that may still happen.
    pub crashes: Crashes,
    /// Messages that may be lost.
    pub drops: u8,
    /// Messages that may be duplicated.
    pub duplicates: u8,
    /// Partitions that may still happen.
    #[serde(skip_serializing_if = "is_zero")]
    pub partitions: u8,
    /// One-way links that may fail.
    #[serde(skip_serializing_if = "is_zero")]
    pub links: u8,
    /// Connections that may be cut.
    #[serde(skip_serializing_if = "is_zero")]
    pub cuts: u8,
    /// The number of requests sent so far, which is also the index of the next request.
    pub next_request: u16,
}

/// Every step hashes the budgets, so the small ones share a word.
impl Hash for RemainingBudgets {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        let RemainingBudgets {
            ref timers,
            crashes,
            drops,
            duplicates,
            partitions,
            links,
            cuts,
            next_request,
        } = *self;
        timers.hash(state);

        let crashes = match crashes {
            Crashes::Any(crashes) => crashes,
            Crashes::Foretold(crashes) => {
                crashes.hash(state);
                0
            }
        };
        let [low, high] = next_request.to_le_bytes();
        state.write_u64(u64::from_le_bytes([crashes, drops, duplicates, partitions, links, cuts, low, high]));
    }
}

fn is_zero(count: &u8) -> bool {
    *count == 0
}
