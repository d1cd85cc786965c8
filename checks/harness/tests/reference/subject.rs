//! A drawn case as a world of the harness.

use super::case::{
    CLOSED, Case, Cause, Flag, HEARTBEAT, MAX_TRUNCATED, Net, NodeView, Op, PHASES, Pace, TICKS, View,
    connection_of, on_connection, written,
};
use super::network::Packet;
use super::simulator::Event as Simulated;
use quorate::prelude::*;
use quorate::world::{
    Clock, CrashLoss, DiskFaults, Envelope, Event, Node, Persistence, Renaming, Rollback, Symmetric,
};
use quorate_machine::{Connected, Connection};
use serde::Serialize;
use std::collections::HashSet;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// An event in the terms of the simulator, with the point at which a crash interrupts it.
pub(super) type Label = (Simulated, Option<(usize, usize)>);

pub(super) type Subject = Scope<Tabled, History>;

/// The case, and the states in which the harness has evaluated a claim. Neither is part of a state.
#[derive(Clone)]
pub(super) struct Setup {
    case: Arc<Case>,
    pub(super) visited: Arc<Mutex<HashSet<View>>>,
    /// What was visited when the last random run ended. Shortening visits further states.
    pub(super) sampled: Arc<Mutex<HashSet<View>>>,
}

impl Setup {
    pub(super) fn of(case: &Case) -> Setup {
        Setup { case: Arc::new(case.clone()), visited: Arc::default(), sampled: Arc::default() }
    }
}

impl PartialEq for Setup {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Setup {}

impl Hash for Setup {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl fmt::Debug for Setup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Setup")
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Tabled {
    setup: Setup,
    id: NodeId,
    pub(super) phase: u8,
}

impl Machine for Tabled {
    type Config = Setup;
    type Message = u8;
    type Write = u8;
    type Durable = u8;
    type Request = ();
    type Response = ();
    type Notice = u8;
    type TimerKind = u8;

    fn recover(setup: &Setup, id: NodeId, disk: &u8) -> Self {
        Tabled { setup: setup.clone(), id, phase: *disk }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let cause = match input {
            Input::Start => Cause::Start,
            Input::Message { from, message } => Cause::Message { from: index(from), message },
            Input::Timer(kind) => Cause::Timer(kind),
            Input::Request { .. } => Cause::Request,
        };
        let case = &self.setup.case;
        let now = if case.has(Flag::Clock) { effects.now().as_secs() as u8 } else { 0 };

        for op in case.react(index(self.id), &mut self.phase, cause, now, &mut || effects.choose(2) as u8) {
            match op {
                Op::Send { to, message } => effects.send(NodeId(to as u16), message),
                Op::Write(write) => effects.persist(write),
                Op::Barrier => effects.barrier(),
                Op::Set(kind) => effects.set_timer(kind),
                Op::Cancel(kind) => effects.cancel_timer(kind),
                Op::Publish(notice) => effects.publish(notice),
            }
        }
    }

    fn persist(disk: &mut u8, write: &u8) {
        *disk = written(*disk, *write);
    }
}

impl Connected for Tabled {
    fn connection(message: &u8) -> Option<Connection> {
        connection_of(*message).map(|number| Connection { client: NodeId(1), number: number.into() })
    }

    fn closed(connection: Connection) -> u8 {
        on_connection(CLOSED, connection.number as u8)
    }
}

impl Symmetric for Tabled {
    fn rename(&mut self, ids: &Renaming) {
        self.id = ids.of(self.id);
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct History {
    notice: Option<u8>,
    has_ticked: bool,
}

impl Ghost<Tabled> for History {
    fn observe(&mut self, _: NodeId, seen: &Observation<Tabled>) {
        if let Observation::Published(notice) = seen {
            self.notice = Some(*notice);
        }
    }

    fn observe_tick(&mut self, _: NodeId, _: Duration) {
        self.has_ticked = true;
    }
}

fn index(id: NodeId) -> usize {
    id.0.into()
}

pub(super) fn view(world: &World<Tabled, History>) -> View {
    let nodes = world.nodes().iter().zip(0..).map(|(node, id)| NodeView {
        now: if world.ghost().has_ticked { world.now(NodeId(id)).as_secs() as u8 } else { 0 },
        phase: node.driver().map(|driver| driver.machine().phase),
        armed: node.driver().map_or_else(Vec::new, |driver| driver.armed().iter().copied().collect()),
        disk: **node.durable(),
        unsynced: node.unsynced().iter().copied().collect(),
    });
    (nodes.collect(), world.ghost().notice)
}

pub(super) fn plain(case: &Case) -> Scope<Tabled, History> {
    with_fairness(scope(case).claim(claims_of(case)).repeats(0), case)
}

pub(super) fn extended(case: &Case) -> Scope<Tabled, History> {
    let faults =
        DiskFaults::new().truncations(case.budgets.truncations, MAX_TRUNCATED).reverts(case.budgets.reverts);
    let mut clock = Clock::new(TICKS, Duration::from_secs(1)).drift(case.has(Flag::Drift).into());
    if case.has(Flag::ClockResets) {
        clock = clock.reset_by_restarts();
    }

    let model = if case.has(Flag::Clock) {
        scope(case).clock(clock).disk_faults(faults).claim(claims_of(case))
    } else if case.has(Flag::Choices) {
        scope(case).choices().disk_faults(faults).claim(claims_of(case))
    } else {
        scope(case).claim(claims_of(case)).disk_faults(faults)
    };
    with_fairness(model.repeats(0), case)
}

fn with_fairness(mut model: Subject, case: &Case) -> Subject {
    if case.has(Flag::Liveness) {
        for Kind(kind) in model.fairness().iter().flat_map(Fairness::kinds) {
            if case.has(Flag::NotAssuming(kind)) {
                model = model.not_assuming(kind);
            }
        }
    }
    model
}

fn claims_of(case: &Case) -> fn(&mut Claims<Subject>) {
    if case.has(Flag::Liveness) { all_claims } else { safety_claims }
}

pub(super) fn state_claims(claims: &mut Claims<Subject>) {
    claims.always("state", "the forbidden phase is not reached", |model, world| {
        model.config.case.is_safe(&view(world))
    });
    claims.at_end("end", "a notice was published", |_, world| world.ghost().notice.is_some());
}

pub(super) fn record_states(claims: &mut Claims<Subject>) {
    claims.always("visited", "records the state", |model, world| {
        model.config.visited.lock().unwrap().insert(view(world));
        true
    });
}

fn safety_claims(claims: &mut Claims<Subject>) {
    state_claims(claims);
    record_states(claims);
    claims.every_step("step", "notice 1 is never published", |step| {
        !step.seen().contains(&Observation::Published(1))
    });
}

fn all_claims(claims: &mut Claims<Subject>) {
    safety_claims(claims);
    claims.eventually("live", "a notice is published", |_, world| world.ghost().notice.is_some());
    claims.always_eventually("again", "the latest notice is 0 again and again", |_, world| {
        world.ghost().notice == Some(0)
    });
}

fn is_dead(node: &Node<Tabled>, _: u8, _: &Envelope<u8>) -> bool {
    let Some(machine) = node.driver().map(Driver::machine) else { return false };
    (0..=machine.phase).any(|phase| machine.setup.case.has(Flag::Dead(phase)))
}

fn role(setup: &Setup, id: NodeId) -> Role {
    if setup.case.is_client(index(id)) {
        return Role::CLIENT;
    }
    let takes_part = !setup.case.is_bystander(index(id));
    Role {
        is_asked: takes_part,
        crashes: setup.case.may_fail(index(id)),
        is_symmetric: setup.case.last_nodes().contains(&index(id)),
        ..Role::REPLICA
    }
}

pub(super) fn scope(case: &Case) -> Scope<Tabled, History> {
    scope_with_ghost(case)
}

pub(super) fn scope_with_ghost<G: Ghost<Tabled>>(case: &Case) -> Scope<Tabled, G> {
    let budgets = case.budgets;
    let mut scope = Scope::<Tabled, G>::new("drawn", case.nodes() as u16, Setup::of(case))
        .roles(role)
        .requests(vec![(); budgets.requests.into()])
        .crashes(budgets.crashes)
        .atomic_writes()
        .partitions(budgets.partitions)
        .links(budgets.links);

    if case.net == Net::Fifo {
        scope = scope.fifo(budgets.drops);
    }
    if case.net != Net::Monotone {
        scope = scope.lossy(budgets.drops, budgets.duplicates);
    }

    for (kind, pace) in (0..).zip(case.paces) {
        let times = budgets.timers[usize::from(kind)];
        scope = match pace {
            Pace::Budget if kind == 1 && times == 0 && case.has(Flag::OmitsTimer) => scope.no_other_timers(),
            Pace::Budget => scope.timer(kind, times),
            Pace::Optional => scope.optional_timer(kind, times),
            Pace::Retry => scope.retry_timer(kind),
            Pace::Idle => scope.idle_timer(kind),
        };
    }

    for flag in &case.flags {
        scope = match flag {
            Flag::SlowDisk => scope.slow_disk(),
            Flag::DefaultDisk => Scope { persistence: Persistence::Bounded, ..scope },
            Flag::BetweenOutputs => scope.crashes_between_outputs(),
            Flag::RestartsLater => scope.restarts_later(),
            Flag::Foretold => Scope { foretold: true, ..scope },
            Flag::LosesDisk if case.has(Flag::AlwaysLosesDisk) => {
                Scope { crash_takes: CrashLoss::Disk, ..scope }
            }
            Flag::LosesDisk => Scope { crash_takes: CrashLoss::Either, ..scope },
            Flag::Outlasts => scope.outlasts(0, 1),
            Flag::ClientTimer => scope.timer_of(Role::CLIENT, 0, budgets.timers[2]),
            Flag::Connections => scope.connections(budgets.cuts),
            Flag::Unscripted => {
                scope.requests([]).clients(budgets.requests.into(), |_, requests| requests.push(()))
            }
            Flag::Bound => scope.bound("node 0 stays below its last phase", |world| {
                world.machine(NodeId(0)).is_none_or(|machine| machine.phase != PHASES - 1)
            }),
            Flag::ThroughBytes => scope.through_bytes(),
            Flag::Unreduced => Scope { reduced: false, ..scope },
            Flag::Heartbeat => scope.retry_timer(HEARTBEAT),
            Flag::AfterStart => scope.after_start(),
            Flag::Dead(_) => Scope { dead: Some(is_dead), ..scope },
            _ => scope,
        };
    }
    scope
}

pub(super) fn translated(event: &Event<Tabled>) -> Label {
    let packet =
        |sent: &Envelope<u8>| Packet { from: index(sent.from), to: index(sent.to), message: sent.message };
    let simulated = match event {
        Event::CrashDuring { event, outputs, keep } => return (translated(event).0, Some((*outputs, *keep))),
        Event::Deliver(sent) => Simulated::Deliver(packet(sent)),
        Event::Duplicate(sent) => Simulated::Duplicate(packet(sent)),
        Event::Drop(sent) => Simulated::Drop(packet(sent)),
        Event::Partition(split) => {
            Simulated::Partition((0..8).map(|id| usize::from(split.parts(NodeId(0), NodeId(id))) << id).sum())
        }
        Event::LinkDown { from, to } => Simulated::LinkDown(index(*from), index(*to)),
        Event::Heal => Simulated::Heal,
        Event::Timer { node, kind } => Simulated::Timer(index(*node), *kind),
        Event::Request { node, .. } => Simulated::Request(index(*node)),
        Event::Sync { node } => Simulated::Sync(index(*node)),
        Event::Crash { node, keep } => Simulated::Crash { node: index(*node), keep: *keep },
        Event::Wipe { node } => Simulated::Wipe(index(*node)),
        Event::Restart { node } => Simulated::Start(index(*node)),
        Event::Cut { connection } => Simulated::Cut(connection.number as u8),
        Event::Close { node, connection } => Simulated::Close(index(*node), connection.number as u8),
        Event::Plain { event, .. } => return translated(event),
        Event::Tick { node } => Simulated::Tick(node.map(index)),
        Event::CopyDisk { node } => Simulated::CopyDisk(index(*node)),
        Event::Rollback { node, to: Rollback::Truncate { writes }, .. } => {
            Simulated::Truncate { node: index(*node), writes: *writes }
        }
        Event::Rollback { node, to: Rollback::Revert { copy }, .. } => {
            Simulated::Revert { node: index(*node), copy: *copy }
        }
        Event::Rollback { .. } | Event::StartClone { .. } => panic!("the simulator lacks {event:?}"),
    };
    (simulated, None)
}
