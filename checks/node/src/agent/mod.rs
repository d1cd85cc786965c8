//! The scopes of the catalog's agent. Each request has a client of its own, so requests arrive in any order.
//!
//! | file | what it holds |
//! |---|---|
//! | `mod.rs`, `refinements.rs`, `runs.rs` | the scopes in which no server fails; those in which one can; the workload of random runs |
//! | `refine/` | the mappings to `watchers`, `health` and `clock` |
//! | `property.rs`, `findings.rs`, `replies.rs`, `outlook.rs` | the properties, and how they are judged |

mod findings;
mod outlook;
mod property;
mod refine;
mod refinements;
mod replies;
pub mod runs;

use crate::client::Client;
use crate::history::History;
use crate::property::reaches_install;
use crate::scopes::{
    CANDIDATE, Checked, FOLLOWER, LEADER, Tiered, chain, checked, role, settings, snapshotting, unaudited,
    with_election, with_ticks, without_confirmations,
};
use crate::server::{Notice, Server};
use crate::start::{self, Bounds};
use property::{KEY, fresh, guard, index, probe, timer, unlogged, wakes};
use quorate::registry::Registry;
use quorate::world::{Member, Role};
use quorate_core::catalog::{
    self, Check, Definition, Entry, Node, Operation, Query, Service, Session, Status,
};
use quorate_core::node::{CatalogRequest, Config, Consistency, Message, Probe, Request, Timer};
use quorate_core::paxos::TimerKind;
use quorate_machine::{Connection, NodeId, cluster::Cluster};
use quorate_spec::Tier::{Deep, Full, Quick};

/// Every scope, with its tier.
pub const TIERED: &[Tiered] = &[
    (Quick, reads),
    (Quick, deposed),
    (Quick, blocking),
    (Quick, moved),
    (Quick, ttl),
    (Quick, renewal),
    (Quick, takeover),
    (Quick, late_probe),
    (Quick, upgrade),
    (Quick, refinements::one_way),
    (Deep, refinements::one_way_voters),
    (Quick, refinements::outage),
    (Full, refinements::isolated),
];

/// Adds the refinements.
#[inline]
pub fn register(registry: &mut Registry) {
    for (tier, row, scope) in refinements::REFINED {
        let (checked, layers) = scope();
        registry.add(crate::refine::search(row, checked, layers).in_tier(*tier));
    }
}

/// The servers before a scope begins. Server 0 leads, and a server's node is named by its number.
struct Prelude(Cluster<Server>);

impl Prelude {
    /// Servers that have all joined the catalog.
    fn joined(nodes: Vec<Config>) -> Prelude {
        let mut prelude = Prelude(start::elected(nodes));
        for server in prelude.0.nodes().map(NodeId) {
            prelude.start_agent(server);
            prelude.0.ask(LEADER.0, Request::CatalogSupport(server, true));
        }
        prelude.call(LEADER, read(Consistency::Default, 0));
        prelude
    }

    fn start_agent(&mut self, server: NodeId) {
        let member =
            catalog::Member::new(Node::new(&server.to_string(), ""), Service::new("", "consul", "consul"), 0);
        self.call(server, CatalogRequest::Start(member.into()));
    }

    fn call(&mut self, server: NodeId, request: CatalogRequest) {
        let on = Connection { client: NodeId(100), number: self.0.notices.len() as u32 };
        self.0.deliver((on.client, server, Message::CatalogCall(on, request.into())));
        self.0.deliver_all();
    }

    fn with_session(mut self) -> Prelude {
        let mut session = Session::new("s", "0");
        session.ttl_ms = 1;
        self.call(LEADER, execute(Operation::put(session)));
        self
    }

    fn next_probe(&mut self) -> Probe {
        self.0.timer(FOLLOWER.0, Timer::Tick);
        self.0.deliver_all();
        let probe = |(_, notice): &(u16, Notice)| {
            if let Notice::Probe(it) = notice { Some(it.clone()) } else { None }
        };
        self.0.notices.iter().rev().find_map(probe).expect("a probe is due at every tick")
    }

    fn scope(self, name: &'static str, calls: Vec<(NodeId, CatalogRequest)>) -> Bounds {
        let clients = (self.0.nodes().end..).zip(calls).map(|(id, call)| Client::calling(NodeId(id), call));
        let scope =
            Bounds { past: History::with_agents, ..start::scope_from(name, &self.0, clients.collect()) };
        scope.roles(|members, id| {
            if id.0 < members.servers { Role { is_asked: id == FOLLOWER, ..role(id) } } else { Role::CLIENT }
        })
    }
}

fn execute(operation: Operation) -> CatalogRequest {
    CatalogRequest::Execute(vec![operation].into(), Consistency::Consistent)
}

fn put(value: u8) -> CatalogRequest {
    execute(Operation::put(Entry::new(KEY, &[value])))
}

fn read(consistency: Consistency, seen: u64) -> CatalogRequest {
    CatalogRequest::Read { query: Query::Entry(KEY.into()), consistency, seen, cached: 0 }
}

/// Defines the follower's check: one that probes this URL at every tick, or else one with a TTL of a tick.
fn define(url: Option<&str>) -> CatalogRequest {
    let (mut check, mut definition) = (Check::new("1", "c", "", Status::Passing), Definition::default());
    match url {
        Some(url) => (definition.http, definition.interval_ms) = (url.into(), 1),
        None => definition.ttl_ms = 1,
    }
    check.definition = definition.into();
    execute(Operation::Define(check.into()))
}

/// The heartbeat of the first read may be in flight when the second arrives. One write makes it stale.
fn reads() -> Checked {
    let calls = vec![
        (LEADER, put(0)),
        (FOLLOWER, read(Consistency::Default, 0)),
        (FOLLOWER, execute(Operation::GetTree(KEY.into()))),
    ];
    checked(
        chain(Prelude::joined(settings(3, 0)).scope("agent-reads", calls)),
        "a key is written at the leader, and read at a follower by a query and by a transaction",
        &[fresh, unlogged],
    )
}

/// The first leader never hears from its successor. That takes three voters, and one write makes its state
/// stale.
fn deposed() -> Checked {
    let mut prelude = Prelude::joined(settings(3, 0));
    prelude.call(LEADER, put(0));
    let calls = vec![(CANDIDATE, put(1)), (LEADER, read(Consistency::Consistent, 0))];
    checked(
        with_election(chain(prelude.scope("agent-deposed", calls))),
        "a key is read consistently at the first leader, and written at its successor",
        &[fresh],
    )
}

/// One write must wake both kinds of query. One heartbeat starts the observer's catch-up.
fn blocking() -> Checked {
    let mut nodes = snapshotting(settings(1, 1), LEADER);
    for config in &mut nodes {
        config.log.heartbeats = true;
    }

    let watch = |query| (FOLLOWER, CatalogRequest::Watch(query, Consistency::Default, 1));
    let calls = vec![(LEADER, put(0)), watch(Query::Entry(KEY.into())), watch(Query::Prefix("k".into()))];
    checked(
        Prelude::joined(nodes)
            .scope("agent-blocking", calls)
            .timer(Member::Server(Timer::Log(TimerKind::Heartbeat)), 1),
        "a key and its prefix are watched at an observer, which learns the write from the log or from a snapshot",
        &[wakes, reaches_install],
    )
}

/// With two writes, the follower can advance and still lag behind the client's index.
fn moved() -> Checked {
    let prelude = Prelude::joined(settings(2, 0));
    let second = prelude.0.machine(LEADER.0).node().zxid().0 + 2;
    let calls = vec![(LEADER, put(0)), (LEADER, put(1)), (FOLLOWER, read(Consistency::Stale, second))];
    checked(
        prelude.scope("agent-moved", calls),
        "a client takes an index from the leader to a follower, for a stale read",
        &[index],
    )
}

/// The owner of the check may propose the expiry before it learns of the report. Three ticks outlast the TTL.
fn ttl() -> Checked {
    let mut prelude = Prelude::joined(settings(1, 1));
    prelude.call(LEADER, define(None));
    let report = Operation::Report {
        node: "1".into(),
        check: "c".into(),
        defined: None,
        status: Status::Passing,
        output: "".into(),
    };
    checked(
        with_ticks(prelude.scope("agent-ttl", vec![(LEADER, execute(report))]), &[(FOLLOWER, 3)]),
        "an observer waits for the TTL of its check, while a report arrives at the leader",
        &[timer],
    )
}

/// With two voters, the leader may propose the expiry while the renewal is not yet chosen.
fn renewal() -> Checked {
    let calls = vec![(FOLLOWER, execute(Operation::Renew("s".into())))];
    checked(
        with_ticks(
            Prelude::joined(settings(2, 0)).with_session().scope("agent-renewal", calls),
            &[(LEADER, 3)],
        ),
        "a session of the catalog is renewed at a follower while the leader is about to expire it",
        &[timer],
    )
}

/// Only the candidate ticks, so the session expires only if it takes the timer over.
fn takeover() -> Checked {
    let prelude = Prelude::joined(without_confirmations(settings(3, 0))).with_session();
    let scope = prelude.scope("agent-takeover", vec![(LEADER, execute(Operation::Renew("s".into())))]);
    checked(
        with_ticks(with_election(chain(scope)), &[(CANDIDATE, 2)]),
        "a session of the catalog is renewed at the first leader, and expired by its successor",
        &[timer],
    )
}

/// At the tick, the observer may send the first probe of the new definition.
fn late_probe() -> Checked {
    let mut prelude = Prelude::joined(settings(1, 1));
    prelude.call(LEADER, define(Some("/old")));
    let answered = prelude.next_probe();
    prelude.call(FOLLOWER, CatalogRequest::Probed(answered.clone(), Status::Passing, "".into()));
    let calls = vec![
        (FOLLOWER, CatalogRequest::Probed(answered, Status::Passing, "repeated".into())),
        (FOLLOWER, CatalogRequest::Probed(prelude.next_probe(), Status::Critical, "/old".into())),
        (LEADER, define(Some("/new"))),
    ];
    checked(
        with_ticks(prelude.scope("agent-probe", calls), &[(FOLLOWER, 1)]),
        "a check is redefined while its probe is in flight, and an earlier result arrives again",
        &[probe],
    )
}

/// Server 2 has a snapshot of the unused catalog. Three voters let a majority support the catalog while one
/// does not. The cluster is in format 0, because no release without the catalog can be a member of a later one.
fn upgrade() -> Checked {
    let nodes = unaudited(settings(3, 0));
    let mut prelude = Prelude(start::elected(snapshotting(nodes, CANDIDATE)));
    prelude.start_agent(FOLLOWER);
    let releases = [(LEADER, true), (CANDIDATE, false), (CANDIDATE, true)];
    let scope = chain(prelude.scope("agent-upgrade", vec![(FOLLOWER, put(0))]))
        .requests(releases.map(|(peer, is_new)| Member::Server(Request::CatalogSupport(peer, is_new))));
    checked(
        with_ticks(scope, &[(FOLLOWER, 1)]),
        "a follower gets the catalog's first request, while one voter is unknown, then old, and then upgraded",
        &[guard],
    )
}
