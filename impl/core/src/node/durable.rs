//! The records that a node writes to disk, and the durable state that results from replaying them.
//!
//! [`Write`] and [`Checkpoint`] are a stored format, and their encoding is positional. Never reorder or
//! change a variant or a field: append a new variant.
//!
//! A *checkpoint* is a record that completes a snapshot of the slots before `upto`, and repeats all other
//! durable state, so that older records can be deleted. A *run* is a batch of consecutive slots with one
//! ballot. `partial` collects the chunks of an unfinished snapshot, and its field `of` is the total number of
//! chunks.

use super::{entry::Entry, fault::Fault, membership::Membership, snapshot::Chunk};
use crate::batch::Batch;
use crate::paxos::{self, Ballot, Slot, Snapshot, Value};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

type LogDurable = paxos::Durable<Entry, Chunk>;

/// One record that a node writes to its disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Write {
    /// A record of the Paxos replica. Before the first start, the program that runs the node gives the empty
    /// disk a unique id by writing [`paxos::Write::Epoch`].
    ///
    /// The chunks of a snapshot ([`paxos::Write::Chunk`]) take effect only once a `Checkpoint` record
    /// completes the snapshot, because recovery ignores an unfinished snapshot. So the program may write
    /// chunks to a separate file, which must be durable before the checkpoint is. A chunk with index 0 begins
    /// a new snapshot.
    Log(paxos::Write<Entry, Chunk>),
    /// The node has started this many times.
    Started(u32),
    /// Marks the most recently written snapshot as complete, and holds a copy of all durable state outside
    /// the snapshot. Once this record is durable, all earlier records except that snapshot's chunks may be
    /// deleted.
    Checkpoint(Box<Checkpoint>),
    /// The node has entered a new configuration. Applying this record drops the old configuration's Paxos
    /// promise and votes. It also truncates the log after the entry that changed the membership (the stop
    /// entry).
    #[non_exhaustive]
    Configured {
        /// The slot after the stop entry. Every earlier slot is chosen.
        upto: Slot,
        /// Whether the node may vote in the new configuration.
        admitted: bool,
        /// The configuration.
        membership: Arc<Membership>,
    },
    /// The node is quarantined: it has stopped voting and serving, because its disk cannot be trusted. It
    /// writes no further records to this disk.
    Quarantined(Fault),
}

impl Write {
    /// Whether a node could have written this record. Check this before applying a record of unknown origin,
    /// because an out-of-range slot number could overflow.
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

/// All of a node's durable state except the chunks of its snapshot. The membership is not repeated here: it
/// is read from the snapshot.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Checkpoint {
    /// The first slot that the snapshot does not cover.
    upto: Slot,
    starts: u32,
    epoch: u64,
    admitted: bool,
    known: Vec<(NodeId, u64)>,
    incarnation: u32,
    promised: Ballot,
    chosen: Slot,
    /// The accepted and learned values from slot `upto` on, as runs of consecutive slots. Each run has its
    /// first slot, its ballot and its values.
    runs: Vec<(Slot, Ballot, Batch<Value<Entry>>)>,
}

impl Checkpoint {
    /// Builds a checkpoint from the replica's durable state `log`, just after a snapshot was completed.
    /// `starts` is the node's start counter.
    pub(super) fn of(log: &LogDurable, starts: u32) -> Checkpoint {
        // The pattern names every field, so that adding a field fails to compile until the checkpoint stores
        // it too.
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

    /// The first slot that this checkpoint's snapshot does not cover.
    pub fn upto(&self) -> Slot {
        self.upto
    }

    /// Rebuilds the durable state from this checkpoint and the chunks of its snapshot.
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
    /// The durable state of the Paxos replica.
    pub fn log(&self) -> &paxos::Durable<Entry, Chunk> {
        &self.log
    }

    /// The configuration to which the Paxos promise and the accepted values on this disk belong; `None` for
    /// configuration 0.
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

    /// The replica's durable state, without the chunks of an unfinished snapshot.
    pub(super) fn recovered_log(&self) -> LogDurable {
        LogDurable { partial: None, ..self.log.clone() }
    }

    /// Applies one disk record to the durable state.
    ///
    /// A checkpoint record replaces all earlier state, and takes its snapshot from the chunk records before
    /// it. So deleting any other earlier record does not change the result. If any of the snapshot's chunks
    /// is missing, the snapshot is left empty, and the node then reports it as unreadable.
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
