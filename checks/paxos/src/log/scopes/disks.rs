//! The scopes in which a replica may lose its disk, and restart under its old id with an empty disk.

use super::{scope, slots};
use crate::log::{
    core::Part,
    dead::dead,
    history::{Scope, World},
    machine::Setup,
};
use quorate::world::{CrashLoss, Persistence};
use quorate_core::paxos::{Config, Durable, Write};
use quorate_machine::NodeId;

/// The epoch of a replica's disk after the replica has lost `lost` disks.
fn epoch(id: NodeId, lost: u8) -> u64 {
    10 * (1 + u64::from(lost)) + u64::from(id.0)
}

/// An empty disk with a new epoch, which no other replica has recorded.
fn new_disk(id: NodeId, lost: u8) -> Durable<u8, Part> {
    Durable::blank(epoch(id, lost))
}

/// Like `new_disk`, but every replica except replica 1 starts with a disk that is already admitted.
pub(in crate::log) fn new_beside_others(id: NodeId, lost: u8) -> Durable<u8, Part> {
    let mut disk = new_disk(id, lost);
    if lost == 0 && id != NodeId(1) {
        disk.apply(&Write::Admitted(epoch(id, 0)));
    }
    disk
}

/// Like `new_disk`, but the first disks of three replicas have admitted each other.
pub(in crate::log) fn admitted_at_first(id: NodeId, lost: u8) -> Durable<u8, Part> {
    let mut disk = new_disk(id, lost);
    if lost == 0 {
        disk.apply(&Write::Admitted(epoch(id, 0)));
        for node in (0..3).map(NodeId).filter(|node| *node != id) {
            disk.apply(&Write::Known { node, epoch: epoch(node, 0) });
        }
    }
    disk
}

/// The state constraint of [`lost_disk`]: replica 1 never campaigns, and loses its disk in each crash. The
/// other replicas keep their disks.
fn loses_one(world: &World) -> bool {
    let past = world.ghost();
    slots::<1>(world)
        && past.started.keys().all(|ballot| ballot.node != NodeId(1))
        && (0..).map(NodeId).zip(world.nodes()).all(|(id, node)| {
            let crashed = past.starts.get(&id).copied().unwrap_or_default().saturating_sub(1);
            if id == NodeId(1) { crashed == node.disks_lost() } else { node.disks_lost() == 0 }
        })
}

/// Replica 1 joins two established replicas with a new disk. It may lose that disk before or after it is
/// admitted. The other two replicas lead, one after the other.
pub fn lost_disk() -> Scope {
    Scope {
        crashes: 1,
        crash_takes: CrashLoss::Disk,
        persistence: Persistence::Atomic,
        disk: new_beside_others,
        dead: Some(dead),
        ..scope("lost-disk", 1, 2, 2)
    }
    .bound("1 slot, only replica 1 has a new disk, may lose it, and never campaigns", loses_one)
}

/// Like [`lost_disk`], in a cluster of two. A crash of replica 0 may erase its unsynced record of replica 1's
/// new disk.
pub fn lost_record() -> Scope {
    let words =
        "1 slot, replica 0 may crash, only replica 1 has a new disk, may lose it, and never campaigns";
    Scope {
        name: "lost-record",
        replicas: 2,
        config: Setup::of(Config::bare(2, 1)),

        crashes: 2,
        crash_takes: CrashLoss::Either,
        persistence: Persistence::Asynchronous,
        ..lost_disk()
    }
    .bound(words, loses_one)
}

/// Three replicas start with new disks and admit each other. One replica may lose its disk, and one becomes
/// leader.
pub fn new_disks() -> Scope {
    Scope {
        crashes: 1,
        crash_takes: CrashLoss::Disk,
        persistence: Persistence::Atomic,
        disk: new_disk,
        dead: Some(dead),
        ..scope("new-disks", 1, 1, 1)
    }
    .bound("1 slot", slots::<1>)
}
