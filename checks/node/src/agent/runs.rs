//! What random runs with agents add: the catalog's clients, and the results of probes.

use super::property::{
    awaited, blocking, deaths_show, pace, recent, recovery, remembered, reply, sessions_last, stored,
};
use super::refine;
use crate::client::Action;
use crate::client::call::{Call, KEYS, Rules, Topic};
use crate::property::Property;
use crate::refine::Layer;
use crate::server::{Server, digest};
use crate::start::State;
use quorate::world::Member;
use quorate_core::catalog::{self, Catalog, Node, Query, Service, Status};
use quorate_core::node::{CatalogRequest, Consistency, Message, Request};
use quorate_machine::{Connection, NodeId, Replicated, cluster::Cluster};

pub use refine::observing;

pub const PROPERTIES: [Property; 10] =
    [reply, recent, remembered, blocking, pace, stored, awaited, sessions_last, deaths_show, recovery];

/// A server with this many unanswered requests gets no more, until some give up.
const MAX_UNANSWERED: usize = 6;

pub fn layers() -> Vec<Layer> {
    vec![refine::watchers(&[]), refine::health(&[]), refine::clock(&[])]
}

/// Starts an agent on each server, for this run and after every restart, and puts the catalog in use. Server 0 must lead.
pub fn prepare(cluster: &mut Cluster<Server>) {
    for server in cluster.nodes() {
        // The timeouts are unequal, and begin with the least that a leader honours.
        let timeout_ms = u64::from(cluster.config.nodes[0].ready_ticks) + 1 + u64::from(server);
        let node = Node::new(&server.to_string(), "");
        let member = catalog::Member::new(node, Service::new("", "consul", "consul"), timeout_ms);

        send(cluster, NodeId(server), CatalogRequest::Start(member.into()));
        cluster.ask(0, Request::CatalogSupport(NodeId(server), true));
    }

    send(cluster, NodeId(0), Call::List(Consistency::Default).request(NodeId(0)));
    cluster.deliver_all();
}

/// Hands a request to a server before a scope begins.
pub(super) fn send(cluster: &mut Cluster<Server>, server: NodeId, request: CatalogRequest) {
    let on = Connection { client: NodeId(100), number: cluster.notices.len() as u32 };
    cluster.deliver((on.client, server, Message::CatalogCall(on, request.into())));
}

/// A few requests for each server, for a client without a ZooKeeper session. They vary with the number of requests and entries so far.
pub fn requests(world: &State) -> Vec<Action> {
    let number = world.left().next_request;
    let newest = &world.ghost().log.state;
    let mut actions = Vec::new();

    for id in (0..world.nodes().len() as u16).map(NodeId) {
        let Some(Member::Server(server)) = world.machine(id) else { continue };
        let mut dice = Dice(digest(&(number, id, newest.zxid())));
        let own = server.node().state().catalog();

        if !server.agent.probes.is_empty() {
            actions.push(Action::Catalog(id, number, Call::Probed(dice.below(4), dice.status())));
        }

        let call = match dice.below(10) {
            _ if server.agent.unanswered.len() >= MAX_UNANSWERED => Call::GiveUp,
            0..=3 => dice.read(own, newest.catalog()),
            4..=6 => dice.write_of_keys(number, newest.catalog()),
            _ => dice.write_of_checks(),
        };
        actions.push(Action::Catalog(id, number, call));
    }
    actions
}

/// The weight of a request at one client, where a tick has 200.
pub fn weight(call: Call) -> usize {
    if matches!(call, Call::Probed(..)) { 400 } else { 200 }
}

/// Choices that are a function of the world, as the list of its requests must be.
struct Dice(u64);

impl Dice {
    fn below(&mut self, end: usize) -> u8 {
        self.0 = digest(&self.0);
        (self.0 % end as u64) as u8
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[usize::from(self.below(choices.len()))]
    }

    fn status(&mut self) -> Status {
        self.pick(&[Status::Passing, Status::Passing, Status::Warning, Status::Critical, Status::Critical])
    }

    /// An open session.
    fn session(&mut self, catalog: &Catalog) -> Option<u16> {
        let sessions = catalog.query(&Query::Sessions).sessions;
        let session = sessions.get(usize::from(self.below(sessions.len().max(1))))?;
        session.id[1..].parse().ok()
    }

    fn read(&mut self, own: &Catalog, newest: &Catalog) -> Call {
        let server = NodeId(self.below(3).into());
        let key = self.below(KEYS.len());
        let topic = match self.below(15) {
            0 => Topic::Nodes,
            1 => Topic::Node(server),
            2 => Topic::Services,
            3 => Topic::Service,
            4 | 5 => Topic::Health,
            6 => Topic::Instance(server, self.below(2)),
            7 => Topic::Checks,
            8 => Topic::NodeChecks(server),
            9 | 10 => Topic::Key(key),
            11 | 12 => Topic::Prefix(key, self.pick(&[0, 2, 3, 4])),
            13 => Topic::Sessions,
            _ => Topic::Session(self.session(newest).unwrap_or(0)),
        };

        let consistency = self.pick(&[Consistency::Stale, Consistency::Default, Consistency::Consistent]);
        let local = own.index(&topic.query());
        let current = newest.index(&topic.query());
        let never_issued = 1 << 40;
        match self.below(8) {
            0 => Call::List(consistency),
            1 | 2 => Call::Read {
                topic,
                consistency,
                seen: self.pick(&[0, current]),
                cached: self.pick(&[0, local]),
            },
            3 if own.is_used() => Call::Watch { topic, consistency, seen: local - self.pick(&[0, 0, 1]) },
            _ => {
                Call::Block { topic, consistency, seen: self.pick(&[local, current, current, never_issued]) }
            }
        }
    }

    fn write_of_keys(&mut self, number: u16, newest: &Catalog) -> Call {
        let key = self.below(KEYS.len());
        match (self.below(20), self.session(newest)) {
            (0..=2, _) => Call::Put { key, value: self.below(3) },
            (3, _) => Call::Delete { key },
            (4, _) => Call::DeleteTree,
            (5, _) => Call::LimitTopics(self.pick(&[8, u8::MAX, u8::MAX])),
            (6..=9, Some(session)) => Call::Renew(session),
            (10..=14, Some(session)) => Call::Acquire { key, session },
            (15, Some(session)) => Call::Release { key, session },
            (16, Some(session)) => Call::Destroy(session),
            _ => Call::Open { session: number, ttl: self.pick(&[0, 2, 5, 9]), delay: self.pick(&[0, 1, 4]) },
        }
    }

    /// A check often keeps its rules, so that its monitor lives for many probes.
    fn write_of_checks(&mut self) -> Call {
        let check = self.below(3);
        let deregister = self.pick(&[0, 2, 6]);
        let rules = match if self.below(3) == 0 { self.below(6) } else { check } {
            0 => Rules::Thresholds { successes: 2, warnings: 1, failures: 3 },
            1 => Rules::Ttl { ttl: self.pick(&[1, 3, 6]), deregister },
            2 => Rules::Damped { flaps: self.pick(&[1, 1, 2]), period: 3 },
            3 => Rules::Thresholds { successes: self.below(4), warnings: 0, failures: 2 },
            4 => Rules::Plain { interval: self.pick(&[1, 3]), deregister },
            _ => Rules::BackingOff,
        };

        match self.below(32) {
            0 => Call::Deregister { check },
            1 => Call::RemoveCheck { check },
            2 => Call::Disown { check },
            3 => Call::RemoveNode,
            4..=14 => Call::Report { check: self.pick(&[1, 1, check]), status: self.status() },
            _ => Call::Register { check, rules, status: self.status() },
        }
    }
}
