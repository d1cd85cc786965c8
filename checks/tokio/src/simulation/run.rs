//! A run as data: the deviations that define it, and what it did.

use quorate::logs::Line;
use quorate::spec::{Actor, Diagram};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// Virtual time, at the resolution of tokio's timers.
pub(super) type Millis = u64;

/// The index of a server or a client.
pub(super) type HostId = usize;

pub(super) fn seconds(time: Millis) -> String {
    format!("{} s", time as f64 / 1000.0)
}

pub(super) fn plural(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// The deviations that have a budget of their own.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fault {
    Reset,
    Loss,
    Duplicate,
    Partition,
    Kill,
    PowerCut,
}

impl Fault {
    pub(super) const ALL: [Fault; 6] =
        [Fault::Reset, Fault::Loss, Fault::Duplicate, Fault::Partition, Fault::Kill, Fault::PowerCut];

    pub(super) fn plural(self) -> &'static str {
        match self {
            Fault::Reset => "resets",
            Fault::Loss => "lost datagrams",
            Fault::Duplicate => "duplicated datagrams",
            Fault::Partition => "partitions",
            Fault::Kill => "kills",
            Fault::PowerCut => "power cuts",
        }
    }

    /// The name of the fault in a trace.
    pub(super) fn word(self) -> &'static str {
        match self {
            Fault::Reset => "cut",
            Fault::Loss => "loss",
            Fault::Duplicate => "duplicate",
            Fault::Partition => "partition",
            Fault::Kill | Fault::PowerCut => "crash",
        }
    }
}

/// How long a delayed event waits.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Wait {
    /// Until nothing else can happen at this instant.
    Quiet,
    /// Until any timer has fired.
    Timer,
    For(Millis),
}

/// The links that a partition cuts.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Cut {
    Link(HostId, HostId),
    FromAll(HostId),
    /// Clients still reach the host.
    FromServers(HostId),
}

/// Which unsynced changes of directories survive a power cut.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Names {
    Kept,
    Lost,
    OnlyDeletions,
}

/// Which unsynced bytes of each file survive a power cut.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Bytes {
    Kept,
    Lost,
    FirstHalf,
    SecondHalf,
    AllButLast,
    OnlyLength,
    /// Lost in the changed file with this index, and kept in the others.
    LostIn(usize),
}

/// A departure from the default run. Those without a host apply to the event or the poll that is next.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Deviation {
    /// The enabled event with this index goes first.
    First(usize),
    Delay(Wait),
    /// The host's tasks wait while its packets pile up.
    Stall(HostId),
    /// Only this many bytes arrive at first.
    Split(usize),
    Reset,
    Lose,
    Duplicate,
    Partition(Cut, Millis),
    Kill(HostId),
    PowerCut(HostId, Names, Bytes),
    #[cfg(tokio_unstable)]
    Preempt {
        after: usize,
        across_events: bool,
    },
    /// tokio's generator skips this many draws, so that a `select!` starts at another branch.
    #[cfg(tokio_unstable)]
    SkipDraws(usize),
}

impl Deviation {
    pub(super) fn fault(self) -> Option<Fault> {
        match self {
            Deviation::Reset => Some(Fault::Reset),
            Deviation::Lose => Some(Fault::Loss),
            Deviation::Duplicate => Some(Fault::Duplicate),
            Deviation::Partition(..) => Some(Fault::Partition),
            Deviation::Kill(_) => Some(Fault::Kill),
            Deviation::PowerCut(..) => Some(Fault::PowerCut),
            _ => None,
        }
    }
}

/// A place where a run can deviate. Point 0 is the step's event; later points are its polls and file operations.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(super) struct Position {
    pub(super) step: u64,
    pub(super) point: u64,
}

/// One entry of a plan, which is the list that defines a run.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Choice {
    pub(super) at: Position,
    pub(super) deviation: Deviation,
    /// A digest of the run up to here, by which a replay checks itself.
    pub(super) digest: u64,
}

/// A choice that could extend the plan of a run.
#[derive(Clone)]
pub(super) struct Offer {
    pub(super) choice: Choice,
    pub(super) host: Option<HostId>,
    /// Empty without [`Detail::Labels`].
    pub(super) label: String,
}

/// How much a run records. Most runs of a search need only their verdict.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    Verdict,
    Offers,
    Labels { last_step: u64 },
}

/// The state that a trace shows.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct View {
    pub(super) time_ms: Millis,
    pub(super) hosts: BTreeMap<String, &'static str>,
}

pub(super) struct Step {
    /// As in [`Position::step`]. A step in which nothing happens has a number too, but is not recorded.
    pub(super) number: u64,
    pub(super) diagram: Diagram,
    pub(super) after: View,
    pub(super) logs: Vec<Line>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Failure {
    Panic(String),
    /// A client never finishes.
    Unfinished(String),
    /// The program cannot be simulated, so the run says nothing about it.
    Unsupported(String),
}

impl Failure {
    pub(super) fn nondeterminism() -> Failure {
        let mut text = "the program is not deterministic: a replay differs from the first run. Create all \
                        state inside the closure of `Simulation::new`, and keep statics, task ids, memory \
                        addresses and the path of `folder` out of packets and decisions"
            .to_owned();
        if !cfg!(tokio_unstable) {
            text.push_str(". `watch`, and `select!` without `biased;`, need `--cfg tokio_unstable`");
        }
        Failure::Unsupported(text)
    }

    pub(super) fn text(&self) -> &str {
        let (Failure::Panic(text) | Failure::Unfinished(text) | Failure::Unsupported(text)) = self;
        text
    }
}

#[derive(Default)]
pub(super) struct Run {
    pub(super) failure: Option<Failure>,
    /// The choices after the last one of the plan, in order.
    pub(super) offers: Vec<Offer>,
    pub(super) reached: BTreeSet<String>,
    pub(super) length: u64,
    pub(super) digest: u64,
    pub(super) cpu_seconds: f64,
    /// This field and the following ones need [`Detail::Labels`].
    pub(super) steps: Vec<Step>,
    pub(super) actors: Vec<Actor>,
    pub(super) initial: View,
}

impl Run {
    pub(super) fn failed(failure: Failure) -> Run {
        Run { failure: Some(failure), ..Run::default() }
    }
}
