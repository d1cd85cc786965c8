//! Bounded liveness. A copy of the world goes on with clocks in step, and with prompt messages and disks. Its crashes and cut links
//! persist, until a property heals the links.

use crate::history::Party;
use crate::start::{Model, State};
use quorate::world::{Event, Member};
use quorate_core::catalog::{self, Catalog, Operation, Query, SERVER_CHECK, Session, Status};
use quorate_core::node::{CatalogRequest, Consistency, Message, Node, Notice, Probe, Timer};
use quorate_core::paxos::{ReplicaRole, TimerKind};
use quorate_machine::{Connection, Effect, Effects, Input, Machine, NodeId, Replicated, cluster::Cluster};
use std::collections::{BTreeMap, BTreeSet};

/// A goal must hold once no server's readiness or leader has changed for this many ticks. No chain of timers in a scope is longer.
const PATIENCE: u32 = 80;
const ELECTION_TICKS: u32 = 3;

/// Whether to look ahead after this step: one that cuts links or crashes a server. A random run samples them.
pub(super) fn is_fault(_: &Model, _: &State, event: &Event<Party>, after: &State) -> bool {
    let is_fault = matches!(event, Event::LinkDown { .. } | Event::Partition(_) | Event::Crash { .. });
    is_fault && after.left().next_request.is_multiple_of(8)
}

/// Every probe fails, and clients are silent. Every checked instance must become critical, and every timer must elapse.
pub(super) fn deaths_show(model: &Model, world: &State) -> Result<(), String> {
    Outlook::of(model, world, Status::Critical).reach(|outlook, catalog| {
        for (_, check) in catalog.query(&Query::Checks).checks {
            if check.defined.is_some() && check.status != Status::Critical && is_alive(catalog, &check.node) {
                return Err(format!(
                    "the check {} of a dead instance on node {} is {:?}",
                    check.id, check.node, check.status
                ));
            }
        }

        for countdown in catalog.countdowns() {
            let may_run = match &countdown.timer {
                catalog::Timer::Server(server) => outlook.is_ready(server.0),
                catalog::Timer::Ttl(node, _) | catalog::Timer::Critical(node, _) => !is_alive(catalog, node),
                _ => false,
            };
            if !may_run {
                return Err(format!("{countdown:?} has not elapsed"));
            }
        }
        Ok(())
    })
}

/// The links heal after a while, and every probe succeeds. Every ready server must then serve.
pub(super) fn agents_recover(model: &Model, world: &State) -> Result<(), String> {
    let mut outlook = Outlook::of(model, world, Status::Passing);
    for _ in 0..outlook.failure_ticks {
        outlook.tick();
    }
    outlook.cut.clear();
    outlook.stable_ticks = 0;
    for _ in 0..2 * ELECTION_TICKS {
        outlook.tick();
    }

    outlook.reach(|outlook, catalog| {
        for server in outlook.cluster.nodes().filter(|server| outlook.is_ready(*server)) {
            let node = server.to_string();
            if !is_alive(catalog, &node) {
                return Err(format!("server {server} is ready, but not alive in the catalog"));
            }
            if outlook.unanswered.iter().any(|(at, _)| *at == server) {
                return Err(format!("server {server} is ready, but has not answered a request"));
            }

            for (_, check) in catalog.query(&Query::NodeChecks(node.into())).checks {
                if check.defined.is_some()
                    && check.definition.interval_ms > 0
                    && check.status != Status::Passing
                {
                    return Err(format!(
                        "the probes of {} at server {server} pass, but the check does not",
                        check.id
                    ));
                }
            }
        }
        Ok(())
    })
}

/// A client of each ready server opens a session, and renews it at every tick. The links heal after a while.
pub(super) fn sessions_last(model: &Model, world: &State) -> Result<(), String> {
    let mut outlook = Outlook::of(model, world, Status::Passing);
    let period = outlook.failure_ticks;
    // Until then, a server may be ready only because its clock was paused.
    for _ in 0..outlook.ready_ticks {
        outlook.tick();
    }

    // By server: its session, once that is open.
    let mut sessions = BTreeMap::new();
    for tick in 0..3 * period {
        if tick == period {
            outlook.cut.clear();
        }
        outlook.tick();
        sessions.retain(|server, _| outlook.is_ready(*server) && !outlook.is_removed(*server));

        for server in outlook.cluster.nodes() {
            match sessions.get(&server) {
                Some(id) if outlook.has_session(server, id) => {
                    outlook.write(server, Operation::Renew(id.clone()))
                }
                Some(_) => {
                    let when = if tick < period { "while the faults last" } else { "after the links heal" };
                    return Err(format!(
                        "{when}, a session ends that is renewed at server {server}, which is ready"
                    ));
                }
                None => sessions.extend(outlook.open_session(server).map(|id| (server, id))),
            }
        }
    }

    if !sessions.is_empty() || !outlook.has_majority() {
        return Ok(());
    }
    for _ in 0..PATIENCE {
        outlook.tick();
        // A leader with a backlog proposes one queue of commands per tick. The queues here are so small that an attempt
        // at each tick would keep that backlog for ever.
        let is_idle =
            |server| outlook.node(server).is_none_or(|node| !node.is_ready() || node.pending() == 0);
        if outlook.cluster.nodes().all(is_idle)
            && outlook.cluster.nodes().any(|server| outlook.open_session(server).is_some())
        {
            return Ok(());
        }
    }
    Err("a connected majority opens no session".to_owned())
}

fn is_alive(catalog: &Catalog, node: &str) -> bool {
    catalog.check(node, SERVER_CHECK).is_some_and(|check| check.status == Status::Passing)
}

struct Outlook {
    cluster: Cluster<Resumed>,
    cut: BTreeSet<(u16, u16)>,
    /// The servers that are up, and have never lost a disk.
    sound: BTreeSet<u16>,
    /// The result of every probe.
    result: Status,
    /// The world's reads and writes that still wait, each with its server.
    unanswered: BTreeSet<(u16, Connection)>,
    ready_ticks: u32,
    /// The ticks within which a server that is cut off is reported as failed.
    failure_ticks: u32,
    now: u32,
    /// The ticks since a server's readiness or leader has changed.
    stable_ticks: u32,
    requests: u32,
}

impl Outlook {
    fn of(model: &Model, world: &State, result: Status) -> Outlook {
        let config = &model.config;
        let mut servers = Vec::new();
        let mut unanswered = BTreeSet::new();
        let mut cut = BTreeSet::new();

        for id in 0..config.servers {
            servers.push(Resumed::of(world, NodeId(id)));
            cut.extend(
                (0..config.servers).filter(|to| world.is_cut(NodeId(id), NodeId(*to))).map(|to| (id, to)),
            );
            if let Some(Member::Server(server)) = world.machine(NodeId(id)) {
                let requests = server.agent.unanswered.iter().filter(|(_, is_watch)| !**is_watch);
                unanswered.extend(requests.map(|(on, _)| (id, *on)));
            }
        }

        let is_sound = |id| world.machine(id).is_some() && world.node(id).disks_lost() == 0;
        let ready_ticks = config.server.nodes[0].ready_ticks;
        Outlook {
            cluster: Cluster::new(servers, config.servers),
            cut,
            sound: (0..config.servers).filter(|id| is_sound(NodeId(*id))).collect(),
            result,
            unanswered,
            ready_ticks,
            failure_ticks: 2 * ready_ticks + u32::from(config.servers) + 2,
            now: 0,
            stable_ticks: 0,
            requests: 0,
        }
    }

    fn node(&self, server: u16) -> Option<&Node> {
        self.cluster.machine(server).node.as_ref()
    }

    fn is_ready(&self, server: u16) -> bool {
        self.node(server).is_some_and(Node::is_ready)
    }

    /// The sessions of a removed server end with it. It stays ready until the next configuration has committed an entry.
    fn is_removed(&self, server: u16) -> bool {
        let membership = self.node(server).and_then(|node| node.state().membership());
        membership.is_some_and(|membership| membership.has_removed(NodeId(server)))
    }

    fn leads(&self, server: u16) -> bool {
        self.node(server).is_some_and(|node| node.replica().standing() == ReplicaRole::Leader)
    }

    /// Whether each configuration that a server is in has a majority of voters that are up, connected, and on their first disks.
    fn has_majority(&self) -> bool {
        let mut nodes = self.cluster.nodes().filter_map(|server| self.node(server)).peekable();
        nodes.peek().is_some()
            && nodes.all(|node| {
                let voters: Vec<u16> = match node.state().membership() {
                    Some(membership) => membership.voters().map(|member| member.node.0).collect(),
                    None => (0..node.replica().config().replicas).collect(),
                };

                (0..1_u32 << self.cluster.nodes().end).any(|subset| {
                    let has = |server: &u16| subset & (1 << server) != 0 && self.sound.contains(server);
                    let is_connected = !self.cut.iter().any(|(from, to)| has(from) && has(to));
                    is_connected && voters.iter().filter(|voter| has(voter)).count() * 2 > voters.len()
                })
            })
    }

    /// Runs until the goal holds for the catalog of a ready leader. Only a cluster without a majority may have none that is stable.
    fn reach(&mut self, goal: fn(&Outlook, &Catalog) -> Result<(), String>) -> Result<(), String> {
        for _ in 0..2 * PATIENCE {
            self.tick();

            let leader = self.cluster.nodes().find(|server| self.leads(*server) && self.is_ready(*server));
            let Some(leader) = leader.and_then(|leader| self.node(leader)) else { continue };
            match goal(self, leader.state().catalog()) {
                Ok(()) if self.stable_ticks > self.ready_ticks => return Ok(()),
                Err(why) if self.stable_ticks >= PATIENCE => {
                    return Err(format!("{} ticks later, {why}", self.now));
                }
                _ => {}
            }
        }

        if self.has_majority() {
            return Err(format!("{} ticks later, a connected majority has no stable leader", self.now));
        }
        Ok(())
    }

    fn roles(&self) -> Vec<(bool, bool)> {
        self.cluster.nodes().map(|server| (self.is_ready(server), self.leads(server))).collect()
    }

    fn tick(&mut self) {
        let roles = self.roles();
        self.now += 1;

        for server in self.cluster.nodes() {
            for timer in [Timer::Log(TimerKind::Heartbeat), Timer::Log(TimerKind::Resend), Timer::Tick] {
                self.cluster.timer(server, timer);
            }
            self.settle();

            let is_heard =
                |other| other != server && self.leads(other) && !self.cut.contains(&(other, server));
            if (self.now + u32::from(server)).is_multiple_of(ELECTION_TICKS)
                && !self.cluster.nodes().any(is_heard)
            {
                self.cluster.timer(server, Timer::Log(TimerKind::Election));
                self.settle();
            }
        }

        for (server, probe) in std::mem::take(&mut self.cluster.notices) {
            self.call(server, CatalogRequest::Probed(probe, self.result, "".into()));
        }
        self.stable_ticks = if self.roles() == roles { self.stable_ticks + 1 } else { 0 };
    }

    fn settle(&mut self) {
        self.cluster.deliver_where(|(from, to, _)| !self.cut.contains(&(from.0, to.0)));
        self.cluster.lose_all();

        for (from, _, message) in self.cluster.sent.drain(..) {
            if let Message::CatalogReply(on, _) = message {
                self.unanswered.remove(&(from.0, on));
            }
        }
    }

    fn call(&mut self, server: u16, request: CatalogRequest) {
        self.requests += 1;
        let on = Connection { client: NodeId(200), number: self.requests };
        self.cluster.deliver((on.client, NodeId(server), Message::CatalogCall(on, request.into())));
        self.settle();
    }

    fn write(&mut self, server: u16, operation: Operation) {
        self.call(server, CatalogRequest::Execute(vec![operation].into(), Consistency::Default));
    }

    fn has_session(&self, server: u16, id: &catalog::Name) -> bool {
        let query = Query::Session(id.clone());
        self.node(server).is_some_and(|node| !node.state().catalog().query(&query).sessions.is_empty())
    }

    /// Opens a session that ends with its TTL or its server; `None` unless that succeeds at once.
    fn open_session(&mut self, server: u16) -> Option<catalog::Name> {
        if !self.is_ready(server) {
            return None;
        }

        let mut session = Session::new(&format!("used-{}", self.requests), &server.to_string());
        session.node_checks.push(SERVER_CHECK.into());
        session.ttl_ms = self.failure_ticks.into();
        let id = session.id.clone();

        self.write(server, Operation::put(session));
        self.has_session(server, &id).then_some(id)
    }
}

/// A world's node, which goes on without a disk and without a history.
#[derive(Clone, Debug, Default)]
struct Resumed {
    /// `None` if the server is down.
    node: Option<Node>,
    timers: Vec<Timer>,
    /// The messages that wait for the disk.
    held: Vec<(NodeId, Message)>,
    probes: Vec<Probe>,
}

impl Resumed {
    fn of(world: &State, id: NodeId) -> Resumed {
        let Some(driver) = world.node(id).driver() else { return Resumed::default() };
        let Member::Server(server) = driver.machine() else { return Resumed::default() };

        let held = driver.held().filter_map(|effect| match effect {
            Effect::Send { to, message } => Some((*to, message.clone())),
            _ => None,
        });
        Resumed {
            node: Some(server.node().clone()),
            timers: driver.armed().iter().filter_map(|kind| kind.server()).collect(),
            held: held.collect(),
            probes: server.agent.probes.clone(),
        }
    }

    fn resume(&mut self, effects: &mut Effects<Resumed>) {
        for timer in self.timers.drain(..) {
            effects.set_timer(timer);
        }
        for (to, message) in self.held.drain(..) {
            effects.send(to, message);
        }
        for probe in self.probes.drain(..) {
            effects.publish(probe);
        }
    }
}

impl Machine for Resumed {
    type Config = Vec<Resumed>;
    type Message = Message;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = Probe;
    type TimerKind = Timer;

    fn recover(servers: &Vec<Resumed>, id: NodeId, (): &()) -> Resumed {
        servers[usize::from(id.0)].clone()
    }

    fn handle(&mut self, input: Input<Resumed>, effects: &mut Effects<Resumed>) {
        let Some(node) = &mut self.node else { return };
        let mut own = Effects::default();
        match input {
            Input::Start => self.resume(effects),
            Input::Timer(timer) => node.handle(Input::Timer(timer), &mut own),
            Input::Message { from, message } => node.handle(Input::Message { from, message }, &mut own),
            Input::Request { .. } => {}
        }

        for effect in own.drain() {
            match effect {
                Effect::Send { to, message } => effects.push(Effect::Send { to, message }),
                Effect::SetTimer(timer) => effects.push(Effect::SetTimer(timer)),
                Effect::CancelTimer(timer) => effects.push(Effect::CancelTimer(timer)),
                Effect::Publish(Notice::Probe(probe)) => effects.push(Effect::Publish(probe)),
                _ => {}
            }
        }
    }

    fn persist((): &mut (), (): &()) {}
}
