//! A run as data: the deviations that define it, and what it did.

use super::features::{Features, StoppedThread};
use quorate::logs::Line;
use quorate::spec::{Actor, Diagram};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// Virtual time, at the resolution of tokio's timers.
pub(super) type Millis = u64;

/// The index of a server or a client.
pub(super) type HostId = usize;

/// A host and the number of its start. `None` is the test, whose statics outlive a run.
pub(super) type Owner = Option<(HostId, u64)>;

/// Longer times are cut to this one, of about 35 years, so that sums cannot overflow.
pub(super) const FOREVER: Millis = 1 << 40;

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
    Pause,
    DiskError,
    FullDisk,
    ReadError,
}

impl Fault {
    /// The faults that `Simulation::faults` allows.
    pub(super) const COMMON: [Fault; 6] =
        [Fault::Reset, Fault::Loss, Fault::Duplicate, Fault::Partition, Fault::Kill, Fault::PowerCut];

    pub(super) const ALL: [Fault; 10] = [
        Fault::Reset,
        Fault::Loss,
        Fault::Duplicate,
        Fault::Partition,
        Fault::Kill,
        Fault::PowerCut,
        Fault::Pause,
        Fault::DiskError,
        Fault::FullDisk,
        Fault::ReadError,
    ];

    pub(super) fn plural(self) -> &'static str {
        match self {
            Fault::Reset => "resets",
            Fault::Loss => "lost datagrams",
            Fault::Duplicate => "duplicated datagrams",
            Fault::Partition => "partitions",
            Fault::Kill => "kills",
            Fault::PowerCut => "power cuts",
            Fault::Pause => "pauses",
            Fault::DiskError => "disk errors",
            Fault::FullDisk => "full disks",
            Fault::ReadError => "errors of reads and of `open`",
        }
    }

    /// The method of `Simulation` that allows the fault, and what a run needs for it to strike.
    pub(super) fn method_and_need(self) -> (&'static str, &'static str) {
        match self {
            Fault::Reset => ("resets", "a TCP connection"),
            Fault::Loss => ("losses", "a UDP datagram"),
            Fault::Duplicate => ("duplicates", "a UDP datagram"),
            Fault::Partition => ("partitions", "a TCP or UDP packet between two hosts"),
            Fault::Kill => (
                "kills",
                "a running server, but either the program has only clients, which never crash, or its \
                 servers have already ended",
            ),
            Fault::PowerCut => (
                "power_cuts",
                "a running server, but either the program has only clients, which never crash, or its \
                 servers have already ended and left nothing unsynced",
            ),
            Fault::Pause => ("pauses", "a host that waits for something"),
            Fault::DiskError => ("disk_errors", "a server that writes or syncs a file"),
            Fault::FullDisk => ("full_disks", "a server that writes a file"),
            Fault::ReadError => ("read_errors", "a server that reads or opens a file in a host's folder"),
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
            Fault::Pause => "pause",
            Fault::DiskError | Fault::FullDisk | Fault::ReadError => "disk",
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

/// Which unsynced changes of files survive a power cut. A `usize` is the index of a file among the changed ones.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Bytes {
    Kept,
    Lost,
    LostIn(usize),
    KeptIn(usize),
    /// The other files keep their changes.
    Torn(usize, Sectors, Length),
}

/// Which of a file's changed sectors reach the disk, by their indices.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Sectors {
    Before(usize),
    From(usize),
    Without(usize),
    /// Those whose bit is set. The pattern repeats.
    Mask(u16),
}

impl Sectors {
    pub(super) fn contains(self, index: usize) -> bool {
        match self {
            Sectors::Before(end) => index < end,
            Sectors::From(start) => index >= start,
            Sectors::Without(lost) => index != lost,
            Sectors::Mask(bits) => bits >> (index % 16) & 1 == 1,
        }
    }
}

/// The length of a file after a power cut.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Length {
    Current,
    Synced,
    /// A file that has grown ends with its last surviving sector.
    LastSector,
}

/// A departure from the default run. Those without a host apply to the event or the poll that is next.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Deviation {
    /// The program's random numbers have this seed. It is the first deviation of its plan.
    Seed(u64),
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
    /// The host is killed once this many bytes of its write are in the file.
    KillInWrite(HostId, usize),
    PowerCut(HostId, Names, Bytes),
    /// A power cut that a client has caused leaves this, and not only what was synced.
    Survive(Names, Bytes),
    Pause(HostId, Millis),
    /// The running thread waits for all other events.
    Yield,
    /// The wake reaches the thread with this id, and not the one that has waited longest.
    Wake(usize),
    /// The directory is listed in the opposite order.
    Reverse,
    /// The write or sync fails without an effect.
    FailCall,
    /// The read or `open` fails.
    FailRead,
    /// Half of the write succeeds, and the next write fails.
    FailHalf,
    /// Half of the write succeeds, and then no file can grow for this long.
    FillDisk(Millis),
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
            Deviation::Kill(_) | Deviation::KillInWrite(..) => Some(Fault::Kill),
            Deviation::PowerCut(..) => Some(Fault::PowerCut),
            Deviation::Pause(..) => Some(Fault::Pause),
            Deviation::FailCall | Deviation::FailHalf => Some(Fault::DiskError),
            Deviation::FailRead => Some(Fault::ReadError),
            Deviation::FillDisk(_) => Some(Fault::FullDisk),
            _ => None,
        }
    }
}

/// A place where a run can deviate. Point 0 is the step's event; later points are its polls and file operations.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(super) struct Position {
    pub(super) step: u64,
    pub(super) point: u64,
    /// Counts the reads and wakes since that point. Stored traces name points by number, so these are no points.
    pub(super) call: u64,
    /// Counts the listings of directories since that call, apart for the same reason.
    pub(super) listing: u64,
}

impl Position {
    /// Whether a deviation here replaces the step's event. Others are announced before their step.
    pub(super) fn is_event(self) -> bool {
        self.point == 0 && self.call == 0 && self.listing == 0
    }
}

/// One entry of a plan, which is the list that defines a run.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Choice {
    pub(super) at: Position,
    pub(super) deviation: Deviation,
    /// A digest of the run up to here, by which a replay checks itself.
    pub(super) digest: u64,
}

impl Choice {
    pub(super) fn seed(seed: u64) -> Choice {
        Choice {
            at: Position { point: 1, ..Position::default() },
            deviation: Deviation::Seed(seed),
            digest: 0,
        }
    }
}

/// A choice that could extend the plan of a run.
#[derive(Clone)]
pub(super) struct Offer {
    pub(super) choice: Choice,
    pub(super) host: Option<HostId>,
    /// Empty without [`Detail::Labels`].
    pub(super) label: String,
}

/// A sort of place at which a run can deviate.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Site {
    Packet,
    /// The turn of a thread.
    Thread,
    File,
    /// A power cut that a client causes.
    Outage,
    Other,
    /// A read or a wake.
    Call,
    Listing,
}

/// How often a run passes each sort of place.
#[derive(Clone, Copy, Default)]
pub(super) struct Sites([u64; 5]);

impl Sites {
    pub(super) fn add(&mut self, site: Site) {
        // No fault can strike at these places, so they must not thin out the rates of faults.
        if !matches!(site, Site::Call | Site::Listing) {
            self.0[site as usize] += 1;
        }
    }

    pub(super) fn has(&self, site: Site) -> bool {
        self.0[site as usize] > 0
    }

    /// The count of one sort or of all, and at least 1.
    pub(super) fn count(&self, site: Option<Site>) -> f64 {
        site.map_or(self.0.iter().sum(), |site| self.0[site as usize]).max(1) as f64
    }
}

/// A place such as "the fifth packet from a to b". Unlike a position, it outlasts most changes earlier in the run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) struct Anchor {
    pub(super) subject: u64,
    pub(super) occurrence: u64,
}

/// A deviation at an anchor.
#[derive(Clone, Copy)]
pub(super) struct Cue {
    pub(super) anchor: Anchor,
    pub(super) deviation: Deviation,
}

/// A fault that a client causes. `H` names a host.
#[derive(Clone, Copy)]
pub(super) enum Command<H> {
    Kill(H),
    CutPower(H),
    Restart(H),
    Partition(H, H),
    Heal(H, H),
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
    /// The digest of the run after the step.
    pub(super) digest: u64,
    /// Its label also identifies the step in stored traces and exported tests, so its wording must stay.
    pub(super) diagram: Diagram,
    /// What a trace shows after the label.
    pub(super) details: Vec<String>,
    pub(super) after: View,
    pub(super) logs: Vec<Line>,
}

impl Step {
    pub(super) fn text(&self) -> String {
        self.with_details(&self.diagram.label)
    }

    pub(super) fn with_details(&self, label: &str) -> String {
        self.details.iter().fold(label.to_owned(), |text, detail| format!("{text}; {detail}"))
    }
}

pub(super) const REPLAY_DIFFERS: &str = "a replay differs from the first run";

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Failure {
    Panic(String),
    /// A client never finishes, or a server never stays up.
    Unfinished(String),
    /// The program cannot be simulated, so the run says nothing about it.
    Unsupported(String),
}

impl Failure {
    pub(super) fn nondeterminism() -> Failure {
        Failure::Unsupported(Features::default().explain_nondeterminism(REPLAY_DIFFERS))
    }

    /// Its text, if the program is to blame.
    pub(super) fn of_program(&self) -> Option<&str> {
        (!matches!(self, Failure::Unsupported(_))).then(|| self.text())
    }

    pub(super) fn text(&self) -> &str {
        let (Failure::Panic(text) | Failure::Unfinished(text) | Failure::Unsupported(text)) = self;
        text
    }
}

/// A file or a directory that a host has created or changed.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct WrittenFile {
    pub(super) writer: String,
    /// Its name, and the folder that it is in.
    pub(super) place: String,
    /// The server whose power cut could undo the change.
    pub(super) exposed_to: Option<String>,
}

/// How much a run gets done.
#[derive(Clone, Copy, Default)]
pub(super) struct Work {
    pub(super) packets: u64,
    pub(super) file_changes: u64,
    pub(super) end: Millis,
}

#[derive(Default)]
pub(super) struct Run {
    pub(super) failure: Option<Failure>,
    /// The choices after the last one of the plan, in order.
    pub(super) offers: Vec<Offer>,
    pub(super) reached: BTreeSet<String>,
    /// The servers that have got a connection or a datagram from another host.
    pub(super) reached_servers: BTreeSet<String>,
    /// The servers that have refused one at a port of theirs, each with the reason. Only a default run has
    /// them.
    pub(super) refusals: BTreeMap<String, String>,
    /// The servers that still run at the end. Only a default run has them.
    pub(super) running_servers: BTreeSet<String>,
    /// The servers that have ended for good after a kill or a power cut of the search.
    pub(super) lapsed_servers: BTreeSet<String>,
    /// Whether a task was ready while another of its host ran.
    pub(super) has_rival_tasks: bool,
    /// How often each [`Fault`] has struck.
    pub(super) strikes: [u8; Fault::ALL.len()],
    /// Whether a server has lost its memory by a kill, a power cut or a disk error.
    pub(super) has_crash: bool,
    /// The servers whose power a client has cut.
    pub(super) outages: BTreeSet<String>,
    pub(super) written_files: BTreeSet<WrittenFile>,
    pub(super) length: u64,
    pub(super) digest: u64,
    pub(super) cpu_seconds: f64,
    pub(super) sites: Sites,
    pub(super) work: Work,
    pub(super) features: Features,
    /// The spawned threads that have not ended.
    pub(super) stopped: Vec<StoppedThread>,
    /// The choices that a guide has made after those of the plan.
    pub(super) guided: Vec<(Choice, Cue)>,
    /// Whether a thread outside the simulation has influenced the run.
    pub(super) is_disturbed: bool,
    /// Whether the program has failed before the plan's last choice. `failure` then says only that a replay differs.
    pub(super) has_failed_early: bool,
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
