//! The scopes (search bounds) for servers and their watching clients.

use super::{
    diagram,
    history::{History, all, list},
    machine::{Party, Task},
    planted::Setup,
    property, routing,
};
use quorate::world::{Member, Members, Role, Scope, Streams, World, WorldModel, sequencer};
use quorate_core::balance::{
    health::Status,
    keys,
    queries::ServerRequest,
    registry::{self, Instance, Name},
    store::{Command, Query},
    watch,
};
use quorate_machine::NodeId;
use quorate_spec::Tier::{self, Deep, Quick};
use std::sync::Arc;

/// A scope (the search bounds) for servers and their watching clients.
pub type InScope = Scope<Party, History>;

/// A scope whose clients try the servers in `targets` one after another. Server 0 orders the log, so it never
/// lags.
#[inline]
fn scope(name: &'static str, clients: u16, targets: &[u16], commands: Vec<Command>) -> InScope {
    let servers = targets.iter().max().map_or(1, |last| last + 1);
    let log = sequencer::Config { batch: 2, ..sequencer::Config::new(servers) };
    let client = Task {
        servers: targets.iter().copied().map(NodeId).collect(),
        asks: |_| list(),
        max_age_ms: |_| None,
        burst: |_| None,
    };
    let setup = Members { servers, server: Setup { log, defect: None }, client };
    let mut scope = Scope::new(name, servers + clients, setup).no_other_timers();
    scope.role = role;
    scope.streams = Some(Streams::of());
    scope.call = Some(diagram::call_with_commands);
    scope.ask = Some(diagram::ask);
    scope.requests =
        commands.into_iter().map(|command| Member::Server(ServerRequest::Execute(command))).collect();
    scope
}

/// The role of node `id`. Only server 0 gets requests from its host process.
#[inline]
fn role(setup: &Members<Setup, Task>, id: NodeId) -> Role {
    Role { is_asked: id == NodeId(0), ..setup.role(id) }
}

#[inline]
fn register(service: &str) -> Command {
    describe(Instance::new(Name::new(service, "1"), "host", 80))
}

#[inline]
fn describe(instance: Instance) -> Command {
    registry::Command::Register { instance: Arc::new(instance), seen: u64::MAX }.into()
}

#[inline]
fn remove(service: &str) -> Command {
    registry::Command::Deregister { name: Name::new(service, "1"), incarnation: None }.into()
}

#[inline]
fn set(key: &str) -> Command {
    keys::Command::Set { key: key.to_owned(), value: Arc::default(), seen: None }.into()
}

#[inline]
fn delete(key: &str) -> Command {
    keys::Command::Delete { key: key.to_owned(), seen: None }.into()
}

/// Two clients watch a service at a lagging server. Instances of this service and of another one are
/// registered and removed.
#[inline]
pub fn churn() -> InScope {
    scope("churn", 2, &[1], vec![register("web"), register("other"), remove("web"), register("web")])
}

/// Like [`churn`], with one more client.
#[inline]
fn churn_of_three() -> InScope {
    let scope = churn();
    InScope { name: "churn-of-3", replicas: scope.replicas + 1, ..scope }
}

/// One client, whose connection is cut twice, and which reconnects to another server each time.
#[inline]
pub fn moved() -> InScope {
    let mut scope = InScope {
        cuts: 2,
        ..scope("moved", 1, &[1, 2], vec![register("web"), remove("web"), register("web")])
    };
    scope.timers.insert(Member::Client(watch::Timer::Connect), u8::MAX);
    scope
}

/// One client that rate-limits its queries, and whose connection is cut once.
#[inline]
pub fn paced() -> InScope {
    let mut scope = InScope { name: "paced", cuts: 1, ..moved() };
    scope.config.client.burst = |_| Some(1);
    scope.timers.insert(Member::Client(watch::Timer::Refill), u8::MAX);
    scope
}

/// Two clients wait at a lagging server. One is disconnected and moves to another server, while the other
/// keeps waiting.
#[inline]
pub fn cancelled() -> InScope {
    let mut scope = InScope { cuts: 1, ..scope("cancelled", 2, &[1, 0], vec![register("web")]) };
    scope.timers.insert(Member::Client(watch::Timer::Connect), u8::MAX);
    scope
}

/// Two clients, whose server may catch up by snapshot.
#[inline]
pub fn jump() -> InScope {
    let mut scope = scope("jump", 2, &[1], vec![register("web"), remove("web"), register("web")]);
    scope.timers.insert(Member::Server(sequencer::Timer::Snapshot), 1);
    scope
}

/// Three clients, with cut connections, snapshots and twelve commands. This scope is too large for an
/// exhaustive search, and is meant for lockstep tests.
#[inline]
pub fn long() -> InScope {
    let round = || [register("web"), register("other"), remove("web"), remove("other")];
    let mut scope = InScope { cuts: 4, ..scope("long", 3, &[1, 2], (0..3).flat_map(|_| round()).collect()) };
    scope.timers.insert(Member::Client(watch::Timer::Connect), u8::MAX);
    scope.timers.insert(Member::Server(sequencer::Timer::Snapshot), 3);
    scope
}

/// Two clients at a lagging server: one watches a key, and the other a folder of keys. A key that neither
/// watches changes too.
#[inline]
pub fn folder() -> InScope {
    let commands = vec![set("leader"), set("jobs/1"), delete("jobs/1"), set("jobs")];
    let mut scope = scope("folder", 2, &[1], commands);
    scope.config.client.asks = |id| if id == NodeId(2) { leader() } else { jobs() };
    scope.past = || History::of([leader(), jobs()]);
    scope
}

#[inline]
fn leader() -> Query {
    keys::Query::Key("leader".to_owned()).into()
}

#[inline]
fn jobs() -> Query {
    keys::Query::Below("jobs/".to_owned()).into()
}

/// One client, whose blocking query may time out before its result changes.
#[inline]
pub fn patience() -> InScope {
    let mut scope = scope("patience", 1, &[0], vec![register("web")]);
    scope.requests.extend([1, 2].map(|ms| Member::Server(ServerRequest::Time(ms))));
    scope.requests.push(Member::Server(ServerRequest::Execute(remove("web"))));
    scope.timers.insert(Member::Client(watch::Timer::Connect), u8::MAX);
    scope
}

/// Two clients that make consistent queries, at a server that lags.
#[inline]
pub fn consistent() -> InScope {
    let mut scope = scope("consistent", 2, &[1], vec![register("web"), remove("web")]);
    scope.config.client.max_age_ms = |_| Some(0);
    scope
}

/// One client that accepts answers up to 1 ms old, at a server that lags and whose clock advances.
#[inline]
pub fn aged() -> InScope {
    let mut scope = scope("aged", 1, &[1], vec![register("web")]);
    scope.config.client.max_age_ms = |_| Some(1);
    scope.role = |setup, id| Role { is_asked: id < NodeId(2), ..setup.role(id) };
    scope.requests.extend([1, 2, 3].map(|ms| Member::Server(ServerRequest::Time(ms))));
    // The client reconnects if the server cannot confirm in time that its state is fresh enough.
    scope.timers.insert(Member::Client(watch::Timer::Connect), u8::MAX);
    scope
}

/// One client with a balancer, at a lagging server. The health check of one instance never passes, and
/// another instance is put into maintenance mode.
#[inline]
pub fn routing() -> InScope {
    let name = |id| Name::new("web", id);
    let instance = |id| Instance::new(name(id), "host", 80);
    let commands = vec![
        describe(instance("1")),
        describe(instance("2")),
        describe(instance("3").check("http")),
        registry::Command::Maintain { name: name("1"), is_on: true }.into(),
    ];
    let mut scope = scope("routing", 1, &[1], commands);
    (scope.config.client.asks, scope.past) = (|_| all(), History::balanced);
    scope
}

/// One client with a balancer. The client is disconnected once, and reconnects to a lagging server. One
/// instance passes and fails its health check. Another gets a new weight, or is removed.
#[inline]
pub fn rerouting() -> InScope {
    let mut scope = scope("rerouting", 1, &[0, 1], vec![register("web"), describe(checked())]);
    (scope.config.client.asks, scope.past) = (|_| all(), History::balanced);
    scope.cuts = 1;
    scope.clients = Some((3, change));
    scope.timers.insert(Member::Client(watch::Timer::Connect), u8::MAX);
    scope
}

#[inline]
fn checked() -> Instance {
    Instance::new(Name::new("web", "2"), "host", 80).check("http")
}

/// Lists the commands that may be sent next in the scope [`rerouting`]. Commands without an effect are left
/// out.
#[inline]
fn change(world: &World<Party, History>, asks: &mut Vec<Member<ServerRequest, ()>>) {
    let registry = &world.ghost().store.registry;
    let mut offer = |command| asks.push(Member::Server(ServerRequest::Execute(command)));
    if let Some(record) = registry.instance(&Name::new("web", "1")) {
        offer(remove("web"));
        if record.instance.weight == 1 {
            offer(describe(Instance { weight: 2, ..Instance::clone(&record.instance) }));
        }
    }
    let name = checked().name;
    if let Some(record) = registry.instance(&name) {
        let status = if record.status() == Status::Passing { Status::Critical } else { Status::Passing };
        let (incarnation, number) = (record.incarnation, record.checks[0].number + 1);
        offer(registry::Command::Report { name, incarnation, check: "http".into(), status, number }.into());
    }
}

/// Every scope that is searched completely.
#[inline]
pub fn complete() -> Vec<(InScope, &'static str)> {
    Deep.select(tiered())
}

/// The scopes of [`complete`], each with its tier.
#[inline]
pub fn tiered() -> Vec<(Tier, (InScope, &'static str))> {
    vec![
        (
            Quick,
            (churn(), "two clients watch a service at a server that lags, and another service changes too"),
        ),
        (Deep, (churn_of_three(), "three clients watch a service at a server that lags")),
        (Deep, (moved(), "one client watches a service, is cut off twice, and reconnects to another server")),
        (Deep, (paced(), "one client limits the rate of its queries, and is cut off once")),
        (Quick, (cancelled(), "two clients wait at one server, and one of them is cut off")),
        (Quick, (jump(), "two clients watch a service, and their server catches up by snapshot")),
        (Quick, (folder(), "one client watches a key and one a folder of keys, and another key changes too")),
        (Quick, (consistent(), "two clients make consistent queries, at a server that lags")),
        (Deep, (aged(), "one client accepts answers up to 1 ms old, at a server that lags")),
        (Quick, (routing(), "one client has a balancer, and an instance is taken out of service")),
        (
            Deep,
            (
                rerouting(),
                "one client has a balancer and is cut off, while health, weights and members change",
            ),
        ),
        (Quick, (patience(), "one client watches a service, and its wait may time out before a change")),
    ]
}

/// The model of servers and clients within `scope`, with the claims that apply to that scope.
#[inline]
pub fn model(scope: InScope) -> WorldModel<Party, History> {
    let (servers, is_balanced) = (scope.config.servers, (scope.past)().heard.is_some());
    let bound = (scope.config.client.max_age_ms)(NodeId(servers));
    let mut model = WorldModel::new(scope).claim(property::claims);
    if let Some(max_age_ms) = bound {
        model = model.claim(property::bounds);
        // A server needs a clock to report an age, and only scopes with a maximum age above 0 have a clock.
        model = if max_age_ms > 0 { model.claim(property::ages) } else { model };
    }
    if is_balanced { model.claim(routing::claims) } else { model }
}
