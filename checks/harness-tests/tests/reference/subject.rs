//! A drawn case as a world of the harness.

use super::case::{
    CLOSED, Case, Cause, Flag, HEARTBEAT, Net, NodeView, ON_CONNECTION, Op, PHASES, Pace, View, written,
};
use super::simulator::{self, Packet};
use quorate::prelude::*;
use quorate::world::{CrashLoss, Envelope, Event};
use quorate_machine::{Connected, Connection};
use serde::Serialize;
use std::collections::HashSet;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex};

pub(super) type Subject = WorldModel<Tabled, LastNotice>;

/// The case, and the states in which the harness has evaluated a claim. Neither is part of a state.
#[derive(Clone)]
pub(super) struct Setup {
    case: Arc<Case>,
    pub(super) visited: Arc<Mutex<HashSet<View>>>,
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
    phase: u8,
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
            Input::Message { message, .. } => Cause::Message(message),
            Input::Timer(kind) => Cause::Timer(kind),
            Input::Request { .. } => Cause::Request,
        };
        for op in self.setup.case.react(index(self.id), &mut self.phase, cause) {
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
        (ON_CONNECTION..=CLOSED).contains(message).then_some(Connection { client: NodeId(1), number: 0 })
    }

    fn closed(_: Connection) -> u8 {
        CLOSED
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct LastNotice(Option<u8>);

impl Ghost<Tabled> for LastNotice {
    fn observe(&mut self, _: NodeId, seen: &Observation<Tabled>) {
        if let Observation::Published(notice) = seen {
            self.0 = Some(*notice);
        }
    }
}

fn index(id: NodeId) -> usize {
    id.0.into()
}

pub(super) fn view(world: &World<Tabled, LastNotice>) -> View {
    let nodes = world.nodes().iter().map(|node| NodeView {
        phase: node.driver().map(|driver| driver.machine().phase),
        armed: node.driver().map_or_else(Vec::new, |driver| driver.armed().iter().copied().collect()),
        disk: **node.durable(),
        unsynced: node.unsynced().iter().copied().collect(),
    });
    (nodes.collect(), world.ghost().0)
}

pub(super) fn subject(case: &Case) -> Subject {
    scope(case).claim(if case.has(Flag::Liveness) { all_claims } else { safety_claims }).repeats(0)
}

fn safety_claims(claims: &mut Claims<Subject>) {
    claims.always("state", "the forbidden phase is not reached", |model, world| {
        model.scope().config.case.is_safe(&view(world))
    });
    claims.every_step("step", "notice 1 is never published", |step| {
        !step.seen().contains(&Observation::Published(1))
    });
    claims.at_end("end", "a notice was published", |_, world| world.ghost().0.is_some());
    claims.always("visited", "records the state", |model, world| {
        model.scope().config.visited.lock().unwrap().insert(view(world));
        true
    });
}

fn all_claims(claims: &mut Claims<Subject>) {
    safety_claims(claims);
    claims.eventually("live", "a notice is published", |_, world| world.ghost().0.is_some());
}

fn role(setup: &Setup, id: NodeId) -> Role {
    if setup.case.is_client(index(id)) {
        return Role::CLIENT;
    }
    let takes_part = !setup.case.is_bystander(index(id));
    Role { is_asked: takes_part, crashes: takes_part, ..Role::REPLICA }
}

fn scope(case: &Case) -> Scope<Tabled, LastNotice> {
    let budgets = case.budgets;
    let setup = Setup { case: Arc::new(case.clone()), visited: Arc::default() };
    let mut scope = Scope::<Tabled, LastNotice>::new("drawn", case.nodes() as u16, setup)
        .roles(role)
        .requests(vec![(); budgets.requests.into()])
        .crashes(budgets.crashes)
        .links(budgets.links);

    if case.net == Net::Fifo {
        scope = scope.fifo(budgets.drops);
    }
    if case.net != Net::Monotone {
        scope = scope.lossy(budgets.drops, budgets.duplicates).partitions(budgets.partitions);
    }

    for (kind, pace) in (0..).zip(case.paces) {
        let times = budgets.timers[usize::from(kind)];
        scope = match pace {
            Pace::Budget => scope.timer(kind, times),
            Pace::Optional => scope.optional_timer(kind, times),
            Pace::Retry => scope.retry_timer(kind),
            Pace::Idle => scope.idle_timer(kind),
        };
    }

    for flag in &case.flags {
        scope = match flag {
            Flag::SlowDisk => scope.slow_disk(),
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
            Flag::AlwaysLosesDisk | Flag::Client | Flag::Liveness | Flag::Bystander => scope,
        };
    }
    scope
}

/// An event in the terms of the simulator, with the point at which a crash interrupts it.
pub(super) fn translated(event: &Event<Tabled>) -> (simulator::Event, Option<(usize, usize)>) {
    use simulator::Event as Simulated;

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
        Event::Cut { .. } => Simulated::Cut,
        Event::Close { node, .. } => Simulated::Close(index(*node)),
    };
    (simulated, None)
}
