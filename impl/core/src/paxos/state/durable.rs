//! The contents of a disk, and the effect of each record of the write-ahead log.
//!
//! `chosen` and `upto` are exclusive slot bounds, and `cut` is the first slot that a truncation keeps. `at` is a
//! chunk's index, and `of` the number of chunks. An *epoch* is the unique id of a disk, which is *admitted* once it
//! may vote.

use crate::batch::Batch;
use crate::paxos::log::Log;
use crate::paxos::message::{Ballot, Entry, Slot, Value};
use quorate_flat::Map;
use quorate_machine::{NodeId, Plain};
use serde::{Deserialize, Serialize};

/// One record of the write-ahead log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Write<C, S = ()> {
    /// The replica's incarnation number, written before the incarnation creates its first ballot.
    Incarnation(u32),
    /// The disk's epoch: a random, non-zero id that distinguishes it from every other disk of this replica. To detect
    /// lost disks, the I/O shell writes this as the first record of an empty disk, before it starts the replica.
    Epoch(u64),
    /// Records the epoch (unique id) of a peer's disk. Only the first epoch that the peer announces is
    /// recorded.
    Known {
        /// The owner of the disk.
        node: NodeId,
        /// The epoch.
        epoch: u64,
    },
    /// Enough peers have recorded this epoch (unique id) of the replica's disk, so the replica may vote.
    Admitted(u64),
    /// A promise: the replica will accept nothing at a ballot below this one.
    Promise(Ballot),
    /// Values accepted at `ballot`, for the slots from `first` on. The record also serves as a promise for `ballot`.
    Accept {
        /// The ballot.
        ballot: Ballot,
        /// The slot of the first value.
        first: Slot,
        /// The values.
        values: Batch<Value<C>>,
    },
    /// The log's values before this slot are chosen.
    Chosen(Slot),
    /// Chosen values learned from another replica, for the slots from `first` on. They extend the chosen prefix to
    /// their end.
    Learned {
        /// The slot of the first entry.
        first: Slot,
        /// The entries. Their ballots are ignored, because learning is not voting.
        entries: Batch<Entry<C>>,
    },
    /// The next chunk of a snapshot. Chunk 0 discards any other partial snapshot.
    Chunk {
        /// The snapshot is the state after exactly the slots before this one.
        upto: Slot,
        /// The chunk's index, from 0.
        at: u32,
        /// The total number of chunks.
        of: u32,
        /// The chunk.
        chunk: S,
    },
    /// The partial snapshot is complete, and replaces the previous snapshot. Every slot before `upto` is chosen.
    Snapshot {
        /// One past the last slot that the snapshot covers.
        upto: Slot,
        /// The log is truncated below this slot, which is at most `upto`.
        cut: Slot,
    },
}

/// A snapshot: the application's state after executing exactly the slots before `upto`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Snapshot<S> {
    /// One past the last slot that the snapshot covers.
    pub upto: Slot,
    /// All chunks, in order.
    pub chunks: Vec<S>,
}

/// An incomplete snapshot, which is being captured locally or received.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Partial<S> {
    /// One past the last slot that the snapshot covers.
    pub upto: Slot,
    /// The total number of chunks.
    pub of: u32,
    /// The chunks stored so far. There are fewer than `of`, unless the replica crashed after writing the last
    /// chunk and before writing [`Write::Snapshot`].
    pub chunks: Vec<S>,
}

/// A replica's durable state: everything that survives a crash.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Durable<C, S = ()> {
    /// The disk's epoch (unique id); 0 if lost disks are not detected. With 0 the replica votes from the
    /// start, and its disk must never be replaced.
    pub epoch: u64,
    /// Whether enough peers have recorded this disk's epoch (unique id), so that the replica may vote.
    pub admitted: bool,
    /// For each peer, the first disk epoch (unique disk id) that the peer announced to this replica.
    pub known: Map<NodeId, u64>,
    /// The last incarnation that created a ballot; 0 if none did.
    pub incarnation: u32,
    /// The highest ballot promised.
    pub promised: Ballot,
    /// The accepted or learned values, by slot.
    pub log: Log<Ballot, Value<C>>,
    /// The log's values before this slot are known to be chosen.
    pub chosen: Slot,
    /// The newest snapshot. It covers every slot that was truncated from the log.
    pub snapshot: Option<Snapshot<S>>,
    /// The incomplete snapshot that is being captured or received, if any.
    pub partial: Option<Partial<S>>,
}

impl<C, S> Default for Durable<C, S> {
    fn default() -> Self {
        Durable {
            epoch: 0,
            admitted: false,
            known: Map::new(),
            incarnation: 0,
            promised: Ballot::ZERO,
            log: Log::default(),
            chosen: Slot(0),
            snapshot: None,
            partial: None,
        }
    }
}

impl<C: Plain, S: Plain> Durable<C, S> {
    /// The state of a new disk after [`Write::Epoch`]. The shell writes that record, with a random number, to each
    /// empty disk before it starts the replica. `admission.rs` explains how such a disk is admitted.
    ///
    /// ```
    /// use quorate_core::paxos::{Durable, Write};
    ///
    /// let drawn = 0x5eed_cafe;
    /// let mut disk: Durable<u64> = Durable::default();
    /// disk.apply(&Write::Epoch(drawn));
    /// assert_eq!(disk, Durable::blank(drawn));
    /// assert!(!disk.may_vote(), "the other replicas do not know this disk yet");
    /// ```
    ///
    /// # Panics
    /// If `epoch` is 0, which is reserved for disks without an epoch.
    pub fn blank(epoch: u64) -> Self {
        assert!(epoch != 0, "expected a non-zero epoch: 0 is reserved for disks without one");
        Durable { epoch, ..Durable::default() }
    }

    /// Whether a replica with this disk may vote: the disk has no epoch, or was admitted.
    pub fn may_vote(&self) -> bool {
        self.epoch == 0 || self.admitted
    }

    /// The entry at `slot`.
    pub fn entry(&self, slot: Slot) -> Option<Entry<C>> {
        self.log.get(slot.0).map(|(ballot, value)| Entry { ballot, value: value.clone() })
    }

    /// The ballot of the entry at `slot`.
    pub fn vote(&self, slot: Slot) -> Option<Ballot> {
        self.log.run_at(slot.0).map(|run| run.tag)
    }

    /// The first slot at or after `from` that does not hold a vote at `ballot`.
    pub fn voted_upto(&self, ballot: Ballot, from: Slot) -> Slot {
        Slot(self.log.tagged_upto(from.0, ballot))
    }

    /// One past the last filled slot.
    pub fn end(&self) -> Slot {
        Slot(self.log.end())
    }

    /// One past the last slot that the newest snapshot covers; 0 if there is none.
    pub fn snapshot_upto(&self) -> Slot {
        self.snapshot.as_ref().map_or(Slot(0), |snapshot| snapshot.upto)
    }

    /// Applies one write. Both a running replica and crash recovery call this function, so their states cannot differ.
    #[inline(always)]
    pub fn apply(&mut self, write: &Write<C, S>) {
        match write {
            Write::Incarnation(incarnation) => self.incarnation = *incarnation,
            Write::Epoch(epoch) => self.epoch = *epoch,
            Write::Known { node, epoch } => {
                self.known.entry(*node).or_insert(*epoch);
            }
            Write::Admitted(epoch) => {
                if *epoch == self.epoch {
                    self.admitted = true;
                }
            }
            Write::Promise(ballot) => self.promised = self.promised.max(*ballot),
            Write::Accept { ballot, first, values } => self.store_votes(*ballot, *first, values),
            Write::Chosen(upto) => self.chosen = self.chosen.max(*upto),
            Write::Learned { first, entries } => self.learn(*first, entries),
            Write::Chunk { upto, at, of, chunk } => self.store_chunk(*upto, *at, *of, chunk),
            Write::Snapshot { upto, cut } => self.complete_snapshot(*upto, *cut),
        }
    }

    #[inline]
    fn store_votes(&mut self, ballot: Ballot, first: Slot, values: &Batch<Value<C>>) {
        if ballot > self.promised {
            self.promised = ballot;
        }
        self.log.put(first.0, ballot, values.clone());
    }

    /// Stores learned values. A slot that already holds the chosen value keeps its vote.
    fn learn(&mut self, first: Slot, entries: &[Entry<C>]) {
        let mut is_stored = Vec::with_capacity(entries.len());
        for (index, entry) in entries.iter().enumerate() {
            let Slot(slot) = first.after(index);
            is_stored.push(self.log.get(slot).is_some_and(|(_, held)| *held == entry.value));
        }

        // Each stretch of missing values becomes one run of the log.
        let mut start = 0;
        for stretch in is_stored.chunk_by(|left, right| left == right) {
            let end = start + stretch.len();
            if !is_stored[start] {
                let values = entries[start..end].iter().map(|entry| entry.value.clone()).collect();
                // A learned value is not a vote, which the zero ballot marks.
                self.log.put(first.after(start).0, Ballot::ZERO, values);
            }
            start = end;
        }

        self.chosen = self.chosen.max(first.after(entries.len()));
    }

    /// Stores a snapshot chunk. A chunk that is out of order is ignored; a correct replica never writes one.
    fn store_chunk(&mut self, upto: Slot, at: u32, of: u32, chunk: &S) {
        if at == 0 {
            self.partial = Some(Partial { upto, of, chunks: Vec::new() });
        }
        if let Some(partial) = self.partial.as_mut().filter(|partial| partial.expects(upto, at, of)) {
            partial.chunks.push(chunk.clone());
        }
    }

    /// Makes the partial snapshot that ends at `upto` the newest snapshot, and truncates the log below `cut`.
    fn complete_snapshot(&mut self, upto: Slot, cut: Slot) {
        let Some(partial) = self.partial.take_if(|partial| partial.upto == upto) else { return };
        self.snapshot = Some(Snapshot { upto, chunks: partial.chunks });
        self.log.cut(cut.0);
        self.chosen = self.chosen.max(upto);
    }
}

impl<S> Partial<S> {
    /// The position of the first chunk that is missing.
    pub fn next(&self) -> u32 {
        u32::try_from(self.chunks.len()).unwrap_or(u32::MAX)
    }

    /// Whether the chunk with these coordinates is the next one that this partial snapshot needs.
    pub fn expects(&self, upto: Slot, at: u32, of: u32) -> bool {
        (self.upto, self.next(), self.of) == (upto, at, of)
    }
}
