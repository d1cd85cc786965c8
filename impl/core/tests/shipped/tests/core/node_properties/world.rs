//! A cluster of nodes, and the messages to its clients.

use quorate_core::lock::{Lifetime, Permissions, SessionId};
use quorate_core::node::{
    AclEntry, Body, ClientRequest, Config, ConnectRequest, ConnectResponse, Durable, Message, Node,
    Operation, Timer, Write,
};
use quorate_core::paxos::{self, TimerKind};
use quorate_core_tests::faults::Faults;
use quorate_machine::{Connection, Machine, NodeId, cluster::Cluster};

pub(crate) const PASSWORD: [u8; 16] = [7; 16];
pub(crate) const ELECTION: Timer = Timer::Log(TimerKind::Election);

/// The clients of a node have this id plus the node's.
const CLIENTS: u16 = 100;

pub(crate) struct World {
    pub(crate) cluster: Cluster<Node>,
    pub(crate) faults: Faults,
    /// How many of the sent messages [`World::take`] has seen.
    taken: usize,
    connections: u32,
}

pub(crate) fn node_of(on: Connection) -> u16 {
    on.client.0 - CLIENTS
}

pub(crate) fn set_root(bytes: usize) -> ClientRequest {
    ClientRequest::Write(Operation::set("/".to_owned(), Some(vec![0; bytes].into()), None))
}

/// Creates a sequential node with null data.
pub(crate) fn create(prefix: String, lifetime: Lifetime) -> Operation {
    Operation::create(prefix, None, &[AclEntry::new(Permissions::ALL, "world", "anyone")], lifetime, true)
}

impl World {
    /// A ready cluster that node 0 leads.
    pub(crate) fn new(mut config: Config) -> World {
        config.log.pre_vote = false;
        assert_eq!(config.validate(), Ok(()));
        let mut disks = vec![Durable::default(); config.log.replicas.into()];
        (1..)
            .zip(&mut disks)
            .for_each(|(epoch, disk)| Node::persist(disk, &Write::Log(paxos::Write::Epoch(epoch))));
        let mut world = World {
            cluster: Cluster::on(config, disks),
            faults: Faults::default(),
            taken: 0,
            connections: 0,
        };
        world.settle();
        world.cluster.timer(0, ELECTION);
        world.settle();
        world
    }

    pub(crate) fn node(&self, node: u16) -> &Node {
        self.cluster.machine(node)
    }

    pub(crate) fn settle(&mut self) {
        self.faults.settle(&mut self.cluster);
    }

    pub(crate) fn tick(&mut self) {
        self.faults.fire(
            &mut self.cluster,
            &[Timer::Log(TimerKind::Heartbeat), Timer::Log(TimerKind::Resend), Timer::Tick],
        );
    }

    pub(crate) fn transmit(&mut self, message: Message) {
        let on = message.connection().expect("a client's message has a connection");
        self.cluster.deliver((on.client, NodeId(node_of(on)), message));
    }

    pub(crate) fn dial(&mut self, node: u16, request: ConnectRequest) -> Connection {
        self.connections += 1;
        let on = Connection { client: NodeId(CLIENTS + node), number: self.connections };
        self.transmit(Message::Connect(on, request));
        on
    }

    /// Opens a session, and returns its timeout too.
    pub(crate) fn connect(&mut self, node: u16, timeout_ms: u32) -> (Connection, SessionId, u32) {
        let mut request = ConnectRequest::new(None, PASSWORD, timeout_ms);
        request.ip = Some([127, 0, 0, 1]);
        self.dial(node, request);
        self.settle();
        match self.take()[..] {
            [Message::Connected(on, ConnectResponse::Open { session, timeout_ms, .. })] => {
                (on, session, timeout_ms)
            }
            ref other => panic!("expected a session, got {other:?}"),
        }
    }

    pub(crate) fn send(&mut self, on: Connection, request: ClientRequest) {
        self.transmit(Message::Call { on, xid: 1, request });
    }

    pub(crate) fn call(&mut self, on: Connection, request: ClientRequest) -> Body {
        self.send(on, request);
        self.settle();
        match self.take().into_iter().next() {
            Some(Message::Reply { body, .. }) => body,
            other => panic!("expected a reply, got {other:?}"),
        }
    }

    /// The messages to clients since the last call.
    pub(crate) fn take(&mut self) -> Vec<Message> {
        let new = &self.cluster.sent[std::mem::replace(&mut self.taken, self.cluster.sent.len())..];
        new.iter().filter(|(_, to, _)| to.0 >= CLIENTS).map(|(.., message)| message.clone()).collect()
    }
}
