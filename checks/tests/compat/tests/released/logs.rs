//! Log records and snapshot chunks that 30a3ba3 wrote. If a test here fails, change the code and never the data.

#![allow(deprecated, reason = "superseded modules keep their formats")]

use quorate_compat::{
    LockNode, RECORDED, Record, StoreNode, config, encode, json_lines, replay, specimens, unwrap,
};
use quorate_core::balance::{reaping::ReapingStore, store::Store};
use quorate_core::lives;
use quorate_core::lock::{Service, door};
use quorate_machine::{Driver, Machine, NodeId, Output, Plain, Replicated};
use quorate_wire::Records;
use std::fs;

fn read(file: &str) -> Vec<u8> {
    fs::read(format!("{}/data/logs/{file}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// The records of a file, which must all decode, and encode to the same bytes again.
fn decode<T: Plain>(file: &str) -> Vec<T> {
    let bytes = read(file);
    let mut reader = Records::<T>::new(&bytes);
    let records: Vec<T> = reader.by_ref().collect();
    assert_eq!(reader.whole(), bytes.len(), "record {} of {file} does not decode", records.len() + 1);
    assert!(encode(&records) == bytes, "{file} encodes to other bytes");
    records
}

fn assert_lines(found: &str, file: &str) {
    let expected = String::from_utf8(read(file)).unwrap();
    for (number, (found, expected)) in (1..).zip(found.lines().zip(expected.lines())) {
        assert!(found == expected, "line {number} of {file}\nexpected {expected}\n   found {found}");
    }
    assert_eq!(found.lines().count(), expected.lines().count(), "the number of lines of {file}");
}

#[test]
fn every_variant_and_field_of_the_lock_service_decodes_to_what_was_stored() {
    let records = decode::<<LockNode as Machine>::Write>("lock-specimens.log");
    assert_lines(&json_lines(&records), "lock-specimens.jsonl");
}

#[test]
fn every_variant_and_field_of_the_store_decodes_to_what_was_stored() {
    let records = decode::<<StoreNode as Machine>::Write>("store-specimens.log");
    assert_lines(&json_lines(&records), "store-specimens.jsonl");
}

#[test]
fn the_specimens_hold_every_variant_and_field_that_can_be_stored_today() {
    assert_lines(&json_lines(&specimens::<<LockNode as Machine>::Write>()), "lock-specimens.jsonl");
    assert_lines(&json_lines(&specimens::<<StoreNode as Machine>::Write>()), "store-specimens.jsonl");
}

fn assert_replays<A: Replicated>(stem: &str, records: &[Record<A>]) {
    let (executed, state) = replay::<A>(records);
    assert_lines(&json_lines(&executed), &format!("{stem}.jsonl"));
    let stored = A::restore(&decode(&format!("{stem}.snapshot")));
    assert_eq!(Some(&state), stored.as_ref(), "the final state of {stem}");

    // Without its snapshots, the log is executed from the first slot to the last.
    let is_entry =
        |record: &&Record<A>| !matches!(record, Record::<A>::Chunk { .. } | Record::<A>::Snapshot { .. });
    let entries = Vec::from_iter(records.iter().filter(is_entry).cloned());
    assert!(entries.len() < records.len(), "{stem} has no snapshot");
    let (executed, from_entries) = replay::<A>(&entries);
    assert_lines(&json_lines(&executed), &format!("{stem}.jsonl"));
    assert_eq!(from_entries, state, "the final state of {stem} without its snapshots");
}

/// Asserts that the node, which had been started twice, starts from the stored log in its third incarnation.
fn assert_restarts<M: Machine<Write = lives::Write<W>>, W>(config: &M::Config, records: &[M::Write]) {
    let (mut disk, mut outputs) = (M::Durable::default(), Vec::new());
    records.iter().for_each(|record| M::persist(&mut disk, record));
    Driver::<M>::start_checked(config, NodeId(RECORDED), &disk, &mut outputs);
    assert!(outputs.iter().any(|output| matches!(output, Output::Write(lives::Write::Life(3)))));
}

#[test]
fn the_log_of_a_lock_server_replays_to_the_same_replies_and_state() {
    assert_replays::<Service>("lock-server", &decode("lock-server.log"));
}

#[test]
fn the_log_of_a_store_server_replays_to_the_same_replies_and_state() {
    assert_replays::<Store>("store-server", &decode("store-server.log"));
    assert_replays::<ReapingStore>("store-server", &decode("store-server.log"));
}

#[test]
fn the_log_of_a_lock_front_end_on_a_forwarder_replays_to_the_same_replies_and_state() {
    let records = decode("lock-node.log");
    assert_replays::<Service>("lock-node", &unwrap(&records));
    let config = door::Config { log: config(), queue: 8, greetings: 8, timeouts_ms: (1_000, 9_000) };
    assert_restarts::<LockNode, _>(&config, &records);
}

#[test]
fn the_log_of_a_query_server_on_a_forwarder_replays_to_the_same_replies_and_state() {
    let records = decode("store-node.log");
    assert_replays::<Store>("store-node", &unwrap(&records));
    assert_restarts::<StoreNode, _>(&config(), &records);
}
