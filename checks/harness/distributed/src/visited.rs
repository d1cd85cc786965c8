//! This process's shard of the visited fingerprints.
//!
//! Processes propose the successors that they find, each in the order of its states. Of the proposals for a new state,
//! the first one of the lowest process wins. That is the one that a single thread would have found first.
//!
//! The table uses open addressing over buckets of one cache line. It is divided into segments that grow one at a time,
//! so growing needs little extra memory. Owner, segment and bucket depend on different bits of a fingerprint.

use std::hint::{black_box, select_unpredictable};

const SLOTS: usize = 3;
const SEGMENTS: usize = 256;
/// The number of lookups whose memory accesses overlap.
const BATCH: usize = 32;

/// The process that stores a fingerprint.
#[inline(always)]
pub(crate) fn owner(print: u128, processes: usize) -> usize {
    ((u64::from((print >> 8) as u32) * processes as u64) >> 32) as usize
}

#[derive(Clone, Copy, Default)]
#[repr(align(64))]
struct Bucket {
    prints: [u128; SLOTS],
    /// States are numbered in the order of their insertion.
    ids: [u32; SLOTS],
    /// The process whose proposal is winning.
    finders: [u8; SLOTS],
    filled: u8,
}

#[derive(Clone)]
struct Segment {
    buckets: Vec<Bucket>,
    entries: usize,
}

impl Segment {
    #[inline(always)]
    fn home(&self, print: u128) -> usize {
        (((print >> 64) * self.buckets.len() as u128) >> 64) as usize
    }

    /// The slot that holds `print`, or else the free slot where it belongs.
    #[inline(always)]
    fn slot(&mut self, print: u128) -> (&mut Bucket, usize) {
        let mut index = self.home(print);
        loop {
            let bucket = &self.buckets[index];
            let at = |slot: usize, other| select_unpredictable(bucket.prints[slot] == print, slot, other);
            let slot = at(0, at(1, at(2, SLOTS))).min(bucket.filled.into());
            if slot < SLOTS {
                return (&mut self.buckets[index], slot);
            }
            index = if index + 1 == self.buckets.len() { 0 } else { index + 1 };
        }
    }

    #[cold]
    fn grow(&mut self) {
        let larger = vec![Bucket::default(); self.buckets.len() * 3 / 2];
        for old in &std::mem::replace(&mut self.buckets, larger) {
            for at in 0..old.filled.into() {
                let (new, slot) = self.slot(old.prints[at]);
                (new.prints[slot], new.ids[slot], new.finders[slot]) =
                    (old.prints[at], old.ids[at], old.finders[at]);
                new.filled += 1;
            }
        }
    }
}

pub(crate) struct Visited {
    segments: Vec<Segment>,
    /// The number of states of earlier levels.
    settled: u32,
    /// For each new state, the winning proposal: its number among those of its process, and in the low byte that process.
    winners: Vec<u64>,
    /// The number of proposals of each process in this level.
    proposals: Vec<u64>,
    checksum: u128,
}

impl Visited {
    pub(crate) fn new(processes: usize) -> Visited {
        let segments = vec![Segment { buckets: vec![Bucket::default(); 8], entries: 0 }; SEGMENTS];
        Visited { segments, settled: 0, winners: Vec::new(), proposals: vec![0; processes], checksum: 0 }
    }

    /// The number of new states in this level.
    pub(crate) fn fresh(&self) -> u64 {
        self.winners.len() as u64
    }

    /// Takes the next proposals of the process `from`: fingerprints of 16 bytes each.
    pub(crate) fn propose(&mut self, from: usize, prints: &[u8]) {
        let most = u64::from(self.settled) + self.fresh() + prints.len() as u64;
        assert!(most < u32::MAX.into(), "one process stores at most 4 billion states");
        let mut proposal = self.proposals[from] << 8 | from as u64;
        for batch in prints.as_chunks::<16>().0.chunks(BATCH) {
            let mut touched = 0;
            for print in batch {
                let segment = &self.segments[usize::from(print[7])];
                let home = segment.home(u128::from_le_bytes(*print));
                touched ^= segment.buckets[home].filled
                    ^ segment.buckets.get(home + 1).map_or(0, |next| next.filled);
            }
            black_box(touched);
            for print in batch {
                self.insert(print[7].into(), u128::from_le_bytes(*print), proposal);
                proposal += 1 << 8;
            }
        }
        self.proposals[from] = proposal >> 8;
    }

    #[inline(always)]
    fn insert(&mut self, segment: usize, print: u128, proposal: u64) {
        let (segment, from) = (&mut self.segments[segment], proposal as u8);
        let (bucket, slot) = segment.slot(print);
        if slot == usize::from(bucket.filled) {
            let id = self.settled + self.winners.len() as u32;
            (bucket.prints[slot], bucket.ids[slot], bucket.finders[slot]) = (print, id, from);
            bucket.filled += 1;
            self.winners.push(proposal);
            self.checksum = self.checksum.wrapping_add(print);
            segment.entries += 1;
            if segment.entries * 4 > segment.buckets.len() * SLOTS * 3 {
                segment.grow();
            }
        } else if (from < bucket.finders[slot]) & (bucket.ids[slot] >= self.settled) {
            bucket.finders[slot] = from;
            self.winners[(bucket.ids[slot] - self.settled) as usize] = proposal;
        }
    }

    /// Ends the level. Returns, for each process, one bit for each proposal that says whether it won; and the wrapping
    /// sum of the new fingerprints.
    pub(crate) fn settle(&mut self) -> (Vec<Vec<u8>>, u128) {
        let mut bits: Vec<_> =
            self.proposals.iter().map(|count| vec![0; count.div_ceil(8) as usize]).collect();
        self.settled += self.winners.len() as u32;
        for winner in self.winners.drain(..) {
            let number = (winner >> 8) as usize;
            bits[usize::from(winner as u8)][number / 8] |= 1 << (number % 8);
        }
        self.proposals.fill(0);
        (bits, std::mem::take(&mut self.checksum))
    }
}
