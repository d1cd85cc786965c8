//! The budgets of a scope that remain in a state.

use quorate_machine::NodeId;

/// The maximum number of timer budgets in a scope. Each kind of timer counts as one, and each role-specific
/// budget counts as one more.
pub const MAX_TIMER_BUDGETS: usize = 8;

/// The maximum number of replicas in a scope that chooses its crashes in advance
/// ([`Scope::foretold`](crate::world::Scope::foretold)).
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
    #[inline]
    pub fn of(&self, id: NodeId) -> u8 {
        match self {
            Crashes::Any(left) => *left,
            Crashes::Foretold(left) => left[usize::from(id.0)],
        }
    }

    /// The budget after one crash of replica `id`; `None` if it may not crash.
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
    /// The remaining timer firings: one count for each entry of the scope's `timers`, followed by one for each
    /// entry of its `role_timers`.
    pub timers: [u8; MAX_TIMER_BUDGETS],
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

fn is_zero(count: &u8) -> bool {
    *count == 0
}
