//! A long outage of one replica, for property tests. Random partitions heal before a replica needs a snapshot.

use super::history::{Scope, World};
use super::property::replica;
use quorate_core::paxos::ReplicaRole;
use quorate_machine::NodeId;
use std::ops::Range;

const ABSENT: NodeId = NodeId(2);
const OTHERS: [NodeId; 2] = [NodeId(0), NodeId(1)];

/// The requests that [`ABSENT`] misses.
const OUTAGE: Range<u16> = 2..10;

/// Holds the requests of the outage until a partition isolates [`ABSENT`], and the next one until that has healed.
pub(super) fn with_outage(scope: Scope) -> Scope {
    let scope = scope
        .partitions(4)
        .bound("only replica 2 is cut off, until it has missed 8 requests", is_on_schedule);

    scope.asking(|world, node, _| match world.left().next_request {
        // A refused request would not let the log grow.
        request if OUTAGE.contains(&request) => is_isolated(world) && node != ABSENT && leads(world, node),
        request if request == OUTAGE.end => !is_isolated(world),
        _ => true,
    })
}

fn is_on_schedule(world: &World) -> bool {
    match world.left().next_request {
        request if request < OUTAGE.start => !is_isolated(world) && !world.is_cut(OTHERS[0], OTHERS[1]),
        request if request == OUTAGE.start => !world.is_cut(OTHERS[0], OTHERS[1]),
        request if request < OUTAGE.end => is_isolated(world),
        _ => true,
    }
}

fn is_isolated(world: &World) -> bool {
    OTHERS.iter().all(|other| world.is_cut(*other, ABSENT))
}

fn leads(world: &World, node: NodeId) -> bool {
    replica(world, node).is_some_and(|core| core.standing() == ReplicaRole::Leader)
}
