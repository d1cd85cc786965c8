//! The bounds of a scope that a timed run ignores.

use crate::world::{Checkable, Ghost, NetworkKind, WorldModel};
use quorate_machine::NodeId;

/// Their names, worded to follow "the scope's".
pub(super) fn bounds<M: Checkable, G: Ghost<M>>(world: &WorldModel<M, G>) -> Vec<&'static str> {
    let scope = world.scope();
    let (has_losses, has_duplicates) = match scope.network {
        NetworkKind::Monotone => (scope.replicas > 1, scope.replicas > 1),
        NetworkKind::Lossy { drops, duplicates } => (drops > 0, duplicates > 0),
    };
    let mut roles = (0..scope.replicas).map(|id| scope.role_of(NodeId(id)));

    let bounds = [
        (!scope.requests.is_empty(), "requests"),
        (scope.clients.is_some(), "clients"),
        (world.filter.is_some(), "filter `asking`"),
        (!scope.timers.is_empty() || !scope.role_timers.is_empty() || scope.omits_timers, "timer budgets"),
        (!scope.outlasts.is_empty(), "timer order"),
        (scope.crashes > 0, "crashes"),
        (scope.crash_within, "crashes between outputs"),
        (has_losses, "lost messages"),
        (has_duplicates, "duplicates"),
        (scope.partitions > 0, "partitions"),
        (scope.links > 0, "link failures"),
        (scope.cuts > 0, "connection cuts"),
        (roles.any(|role| !(role.is_asked && role.crashes && role.comes_back)), "limits on roles"),
        (scope.is_after_start(), "`after_start`"),
        (scope.persistence == crate::world::Persistence::Atomic, "`atomic_writes`"),
        (scope.bound.is_some(), "custom bound"),
    ];
    bounds.into_iter().filter(|(is_set, _)| *is_set).map(|(_, name)| name).collect()
}
