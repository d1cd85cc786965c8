//! Three production nodes whose clocks are in step, and whose messages and disks are prompt.

use crate::disk::Disk;
use crate::forgetting;
use crate::operator::founders;
use quorate_core::catalog::{self, Member, Service};
use quorate_core::node::{
    CatalogReply, CatalogRequest, Config, FORMAT, Message, Node, Request, State, Timer,
};
use quorate_core::paxos::{ReplicaRole, TimerKind};
use quorate_machine::{Connection, Driver, NodeId, Output, cluster::Cluster};
use std::collections::VecDeque;

pub(super) const SERVERS: u16 = 3;
/// The ticks after which a silent server or host has failed. A tick is a millisecond.
pub(super) const TIMEOUT: u64 = 10;
/// The quota of server 0. Any other leader raises it.
pub(super) const FIRST_QUOTA: u64 = 70_000;
const CLIENT: NodeId = NodeId(100);

/// Messages in flight, each with its sender and its receiver.
type InFlight = VecDeque<(NodeId, u16, Message)>;

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Network {
    nodes: Vec<Driver<Node>>,
    /// The server that takes no input.
    pub(super) paused: Option<u16>,
    /// The server that only clients reach.
    pub(super) isolated: Option<u16>,
    requests: u32,
    pub(super) replies: Vec<(Connection, CatalogReply)>,
}

/// Ready nodes, led by node 0.
fn elected(config: Config) -> Cluster<Node> {
    let disks = (0..SERVERS).map(|server| Disk::blank(NodeId(server)).kept).collect();
    let mut cluster: Cluster<Node> = Cluster::on(config, disks);
    cluster.config.quota_bytes = Some(FIRST_QUOTA);
    cluster.crash(0, 0);
    cluster.restart(0);

    for server in 0..SERVERS {
        let connection = Connection { client: CLIENT, number: 0 };
        cluster.deliver((
            CLIENT,
            NodeId(server),
            Message::MembershipCall(connection, founders(&config).into()),
        ));
        for peer in 0..SERVERS {
            cluster.ask(server, Request::PeerFormat(NodeId(peer), Some(FORMAT)));
        }
    }
    cluster.deliver_all();

    // The nodes ask for admission. Then the others miss a leader, so that they grant node 0 its pre-vote.
    let election = Timer::Log(TimerKind::Election);
    for server in 0..SERVERS {
        cluster.timer(server, election);
    }
    cluster.deliver_all();
    for server in 1..SERVERS {
        cluster.timer(server, election);
    }
    cluster.lose_all();

    cluster.timer(0, election);
    cluster.deliver_all();
    cluster
}

impl Network {
    /// Server 0 leads, and a server's node is named by its number.
    pub(super) fn new() -> Network {
        let mut config = Config::new(SERVERS);
        config.tick_ms = 1;
        config.ready_ticks = 2;
        config.retry_ticks = 3;
        config.quota_bytes = Some(10 * FIRST_QUOTA);

        let mut cluster = elected(forgetting::audited(vec![config], 1)[0]);
        for peer in 0..SERVERS {
            let node = catalog::Node::new(&peer.to_string(), "");
            let start = CatalogRequest::Start(
                Member::new(node, Service::new("", "consul", "consul"), TIMEOUT).into(),
            );
            let message = Message::CatalogCall(Connection { client: CLIENT, number: 0 }, start.into());
            cluster.deliver((CLIENT, NodeId(peer), message));
            cluster.ask(0, Request::CatalogSupport(NodeId(peer), true));
        }
        cluster.deliver_all();

        Network {
            nodes: cluster.nodes().map(|server| cluster.driver(server).clone()).collect(),
            paused: None,
            isolated: None,
            requests: 0,
            replies: Vec::new(),
        }
    }

    /// The newest state of any server.
    pub(super) fn state(&self) -> &State {
        let states = self.nodes.iter().map(|driver| driver.machine().state());
        states.max_by_key(|state| state.applied()).expect("there are servers")
    }

    pub(super) fn is_faulty(&self, server: u16) -> bool {
        [self.paused, self.isolated].contains(&Some(server))
    }

    pub(super) fn tick(&mut self) {
        for server in 0..SERVERS {
            for timer in [Timer::Log(TimerKind::Heartbeat), Timer::Log(TimerKind::Resend), Timer::Tick] {
                self.fire(server, timer);
            }

            let leads = |other: u16| {
                self.nodes[usize::from(other)].machine().replica().standing() == ReplicaRole::Leader
            };
            if !(0..SERVERS).any(|other| leads(other) && !self.is_faulty(other)) {
                self.fire(server, Timer::Log(TimerKind::Election));
            }
        }
    }

    pub(super) fn call(&mut self, server: u16, request: CatalogRequest) -> Connection {
        self.send(server, |connection| Message::CatalogCall(connection, request.into()))
    }

    /// Sends a client's message on a new connection.
    pub(super) fn send(&mut self, server: u16, message: impl FnOnce(Connection) -> Message) -> Connection {
        self.requests += 1;
        let connection = Connection { client: CLIENT, number: self.requests };
        self.deliver(VecDeque::from([(CLIENT, server, message(connection))]));
        connection
    }

    fn fire(&mut self, server: u16, timer: Timer) {
        if self.paused == Some(server) {
            return;
        }

        let mut outputs = Vec::new();
        self.nodes[usize::from(server)].timer(timer, &mut outputs);
        let sent = self.finish_step(server, outputs);
        self.deliver(sent);
    }

    /// Delivers these messages, and all that follow from them.
    fn deliver(&mut self, mut in_flight: InFlight) {
        while let Some((from, to, message)) = in_flight.pop_front() {
            if self.paused != Some(to) {
                let mut outputs = Vec::new();
                self.nodes[usize::from(to)].message(from, message, &mut outputs);
                in_flight.extend(self.finish_step(to, outputs));
            }
        }
    }

    /// Syncs a server's writes, records its replies, and returns the messages that reach other servers.
    fn finish_step(&mut self, at: u16, mut outputs: Vec<Output<Node>>) -> InFlight {
        let driver = &mut self.nodes[usize::from(at)];
        while driver.unsynced() > 0 {
            driver.persisted(driver.unsynced(), &mut outputs);
        }

        let reaches = |to: u16| to < SERVERS && ![Some(at), Some(to)].contains(&self.isolated);
        let mut sent = InFlight::new();
        for output in outputs {
            match output {
                Output::Send { message: Message::CatalogReply(on, reply), .. } => {
                    self.replies.push((on, reply))
                }
                Output::Send { to, message } if reaches(to.0) => sent.push_back((NodeId(at), to.0, message)),
                _ => {}
            }
        }
        sent
    }
}
