//! A scripted cluster of servers. Any two that have executed the same slots are equal.

use crate::ledger::Ledger;
use quorate_core::paxos::server::clients::{ClientId, CommandId, Limits, Sequence, Table};
use quorate_core::paxos::server::{self, Config, Notice, Request, Response, Server, ServerChunk};
use quorate_core::paxos::{self, Message, ReplicaRole, TimerKind};
use quorate_machine::cluster::{Cluster, History};
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

pub(crate) type Command = server::Command<u8>;
pub(crate) type Chunk = ServerChunk<u64, Vec<u8>>;
pub(crate) type Ask = Request<u8, ()>;
pub(crate) type Answer = Response<u64, u64>;

/// By slot, the state before it.
#[derive(Default)]
pub(crate) struct States(BTreeMap<u64, (Ledger, Table<u64>)>);

impl History<Server<Ledger>> for States {
    /// PX-S13 and PX-S15: the state at a slot is the same wherever and however it was reached.
    fn stepped(&mut self, node: u16, server: &Server<Ledger>, _: &[Notice<u8>]) {
        let (applied, state) = (server.applied().0, (server.state().clone(), server.clients().clone()));
        let known = self.0.entry(applied).or_insert_with(|| state.clone());
        assert_eq!(*known, state, "server {node} differs before slot {applied}");
    }
}

/// A scripted cluster, and the verbs of Paxos.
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

    /// Fires the capture timer until nothing is being captured, and says how often.
    pub(crate) fn capture_all(&mut self, node: u16) -> usize {
        let mut fired = 0;
        while self.driver(node).armed().contains(&TimerKind::Capture) {
            self.timer(node, TimerKind::Capture);
            fired += 1;
        }
        fired
    }

    /// Campaigns with the whole network at work.
    pub(crate) fn elect(&mut self, node: u16) {
        self.elect_among(node, &self.nodes().collect::<Vec<_>>());
    }

    /// Campaigns while only these hear each other.
    pub(crate) fn elect_among(&mut self, node: u16, nodes: &[u16]) {
        self.timer(node, TimerKind::Election);
        self.deliver_among(nodes);
        self.lose_all();
        self.leads(node);
    }

    /// Has `node` promised by `other`, and keeps what it proposes again on its way.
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
        assert_eq!(standing, ReplicaRole::Leader, "server {node} was elected");
    }
}

pub(crate) fn stamp(client: u64, sequence: u64, acknowledged: u64) -> CommandId {
    CommandId { client: ClientId(client), sequence: Sequence(sequence), acknowledged: Sequence(acknowledged) }
}

/// The command `add` of a client that has every earlier answer.
pub(crate) fn add(client: u64, sequence: u64, add: u8) -> Ask {
    Request::Execute { stamp: stamp(client, sequence, sequence), command: add }
}

/// The protocol without what production adds to it, a window of 8 slots, and followers who are told at once.
pub(crate) fn small() -> Config {
    let log = paxos::Config { commit_messages: true, reads: 8, retain: 0, ..paxos::Config::bare(3, 8) };
    let clients = Limits { residents: 2, sessions: 2, pipeline: 4 };
    Config { log, clients, compact_every: 0 }
}

pub(crate) fn done(output: u64) -> Answer {
    Response::Done { output }
}
