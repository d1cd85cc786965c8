//! Random runs of three nodes with every mechanism of Paxos, three clients, and every fault at once. Some runs also change the members.

use crate::client::{Action, Client};
use crate::history::{History, Mechanism, Party};
use crate::members::runs as members;
use crate::property::{self, Property};
use crate::refine::{Refining, refining};
use crate::start::{self, Bounds, Model, Script, State, servers, with_bounded_drift};
use crate::{BALLOT, PROTOCOL};
use quorate::check::{Check, Sampling};
use quorate::simulate::{Random, SeededRuns};
use quorate::trace::Form;
use quorate::world::{CrashLoss, Event, Member, Partition, Role};
use quorate_core::node::{Config, Request, Timer};
use quorate_core::paxos::{self, ReplicaRole, TimerKind};
use quorate_machine::NodeId;
use quorate_spec::{Spec, Tier};

pub const FOUNDERS: u16 = 3;
const CLIENTS: usize = 3;

/// A batch of random runs.
pub struct Runs {
    says: &'static str,
    model: Model,
    plan: SeededRuns,
}

/// Every batch, with its tier.
pub fn tiered() -> Vec<(Tier, Runs)> {
    let runs = |says, model, seeds| Runs { says, model, plan: SeededRuns { seeds, steps: 4_000 } };
    let wild = "three clients at three servers, with every fault at once and clocks that may pause";
    let timed = "as wild, with clocks that drift within their bound";
    let with_drift = |name| model(with_bounded_drift(scope(name))).claim(property::lease);
    let changed =
        "as wild-drift, with five servers that are added, promoted, demoted, removed, wiped and replaced";
    vec![
        (Tier::Full, runs(wild, model(scope("wild")), 0..30)),
        (Tier::Full, runs(timed, with_drift("wild-drift"), 0..30)),
        (Tier::Deep, runs(wild, model(scope("wild-long")), 1_000..1_500)),
        (Tier::Deep, runs(timed, with_drift("wild-drift-long"), 1_000..1_500)),
        (Tier::Full, runs(changed, changing("wild-members"), 0..30)),
        (Tier::Deep, runs(changed, changing("wild-members-long"), 1_000..1_500)),
    ]
}

/// The check that makes these runs.
#[inline]
pub fn check(Runs { says, model, plan }: Runs) -> Check {
    let name = model.name;
    // These runs follow no model, but share the compiled code of those that do.
    let model = refining(model, Vec::new());
    let sampling =
        Sampling::new(PROTOCOL, "cluster", model, Form::serde().dotted(BALLOT)).scope(name, says).plan(plan);
    sampling.property("ND-S1").pick(pick).tally(tally).into()
}

pub fn model(scope: Bounds) -> Model {
    let properties: [Property; 10] = [
        property::agreement,
        property::write_order,
        property::replies,
        property::own_writes,
        property::monotonic,
        property::sync,
        property::watch,
        property::durability,
        property::checkpoint,
        property::close,
    ];
    properties.into_iter().fold(scope.forgetting(), Model::claim)
}

/// Settings so small that windows and queues fill up, sessions end over several entries, and a server that lags needs a snapshot.
pub(crate) fn settings() -> Config {
    cramped(Config::new(FOUNDERS))
}

/// `config` with the sizes and times of `settings`.
pub fn cramped(mut config: Config) -> Config {
    config.log =
        paxos::Config { window: 4, batch: 2, queue: 4, retain: 2, chunks: 2, chosen_every: 4, ..config.log };
    (config.tick_ms, config.min_session_ms, config.max_session_ms) = (1, 8, 8);
    (config.ready_ticks, config.connect_ticks, config.retry_ticks, config.window) = (6, 6, 1, 3);
    (config.snapshot_bytes, config.snapshot_percent, config.capture_chunks) = (2_000, 0, 2);
    config.compaction_bytes = 600;
    config.limits.sweep = 1;
    config.timing.election_ms = 5;
    config.timing.sync_limit_ms = 10;
    config.audit_nonce = Some(0);
    config.peer_wait_ticks = 1;
    config
}

fn changing(name: &'static str) -> Model {
    let mut nodes = vec![settings(); members::SERVERS.into()];
    nodes[FOUNDERS.into()..].iter_mut().for_each(|config| config.has_joined = true);
    let mut scope = with_bounded_drift(scope_of(name, nodes));
    (scope.crash_takes, scope.past) = (CrashLoss::Either, || History::with_clocks().and_changes());
    members::PROPERTIES.into_iter().fold(model(scope).claim(property::lease), Model::claim)
}

fn scope(name: &'static str) -> Bounds {
    scope_of(name, vec![settings(); FOUNDERS.into()])
}

pub(crate) fn scope_of(name: &'static str, nodes: Vec<Config>) -> Bounds {
    with_faults(start::scope(name, nodes, &[Script::default(); CLIENTS]))
}

/// Adds every timer and every fault but the loss of disks, and the requests of the register's clients.
pub fn with_faults(scope: Bounds) -> Bounds {
    let scope = scope.slow_disk().crashes(20).restarts_later().lossy(255, 255).partitions(10).links(20);
    let mut scope = scope.connections(20).clients(u16::MAX, requests).roles(|members, id| Role {
        is_asked: true,
        crashes: id.0 < members.servers,
        ..members.role(id)
    });
    let of_log = [TimerKind::Election, TimerKind::Heartbeat, TimerKind::Resend].map(Timer::Log);
    scope.timers =
        of_log.into_iter().chain([Timer::Tick]).map(|kind| (Member::Server(kind), u8::MAX)).collect();
    scope.config.server.wiring.reaches_clients = true;
    scope
}

pub fn requests(world: &State, requests: &mut Vec<Member<Request, Action>>) {
    use Action::{Close, Connect, Create, Ping, Read, Sync, Watch, Write};
    requests.extend([Write, Create, Read, Watch, Sync, Ping, Close].map(Member::Client));
    for server in (0..servers(world)).map(NodeId) {
        requests.extend([Member::Client(Connect(server)), Member::Server(Request::Transfer(server))]);
    }
    requests.extend(members::requests(world).into_iter().map(Member::Client));
}

/// Frequent events of a real cluster are frequent here.
fn pick(model: &Refining, world: &State, random: &mut Random) -> Option<Event<Party>> {
    draw(model.concrete(), world, random, &|event| weight(world, event))
}

/// Draws one of the enabled events, by their weights.
pub fn draw<M: Spec<Action: Clone>>(
    model: &M,
    world: &M::State,
    random: &mut Random,
    weight: &dyn Fn(&M::Action) -> usize,
) -> Option<M::Action> {
    draw_many(model, world, random, weight, 1).pop()
}

/// Makes `count` independent draws. The result is empty if no event has a weight.
pub fn draw_many<M: Spec<Action: Clone>>(
    model: &M,
    world: &M::State,
    random: &mut Random,
    weight: &dyn Fn(&M::Action) -> usize,
    count: usize,
) -> Vec<M::Action> {
    let mut events = Vec::new();
    model.actions(world, &mut events);

    let mut total = 0;
    let mut ends = Vec::with_capacity(events.len());
    for event in &events {
        total += weight(event);
        ends.push(total);
    }

    let draws = (0..count).map(|_| random.below(total.max(1)));
    draws.filter_map(|drawn| events.get(ends.partition_point(|end| *end <= drawn)).cloned()).collect()
}

pub fn weight(world: &State, event: &Event<Party>) -> usize {
    match event {
        Event::Plain { event, .. } => weight(world, event),
        Event::Tick { .. } | Event::CopyDisk { .. } | Event::Rollback { .. } | Event::StartClone { .. } => 20,
        Event::Deliver(_) | Event::Close { .. } => 3_000,
        Event::Sync { .. } => 2_000,
        Event::Timer { node, kind: Member::Server(Timer::Log(TimerKind::Election)) } => {
            if hears_a_leader(world, *node) { 10 } else { 400 }
        }
        Event::Timer { kind: Member::Server(Timer::Tick), .. } => 200,
        Event::Timer { .. } => 150,
        Event::Restart { .. } => 50,
        Event::Heal => 15,
        Event::Request { node, request, .. } => match (world.machine(*node), request) {
            (_, Member::Client(Action::Change(_, change))) if *node == members::OPERATOR => {
                members::weight_of_change(*change)
            }
            _ if *node == members::OPERATOR => 0,
            (Some(Member::Client(client)), Member::Client(action)) => weight_of_action(client, *action),
            (Some(Member::Server(_)), Member::Server(Request::DiskSpace(_))) => 12,
            (Some(Member::Server(_)), Member::Server(_)) => 2,
            _ => 0,
        },
        Event::Drop(_) | Event::Duplicate(_) => 30,
        Event::Crash { .. } | Event::Cut { .. } => 5,
        Event::LinkDown { from, to } if from.0.max(to.0) < servers(world) => 3,
        Event::LinkDown { .. } => 1,
        Event::Partition(split) if !leaves_clients_connected(world, *split) => 0,
        // Five servers can be parted in many more ways.
        Event::Partition(_) => {
            if servers(world) == FOUNDERS {
                8
            } else {
                1
            }
        }
        Event::Wipe { node } => members::weight_of_wipe(world, *node),
        Event::CrashDuring { .. } => 0,
    }
}

/// Whether the server leads, or messages of a leader reach it.
pub fn hears_a_leader(world: &State, server: NodeId) -> bool {
    (0..servers(world)).map(NodeId).any(|id| {
        let Some(Member::Server(other)) = world.machine(id) else { return false };
        other.node().replica().standing() == ReplicaRole::Leader && !world.is_cut(id, server)
    })
}

/// Whether the partition parts the servers, and no client from its server. Such a client goes on using a server without a quorum.
fn leaves_clients_connected(world: &State, split: Partition) -> bool {
    let is_parted = |id: NodeId| match world.machine(id) {
        Some(Member::Client(client)) => client.server.is_some_and(|server| split.parts(id, server)),
        _ => false,
    };
    let mut nodes = (0..world.nodes().len() as u16).map(NodeId);
    (1..servers(world)).any(|server| split.parts(NodeId(0), NodeId(server))) && !nodes.any(is_parted)
}

fn weight_of_action(client: &Client, action: Action) -> usize {
    match (action, client.server) {
        (Action::Connect(_), None) => 100,
        (_, None) | (Action::Open(..) | Action::ListMembers(_), _) => 0,
        (Action::Change(..) | Action::Catalog(..) | Action::Tree(_) | Action::Lock(_), _) => 0,
        (Action::Connect(_), _) => 3,
        (Action::Write | Action::Read, _) => 120,
        (Action::Close, _) => 6,
        (Action::Create | Action::Watch | Action::Sync | Action::Ping, _) => 40,
    }
}

/// Counts the runs that exercised each mechanism.
fn tally(_: &Refining, world: &State) -> Vec<(&'static str, u64)> {
    let mechanisms = [
        ("runs with pipelined writes", Mechanism::Pipeline),
        ("runs with several entries in a batch", Mechanism::Batch),
        ("runs with a new leader", Mechanism::Failover),
        ("runs with a resumed session", Mechanism::Resume),
        ("runs with an expired session", Mechanism::Expiry),
        ("runs with a session that ends over several entries", Mechanism::Sweep),
        ("runs with a checkpoint", Mechanism::Checkpoint),
        ("runs with an installed snapshot", Mechanism::Install),
    ];
    let of_changes = [
        ("runs with a new voter", Mechanism::Promotion),
        ("runs with a removed voter", Mechanism::Removal),
        ("runs with a replaced disk", Mechanism::Replacement),
        ("runs with conflicting changes", Mechanism::Conflict),
    ];
    let History { changes, verdicts, .. } = &**world.ghost();
    let all = mechanisms.into_iter().chain(of_changes.into_iter().filter(|_| changes.is_some()));
    let stops = changes.as_ref().map(|changes| ("changes of the membership", changes.newest().number()));
    all.map(|(name, mechanism)| (name, verdicts.has_exercised(mechanism).into())).chain(stops).collect()
}
