//! Configurations, and a member's disk. [`Configuration`], [`Succession`] and [`Audit`] are stored, and their encoding
//! is positional: never reorder or change a variant or a field.

use crate::paxos::quorum::Quorums;
use crate::paxos::{self, Slot};
use quorate_machine::{NodeId, Plain};
use serde::{Deserialize, Serialize};

/// One instance of Paxos after the first. It is the content of a stop entry.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Configuration {
    /// The epoch of the disk that proposed the first stop entry. It tells this cluster from another of the same members.
    pub cluster: u64,
    /// The number of stop entries up to this one.
    pub number: u64,
    /// For each voter, the epoch of the only disk with which it votes; `None` if it has not been seen yet.
    pub disks: Vec<Option<u64>>,
    /// The sizes of the quorums.
    pub quorums: Quorums,
}

impl Configuration {
    pub(super) fn disk_of(&self, node: NodeId) -> Option<u64> {
        self.disks.get(usize::from(node.0)).copied().flatten()
    }

    /// Whether `node` votes with the disk that has this epoch.
    pub(super) fn admits(&self, node: NodeId, epoch: u64) -> bool {
        self.disk_of(node) == Some(epoch)
    }
}

/// A log entry that can be a stop entry, or begin a leader's term.
pub trait Stop {
    /// The entry that begins this configuration.
    fn stop(next: Configuration) -> Self;

    /// The configuration that this entry begins, if any.
    fn next(&self) -> Option<&Configuration>;

    /// The entry that begins a term. A release that keeps no hash of its log must be unable to decode it.
    fn term() -> Self;

    /// The disk space without which this entry is refused.
    fn needed_room(&self) -> u64 {
        0
    }
}

/// The configurations that a member knows to be chosen, and the one in which it runs.
///
/// It keeps them all, since a snapshot does not say in which configuration it ends. Each takes a few dozen bytes.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct History {
    /// The configurations from number 1 on, each with its first slot.
    pub chosen: Vec<(Slot, Configuration)>,
    /// The configuration to which the promise and the votes on the disk belong.
    pub entered: u64,
}

impl History {
    /// `None` in configuration 0.
    pub(super) fn current(&self) -> Option<&Configuration> {
        let index = self.entered.checked_sub(1)?;
        self.chosen.get(index as usize).map(|(_, configuration)| configuration)
    }

    /// [`Configuration::cluster`], or 0 while no configuration is known.
    pub(super) fn cluster(&self) -> u64 {
        self.chosen.first().map_or(0, |(_, configuration)| configuration.cluster)
    }

    pub(super) fn is_foreign(&self, cluster: u64) -> bool {
        cluster != 0 && !self.chosen.is_empty() && cluster != self.cluster()
    }

    /// The number of the latest known configuration that begins at or before `slot`.
    pub(super) fn deciding(&self, slot: Slot) -> u64 {
        self.chosen.partition_point(|(first, _)| *first <= slot) as u64
    }

    pub(super) fn is_next(&self, configuration: &Configuration) -> bool {
        configuration.number == self.chosen.len() as u64 + 1
    }

    pub(super) fn apply(&mut self, record: &Succession) {
        match record {
            Succession::Chosen(first, configuration) => self.chosen.push((*first, configuration.clone())),
            Succession::Entered { number, .. } => self.entered = *number,
        }
    }
}

/// A record about configurations.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Succession {
    /// The next configuration is chosen, and begins at this slot.
    Chosen(Slot, Configuration),
    /// The member has entered a configuration. That drops its promise, its votes, and its log from `upto` on.
    Entered {
        /// The configuration.
        number: u64,
        /// Every slot before this one is chosen.
        upto: Slot,
        /// Whether this disk votes.
        admitted: bool,
    },
}

/// Whether a member compares histories, and with what result.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Audit {
    /// It has executed no entry that begins a term.
    #[default]
    Off,
    /// Its log has a hash.
    Hashing,
    /// It has stopped for good, because its history differs from that of a majority.
    Diverged,
}

/// One record of a member's write-ahead log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Write<C, S> {
    /// A record of the replica.
    Log(paxos::Write<C, S>),
    /// A record of a snapshot that the member takes of its own state. A crash may lose these records alone, which
    /// only undoes the compaction. So a shell need not store them until it writes the whole [`Durable`].
    Compaction(paxos::Write<C, S>),
    /// A record about configurations.
    Succession(Succession),
    /// The new value of [`Durable::audit`].
    Audit(Audit),
}

/// The state of a member's disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Durable<C, S> {
    /// The disk of the replica.
    pub log: paxos::Durable<C, S>,
    /// Empty until the first stop entry is known to be chosen.
    pub history: History,
    /// The state of the comparison of histories.
    pub audit: Audit,
}

impl<C, S> Default for Durable<C, S> {
    fn default() -> Self {
        paxos::Durable::default().into()
    }
}

impl<C, S> From<paxos::Durable<C, S>> for Durable<C, S> {
    fn from(log: paxos::Durable<C, S>) -> Self {
        Durable { log, history: History::default(), audit: Audit::Off }
    }
}

impl<C: Plain, S: Plain> Durable<C, S> {
    pub(super) fn apply(&mut self, write: &Write<C, S>) {
        match write {
            Write::Log(write) | Write::Compaction(write) => self.log.apply(write),
            Write::Audit(audit) => self.audit = *audit,
            Write::Succession(record) => {
                self.history.apply(record);
                if let Succession::Entered { upto, admitted, .. } = *record {
                    let snapshot = self.log.snapshot.take();
                    self.log = paxos::Durable { snapshot, ..self.log.successor(upto, admitted) };
                }
            }
        }
    }
}
