//! The logs of the lock service still decode, and execute to the same replies and state.

use crate::records::{assert_lines, decode, decode_node};
use crate::specimen::specimens;
use quorate_core::incarnation;
use quorate_core::lock::{Service, ServiceOutput};
use quorate_core::paxos::server::clients::{CommandStatus, Limits};
use quorate_core::paxos::server::{Command, Config, Server};
use quorate_core::paxos::{Slot, Value};
use quorate_machine::{Driver, Machine, NodeId, Replicated};
use serde::Serialize;

type Record = <Server<Service> as Machine>::Write;
type NodeRecord = incarnation::Write<Record>;

/// The replica whose log is stored.
const RECORDED: NodeId = NodeId(1);

/// The configuration of the three replicas. Its limits are small, so that a short log has snapshots and evictions.
fn config() -> Config {
    let mut config = Config::new(3);
    config.clients = Limits { residents: 0, sessions: 3, pipeline: 4 };
    config.compact_every = 16;
    config.log.chosen_every = 1;
    config.log.retain = 4;
    config.log.pre_vote = false;
    config.log.quorum_check = false;
    config
}

/// What a server knows after it has executed a slot.
#[derive(Serialize)]
struct Executed {
    slot: u64,
    /// The clients that have a session.
    clients: Vec<u64>,
    /// The reply that a retry of the slot's command would get.
    reply: Option<ServiceOutput>,
}

/// Recovers a server from each prefix of `records`, as after a crash there. Returns the results of the slots, and the
/// last state.
fn replay(records: &[Record]) -> (Vec<Executed>, Service) {
    let mut disk = <Server<Service> as Machine>::Durable::default();
    let mut executed = Vec::new();
    let mut state = Service::default();
    let mut next = 0;
    for record in records {
        Server::<Service>::persist(&mut disk, record);
        let driver = Driver::<Server<Service>>::start(&config(), RECORDED, &disk, &mut Vec::new());
        let server = driver.machine();
        assert!(!server.is_blind(), "the snapshot up to {} cannot be restored", disk.snapshot_upto());

        for slot in next..server.applied().0 {
            let status = match disk.entry(Slot(slot)).map(|entry| entry.value) {
                Some(Value::Command(Command::Execute { stamp, .. })) => server.clients().known(&stamp),
                _ => CommandStatus::New,
            };
            let reply = if let CommandStatus::Executed(reply) = status { Some(reply.clone()) } else { None };
            let mut clients: Vec<u64> = server.clients().clients().map(|client| client.0).collect();
            clients.sort_unstable();
            executed.push(Executed { slot, clients, reply });
        }
        next = server.applied().0;
        state = server.state().clone();
    }
    (executed, state)
}

fn assert_replays(stem: &str, records: &[Record]) {
    let (executed, state) = replay(records);
    assert_lines(&executed, &format!("{stem}.jsonl"));
    let stored = Service::restore(&decode(&format!("{stem}.snapshot")));
    assert_eq!(Some(&state), stored.as_ref(), "the final state of {stem}");

    // Without its snapshots, the log is executed from the first slot to the last.
    let is_entry = |record: &&Record| !matches!(record, Record::Chunk { .. } | Record::Snapshot { .. });
    let entries = Vec::from_iter(records.iter().filter(is_entry).cloned());
    assert!(entries.len() < records.len(), "{stem} has no snapshot");
    let (executed, from_entries) = replay(&entries);
    assert_lines(&executed, &format!("{stem}.jsonl"));
    assert_eq!(from_entries, state, "the final state of {stem} without its snapshots");
}

#[test]
fn every_variant_and_field_decodes_to_what_was_stored() {
    for stem in ["lock-specimens", "lock-hash-specimens"] {
        assert_lines(&decode::<NodeRecord>(&format!("{stem}.log")), &format!("{stem}.jsonl"));
    }
}

#[test]
fn the_specimens_hold_every_variant_and_field_that_can_be_stored_today() {
    assert_lines(&specimens::<NodeRecord>(), "lock-hash-specimens.jsonl");
}

#[test]
fn the_log_of_a_server_replays_to_the_same_replies_and_state() {
    assert_replays("lock-server", &decode("lock-server.log"));
}

#[test]
fn the_log_of_a_node_replays_to_the_same_replies_and_state() {
    assert_replays("lock-node", &decode_node("lock-node.log"));
}
