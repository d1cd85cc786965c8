//! Decides whether a timed run stops at an end of its scope, where `at_end` and liveness claims apply.
//!
//! Such claims are written for the runs of the scope. They may well be false after other requests or more faults.

use super::{Incident, Plan};
use crate::world::scope::CrashLoss;
use crate::world::{Checkable, Event, Ghost, NetworkKind, Scope, World};

/// What is left of the scope's script and of its budgets.
#[derive(Clone, Copy, Default)]
pub(super) struct Allowance {
    /// The index of the next request of the script.
    requests: usize,
    crashes: u8,
    losses: u8,
    /// Whether the run has done nothing that the scope never does.
    pub(super) is_kept: bool,
}

impl Allowance {
    /// Only a script says which requests a run must have.
    pub(super) fn of<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>) -> Allowance {
        let losses = match scope.network {
            NetworkKind::Monotone => 0,
            NetworkKind::Lossy { drops, .. } => drops,
        };
        Allowance { requests: 0, crashes: scope.crashes, losses, is_kept: scope.clients.is_none() }
    }

    /// The allowance of the run with this plan. A search covers every delay, but no other clock and no older disk.
    pub(super) fn under<M: Checkable>(self, plan: &Plan<M>) -> Allowance {
        let is_foreign =
            |incident: &Incident<M>| matches!(incident, Incident::Drift(..) | Incident::Restore { .. });
        Allowance {
            is_kept: self.is_kept && !plan.faults().any(|(_, incident)| is_foreign(incident)),
            ..self
        }
    }

    /// Counts an event that is about to happen in `world`.
    pub(super) fn spend<M: Checkable, G: Ghost<M>>(
        &mut self,
        scope: &Scope<M, G>,
        world: &World<M, G>,
        event: &Event<M>,
    ) {
        self.is_kept &= match event {
            Event::Request { request, .. } => {
                self.requests += 1;
                scope.requests.get(self.requests - 1) == Some(request)
            }
            Event::Crash { .. } => scope.crash_takes != CrashLoss::Disk && take_one(&mut self.crashes),
            Event::Wipe { .. } => scope.crash_takes != CrashLoss::Memory && take_one(&mut self.crashes),
            Event::Drop(_) => take_one(&mut self.losses),
            Event::Deliver(sent) => world.is_up(sent.to) || take_one(&mut self.losses),
            _ => true,
        };
    }

    /// Whether the run has sent exactly the script, with no more faults than the scope has.
    pub(super) fn is_met<M: Checkable, G: Ghost<M>>(&self, scope: &Scope<M, G>) -> bool {
        self.is_kept && self.requests == scope.requests.len()
    }
}

fn take_one(budget: &mut u8) -> bool {
    budget.checked_sub(1).map(|left| *budget = left).is_some()
}
