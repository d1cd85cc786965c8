//! The state in which a scope begins: server 0 leads, every server is ready, and sessions are open.
//!
//! Reaching that state takes dozens of steps, whose orders would use up a search. So the real nodes take them once, in a scripted cluster.

use crate::client::{Action, Client};
use crate::disk::Disk;
use crate::history::{History, Party};
use crate::server::{Notice, Server, Setup, Wiring};
use quorate::world::{Member, Members, Scope, World};
use quorate_core::node::{self, Timer};
use quorate_core::paxos::TimerKind;
use quorate_machine::{Effect, NodeId, cluster::Cluster};

/// A world of servers and clients. All checks of the node share this type, because each type of world takes long to compile.
pub type Model = Scope<Party, History>;
pub type State = World<Party, History>;
pub type Bounds = Scope<Party, History>;

/// The messages of one client.
#[derive(Clone, Copy, Default)]
pub struct Script<'s> {
    /// Those that it sends before the scope begins.
    pub(crate) before: &'s [Action],
    /// Those that it sends within the scope.
    pub(crate) within: &'s [Action],
    /// Whether it has the session of the client before it. Two such clients stand for one that reconnects while the messages of its old
    /// connection are in flight.
    pub(crate) shares_session: bool,
}

/// A scope without timers and faults. Every session has the shortest timeout of the first node.
pub fn scope(name: &'static str, nodes: Vec<node::Config>, scripts: &[Script]) -> Bounds {
    let (servers, timeout_ms) = (nodes.len() as u16, nodes[0].min_session_ms);
    let mut cluster = elected(nodes);
    let mut clients: Vec<Client> = Vec::new();
    for (id, script) in (servers..).map(NodeId).zip(scripts) {
        let mut client = Client::new(id, timeout_ms);
        client.session = clients.last().filter(|_| script.shares_session).and_then(|earlier| earlier.session);
        perform(&mut cluster, id, &mut client, script.before);
        client.script = script.within.to_vec();
        clients.push(client);
    }
    scope_from(name, &cluster, clients)
}

/// The client takes these actions before a scope begins, and gets their replies.
pub fn perform(cluster: &mut Cluster<Server>, id: NodeId, client: &mut Client, actions: &[Action]) {
    for action in actions {
        let (server, message) = client.act(*action).expect("a script connects first");
        cluster.deliver((id, server, message));
        cluster.deliver_all();
    }

    for (_, _, message) in &cluster.sent {
        client.receive(message);
    }
}

/// The number of servers. Clients come after them, and are never down.
pub fn servers(world: &State) -> u16 {
    let ids = (0..world.nodes().len() as u16).map(NodeId);
    ids.take_while(|id| !matches!(world.machine(*id), Some(Member::Client(_)))).count() as u16
}

/// Ready servers, led by server 0.
pub fn elected(nodes: Vec<node::Config>) -> Cluster<Server> {
    let disks = (0..nodes.len() as u16).map(NodeId).map(Disk::blank).collect();
    elected_on(nodes, disks)
}

/// Like [`elected`], on these disks.
pub fn elected_on(nodes: Vec<node::Config>, disks: Vec<Disk>) -> Cluster<Server> {
    let wiring = Wiring {
        dead_link: None,
        reaches_clients: true,
        has_heartbeats: true,
        repeats_statements: true,
        reaches_originals: false,
    };
    let mut cluster = Cluster::on(Setup { nodes, wiring, crashing: Vec::new(), prepared: Vec::new() }, disks);
    elect(&mut cluster);
    cluster
}

/// A scope that begins in the present state of these servers and clients.
pub fn scope_from(name: &'static str, cluster: &Cluster<Server>, clients: Vec<Client>) -> Bounds {
    let (mut setup, servers) = (cluster.config.clone(), cluster.nodes().end);
    let parties = servers + clients.len() as u16;
    setup.prepared = (0..servers).map(|server| prepared(cluster, server)).collect();
    setup.wiring.reaches_clients = false;
    let members = Members { servers, server: setup, client: clients };
    let mut scope = Scope::new(name, parties, members).no_other_timers().connections(0).after_start();
    (scope.disk, scope.reduced) = (|id, lost| (Disk::numbered(id, lost), ()), false);
    scope
}

/// Server 0 campaigns once the others miss a leader too.
fn elect(cluster: &mut Cluster<Server>) {
    let election = Timer::Log(TimerKind::Election);
    cluster.deliver_all();
    // With the audit, the first requests for admission come too early.
    if cluster.config.nodes[0].audit_nonce.is_some() {
        for server in cluster.nodes() {
            cluster.timer(server, election);
        }
        cluster.deliver_all();
    }
    if cluster.config.nodes[0].log.pre_vote {
        cluster.nodes().skip(1).for_each(|server| cluster.timer(server, election));
        cluster.lose_all();
    }
    cluster.timer(0, election);
    cluster.deliver_all();
    let mut founders =
        cluster.nodes().filter(|server| !cluster.config.nodes[usize::from(*server)].has_joined);
    assert!(founders.all(|server| cluster.machine(server).node().is_ready()), "a server is not ready");
}

/// Server 0 starts first, and repeats the announcements of all servers, so that the history gets them in their order.
fn prepared(cluster: &Cluster<Server>, server: u16) -> Server {
    let notices = if server == 0 { &cluster.notices[..] } else { &[] };
    let notices = notices.iter().map(|(by, notice)| Notice::Earlier(NodeId(*by), Box::new(notice.clone())));
    let mut past: Vec<_> = notices.map(Effect::Publish).collect();
    let writes = cluster.written.iter().filter(|(by, _)| *by == server);
    past.extend(writes.map(|(_, write)| Effect::Persist(write.clone())));
    past.extend(cluster.driver(server).armed().iter().copied().map(Effect::SetTimer));
    let in_flight = cluster.network.iter().filter(|(from, ..)| from.0 == server);
    past.extend(in_flight.map(|(_, to, message)| Effect::Send { to: *to, message: message.clone() }));
    cluster.machine(server).with_past(past)
}

/// Excludes every tick that would make a clock drift by more than leases allow.
pub fn with_bounded_drift(scope: Bounds) -> Bounds {
    let words = "three ticks of a server with clients never outlast four of another";
    let scope = Scope { past: History::with_clocks, ..scope };
    scope.bound(words, |world| world.ghost().clocks.as_ref().is_none_or(|clocks| clocks.is_drift_bounded()))
}
