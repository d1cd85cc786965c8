//! Builds the refinement check for a scope: the cluster of Paxos replicas, its claims, and the mapping to
//! Paxos over slots.

use super::RefinesLog;
use crate::log::{
    diagram,
    history::{Scope, World},
    machine::Event,
    property::{self, keeps_execution},
};
use quorate::{
    refine::{OnWorld, Refinement, Refines, Waiver},
    trace::{Form, Mark},
};
use quorate_core::paxos::{Request, TimerKind};
use quorate_spec::Spec;

/// A simulated cluster of Paxos replicas, with the claim that it refines Paxos over slots.
pub type Refining = Refinement<OnWorld<RefinesLog>>;

/// The model to search for `scope`: the cluster with its claims, including refinement.
pub fn refining(scope: Scope) -> Refining {
    let mapping = mapping(&scope);
    refining_by(scope, mapping)
}

/// Like [`refining_by`], for random runs. They also end with a bare quorum.
pub(in crate::log) fn sampled(scope: Scope, mapping: RefinesLog) -> Refining {
    let model = property::claims(scope).claim(property::bare_quorum::after_some_requests);
    Refinement::new(model, OnWorld(mapping))
}

pub(in crate::log) fn mapping(scope: &Scope) -> RefinesLog {
    let mapping = RefinesLog::new(scope.replicas, scope.crashes);
    if keeps_execution(scope) { executing(scope, mapping) } else { mapping }
}

/// Like [`refining`], for a scope with a planted defect. All actions of the specification are waived.
/// Otherwise an action that the code never performs would fail the check, and hide whether the defect is
/// caught.
pub fn refining_with_a_defect(scope: Scope) -> Refining {
    let mapping = mapping(&scope);
    let kinds = Refines::specification(&mapping).kinds();
    let waive = |mapping: RefinesLog, kind| mapping.waive(Waiver { kind, reason: "a defect is planted" });
    refining_by(scope, kinds.into_iter().fold(mapping, waive))
}

/// Like [`refining`], with a given refinement mapping.
pub fn refining_by(scope: Scope, mapping: RefinesLog) -> Refining {
    Refinement::new(property::claims(scope), OnWorld(mapping))
}

/// Extends `mapping` to executed slots, and to the observers, snapshots and reads that `scope` has.
pub fn executing(scope: &Scope, mapping: RefinesLog) -> RefinesLog {
    let reads = scope.requests.iter().filter(|request| **request == Request::Confirm).count();
    let snapshots = scope.timers.contains_key(&TimerKind::Capture);
    mapping.executing(scope.config.core.observers, snapshots, reads)
}

/// The format of recorded traces. It includes the intervals of leaders and requests, and the specification's
/// state for each state of the world.
pub fn form() -> Form<Refining> {
    Form::serde().dotted(crate::BALLOT).marked(marks).beside_specification()
}

fn marks(model: &Refining, before: &World, event: &Event, after: &World) -> Vec<Mark> {
    diagram::marks(model.concrete(), before, event, after)
}
