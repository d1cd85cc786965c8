//! The bounds of a scope that a timed run ignores. The faults that it requests are not among them: plans must have those.

use crate::world::{Checkable, Ghost, NetworkKind, Scope};
use quorate_machine::NodeId;

/// Their names, worded to follow "the scope's".
pub(super) fn bounds<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>) -> Vec<&'static str> {
    let has_default_network = scope.network == NetworkKind::Monotone && scope.replicas > 1;
    let mut roles = (0..scope.replicas).map(|id| scope.role_of(NodeId(id)));

    let bounds = [
        (!scope.requests.is_empty(), "requests"),
        (scope.clients.is_some(), "clients"),
        (scope.readers.filter.is_some(), "filter `asking`"),
        (!scope.timers.is_empty() || !scope.role_timers.is_empty() || scope.omits_timers, "timer budgets"),
        (!scope.outlasts.is_empty(), "timer order"),
        (has_default_network, "lost messages"),
        (has_default_network, "duplicates"),
        (roles.any(|role| !(role.is_asked && role.crashes && role.comes_back)), "limits on roles"),
        (scope.is_after_start(), "`after_start`"),
        (scope.persistence == crate::world::Persistence::Atomic, "`atomic_writes`"),
        (scope.bound.is_some(), "custom bound"),
        (scope.settings.clock.is_some(), "clock"),
    ];
    bounds.into_iter().filter(|(is_set, _)| *is_set).map(|(_, name)| name).collect()
}
