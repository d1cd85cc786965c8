//! Planted defects: what each does to a step, the property that it violates, and the length of the shortest
//! counterexample.

use super::Log;
use super::state::{Acceptor, Ballot, Object, Slot, Snapshot, State, Value};
use crate::guard::require;
use crate::{Expectation, Scope};
use quorate_spec::Tier::{self, Full, Quick};

/// A planted defect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A new leader ignores the reports in the promises, and proposes any value. *Paxos Made Simple* §2.2, P2c.
    IgnoresReportedVotes,
    /// An acceptor sends promises and votes that are not synced yet.
    SendsBeforeSync,
    /// An acceptor answers every prepare, even if that lowers its promise.
    LowersPromise,
    /// A leader counts observers among the acceptors that promised or voted.
    CountsObservers,
    /// A learner counts votes for a value across ballots. *Paxos Made Simple* §2.3.
    CountsAcrossBallots,
    /// A new leader re-proposes reported values and continues after them, but does not fill the holes. *Paxos Made
    /// Simple* §3.
    LeavesHoles,
    /// A replica executes a decided slot without waiting for the slots below.
    SkipsSlots,
    /// A command that is decided in two slots is executed twice, because there is no client table. With
    /// the next two defects a client table exists, but loses the command.
    ExecutesDuplicates,
    /// The client table only remembers the last command, not the last command of every client.
    RemembersOneCommand,
    /// A snapshot leaves out the client table, so that a command is executed again after it.
    SnapshotOmitsTable,
    /// An acceptor that has compacted a slot reports that it never voted there.
    CompactedMeansNoVote,
    /// A snapshot is labelled with its last slot instead of the first slot after it.
    SnapshotOffByOne,
    /// A replica installs any snapshot, even one that is behind its own state.
    InstallsOlderSnapshot,
    /// An acceptor forgets votes that its own snapshot does not cover.
    CompactsPastSnapshot,
    /// A leader answers reads without confirming that it still leads.
    ReadsUnconfirmed,
    /// A replica answers a read before it has executed up to the read index.
    ReadsBeforeExecuting,
    /// A new leader assigns a read index before it knows which slots earlier ballots have decided.
    ReadIndexTooLow,
    /// An acknowledgement of one slot is treated as an acknowledgement of all lower slots too.
    CountsLaterSlots,
}

impl Defect {
    /// Its id in traces, and in the table in [`crate::paxos`].
    pub fn id(self) -> &'static str {
        match self {
            Defect::IgnoresReportedVotes => "P01",
            Defect::SendsBeforeSync => "P05-early",
            Defect::LowersPromise => "P07",
            Defect::CountsObservers => "P09-observer",
            Defect::CountsAcrossBallots => "P15",
            Defect::LeavesHoles => "P17",
            Defect::SkipsSlots => "P17-skip",
            Defect::ExecutesDuplicates => "P19",
            Defect::RemembersOneCommand => "P19-last",
            Defect::SnapshotOmitsTable => "P19-table",
            Defect::CompactedMeansNoVote => "P21",
            Defect::SnapshotOffByOne => "P21-label",
            Defect::InstallsOlderSnapshot => "P21-older",
            Defect::CompactsPastSnapshot => "P21-unsaved",
            Defect::ReadsUnconfirmed => "P23",
            Defect::ReadsBeforeExecuting => "P23-early",
            Defect::ReadIndexTooLow => "P23-index",
            Defect::CountsLaterSlots => "P27",
        }
    }
}

impl Log {
    /// A guard of a step, which is waived if that defect is planted.
    #[must_use]
    pub(super) fn require(&self, condition: bool, waived_by: Defect) -> Option<()> {
        require(condition || self.has(waived_by))
    }

    /// Whether this defect is planted.
    pub(super) fn has(&self, defect: Defect) -> bool {
        self.planted == Some(defect)
    }

    /// Whether a proposal passes for safe, if the planted defect replaces that rule.
    pub(super) fn planted_safety(
        &self,
        state: &State,
        ballot: Ballot,
        slot: Slot,
        value: Value,
    ) -> Option<bool> {
        match self.planted? {
            Defect::IgnoresReportedVotes => {
                Some(state.may_introduce(value) && state.promisers(ballot).count() >= self.phase1 as usize)
            }
            Defect::LeavesHoles if is_hole(state, ballot, slot) => Some(false),
            _ => None,
        }
    }

    /// Whether a value passes for chosen, if the planted defect replaces that rule.
    pub(super) fn planted_choice(&self, state: &State, slot: Slot, value: Value) -> Option<bool> {
        let has_voted = |acceptor: &Acceptor| {
            let votes = &state.votes[acceptor.0 as usize];
            votes.iter().any(|((voted_in, _), voted_for)| *voted_in == slot && *voted_for == value)
        };
        self.has(Defect::CountsAcrossBallots)
            .then(|| state.acceptors().filter(has_voted).count() >= self.phase2 as usize)
    }

    /// Whether the planted defect takes another vote of `acceptor` for one in `slot`.
    pub(super) fn planted_vote(&self, state: &State, acceptor: Acceptor, ballot: Ballot, slot: Slot) -> bool {
        self.has(Defect::CountsLaterSlots) && {
            let later = state.proposed.range((ballot, slot)..).map(|(key, _)| *key);
            let mut of_ballot = later.take_while(|(proposed_at, _)| *proposed_at == ballot);
            of_ballot.any(|(_, other_slot)| state.has_sent_vote(acceptor, other_slot, ballot))
        }
    }

    /// Damages the client table before a command is entered, if the planted defect does.
    pub(super) fn plant_in_table(&self, object: &mut Object) {
        if self.has(Defect::RemembersOneCommand) {
            object.table.clear();
        }
    }

    /// Damages a new snapshot, if the planted defect does.
    pub(super) fn plant_in_snapshot(&self, snapshot: &mut Snapshot) {
        match self.planted {
            Some(Defect::SnapshotOmitsTable) => snapshot.object.table.clear(),
            Some(Defect::SnapshotOffByOne) => snapshot.upto = Slot(snapshot.upto.0 - 1),
            _ => {}
        }
    }
}

/// Whether no promise reports a vote in `slot`, but some promise reports one in a later slot.
fn is_hole(state: &State, ballot: Ballot, slot: Slot) -> bool {
    let reports =
        |slot| state.promisers(ballot).any(|acceptor| state.report(acceptor, slot, ballot).is_some());
    let mut later = state.proposed.keys().filter(|(_, other)| *other > slot);
    !reports(slot) && later.any(|(_, other)| reports(*other))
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
fn violating(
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

/// Like [`violating`], for `model` with this defect.
fn plant(
    defect: Defect,
    property: &'static str,
    says: &'static str,
    model: Log,
    expect: &[(&'static str, u32)],
) -> Planted {
    violating(defect.id(), property, says, Log { planted: Some(defect), ..model }, expect)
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
                Defect::IgnoresReportedVotes,
                "PX-S10",
                "a leader that ignores reported votes overwrites a chosen value",
                Log::one_slot(),
                &[("PX-S10", 9), ("PX-S1", 12), ("PX-S4", 14)],
            ),
        ),
        (
            Quick,
            plant(
                Defect::LowersPromise,
                "PX-S7",
                "an acceptor that lowers its promise votes at a ballot that it promised to ignore",
                Log::one_slot(),
                &[("PX-S7", 4), ("PX-S10", 6), ("PX-S9", 9), ("PX-S1", 12), ("PX-S4", 14)],
            ),
        ),
        (
            Quick,
            violating(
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
                Defect::CountsAcrossBallots,
                "PX-S3",
                "a learner counts votes at different ballots as one quorum",
                Log::one_slot(),
                &[("PX-S3", 9), ("PX-S12", 9)],
            ),
        ),
        (
            Quick,
            plant(
                Defect::LeavesHoles,
                "PX-L2",
                "a hole that is never filled stops execution forever",
                Log::holes(),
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
                Defect::SendsBeforeSync,
                "PX-S19",
                "a message sent before its write is synced reveals state that a crash undoes",
                Log::durability(),
                &[("PX-S19", 3), ("PX-S12", 6), ("PX-S10", 7), ("PX-S3", 11), ("PX-S16", 11)],
            ),
        ),
        (
            Quick,
            plant(
                Defect::CountsLaterSlots,
                "PX-S16",
                "a vote above a gap acknowledges slots that no acceptor has voted for",
                Log::acknowledgements(),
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
                Defect::CountsObservers,
                "PX-S12",
                "counting an observer makes a quorum of too few acceptors",
                Log::observer(),
                &[("PX-S12", 4), ("PX-S3", 7), ("PX-S16", 7), ("PX-S13", 8)],
            ),
        ),
        (
            Quick,
            plant(
                Defect::SkipsSlots,
                "PX-S13",
                "a replica that skips a hole executes a different log",
                Log::exactly_once(),
                &[("PX-S13", 8)],
            ),
        ),
        (
            Quick,
            plant(
                Defect::ExecutesDuplicates,
                "PX-S14",
                "a command that is decided in two slots takes effect twice",
                Log::exactly_once(),
                &[("PX-S14", 14), ("PX-S17", 16)],
            ),
        ),
        (
            Full,
            plant(
                Defect::RemembersOneCommand,
                "PX-S14",
                "a client table that forgets clients lets their retries take effect again",
                Log::retries(),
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
                Defect::SnapshotOmitsTable,
                "PX-S15",
                "after a snapshot without the client table a retry takes effect again",
                Log::snapshots(),
                &[("PX-S15", 9), ("PX-S14", 15)],
            ),
        ),
        (
            Quick,
            plant(
                Defect::CompactedMeansNoVote,
                "PX-S1",
                "a leader treats the silence of an acceptor that compacted a slot as a report of no vote",
                Log::compaction(),
                &[("PX-S10", 13), ("PX-S1", 15), ("PX-S13", 15)],
            ),
        ),
        (
            Quick,
            plant(
                Defect::SnapshotOffByOne,
                "PX-S15",
                "a snapshot holds one slot more than its index says",
                Log::snapshots(),
                &[("PX-S15", 9), ("PX-S13", 10)],
            ),
        ),
        (
            Full,
            plant(
                Defect::InstallsOlderSnapshot,
                "PX-S16",
                "an older snapshot, installed over a newer one, loses the slots compacted in between",
                Log::snapshots(),
                &[("PX-S16", 17)],
            ),
        ),
        (
            Quick,
            plant(
                Defect::CompactsPastSnapshot,
                "PX-S16",
                "an acceptor compacts a vote that no snapshot covers yet, so the vote is not durable",
                Log::compaction(),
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
                Defect::ReadsUnconfirmed,
                "PX-S17",
                "a deposed leader answers a read from its outdated state",
                Log::reads(),
                &[("PX-S17", 13)],
            ),
        ),
        (
            Full,
            plant(
                Defect::ReadsBeforeExecuting,
                "PX-S17",
                "a slow replica answers a read before it has executed up to the index",
                Log::reads(),
                &[("PX-S17", 14)],
            ),
        ),
        (
            Full,
            plant(
                Defect::ReadIndexTooLow,
                "PX-S17",
                "a new leader that has decided nothing yet picks a read index that is too low",
                Log::reads(),
                &[("PX-S17", 16)],
            ),
        ),
    ]
}
