//! A property test of whole clusters, from their founding, with the settings and faults that proptest draws.

use super::machine::{Disk, Replica, Write};
use super::mapping::{self, Asked, Reader, World};
use super::property::{self, Model};
use super::scopes::{MODEL, refining};
use quorate::proptest::bool::weighted;
use quorate::proptest::option;
use quorate::proptest::prelude::Strategy;
use quorate::proptest::sample::{select, subsequence};
use quorate::registry::{ProptestCheck, Registry};
use quorate::simulate::Random;
use quorate::simulate::steer::{self, any, up};
use quorate::spec::{Counterpart, Spec};
use quorate::trace::Form;
use quorate::world::{CrashLoss, Scope};
use quorate_checks_faults::steered::Steered;
use quorate_core::paxos::member::{Settings, Timer};
use quorate_core::paxos::server::{self, clients::Limits};
use quorate_core::paxos::{self, TimerKind};
use quorate_machine::NodeId;
use quorate_model_checks::paxos::PROTOCOL;
use quorate_model_checks::paxos::agreed::Refining;
use replica_service::{Read, Request, defaults};

type Event = quorate::world::Event<Replica>;

const ELECTION: Timer = Timer::Log(TimerKind::Election);

/// The events among which a step is chosen.
const PROPOSALS: usize = 2;

/// Bounds the search for enabled events.
const MAX_PICKS: usize = 400;

const UNTESTED: &[(&str, &str)] = &[
    ("PX-R8", "a replica retries by itself, so no caller does"),
    ("PX-R9", "a request of an evicted session counts as lost"),
    ("PX-S25", "a request of an evicted session counts as lost"),
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Fault {
    Losses,
    Crashes,
    SlowDisks,
    Partitions,
    Drains,
    LostDisk,
}

#[derive(Clone, Debug)]
struct Case {
    voters: u16,
    has_observer: bool,
    faults: Vec<Fault>,
    /// `None` for the runtime's defaults.
    sizes: Option<Sizes>,
}

/// Settings so small that a case crosses them.
#[derive(Clone, Copy, Debug)]
struct Sizes {
    /// The sessions beside one for each replica. Without any, a restart evicts a session.
    spare_sessions: u32,
    pipeline: u32,
    compact_every: u32,
    /// Whether messages and windows are so small that large data is paced. Such a case also encodes its messages.
    is_cramped: bool,
}

fn cases() -> impl Strategy<Value = Case> {
    use Fault::{Crashes, Drains, Losses, LostDisk, Partitions, SlowDisks};
    let faults = subsequence(vec![Losses, Crashes, SlowDisks, Partitions, Drains, LostDisk], 1..=4);

    (select(vec![3, 3, 3, 1]), weighted(0.3), faults, option::weighted(0.8, sizes()))
        .prop_map(|(voters, has_observer, faults, sizes)| Case { voters, has_observer, faults, sizes })
}

fn sizes() -> impl Strategy<Value = Sizes> {
    (select(vec![64, 0]), select(vec![1_024, 1, 2]), select(vec![0, 3, 8]), weighted(0.4)).prop_map(
        |(spare_sessions, pipeline, compact_every, is_cramped)| Sizes {
            spare_sessions,
            pipeline,
            compact_every,
            is_cramped,
        },
    )
}

impl Case {
    fn has(&self, fault: Fault) -> bool {
        self.faults.contains(&fault)
    }

    fn replicas(&self) -> u16 {
        self.voters + u16::from(self.has_observer)
    }

    fn settings(&self) -> Settings {
        let mut server = defaults::server(self.voters);
        server.log.observers = self.has_observer.into();
        let Some(sizes) = self.sizes else {
            let mut settings = Settings::new(server, server.log.quorums, defaults::FOUNDING_TICKS);
            settings.replace_ticks = Some(defaults::REPLACE_TICKS);
            settings.snapshot_percent = 100;
            return settings;
        };

        let mut log = paxos::Config { retain: 0, ..server.log };
        if sizes.is_cramped {
            log = paxos::Config { window: 3, batch: 2, chunks: 1, peer_window: 4, message_bytes: 8, ..log };
        }

        let sessions = u32::from(self.replicas()) + sizes.spare_sessions;
        let clients = Limits { residents: 0, sessions, pipeline: sizes.pipeline };
        let server = server::Config { log, clients, compact_every: sizes.compact_every };

        let mut settings = Settings::new(server, log.quorums, 3);
        settings.replace_ticks = Some(2);
        settings.snapshot_percent = if sizes.is_cramped { 0 } else { 100 };
        settings
    }
}

fn model(case: Case) -> Steered<Refining<Reader>> {
    let budget = |fault, times| if case.has(fault) { times } else { 0 };
    let mut scope = Scope::new("drawn", case.replicas(), case.settings())
        .clients(u16::MAX, requests)
        .lossy(budget(Fault::Losses, 60), budget(Fault::Losses, 20))
        .partitions(budget(Fault::Partitions, 4))
        .crashes(12)
        .restarts_later();
    if case.has(Fault::SlowDisks) {
        scope = scope.slow_disk();
    }
    if case.sizes.is_some_and(|sizes| sizes.is_cramped) {
        scope = scope.through_bytes();
    }

    let of_log = [TimerKind::Election, TimerKind::Heartbeat, TimerKind::Resend, TimerKind::Capture];
    for timer in of_log.map(Timer::Log).into_iter().chain([Timer::Retry, Timer::Tick]) {
        scope = scope.timer(timer, u8::MAX);
    }

    let scope = Scope { crash_takes: CrashLoss::Either, disk: Disk::blank, reduced: false, ..scope };
    let model = refining(scope.world().forgetting().claim(property::answers), &[]);
    Steered::new(model, move |model, world, random| propose(&case, model.concrete(), world, random))
}

fn requests(world: &World, requests: &mut Vec<Asked>) {
    requests.extend([mapping::command(world), Request::Read(Read::Query(())), Request::Read(Read::View)]);
    requests.extend([Request::Status, Request::Drain]);
}

fn propose(case: &Case, model: &Model, world: &World, random: &mut Random) -> Vec<Event> {
    // The count of starts is synced first, so that no crash loses it.
    if let Some(node) = up(world).find(|node| world.node(*node).unsynced().contains(&Write::Start)) {
        return vec![Event::Sync { node }];
    }

    let is_enabled = |event: &Event| matches!(model.again(world, event), Counterpart::Here(_));
    (0..MAX_PICKS)
        .filter_map(|_| pick(case, model, world, random))
        .filter(is_enabled)
        .take(PROPOSALS)
        .collect()
}

fn pick(case: &Case, model: &Model, world: &World, random: &mut Random) -> Option<Event> {
    match random.below(2_000) {
        0..6 if case.has(Fault::Crashes) => steer::crash(world, None, random),
        // A drained replica is idle until it restarts.
        6..40 => steer::crash(world, Some(*world.ghost().reader.draining.iter().next()?), random),
        40..44 if case.has(Fault::LostDisk) && case.voters > 1 => wipe(world, random),
        44..54 => steer::links(model, world, random),
        54..120 => steer::restart(world, random),
        120..220 => request(case, model, world, random),
        220..420 => timer(world, random),
        420..720 => steer::sync(world, random),
        _ => steer::message(world, random),
    }
}

/// Loses the first disk, once the cluster has been founded.
fn wipe(world: &World, random: &mut Random) -> Option<Event> {
    let is_first = world.nodes().iter().all(|node| node.disks_lost() == 0);
    let is_admitted =
        |node: NodeId| world.machine(node).is_some_and(|it| it.member().server().replica().is_admitted());
    let node = any(up(world), random)?;
    (is_first && (0..3).map(NodeId).all(is_admitted)).then_some(Event::Wipe { node })
}

/// An election timer fires seldom only at a replica that knows a leader.
fn timer(world: &World, random: &mut Random) -> Option<Event> {
    let node = any(up(world), random)?;
    let driver = world.node(node).driver()?;
    let kind = any(driver.armed().iter().copied(), random)?;

    let has_leader = driver.machine().member().server().replica().leader().is_some();
    (kind != ELECTION || !has_leader || random.below(4) == 0).then_some(Event::Timer { node, kind })
}

fn request(case: &Case, model: &Model, world: &World, random: &mut Random) -> Option<Event> {
    let request = match random.below(100) {
        0..3 if case.has(Fault::Drains) => Request::Drain,
        3..6 => Request::Status,
        6..16 => Request::Read(Read::View),
        16..45 => Request::Read(Read::Query(())),
        _ => mapping::command(world),
    };
    Some(Event::Request { node: any(up(world), random)?, id: model.asks(world).0, request })
}

pub(super) fn register(registry: &mut Registry) {
    let says = "commands, queries and drains in a new cluster; each case draws its size, limits and faults";
    let check = ProptestCheck::drawn(PROTOCOL, MODEL, cases(), model, Form::debug());
    let check = check.scope("paxos-replica", says).cases(100).steps(1_500).rare(&[]).untested(UNTESTED);
    registry.add(check.exercised(&["deliver", "request", "timer", "sync", "crash", "drop"]));
}
