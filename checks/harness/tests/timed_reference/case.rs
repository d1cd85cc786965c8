//! Draws a small machine, its claims and a plan. All times are whole milliseconds.

use quorate::simulate::Random;
use std::ops::Range;

const MODES: usize = 3;
/// The number of different messages, of timers, and of requests.
const KINDS: usize = 2;
/// The messages that a node sends between two starts. This bounds the traffic.
const MAX_SENDS: usize = 20;

/// This node never crashes. Only it writes, because a crash keeps a random part of the unsynced writes.
pub(super) const WRITER: usize = 0;

pub(super) const CLAIM: &str = "claim";
pub(super) const DEADLINES: [&str; 2] = ["first", "second"];

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Case {
    pub(super) nodes: usize,
    pub(super) network: Network,
    pub(super) length: u64,
    pub(super) latency: u64,
    pub(super) sync: u64,
    pub(super) timers: [u64; KINDS],
    pub(super) polling: Option<u64>,
    pub(super) tick_period: Option<u64>,
    pub(super) plan: Vec<(Range<u64>, Planned)>,
    /// The claim is that this never holds.
    pub(super) forbidden: Condition,
    pub(super) deadlines: [Limit; 2],
    /// By mode, and then by stimulus.
    reactions: [[Reaction; 1 + 3 * KINDS]; MODES],
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Network {
    Default,
    Lossy,
    Fifo,
}

/// A sender and a receiver.
pub(super) type Link = (usize, usize);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Planned {
    Request(usize, usize),
    Crash(usize),
    Pause(usize),
    Drift(usize, u32),
    SlowDisk(u64),
    Stall(Link),
    Loss(Link),
    SlowLink(Link, u64),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Limit {
    pub(super) ms: u64,
    pub(super) nodes: Vec<usize>,
    pub(super) when: Condition,
    pub(super) goal: Condition,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Stimulus {
    Start,
    Message(usize),
    Timer(usize),
    Request(usize),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Reaction {
    mode: usize,
    lease: Option<u64>,
    /// Receivers and messages. In the table, a receiver is relative to the sender.
    pub(super) sends: Vec<(usize, usize)>,
    /// A timer, and whether it is armed or cancelled.
    pub(super) timer: Option<(usize, bool)>,
    pub(super) writes: bool,
}

/// What a crash erases.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Memory {
    mode: usize,
    lease_until: Option<u64>,
    sent: usize,
}

/// What a condition can read of one node.
pub(super) struct View {
    pub(super) memory: Option<Memory>,
    pub(super) clock: u64,
    pub(super) synced: u64,
    pub(super) ticks: Ticks,
}

/// What the ghost was told of one clock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
pub(super) struct Ticks {
    pub(super) count: u64,
    pub(super) latest: u64,
}

/// A conjunction. Each term has a node, relative to the judged one, a fact, and the fact's required value.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Condition(Vec<(usize, Fact, bool)>);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Fact {
    Down,
    Mode(usize),
    LeaseOverrun,
    OddSyncs,
    OddTicks,
    /// The ghost's time is in an odd period of this length.
    OddPeriod(u64),
}

impl Case {
    pub(super) fn draw(seed: u64) -> Case {
        let mut random = Random::new(seed);
        let nodes = 2 + random.below(2);
        // Coarse units make ties frequent.
        let unit = [1, 1, 2, 2, 5][random.below(5)];
        let mut draw = Draw { random, nodes, unit };

        Case {
            nodes,
            network: [Network::Default, Network::Lossy, Network::Fifo, Network::Fifo][draw.below(4)],
            length: draw.ms(20..60),
            latency: draw.ms(0..6),
            sync: draw.ms(1..6),
            timers: [draw.ms(1..6), draw.ms(1..15)],
            polling: draw.one_in(4).then(|| draw.ms(1..9)),
            tick_period: draw.one_in(4).then(|| draw.ms(1..9)),
            plan: draw.plan(),
            forbidden: draw.forbidden(),
            deadlines: [draw.limit(), draw.limit()],
            reactions: std::array::from_fn(|_| std::array::from_fn(|_| draw.reaction())),
        }
    }

    /// One step of the drawn machine.
    pub(super) fn react(&self, node: usize, memory: &mut Memory, stimulus: Stimulus, clock: u64) -> Reaction {
        let column = match stimulus {
            Stimulus::Start => 0,
            Stimulus::Message(kind) => 1 + kind,
            Stimulus::Timer(kind) => 1 + KINDS + kind,
            Stimulus::Request(kind) => 1 + 2 * KINDS + kind,
        };
        let mut reaction = self.reactions[(memory.mode + node) % MODES][column].clone();

        reaction.writes &= node == WRITER;
        reaction.sends.truncate(MAX_SENDS - memory.sent);
        for (receiver, _) in &mut reaction.sends {
            *receiver = (node + *receiver) % self.nodes;
        }

        memory.mode = reaction.mode;
        memory.lease_until = reaction.lease.map(|ms| clock + ms);
        memory.sent += reaction.sends.len();
        reaction
    }

    pub(super) fn holds(&self, condition: &Condition, node: usize, view: impl Fn(usize) -> View) -> bool {
        condition
            .0
            .iter()
            .all(|(offset, fact, value)| fact.holds(&view((node + offset) % self.nodes)) == *value)
    }
}

impl Fact {
    fn holds(self, view: &View) -> bool {
        match self {
            Fact::Down => view.memory.is_none(),
            Fact::Mode(mode) => view.memory.is_some_and(|memory| memory.mode == mode),
            Fact::LeaseOverrun => {
                view.memory.and_then(|memory| memory.lease_until).is_some_and(|until| view.clock >= until)
            }
            Fact::OddSyncs => view.synced % 2 == 1,
            Fact::OddTicks => view.ticks.count % 2 == 1,
            Fact::OddPeriod(ms) => view.ticks.latest / ms % 2 == 1,
        }
    }
}

struct Draw {
    random: Random,
    nodes: usize,
    /// Every drawn time is a multiple of this.
    unit: u64,
}

impl Draw {
    fn plan(&mut self) -> Vec<(Range<u64>, Planned)> {
        // Most faults concern one link and its receiver, so that they interact.
        let favourite = self.link();
        let mut incidents = Vec::new();
        for _ in 0..self.below(12) {
            let link = if self.one_in(3) { self.link() } else { favourite };
            incidents.push(match self.below(8) {
                0 => Planned::Crash(link.1.max(WRITER + 1)),
                1 => Planned::Pause(link.1),
                2 => Planned::Stall(link),
                3 => Planned::Loss(link),
                4 => Planned::SlowLink(link, self.ms(1..12)),
                _ => Planned::Request(self.below(self.nodes), self.below(KINDS)),
            });
        }

        if self.one_in(4) {
            incidents.push(Planned::SlowDisk(self.ms(1..12)));
        }
        // With even times and one drift by a factor of two, timers still fire at whole milliseconds.
        if self.unit == 2 && self.one_in(2) {
            incidents.push(Planned::Drift(self.below(self.nodes), [50, 200][self.below(2)]));
        }

        let schedule = |incident| {
            let start = self.ms(0..30);
            let lasting = if matches!(incident, Planned::Request(..)) { 0 } else { self.ms(1..15) };
            (start..start + lasting, incident)
        };
        incidents.into_iter().map(schedule).collect()
    }

    fn reaction(&mut self) -> Reaction {
        Reaction {
            mode: self.below(MODES),
            lease: self.one_in(3).then(|| self.ms(1..10)),
            sends: (0..self.below(3)).map(|_| (1 + self.below(self.nodes - 1), self.below(KINDS))).collect(),
            timer: self.one_in(2).then(|| (self.below(KINDS), !self.one_in(4))),
            writes: self.one_in(3),
        }
    }

    fn limit(&mut self) -> Limit {
        let first = self.below(self.nodes);
        Limit {
            ms: if self.one_in(3) { self.ms(0..10) } else { self.ms(10..60) },
            nodes: (0..=self.below(2)).map(|offset| (first + offset) % self.nodes).collect(),
            when: Condition((0..self.below(2)).map(|_| self.term()).collect()),
            goal: Condition(vec![self.term()]),
        }
    }

    /// The first term is false at the start, so that a violation takes some steps, or only time.
    fn forbidden(&mut self) -> Condition {
        let fact = [Fact::LeaseOverrun, Fact::LeaseOverrun, Fact::OddSyncs][self.below(3)];
        Condition(vec![(self.below(self.nodes), fact, true), self.term(), self.term()])
    }

    fn term(&mut self) -> (usize, Fact, bool) {
        let fact = match self.below(10) {
            0 => Fact::Down,
            1 => Fact::LeaseOverrun,
            2 => Fact::OddSyncs,
            3 => Fact::OddTicks,
            4 => Fact::OddPeriod(self.ms(1..12)),
            _ => Fact::Mode(self.below(MODES)),
        };
        (self.below(self.nodes), fact, self.one_in(2))
    }

    fn link(&mut self) -> Link {
        let sender = self.below(self.nodes);
        (sender, (sender + 1 + self.below(self.nodes - 1)) % self.nodes)
    }

    fn ms(&mut self, units: Range<usize>) -> u64 {
        self.unit * (units.start + self.below(units.len())) as u64
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn below(&mut self, count: usize) -> usize {
        self.random.below(count)
    }
}
