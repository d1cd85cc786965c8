//! The bounds of the searches. Each lists its proposals as (configuration, slot, ballot, entry).
//!
//! `State::new` takes the number of nodes, and how many of them vote in configuration 0.

use super::configuration::Configuration;
use super::entry::Entry::{self, Command};
use super::entry::Stamp;
use super::state::{State, Vote};
use super::{Reconfiguration, Witness};
use crate::Scope;

/// Every scope. All properties hold in them.
pub fn all() -> Vec<Scope<Reconfiguration>> {
    let scope = |name, says, model| Scope { name, says, model, depth: None, expect: Vec::new() };
    vec![
        scope(
            "handover",
            "one of three voters is exchanged, while the old ones choose past the stop",
            handover(),
        ),
        scope(
            "rivals",
            "two ballots propose different changes, the loser is proposed again, and a second change follows",
            rivals(),
        ),
        scope(
            "replace",
            "one of three voters loses its disk, and a second ballot proposes its replacement",
            replace(),
        ),
        scope(
            "overtaking",
            "a second ballot may keep a stop entry but not its proposer's earlier command, and both are repeated",
            overtaking(),
        ),
    ]
}

/// A model whose search tries these proposals, and must reach `witness`.
fn model(start: State, witness: Witness, proposals: Vec<(usize, usize, u64, Entry)>) -> Reconfiguration {
    let proposals =
        proposals.into_iter().map(|(number, slot, ballot, entry)| (number, Vote { slot, ballot, entry }));
    Reconfiguration { proposals: proposals.collect(), ..Reconfiguration::starting_at(start, Some(witness)) }
}

/// The stop entry that begins configuration `number`, in which these nodes vote with their first disks.
fn stop(number: usize, voters: &[usize]) -> Entry {
    Entry::Stop(Configuration::new(number, voters.iter().map(|node| (*node, 0))))
}

/// Node 3 replaces node 0 among three voters. Both configurations propose a command for the slot after the
/// stop entry.
pub(super) fn handover() -> Reconfiguration {
    let proposals = vec![(0, 0, 0, stop(1, &[1, 2, 3])), (0, 1, 0, Command(1)), (1, 1, 0, Command(2))];
    model(State::new(4, 3), Witness::DroppedEntry, proposals)
}

/// Two nodes vote on rival changes, each of which leaves one of them as the only voter. Node 1 may lose its
/// disk.
pub(super) fn rivals() -> Reconfiguration {
    let proposals = vec![
        // Two ballots compete for slot 0. The second may adopt the first one's entry, or propose its rival.
        (0, 0, 0, stop(1, &[0])),
        (0, 0, 1, stop(1, &[0])),
        (0, 0, 1, stop(1, &[1])),
        // The rival is proposed again in configuration 1, where it is stale.
        (1, 1, 0, stop(1, &[1])),
        // A second change makes both nodes voters again, and a command follows.
        (1, 2, 0, stop(2, &[0, 1])),
        (2, 3, 0, Command(1)),
    ];
    Reconfiguration { wiped: Some(1), ..model(State::new(2, 2), Witness::StaleStop, proposals) }
}

/// Node 2 of three may lose its disk. The stop entry names its second disk as a voter.
pub(super) fn replace() -> Reconfiguration {
    let stop = Entry::Stop(Configuration::new(1, [(0, 0), (1, 0), (2, 1)]));
    let proposals =
        vec![(0, 0, 0, Command(1)), (0, 0, 1, Command(1)), (0, 0, 1, stop), (1, 1, 0, Command(2))];
    Reconfiguration { wiped: Some(2), ..model(State::new(3, 3), Witness::ReplacedDisk, proposals) }
}

/// Node 1 proposes a command, and then a stop entry that leaves it as the only voter.
pub(super) fn overtaking() -> Reconfiguration {
    let stamp = |sequence| Stamp::new((1, 0), 1, sequence);
    let command = Entry::StampedCommand(stamp(0), 1);
    let stop = Entry::StampedStop(stamp(1), Configuration::new(1, [(1, 0)]));

    let proposals = vec![
        // The second ballot adopts the command, or fills its slot with a no-op.
        (0, 0, 0, command.clone()),
        (0, 0, 1, command.clone()),
        (0, 0, 1, Command(0)),
        (0, 1, 1, stop.clone()),
        // The proposer repeats both entries.
        (0, 2, 1, command),
        (0, 3, 1, stop),
        // Configuration 1 begins after the first stop entry or after the second.
        (1, 2, 0, Command(2)),
        (1, 4, 0, Command(2)),
    ];
    model(State::new(2, 2), Witness::RepeatedStop, proposals)
}
