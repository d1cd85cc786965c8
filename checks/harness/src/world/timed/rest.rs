//! Decides whether a timed run stops at an end of its scope, where `at_end` and liveness claims apply.
//!
//! Such claims are written for the runs of the scope. They may well be false after other requests or more faults.

use super::{Incident, Plan};
use crate::world::scope::CrashLoss;
use crate::world::{Checkable, Event, Ghost, NetworkKind, Scope, World};

/// What a run has done that the scope has a budget or a script for.
#[derive(Default)]
pub(super) struct Spent {
    requests: usize,
    crashes: u64,
    losses: u64,
    /// Whether the run has done something that the scope never does.
    has_strayed: bool,
}

impl Spent {
    pub(super) fn new<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>, plan: &Plan<M>) -> Spent {
        let is_foreign =
            |incident: &Incident<M>| matches!(incident, Incident::Drift(..) | Incident::Restore { .. });
        let has_strayed = scope.clients.is_some() || plan.faults().any(|(_, incident)| is_foreign(incident));
        Spent { has_strayed, ..Spent::default() }
    }

    /// Counts an event that is about to happen in `world`.
    pub(super) fn add<M: Checkable, G: Ghost<M>>(
        &mut self,
        scope: &Scope<M, G>,
        world: &World<M, G>,
        event: &Event<M>,
    ) {
        match event {
            Event::Request { request, .. } => {
                self.has_strayed |= scope.requests.get(self.requests) != Some(request);
                self.requests += 1;
            }
            Event::Crash { .. } | Event::Wipe { .. } => {
                let never =
                    if matches!(event, Event::Wipe { .. }) { CrashLoss::Memory } else { CrashLoss::Disk };
                self.has_strayed |= scope.crash_takes == never;
                self.crashes += 1;
            }
            Event::Drop(_) => self.losses += 1,
            Event::Deliver(sent) if !world.is_up(sent.to) => self.losses += 1,
            _ => {}
        }

        let drops = match scope.network {
            NetworkKind::Monotone => 0,
            NetworkKind::Lossy { drops, .. } => drops,
        };
        self.has_strayed |= self.crashes > scope.crashes.into() || self.losses > drops.into();
    }

    /// Whether the run may still come to an end of the scope.
    pub(super) fn is_within_scope(&self) -> bool {
        !self.has_strayed
    }

    /// Whether the run has sent exactly the script, with no more faults than the scope has.
    pub(super) fn fits<M: Checkable, G: Ghost<M>>(&self, scope: &Scope<M, G>) -> bool {
        self.is_within_scope() && self.requests == scope.requests.len()
    }
}
