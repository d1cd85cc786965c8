//! Tests of storage. They run the real code on a simulated disk, with the writes of real nodes.

mod catalog;
mod damage;
mod failures;
mod full_disk;
mod identities;
mod marks;
mod mutation;
mod pinned;
mod seed;
mod simulated;
mod system;
mod variants;
mod workload;

use super::disk::Disk;
use super::{Identity, Storage, StorageError, Tuning};
use fastrand::Rng;
use quorate_core::node::{Chunk, Durable, Entry, Node, Write};
use quorate_core::paxos;
use quorate_machine::{Machine, NodeId};
use simulated::Simulated;
use std::path::Path;

/// Thresholds that a few hundred writes cross often.
const SMALL: Tuning =
    Tuning { segment: 1500, batch: 900, preallocate: 300, large_batch: 400, snapshot_step: 500 };

fn identity() -> Identity {
    Identity {
        cluster: *b"0123456789abcdef",
        node: NodeId(1),
        members: vec![1, 2, 3, 7],
        voters: 3,
        joined: None,
    }
}

fn is_full_tier() -> bool {
    std::env::var("QUORATE_TIER").is_ok_and(|tier| tier == "full")
}

fn seeded() -> Rng {
    let seed = std::env::var("QUORATE_SEED").map_or_else(|_| fastrand::u64(..), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={seed}");
    Rng::with_seed(seed)
}

impl Simulated {
    fn disk(&self) -> Disk {
        Disk::new(Path::new("data"), Box::new(self.clone()))
    }

    fn storage(&self, tuning: Tuning) -> Result<(Storage, Durable), StorageError> {
        Storage::open_on(self.disk(), &identity(), Some(identity().cluster), tuning)
    }
}

/// The part of a [`Durable`] that recovery must restore: all but an unfinished snapshot.
#[derive(PartialEq, Eq, Debug)]
struct Kept(u32, paxos::Durable<Entry, Chunk>);

impl Kept {
    fn of(durable: &Durable) -> Kept {
        Kept(durable.starts(), paxos::Durable { partial: None, ..durable.log().clone() })
    }
}

/// The writes of one node from its epoch on, and what each prefix of them folds into.
struct History {
    writes: Vec<Write>,
    states: Vec<Kept>,
}

impl History {
    fn new(writes: Vec<Write>) -> History {
        let mut durable = Durable::default();
        let mut states = vec![Kept::of(&durable)];
        for write in &writes {
            Node::persist(&mut durable, write);
            states.push(Kept::of(&durable));
        }
        History { writes, states }
    }

    /// The chunks of the snapshot that is unfinished after this many writes. A restarted node writes them again.
    fn unfinished(&self, count: usize) -> Vec<Write> {
        let mut chunks = Vec::new();
        for write in &self.writes[..count] {
            match write {
                Write::Log(paxos::Write::Chunk { at: 0, .. }) => chunks = vec![write.clone()],
                Write::Log(paxos::Write::Chunk { .. }) => chunks.push(write.clone()),
                Write::Checkpoint(_) => chunks.clear(),
                _ => {}
            }
        }
        chunks
    }
}
