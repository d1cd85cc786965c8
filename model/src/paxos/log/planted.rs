//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Log;
use crate::{Expectation, Scope};
use quorate_spec::Tier::{self, Full, Quick};

/// A planted defect. The ids are those of the table in [`crate::paxos`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A new leader ignores the reports in the promises, and proposes any value. *Paxos Made Simple* §2.2, P2c.
    P01,
    /// An acceptor sends promises and votes that are not synced yet.
    P05Early,
    /// An acceptor answers every prepare, even if that lowers its promise.
    P07,
    /// A leader counts observers among the acceptors that promised or voted.
    P09Observer,
    /// A learner counts votes for a value across ballots. *Paxos Made Simple* §2.3.
    P15,
    /// A new leader re-proposes reported values and continues after them, but does not fill the holes. *Paxos Made
    /// Simple* §3.
    P17,
    /// A replica executes a decided slot without waiting for the slots below.
    P17Skip,
    /// A command that is decided in two slots is executed twice, because there is no client table. In the
    /// other P19 variants a client table exists, but loses the command.
    P19,
    /// The client table only remembers the last command, not the last command of every client.
    P19Last,
    /// A snapshot leaves out the client table, so that a command is executed again after it.
    P19Table,
    /// An acceptor that has compacted a slot reports that it never voted there.
    P21,
    /// A snapshot is labelled with its last slot instead of the first slot after it.
    P21Label,
    /// A replica installs any snapshot, even one that is behind its own state.
    P21Older,
    /// An acceptor forgets votes that its own snapshot does not cover.
    P21Unsaved,
    /// A leader answers reads without confirming that it still leads.
    P23,
    /// A replica answers a read before it has executed up to the read index.
    P23Early,
    /// A new leader assigns a read index before it knows which slots earlier ballots have decided.
    P23Index,
    /// An acknowledgement of one slot is treated as an acknowledgement of all lower slots too.
    P27,
}

// The steps use these names, which say what each defect does.
impl Defect {
    pub(super) const IGNORES_REPORTED_VOTES: Defect = Defect::P01;
    pub(super) const SENDS_BEFORE_SYNC: Defect = Defect::P05Early;
    pub(super) const LOWERS_PROMISE: Defect = Defect::P07;
    pub(super) const COUNTS_OBSERVERS: Defect = Defect::P09Observer;
    pub(super) const COUNTS_ACROSS_BALLOTS: Defect = Defect::P15;
    pub(super) const LEAVES_HOLES: Defect = Defect::P17;
    pub(super) const SKIPS_SLOTS: Defect = Defect::P17Skip;
    pub(super) const EXECUTES_DUPLICATES: Defect = Defect::P19;
    pub(super) const REMEMBERS_ONE_COMMAND: Defect = Defect::P19Last;
    pub(super) const SNAPSHOT_OMITS_TABLE: Defect = Defect::P19Table;
    pub(super) const COMPACTED_MEANS_NO_VOTE: Defect = Defect::P21;
    pub(super) const SNAPSHOT_OFF_BY_ONE: Defect = Defect::P21Label;
    pub(super) const INSTALLS_OLDER_SNAPSHOT: Defect = Defect::P21Older;
    pub(super) const COMPACTS_PAST_SNAPSHOT: Defect = Defect::P21Unsaved;
    pub(super) const READS_UNCONFIRMED: Defect = Defect::P23;
    pub(super) const READS_BEFORE_EXECUTING: Defect = Defect::P23Early;
    pub(super) const READ_INDEX_TOO_LOW: Defect = Defect::P23Index;
    pub(super) const COUNTS_LATER_SLOTS: Defect = Defect::P27;
}

/// One defect, in the smallest scope that shows it.
pub struct Planted {
    /// The defect's id, such as `P01`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of all its properties.
    pub scope: Scope<Log>,
}

/// Every planted variant, in order.
pub fn all() -> Vec<Planted> {
    Full.select(tiered())
}

/// The same list as [`all`], with the tier of each element.
pub fn tiered() -> Vec<(Tier, Planted)> {
    let mut all = agreement();
    all.extend(durability());
    all.extend(execution());
    all.extend(snapshots());
    all.extend(reads());
    all.sort_by_key(|(_, planted)| planted.id);
    all
}

/// A scope in which `model` must violate `property`. `expect` lists each violated claim with the number of
/// steps in its shortest counterexample.
fn plant(
    id: &'static str,
    property: &'static str,
    says: &'static str,
    model: Log,
    expect: &[(&'static str, u32)],
) -> Planted {
    // Search one step deeper, so that the search can tell that a state has no successor.
    let depth = expect.iter().map(|(_, steps)| *steps + 1).max();
    let expect = expect.iter().map(|(claim, steps)| (*claim, Expectation::Violated { steps: *steps }));
    Planted { id, property, scope: Scope { name: id, says, model, depth, expect: expect.collect() } }
}

fn broken(defect: Defect, model: Log) -> Log {
    Log { planted: Some(defect), ..model }
}

/// The defects in choosing and learning values.
///
/// A pair such as `("PX-S10", 9)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
fn agreement() -> Vec<(Tier, Planted)> {
    vec![
        (
            Quick,
            plant(
                "P01",
                "PX-S10",
                "a leader that ignores reported votes overwrites a chosen value",
                broken(Defect::P01, Log::one_slot()),
                &[("PX-S10", 9), ("PX-S1", 12), ("PX-S4", 14)],
            ),
        ),
        (
            Quick,
            plant(
                "P07",
                "PX-S7",
                "an acceptor that lowers its promise votes at a ballot that it promised to ignore",
                broken(Defect::P07, Log::one_slot()),
                &[("PX-S7", 4), ("PX-S10", 6), ("PX-S9", 9), ("PX-S1", 12), ("PX-S4", 14)],
            ),
        ),
        (
            Quick,
            plant(
                "P09",
                "PX-S1",
                "two quorums of one need not intersect",
                Log { phase1: 1, phase2: 1, ..Log::one_slot() },
                &[("PX-S10", 4), ("PX-S1", 8), ("PX-S4", 10)],
            ),
        ),
        (
            Quick,
            plant(
                "P15",
                "PX-S3",
                "a learner counts votes at different ballots as one quorum",
                broken(Defect::P15, Log::one_slot()),
                &[("PX-S3", 9), ("PX-S12", 9)],
            ),
        ),
        (
            Quick,
            plant(
                "P17",
                "PX-L2",
                "a hole that is never filled stops execution forever",
                broken(Defect::P17, Log::holes()),
                &[("PX-L2", 12)],
            ),
        ),
    ]
}

/// The defects in which an acceptor acknowledges what is not on its disk.
///
/// A pair such as `("PX-S19", 3)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
fn durability() -> Vec<(Tier, Planted)> {
    vec![
        (
            Quick,
            plant(
                "P05-early",
                "PX-S19",
                "a message sent before its write is synced reveals state that a crash undoes",
                broken(Defect::P05Early, Log::durability()),
                &[("PX-S19", 3), ("PX-S12", 6), ("PX-S10", 7), ("PX-S3", 11), ("PX-S16", 11)],
            ),
        ),
        (
            Quick,
            plant(
                "P27",
                "PX-S16",
                "a vote above a gap acknowledges slots that no acceptor has voted for",
                broken(Defect::P27, Log::acknowledgements()),
                &[("PX-S16", 16), ("PX-S3", 16), ("PX-S12", 16)],
            ),
        ),
    ]
}

/// The defects of observers, of the order of execution, and of the client table.
///
/// A pair such as `("PX-S12", 4)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
fn execution() -> Vec<(Tier, Planted)> {
    vec![
        (
            Quick,
            plant(
                "P09-observer",
                "PX-S12",
                "counting an observer makes a quorum of too few acceptors",
                broken(Defect::P09Observer, Log::observer()),
                &[("PX-S12", 4), ("PX-S3", 7), ("PX-S16", 7), ("PX-S13", 8)],
            ),
        ),
        (
            Quick,
            plant(
                "P17-skip",
                "PX-S13",
                "a replica that skips a hole executes a different log",
                broken(Defect::P17Skip, Log::exactly_once()),
                &[("PX-S13", 8)],
            ),
        ),
        (
            Quick,
            plant(
                "P19",
                "PX-S14",
                "a command that is decided in two slots takes effect twice",
                broken(Defect::P19, Log::exactly_once()),
                &[("PX-S14", 14), ("PX-S17", 16)],
            ),
        ),
        (
            Full,
            plant(
                "P19-last",
                "PX-S14",
                "a client table that forgets clients lets their retries take effect again",
                broken(Defect::P19Last, Log::retries()),
                &[("PX-S14", 18), ("PX-S17", 20)],
            ),
        ),
    ]
}

/// The defects in snapshots and compaction.
///
/// A pair such as `("PX-S15", 9)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
fn snapshots() -> Vec<(Tier, Planted)> {
    vec![
        (
            Quick,
            plant(
                "P19-table",
                "PX-S15",
                "after a snapshot without the client table a retry takes effect again",
                broken(Defect::P19Table, Log::snapshots()),
                &[("PX-S15", 9), ("PX-S14", 15)],
            ),
        ),
        (
            Quick,
            plant(
                "P21",
                "PX-S1",
                "a leader treats the silence of an acceptor that compacted a slot as a report of no vote",
                broken(Defect::P21, Log::compaction()),
                &[("PX-S10", 13), ("PX-S1", 15), ("PX-S13", 15)],
            ),
        ),
        (
            Quick,
            plant(
                "P21-label",
                "PX-S15",
                "a snapshot holds one slot more than its index says",
                broken(Defect::P21Label, Log::snapshots()),
                &[("PX-S15", 9), ("PX-S13", 10)],
            ),
        ),
        (
            Full,
            plant(
                "P21-older",
                "PX-S16",
                "an older snapshot, installed over a newer one, loses the slots compacted in between",
                broken(Defect::P21Older, Log::snapshots()),
                &[("PX-S16", 17)],
            ),
        ),
        (
            Quick,
            plant(
                "P21-unsaved",
                "PX-S16",
                "an acceptor compacts a vote that no snapshot covers yet, so the vote is not durable",
                broken(Defect::P21Unsaved, Log::compaction()),
                &[("PX-S16", 9)],
            ),
        ),
    ]
}

/// The defects that let a read return an outdated result.
///
/// A pair such as `("PX-S17", 13)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
fn reads() -> Vec<(Tier, Planted)> {
    vec![
        (
            Quick,
            plant(
                "P23",
                "PX-S17",
                "a deposed leader answers a read from its outdated state",
                broken(Defect::P23, Log::reads()),
                &[("PX-S17", 13)],
            ),
        ),
        (
            Full,
            plant(
                "P23-early",
                "PX-S17",
                "a slow replica answers a read before it has executed up to the index",
                broken(Defect::P23Early, Log::reads()),
                &[("PX-S17", 14)],
            ),
        ),
        (
            Full,
            plant(
                "P23-index",
                "PX-S17",
                "a new leader that has decided nothing yet picks a read index that is too low",
                broken(Defect::P23Index, Log::reads()),
                &[("PX-S17", 16)],
            ),
        ),
    ]
}
