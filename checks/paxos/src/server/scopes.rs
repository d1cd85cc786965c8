//! The scopes (search bounds) for the Paxos server.

use super::{
    core::{Asked, Message, ask},
    history::{History, Model, Scope, World},
    limits::{LIMITS, REPLICAS},
    machine::Wrapped,
    planted::{Defect, Setup},
    property::{at_last, claims},
};
use crate::log::{dead::is_dead, scopes::call};
use quorate::world::{Envelope, NetworkKind, Node, Persistence, Postcard, RestartPolicy};
use quorate_core::{
    paxos::server::clients::ClientId,
    paxos::{
        self, Ballot, Slot, TimerKind,
        server::{Config, Request},
    },
};
use quorate_flat::Map;
use quorate_machine::NodeId;
use std::sync::Arc;

/// The production configuration with all mechanisms enabled. Its limits are so small that a short run
/// exercises every mechanism.
fn cramped() -> Config {
    let log = paxos::Config {
        window: 4,
        batch: 2,
        queue: 2,
        chunk: 2,
        chunks: 1,
        reach: 8,
        chosen_every: 3,
        retain: 2,
        reads: 2,
        observers: 1,
        peer_window: 6,
        message_bytes: 2,
        pin_bytes: 16 * paxos::Config::SLOT as u32,
        ..paxos::Config::new(REPLICAS)
    };
    Config { log, clients: LIMITS, compact_every: 5 }
}

/// Like [`wild`], with the optional mechanisms off: no pre-votes, no per-peer windows, no observer, no quorum
/// check and no limit on message size. Snapshots are sent two chunks at a time.
pub fn plain_wild() -> Scope {
    let mut scope = Scope { name: "wild-plain", replicas: REPLICAS, ..wild() };
    let log = &mut scope.config.server.log;
    (log.pre_vote, log.quorum_check, log.observers) = (false, false, 0);
    (log.peer_window, log.message_bytes, log.chunks) = (0, 0, 2);
    scope
}

/// All faults at once, for random runs: three servers and an observer, with snapshots, sessions, reads,
/// transfers and stops. Clients retry at other servers. Servers crash, also between two effects of one step,
/// and lose unsynced writes. The network loses, duplicates and reorders messages, and is partitioned.
/// Messages and log records are encoded and decoded.
pub fn wild() -> Scope {
    let config = cramped();
    let mut scope =
        Scope::new("wild", REPLICAS + config.log.observers, Setup { server: config, defect: None })
            .no_other_timers();
    scope.timers = Map::from([
        (TimerKind::Election, 255),
        (TimerKind::Heartbeat, 255),
        (TimerKind::Resend, 255),
        (TimerKind::Capture, 255),
    ]);
    scope = scope.clients(2_000, ask_anything);
    scope.crashes = 100;
    scope.crash_within = true;
    scope.comeback = RestartPolicy::Later;
    scope.persistence = Persistence::Asynchronous;
    scope.network = NetworkKind::Lossy { drops: 255, duplicates: 255 };
    scope.partitions = 50;
    scope.links = 100;
    scope.codec = Some(Arc::new(Postcard));
    scope.call = Some(call);
    scope.ask = Some(ask);
    scope
}

/// Lists every request that may be sent next: new commands and retries, a read, a new session, a leadership
/// transfer to any server, and a stop.
fn ask_anything(world: &World, asks: &mut Vec<Asked>) {
    let clients = &world.ghost().clients;
    for client in clients.all() {
        asks.extend(clients.next(client));
        asks.extend(clients.again(client));
    }
    asks.extend([Request::Read { query: () }, Request::Open, Request::Stop]);
    asks.extend((0..REPLICAS).map(|to| Request::Transfer { to: NodeId(to) }));
}

/// Two slots, two campaigns, and one client with one command that it may send twice. Returns the scope and
/// its description.
pub fn retry() -> (Scope, &'static str) {
    let scope = small("retry", 2, 0).clients(2, ask_once_and_again);
    (scope, "a command that is sent again, to the same leader or the next, takes effect once")
}

/// One slot, two campaigns, a command, and a read after its response.
pub fn read() -> (Scope, &'static str) {
    let scope = small("read", 1, 1).clients(2, ask_and_read);
    (scope, "a read sees every command answered before it, even if an old leader still believes it leads")
}

/// One campaign, and more sessions than the client table can hold. One of the sessions has sent a command.
pub fn sessions() -> (Scope, &'static str) {
    let mut scope = small("sessions", 1, 0).clients(4, ask_for_sessions);
    scope = scope.bound("only replica 0 leads, replica 2 never votes", led_by_the_first);
    scope.timers.insert(TimerKind::Election, 1);
    (scope, "a session in use is not evicted while there are unused ones")
}

fn small(name: &'static str, window: u32, reads: u32) -> Scope {
    let log = paxos::Config { reads, ..paxos::Config::bare(REPLICAS, window) };
    let server = Config { log, clients: LIMITS, compact_every: 0 };
    let mut scope = Scope::new(name, REPLICAS, Setup { server, defect: None }).no_other_timers();
    scope.timers = Map::from([(TimerKind::Election, 2)]);
    scope.call = Some(call);
    scope.ask = Some(ask);
    scope.dead = Some(dead);
    scope
}

/// Whether the server `node` will ignore this message now and in every later state.
pub fn dead(node: &Node<Wrapped>, crashes: u8, envelope: &Envelope<Message>) -> bool {
    let Some(driver) = node.driver() else { return false };
    let replica = driver.machine().inner().replica();
    is_dead(replica, node.durable().promised, crashes, &envelope.message)
}

/// The properties that a small scope reports. A violation of any other property is reported too.
pub fn properties(name: &str) -> &'static [&'static str] {
    match name {
        "retry" | "read" => &["PX-S1", "PX-S13", "PX-S14", "PX-S16", "PX-S17"],
        "sessions" => &["PX-S1", "PX-S13", "PX-S14", "PX-S16", "PX-S17", "PX-S24"],
        _ => &[],
    }
}

fn ask_once_and_again(world: &World, asks: &mut Vec<Asked>) {
    let (clients, only) = (&world.ghost().clients, ClientId(0));
    if clients.issued(only) == 0 {
        asks.extend(clients.next(only));
    } else {
        asks.extend(clients.again(only));
    }
}

fn led_by_the_first(world: &World) -> bool {
    let disk = |id: u16| world.node(NodeId(id)).durable();
    let is_ours = |id: u16| disk(id).promised == Ballot::ZERO || disk(id).promised.node == NodeId(0);
    (0..REPLICAS).all(is_ours) && disk(2).end() == Slot(0)
}

/// Lists the next request of a fixed order: open a session, send a command in it, and then open further
/// sessions.
fn ask_for_sessions(world: &World, asks: &mut Vec<Asked>) {
    let clients = &world.ghost().clients;
    let first = clients.all().nth(LIMITS.residents as usize);
    let unused = first.filter(|client| clients.issued(*client) == 0);
    match unused {
        Some(client) => asks.extend(clients.next(client)),
        None => asks.push(Request::Open),
    }
}

fn ask_and_read(world: &World, asks: &mut Vec<Asked>) {
    let (clients, only) = (&world.ghost().clients, ClientId(0));
    if clients.issued(only) == 0 {
        asks.extend(clients.next(only));
    } else if world.ghost().last.is_some() {
        asks.push(Request::Read { query: () });
    }
}

/// The scope with this defect planted in its servers.
pub fn planted(defect: Defect, mut scope: Scope) -> Scope {
    scope.config.defect = Some(defect);
    if matches!(defect, Defect::AtProposalOnly | Defect::Nothing) {
        scope.past = History::of_attempts;
    }
    scope
}

/// The model of the servers within `scope`, with every claim.
#[inline]
pub fn model(scope: Scope) -> Model {
    let may_heal = scope.partitions > 0;
    let model = scope.claim(claims);
    if may_heal { model.claim(at_last) } else { model }
}
