//! A run for the board: the production core reaches agreement although messages are lost and copied and a leader
//! crashes.
//!
//! The wild scope is too large for a search. The run is found at random and then shortened, until no event can be removed.

use super::{
    history::{Model, NodeIncarnation, Scope, World},
    scopes,
};
use crate::{
    PROTOCOL,
    refine::{
        RefinesLog,
        claim::{Refining, form},
    },
};
use quorate::{
    refine::{OnWorld, Refinement},
    registry::{Demonstration, Registry},
    simulate::Plan,
    world::{NetworkKind, RestartPolicy},
};
use quorate_core::paxos::{Slot, Value};
use quorate_flat::Set;
use quorate_spec::{Claims, Tier};

const SCOPE: &str = "storm";
/// The claim that the run shows.
pub const ID: &str = "survives";
const TEXT: &str = "all replicas agree, although messages were lost and copied and a leader crashed";

/// The seeds that are tried, in order, and the greatest length of a run.
pub const RUNS: Plan = Plan { seeds: 0..2000, steps: 300 };

/// The number of suitable runs that are compared; the shortest is kept.
pub const COMPARED: usize = 12;

/// Adds the demonstration.
#[inline]
pub fn register(registry: &mut Registry) {
    let says = "production code under loss, copies, crashes and a change of leader";
    let wild = Demonstration::new(PROTOCOL, "core", wild(), form(), ID).scope(SCOPE, says);
    registry.add(wild.seeds(RUNS.seeds).steps(RUNS.steps).compared(COMPARED).in_tier(Tier::Full));
}

/// The wild scope, in which a crashed replica stays down for a while, with the claim that the cluster survives it.
pub fn wild() -> Refining {
    let mut scope: Scope = Scope { name: SCOPE, comeback: RestartPolicy::Later, ..scopes::wild() };
    // With pre-votes two replicas hardly ever campaign against each other.
    scope.config.core.pre_vote = false;
    let mapping = RefinesLog::new(scope.replicas, scope.crashes);
    Refinement::new(Model::new(scope).claim(claims), OnWorld(mapping))
}

fn claims(claims: &mut Claims<Model>) {
    claims.sometimes(ID, TEXT, survives);
}

/// Messages were lost and copied, two leaders proposed in the first slot, and one of them has crashed since. Now every
/// replica is up and has learned a command in that slot.
fn survives(model: &Model, world: &World) -> bool {
    let (left, ghost) = (world.left(), world.ghost());
    let NetworkKind::Lossy { drops, duplicates } = model.scope().network else { return false };
    let faults = left.drops < drops && left.duplicates < duplicates;
    let first = Slot(0);
    let proposers: Set<_> =
        ghost.proposed.keys().filter(|(_, slot)| *slot == first).map(|(ballot, _)| ballot.node).collect();
    let life = |ballot| ghost.started.get(ballot).copied().unwrap_or_default();
    let ended = |(node, start): NodeIncarnation| ghost.starts.get(&node).is_some_and(|now| *now > start);
    let fallen = ghost.proposed.keys().any(|(ballot, slot)| *slot == first && ended(life(ballot)));
    let learned = |id| matches!(ghost.learned.get(&(id, first)), Some(Value::Command(_)));
    let all = model.ids().all(|id| world.node(id).driver().is_some() && learned(id));
    faults && proposers.len() > 1 && fallen && all
}
