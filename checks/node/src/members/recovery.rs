//! Bounded liveness in random runs: a copy of the world goes on without faults, until every member has taken a write.

use crate::client::{Action, Client};
use crate::disk::{Disk, ample, voters};
use crate::history::Party;
use crate::server::{Notice, Server, connected};
use crate::start::{Model, State};
use quorate::world::{Event, Member};
use quorate_core::node::{Body, Membership, Message, Node, Request, Timer};
use quorate_core::paxos::{ReplicaRole, TimerKind};
use quorate_flat::Set;
use quorate_machine::{Effect, Machine, NodeId, cluster::Cluster};
use quorate_spec::Claims;

pub const TICKS: u16 = 60;
pub const ELECTION_TICKS: u16 = 3;

pub(super) fn recovers(claims: &mut Claims<Model>) {
    let text = "on one continuation: if faults stop after a crash, a partition or a stop entry, every member takes writes again, unless half of the voters' disks are lost; a write that a snapshot interrupts is repeated once";
    claims
        .always_step("ND-L2", text, |model, before, event, after| {
            if is_critical(model, before, event, after) { recover(model, after) } else { Ok(()) }
        })
        .when_step(is_critical);
}

fn is_critical(_: &Model, before: &State, event: &Event<Party>, after: &State) -> bool {
    let number = |world: &State| world.ghost().changes().newest().number();
    number(before) != number(after) || matches!(event, Event::Crash { .. } | Event::Wipe { .. } | Event::Heal)
}

fn recover(model: &Model, world: &State) -> Result<(), String> {
    let (mut cluster, mut served, mut verdict) = (copy(model, world), Set::new(), Ok(()));
    for period in 0..TICKS / ELECTION_TICKS {
        (0..ELECTION_TICKS).for_each(|phase| tick(&mut cluster, phase));
        let nodes = cluster.nodes().map(|server| cluster.machine(server).node());
        let newest = newest_known(world, nodes).clone();
        let number = newest.number();
        let stuck = newest.members().iter().map(|member| member.node).find(|server| {
            let key = (number, *server);
            !(served.contains(&key) || (takes_write(&mut cluster, *server, period) && served.insert(key)))
        });
        let Some(server) = stuck.filter(|_| keeps_majority(world, &newest)) else { return Ok(()) };
        let own = cluster.machine(server.0).node().progress().configuration;
        verdict = Err(format!(
            "after {TICKS} ticks without faults, server {server} takes no write; it is in configuration {own}, and the newest is {number}"
        ));
    }
    verdict
}

/// The newest configuration that one of the nodes knows. A later one may have been lost with the disk of the only server that knew it.
pub fn newest_known<'a>(world: &'a State, nodes: impl Iterator<Item = &'a Node>) -> &'a Membership {
    let known = nodes.filter_map(|node| node.state().membership());
    known.max_by_key(|membership| membership.number()).unwrap_or(&world.ghost().changes().memberships[0])
}

/// Whether half of the voters have lost their disks. A scope that does not follow the membership loses only one disk.
pub(crate) fn has_lost_majority<'a>(world: &'a State, nodes: impl Iterator<Item = &'a Node>) -> bool {
    world.ghost().changes.is_some() && !keeps_majority(world, newest_known(world, nodes))
}

/// Whether most voters still have the disks with which they may vote.
fn keeps_majority(world: &State, membership: &Membership) -> bool {
    let lost = voters(membership).filter(|(server, disk)| world.node(*server).disks_lost() != *disk);
    lost.count() * 2 < voters(membership).count()
}

/// The servers of a world, with all links and without the messages in flight. Those that are down start from their disks.
pub fn copy(model: &Model, world: &State) -> Cluster<Server> {
    let mut setup = model.config.server.clone();
    setup.wiring.dead_link = None;
    setup.wiring.reaches_clients = true;
    setup.wiring.has_heartbeats = true;
    setup.wiring.repeats_statements = true;

    let mut disks = Vec::new();
    let mut prepared = Vec::new();
    for id in (0..model.config.servers).map(NodeId) {
        let (Some(driver), Some(Member::Server(server))) = (world.node(id).driver(), world.machine(id))
        else {
            let disk = &world.node(id).durable().0;
            prepared.push(Server::recover(&setup, id, disk));
            disks.push(disk.clone());
            continue;
        };
        let timers = driver.armed().iter().filter_map(|kind| kind.server()).map(Effect::SetTimer);
        let held = driver.held().filter_map(|effect| match effect {
            Effect::Send { to, message } => Some(Effect::Send { to: *to, message: message.clone() }),
            _ => None,
        });
        prepared.push(server.with_past(timers.chain(held).collect()));
        disks.push(Disk::blank(id));
    }

    let has_measured_disks = setup.nodes[0].disk_space.is_some();
    setup.prepared = prepared;
    let mut cluster = Cluster::on(setup, disks);
    if has_measured_disks {
        make_room(&mut cluster);
    }
    cluster
}

/// A lack of disk space ends with the other faults. A new connection makes a server report its space at once.
fn make_room(cluster: &mut Cluster<Server>) {
    for server in cluster.nodes() {
        cluster.ask(server, Request::DiskSpace(ample()));
        for peer in cluster.nodes().filter(|peer| *peer != server) {
            cluster.ask(server, connected(NodeId(peer)));
        }
    }
}

/// The faults that outlast a continuation. A server may also be down.
#[derive(Default)]
pub struct Lasting {
    /// The servers that receive nothing from their peers.
    pub deaf: Vec<u16>,
    /// The server whose disk never syncs. The cluster must not sync at once then.
    pub hung: Option<u16>,
}

impl Lasting {
    /// Delivers messages and syncs disks, until the cluster is at rest.
    pub fn settle(&self, cluster: &mut Cluster<Server>) {
        loop {
            cluster.deliver_where(|(_, to, _)| !self.deaf.contains(&to.0));
            cluster.lose_all();

            let is_due = |server: &u16| Some(*server) != self.hung && cluster.unsynced(*server) > 0;
            let Some(server) = cluster.nodes().find(is_due) else { return };
            cluster.sync(server, cluster.unsynced(server));
        }
    }

    /// An admitted follower's election timer fires only while it hears no leader of its configuration.
    pub fn tick(&self, cluster: &mut Cluster<Server>, phase: u16) {
        let running = Vec::from_iter(cluster.nodes().filter(|server| cluster.is_up(*server)));
        for &server in &running {
            for timer in [Timer::Log(TimerKind::Heartbeat), Timer::Log(TimerKind::Resend), Timer::Tick] {
                cluster.timer(server, timer);
            }
            self.settle(cluster);

            let own = cluster.machine(server).node();
            let leads = |other: &Node| {
                other.replica().standing() == ReplicaRole::Leader
                    && other.progress().configuration == own.progress().configuration
            };
            let is_led =
                running.iter().any(|other| *other != server && leads(cluster.machine(*other).node()));
            let is_held_off = is_led && own.replica().is_admitted() && !self.deaf.contains(&server);

            if server % ELECTION_TICKS == phase && !is_held_off {
                cluster.timer(server, Timer::Log(TimerKind::Election));
                self.settle(cluster);
            }
        }
    }

    /// The reply that a new client gets at once. Each attempt at one server needs a number of its own.
    pub fn reply_to(
        &self,
        cluster: &mut Cluster<Server>,
        server: NodeId,
        attempt: u16,
        action: Action,
    ) -> Option<Body> {
        let id = NodeId(100 + attempt);
        let mut client = Client::new(id, 0);
        cluster.sent.clear();
        for (to, message) in [Action::Connect(server), action].into_iter().filter_map(|it| client.act(it)) {
            cluster.deliver((id, to, message));
        }
        self.settle(cluster);

        cluster.sent.iter().find_map(|(_, to, message)| match message {
            Message::Reply { body, .. } if *to == id => Some(body.clone()),
            _ => None,
        })
    }
}

/// [`Lasting::tick`] without faults.
pub fn tick(cluster: &mut Cluster<Server>, phase: u16) {
    Lasting::default().tick(cluster, phase);
}

/// A snapshot from a peer closes the server's connections, and the client then tries again at once. With one attempt in
/// each period, a leader that takes a snapshot after every third entry could interrupt all of them.
fn takes_write(cluster: &mut Cluster<Server>, server: NodeId, period: u16) -> bool {
    let writes = |cluster: &mut Cluster<Server>, attempt: u16| {
        matches!(reply_to(cluster, server, attempt, Action::Write), Some(Body::Written(_)))
    };

    cluster.notices.clear();
    if writes(cluster, 2 * period) {
        return true;
    }
    cluster.notices.contains(&(server.0, Notice::Installed)) && writes(cluster, 2 * period + 1)
}

/// [`Lasting::reply_to`] without faults.
pub fn reply_to(cluster: &mut Cluster<Server>, server: NodeId, attempt: u16, action: Action) -> Option<Body> {
    Lasting::default().reply_to(cluster, server, attempt, action)
}
