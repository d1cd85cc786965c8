//! The scopes, and Raft's safety properties.

use crate::node::Node;
use crate::storage::{Defect, Disk, Notice, Record};
use quorate::prelude::*;
use quorate_tokio::{Hosted, Tick};
use std::collections::BTreeSet;

/// A world of three nodes of openraft.
pub type Cluster = Scope<Hosted<Node>, History>;
type State = World<Hosted<Node>, History>;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
pub struct History {
    leaders: BTreeSet<(u64, NodeId)>,
    applied: BTreeSet<Record>,
    acknowledged: BTreeSet<u8>,
}

impl Ghost<Hosted<Node>> for History {
    fn observe(&mut self, at: NodeId, seen: &Observation<Hosted<Node>>) {
        match seen {
            Observation::Published(Notice::Leads { term }) => _ = self.leaders.insert((*term, at)),
            Observation::Published(Notice::Applied(record)) => _ = self.applied.insert(*record),
            Observation::Replied { response, .. } => self.acknowledged.extend(response),
            _ => {}
        }
    }
}

/// One timeout, with atomic writes and no faults.
pub fn one_election() -> Cluster {
    Scope::new("election", 3, Node(None)).timer(Tick, 1).claim(agreement)
}

/// A cluster with slow disks. Clients write once there has been a leader.
pub fn cluster(defect: Option<Defect>, timeouts: u8, writes: u16, crashes: u8) -> Cluster {
    let scope = Scope::new("cluster", 3, Node(defect)).timer(Tick, timeouts).slow_disk().crashes(crashes);
    let scope = scope.clients(writes, |world: &State, values| {
        if !world.ghost().leaders.is_empty() {
            values.push(world.left().next_request as u8);
        }
    });
    scope.claim(agreement).claim(durability)
}

fn agreement(claims: &mut Claims<Cluster>) {
    claims
        .always("one-leader", "a term has at most one leader", |_, world| {
            property::uniqueness("term", world.ghost().leaders.iter().map(|(term, _)| term))
        })
        .when(|_, world| !world.ghost().leaders.is_empty());
    claims
        .always("same-entries", "all nodes apply the same entry at an index", |_, world| {
            property::uniqueness("index", world.ghost().applied.iter().map(|record| record.index))
        })
        .when(|_, world| world.ghost().applied.len() > 1);
}

fn durability(claims: &mut Claims<Cluster>) {
    claims
        .always("durable", "an acknowledged write is on a majority of the disks", |_, world| {
            let has = |disk: &Disk, value| disk.log.iter().any(|record| record.value == Some(value));
            let copies = |value| world.nodes().iter().filter(|node| has(node.durable(), value)).count();
            world.ghost().acknowledged.iter().all(|value| copies(*value) >= 2)
        })
        .when(|_, world| !world.ghost().acknowledged.is_empty());
}
