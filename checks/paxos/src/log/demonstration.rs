//! A demonstration run for the explorer: the production core reaches agreement although messages are lost and
//! duplicated and a leader crashes.
//!
//! The scope `wild` is too large for an exhaustive search. The run is found at random and then shrunk until
//! no event can be removed.

use super::{
    history::{Model, NodeIncarnation, Scope, World},
    scopes,
};
use crate::{
    PROTOCOL,
    log::{
        mapping::RefinesLog,
        mapping::claim::{Refining, form},
    },
};
use quorate::{
    check::Demonstration,
    refine::{OnWorld, Refinement},
    registry::Registry,
    simulate::SeededRuns,
    world::{NetworkKind, RestartPolicy},
};
use quorate_core::paxos::{Slot, Value};
use quorate_flat::Set;
use quorate_spec::{Claims, Tier};

const SCOPE: &str = "storm";
/// The id of the claim that the run demonstrates.
pub const ID: &str = "survives";
const TEXT: &str = "all replicas agree, although messages were lost and duplicated and a leader crashed";

/// The seeds to try, in order, and the maximum length of a run.
pub const RUNS: SeededRuns = SeededRuns { seeds: 0..2000, steps: 300 };

/// How many runs that satisfy the claim are collected. The shortest of them is kept.
pub const COMPARED: usize = 12;

/// Adds the demonstration.
#[inline]
pub fn register(registry: &mut Registry) {
    let says = "production code under message loss, duplication, crashes and a leader change";
    let wild = Demonstration::new(PROTOCOL, "core", wild(), form(), ID).scope(SCOPE, says);
    registry.add(wild.seeds(RUNS.seeds).steps(RUNS.steps).compared(COMPARED).in_tier(Tier::Full));
}

/// The scope `wild` with delayed restarts, and with the claim that the cluster survives its faults.
pub fn wild() -> Refining {
    let mut scope: Scope = Scope { name: SCOPE, comeback: RestartPolicy::Later, ..scopes::wild() };
    // Disable pre-votes, because with them two replicas hardly ever campaign against each other.
    scope.config.core.pre_vote = false;
    let mapping = RefinesLog::new(scope.replicas, scope.crashes);
    Refinement::new(scope.claim(claims), OnWorld(mapping))
}

fn claims(claims: &mut Claims<Model>) {
    claims.sometimes(ID, TEXT, survives);
}

/// Whether the run shows all of the following. Messages were lost and duplicated. Two leaders proposed in the
/// first slot, and one of them crashed afterwards. Every replica is now up and has learned a command in that
/// slot.
fn survives(model: &Model, world: &World) -> bool {
    let (left, ghost) = (world.left(), world.ghost());
    let NetworkKind::Lossy { drops, duplicates } = model.network else { return false };
    let faults = left.drops < drops && left.duplicates < duplicates;
    let first = Slot(0);
    let proposers: Set<_> =
        ghost.proposed.keys().filter(|(_, slot)| *slot == first).map(|(ballot, _)| ballot.node).collect();
    let owner = |ballot| ghost.started.get(ballot).copied().unwrap_or_default();
    let ended = |(node, start): NodeIncarnation| ghost.starts.get(&node).is_some_and(|now| *now > start);
    let crashed = ghost.proposed.keys().any(|(ballot, slot)| *slot == first && ended(owner(ballot)));
    let learned = |id| matches!(ghost.learned.get(&(id, first)), Some(Value::Command(_)));
    let all = model.ids().all(|id| world.node(id).driver().is_some() && learned(id));
    faults && proposers.len() > 1 && crashed && all
}
