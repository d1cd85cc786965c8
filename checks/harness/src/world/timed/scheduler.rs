//! Gives each message, sync, timer and incident a due time, and always takes the earliest.

use super::clock::Clock;
use super::in_place::{self, Sent};
use super::plan::{Incident, Plan};
use crate::steps::random::Random;
use crate::world::state::node::earlier_disks::{DiskPast, SharedDisk};
use crate::world::{Checkable, Event, Ghost, Scope, World};
use quorate_machine::{Connection, Machine, NodeId, RequestId};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

/// This many steps at one instant are treated as an infinite loop.
const MAX_STEPS_AT_ONCE: u32 = 100_000;

/// How long things take without a fault.
pub(super) struct Durations<M: Machine> {
    pub(super) latency: Range<Duration>,
    pub(super) sync: Range<Duration>,
    pub(super) timer: fn(&M, M::TimerKind, &mut Random) -> Duration,
    pub(super) is_fifo: bool,
}

/// What happens next. An incident is named by its index in the plan.
pub(super) enum Happening<M: Machine> {
    Event(Event<M>),
    Begins(usize),
    Ends(usize),
    /// An incident begins or ends without an effect of its own. A premise may still read it.
    Silent,
}

enum Task<M: Machine> {
    Event(Event<M>),
    /// A delivery, or the close of a connection, that is still on its link.
    Arrive(Lane, Event<M>),
    Begin(usize),
    End(usize),
    CopyDisk(usize, NodeId),
}

/// A due time, and a number that keeps tasks of one instant in order.
type Key = (Duration, u64);

/// The part of a link within which ordered messages keep their order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Lane {
    from: NodeId,
    to: NodeId,
    byte_stream: Option<u64>,
    /// The receiver's value at the sending, since each crash starts new lanes.
    crashed_after: u64,
}

struct NodeTimes<M: Machine> {
    clock: Clock,
    /// Each node has its own, so that removing an incident changes little elsewhere.
    random: Random,
    /// The reading at which each timer fires, and its task.
    timers: BTreeMap<M::TimerKind, (Duration, Key)>,
    /// The writes that the running sync has yet to make durable, and its task.
    sync: Option<(usize, Key)>,
    /// The tasks that wait for the end of a pause or for a restart, with their numbers.
    waiting: Vec<(u64, Event<M>)>,
    /// When the last ordered message of each lane to this node arrives.
    arrivals: BTreeMap<Lane, Duration>,
    /// The number of the last task that was scheduled before its latest crash.
    crashed_after: u64,
}

pub(super) struct Scheduler<'r, M: Checkable, G: Ghost<M>> {
    model: &'r Scope<M, G>,
    durations: &'r Durations<M>,
    pub(super) plan: &'r Plan<M>,
    pub(super) world: World<M, G>,
    pub(super) now: Duration,
    tasks: BTreeMap<Key, Task<M>>,
    numbered: u64,
    pub(super) requests: u64,
    steps_at_once: u32,
    nodes: Vec<NodeTimes<M>>,
    /// The incidents that have begun and not ended.
    active: Vec<usize>,
    /// When the message that a stall has stopped at the head of a FIFO lane is due again.
    stalled_until: BTreeMap<Lane, Duration>,
    copies: BTreeMap<usize, SharedDisk<M>>,
    /// The ends of broken connections that are about to learn of it.
    closing: BTreeSet<(NodeId, Connection)>,
}

impl<'r, M: Checkable, G: Ghost<M>> Scheduler<'r, M, G> {
    pub(super) fn new(model: &'r Scope<M, G>, durations: &'r Durations<M>, plan: &'r Plan<M>) -> Self {
        // The inverted seed keeps these numbers apart from those with which the plan was drawn.
        let mut seeds = Random::new(!plan.seed);
        let times = |_| NodeTimes {
            clock: Clock::TRUE,
            random: Random::new(seeds.bits()),
            timers: BTreeMap::new(),
            sync: None,
            waiting: Vec::new(),
            arrivals: BTreeMap::new(),
            crashed_after: 0,
        };
        let mut scheduler = Scheduler {
            model,
            durations,
            plan,
            world: in_place::unstarted(model),
            now: Duration::ZERO,
            tasks: BTreeMap::new(),
            numbered: 0,
            requests: 0,
            steps_at_once: 0,
            nodes: model.ids().map(times).collect(),
            active: Vec::new(),
            stalled_until: BTreeMap::new(),
            copies: BTreeMap::new(),
            closing: BTreeSet::new(),
        };

        for node in model.ids() {
            scheduler.schedule(Duration::ZERO, Task::Event(Event::Restart { node }));
        }
        for (index, (span, incident)) in plan.incidents.iter().enumerate() {
            if let Incident::Restore { from, age, .. } = incident {
                scheduler.schedule(span.start.saturating_sub(*age), Task::CopyDisk(index, *from));
            }
            scheduler.schedule(span.start, Task::Begin(index));
            scheduler.schedule(span.end.max(span.start), Task::End(index));
        }
        scheduler
    }

    pub(super) fn clock(&self, node: NodeId) -> Duration {
        self.nodes[usize::from(node.0)].clock.read(self.now)
    }

    /// Advances to the next happening, or else to `limit`. The caller must [`apply`](Self::apply) an event.
    pub(super) fn advance(&mut self, limit: Duration) -> Option<Happening<M>> {
        while let Some(first) = self.tasks.first_entry().filter(|first| first.key().0 <= limit) {
            let ((due, number), task) = first.remove_entry();
            self.steps_at_once = if due > self.now { 0 } else { self.steps_at_once + 1 };
            assert!(
                self.steps_at_once < MAX_STEPS_AT_ONCE,
                "time stands still: timers or messages take no time"
            );
            self.now = due;

            let happening = match task {
                Task::Event(event) => self.admit(number, event).map(Happening::Event),
                Task::Arrive(lane, event) => self.arrive(number, lane, event).map(Happening::Event),
                Task::Begin(index) => self.begin(index).or(Some(Happening::Silent)),
                Task::End(index) => self.end(index).or(Some(Happening::Silent)),
                Task::CopyDisk(index, node) => {
                    self.copies.insert(index, self.world.node(node).durable().clone());
                    None
                }
            };
            if let Some(Happening::Event(event)) = &happening
                && let Some(node) = event.node()
            {
                // The node holds its inputs, so that a claim or a mapping can compute the step again.
                let inputs = (self.clock(node), self.times(node).random.bits());
                self.world.nodes[usize::from(node.0)].make_mut().inputs.edit().timed.0 = Some(inputs);
            }
            if happening.is_some() {
                return happening;
            }
        }

        self.now = limit;
        None
    }

    /// Whether no incident is in force, and nothing is scheduled but timers that were cancelled.
    pub(super) fn is_at_rest(&self) -> bool {
        let is_cancelled = |task: &Task<M>| matches!(task, Task::Event(Event::Timer { node, kind }) if !self.is_armed(*node, kind));
        self.active.is_empty() && self.tasks.values().all(is_cancelled)
    }

    fn is_armed(&self, node: NodeId, kind: &M::TimerKind) -> bool {
        self.world.node(node).driver().is_some_and(|driver| driver.armed().contains(kind))
    }

    /// Brings every clock of the world up to date, for the claims. A step sets only that of its own node.
    pub(super) fn show_clocks(&mut self) {
        for (node, times) in self.world.nodes.iter_mut().zip(&self.nodes) {
            if let Some((reading, _)) = &mut node.make_mut().inputs.edit().timed.0 {
                *reading = times.clock.read(self.now);
            }
        }
    }

    /// Takes a step, and schedules what follows from it. Returns whether the node has only sent messages.
    pub(super) fn apply(&mut self, event: &Event<M>) -> bool {
        let consequences = in_place::apply(self.model, &mut self.world, event);
        let Some(node) = event.node() else { return true };

        for sent in consequences.sent {
            self.send(sent);
        }
        for kind in consequences.timers {
            let Some(machine) = self.world.machine(node) else { break };
            let duration = (self.durations.timer)(machine, kind, &mut self.nodes[usize::from(node.0)].random);
            self.arm(node, kind, self.clock(node).saturating_add(duration));
        }

        if matches!(event, Event::Restart { .. }) {
            self.release(node);
        }
        self.start_sync(node);
        self.report_broken_connections();
        consequences.is_idle
    }

    fn times(&mut self, node: NodeId) -> &mut NodeTimes<M> {
        &mut self.nodes[usize::from(node.0)]
    }

    fn schedule(&mut self, due: Duration, task: Task<M>) -> Key {
        self.numbered += 1;
        let key = (due.max(self.now), self.numbered);
        self.tasks.insert(key, task);
        key
    }

    fn incidents(&self) -> impl Iterator<Item = &(Range<Duration>, Incident<M>)> {
        self.active.iter().map(|index| &self.plan.incidents[*index])
    }

    /// Decides the fate of a message that is due, since a fault may have begun while it was in flight.
    fn arrive(&mut self, number: u64, lane: Lane, event: Event<M>) -> Option<Event<M>> {
        let datagram = match &event {
            Event::Deliver(sent) if !self.model.is_on_stream(&sent.message) => Some(sent),
            _ => None,
        };

        // A message behind a stalled one is not due yet, so the present faults do not concern it.
        let is_queued = self.durations.is_fifo && datagram.is_some();
        let stall_end = self.stalled_until.get(&lane).copied().filter(|end| is_queued && *end > self.now);

        match stall_end.or_else(|| self.passable_at(lane, datagram.is_none())) {
            None => datagram.cloned().map(Event::Drop),
            Some(due) if due > self.now => {
                if is_queued {
                    self.stalled_until.insert(lane, due);
                }
                // It keeps its number, and so stays ahead of later messages.
                self.tasks.insert((due, number), Task::Arrive(lane, event));
                None
            }
            Some(_) => self.admit(number, event),
        }
    }

    /// The event, if it is enabled. Otherwise it waits, or is obsolete.
    fn admit(&mut self, number: u64, mut event: Event<M>) -> Option<Event<M>> {
        let Some(node) = event.node() else { return Some(event) };
        let must_wait = if self.world.is_up(node) {
            self.incidents()
                .any(|(_, incident)| matches!(incident, Incident::Pause(paused) if *paused == node))
        } else {
            matches!(event, Event::Request { .. })
        };
        if must_wait {
            self.times(node).waiting.push((number, event));
            return None;
        }

        let stream = |connection| self.world.connections()?.stream(connection);
        let is_enabled = match &mut event {
            Event::Timer { kind, .. } => {
                self.is_armed(node, kind)
                    && self.times(node).timers.get(kind).is_some_and(|(_, key)| key.1 == number)
            }
            Event::Sync { .. } => self.continue_sync(node, number),
            Event::Request { id, .. } => {
                *id = RequestId(self.requests);
                self.requests += 1;
                true
            }
            Event::Deliver(sent) => {
                let connection = self.model.streams.and_then(|streams| (streams.connection)(&sent.message));
                let has_crashed_since = number <= self.nodes[usize::from(node.0)].crashed_after;
                if connection.is_none() && self.durations.is_fifo && has_crashed_since {
                    return Some(Event::Drop(sent.clone()));
                }

                connection.is_none_or(|on| {
                    stream(on).and_then(|on| on.head(node)).is_some_and(|head| head.same(sent))
                })
            }
            Event::Close { connection, .. } => {
                self.closing.remove(&(node, *connection));
                stream(*connection).is_some_and(|stream| stream.may_close(node))
            }
            _ => true,
        };
        is_enabled.then_some(event)
    }

    fn begin(&mut self, index: usize) -> Option<Happening<M>> {
        self.active.push(index);
        let (_, incident) = &self.plan.incidents[index];
        if let Some(node) = incident.stopped_node() {
            self.times(node).sync = None;
            self.times(node).crashed_after = self.numbered;
            self.times(node).arrivals.clear();
            self.release(node);
        }

        let event = match *incident {
            Incident::Request(node, ref request) | Incident::Toggle(node, ref request, _) => {
                self.request(node, request);
                return None;
            }
            Incident::Crash(node) if self.world.is_up(node) => {
                let unsynced = self.world.node(node).unsynced().len();
                Event::Crash { node, keep: self.times(node).random.below(unsynced + 1) }
            }
            Incident::Wipe(node) => Event::Wipe { node },
            Incident::Restore { node, .. } => {
                let disk = self.copies.remove(&index)?;
                let past = &mut self.world.nodes[usize::from(node.0)].make_mut().past;
                let mut after: DiskPast<M> = past.clone();
                after.edit(&self.model.cache.interner, &|past| {
                    past.reverts = past.reverts.saturating_add(1);
                    past.log_base = Some(disk.clone());
                });
                past.edit(&self.model.cache.interner, &|past| {
                    past.pending = Some((disk.clone(), after.clone()))
                });
                Event::Crash { node, keep: 0 }
            }
            Incident::Drift(node, _) => {
                self.adjust_clock(node);
                return Some(Happening::Begins(index));
            }
            _ => return Some(Happening::Begins(index)),
        };
        Some(Happening::Event(event))
    }

    fn end(&mut self, index: usize) -> Option<Happening<M>> {
        self.active.retain(|other| *other != index);
        let (_, incident) = &self.plan.incidents[index];
        if let Some(node) = incident.stopped_node() {
            let stays_down = self.incidents().any(|(_, other)| other.stopped_node() == Some(node));
            return (!stays_down).then_some(Happening::Event(Event::Restart { node }));
        }

        match incident {
            Incident::Request(..) => return None,
            Incident::Toggle(node, _, request) => {
                self.request(*node, request);
                return None;
            }
            Incident::Pause(node) => self.release(*node),
            Incident::Drift(node, _) => self.adjust_clock(*node),
            _ => {}
        }
        Some(Happening::Ends(index))
    }

    /// The request gets its id when it arrives.
    fn request(&mut self, node: NodeId, request: &M::Request) {
        self.schedule(
            self.now,
            Task::Event(Event::Request { node, id: RequestId(0), request: request.clone() }),
        );
    }

    fn release(&mut self, node: NodeId) {
        for (number, event) in std::mem::take(&mut self.times(node).waiting) {
            self.tasks.insert((self.now, number), Task::Event(event));
        }
    }

    /// Gives the clock the rate of its newest drift, and moves the node's timers.
    fn adjust_clock(&mut self, node: NodeId) {
        let rates = self.incidents().filter_map(|(_, incident)| match incident {
            Incident::Drift(drifting, percent) if *drifting == node => Some(*percent),
            _ => None,
        });
        let percent = rates.last().unwrap_or(100);
        self.nodes[usize::from(node.0)].clock.set_rate(self.now, percent);

        for (kind, (reading, _)) in self.times(node).timers.clone() {
            self.arm(node, kind, reading);
        }
    }

    fn arm(&mut self, node: NodeId, kind: M::TimerKind, reading: Duration) {
        let due = self.times(node).clock.when(reading);
        let key = self.schedule(due, Task::Event(Event::Timer { node, kind }));
        if let Some((_, replaced)) = self.times(node).timers.insert(kind, (reading, key)) {
            self.tasks.remove(&replaced);
        }
    }

    fn send(&mut self, sent: Sent<M>) {
        let is_on_stream = self.model.is_on_stream(&sent.message);
        let lane = self.lane(sent.from, sent.to, M::byte_stream(&sent.message));
        match self.arrival(lane, is_on_stream) {
            Some(due) => self.schedule(due, Task::Arrive(lane, Event::Deliver(sent))),
            None => self.schedule(self.now, Task::Event(Event::Drop(sent))),
        };
    }

    fn lane(&self, from: NodeId, to: NodeId, byte_stream: Option<u64>) -> Lane {
        Lane { from, to, byte_stream, crashed_after: self.nodes[usize::from(to.0)].crashed_after }
    }

    /// When the present faults let a message pass a link; `None` if they lose it.
    fn passable_at(&self, Lane { from, to, .. }: Lane, is_on_stream: bool) -> Option<Duration> {
        let mut time = self.now;
        for (span, incident) in self.incidents() {
            match incident {
                Incident::Loss(route) if route.covers(from, to) && !is_on_stream => return None,
                Incident::Stall(route) | Incident::Loss(route) if route.covers(from, to) => {
                    time = time.max(span.end);
                }
                _ => {}
            }
        }
        Some(time)
    }

    /// When a message that is sent now is due; `None` if it is lost.
    fn arrival(&mut self, lane: Lane, is_on_stream: bool) -> Option<Duration> {
        let Lane { from, to, .. } = lane;
        let mut latency = self.nodes[usize::from(from.0)].random.duration(self.durations.latency.clone());
        let departure = self.passable_at(lane, is_on_stream)?;

        for (_, incident) in self.incidents() {
            if let Incident::SlowLinks(route, delay) = incident
                && route.covers(from, to)
            {
                latency = latency.saturating_add(*delay);
            }
        }

        let mut due = departure.saturating_add(latency);
        if is_on_stream || self.durations.is_fifo {
            let last = self.times(to).arrivals.entry(lane).or_default();
            due = due.max(*last);
            *last = due;
        }
        // Messages must not pile up behind a permanent stall.
        (is_on_stream || departure <= self.plan.length).then_some(due)
    }

    /// Begins a sync of all writes so far, unless one is running.
    fn start_sync(&mut self, node: NodeId) {
        let writes = self.world.node(node).unsynced().len();
        if writes == 0 || self.times(node).sync.is_some() {
            return;
        }

        let mut start = self.now;
        for (span, incident) in self.incidents() {
            if let Incident::SlowDisks(nodes, delay) = incident
                && nodes.contains(&node)
            {
                start = start.max(span.end.min(self.now.saturating_add(*delay)));
            }
        }

        let duration = self.nodes[usize::from(node.0)].random.duration(self.durations.sync.clone());
        let key = self.schedule(start.saturating_add(duration), Task::Event(Event::Sync { node }));
        self.times(node).sync = Some((writes, key));
    }

    /// Whether the finished sync covers the node's next barrier. Each barrier that it covers is one event.
    fn continue_sync(&mut self, node: NodeId, number: u64) -> bool {
        let Some((covered, _)) = self.times(node).sync.take_if(|(_, key)| key.1 == number) else {
            return false;
        };
        let barrier = self.world.node(node).driver().and_then(|driver| driver.writes_to_next_release());

        match barrier {
            Some(writes) if writes > covered => {
                self.start_sync(node);
                return false;
            }
            Some(writes) if writes < covered => {
                let key = self.schedule(self.now, Task::Event(Event::Sync { node }));
                self.times(node).sync = Some((covered - writes, key));
            }
            _ => {}
        }
        true
    }

    /// The news of a broken connection travels like a message on it.
    fn report_broken_connections(&mut self) {
        let Some(connections) = self.world.connections.clone() else { return };
        for stream in connections.streams() {
            let connection = stream.connection();
            for (node, peer) in [(connection.client, stream.server()), (stream.server(), connection.client)] {
                let lane = self.lane(peer, node, None);
                if stream.may_close(node)
                    && self.closing.insert((node, connection))
                    && let Some(due) = self.arrival(lane, true)
                {
                    self.schedule(due, Task::Arrive(lane, Event::Close { node, connection }));
                }
            }
        }
    }
}
