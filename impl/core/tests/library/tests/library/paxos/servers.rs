//! A scripted cluster of servers. It asserts that two servers have equal states whenever they have executed
//! the same slots.

use crate::paxos::ledger::Ledger;
use quorate_core::paxos::server::clients::{ClientId, CommandId, Limits, Sequence, Table};
use quorate_core::paxos::server::{self, Config, Notice, Request, Response, Server, ServerChunk};
use quorate_core::paxos::{self, Message, ReplicaRole, TimerKind};
use quorate_machine::cluster::{Cluster, History};
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

pub(crate) type Command = server::Command<u8>;
pub(crate) type Chunk = ServerChunk<u64, Vec<u8>>;
pub(crate) type LedgerRequest = Request<u8, ()>;
pub(crate) type Answer = Response<u64, u64>;

/// For each applied index, the state of the first server that reached that index.
#[derive(Default)]
pub(crate) struct States(BTreeMap<u64, (Ledger, Table<u64>)>);

impl History<Server<Ledger>> for States {
    /// Checks claims PX-S13 and PX-S15: every server has the same state after a slot, whether it got there by
    /// log or by snapshot.
    fn stepped(&mut self, node: u16, server: &Server<Ledger>, _: &[Notice<u8>]) {
        let (applied, state) = (server.applied().0, (server.state().clone(), server.clients().clone()));
        let known = self.0.entry(applied).or_insert_with(|| state.clone());
        assert_eq!(*known, state, "server {node} differs before slot {applied}");
    }
}

/// A scripted cluster of servers that run a [`Ledger`], with methods to elect a leader and capture snapshots.
pub(crate) struct Ledgers(pub(crate) Cluster<Server<Ledger>, States>);

impl Deref for Ledgers {
    type Target = Cluster<Server<Ledger>, States>;
    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for Ledgers {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl Ledgers {
    pub(crate) fn new(config: Config) -> Self {
        Ledgers(Cluster::new(config, config.log.replicas + config.log.observers))
    }

    /// Fires the capture timer until the capture is complete, and returns how often it fired.
    pub(crate) fn capture_all(&mut self, node: u16) -> usize {
        let mut fired = 0;
        while self.driver(node).armed().contains(&TimerKind::Capture) {
            self.timer(node, TimerKind::Capture);
            fired += 1;
        }
        fired
    }

    /// Elects `node`, with all messages delivered.
    pub(crate) fn elect(&mut self, node: u16) {
        self.elect_among(node, &self.nodes().collect::<Vec<_>>());
    }

    /// Elects `node`, with only the messages between `nodes` delivered.
    pub(crate) fn elect_among(&mut self, node: u16, nodes: &[u16]) {
        self.timer(node, TimerKind::Election);
        self.deliver_among(nodes);
        self.lose_all();
        self.leads(node);
    }

    /// Elects `node` with the promise of `other`, and leaves the new leader's proposals in flight.
    pub(crate) fn promise(&mut self, node: u16, other: u16) {
        self.timer(node, TimerKind::Election);
        self.deliver_where(|(from, to, message)| {
            [from.0, to.0].contains(&other)
                && matches!(message, Message::Prepare { .. } | Message::Promise { .. })
        });
        self.leads(node);
    }

    fn leads(&self, node: u16) {
        let standing = self.machine(node).replica().standing();
        assert_eq!(standing, ReplicaRole::Leader, "server {node} should have been elected");
    }
}

pub(crate) fn stamp(client: u64, sequence: u64, acknowledged: u64) -> CommandId {
    CommandId { client: ClientId(client), sequence: Sequence(sequence), acknowledged: Sequence(acknowledged) }
}

/// A request to add an amount to the ledger. The request also acknowledges all of the client's earlier replies.
pub(crate) fn add(client: u64, sequence: u64, add: u8) -> LedgerRequest {
    Request::Execute { stamp: stamp(client, sequence, sequence), command: add }
}

/// A small configuration: a window of 8 slots, immediate commits, reads, and no other optional mechanism.
pub(crate) fn small() -> Config {
    let log = paxos::Config { commit_messages: true, reads: 8, retain: 0, ..paxos::Config::bare(3, 8) };
    let clients = Limits { residents: 2, sessions: 2, pipeline: 4 };
    Config { log, clients, compact_every: 0 }
}

pub(crate) fn done(output: u64) -> Answer {
    Response::Done { output }
}
