//! Records which budgets of timers were used, so that a timer which never fires is a gap.

use crate::world::{Checkable, Ghost, MAX_TIMER_BUDGETS, Scope};
use quorate_spec::{Gap, Remarks, short};
use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// For each budget, whether one of its timers has fired since the search or the random runs began.
pub(crate) struct FiredTimers([AtomicBool; MAX_TIMER_BUDGETS]);

impl Default for FiredTimers {
    fn default() -> Self {
        FiredTimers([const { AtomicBool::new(false) }; MAX_TIMER_BUDGETS])
    }
}

impl FiredTimers {
    /// Whether a firing has drawn on the budget with this index.
    #[inline]
    pub(crate) fn has_fired(&self, budget: usize) -> bool {
        self.0[budget].load(Relaxed)
    }

    /// Records the first such firing.
    pub(crate) fn note(&self, budget: usize) {
        self.0[budget].store(true, Relaxed);
        crate::distributed::note_evidence();
    }

    pub(crate) fn reset(&self) {
        for has_fired in &self.0 {
            has_fired.store(false, Relaxed);
        }
    }

    /// Demands a firing for each budget of `scope` that is above 0.
    pub(crate) fn demand<M: Checkable, G: Ghost<M>>(&self, scope: &Scope<M, G>, remarks: &mut Remarks) {
        let shared = scope.timers.keys().map(|kind| timer_name(kind, None));
        let of_roles = scope.role_timers.keys().map(|(kind, role)| timer_name(kind, Some(role)));

        for ((name, budget), has_fired) in shared.chain(of_roles).zip(scope.timer_budgets()).zip(&self.0) {
            if budget > 0 {
                remarks.demand(Gap::Unfired(name), has_fired.load(Relaxed).into());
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
