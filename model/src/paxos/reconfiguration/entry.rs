//! The entries of the log, and the order among those of one proposer.

use super::configuration::{Configuration, Voter};
use quorate_spec::words::named;
use serde::Serialize;
use std::fmt;

/// The place of an entry among those of its proposer, which is one process of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
#[non_exhaustive]
pub struct Stamp {
    disk: Voter,
    start: u32,
    sequence: u64,
}

impl Stamp {
    /// A stamp of the process that uses this disk. `start` counts the node's starts with the disk, and `sequence`
    /// counts the earlier entries of the process.
    pub fn new(disk: Voter, start: u32, sequence: u64) -> Stamp {
        Stamp { disk, start, sequence }
    }

    /// Whether this stamp comes directly after `last`, which is the stamp of the same disk that last took effect.
    /// Each process counts from 0, and its first entry makes those of earlier processes obsolete.
    fn follows(self, last: Option<Stamp>) -> bool {
        match last {
            Some(last) if last.start > self.start => false,
            Some(last) if last.start == self.start => self.sequence.checked_sub(1) == Some(last.sequence),
            _ => self.sequence == 0,
        }
    }
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "proposal {} of node {}", self.sequence, self.disk.0)
    }
}

/// An entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Entry {
    /// The command with this name.
    Command(u32),
    /// Ends the configuration directly before this one.
    Stop(Configuration),
    /// A command that counts among its proposer's entries.
    StampedCommand(Stamp, u32),
    /// A stop entry that is skipped unless it is its proposer's next entry.
    StampedStop(Stamp, Configuration),
}

impl Entry {
    /// The configuration that a stop entry names.
    pub(super) fn stop(&self) -> Option<&Configuration> {
        match self {
            Entry::Stop(next) | Entry::StampedStop(_, next) => Some(next),
            Entry::Command(_) | Entry::StampedCommand(..) => None,
        }
    }

    fn stamp(&self) -> Option<Stamp> {
        match self {
            Entry::StampedCommand(stamp, _) | Entry::StampedStop(stamp, _) => Some(*stamp),
            Entry::Command(_) | Entry::Stop(_) => None,
        }
    }

    /// Whether this is its proposer's next entry after those of `log`. An entry without a stamp always is.
    pub(super) fn is_in_order(&self, log: &[Entry]) -> bool {
        let Some(stamp) = self.stamp() else { return true };

        let mut last = None;
        for earlier in log.iter().filter_map(Entry::stamp) {
            if earlier.disk == stamp.disk && earlier.follows(last) {
                last = Some(earlier);
            }
        }
        stamp.follows(last)
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Entry::Command(name) | Entry::StampedCommand(_, name) => write!(f, "command {name}")?,
            Entry::Stop(next) | Entry::StampedStop(_, next) => {
                let Configuration { number, voters } = next;
                let old = number.saturating_sub(1);
                let voters = named("node", voters.iter().map(|(node, _)| node));
                write!(f, "the stop entry from configuration {old} to {number} (new voters: {voters})")?;
            }
        }

        if let Some(stamp) = self.stamp() {
            write!(f, " as {stamp}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn command(disk: u8, start: u32, sequence: u64) -> Entry {
        Entry::StampedCommand(Stamp::new((0, disk), start, sequence), 0)
    }

    #[test]
    fn a_skipped_entry_does_not_use_up_its_number() {
        let log = [command(0, 1, 1), command(0, 1, 0), command(0, 1, 0)];

        let in_order = [0, 1, 2].map(|sequence| command(0, 1, sequence).is_in_order(&log));
        assert_eq!(in_order, [false, true, false]);
    }

    #[test]
    fn the_first_entry_of_a_process_supersedes_the_earlier_processes_of_its_disk() {
        let log = [command(0, 1, 0), command(1, 1, 0), command(0, 2, 1), command(0, 2, 0)];

        assert!(command(0, 1, 1).is_in_order(&log[..3]));
        assert!(!command(0, 1, 1).is_in_order(&log));
        assert!(command(0, 2, 1).is_in_order(&log));
        assert!(command(1, 1, 1).is_in_order(&log));
    }
}
