//! A disk that fills while a snapshot is written.

use super::simulated::{Fault, Simulated};
use super::{Kept, SMALL, seeded, workload};
use crate::storage::StorageError;
use quorate_core::node::{Durable, Node, Write};
use quorate_core::paxos::{self, Slot};
use quorate_machine::Machine;
use std::io::ErrorKind;

/// A node's writes up to its first checkpoint, which the snapshot's first chunk splits.
struct FirstSnapshot {
    upto: Slot,
    before: Vec<Write>,
    first_chunk: Write,
    after: Vec<Write>,
}

impl FirstSnapshot {
    fn draw() -> FirstSnapshot {
        let mut writes = workload::random(&mut seeded(), 60);
        let end = writes.iter().position(|write| matches!(write, Write::Checkpoint(_))).unwrap();
        writes.truncate(end + 1);

        let is_first_chunk = |write: &Write| matches!(write, Write::Log(paxos::Write::Chunk { at: 0, .. }));
        let after = writes.split_off(writes.iter().rposition(is_first_chunk).unwrap() + 1);
        let first_chunk = writes.pop().unwrap();
        let Write::Log(paxos::Write::Chunk { upto, .. }) = first_chunk else { unreachable!() };
        FirstSnapshot { upto, before: writes, first_chunk, after }
    }

    /// Stores the writes on a disk that is full once, just after the first chunk.
    fn store(&self, disk: &Simulated) -> Result<(), StorageError> {
        let (mut storage, _) = disk.storage(SMALL).unwrap();
        storage.watch_space();
        storage.append(&self.before).unwrap();
        storage.append(std::slice::from_ref(&self.first_chunk)).unwrap();

        disk.fail_after(0, Fault::Error(ErrorKind::StorageFull));
        storage.append(&self.after)
    }
}

#[test]
fn a_snapshot_of_slots_that_the_log_has_is_dropped_and_the_log_is_kept() {
    let mut snapshot = FirstSnapshot::draw();
    snapshot.before.push(Write::Log(paxos::Write::Chosen(snapshot.upto)));

    let disk = Simulated::new(0);
    snapshot.store(&disk).unwrap();
    disk.lose_power();

    let mut expected = Durable::default();
    for write in snapshot.before.iter().chain(&snapshot.after) {
        if !matches!(write, Write::Log(paxos::Write::Chunk { .. }) | Write::Checkpoint(_)) {
            Node::persist(&mut expected, write);
        }
    }
    assert_eq!(Kept::of(&disk.storage(SMALL).unwrap().1), Kept::of(&expected));
}

#[test]
fn a_snapshot_that_is_ahead_of_the_log_is_never_dropped() {
    let mut snapshot = FirstSnapshot::draw();
    snapshot.before.clear();
    assert!(snapshot.store(&Simulated::new(0)).unwrap_err().is_full());
}
