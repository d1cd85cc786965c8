//! The budgets of a scope, as they are left in a state.

use super::{Connections, Network};
use quorate_machine::{Machine, NodeId};

/// The most budgets of timers in one scope: one for each kind, and one more for each role that has its own.
pub const MAX_TIMER_BUDGETS: usize = 8;

/// Replicas that a scope with foretold crashes may have.
pub const MAX_PROPHECY_REPLICAS: usize = 8;

/// The crashes that may still happen.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, serde::Serialize)]
pub enum Crashes {
    /// One budget for all replicas.
    Any(u8),
    /// A budget for each replica, by id.
    Foretold([u8; MAX_PROPHECY_REPLICAS]),
}

impl Crashes {
    /// How many crashes of replica `id` may still happen.
    pub fn of(&self, id: NodeId) -> u8 {
        match self {
            Crashes::Any(left) => *left,
            Crashes::Foretold(left) => left[usize::from(id.0)],
        }
    }

    /// One crash of replica `id` fewer; `None` if it may not crash.
    pub(crate) fn without_one(mut self, id: NodeId) -> Option<Crashes> {
        let left = match &mut self {
            Crashes::Any(left) => left,
            Crashes::Foretold(left) => &mut left[usize::from(id.0)],
        };
        *left = left.checked_sub(1)?;
        Some(self)
    }
}

/// The remaining budgets of a scope.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, serde::Serialize)]
pub struct RemainingBudgets {
    /// For each entry of the scope's `timers`, then of its `role_timers`, in order.
    pub timers: [u8; MAX_TIMER_BUDGETS],
    /// Crashes.
    pub crashes: Crashes,
    /// Messages that may be lost.
    pub drops: u8,
    /// Messages that may be duplicated.
    pub duplicates: u8,
    /// Partitions of the network.
    #[serde(skip_serializing_if = "is_zero")]
    pub partitions: u8,
    /// One-way links that may fail.
    #[serde(skip_serializing_if = "is_zero")]
    pub links: u8,
    /// Connections that may be cut.
    #[serde(skip_serializing_if = "is_zero")]
    pub cuts: u8,
    /// The next request of the script, and after it how many requests there were.
    pub next_request: u16,
}

/// The budgets that are left after an event.
pub(super) struct Spent<M: Machine> {
    pub(super) left: RemainingBudgets,
    /// The datagrams, if some were taken.
    pub(super) network: Option<Network<M>>,
    /// The connections, if one changed.
    pub(super) connections: Option<Connections<M>>,
}

fn is_zero(count: &u8) -> bool {
    *count == 0
}
