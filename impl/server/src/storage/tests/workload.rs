//! Three real nodes in memory, whose writes the tests store.

use super::{catalog, identities};
use fastrand::Rng;
use quorate_core::lock::{Data, Lifetime, Permissions, SessionId};
use quorate_core::node::{
    AclEntry, CatalogRequest, ClientRequest, Config, ConnectRequest, ConnectResponse, Consistency, Durable,
    Edit, FORMAT, Fault, Identity, Membership, MembershipRequest, Message, Node, Operation, Request, Server,
    Timer, Write,
};
use quorate_core::paxos::{self, TimerKind};
use quorate_machine::cluster::Cluster;
use quorate_machine::{Connection, Machine, NodeId};

/// The node whose writes are recorded.
const RECORDED: u16 = 1;

const START_MS: u64 = 1_800_000_000_000;

struct Nodes {
    cluster: Cluster<Node>,
    connections: u32,
}

/// A connection with its node and its session.
#[derive(Clone, Copy)]
struct Client(Connection, u16, SessionId);

fn epoch(node: u16) -> Write {
    Write::Log(paxos::Write::Epoch(0x5eed_0000_0000_0000 + u64::from(node)))
}

pub(super) fn create(path: &str, data: Option<Data>, lifetime: Lifetime) -> Operation {
    Operation::create(
        path.to_owned(),
        data,
        &[AclEntry::new(Permissions::ALL, "world", "anyone")],
        lifetime,
        false,
    )
}

fn data(text: &str) -> Option<Data> {
    Some(text.as_bytes().to_vec().into())
}

impl Nodes {
    fn new(config: Config) -> Nodes {
        let disk = |node| {
            let mut durable = Durable::default();
            Node::persist(&mut durable, &epoch(node));
            durable
        };
        let mut nodes = Nodes { cluster: Cluster::on(config, (0..3).map(disk).collect()), connections: 0 };
        for node in 0..3 {
            nodes.connect_peers(node);
            nodes.describe_members(node);
        }
        nodes.cluster.deliver_all();
        if config.audit_nonce.is_some() {
            // The first requests for admission came before the reviews.
            nodes.tick();
        }
        nodes.elect(0);
        nodes
    }

    fn up(&self) -> Vec<u16> {
        self.cluster.nodes().filter(|node| self.cluster.is_up(*node)).collect()
    }

    /// All nodes miss their leader, and only the pre-vote of this one arrives.
    fn elect(&mut self, leader: u16) {
        self.up().into_iter().for_each(|node| self.cluster.timer(node, Timer::Log(TimerKind::Election)));
        self.cluster.network.retain(|(from, ..)| from.0 == leader);
        self.cluster.ask(leader, Request::Clock(START_MS));
        self.cluster.deliver_all();
        self.tick();
    }

    fn tick(&mut self) {
        for node in self.up() {
            for timer in [Timer::Log(TimerKind::Resend), Timer::Log(TimerKind::Heartbeat), Timer::Tick] {
                self.cluster.timer(node, timer);
            }

            // Heartbeats do not hold off this timer before the admission.
            if !self.cluster.machine(node).replica().is_admitted() {
                self.cluster.timer(node, Timer::Log(TimerKind::Election));
            }
        }
        self.cluster.deliver_all();
    }

    fn restart(&mut self, node: u16) {
        self.cluster.crash(node, 0);
        self.cluster.restart(node);
        self.connect_peers(node);
    }

    fn connect_peers(&mut self, node: u16) {
        for peer in self.up() {
            self.cluster.ask(node, Request::PeerFormat(NodeId(peer), Some(FORMAT)));
        }
    }

    fn connect(&mut self, node: u16, session: Option<SessionId>, timeout_ms: u32) -> Client {
        self.connections += 1;
        let on = Connection { client: NodeId(100), number: self.connections };
        let mut request = ConnectRequest::new(session, *b"session password", timeout_ms);
        request.ip = Some([10, 1, 2, 3]);
        request.ipv6 = Some(std::net::Ipv6Addr::LOCALHOST.octets().into());
        self.cluster.deliver((on.client, NodeId(node), Message::Connect(on, request)));
        self.cluster.deliver_all();
        let session = self.cluster.sent.iter().rev().find_map(|(.., message)| match message {
            Message::Connected(to, ConnectResponse::Open { session, .. }) if *to == on => Some(*session),
            _ => None,
        });
        Client(on, node, session.expect("the node opens a session"))
    }

    fn send(&mut self, Client(on, node, _): Client, request: ClientRequest) {
        self.cluster.deliver((on.client, NodeId(node), Message::Call { on, xid: 1, request }));
    }

    fn call(&mut self, client: Client, request: ClientRequest) {
        self.send(client, request);
        self.cluster.deliver_all();
    }

    fn write(&mut self, client: Client, operations: impl IntoIterator<Item = Operation>) {
        operations.into_iter().for_each(|operation| self.call(client, ClientRequest::Write(operation)));
    }

    fn call_agent(&mut self, request: CatalogRequest) {
        self.connections += 1;
        let on = Connection { client: NodeId(100), number: self.connections };
        self.cluster.deliver((on.client, NodeId(0), Message::CatalogCall(on, request.into())));
        self.cluster.deliver_all();
    }

    fn call_cluster(&mut self, node: u16, request: MembershipRequest) {
        let on = Connection { client: NodeId(101), number: 0 };
        self.cluster.deliver((on.client, NodeId(node), Message::MembershipCall(on, request.into())));
    }

    fn describe_members(&mut self, node: u16) {
        let initial = Membership::initial((1..=3).map(|id| Server::new(id, true, format!("h{id}:2888"))));
        self.call_cluster(node, MembershipRequest::Start(initial.into()));
    }

    fn change_members(&mut self, node: u16, edits: Vec<Edit>) {
        self.call_cluster(node, MembershipRequest::Change(edits));
        self.cluster.deliver_all();
        self.elect(node);
    }

    fn recorded(&self) -> Vec<Write> {
        let writes = self.cluster.written.iter().filter(|(node, _)| *node == RECORDED);
        [epoch(RECORDED)].into_iter().chain(writes.map(|(_, write)| write.clone())).collect()
    }
}

/// The writes of a follower that takes snapshots, falls behind, receives snapshots, and crashes in the middle of them.
pub(super) fn random(rng: &mut Rng, steps: usize) -> Vec<Write> {
    let mut config = Config::new(3);
    (config.snapshot_bytes, config.capture_chunks) = (rng.u64(2_000..8_000), 1);
    (config.log.retain, config.log.chunks, config.log.chosen_every, config.log.pin_bytes) = (2, 1, 3, 0);
    let mut nodes = Nodes::new(config);
    let client = nodes.connect(0, None, 40_000);
    let write = |rng: &mut Rng| {
        let (path, most) = (format!("/{}", rng.u8(..6)), [20, 700][usize::from(rng.u8(..5) == 0)]);
        let data = rng.bool().then(|| (0..rng.usize(..most)).map(|_| rng.u8(..)).collect());
        ClientRequest::Write(match rng.u8(..5) {
            0 => Operation::delete(path, None),
            1 | 2 => create(&path, data, Lifetime::Persistent),
            _ => Operation::set(path, data, None),
        })
    };
    for _ in 0..steps {
        if rng.u8(..12) > 0 {
            (0..rng.u8(1..4)).for_each(|_| nodes.send(client, write(rng)));
            nodes.cluster.deliver_all();
            continue;
        }
        for _ in 0..rng.u8(..30) {
            nodes.send(client, write(rng));
            nodes.cluster.deliver_among(&[0, 2]);
            nodes.cluster.lose_all();
        }
        nodes.cluster.timer(0, Timer::Log(TimerKind::Heartbeat));
        if rng.bool() {
            nodes.cluster.deliver_where(|(.., message)| {
                !matches!(message, Message::Paxos(paxos::Message::Snapshot { at: 2, .. }))
            });
            nodes.cluster.lose_all();
            nodes.restart(RECORDED);
        }
        nodes.send(client, ClientRequest::Ping);
        (0..3).for_each(|_| nodes.tick());
    }
    nodes.recorded()
}

/// Writes with every variant of every stored type. They have one snapshot, near the end.
pub(super) fn every_variant() -> Vec<Write> {
    let mut config = Config::new(3);
    (config.log.batch, config.log.chosen_every, config.limits.sweep, config.min_session_ms) = (1, 1, 1, 400);
    config.audit_nonce = Some(1);
    config.peer_wait_ticks = 0;
    config.quota_bytes = Some(1 << 20);
    config.lists_members = true;
    let mut nodes = Nodes::new(config);
    every_command(&mut nodes);
    every_transaction(&mut nodes);
    let mut own = Server::new(2, true, "h2:2888");
    own.client_addr = Some("h2:2181".to_owned());
    nodes.change_members(0, vec![Edit::Put(own), Edit::Add(Server::new(9, false, "[::1]:2888"))]);

    // The recorded node misses an entry, and learns it.
    let client = nodes.connect(0, None, 30_000);
    nodes.send(client, ClientRequest::Write(create("/learned", data("l"), Lifetime::Persistent)));
    nodes.cluster.deliver_among(&[0, 2]);
    nodes.cluster.lose_all();
    nodes.tick();

    // It gets the second of two entries, and as the next leader fills the hole with a no-op.
    nodes.send(client, ClientRequest::Write(create("/lost", None, Lifetime::Persistent)));
    nodes.cluster.lose_all();
    nodes.send(client, ClientRequest::Write(create("/out-of-order", None, Lifetime::Persistent)));
    nodes.cluster.crash(0, 0);
    nodes.cluster.deliver_all();
    nodes.elect(RECORDED);

    // A session expires, and the snapshot is taken while the removal of its second node is proposed.
    let silent = nodes.connect(RECORDED, None, 400);
    nodes.write(silent, ["/e1", "/e2"].map(|path| create(path, data("e"), Lifetime::Ephemeral)));
    for _ in 0..6 {
        nodes.cluster.timer(RECORDED, Timer::Tick);
        nodes.cluster.deliver_where(|(.., message)| !format!("{message:?}").contains("Sweep"));
    }
    nodes.cluster.lose_all();
    (nodes.cluster.config.snapshot_bytes, nodes.cluster.config.snapshot_percent) = (1, 0);
    nodes.restart(RECORDED);
    nodes.cluster.config = config;
    nodes.cluster.config.quota_bytes = Some(1);
    nodes.cluster.config.skip_acl = true;
    nodes.cluster.config.is_new_cluster = true;
    nodes.restart(RECORDED);
    nodes.cluster.deliver_all();
    nodes.elect(RECORDED);
    let client = nodes.connect(RECORDED, Some(client.2), 20_000);
    nodes.write(client, [create("/over-quota", data("z"), Lifetime::Persistent)]);
    nodes.write(client, [Operation::set("/learned".to_owned(), data("z"), None)]);
    nodes.change_members(RECORDED, vec![Edit::Retain(vec![2])]);

    let mut writes = nodes.recorded();
    writes
        .extend([Fault::Forgotten(NodeId(2)), Fault::RepeatedStart, Fault::Diverged].map(Write::Quarantined));
    writes
}

fn every_command(nodes: &mut Nodes) {
    let client = nodes.connect(0, None, 40_000);
    nodes.write(
        client,
        [
            create("/a", data("a"), Lifetime::Persistent),
            create("/null", None, Lifetime::Ephemeral),
            create("/container", data(""), Lifetime::Container),
            create("/ttl", data("t"), Lifetime::Ttl(1_000_000)),
            create("/reaped", None, Lifetime::Ttl(5)),
            Operation::set("/a".to_owned(), data("b"), Some(0)),
            Operation::set("/a".to_owned(), data("refused"), Some(0)),
            Operation::invalid(),
        ],
    );
    nodes.cluster.ask(0, Request::Clock(START_MS + 10));
    nodes.tick();
    nodes.call(client, ClientRequest::Authenticate(Identity::Digest("user:hash".to_owned())));
    let acl = [
        AclEntry::new(Permissions::ALL, "auth", ""),
        AclEntry::new(Permissions::READ, "digest", "other:hash"),
        AclEntry::new(Permissions::CREATE, "ip", "10.0.0.0/8"),
    ];
    nodes.write(client, [Operation::set_acl("/a".to_owned(), &acl, Some(0))]);

    let first = nodes.connect(2, None, 10_000);
    let second = nodes.connect(RECORDED, Some(first.2), 20_000);
    nodes.call(second, ClientRequest::Authenticate(Identity::Super("super:hash".to_owned())));
    let sequential =
        || Operation::create("/a/s-".to_owned(), data("s"), &acl[..1], Lifetime::Persistent, true);
    let check = Operation::check("/a".to_owned(), Some(1));
    let delete = Operation::delete("/a/s-0000000000".to_owned(), Some(0));
    nodes.call(second, ClientRequest::Multi(vec![check, sequential(), sequential(), delete]));
    nodes.call(second, ClientRequest::Close);

    let third = nodes.connect(0, None, 40_000);
    for request in identities::requests() {
        nodes.call(third, request);
    }
}

fn every_transaction(nodes: &mut Nodes) {
    nodes.call_agent(CatalogRequest::Start(catalog::member("Server").into()));
    for peer in [1, 2] {
        nodes.cluster.ask(0, Request::CatalogSupport(NodeId(peer), true));
    }
    for operations in catalog::TRANSACTIONS {
        let transaction = operations(nodes.cluster.machine(0).state().catalog()).into();
        nodes.call_agent(CatalogRequest::Execute(transaction, Consistency::Default));
    }
}
