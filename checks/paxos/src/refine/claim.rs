//! The refinement of a scope: the world of cores, its claims, and the mapping to Paxos over slots.

use super::log::RefinesLog;
use crate::log::{
    diagram,
    history::{Model, Scope, World},
    machine::Event,
    property::{self, keeps_execution},
};
use quorate::{
    refine::{OnWorld, Refinement, Refines, Waiver},
    trace::{Form, Mark},
};
use quorate_core::paxos::{Request, TimerKind};
use quorate_spec::Spec;

/// A world of cores, with the claim that it refines Paxos over slots.
pub type Refining = Refinement<OnWorld<RefinesLog>>;

/// The refinement that a check of `scope` searches.
pub fn refining(scope: Scope) -> Refining {
    let mapping = mapping(&scope);
    refining_by(scope, mapping)
}

fn mapping(scope: &Scope) -> RefinesLog {
    let mapping = RefinesLog::new(scope.replicas, scope.crashes);
    if keeps_execution(scope) { executing(scope, mapping) } else { mapping }
}

/// The refinement of a scope with a planted defect. A normal refinement fails if the code never performs some action of the
/// specification. That would hide whether the defect is caught, so all actions are waived here.
pub fn refining_with_a_defect(scope: Scope) -> Refining {
    let mapping = mapping(&scope);
    let kinds = Refines::specification(&mapping).kinds();
    let waive = |mapping: RefinesLog, kind| mapping.waive(Waiver { kind, reason: "a defect is planted" });
    refining_by(scope, kinds.into_iter().fold(mapping, waive))
}

/// The refinement of a scope with a given mapping.
pub fn refining_by(scope: Scope, mapping: RefinesLog) -> Refining {
    Refinement::new(property::claims(Model::new(scope)), OnWorld(mapping))
}

/// The mapping extended to execution, with the observers, snapshots and reads of the scope.
pub fn executing(scope: &Scope, mapping: RefinesLog) -> RefinesLog {
    let reads = scope.requests.iter().filter(|request| **request == Request::Confirm).count();
    let snapshots = scope.timers.contains_key(&TimerKind::Capture);
    mapping.executing(scope.config.core.observers, snapshots, reads)
}

/// How runs are recorded: with the intervals of leaders and requests, and with the specification's state
/// beside each state of the world.
pub fn form() -> Form<Refining> {
    Form::serde().marked(marks).beside_specification()
}

fn marks(model: &Refining, before: &World, event: &Event, after: &World) -> Vec<Mark> {
    diagram::marks(model.concrete(), before, event, after)
}
