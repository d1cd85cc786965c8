//! Three nodes with clients, in a network that does what a test says.

use quorate_core::lock::{Data, Lifetime, Outcome, Permissions, SessionId, Stat};
use quorate_core::node::{
    AclEntry, Body, ClientRequest, Config, ConnectRequest, ConnectResponse, Durable, Message, Node, Notice,
    Operation, Read, Request, Timer, Write,
};
use quorate_core::paxos::{self, TimerKind};
use quorate_machine::{Connection, Effect, Effects, Input, Machine, NodeId, cluster};
use std::collections::BTreeMap;

/// The timeout of every session, in ticks.
pub(crate) const TIMEOUT_TICKS: u32 = 40;

/// The id under which all clients appear.
const CLIENTS: NodeId = NodeId(100);

/// A node whose invariants are checked only while its tree is small: the check reads the whole tree after every input.
pub(crate) struct Server(Node);

impl Machine for Server {
    type Config = Config;
    type Message = Message;
    type Write = Write;
    type Durable = Durable;
    type Request = Request;
    type Response = ();
    type Notice = Notice;
    type TimerKind = Timer;

    fn recover(config: &Config, id: NodeId, durable: &Durable) -> Server {
        Server(Node::recover(config, id, durable))
    }

    fn handle(&mut self, input: Input<Server>, effects: &mut Effects<Server>) {
        let mut own = Effects::default();
        let input = match input {
            Input::Start => Input::Start,
            Input::Message { from, message } => Input::Message { from, message },
            Input::Timer(kind) => Input::Timer(kind),
            Input::Request { id, request } => Input::Request { id, request },
        };
        self.0.handle(input, &mut own);
        for effect in own.drain() {
            match effect {
                Effect::Send { to, message } => effects.send(to, message),
                Effect::Persist(write) => effects.persist(write),
                Effect::Barrier => effects.barrier(),
                Effect::Reply { id, response } => effects.reply(id, response),
                Effect::Publish(notice) => effects.publish(notice),
                Effect::SetTimer(kind) => effects.set_timer(kind),
                Effect::CancelTimer(kind) => effects.cancel_timer(kind),
            }
        }
    }

    fn persist(durable: &mut Durable, write: &Write) {
        Node::persist(durable, write);
    }

    fn check_invariants(&self) {
        let tree = self.0.state().tree();
        if tree.node_count() + tree.session_count() < 50 {
            self.0.check_invariants();
        }
    }
}

/// A connection, and the node that it leads to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Client {
    pub(crate) on: Connection,
    pub(crate) node: u16,
}

pub(crate) struct Cluster {
    pub(crate) inner: cluster::Cluster<Server>,
    /// The node that exchanges no messages with the others. Its clients still reach it.
    pub(crate) isolated: Option<u16>,
    /// The node that sends to its peers, but receives nothing from them.
    pub(crate) deaf: Option<u16>,
    /// By connection, the messages to its client that the test has not taken.
    inboxes: BTreeMap<Connection, Vec<Message>>,
    /// The number of sent messages that are sorted into `inboxes`.
    sorted: usize,
    next_connection: u32,
    next_xid: i32,
}

impl Cluster {
    /// Three ready nodes with the production settings, led by node 0.
    pub(crate) fn new() -> Cluster {
        Cluster::with(|_| {})
    }

    /// As [`Cluster::new`], with changed settings.
    pub(crate) fn with(change: impl FnOnce(&mut Config)) -> Cluster {
        let mut config = Config::new(3);
        change(&mut config);
        config.validate().expect("the settings are valid");
        let disks = (1..=3).map(|epoch| disk_of(&[Write::Log(paxos::Write::Epoch(epoch))])).collect();
        Cluster::on(config, disks)
    }

    /// Nodes with these disks, led by node 0.
    pub(crate) fn on(config: Config, disks: Vec<Durable>) -> Cluster {
        let mut cluster = Cluster::started(config, disks);
        cluster.settle();
        cluster.elect(0);
        cluster
    }

    /// Nodes that have just started on these disks.
    pub(crate) fn started(config: Config, disks: Vec<Durable>) -> Cluster {
        Cluster {
            inner: cluster::Cluster::on(config, disks),
            isolated: None,
            deaf: None,
            inboxes: BTreeMap::new(),
            sorted: 0,
            next_connection: 0,
            next_xid: 0,
        }
    }

    pub(crate) fn node(&self, node: u16) -> &Node {
        &self.inner.machine(node).0
    }

    pub(crate) fn has(&self, node: u16, path: &str) -> bool {
        self.node(node).state().tree().node(path).is_some()
    }

    /// The number of slots that the node has executed.
    pub(crate) fn applied(&self, node: u16) -> u64 {
        self.node(node).state().applied().0
    }

    pub(crate) fn up(&self) -> Vec<u16> {
        self.inner.nodes().filter(|node| self.inner.is_up(*node)).collect()
    }

    /// Delivers every message, except those to and from the isolated node and those to the deaf one, which are lost.
    pub(crate) fn settle(&mut self) {
        let isolated = self.isolated.map(NodeId);
        let deaf = self.deaf.map(NodeId);
        self.inner
            .deliver_where(|(from, to, _)| Some(*from) != isolated && ![isolated, deaf].contains(&Some(*to)));
        self.inner.lose_all();
    }

    /// Delivers single messages until the condition holds.
    pub(crate) fn deliver_until(&mut self, is_reached: impl Fn(&Cluster) -> bool) {
        while !is_reached(self) {
            let message = self.inner.network.pop_front().expect("a message is in flight");
            let is_lost = [message.0, message.1].iter().any(|node| Some(node.0) == self.isolated);
            if self.inner.is_up(message.1.0) && !is_lost {
                self.inner.deliver(message);
            }
        }
    }

    /// The nodes miss their leader, and `node` campaigns. Its messages are left in flight.
    pub(crate) fn campaign(&mut self, node: u16) {
        for other in self.up().into_iter().filter(|other| *other != node) {
            self.inner.timer(other, Timer::Log(TimerKind::Election));
        }
        self.inner.lose_all();
        self.inner.timer(node, Timer::Log(TimerKind::Election));
    }

    pub(crate) fn elect(&mut self, node: u16) {
        self.campaign(node);
        self.settle();
        assert_eq!(self.node(node).state().leader(), Some(NodeId(node)));
    }

    /// On every node, all periodic timers fire so often. No election timer fires.
    pub(crate) fn tick(&mut self, times: u32) {
        for _ in 0..times {
            for node in self.up() {
                for timer in [Timer::Log(TimerKind::Heartbeat), Timer::Log(TimerKind::Resend), Timer::Tick] {
                    self.inner.timer(node, timer);
                }
            }
            self.settle();
        }
    }

    /// Crashes and restarts a node, and lets it catch up.
    pub(crate) fn reboot(&mut self, node: u16) {
        self.inner.crash(node, 0);
        self.inner.restart(node);
        self.tick(2);
    }

    /// A new connection, on which nothing is sent yet.
    pub(crate) fn client(&mut self, node: u16) -> Client {
        self.next_connection += 1;
        Client { on: Connection { client: CLIENTS, number: self.next_connection - 1 }, node }
    }

    /// Sends a handshake.
    pub(crate) fn dial(&mut self, node: u16, session: Option<SessionId>) -> Client {
        let client = self.client(node);
        let request = ConnectRequest::new(session, [7; 16], TIMEOUT_TICKS * self.inner.config.tick_ms);
        self.transmit(client, Message::Connect(client.on, request));
        client
    }

    /// Takes the answer to a handshake, which must have succeeded.
    pub(crate) fn accepted(&mut self, client: Client) -> SessionId {
        match self.take(client)[..] {
            [Message::Connected(_, ConnectResponse::Open { session, .. })] => session,
            ref other => panic!("expected a session, got {other:?}"),
        }
    }

    /// Opens a new session.
    pub(crate) fn connect(&mut self, node: u16) -> (Client, SessionId) {
        let client = self.dial(node, None);
        self.settle();
        (client, self.accepted(client))
    }

    pub(crate) fn transmit(&mut self, client: Client, message: Message) {
        self.inner.deliver((CLIENTS, NodeId(client.node), message));
    }

    /// Sends a request. The messages that it causes are left in flight.
    pub(crate) fn send(&mut self, client: Client, request: ClientRequest) {
        self.next_xid += 1;
        self.transmit(client, Message::Call { on: client.on, xid: self.next_xid, request });
    }

    /// Sends a request, and returns its reply.
    pub(crate) fn call(&mut self, client: Client, request: ClientRequest) -> Body {
        self.send(client, request);
        self.settle();
        let mut replies = self.replies(client);
        assert_eq!(replies.len(), 1, "{replies:?}");
        replies.remove(0)
    }

    /// Sends the writes without waiting, and asserts that all of them succeed.
    pub(crate) fn write_all(&mut self, client: Client, writes: impl IntoIterator<Item = ClientRequest>) {
        let count = writes.into_iter().map(|write| self.send(client, write)).count();
        self.settle();
        let replies = self.replies(client);
        assert_eq!(replies.iter().find(|body| !matches!(body, Body::Written(_))), None);
        assert_eq!(replies.len(), count);
    }

    /// Takes the messages to a client.
    pub(crate) fn take(&mut self, client: Client) -> Vec<Message> {
        for (_, _, message) in &self.inner.sent[self.sorted..] {
            if let Some(on) = message.connection() {
                self.inboxes.entry(on).or_default().push(message.clone());
            }
        }
        self.sorted = self.inner.sent.len();
        self.inboxes.remove(&client.on).unwrap_or_default()
    }

    /// Takes the messages to a client, which must be replies in the order of their requests.
    pub(crate) fn replies(&mut self, client: Client) -> Vec<Body> {
        let reply = |message| match message {
            Message::Reply { xid, body, .. } => (xid, body),
            other => panic!("expected a reply, got {other:?}"),
        };
        let (xids, bodies): (Vec<i32>, _) = self.take(client).into_iter().map(reply).unzip();
        assert!(xids.is_sorted(), "{xids:?}");
        bodies
    }

    pub(crate) fn is_connected(&self, client: Client) -> bool {
        self.node(client.node).sessions().any(|(on, _)| on == client.on)
    }

    /// The number of messages that the nodes have sent each other.
    pub(crate) fn peer_messages(&self) -> usize {
        self.inner.sent.iter().filter(|(_, _, message)| message.connection().is_none()).count()
    }

    /// Whether the node has replaced its state by a peer's snapshot.
    pub(crate) fn has_installed(&self, node: u16) -> bool {
        let is_installed = |notice: &Notice| matches!(notice, Notice::Log(paxos::Notice::Installed { .. }));
        self.inner.notices.iter().any(|(by, notice)| *by == node && is_installed(notice))
    }
}

/// The disk that consists of these records.
pub(crate) fn disk_of<'w>(writes: impl IntoIterator<Item = &'w Write>) -> Durable {
    let mut disk = Durable::default();
    writes.into_iter().for_each(|write| Node::persist(&mut disk, write));
    disk
}

/// Makes a node take a snapshot after every entry, and keep no log behind it.
pub(crate) fn snapshot_always(config: &mut Config) {
    (config.snapshot_bytes, config.snapshot_percent, config.log.retain) = (1, 0, 0);
}

pub(crate) fn data(bytes: &[u8]) -> Option<Data> {
    Some(bytes.to_vec().into())
}

pub(crate) fn create_with(path: &str, data: Option<Data>, lifetime: Lifetime) -> ClientRequest {
    let acl = [AclEntry::new(Permissions::ALL, "world", "anyone")];
    ClientRequest::Write(Operation::create(path.to_owned(), data, &acl, lifetime, false))
}

pub(crate) fn create(path: &str, lifetime: Lifetime) -> ClientRequest {
    create_with(path, data(b""), lifetime)
}

pub(crate) fn set(path: &str, data: Option<Data>) -> ClientRequest {
    ClientRequest::Write(Operation::set(path.to_owned(), data, None))
}

/// Writes the root, and fails unless exactly `version` such writes took effect before.
pub(crate) fn set_version(version: i32) -> ClientRequest {
    ClientRequest::Write(Operation::set("/".to_owned(), data(b""), Some(version)))
}

pub(crate) fn delete(path: &str) -> ClientRequest {
    ClientRequest::Write(Operation::delete(path.to_owned(), None))
}

pub(crate) fn get(path: &str) -> ClientRequest {
    ClientRequest::Read { read: Read::Data, path: path.to_owned(), watch: false }
}

/// The stat in the reply to a successful write or read.
pub(crate) fn stat(body: &Body) -> Stat {
    match body {
        Body::Written(Outcome::Set(stat) | Outcome::Created { stat, .. }) | Body::Data(_, stat) => *stat,
        other => panic!("expected a stat, got {other:?}"),
    }
}

/// The versions in the replies to successful writes and reads.
pub(crate) fn versions(replies: &[Body]) -> Vec<i32> {
    replies.iter().map(|body| stat(body).version).collect()
}
