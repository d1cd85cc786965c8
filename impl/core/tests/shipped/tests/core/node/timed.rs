//! Three nodes with a server's settings, whose disks, links and timers run in virtual time. Times are in milliseconds.

use crate::node::cluster::{Client, data, disk_of, set};
use quorate_core::catalog::{self, Member, Service};
use quorate_core::node::{
    Body, CatalogReply, CatalogRequest, ClientRequest, Config, ConnectRequest, MembershipRequest, Message,
    Node, Request, Timer, Write,
};
use quorate_core::paxos::{self, ReplicaRole, TimerKind};
use quorate_machine::{Connection, Driver, NodeId, Output, RequestId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

const STEP_MS: u64 = 5;
const CLIENTS: NodeId = NodeId(100);

pub(crate) struct Host {
    driver: Driver<Node>,
    outputs: Vec<Output<Node>>,
    /// The time at which each timer was armed.
    timers: BTreeMap<Timer, u64>,
    /// The start of the running sync, and the number of its writes.
    sync: Option<(u64, usize)>,
    pub(crate) sync_ms: u64,
    /// Whether its messages to and from peers are lost.
    pub(crate) is_cut_off: bool,
    /// The bandwidth of each link to it.
    pub(crate) bytes_per_ms: u64,
    pub(crate) received_bytes: u64,
}

impl Host {
    fn start(config: &Config, id: u16) -> Host {
        let disk = disk_of(&[Write::Log(paxos::Write::Epoch(u64::from(id) + 1))]);
        let mut outputs = Vec::new();
        Host {
            driver: Driver::start(config, NodeId(id), &disk, &mut outputs),
            outputs,
            timers: BTreeMap::new(),
            sync: None,
            sync_ms: 0,
            is_cut_off: false,
            bytes_per_ms: u64::MAX,
            received_bytes: 0,
        }
    }

    fn run_disk(&mut self, now: u64) {
        if let Some((_, writes)) = self.sync.take_if(|(start, _)| now - *start >= self.sync_ms) {
            self.driver.persisted(writes, &mut self.outputs);
        }
        if self.sync.is_none() && self.driver.unsynced() > 0 {
            self.sync = Some((now, self.driver.unsynced()));
        }
    }

    fn run_timers(&mut self, now: u64) {
        let timing = self.driver.machine().timing();

        for (timer, armed_at) in self.timers.clone() {
            let duration = match timer {
                Timer::Log(TimerKind::Election) => {
                    timing.election_ms * (3 + u32::from(self.driver.id().0)) / 3
                }
                Timer::Log(TimerKind::Resend) => timing.resend_ms,
                Timer::Log(_) => timing.heartbeat_ms,
                _ => 100,
            };
            if now >= armed_at + u64::from(duration) {
                self.timers.remove(&timer);
                self.driver.timer(timer, &mut self.outputs);
            }
        }
    }
}

#[derive(Default)]
pub(crate) struct Timed {
    pub(crate) hosts: Vec<Host>,
    /// The delay of each message between nodes.
    pub(crate) latency_ms: u64,
    /// The delay that is added on single links, in both directions.
    pub(crate) slow_links: Vec<([u16; 2], u64)>,
    /// The number of successful writes.
    pub(crate) writes: usize,
    now: u64,
    format: u32,
    /// By sender, receiver and lane: the messages in transit, with their times of arrival.
    links: BTreeMap<(NodeId, NodeId, bool), VecDeque<(u64, Message)>>,
    connections: u32,
    /// The clients that write again after each reply.
    writers: BTreeSet<Connection>,
}

impl Timed {
    /// Ready nodes that take each other for releases of this format.
    pub(crate) fn new(mut config: Config, format: u32) -> Timed {
        config.audit_nonce = Some(1);
        let hosts = (0..3).map(|id| Host::start(&config, id)).collect();
        let mut cluster = Timed { hosts, format, ..Timed::default() };

        cluster.reconnect();
        cluster.run_until(|cluster| (0..3).all(|node| cluster.node(node).is_ready()));
        cluster.run(500);
        cluster
    }

    /// Gives all nodes new connections to each other.
    pub(crate) fn reconnect(&mut self) {
        for host in &mut self.hosts {
            host.is_cut_off = false;
            for peer in (0..3).map(NodeId) {
                host.driver.request(
                    RequestId(0),
                    Request::PeerFormat(peer, Some(self.format)),
                    &mut host.outputs,
                );
            }
        }
    }

    pub(crate) fn host(&mut self, node: u16) -> &mut Host {
        &mut self.hosts[usize::from(node)]
    }

    pub(crate) fn node(&self, node: u16) -> &Node {
        self.hosts[usize::from(node)].driver.machine()
    }

    pub(crate) fn leads(&self, node: u16) -> bool {
        self.node(node).replica().standing() == ReplicaRole::Leader
    }

    /// The leader, and then the followers.
    pub(crate) fn roles(&self) -> [u16; 3] {
        let leader = (0..3).find(|node| self.leads(*node)).expect("a node leads");
        [leader, (leader + 1) % 3, (leader + 2) % 3]
    }

    /// Opens a session at the first attempt.
    pub(crate) fn connect(&mut self, node: u16, timeout_ms: u32) -> Client {
        self.connections += 1;
        let client = Client { on: Connection { client: CLIENTS, number: self.connections }, node };

        self.deliver(
            CLIENTS,
            node,
            Message::Connect(client.on, ConnectRequest::new(None, [7; 16], timeout_ms)),
        );
        self.run_until(|cluster| cluster.is_connected(client));
        client
    }

    pub(crate) fn is_connected(&self, client: Client) -> bool {
        self.node(client.node).sessions().any(|(on, _)| on == client.on)
    }

    pub(crate) fn send(&mut self, client: Client, request: ClientRequest) {
        self.deliver(CLIENTS, client.node, Message::Call { on: client.on, xid: 1, request });
    }

    /// Sends an operator's request, and ignores the reply.
    pub(crate) fn operate(&mut self, node: u16, request: MembershipRequest) {
        self.connections += 1;
        let on = Connection { client: CLIENTS, number: self.connections };
        self.deliver(CLIENTS, node, Message::MembershipCall(on, request.into()));
    }

    /// Whether the node takes the heartbeat of a host's agent.
    pub(crate) fn serves_hosts(&mut self, node: u16) -> bool {
        let on = Connection { client: CLIENTS, number: 0 };
        let member = Member::new(catalog::Node::new(&node.to_string(), ""), Service::default(), 0);
        let heartbeat = CatalogRequest::HostHeartbeat { node: "host".into(), id: "id".into() };
        for request in [CatalogRequest::Start(member.into()), heartbeat] {
            self.deliver(CLIENTS, node, Message::CatalogCall(on, request.into()));
        }

        let mut outputs = self.host(node).outputs.iter();
        outputs.any(|output| {
            matches!(output, Output::Send { message: Message::CatalogReply(_, CatalogReply::Host(_)), .. })
        })
    }

    pub(crate) fn keep_writing(&mut self, client: Client) {
        self.writers.insert(client.on);
        self.send(client, set("/", data(b"")));
    }

    pub(crate) fn run(&mut self, ms: u64) {
        let end = self.now + ms;
        self.run_until(|cluster| cluster.now >= end);
    }

    /// Returns the time that it took.
    #[track_caller]
    pub(crate) fn run_until(&mut self, holds: impl Fn(&Timed) -> bool) -> u64 {
        let start = self.now;
        while !holds(self) {
            assert!(self.now - start < 100_000, "the condition never holds");
            self.step();
        }
        self.now - start
    }

    fn deliver(&mut self, from: NodeId, to: u16, message: Message) {
        let host = self.host(to);
        host.driver.message(from, message, &mut host.outputs);
    }

    fn step(&mut self) {
        self.now += STEP_MS;
        let now = self.now;

        for ((from, to, _), link) in &mut self.links {
            let host = &mut self.hosts[usize::from(to.0)];
            while let Some((_, message)) = link.pop_front_if(|(arrival, _)| *arrival <= now) {
                host.driver.message(*from, message, &mut host.outputs);
            }
        }

        for node in 0..3 {
            self.host(node).run_disk(now);
            self.perform(node);
            self.host(node).run_timers(now);
            self.perform(node);
        }
    }

    fn perform(&mut self, node: u16) {
        let now = self.now;
        for output in std::mem::take(&mut self.host(node).outputs) {
            match output {
                Output::Send { message: Message::Reply { on, body: Body::Written(_), .. }, .. } => {
                    self.writes += 1;
                    if self.writers.contains(&on) {
                        self.keep_writing(Client { on, node });
                    }
                }
                Output::Send { to, message } if to != CLIENTS => self.transmit(NodeId(node), to, message),
                Output::SetTimer(timer) => _ = self.host(node).timers.insert(timer, now),
                Output::CancelTimer(timer) => _ = self.host(node).timers.remove(&timer),
                _ => {}
            }
        }
    }

    fn transmit(&mut self, from: NodeId, to: NodeId, message: Message) {
        if self.host(from.0).is_cut_off || self.host(to.0).is_cut_off {
            return;
        }

        let bytes = postcard::serialized_size(&message).expect("a message has an encoding") as u64;
        let receiver = &mut self.hosts[usize::from(to.0)];
        receiver.received_bytes += bytes;

        let is_between = |ends: &[u16; 2]| ends.contains(&from.0) && ends.contains(&to.0) && from != to;
        let added_ms: u64 =
            self.slow_links.iter().filter(|(ends, _)| is_between(ends)).map(|(_, ms)| ms).sum();

        let link = self.links.entry((from, to, message.is_bulk())).or_default();
        let free_at = link.back().map_or(0, |(arrival, _)| *arrival);
        let arrival = free_at.max(self.now + self.latency_ms + added_ms) + bytes / receiver.bytes_per_ms;
        link.push_back((arrival, message));
    }
}
