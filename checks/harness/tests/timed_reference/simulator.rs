//! "Rules of a timed run" in the module `world::timed`, applied one millisecond at a time.
//!
//! This file shares no code with the harness. Change it only to follow a rule of the manual.

use super::Outcome;
use super::case::{CLAIM, Case, DEADLINES, Link, Memory, Network, Planned, Stimulus, Ticks, View, WRITER};
use std::collections::{BTreeMap, BTreeSet};

const DEFAULT_POLL_MS: u64 = 10;

/// The error names the violated claim or deadline.
type Judged = Result<(), &'static str>;

#[derive(Clone, Copy)]
enum Event {
    Start(usize),
    /// The start or the end of the incident at this index of the plan.
    Begin(usize),
    End(usize),
    Request {
        node: usize,
        kind: usize,
    },
    Timer {
        node: usize,
        kind: usize,
        due_us: u64,
    },
    Sync {
        due: u64,
    },
    Message(Message),
}

#[derive(Clone, Copy)]
struct Message {
    link: Link,
    kind: usize,
    /// `None` once it waits at its receiver.
    due: Option<u64>,
    /// The crashes of the receiver that had started at the sending.
    crashes: u64,
}

#[derive(Clone, Default)]
struct Node {
    memory: Option<Memory>,
    clock_us: u64,
    written: u64,
    synced: u64,
    crashes: u64,
    ticks: Ticks,
}

struct Simulator<'c> {
    case: &'c Case,
    now: u64,
    last_tick: u64,
    nodes: Vec<Node>,
    /// In the order of their scheduling.
    events: Vec<Event>,
    /// The indexes of the incidents that have started and not ended.
    active: BTreeSet<usize>,
    /// The start of each open wait, by deadline and node.
    waits: BTreeMap<(usize, usize), u64>,
    outcome: Outcome,
}

pub(super) fn run(case: &Case) -> Outcome {
    let incidents = (0..case.plan.len()).flat_map(|index| [Event::Begin(index), Event::End(index)]);
    let mut simulator = Simulator {
        case,
        now: 0,
        last_tick: 0,
        nodes: vec![Node::default(); case.nodes],
        events: (0..case.nodes).map(Event::Start).chain(incidents).collect(),
        active: BTreeSet::new(),
        waits: BTreeMap::new(),
        outcome: Outcome::default(),
    };

    while simulator.now <= case.length {
        if let Err(claim) = simulator.run_instant() {
            return Outcome { violation: Some((claim, simulator.now)), ..simulator.outcome };
        }
        simulator.advance_clocks();
    }

    for (deadline, _) in simulator.waits.into_keys() {
        simulator.outcome.waits[deadline].open += 1;
    }
    simulator.outcome
}

impl Simulator<'_> {
    fn advance_clocks(&mut self) {
        self.now += 1;
        for node in 0..self.case.nodes {
            let percent = self.incidents().find_map(|(incident, _)| match incident {
                Planned::Drift(drifting, percent) if drifting == node => Some(percent),
                _ => None,
            });
            self.nodes[node].clock_us += 10 * u64::from(percent.unwrap_or(100));
        }
    }

    fn run_instant(&mut self) -> Judged {
        let Case { polling, length, deadlines, .. } = self.case;
        let is_poll = self.now.is_multiple_of(polling.unwrap_or(DEFAULT_POLL_MS)) || self.now == *length;
        let is_expiry = polling.is_none()
            && self.waits.iter().any(|((deadline, _), start)| start + deadlines[*deadline].ms == self.now);
        if is_poll || is_expiry {
            self.tick()?;
        }

        while let Some(index) = (0..self.events.len()).find(|index| self.is_ready(*index)) {
            if !self.holds_back(index) {
                self.tick()?;
                self.perform(index);
                self.evaluate()?;
            }
        }

        if is_poll || is_expiry { self.evaluate_deadlines(true) } else { Ok(()) }
    }

    /// The active incidents, with their ends.
    fn incidents(&self) -> impl Iterator<Item = (Planned, u64)> {
        self.active.iter().map(|index| (self.case.plan[*index].1, self.case.plan[*index].0.end))
    }

    fn end_of(&self, wanted: Planned) -> Option<u64> {
        self.incidents().filter(|(incident, _)| *incident == wanted).map(|(_, end)| end).max()
    }

    fn is_active(&self, incident: Planned) -> bool {
        self.end_of(incident).is_some()
    }

    fn is_up(&self, node: usize) -> bool {
        self.nodes[node].memory.is_some()
    }

    fn is_running(&self, node: usize) -> bool {
        self.is_up(node) && !self.is_active(Planned::Pause(node))
    }

    fn is_ready(&self, index: usize) -> bool {
        match self.events[index] {
            Event::Start(_) => true,
            Event::Begin(incident) => self.case.plan[incident].0.start == self.now,
            Event::End(incident) => self.case.plan[incident].0.end == self.now,
            Event::Request { node, .. } => self.is_running(node),
            Event::Timer { node, due_us, .. } => due_us <= self.nodes[node].clock_us && self.is_running(node),
            Event::Sync { due } => due <= self.now && self.is_running(WRITER),
            Event::Message(Message { due: None, link: (_, to), .. }) => {
                self.is_running(to) || !self.is_up(to)
            }
            Event::Message(Message { due: Some(due), link, crashes, .. }) => {
                let precedes = |event: &Event| match event {
                    Event::Message(other) => {
                        other.link == link && other.crashes == crashes && other.due.is_some()
                    }
                    _ => false,
                };
                due <= self.now
                    && !(self.case.network == Network::Fifo && self.events[..index].iter().any(precedes))
            }
        }
    }

    /// Lets a due message wait for the end of a stall, or at its receiver. Neither is a step.
    fn holds_back(&mut self, index: usize) -> bool {
        let Event::Message(message @ Message { due: Some(_), link, .. }) = self.events[index] else {
            return false;
        };
        if self.is_active(Planned::Loss(link)) {
            return false;
        }

        self.events[index] = Event::Message(Message { due: self.end_of(Planned::Stall(link)), ..message });
        true
    }

    fn perform(&mut self, index: usize) {
        match self.events.remove(index) {
            Event::Start(node) => self.step(node, Stimulus::Start),
            Event::Begin(incident) => self.begin(incident),
            Event::End(incident) => self.end(incident),
            Event::Request { node, kind } => self.step(node, Stimulus::Request(kind)),
            Event::Timer { node, kind, .. } => self.step(node, Stimulus::Timer(kind)),
            Event::Sync { .. } => {
                self.nodes[WRITER].synced = self.nodes[WRITER].written;
                self.schedule_sync();
            }
            Event::Message(Message { link: (_, to), kind, due, crashes, .. }) => {
                let has_arrived = due.is_none();
                let is_cut = self.case.network == Network::Fifo && crashes != self.nodes[to].crashes;
                if has_arrived && self.is_up(to) && !is_cut {
                    self.step(to, Stimulus::Message(kind));
                }
            }
        }
    }

    fn begin(&mut self, incident: usize) {
        self.active.insert(incident);
        match self.case.plan[incident].1 {
            Planned::Request(node, kind) => self.events.push(Event::Request { node, kind }),
            Planned::Drift(node, _) => self.reschedule_timers(node),
            Planned::Crash(node) => {
                self.nodes[node].memory = None;
                self.nodes[node].crashes += 1;
                self.take_timers(node, None);
            }
            _ => {}
        }
    }

    fn end(&mut self, incident: usize) {
        self.active.remove(&incident);
        match self.case.plan[incident].1 {
            Planned::Drift(node, _) => self.reschedule_timers(node),
            crash @ Planned::Crash(node) if !self.is_active(crash) => self.step(node, Stimulus::Start),
            _ => {}
        }
    }

    fn take_timers(&mut self, owner: usize, only: Option<usize>) -> Vec<Event> {
        let is_taken = |event: &mut Event| match *event {
            Event::Timer { node, kind, .. } => node == owner && only.is_none_or(|only| only == kind),
            _ => false,
        };
        self.events.extract_if(.., is_taken).collect()
    }

    fn reschedule_timers(&mut self, node: usize) {
        for kind in 0..self.case.timers.len() {
            let timer = self.take_timers(node, Some(kind));
            self.events.extend(timer);
        }
    }

    fn step(&mut self, node: usize, stimulus: Stimulus) {
        let clock_us = self.nodes[node].clock_us;
        let memory = self.nodes[node].memory.get_or_insert_default();
        let reaction = self.case.react(node, memory, stimulus, clock_us / 1_000);

        for (to, kind) in reaction.sends {
            self.send((node, to), kind);
        }
        if let Some((kind, is_armed)) = reaction.timer {
            self.take_timers(node, Some(kind));
            if is_armed {
                self.events.push(Event::Timer {
                    node,
                    kind,
                    due_us: clock_us + 1_000 * self.case.timers[kind],
                });
            }
        }
        self.nodes[node].written += u64::from(reaction.writes);
        self.schedule_sync();
    }

    fn send(&mut self, link: Link, kind: usize) {
        if self.is_active(Planned::Loss(link)) {
            return;
        }

        let mut due = self.end_of(Planned::Stall(link)).unwrap_or(self.now) + self.case.latency;
        for (incident, _) in self.incidents() {
            if let Planned::SlowLink(slow, delay) = incident
                && slow == link
            {
                due += delay;
            }
        }

        self.events.push(Event::Message(Message {
            link,
            kind,
            due: Some(due),
            crashes: self.nodes[link.1].crashes,
        }));
    }

    fn schedule_sync(&mut self) {
        let writes = self.nodes[WRITER].written - self.nodes[WRITER].synced;
        if writes == 0 || self.events.iter().any(|event| matches!(event, Event::Sync { .. })) {
            return;
        }

        let delayed = self.incidents().find_map(|(incident, end)| match incident {
            Planned::SlowDisk(delay) => Some(end.min(self.now + delay)),
            _ => None,
        });
        self.events.push(Event::Sync { due: delayed.unwrap_or(self.now) + self.case.sync });
    }

    /// Has no effect if time has already jumped to this instant.
    fn tick(&mut self) -> Judged {
        if self.last_tick == self.now {
            return Ok(());
        }
        self.last_tick = self.now;

        for node in &mut self.nodes {
            let clock = node.clock_us / 1_000;
            node.ticks = match self.case.tick_period {
                Some(period) => Ticks { count: clock / period, latest: clock - clock % period },
                None => Ticks { count: node.ticks.count + 1, latest: clock },
            };
        }
        self.evaluate()
    }

    fn view(&self, node: usize) -> View {
        let Node { memory, clock_us, synced, ticks, .. } = self.nodes[node];
        View { memory, clock: clock_us / 1_000, synced, ticks }
    }

    fn evaluate(&mut self) -> Judged {
        if matches!(self.events.first(), Some(Event::Start(_))) {
            return Ok(());
        }
        if self.case.holds(&self.case.forbidden, 0, |node| self.view(node)) {
            return Err(CLAIM);
        }
        if self.case.polling.is_none() { self.evaluate_deadlines(false) } else { Ok(()) }
    }

    fn evaluate_deadlines(&mut self, is_instant_over: bool) -> Judged {
        let case = self.case;
        for (deadline, limit) in case.deadlines.iter().enumerate() {
            for &node in &limit.nodes {
                let holds = |condition| case.holds(condition, node, |node| self.view(node));
                let is_waiting = holds(&limit.when) && !holds(&limit.goal);

                let tally = &mut self.outcome.waits[deadline];
                let start = self.waits.remove(&(deadline, node));
                let length = start.map_or(0, |start| self.now - start);
                if is_waiting || case.polling.is_none() {
                    tally.longest = tally.longest.max(length);
                }

                if is_waiting {
                    tally.started += u64::from(start.is_none());
                    self.waits.insert((deadline, node), self.now - length);
                    if limit.ms == 0 || (is_instant_over && length >= limit.ms) {
                        return Err(DEADLINES[deadline]);
                    }
                }
            }
        }
        Ok(())
    }
}
