//! The reference simulator: `docs/check/scopes.md` and the contract of a machine, without caches or reductions.
//!
//! It uses no code of the harness or the driver. It lists every conceivable event, and tries each on a copy of the state.

use super::case::{
    Budgets, CLOSED, Case, Cause, Flag, MAX_TRUNCATED, Net, NodeView, Op, PHASES, Pace, TICKS, View,
    connection_of, on_connection, written,
};
use super::network::{Network, Packet};
use std::collections::{BTreeSet, VecDeque};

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
    Cut(u8),
    /// A node learns that the connection with this number is cut.
    Close(usize, u8),
    Tick(Option<usize>),
    CopyDisk(usize),
    Truncate {
        node: usize,
        writes: usize,
    },
    Revert {
        node: usize,
        copy: usize,
    },
    /// Counts one more message of a lost suffix.
    Pause,
}

impl Event {
    pub(super) fn is_draining(self) -> bool {
        matches!(self, Event::Deliver(_) | Event::Close(..) | Event::Sync(_))
    }

    /// The node that takes the event as an input.
    fn handler(self) -> Option<usize> {
        match self {
            Event::Deliver(packet) | Event::Duplicate(packet) => Some(packet.to),
            Event::Start(node)
            | Event::Timer(node, _)
            | Event::Request(node)
            | Event::Sync(node)
            | Event::Close(node, _) => Some(node),
            _ => None,
        }
    }
}

pub(super) struct Step {
    pub(super) event: Event,
    /// If a crash interrupts the event: the number of outputs before it, and of unsynced writes that survive.
    pub(super) crash: Option<(usize, usize)>,
    pub(super) is_fault: bool,
    /// Whether only the custom bound or a used-up budget of timers or ticks prevents the step.
    pub(super) is_withheld: bool,
    /// The timers that the step sets.
    pub(super) resets: Vec<Event>,
    pub(super) notices: Vec<u8>,
    pub(super) next: State,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Node {
    view: NodeView,
    has_started: bool,
    /// The effects behind a barrier, each with the number of unsynced writes that it waits for.
    held: Vec<(usize, Op)>,
    /// On the default disk: for each unsynced step that counts, how many of the unsynced writes were made by its end.
    counted: Vec<usize>,
    /// On the default disk: the messages that have changed the node since its last write or sync, if they can repeat.
    heard: BTreeSet<Packet>,
    /// The number of those, and of the others. It cannot reach the manual's limit here, but tells states apart.
    new_messages: usize,
    foretold_crashes: u8,
    ticks: u8,
    /// All synced writes, if a disk may forget.
    log: Vec<u8>,
    copies: Vec<Vec<u8>>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct State {
    nodes: Vec<Node>,
    notice: Option<u8>,
    left: Budgets,
    pub(super) network: Network,
    /// Timer 0 of the first node waits for timer 1 of the second.
    waits: BTreeSet<(usize, usize)>,
    pauses: usize,
}

impl State {
    /// The states in which no node has started.
    pub(super) fn unstarted(case: &Case) -> Vec<State> {
        let node = Node { view: NodeView { phase: Some(0), ..NodeView::default() }, ..Node::default() };
        let state = State {
            nodes: vec![node; case.nodes()],
            notice: None,
            left: case.budgets,
            network: Network::default(),
            waits: BTreeSet::new(),
            pauses: 0,
        };

        let mut states = vec![state];
        if case.has(Flag::Foretold) {
            for _ in 0..case.budgets.crashes {
                for state in std::mem::take(&mut states) {
                    for node in (0..case.nodes()).filter(|node| case.may_fail(*node)) {
                        let mut doomed = state.clone();
                        doomed.nodes[node].foretold_crashes += 1;
                        states.push(doomed);
                    }
                }
            }
        }
        states
    }

    /// This state after all nodes have started, in the order of their ids.
    pub(super) fn prepared(self, case: &Case) -> State {
        (0..case.nodes())
            .fold(self, |state, node| state.attempt(case, Event::Start(node), None).remove(0).state)
    }

    /// This state, and those after first starts that only set timers, which count as no step.
    pub(super) fn and_silent_starts(self, case: &Case) -> Vec<State> {
        let mut states = Vec::new();
        for node in (0..case.nodes()).filter(|node| !self.nodes[*node].has_started) {
            let start = self.attempt(case, Event::Start(node), None).remove(0);
            if !start.has_acted {
                states.extend(start.state.and_silent_starts(case));
            }
        }
        states.push(self);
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
            let outcomes = self.attempt(case, event, None);
            if case.has(Flag::BetweenOutputs)
                && event.handler().is_some_and(|node| self.may_crash(case, node))
            {
                let is_first_start = self.is_starting() && matches!(event, Event::Start(_));
                let interruptible = outcomes.iter().filter(|whole| whole.has_acted || !is_first_start);
                for outputs in 1..=interruptible.map(|whole| whole.outputs).max().unwrap_or(0) {
                    steps.extend(self.interruptions(case, event, outputs));
                }
            }
            steps.extend(outcomes.into_iter().map(|whole| whole.into_step(event, None)));
        }

        if case.has(Flag::Bound) && !self.is_starting() {
            for step in &mut steps {
                step.is_withheld |= step.next.nodes[0].view.phase == Some(PHASES - 1);
            }
        }
        steps
    }

    /// The steps in which a crash follows this many outputs of `event`.
    fn interruptions(&self, case: &Case, event: Event, outputs: usize) -> Vec<Step> {
        let mut steps = Vec::new();
        for part in self.attempt(case, event, Some(outputs)).iter().filter(|part| part.outputs == outputs) {
            for keep in 0..=part.state.nodes[part.node].view.unsynced.len() {
                let crashed = Execution::outcomes(&|| part.clone(), &|run| run.crash(part.node, Some(keep)));
                steps.extend(crashed.into_iter().map(|run| run.into_step(event, Some((outputs, keep)))));
            }
        }
        steps
    }

    fn may_crash(&self, case: &Case, node: usize) -> bool {
        let is_doomed = !case.has(Flag::Foretold) || self.nodes[node].foretold_crashes > 0;
        case.may_fail(node) && self.left.crashes > 0 && is_doomed
    }

    fn is_up(&self, node: usize) -> bool {
        self.nodes[node].view.phase.is_some()
    }

    /// Whether no message can arrive and no disk can sync.
    pub(super) fn is_idle(&self, case: &Case) -> bool {
        !self.events(case).into_iter().any(|event| {
            event.is_draining()
                && self.attempt(case, event, None).iter().any(|run| run.outputs > 0 || run.state != *self)
        })
    }

    fn is_waiting(&self, node: usize, kind: u8) -> bool {
        kind == 0 && self.waits.iter().any(|(longer, _)| *longer == node)
    }

    /// The timers that would fire if the world were idle.
    pub(super) fn idle_timers(&self, case: &Case) -> Vec<Event> {
        let mut events = self.events(case);
        events.retain(|event| {
            let Event::Timer(node, kind) = *event else { return false };
            matches!(pace(case, node, kind), (Pace::Idle, _)) && !self.is_waiting(node, kind)
        });
        events
    }

    fn events(&self, case: &Case) -> Vec<Event> {
        let ids = 0..self.nodes.len();
        if self.is_starting() {
            let event = |id: usize| match &self.nodes[id] {
                Node { has_started: false, .. } => Some(Event::Start(id)),
                Node { view, .. } => (!view.unsynced.is_empty()).then_some(Event::Sync(id)),
            };
            return ids.filter_map(event).collect();
        }

        if self.pauses > 0 {
            return vec![Event::Pause];
        }

        let mut events = self.network_events(case);
        if case.has(Flag::Drift) {
            let is_slowest = |id: &usize| self.nodes.iter().all(|other| other.ticks >= self.nodes[*id].ticks);
            events.extend(ids.clone().filter(is_slowest).map(Some).map(Event::Tick));
        } else if case.has(Flag::Clock) {
            events.push(Event::Tick(None));
        }

        for node in ids {
            if case.may_fail(node) {
                events.extend(self.disk_events(case, node));
            }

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
            let may_keep_disk = !case.has(Flag::AlwaysLosesDisk) || case.has(Flag::BetweenOutputs);
            if self.may_crash(case, node) && may_keep_disk {
                events.extend((0..=view.unsynced.len()).map(|keep| Event::Crash { node, keep }));
            }
            if self.may_crash(case, node) && case.has(Flag::LosesDisk) {
                events.push(Event::Wipe(node));
            }
        }
        events
    }

    fn disk_events(&self, case: &Case, node: usize) -> Vec<Event> {
        let Node { log, copies, view, .. } = &self.nodes[node];
        let mut events = Vec::new();
        if self.nodes.iter().map(|node| node.copies.len()).sum::<usize>() < case.budgets.reverts.into() {
            events.push(Event::CopyDisk(node));
        }
        if self.is_up(node) {
            let differing = (0..copies.len()).filter(|copy| contents(&copies[*copy]) != view.disk);
            events.extend(differing.map(|copy| Event::Revert { node, copy }));
            events.extend(
                (1..=log.len().min(MAX_TRUNCATED.into())).map(|writes| Event::Truncate { node, writes }),
            );
        }
        events
    }

    fn network_events(&self, case: &Case) -> Vec<Event> {
        let mut events = Vec::new();
        for packet in self.network.heads(case.net) {
            events.push(Event::Deliver(packet));
            if self.left.duplicates > 0 {
                events.push(Event::Duplicate(packet));
            }
            if case.net != Net::Monotone {
                events.push(Event::Drop(packet));
            }
        }

        for (&number, connection) in &self.network.connections {
            for (to, unread) in connection.unread.iter().enumerate() {
                let Some(unread) = unread else { continue };
                // On a cut connection, a node learns of a close only through `Event::Close`.
                if let Some(&message) = unread.front()
                    && !(connection.is_cut && message == on_connection(CLOSED, number))
                {
                    events.push(Event::Deliver(Packet { from: 1 - to, to, message }));
                }
                events.push(if connection.is_cut { Event::Close(to, number) } else { Event::Cut(number) });
            }
        }

        let nodes = self.nodes.len();
        if self.network.partition == 0 && self.left.partitions > 0 {
            events.extend((2..1 << nodes).step_by(2).map(Event::Partition));
        }
        if self.left.links > 0 {
            for from in 0..nodes {
                events.extend((0..nodes).filter(|to| *to != from).map(|to| Event::LinkDown(from, to)));
            }
        }
        if self.network.partition != 0 || (case.net != Net::Monotone && !self.network.failed_links.is_empty())
        {
            events.push(Event::Heal);
        }
        events
    }

    /// Performs `event`, or only its first `limit` outputs, in every possible way.
    fn attempt<'c>(&self, case: &'c Case, event: Event, limit: Option<usize>) -> Vec<Execution<'c>> {
        let fresh = || Execution {
            case,
            state: self.clone(),
            node: event.handler().unwrap_or(0),
            limit,
            outputs: 0,
            has_acted: false,
            is_withheld: false,
            notices: Vec::new(),
            resets: Vec::new(),
            inputs: VecDeque::new(),
            answers: Vec::new(),
            asked: 0,
        };
        Execution::outcomes(&fresh, &|execution| {
            execution.begin(event)?;
            execution.finish();
            if let Some(node) = event.handler() {
                execution.bound_backlog(event, &self.nodes[node]);
            }
            Some(())
        })
    }
}

fn contents(log: &[u8]) -> u8 {
    log.iter().copied().fold(0, written)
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
    /// Whether there was a choice, or an output other than a timer.
    has_acted: bool,
    is_withheld: bool,
    resets: Vec<Event>,
    notices: Vec<u8>,
    inputs: VecDeque<Cause>,
    answers: Vec<u8>,
    asked: usize,
}

impl Execution<'_> {
    /// The results of `act` for all answers to the choices that it makes.
    fn outcomes(fresh: &dyn Fn() -> Self, act: &dyn Fn(&mut Self) -> Option<()>) -> Vec<Self> {
        let mut outcomes = Vec::new();
        let mut pending = vec![Vec::new()];
        while let Some(answers) = pending.pop() {
            let mut execution = Execution { answers, asked: 0, ..fresh() };
            let is_enabled = act(&mut execution).is_some();
            if execution.asked > execution.answers.len() {
                pending.extend([1, 0].map(|answer| [&execution.answers[..], &[answer]].concat()));
            } else if is_enabled {
                outcomes.push(execution);
            }
        }
        outcomes
    }

    fn choose(&mut self) -> u8 {
        self.has_acted = true;
        self.asked += 1;
        self.answers.get(self.asked - 1).copied().unwrap_or(0)
    }

    fn local(&mut self) -> &mut Node {
        &mut self.state.nodes[self.node]
    }

    fn into_step(self, event: Event, crash: Option<(usize, usize)>) -> Step {
        let is_fault = match event {
            Event::Timer(node, kind) => matches!(pace(self.case, node, kind), (Pace::Optional, _)),
            Event::Start(_) | Event::Deliver(_) | Event::Request(_) | Event::Sync(_) => false,
            Event::Heal | Event::Close(..) | Event::Tick(_) | Event::Pause => false,
            _ => true,
        };
        Step {
            event,
            crash,
            is_fault: is_fault || crash.is_some(),
            is_withheld: self.is_withheld,
            resets: self.resets,
            notices: self.notices,
            next: self.state,
        }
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
            Event::Drop(packet) => self.lose(packet)?,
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
            Event::Crash { node, keep } => self.crash(node, Some(keep))?,
            Event::Wipe(node) => self.crash(node, None)?,
            Event::Partition(side) => {
                spend(&mut state.left.partitions)?;
                state.network.partition = side;
            }
            Event::LinkDown(from, to) => {
                spend(&mut state.left.links)?;
                state.network.failed_links.insert((from, to));
            }
            Event::Heal => {
                state.network.partition = 0;
                state.network.failed_links.clear();
            }
            Event::Cut(number) => {
                spend(&mut state.left.cuts)?;
                state.network.connections.get_mut(&number)?.is_cut = true;
            }
            Event::Close(node, number) => {
                state.network.connections.get_mut(&number)?.unread[node] = None;
                self.inputs
                    .push_back(Cause::Message { from: 1 - node, message: on_connection(CLOSED, number) });
            }
            Event::Tick(target) => self.tick(target),
            Event::CopyDisk(node) => {
                let Node { copies, log, .. } = &mut state.nodes[node];
                copies.push(log.clone());
            }
            Event::Truncate { node, writes } => {
                spend(&mut state.left.truncations)?;
                self.roll_back(node, &|Node { log, .. }| log[..log.len() - writes].to_vec());
            }
            Event::Revert { node, copy } => {
                spend(&mut state.left.reverts)?;
                self.roll_back(node, &|node| node.copies[copy].clone());
            }
            Event::Pause => state.pauses -= 1,
        }
        Some(())
    }

    fn start(&mut self) {
        if self.case.has(Flag::ClockResets) {
            self.local().view.now = 0;
        }
        self.local().view.phase = Some(self.local().view.disk);
        self.inputs.push_back(Cause::Start);
    }

    fn tick(&mut self, target: Option<usize>) {
        for (id, node) in self.state.nodes.iter_mut().enumerate() {
            if target.is_none_or(|target| target == id) {
                node.ticks += 1;
                node.view.now += 1;
                self.is_withheld |= node.ticks > TICKS;
            }
        }
    }

    /// Loses a message, for any cause in the manual's table.
    fn lose(&mut self, packet: Packet) -> Option<()> {
        if self.case.may_lose_suffix() && self.choose() == 1 {
            let lost = self.state.network.lose_suffix(packet)?;
            self.state.pauses = if self.case.has(Flag::QuickLosses) { 0 } else { lost - 1 };
            return Some(());
        }

        let State { network, left, .. } = &mut self.state;
        if !network.is_blocked(packet) && !network.broken_links.contains(&packet.link()) {
            spend(&mut left.drops)?;
            if self.case.net == Net::Fifo {
                network.broken_links.insert(packet.link());
            }
        }
        network.remove(packet);
        Some(())
    }

    fn receive(&mut self, packet: Packet, stays: bool) -> Option<()> {
        let state = &mut self.state;
        if state.network.is_blocked(packet) {
            return None;
        }

        let is_datagram = connection_of(packet.message).is_none();
        if !stays || !is_datagram {
            state.network.remove(packet);
        }
        if state.is_up(packet.to) {
            state.network.broken_links.remove(&packet.link());
            self.inputs.push_back(Cause::Message { from: packet.from, message: packet.message });
        }
        Some(())
    }

    fn fire(&mut self, kind: u8) -> Option<()> {
        if self.state.is_waiting(self.node, kind) {
            return None;
        }
        match pace(self.case, self.node, kind) {
            (Pace::Budget, index) if self.case.budgets.timers[index] > 0 => {
                self.is_withheld = spend(&mut self.state.left.timers[index]).is_none();
            }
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
        self.resets.push(Event::Timer(self.node, kind));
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
        let is_preparing = self.case.has(Flag::AfterStart) && !self.local().has_started;
        let is_slow = self.case.has(Flag::SlowDisk) || self.case.has_bounded_disk();
        let is_spared = self.case.has(Flag::Foretold) && self.local().foretold_crashes == 0;
        let is_atomic = !is_slow || is_spared || is_preparing;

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

    /// Ends a step that began in `before`. On the default disk, at most three unsynced steps write or repeat an input.
    fn bound_backlog(&mut self, event: Event, before: &Node) {
        if !self.case.has_bounded_disk() || self.local().view.unsynced.is_empty() {
            return;
        }

        let memory = |node: &Node| {
            (node.view.phase, node.held.iter().filter(|(_, op)| matches!(op, Op::Publish(_))).count())
        };
        let is_unchanged = memory(self.local()) == memory(before);

        let Node { view, counted, heard, new_messages, .. } = self.local();
        if counted.last() != Some(&view.unsynced.len()) {
            heard.clear();
            *new_messages = 0;
        } else if is_unchanged || !self.is_repeated(event) {
            return;
        }

        while self.local().counted.len() == 3 && self.limit != Some(self.outputs) {
            let oldest = self.local().counted[0];
            self.sync(oldest);
            self.finish();
        }
        let Node { view, counted, .. } = self.local();
        if !view.unsynced.is_empty() {
            counted.push(view.unsynced.len());
        }
    }

    /// Whether the input of `event` counts as repeated. Remembers it otherwise.
    fn is_repeated(&mut self, event: Event) -> bool {
        let packet = match event {
            Event::Timer(node, kind) => return pace(self.case, node, kind).0 == Pace::Retry,
            Event::Deliver(packet) | Event::Duplicate(packet) => packet,
            Event::Close(to, number) => Packet { from: 1 - to, to, message: on_connection(CLOSED, number) },
            _ => return false,
        };

        let stays = self.case.net == Net::Monotone && connection_of(packet.message).is_none();
        let can_repeat = stays || self.case.paces.contains(&Pace::Retry);
        let is_repeated = can_repeat && !self.local().heard.insert(packet);
        self.local().new_messages += usize::from(!is_repeated);
        is_repeated
    }

    fn handle(&mut self, cause: Cause) {
        let NodeView { mut phase, now, .. } = self.local().view;
        let ops = self.case.react(self.node, phase.as_mut().unwrap(), cause, now, &mut || self.choose());
        self.local().view.phase = phase;

        let mut is_barred = false;
        for op in ops {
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
                return self.inputs.push_back(Cause::Message { from: to, message });
            }
            Op::Send { to, message } => {
                let is_up = self.state.is_up(to);
                self.state.network.send(self.case.net, Packet { from: self.node, to, message }, is_up);
            }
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

    fn store(&mut self, writes: usize) {
        let Node { view, log, .. } = &mut self.state.nodes[self.node];
        if self.state.left.truncations + self.state.left.reverts > 0 {
            log.extend(&view.unsynced[..writes]);
        }
        view.disk = view.unsynced.drain(..writes).fold(view.disk, written);

        let Node { counted, heard, new_messages, .. } = self.local();
        *counted = counted.iter().filter(|end| **end > writes).map(|end| end - writes).collect();
        heard.clear();
        *new_messages = 0;
    }

    fn sync(&mut self, writes: usize) {
        self.store(writes);
        for (awaited, op) in std::mem::take(&mut self.local().held) {
            if awaited <= writes {
                self.output(op);
            } else {
                self.local().held.push((awaited - writes, op));
            }
        }
    }

    /// Crashes the node. Its disk keeps `keep` unsynced writes, or is lost.
    fn crash(&mut self, node: usize, keep: Option<usize>) -> Option<()> {
        self.node = node;
        spend(&mut self.state.left.crashes)?;
        spend(&mut self.local().foretold_crashes);

        if let Some(keep) = keep {
            self.store(keep);
            self.go_down();
        } else {
            self.roll_back(node, &|_| Vec::new());
        }
        Some(())
    }

    /// Crashes the node, and leaves it the `earlier` log.
    fn roll_back(&mut self, node: usize, earlier: &dyn Fn(&Node) -> Vec<u8>) {
        self.node = node;
        let node = self.local();
        node.log = earlier(node);
        node.view.disk = contents(&node.log);
        self.go_down();
    }

    fn go_down(&mut self) {
        self.disarm(0);
        self.disarm(1);
        self.inputs.clear();
        self.limit = None;
        self.state.network.crash(self.case.net, self.node, self.case.nodes());

        let Node { view, held, counted, heard, new_messages, .. } = self.local();
        view.phase = None;
        view.unsynced.clear();
        held.clear();
        counted.clear();
        heard.clear();
        *new_messages = 0;

        if !self.case.has(Flag::RestartsLater) && !self.case.is_client(self.node) {
            self.start();
            self.finish();
            self.bound_backlog(Event::Start(self.node), &Node::default());
        }
    }
}
