//! The records of a node's disk, and the state that they fold into.
//!
//! [`Write`] and [`Checkpoint`] are a stored format, and their encoding is positional. Never reorder or change a variant or a field:
//! append a new variant.
//!
//! A *checkpoint* completes a snapshot of the slots before `upto`, and restates the rest of the disk. A *run* is a
//! batch of consecutive slots with one ballot. `partial` collects a snapshot's chunks, and is whole once it has
//! `of` of them.

use super::{entry::Entry, fault::Fault, membership::Membership, snapshot::Chunk};
use crate::batch::Batch;
use crate::paxos::{self, Ballot, Slot, Snapshot, Value};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

type LogDurable = paxos::Durable<Entry, Chunk>;

/// One record of the disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Write {
    /// A record of the Paxos replica. The program writes [`paxos::Write::Epoch`] to an empty disk before the first start.
    ///
    /// The chunks of a snapshot ([`paxos::Write::Chunk`]) matter only once their checkpoint follows: recovery ignores an unfinished
    /// snapshot. So they can go to a file of their own, which must be durable before the checkpoint is. A first chunk begins a new snapshot.
    Log(paxos::Write<Entry, Chunk>),
    /// The node has started this many times.
    Started(u32),
    /// Completes the snapshot whose chunks were written last, and restates everything else that the disk holds. Once this record is
    /// durable, all earlier records except those chunks may be deleted.
    Checkpoint(Box<Checkpoint>),
    /// The node has entered a configuration. Every promise and vote is dropped, and so is the log after the stop entry.
    #[non_exhaustive]
    Configured {
        /// The slot after the stop entry. Every earlier slot is chosen.
        upto: Slot,
        /// Whether this disk votes in the configuration.
        admitted: bool,
        /// The configuration.
        membership: Arc<Membership>,
    },
    /// The node is quarantined. It is the last record of its disk.
    Quarantined(Fault),
}

impl Write {
    /// Whether a node could have written this record. Check it before folding a record of unknown origin, whose slots could overflow.
    pub fn is_plausible(&self) -> bool {
        match self {
            Write::Log(paxos::Write::Accept { first, .. } | paxos::Write::Learned { first, .. }) => {
                *first <= Slot::LIMIT
            }
            Write::Checkpoint(checkpoint) => checkpoint.runs.iter().all(|(first, ..)| *first <= Slot::LIMIT),
            Write::Configured { upto, membership, .. } => *upto <= Slot::LIMIT && membership.is_valid(),
            Write::Log(_) | Write::Started(_) | Write::Quarantined(_) => true,
        }
    }
}

/// Everything on a disk except the chunks of its snapshot. Its configuration is that of the snapshot.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Checkpoint {
    /// The snapshot reflects every slot before this one.
    upto: Slot,
    starts: u32,
    epoch: u64,
    admitted: bool,
    known: Vec<(NodeId, u64)>,
    incarnation: u32,
    promised: Ballot,
    chosen: Slot,
    /// The votes and learned values from `upto` on: runs of values, each with its first slot and its ballot.
    runs: Vec<(Slot, Ballot, Batch<Value<Entry>>)>,
}

impl Checkpoint {
    /// The checkpoint of the replica's disk `log`, whose newest snapshot was just completed. `starts` is the node's start counter.
    pub(super) fn of(log: &LogDurable, starts: u32) -> Checkpoint {
        // Every field is named, so that a new one does not compile until it is restated.
        let LogDurable {
            epoch,
            admitted,
            known,
            incarnation,
            promised,
            log: slots,
            chosen,
            snapshot: _,
            partial: _,
        } = log;

        let upto = log.snapshot_upto();
        let runs = slots.runs(upto.0..slots.end());

        Checkpoint {
            upto,
            starts,
            epoch: *epoch,
            admitted: *admitted,
            known: known.iter().map(|(node, epoch)| (*node, *epoch)).collect(),
            incarnation: *incarnation,
            promised: *promised,
            chosen: *chosen,
            runs: runs.map(|run| (Slot(run.first), run.tag, run.values)).collect(),
        }
    }

    /// The snapshot of this checkpoint reflects every slot before this one.
    pub fn upto(&self) -> Slot {
        self.upto
    }

    /// The disk that consists of this record and these chunks.
    fn restore(&self, chunks: Vec<Chunk>) -> Durable {
        let membership = Chunk::membership(&chunks).cloned();
        let mut log = LogDurable {
            epoch: self.epoch,
            admitted: self.admitted,
            known: self.known.iter().copied().collect(),
            incarnation: self.incarnation,
            promised: self.promised,
            chosen: self.chosen,
            snapshot: Some(Snapshot { upto: self.upto, chunks }),
            ..LogDurable::default()
        };

        log.log.cut(self.upto.0);
        for (first, ballot, values) in &self.runs {
            log.log.put(first.0, *ballot, values.clone());
        }

        Durable { log, starts: self.starts, membership, fault: None }
    }
}

/// The state of a node's disk, from which it recovers after a crash.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Durable {
    log: LogDurable,
    starts: u32,
    #[serde(default)]
    membership: Option<Arc<Membership>>,
    #[serde(default)]
    fault: Option<Fault>,
}

impl Durable {
    /// The part that belongs to the Paxos replica.
    pub fn log(&self) -> &paxos::Durable<Entry, Chunk> {
        &self.log
    }

    /// The configuration to which the promise and the votes belong; `None` for configuration 0.
    pub fn membership(&self) -> Option<&Arc<Membership>> {
        self.membership.as_ref()
    }

    /// How often the node has started from this disk.
    pub fn starts(&self) -> u32 {
        self.starts
    }

    /// The reason why the node was quarantined, if it was.
    pub fn fault(&self) -> Option<Fault> {
        self.fault
    }

    /// The replica's part without an unfinished snapshot.
    pub(super) fn recovered_log(&self) -> LogDurable {
        LogDurable { partial: None, ..self.log.clone() }
    }

    /// Folds one record into the state.
    ///
    /// A checkpoint keeps nothing of the earlier state but the chunks, so a disk without the earlier records folds to the same state.
    /// Without its chunks it leaves an empty snapshot, which the node refuses.
    pub(super) fn apply(&mut self, write: &Write) {
        match write {
            Write::Log(write) => self.log.apply(write),
            Write::Quarantined(fault) => self.fault = Some(*fault),
            Write::Started(starts) => self.starts = *starts,
            Write::Checkpoint(checkpoint) => {
                let partial = self.log.partial.take();
                let whole =
                    partial.filter(|partial| partial.upto == checkpoint.upto && partial.next() == partial.of);
                *self = checkpoint.restore(whole.map(|partial| partial.chunks).unwrap_or_default());
            }
            Write::Configured { upto, admitted, membership } => {
                self.log = self.log.successor(*upto, *admitted);
                self.membership = Some(Arc::clone(membership));
            }
        }
    }
}
