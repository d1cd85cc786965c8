//! The reference simulator: `docs/scopes.md` and the contract of a machine, without caches or reductions.
//!
//! It uses no code of the harness or the driver. It lists every conceivable event, and tries each on a copy of the state.

use super::case::{
    Budgets, CLOSED, Case, Cause, Flag, Net, NodeView, ON_CONNECTION, Op, PHASES, Pace, View, written,
};
use std::collections::{BTreeSet, VecDeque};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct Packet {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) message: u8,
}

impl Packet {
    fn link(self) -> (usize, usize) {
        (self.from, self.to)
    }
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Event {
    Start(usize),
    Deliver(Packet),
    Duplicate(Packet),
    Drop(Packet),
    Timer(usize, u8),
    Request(usize),
    Sync(usize),
    Crash {
        node: usize,
        keep: usize,
    },
    Wipe(usize),
    /// One bit for each node that is apart from node 0.
    Partition(usize),
    LinkDown(usize, usize),
    Heal,
    Cut,
    Close(usize),
}

pub(super) struct Step {
    pub(super) event: Event,
    /// If a crash interrupts the event: the number of outputs before it, and of unsynced writes that survive.
    pub(super) crash: Option<(usize, usize)>,
    pub(super) is_fault: bool,
    pub(super) notices: Vec<u8>,
    pub(super) next: State,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Node {
    view: NodeView,
    has_started: bool,
    /// The effects behind a barrier, each with the number of unsynced writes that it waits for.
    held: Vec<(usize, Op)>,
    foretold_crashes: u8,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Connection {
    is_cut: bool,
    /// What nodes 0 and 1 have yet to read; `None` once they have stopped reading.
    unread: [Option<VecDeque<u8>>; 2],
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct State {
    nodes: Vec<Node>,
    notice: Option<u8>,
    left: Budgets,
    /// The datagrams in flight. The flag marks the last one on a FIFO link before a crash of its sender.
    packets: Vec<(Packet, bool)>,
    /// The FIFO links that lose messages until one arrives, because of a cut or a crash of the receiver.
    cut_links: BTreeSet<(usize, usize)>,
    dead_links: BTreeSet<(usize, usize)>,
    failed_links: BTreeSet<(usize, usize)>,
    partition: usize,
    connection: Option<Connection>,
    /// Timer 0 of the first node waits for timer 1 of the second.
    waits: BTreeSet<(usize, usize)>,
}

impl State {
    /// The states before the first start of every node whose start does more than set timers.
    pub(super) fn unstarted(case: &Case) -> Vec<State> {
        let node = Node { view: NodeView { phase: Some(0), ..NodeView::default() }, ..Node::default() };
        let mut state = State {
            nodes: vec![node; case.nodes()],
            notice: None,
            left: case.budgets,
            packets: Vec::new(),
            cut_links: BTreeSet::new(),
            dead_links: BTreeSet::new(),
            failed_links: BTreeSet::new(),
            partition: 0,
            connection: None,
            waits: BTreeSet::new(),
        };
        for node in 0..case.nodes() {
            if let Some(start) = state.attempt(case, Event::Start(node), None)
                && !start.has_acted
            {
                state = start.state;
            }
        }

        let mut states = vec![state];
        if case.has(Flag::Foretold) {
            for _ in 0..case.budgets.crashes {
                for state in std::mem::take(&mut states) {
                    for node in 0..case.nodes() {
                        let mut doomed = state.clone();
                        doomed.nodes[node].foretold_crashes += 1;
                        states.push(doomed);
                    }
                }
            }
        }
        states
    }

    pub(super) fn is_starting(&self) -> bool {
        self.nodes.iter().any(|node| !node.has_started)
    }

    pub(super) fn view(&self) -> View {
        (self.nodes.iter().map(|node| node.view.clone()).collect(), self.notice)
    }

    pub(super) fn steps(&self, case: &Case) -> Vec<Step> {
        let mut steps = Vec::new();
        for event in self.events(case) {
            let Some(whole) = self.attempt(case, event, None) else { continue };
            let is_crash = matches!(event, Event::Crash { .. } | Event::Wipe(_));
            if case.has(Flag::BetweenOutputs) && !is_crash && self.may_crash(case, whole.node) {
                for outputs in 1..=whole.outputs {
                    let part = self.attempt(case, event, Some(outputs)).unwrap();
                    for keep in 0..=part.state.nodes[part.node].view.unsynced.len() {
                        let mut crashed = part.clone();
                        crashed.crash(Some(keep));
                        steps.push(crashed.into_step(event, Some((outputs, keep))));
                    }
                }
            }
            steps.push(whole.into_step(event, None));
        }

        if case.has(Flag::Bound) && !self.is_starting() {
            steps.retain(|step| step.next.nodes[0].view.phase != Some(PHASES - 1));
        }
        steps
    }

    fn may_crash(&self, case: &Case, node: usize) -> bool {
        self.left.crashes > 0 && (!case.has(Flag::Foretold) || self.nodes[node].foretold_crashes > 0)
    }

    fn is_up(&self, node: usize) -> bool {
        self.nodes[node].view.phase.is_some()
    }

    fn is_blocked(&self, Packet { from, to, .. }: Packet) -> bool {
        (self.partition >> from) & 1 != (self.partition >> to) & 1 || self.failed_links.contains(&(from, to))
    }

    /// Whether no message can arrive and no disk can sync.
    fn is_idle(&self, case: &Case) -> bool {
        !self.events(case).into_iter().any(|event| {
            matches!(event, Event::Deliver(_) | Event::Close(_) | Event::Sync(_))
                && self.attempt(case, event, None).is_some_and(|run| run.outputs > 0 || run.state != *self)
        })
    }

    fn events(&self, case: &Case) -> Vec<Event> {
        let ids = 0..self.nodes.len();
        if self.is_starting() {
            return ids.filter(|id| !self.nodes[*id].has_started).map(Event::Start).collect();
        }

        let mut events = self.network_events(case);
        for node in ids {
            let view = &self.nodes[node].view;
            if !self.is_up(node) {
                if !case.is_client(node) {
                    events.push(Event::Start(node));
                }
                continue;
            }

            events.extend(view.armed.iter().map(|kind| Event::Timer(node, *kind)));
            if self.left.requests > 0 && !case.is_client(node) {
                events.push(Event::Request(node));
            }
            if !view.unsynced.is_empty() {
                events.push(Event::Sync(node));
            }
            if self.may_crash(case, node) && !case.has(Flag::AlwaysLosesDisk) {
                events.extend((0..=view.unsynced.len()).map(|keep| Event::Crash { node, keep }));
            }
            if self.may_crash(case, node) && case.has(Flag::LosesDisk) {
                events.push(Event::Wipe(node));
            }
        }
        events
    }

    fn network_events(&self, case: &Case) -> Vec<Event> {
        let mut events = Vec::new();
        let mut packets: Vec<Packet> = self.packets.iter().map(|(packet, _)| *packet).collect();
        packets.dedup_by(|later, first| {
            later == first || (case.net == Net::Fifo && later.link() == first.link())
        });
        for packet in packets {
            events.push(Event::Deliver(packet));
            if self.left.duplicates > 0 {
                events.push(Event::Duplicate(packet));
            }
            if case.net != Net::Monotone {
                events.push(Event::Drop(packet));
            }
        }

        if let Some(connection) = &self.connection {
            for (to, unread) in connection.unread.iter().enumerate() {
                let Some(unread) = unread else { continue };
                if let Some(&message) = unread.front() {
                    events.push(Event::Deliver(Packet { from: 1 - to, to, message }));
                }
                events.push(if connection.is_cut { Event::Close(to) } else { Event::Cut });
            }
        }

        let nodes = self.nodes.len();
        if self.partition == 0 && self.left.partitions > 0 {
            events.extend((2..1 << nodes).step_by(2).map(Event::Partition));
        }
        if self.left.links > 0 {
            for from in 0..nodes {
                events.extend((0..nodes).filter(|to| *to != from).map(|to| Event::LinkDown(from, to)));
            }
        }
        if case.net != Net::Monotone && (self.partition != 0 || !self.failed_links.is_empty()) {
            events.push(Event::Heal);
        }
        events
    }

    /// Performs `event`, or only its first `limit` outputs.
    fn attempt<'c>(&self, case: &'c Case, event: Event, limit: Option<usize>) -> Option<Execution<'c>> {
        let node = match event {
            Event::Deliver(packet) | Event::Duplicate(packet) => packet.to,
            Event::Start(node) | Event::Timer(node, _) | Event::Request(node) | Event::Sync(node) => node,
            Event::Crash { node, .. } | Event::Wipe(node) | Event::Close(node) => node,
            Event::Drop(_) | Event::Partition(_) | Event::LinkDown(..) | Event::Heal | Event::Cut => 0,
        };
        let mut execution = Execution {
            case,
            state: self.clone(),
            node,
            limit,
            outputs: 0,
            has_acted: false,
            notices: Vec::new(),
            inputs: VecDeque::new(),
        };
        execution.begin(event)?;
        execution.finish();
        Some(execution)
    }

    fn lose(&mut self, case: &Case, packet: Packet) -> Option<()> {
        let link = packet.link();
        let first = self.packets.iter().position(|(other, _)| *other == packet)?;
        let mut last = first;

        let is_free =
            self.is_blocked(packet) || self.cut_links.contains(&link) || self.dead_links.contains(&link);
        if !is_free {
            if spend(&mut self.left.drops).is_none() {
                last = self.packets.iter().position(|(other, is_last)| other.link() == link && *is_last)?;
            } else if case.net == Net::Fifo {
                self.cut_links.insert(link);
            }
        }

        // Losing a suffix of a crashed sender's messages takes no cut.
        let (_, ends_suffix) = self.packets[last];
        if ends_suffix && self.cut_links.remove(&link) {
            self.left.drops += 1;
        }
        self.packets.drain(first..=last);
        Some(())
    }

    fn send(&mut self, case: &Case, packet: Packet) {
        if packet.message >= ON_CONNECTION {
            if packet.from == 1 && self.connection.is_none() {
                let unread = [self.is_up(0).then(VecDeque::new), Some(VecDeque::new())];
                self.connection = Some(Connection { is_cut: !self.is_up(0), unread });
            }
            if let Some(Connection { is_cut: false, unread }) = &mut self.connection {
                unread[packet.to].as_mut().unwrap().push_back(packet.message);
            }
            return;
        }

        self.packets.push((packet, false));
        match case.net {
            Net::Fifo => self.packets.sort_by_key(|(packet, _)| packet.link()),
            Net::Lossy => self.packets.sort_unstable(),
            Net::Monotone => {
                self.packets.sort_unstable();
                self.packets.dedup();
            }
        }
    }

    fn disconnect(&mut self, case: &Case, node: usize) {
        if let Some(connection) = &mut self.connection
            && node < 2
        {
            connection.is_cut = true;
            connection.unread[node] = None;
        }
        if case.net != Net::Fifo {
            return;
        }

        self.packets.retain(|(packet, _)| packet.to != node);
        for peer in 0..self.nodes.len() {
            self.cut_links.remove(&(peer, node));
            self.dead_links.insert((peer, node));
            if let Some((_, is_last)) =
                self.packets.iter_mut().rfind(|(packet, _)| packet.link() == (node, peer))
            {
                *is_last = true;
            }
        }
    }
}

fn spend(budget: &mut u8) -> Option<()> {
    *budget = budget.checked_sub(1)?;
    Some(())
}

/// The pace of a timer, and the index of its budget.
fn pace(case: &Case, node: usize, kind: u8) -> (Pace, usize) {
    if kind == 0 && case.is_client(node) && case.has(Flag::ClientTimer) {
        return (Pace::Budget, 2);
    }
    (case.paces[usize::from(kind)], kind.into())
}

/// An event in progress at one node.
#[derive(Clone)]
struct Execution<'c> {
    case: &'c Case,
    state: State,
    node: usize,
    limit: Option<usize>,
    outputs: usize,
    /// Whether there was an output other than a timer.
    has_acted: bool,
    notices: Vec<u8>,
    inputs: VecDeque<Cause>,
}

impl Execution<'_> {
    fn local(&mut self) -> &mut Node {
        &mut self.state.nodes[self.node]
    }

    fn into_step(self, event: Event, crash: Option<(usize, usize)>) -> Step {
        let is_fault = match event {
            Event::Timer(node, kind) => matches!(pace(self.case, node, kind), (Pace::Optional, _)),
            Event::Start(_) | Event::Deliver(_) | Event::Request(_) | Event::Sync(_) => false,
            Event::Heal | Event::Close(_) => false,
            _ => true,
        };
        Step { event, crash, is_fault: is_fault || crash.is_some(), notices: self.notices, next: self.state }
    }

    fn begin(&mut self, event: Event) -> Option<()> {
        let state = &mut self.state;
        match event {
            Event::Start(_) => self.start(),
            Event::Deliver(packet) => self.receive(packet, self.case.net == Net::Monotone)?,
            Event::Duplicate(packet) => {
                spend(&mut state.left.duplicates)?;
                self.receive(packet, true)?;
            }
            Event::Drop(packet) => state.lose(self.case, packet)?,
            Event::Timer(_, kind) => self.fire(kind)?,
            Event::Request(_) => {
                spend(&mut state.left.requests)?;
                self.inputs.push_back(Cause::Request);
            }
            Event::Sync(node) => {
                let Node { held, view, .. } = &state.nodes[node];
                let writes = held.first().map_or(view.unsynced.len(), |(writes, _)| *writes);
                self.sync(writes);
            }
            Event::Crash { keep, .. } => self.crash(Some(keep)),
            Event::Wipe(_) => self.crash(None),
            Event::Partition(side) => {
                spend(&mut state.left.partitions)?;
                state.partition = side;
            }
            Event::LinkDown(from, to) => {
                spend(&mut state.left.links)?;
                state.failed_links.insert((from, to));
            }
            Event::Heal => {
                state.partition = 0;
                state.failed_links.clear();
            }
            Event::Cut => {
                spend(&mut state.left.cuts)?;
                state.connection.as_mut()?.is_cut = true;
            }
            Event::Close(node) => {
                state.connection.as_mut()?.unread[node] = None;
                self.inputs.push_back(Cause::Message(CLOSED));
            }
        }
        Some(())
    }

    fn start(&mut self) {
        self.local().view.phase = Some(self.local().view.disk);
        self.inputs.push_back(Cause::Start);
    }

    fn receive(&mut self, packet: Packet, stays: bool) -> Option<()> {
        let state = &mut self.state;
        if state.is_blocked(packet) {
            return None;
        }

        if packet.message >= ON_CONNECTION {
            state.connection.as_mut()?.unread[packet.to].as_mut()?.pop_front();
        } else if !stays {
            let index = state.packets.iter().position(|(other, _)| *other == packet)?;
            state.packets.remove(index);
        }

        if state.is_up(packet.to) {
            state.cut_links.remove(&packet.link());
            state.dead_links.remove(&packet.link());
            self.inputs.push_back(Cause::Message(packet.message));
        }
        Some(())
    }

    fn fire(&mut self, kind: u8) -> Option<()> {
        if kind == 0 && self.state.waits.iter().any(|(longer, _)| *longer == self.node) {
            return None;
        }
        match pace(self.case, self.node, kind) {
            (Pace::Budget | Pace::Optional, index) => spend(&mut self.state.left.timers[index])?,
            (Pace::Idle, _) if !self.state.is_idle(self.case) => return None,
            (Pace::Idle | Pace::Retry, _) => {}
        }

        self.disarm(kind);
        self.inputs.push_back(Cause::Timer(kind));
        Some(())
    }

    fn disarm(&mut self, kind: u8) {
        self.local().view.armed.retain(|armed| *armed != kind);
        self.state.waits.retain(|(longer, shorter)| self.node != if kind == 0 { *longer } else { *shorter });
    }

    fn arm(&mut self, kind: u8) {
        self.disarm(kind);
        self.local().view.armed.push(kind);
        self.local().view.armed.sort_unstable();

        if kind == 0 && self.case.has(Flag::Outlasts) {
            // The first timers of different nodes fire in any order.
            let has_started = self.local().has_started;
            for (id, other) in self.state.nodes.iter().enumerate() {
                if other.view.armed.contains(&1) && (has_started || id == self.node) {
                    self.state.waits.insert((self.node, id));
                }
            }
        }
    }

    /// Handles the input and the node's messages to itself. An atomic disk then syncs.
    fn finish(&mut self) {
        let is_spared = self.case.has(Flag::Foretold) && self.local().foretold_crashes == 0;
        let is_atomic = !self.case.has(Flag::SlowDisk) || is_spared;

        while self.limit != Some(self.outputs) {
            let unsynced = self.local().view.unsynced.len();
            match self.inputs.pop_front() {
                Some(cause) => self.handle(cause),
                None if is_atomic && unsynced > 0 => self.sync(unsynced),
                None => break,
            }
        }
        self.local().has_started = true;
    }

    fn handle(&mut self, cause: Cause) {
        let phase = self.state.nodes[self.node].view.phase.as_mut().unwrap();
        let mut is_barred = false;
        for op in self.case.react(self.node, phase, cause) {
            let Node { view, held, .. } = self.local();
            let waiting = (view.unsynced.len(), op);
            match op {
                Op::Barrier => is_barred = !view.unsynced.is_empty(),
                Op::Send { .. } if is_barred && held.contains(&waiting) => {}
                Op::Send { .. } | Op::Publish(_) if is_barred => held.push(waiting),
                Op::Cancel(kind) if !view.armed.contains(&kind) => {}
                _ => self.output(op),
            }
        }
    }

    fn output(&mut self, op: Op) {
        if self.limit == Some(self.outputs) {
            return;
        }

        match op {
            Op::Send { to, message } if to == self.node => {
                return self.inputs.push_back(Cause::Message(message));
            }
            Op::Send { to, message } => self.state.send(self.case, Packet { from: self.node, to, message }),
            Op::Write(write) => self.local().view.unsynced.push(write),
            Op::Set(kind) => self.arm(kind),
            Op::Cancel(kind) => self.disarm(kind),
            Op::Publish(notice) => {
                self.state.notice = Some(notice);
                self.notices.push(notice);
            }
            Op::Barrier => unreachable!("a barrier is no output"),
        }
        self.outputs += 1;
        self.has_acted |= !matches!(op, Op::Set(_) | Op::Cancel(_));
    }

    fn sync(&mut self, writes: usize) {
        let Node { view, held, .. } = self.local();
        view.disk = view.unsynced.drain(..writes).fold(view.disk, written);

        for (awaited, op) in std::mem::take(held) {
            if awaited <= writes {
                self.output(op);
            } else {
                self.local().held.push((awaited - writes, op));
            }
        }
    }

    /// Crashes the node. Its disk keeps `keep` unsynced writes, or is lost.
    fn crash(&mut self, keep: Option<usize>) {
        self.disarm(0);
        self.disarm(1);
        self.inputs.clear();
        self.limit = None;
        self.state.left.crashes -= 1;
        self.state.disconnect(self.case, self.node);

        let Node { view, held, foretold_crashes, .. } = self.local();
        let disk = keep.map_or(0, |keep| view.unsynced.drain(..keep).fold(view.disk, written));
        *view = NodeView { disk, ..NodeView::default() };
        *foretold_crashes = foretold_crashes.saturating_sub(1);
        held.clear();

        if !self.case.has(Flag::RestartsLater) && !self.case.is_client(self.node) {
            self.start();
            self.finish();
        }
    }
}
