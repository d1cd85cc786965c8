//! What the generator of the stored logs (`examples/record`) shares with the tests that read them (`tests/logs.rs`).
//!
//! This library and the generator also compile against the release that wrote the data, so they use that release's names.
//! `data/README.md` describes the files.

#![allow(deprecated, reason = "superseded modules keep their formats")]

mod specimen;

pub use specimen::specimens;

use quorate_core::balance::{queries::Queries, store::Store};
use quorate_core::lives;
use quorate_core::lock::{Service, door::Door};
use quorate_core::paxos::forwarder::Forwarder;
use quorate_core::paxos::server::clients::{Known, Limits};
use quorate_core::paxos::server::{Command, Config, Server};
use quorate_core::paxos::{Slot, Value};
use quorate_machine::{Driver, Machine, NodeId, Plain, Replicated};
use serde::Serialize;

/// A complete server of the lock service: session front end, request forwarding and Paxos.
pub type LockNode = Door<Forwarder<Service>>;
/// A complete server of the registry and the keys: blocking queries, request forwarding and Paxos.
pub type StoreNode = Queries<Forwarder<Store>>;
/// A log record of a Paxos server.
pub type Record<A> = <Server<A> as Machine>::Write;

/// The replica whose log is stored.
pub const RECORDED: u16 = 1;

/// The configuration of the three replicas. Its limits are small, so that a short log has snapshots and evictions.
pub fn config() -> Config {
    let mut config = Config::new(3);
    config.clients = Limits { residents: 0, sessions: 3, pipeline: 4 };
    config.compact_every = 16;
    (config.log.chosen_every, config.log.retain) = (1, 4);
    (config.log.pre_vote, config.log.quorum_check) = (false, false);
    config
}

/// Encodes `values` in the `quorate-wire` log format, one record per value.
pub fn encode<T: Plain>(values: &[T]) -> Vec<u8> {
    let mut log = Vec::new();
    values.iter().for_each(|value| quorate_wire::append(value, &mut log));
    log
}

/// One line of JSON for each value. It names variants and fields in their order, and no types.
pub fn json_lines<T: Serialize>(values: &[T]) -> String {
    values
        .iter()
        .map(|value| serde_json::to_string(value).expect("expected stored types to have a JSON form") + "\n")
        .collect()
}

/// The records of the Paxos server among those of a node.
pub fn unwrap<W: Clone>(records: &[lives::Write<W>]) -> Vec<W> {
    let inner = |record: &lives::Write<W>| match record {
        lives::Write::Log(record) => Some(record.clone()),
        lives::Write::Life(_) => None,
    };
    records.iter().filter_map(inner).collect()
}

/// What a server knows after it has executed a slot.
#[derive(Serialize)]
pub struct Executed<O> {
    /// The slot.
    pub slot: u64,
    /// The clients that have a session.
    pub clients: Vec<u64>,
    /// The reply that a retry of the slot's command would get.
    pub reply: Option<O>,
}

/// Recovers a server from each prefix of `records`, as after a crash there. Returns the results of the slots, and the last state.
pub fn replay<A: Replicated>(records: &[Record<A>]) -> (Vec<Executed<A::Output>>, A) {
    let mut disk = <Server<A> as Machine>::Durable::default();
    let (mut executed, mut state, mut next) = (Vec::new(), A::default(), 0);
    for record in records {
        Server::<A>::persist(&mut disk, record);
        let driver = Driver::<Server<A>>::start(&config(), NodeId(RECORDED), &disk, &mut Vec::new());
        let server = driver.machine();
        assert!(!server.is_blind(), "the snapshot up to {} cannot be restored", disk.snapshot_upto());
        for slot in next..server.applied().0 {
            let known = match disk.entry(Slot(slot)).map(|entry| entry.value) {
                Some(Value::Command(Command::Execute { stamp, .. })) => server.clients().known(&stamp),
                _ => Known::New,
            };
            let reply = if let Known::Executed(reply) = known { Some(reply.clone()) } else { None };
            let mut clients: Vec<u64> = server.clients().clients().map(|client| client.0).collect();
            clients.sort_unstable();
            executed.push(Executed { slot, clients, reply });
        }
        (next, state) = (server.applied().0, server.state().clone());
    }
    (executed, state)
}
