//! The logs of a service registry with keys still read, for a program that has its own copy of that state machine.
//!
//! The records around its commands, replies and chunks are those of the Paxos server, so they must not change.

mod schema;

use crate::records::{assert_lines, decode, decode_node, lines};
use crate::specimen::specimens;
use quorate_core::incarnation;
use quorate_core::paxos::server::{Command, ServerChunk};
use quorate_core::paxos::{Durable, Slot, Write};

type Record = Write<Command<schema::Command>, ServerChunk<schema::Output, schema::Chunk>>;
type NodeRecord = incarnation::Write<Record>;

fn assert_reads(stem: &str, records: &[Record]) {
    let mut disk = Durable::default();
    for record in records {
        disk.apply(record);
    }
    let executed = Slot(lines(&format!("{stem}.jsonl")).len() as u64);
    assert_eq!(disk.chosen, executed, "the chosen slots of {stem}");

    let snapshot = disk.snapshot_upto();
    assert!(snapshot > Slot(0), "{stem} has no snapshot");
    for slot in snapshot.0..executed.0 {
        assert!(disk.entry(Slot(slot)).is_some(), "{stem} lacks slot {slot}");
    }

    let chunks = decode::<schema::Chunk>(&format!("{stem}.snapshot"));
    assert!(
        matches!(chunks[..], [schema::Chunk::Registry(_), .., schema::Chunk::Keys(_)]),
        "the final state of {stem}: {chunks:?}"
    );
}

#[test]
fn every_variant_and_field_decodes_to_what_was_stored() {
    for stem in ["store-specimens", "store-hash-specimens"] {
        assert_lines(&decode::<NodeRecord>(&format!("{stem}.log")), &format!("{stem}.jsonl"));
    }
}

#[test]
fn the_schema_has_exactly_the_stored_variants_and_fields() {
    assert_lines(&specimens::<NodeRecord>(), "store-hash-specimens.jsonl");
}

#[test]
fn the_log_of_a_server_restores_its_snapshot_and_every_later_entry() {
    assert_reads("store-server", &decode("store-server.log"));
}

#[test]
fn the_log_of_a_node_restores_its_snapshot_and_every_later_entry() {
    assert_reads("store-node", &decode_node("store-node.log"));
}
