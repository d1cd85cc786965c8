//! A property test of whole clusters, from their founding, with the settings and faults that proptest draws.

use super::incidents::{Event, Incident, is_held};
use super::machine::{Config, Disk, Write};
use super::mapping::{self, Asked, Reader, World};
use super::membership;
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
    OneWayLinks,
    Drains,
}

#[derive(Clone, Debug)]
struct Case {
    voters: u16,
    has_observer: bool,
    faults: Vec<Fault>,
    incident: Option<Incident>,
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
    use Fault::{Crashes, Drains, Losses, OneWayLinks, Partitions, SlowDisks};
    use Incident::{LostDisk, LostMajority, MovedAddress, Twin};
    let faults = subsequence(vec![Losses, Crashes, SlowDisks, Partitions, OneWayLinks, Drains], 1..=3);
    let incident = option::weighted(
        0.7,
        select(vec![LostDisk, LostDisk, LostMajority, LostMajority, Twin, MovedAddress]),
    );

    let parts = (select(vec![3, 3, 3, 1]), weighted(0.3), faults, incident, option::weighted(0.8, sizes()));
    parts.prop_map(|(voters, has_observer, faults, incident, sizes)| {
        Case { voters, has_observer, faults, incident, sizes }.with_premises()
    })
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

    /// Adjusts the case to what its incident needs.
    fn with_premises(mut self) -> Case {
        match self.incident {
            None => {}
            Some(Incident::LostMajority) => self.has_observer = true,
            Some(Incident::LostDisk) => self.voters = 3,
            Some(Incident::Twin | Incident::MovedAddress) => {
                self.voters = 3;
                self.faults.retain(|fault| !matches!(fault, Fault::Partitions | Fault::OneWayLinks));
            }
        }
        self
    }

    fn members(&self) -> u16 {
        self.voters + u16::from(self.has_observer)
    }

    fn has_twin(&self) -> bool {
        matches!(self.incident, Some(Incident::Twin | Incident::MovedAddress))
    }

    fn processes(&self) -> u16 {
        self.members() + u16::from(self.has_twin())
    }

    fn settings(&self) -> Settings {
        let mut server = defaults::server(self.members());
        server.log.replicas = self.voters;
        server.log.observers = self.has_observer.into();
        let Some(sizes) = self.sizes else { return defaults::settings(server, self.members()) };

        let mut log = paxos::Config { retain: 0, ..server.log };
        if sizes.is_cramped {
            log = paxos::Config { window: 3, batch: 2, chunks: 1, peer_window: 4, message_bytes: 8, ..log };
        }

        let sessions = u32::from(self.processes()) + sizes.spare_sessions;
        let clients = Limits { residents: 0, sessions, pipeline: sizes.pipeline };
        let server = server::Config { log, clients, compact_every: sizes.compact_every };

        let mut settings = defaults::settings(server, self.members());
        settings.founding_ticks = 3;
        settings.replace_ticks = Some(2);
        settings.snapshot_percent = if sizes.is_cramped { 0 } else { 100 };
        settings
    }
}

fn model(case: Case) -> Steered<Refining<Reader>> {
    let budget = |fault, times| if case.has(fault) { times } else { 0 };
    let config =
        Config { settings: case.settings(), twin: case.has_twin().then_some(NodeId(case.members())) };
    let loses_connections = matches!(case.incident, Some(Incident::LostMajority | Incident::MovedAddress));
    let mut scope = Scope::new("drawn", case.processes(), config)
        .clients(u16::MAX, requests)
        .lossy(if loses_connections { u8::MAX } else { budget(Fault::Losses, 60) }, budget(Fault::Losses, 20))
        .partitions(budget(Fault::Partitions, 4))
        .links(if case.has_twin() { 3 } else { budget(Fault::OneWayLinks, 4) })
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
    let model = refining(scope.world().forgetting().claim(property::answers).claim(membership::claims), &[]);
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

    let config = &model.scope().config;
    if let Some(event) = case.incident.and_then(|incident| incident.sequel(config, world)) {
        return vec![event];
    }

    let is_enabled = |event: &Event| {
        !is_held(config, world, event) && matches!(model.again(world, event), Counterpart::Here(_))
    };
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
        40..48 => case.incident?.begin(&model.scope().config, world, random),
        48..54 if !case.has_twin() => steer::links(model, world, random),
        54..120 => steer::restart(world, random),
        120..220 => request(case, model, world, random),
        220..420 => timer(world, random),
        420..720 => steer::sync(world, random),
        _ => steer::message(world, random),
    }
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
    let awake = up(world).filter(|node| world.machine(*node).is_some_and(|replica| !replica.is_dormant()));
    Some(Event::Request { node: any(awake, random)?, id: model.asks(world).0, request })
}

pub(super) fn register(registry: &mut Registry) {
    let says = "commands, queries and drains in a new cluster; each case draws its size, limits and faults";
    let check = ProptestCheck::drawn(PROTOCOL, MODEL, cases(), model, Form::debug());
    let check = check.scope("paxos-replica", says).cases(100).steps(1_500).rare(&[]).untested(UNTESTED);
    registry.add(check.exercised(&[
        "deliver",
        "request",
        "timer",
        "sync",
        "crash",
        "drop",
        "wipe",
        "link-down",
    ]));
}
