//! Records which budgets of timers were used, so that a timer which never fires is a gap.

use crate::world::{Checkable, Ghost, Scope};
use quorate_spec::{Gap, Remarks, short};
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{PoisonError, RwLock};

/// The indices of the budgets of which a timer has fired since the search or the random runs began.
#[derive(Default)]
pub(crate) struct FiredTimers {
    /// One bit for each of the first 64, which need no lock.
    first: AtomicU64,
    others: RwLock<BTreeSet<usize>>,
}

impl FiredTimers {
    /// Whether a firing has drawn on the budget with this index.
    #[inline]
    pub(crate) fn has_fired(&self, budget: usize) -> bool {
        match 1_u64.checked_shl(budget as u32) {
            Some(bit) => self.first.load(Relaxed) & bit != 0,
            None => self.others.read().unwrap_or_else(PoisonError::into_inner).contains(&budget),
        }
    }

    /// Records the first such firing.
    pub(crate) fn note(&self, budget: usize) {
        match 1_u64.checked_shl(budget as u32) {
            Some(bit) => _ = self.first.fetch_or(bit, Relaxed),
            None => _ = self.others.write().unwrap_or_else(PoisonError::into_inner).insert(budget),
        }
        crate::distributed::note_evidence();
    }

    pub(crate) fn reset(&self) {
        self.first.store(0, Relaxed);
        self.others.write().unwrap_or_else(PoisonError::into_inner).clear();
    }

    /// Demands a firing for each budget of `scope` that is above 0.
    pub(crate) fn demand<M: Checkable, G: Ghost<M>>(&self, scope: &Scope<M, G>, remarks: &mut Remarks) {
        let shared = scope.timers.keys().map(|kind| timer_name(kind, None));
        let of_roles = scope.role_timers.keys().map(|(kind, role)| timer_name(kind, Some(role)));

        for (index, (name, budget)) in shared.chain(of_roles).zip(scope.timer_budgets().iter()).enumerate() {
            if *budget > 0 {
                remarks.demand(Gap::Unfired(name), self.has_fired(index).into());
            }
        }
    }
}

/// The name of a kind of timer in a gap, after the `role` that has a budget of its own.
pub(super) fn timer_name(kind: &dyn Debug, role: Option<&str>) -> String {
    match role {
        Some(role) => format!("{role} {}", short(&kind)),
        None => short(&kind),
    }
}
