//! The bounds within which the model is searched.

use super::Log;
use crate::{Expectation, Scope};
use quorate_spec::Tier::{self, Full, Quick};

/// Every scope: first those for agreement, by size, then those for each optional part.
pub fn all() -> Vec<Scope<Log>> {
    Full.select(tiered())
}

/// The same list as [`all`], with the tier of each element.
pub fn tiered() -> Vec<(Tier, Scope<Log>)> {
    let mut scopes = agreement();
    scopes.extend(durability());
    scopes.extend(execution());
    scopes
}

/// An exhaustive search of `model`, which `says` describes. `reached` lists `sometimes` claims, each with the
/// number of steps in its shortest witness.
fn scope(name: &'static str, says: &'static str, model: Log, reached: &[(&'static str, u32)]) -> Scope<Log> {
    let expect = reached.iter().map(|(claim, steps)| (*claim, Expectation::Reached { steps: *steps }));
    Scope { name, says, model, depth: None, expect: expect.collect() }
}

/// The scopes that check only agreement, without disks or execution.
///
/// A pair such as `("PX-R1", 6)` is a `sometimes` claim that the search must reach, and the number of steps
/// in its shortest witness.
fn agreement() -> Vec<(Tier, Scope<Log>)> {
    let reached = [
        ("PX-R1", 6), // A value is chosen.
        ("PX-R2", 7), // A value is adopted from an earlier ballot.
        ("PX-R3", 5), // A proposal is refused.
        ("PX-R5", 6), // A no-op is chosen.
    ];
    // A third ballot lets the first leader be elected again.
    let with_reelection = [reached.as_slice(), &[("PX-R7", 8)]].concat();

    vec![
        (
            Quick,
            scope(
                "one-slot",
                "1 slot, 2 ballots, a command and the no-op, 2 learners",
                Log::one_slot(),
                &reached,
            ),
        ),
        (Quick, scope("holes", "2 slots, 2 ballots, no-ops only, 1 learner", Log::holes(), &reached)),
        (
            Full,
            scope(
                "three-ballots",
                "1 slot, 3 ballots of 2 proposers, a command and the no-op, 2 learners",
                Log { ballots: 3, ..Log::one_slot() },
                &with_reelection,
            ),
        ),
        (
            Full,
            scope(
                "leader-change",
                "2 slots, 2 ballots, a command and the no-op, 1 learner",
                Log::two_slots(),
                &reached,
            ),
        ),
    ]
}

/// Scopes with slow disks.
///
/// A pair such as `("PX-R1", 12)` is a `sometimes` claim that the search must reach, and the number of steps
/// in its shortest witness.
fn durability() -> Vec<(Tier, Scope<Log>)> {
    vec![
        (
            Full,
            scope(
                "durability",
                "1 slot, 2 ballots, writes need a sync; a restart loses unsynced writes",
                Log::durability(),
                &[("PX-R1", 12), ("PX-R2", 12), ("PX-R3", 9), ("PX-R4", 11), ("PX-R5", 12)],
            ),
        ),
        (
            Full,
            scope(
                "acknowledgements",
                "2 slots, 1 ballot, writes need a sync; checks which slots a vote acknowledges",
                Log::acknowledgements(),
                &[("PX-R1", 12), ("PX-R4", 11), ("PX-R5", 12)],
            ),
        ),
    ]
}

/// Scopes with replicas that execute the log, take snapshots and answer clients.
///
/// A pair such as `("PX-R1", 6)` is a `sometimes` claim that the search must reach, and the number of steps
/// in its shortest witness.
fn execution() -> Vec<(Tier, Scope<Log>)> {
    vec![
        (
            Quick,
            scope(
                "exactly-once",
                "2 slots, 2 commands that may be chosen twice; 2 replicas execute and reply",
                Log::exactly_once(),
                &[("PX-R1", 6), ("PX-R5", 6), ("PX-R8", 15)],
            ),
        ),
        (
            Full,
            scope(
                "retries",
                "3 slots, 2 commands that may recur after each other; 1 replica executes and replies",
                Log::retries(),
                &[("PX-R1", 6), ("PX-R5", 6), ("PX-R8", 14)],
            ),
        ),
        (
            Quick,
            scope(
                "compaction",
                "1 slot, 2 ballots: a new leader runs phase 1 on acceptors that have compacted the slot",
                Log::compaction(),
                &[("PX-R1", 6), ("PX-R2", 7), ("PX-R3", 5), ("PX-R5", 6), ("PX-R6", 10)],
            ),
        ),
        (
            Full,
            scope(
                "snapshots",
                "2 slots, 1 command that may be chosen twice; 2 replicas install snapshots and restart",
                Log::snapshots(),
                &[("PX-R1", 6), ("PX-R5", 6), ("PX-R6", 10), ("PX-R8", 14)],
            ),
        ),
        (
            Full,
            scope(
                "reads",
                "1 slot, 2 ballots, a command, and a read that takes no slot; 2 replicas",
                Log::reads(),
                &[("PX-R1", 6), ("PX-R2", 7), ("PX-R3", 5), ("PX-R5", 6)],
            ),
        ),
        (
            Full,
            scope(
                "observer",
                "2 slots, 1 command that may be chosen twice; a replica, and an observer that never votes",
                Log::observer(),
                &[("PX-R1", 6), ("PX-R5", 6), ("PX-R6", 10), ("PX-R8", 14)],
            ),
        ),
    ]
}
