//! Three nodes with production settings in one thread. Messages pass in memory, and a record counts as durable at once.

use quorate_core::catalog::{self, Query, Service};
use quorate_core::lock::Password;
use quorate_core::node::{
    Body, CatalogReply, CatalogRequest, ClientRequest, Config, ConnectRequest, Consistency, Durable, Message,
    Node, Request, Timer, Write,
};
use quorate_core::paxos::{self, TimerKind};
use quorate_machine::{Connection, Driver, Machine, NodeId, Output, RequestId};
use std::collections::VecDeque;

const LEADER: NodeId = NodeId(0);
pub(crate) const FOLLOWERS: [NodeId; 2] = [NodeId(1), NodeId(2)];
const SERVERS: [NodeId; 3] = [LEADER, FOLLOWERS[0], FOLLOWERS[1]];
const CLIENT: NodeId = NodeId(100);

/// A connection with a ZooKeeper session.
#[derive(Clone, Copy)]
pub(crate) struct Session {
    server: NodeId,
    on: Connection,
}

/// The nodes, and the messages between them and their clients.
#[derive(Default)]
pub struct Cluster {
    drivers: Vec<Driver<Node>>,
    /// The messages in flight, each with its sender and its receiver.
    network: VecDeque<(NodeId, NodeId, Message)>,
    outputs: Vec<Output<Node>>,
    connections: u32,
}

impl Cluster {
    /// Ready servers that have joined the catalog. No time passes afterwards, so no session expires.
    pub fn start() -> Cluster {
        let mut cluster = Cluster::default();
        for server in SERVERS {
            let mut disk = Durable::default();
            Node::persist(&mut disk, &Write::Log(paxos::Write::Epoch(1 + u64::from(server.0))));
            cluster.drivers.push(Driver::start(&Config::new(3), server, &disk, &mut cluster.outputs));
            cluster.step(server, |_, _| {});
        }
        cluster.run();

        cluster.elect();
        cluster.start_agents();
        cluster
    }

    /// A follower grants a pre-vote only once it misses a leader too.
    fn elect(&mut self) {
        for server in SERVERS.into_iter().rev() {
            self.network.clear();
            self.step(server, |driver, out| driver.timer(Timer::Log(TimerKind::Election), out));
        }
        self.run();
        assert!(self.drivers.iter().all(|driver| driver.machine().is_ready()), "a server is not ready");
    }

    fn start_agents(&mut self) {
        for server in SERVERS {
            let node = catalog::Node::new(&server.to_string(), "127.0.0.1");
            let member = catalog::Member::new(node, Service::new("", "consul", "consul"), 10_000);
            self.call_catalog(server, CatalogRequest::Start(member.into()));
            self.run();
            self.step(LEADER, |driver, out| {
                driver.request(RequestId(0), Request::CatalogSupport(server, true), out)
            });
        }

        // The servers join at the catalog's first use.
        self.index(LEADER, Query::Nodes);
    }

    /// Gives a server one input, and carries out its outputs.
    fn step(&mut self, server: NodeId, input: impl FnOnce(&mut Driver<Node>, &mut Vec<Output<Node>>)) {
        let driver = &mut self.drivers[usize::from(server.0)];
        input(driver, &mut self.outputs);
        while driver.unsynced() > 0 {
            driver.persisted(driver.unsynced(), &mut self.outputs);
        }

        for output in self.outputs.drain(..) {
            if let Output::Send { to, message } = output {
                self.network.push_back((server, to, message));
            }
        }
    }

    /// Delivers messages until none is left, and returns those for clients.
    pub(crate) fn run(&mut self) -> Vec<Message> {
        let mut received = Vec::new();
        while let Some((from, to, message)) = self.network.pop_front() {
            if to == CLIENT {
                received.push(message);
            } else {
                self.step(to, |driver, out| driver.message(from, message, out));
            }
        }
        received
    }

    fn connection(&mut self) -> Connection {
        self.connections += 1;
        Connection { client: CLIENT, number: self.connections }
    }

    pub(crate) fn connect(&mut self, server: NodeId) -> Session {
        let on = self.connection();
        let request = ConnectRequest::new(None, Password::default(), 10_000);
        self.network.push_back((CLIENT, server, Message::Connect(on, request)));
        self.run();
        Session { server, on }
    }

    pub(crate) fn call(&mut self, Session { server, on }: Session, request: ClientRequest) {
        self.network.push_back((CLIENT, server, Message::Call { on, xid: 1, request }));
    }

    /// Sends a request that must succeed, and waits for its reply.
    pub(crate) fn ask(&mut self, session: Session, request: ClientRequest) -> Body {
        self.call(session, request);
        match self.run().pop() {
            Some(Message::Reply { body, .. }) if !matches!(body, Body::Refused(_)) => body,
            other => panic!("expected a successful reply, got {other:?}"),
        }
    }

    pub(crate) fn call_catalog(&mut self, server: NodeId, request: CatalogRequest) {
        let on = self.connection();
        self.network.push_back((CLIENT, server, Message::CatalogCall(on, request.into())));
    }

    /// The index of a query's present result.
    pub(crate) fn index(&mut self, server: NodeId, query: Query) -> u64 {
        self.call_catalog(
            server,
            CatalogRequest::Read { query, consistency: Consistency::Default, seen: 0, cached: 0 },
        );
        match self.run().pop() {
            Some(Message::CatalogReply(_, CatalogReply::Found(index, _))) => index,
            other => panic!("expected the result of a query, got {other:?}"),
        }
    }
}
