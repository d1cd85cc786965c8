//! The schedule of smooth round robin refines the model `schedule`, for every snapshot within the bounds.

pub mod claim;

use crate::PROTOCOL;
use quorate::{check::Search, registry::Registry, trace::Form};
use quorate_model::balance::schedule;

/// Registers the exhaustive search of the round-robin schedule.
#[inline]
pub fn register(registry: &mut Registry) {
    for scope in schedule::scopes::all() {
        let (hosts, heaviest) = (scope.model.hosts as u64, scope.model.heaviest);
        let refining = claim::refining(scope.model);
        let search = Search::new(PROTOCOL, "schedule", refining, Form::serde().beside_specification());
        let search = search.kind("refinement").scope(scope.name, scope.says);
        registry.add(search.bound("hosts", hosts).bound("greatest weight", heaviest));
    }
}
