//! Restricts the world to one schedule, with faults at any of its steps.
//!
//! Disks sync and messages arrive before anything else happens. Then the timers fire in rounds, until a leader has
//! nothing left to do and every node votes. The first such pause is followed by a command and the loss of a disk,
//! and the second by a last command. A command also follows each stop entry as soon as that is proposed.

use crate::mapping::{History, Mapping};
use crate::world::{self, Entry, Event, Member, NODES};
use quorate::prelude::*;
use quorate_core::paxos::member::Timer;
use quorate_core::paxos::server::Command;
use quorate_core::paxos::{ReplicaRole, Slot, TimerKind, Value};
use quorate_model::paxos::reconfiguration::Entry::Stop;
use quorate_spec::{Shape, Truth};

type World = quorate::world::World<Member, History>;
type Refining = Refinement<OnWorld<Mapping>>;

/// A run that takes more rounds than this has failed to replace the disk.
const MAX_ROUNDS: usize = 30;

const ROUND: [Timer; 5] = [
    Timer::Log(TimerKind::Election),
    Timer::Log(TimerKind::Heartbeat),
    Timer::Log(TimerKind::Resend),
    Timer::Retry,
    Timer::Tick,
];

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Wipe {
    /// This node loses its disk at its place in the schedule.
    Of(NodeId),
    /// Any node may lose its disk at any step.
    Anywhere,
    Done,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Faults {
    pub(crate) wipe: Wipe,
    pub(crate) crashes: u8,
    /// The messages that are held back, one at a time, until any later step or for ever.
    pub(crate) delays: u8,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct State {
    world: World,
    left: Faults,
    delayed: Option<Event>,
    /// The number of timers, of all nodes and rounds, that have had their turn.
    turn: usize,
    /// The commands that were sent in a pause.
    commands: u8,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Action {
    Take(Event),
    /// The timer whose turn has this number.
    Fire(usize, Event),
    Command(Event),
    Crash(Event),
    Wipe(Event),
    Delay(Event),
    Release(Event),
}

impl Action {
    fn event(&self) -> Option<&Event> {
        match self {
            Action::Take(event)
            | Action::Fire(_, event)
            | Action::Command(event)
            | Action::Crash(event)
            | Action::Wipe(event)
            | Action::Release(event) => Some(event),
            Action::Delay(_) => None,
        }
    }
}

pub(crate) struct Schedule {
    refining: Refining,
    claims: Claims<Refining>,
    faults: Faults,
}

fn members(world: &World) -> impl Iterator<Item = (NodeId, &Member)> {
    NODES.into_iter().filter_map(|node| Some((node, world.machine(node)?)))
}

fn leader(world: &World) -> Option<(NodeId, &Member)> {
    members(world).find(|(_, member)| member.server().replica().standing() == ReplicaRole::Leader)
}

fn is_armed(world: &World, node: NodeId, kind: Timer) -> bool {
    world.node(node).driver().is_some_and(|driver| driver.armed().contains(&kind))
}

/// A member arms its tick when it starts.
fn is_running(world: &World, node: NodeId) -> bool {
    is_armed(world, node, Timer::Tick)
}

/// Whether every node votes in the latest configuration, has executed the leader's log, and has no command pending.
fn is_settled(world: &World) -> bool {
    let Some((_, leader)) = leader(world) else { return false };
    let has_stopped = world.ghost().log.iter().any(|entry| matches!(entry, Stop(_)));
    let end = leader.server().replica().durable().end();
    has_stopped
        && members(world).all(|(_, member)| {
            member.server().replica().is_admitted()
                && member.server().applied() == end
                && member.waiting() == 0
        })
}

fn request(world: &World, node: NodeId) -> Event {
    let number = world.left().next_request;
    Event::Request { node, id: RequestId(number.into()), request: world::request(node, number) }
}

/// A command for a leader whose last proposal is a stop entry.
fn request_behind_stop(world: &World) -> Option<Event> {
    let (node, leader) = leader(world)?;
    let log = &leader.server().replica().durable().log;
    let (_, last) = log.get(log.end().checked_sub(1)?)?;
    let is_unchosen = leader.server().replica().chosen() < Slot(log.end());
    let is_stop = matches!(last, Value::Command(Command::Execute { command: Entry::Stop(_), .. }));
    (is_stop && is_unchosen && leader.waiting() == 0).then(|| request(world, node))
}

impl State {
    fn urgent(&self) -> Option<Event> {
        let world = &self.world;
        let capture = Timer::Log(TimerKind::Capture);
        let find = |holds: &dyn Fn(NodeId) -> bool| NODES.into_iter().find(|node| holds(*node));
        // An equal message that was sent later is not delayed.
        let mut delayed = self.delayed.as_ref();
        let mut deliveries = world.network().messages().iter().cloned().map(Event::Deliver);

        (find(&|node| !is_running(world, node)).map(|node| Event::Restart { node }))
            .or_else(|| request_behind_stop(world))
            .or_else(|| {
                find(&|node| !world.node(node).unsynced().is_empty()).map(|node| Event::Sync { node })
            })
            .or_else(|| deliveries.find(|delivery| delayed.take_if(|delayed| *delayed == delivery).is_none()))
            .or_else(|| {
                find(&|node| is_armed(world, node, capture)).map(|node| Event::Timer { node, kind: capture })
            })
    }

    fn scheduled(&self) -> Option<Action> {
        let world = &self.world;
        if let Some(event) = self.urgent() {
            return Some(Action::Take(event));
        }
        if is_settled(world) {
            return match (self.commands, self.left.wipe) {
                (1, Wipe::Of(node)) => Some(Action::Wipe(Event::Wipe { node })),
                (0 | 1, _) => Some(Action::Command(request(world, NODES[1 + usize::from(self.commands)]))),
                _ => None,
            };
        }

        let mut turns = self.turn..MAX_ROUNDS * ROUND.len() * NODES.len();
        turns.find_map(|turn| {
            let node = NODES[turn % NODES.len()];
            let kind = ROUND[turn / NODES.len() % ROUND.len()];
            let is_due = kind != Timer::Log(TimerKind::Election) || leader(world).is_none();
            (is_due && is_armed(world, node, kind)).then_some(Action::Fire(turn, Event::Timer { node, kind }))
        })
    }
}

impl Schedule {
    pub(crate) fn new(faults: Faults) -> Schedule {
        let refining = Refinement::new(world::scope(faults.crashes), OnWorld(Mapping::new()));
        let mut claims = Claims::default();
        refining.claims(&mut claims);
        Schedule { refining, claims, faults }
    }

    /// The crashes of the node that takes this event: before it, and between its outputs, with each part of the writes.
    fn crashes(&self, world: &World, event: &Event) -> Vec<Event> {
        let Some(node) = event.node().filter(|node| is_running(world, *node)) else {
            return Vec::new();
        };
        let mut crashes: Vec<_> =
            (0..=world.node(node).unsynced().len()).map(|keep| Event::Crash { node, keep }).collect();
        for (outputs, unsynced) in
            self.refining.concrete().outputs(world, event).into_iter().enumerate().skip(1)
        {
            crashes.extend((0..=unsynced).map(|keep| Event::CrashDuring {
                event: event.clone().into(),
                outputs,
                keep,
            }));
        }
        crashes
    }
}

impl Model for Schedule {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let start = |world| State { world, left: self.faults, delayed: None, turn: 0, commands: 0 };
        self.refining.init_states().into_iter().map(start).collect()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let State { world, left, delayed, .. } = state;
        actions.extend(delayed.clone().map(Action::Release));
        let Some(scheduled) = state.scheduled() else { return };

        if let Some(event) = scheduled.event() {
            if left.crashes > 0 {
                actions.extend(self.crashes(world, event).into_iter().map(Action::Crash));
            }
            if left.delays > 0 && delayed.is_none() && matches!(event, Event::Deliver(_)) {
                actions.push(Action::Delay(event.clone()));
            }
        }
        if left.wipe == Wipe::Anywhere {
            actions.extend(members(world).map(|(node, _)| Action::Wipe(Event::Wipe { node })));
        }
        actions.push(scheduled);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        if let Some(event) = action.event() {
            next.world = self.refining.next_state(&state.world, event.clone())?;
        }
        match action {
            Action::Take(_) => {}
            Action::Fire(turn, _) => next.turn = turn + 1,
            Action::Command(_) => next.commands += 1,
            Action::Crash(_) => next.left.crashes -= 1,
            Action::Wipe(_) => next.left.wipe = Wipe::Done,
            Action::Delay(event) => {
                next.left.delays -= 1;
                next.delayed = Some(event);
            }
            Action::Release(_) => next.delayed = None,
        }
        Some(next)
    }
}

impl Spec for Schedule {
    fn kinds(&self) -> Vec<Kind> {
        let mut kinds = vec![Kind("step"), Kind("wipe")];
        if self.faults.crashes > 0 {
            kinds.push(Kind("crash"));
        }
        if self.faults.delays > 0 {
            kinds.extend([Kind("delay"), Kind("release")]);
        }
        kinds
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(match action {
            Action::Take(_) | Action::Fire(..) | Action::Command(_) => "step",
            Action::Crash(_) => "crash",
            Action::Wipe(_) => "wipe",
            Action::Delay(_) => "delay",
            Action::Release(_) => "release",
        })
    }

    fn bounds(&self) -> String {
        format!("3 replicas on one schedule, {:?}", self.faults)
    }

    fn claims(&self, claims: &mut Claims<Schedule>) {
        claims
            .always_step("refines", "every step refines the model, and keeps its claims", refines)
            .when_step(|_, _, action, _| action.event().is_some())
            .always("state", "a state has the effect of the entries that it has applied", has_right_states)
            .when(|_, state| members(&state.world).any(|(_, member)| !member.server().state().0.is_empty()))
            .at_end("settles", "at the end, every node votes and has every command", |_, state| {
                is_settled(&state.world)
            })
            .sometimes("replaced", "a new disk has voted", |_, state| {
                state
                    .world
                    .ghost()
                    .state
                    .acceptors
                    .iter()
                    .any(|((_, (_, disk)), it)| *disk > 0 && !it.votes.is_empty())
            })
            .sometimes("installed", "a new disk has received a snapshot", |_, state| {
                state
                    .world
                    .nodes()
                    .iter()
                    .any(|node| node.disks_lost() > 0 && node.durable().log.snapshot.is_some())
            });
    }
}

fn refines(schedule: &Schedule, before: &State, action: &Action, after: &State) -> Result<(), String> {
    let Schedule { refining, claims, .. } = schedule;
    let Some(event) = action.event() else { return Ok(()) };
    for claim in claims.as_slice() {
        let reason = match claim.shape() {
            Shape::Always(_) if claim.at_state(refining, &after.world) == Truth::Broken => {
                claim.why(refining, &after.world)
            }
            Shape::AlwaysStep(_)
                if claim.over_step(refining, &before.world, event, &after.world) == Truth::Broken =>
            {
                claim.why_step(refining, &before.world, event, &after.world)
            }
            _ => continue,
        };
        return Err(format!("{}: {}", claim.id(), reason.unwrap_or_default().text));
    }
    Ok(())
}

fn has_right_states(_: &Schedule, State { world, .. }: &State) -> Result<(), String> {
    for (node, member) in members(world) {
        let expected = world.ghost().commands(member.server().applied());
        let found = &member.server().state().0;
        if *found != expected {
            return Err(format!("expected the commands {expected:?} at node {node}, got {found:?}"));
        }
    }
    Ok(())
}
