//! The set of visited fingerprints, and the links from states to their parents. This is all that a search
//! stores for an expanded state.
//!
//! Open addressing over buckets of one cache line with three fingerprints each, so that most lookups touch memory once.
//! Threads insert concurrently: a thread claims a slot by compare-and-swap, fills it, then publishes it. Only growing
//! needs exclusive access; the search holds the table in an `RwLock` for that.
//!
//! The home bucket of a fingerprint is given by its high bits, scaled to the number of buckets. The order of
//! fingerprints therefore stays the same when the table grows, so growing streams through memory and frees the old
//! table while it fills the new one.
//!
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//! * A slot holds the `low` and `high` half of a fingerprint, and a *mark*: `EMPTY`, `BUSY` while a thread
//!   fills it, or the state's id plus `BASE`.
//! * A *piece* is one allocation of buckets or links.

use std::hint::{select_unpredictable, spin_loop};
use std::ops::Range;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering::*};

/// Slots per bucket: three slots of 8 + 8 + 4 bytes fit into a 64-byte cache line.
const SLOTS: usize = 3;
/// The number of buckets per piece. The table allocates and frees memory in pieces of 256 KiB.
const BUCKETS_PER_PIECE: usize = 4096;
/// The number of parent links in one allocation (64 KiB).
const LINKS_PER_PIECE: usize = 8192;
/// The load factor, as a fraction, at which the table grows. Above it, many lookups overflow into further buckets.
const MAX_LOAD: (u64, u64) = (11, 16);
/// A table of up to this many pieces (48 MiB) already grows when it is half full. At this size the extra memory
/// is cheap, and it saves probes and moves.
const SMALL: usize = 192;
/// The number of ids that a thread reserves at a time from the shared counter, to reduce contention.
const BLOCK: u32 = 256;

const EMPTY: u32 = 0;
const BUSY: u32 = 1;
/// An occupied slot stores a *mark*: the state's id plus `BASE`. The offset keeps marks distinct from `EMPTY`
/// and `BUSY`.
const BASE: u32 = 2;
/// The maximum number of states, given 32-bit ids.
pub(crate) const MAX_STATES: u32 = u32::MAX - 1024 * BLOCK;

#[derive(Default)]
#[repr(align(64))]
struct Bucket {
    low: [AtomicU64; SLOTS],
    high: [AtomicU64; SLOTS],
    mark: [AtomicU32; SLOTS],
}

impl Bucket {
    /// Whether `slot` holds the fingerprint with these halves.
    #[inline(always)]
    fn holds(&self, slot: usize, low: u64, high: u64) -> bool {
        self.low[slot].load(Relaxed) == low && self.high[slot].load(Relaxed) == high
    }

    /// Scans the bucket for a fingerprint. Returns its mark (the state id plus [`BASE`]), or [`EMPTY`] if it is
    /// absent. Also returns the number of leading slots that are completely written. The scan is branch-free,
    /// because the matching slot is unpredictable.
    #[inline(always)]
    fn scan(&self, low: u64, high: u64) -> (u32, usize) {
        let mut found = EMPTY;
        let mut filled = 0;
        let mut is_published = true;
        for slot in 0..SLOTS {
            let mark = self.mark[slot].load(Acquire);
            let difference = (self.low[slot].load(Relaxed) ^ low) | (self.high[slot].load(Relaxed) ^ high);
            is_published &= mark >= BASE;
            found = select_unpredictable(is_published & (difference == 0), mark, found);
            filled += usize::from(is_published);
        }
        (found, filled)
    }
}

fn empty_piece() -> Box<[Bucket]> {
    std::iter::repeat_with(Bucket::default).take(BUCKETS_PER_PIECE).collect()
}

/// The rule that selects which parent link to keep when a new state is reached more than once.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LinkRule {
    /// Keep the first link found. Used by a single thread, which processes a level in order.
    First,
    /// Keep the smallest link. Used by several threads, so that the result does not depend on their timing.
    Least {
        /// The first id of the level being generated. The parent links of states with lower ids are final.
        fresh: u32,
    },
}

/// The result of an insertion.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Seen {
    /// The state was not seen before, and now has this id.
    New(u32),
    /// A state seen before.
    Known,
    /// The state was seen before, and its parent link was replaced by the given, smaller link.
    Lowered(u32),
}

/// State ids reserved for one thread.
#[derive(Default)]
pub(crate) struct Ids(Range<u32>);

impl Ids {
    fn take(&mut self) -> u32 {
        self.0.next().expect("expected ids to be reserved before states are inserted")
    }

    /// Drops the remaining ids, so that the next one comes from a new reservation.
    pub(crate) fn discard(&mut self) {
        self.0 = 0..0;
    }
}

/// The fingerprint set and the parent links.
pub(crate) struct Table {
    pieces: Vec<Box<[Bucket]>>,
    /// While the table grows: emptied pieces that can be reused.
    spare: Vec<Box<[Bucket]>>,
    buckets: u64,
    links: Vec<Box<[AtomicU64]>>,
    next: AtomicU32,
    capacity: u32,
}

impl Table {
    /// An empty table with one piece of buckets.
    pub(crate) fn new() -> Self {
        let mut table = Table {
            pieces: Vec::new(),
            spare: Vec::new(),
            buckets: 0,
            links: Vec::new(),
            next: AtomicU32::new(0),
            capacity: 0,
        };
        table.set_size(1);
        table.allocate_all();
        table
    }

    /// The first id of the next reservation; all existing states have lower ids.
    pub(crate) fn next_id(&self) -> u32 {
        self.next.load(Relaxed)
    }

    /// Bytes of memory used.
    pub(crate) fn bytes(&self) -> u64 {
        let buckets = self.pieces.len() * BUCKETS_PER_PIECE * size_of::<Bucket>();
        let links = self.links.len() * LINKS_PER_PIECE * size_of::<u64>();
        (buckets + links) as u64
    }

    /// Ensures that `ids` holds at least `count` ids. Returns `false` if the table must grow first.
    #[inline]
    pub(crate) fn reserve(&self, ids: &mut Ids, count: usize) -> bool {
        ids.0.len() >= count || self.reserve_block(ids, count)
    }

    /// Takes at least `count` ids from the shared counter. Returns `false` if that would exceed the capacity.
    fn reserve_block(&self, ids: &mut Ids, count: usize) -> bool {
        let size = BLOCK.max(count as u32);
        let advance = |next: u32| next.checked_add(size).filter(|end| *end <= self.capacity);
        let Ok(start) = self.next.try_update(Relaxed, Relaxed, advance) else { return false };

        if ids.0.end == start {
            // The new block directly follows this thread's previous one, so extend the range. A single thread
            // thus numbers states in the order of discovery, without gaps.
            ids.0.end = start + size;
        } else {
            ids.0 = start..start + size;
        }
        true
    }

    /// The index of the bucket in which the probing for `fingerprint` begins.
    #[inline]
    fn home(&self, fingerprint: u128) -> usize {
        let high = (fingerprint >> 64) as u64;
        ((u128::from(high) * u128::from(self.buckets)) >> 64) as usize
    }

    /// The index of the bucket that is probed after the one at `index`.
    #[inline(always)]
    fn next_bucket(&self, index: usize) -> usize {
        if index + 1 == self.buckets as usize { 0 } else { index + 1 }
    }

    #[inline]
    fn bucket(&self, index: usize) -> &Bucket {
        &self.pieces[index / BUCKETS_PER_PIECE][index % BUCKETS_PER_PIECE]
    }

    /// Prefetches the home bucket of a fingerprint, and the next bucket. Calling this for a batch before
    /// inserting it overlaps the memory accesses.
    #[inline]
    pub(crate) fn touch(&self, fingerprint: u128) -> u32 {
        let home = self.home(fingerprint);
        let piece = &self.pieces[home / BUCKETS_PER_PIECE];
        piece[home % BUCKETS_PER_PIECE].mark[0].load(Relaxed)
            ^ piece[(home + 1) % BUCKETS_PER_PIECE].mark[0].load(Relaxed)
    }

    /// Inserts a fingerprint. If it is new, it gets an id from `ids`, and `link` becomes its parent link.
    #[inline(always)]
    pub(crate) fn insert(&self, fingerprint: u128, link: u64, ids: &mut Ids, link_rule: LinkRule) -> Seen {
        let low = fingerprint as u64;
        let high = (fingerprint >> 64) as u64;
        let mut index = self.home(fingerprint);
        loop {
            let bucket = self.bucket(index);
            // `found` is the fingerprint's mark, if it is among the first `filled` slots, which are fully
            // written.
            let (found, filled) = bucket.scan(low, high);
            if found != EMPTY {
                return self.seen_again(found - BASE, link, link_rule);
            }
            // A single thread can write the slot directly, without compare-and-swap.
            if link_rule == LinkRule::First && filled < SLOTS {
                return self.publish(bucket, filled, low, high, link, ids);
            }

            for slot in filled..SLOTS {
                let mut mark = bucket.mark[slot].load(Acquire);
                if mark == EMPTY {
                    match bucket.mark[slot].compare_exchange(EMPTY, BUSY, Acquire, Acquire) {
                        Ok(_) => return self.publish(bucket, slot, low, high, link, ids),
                        Err(other) => mark = other,
                    }
                }

                // Another thread is filling the slot, perhaps with the same fingerprint.
                while mark == BUSY {
                    spin_loop();
                    mark = bucket.mark[slot].load(Acquire);
                }

                if bucket.holds(slot, low, high) {
                    return self.seen_again(mark - BASE, link, link_rule);
                }
            }
            index = self.next_bucket(index);
        }
    }

    /// Like [`Table::insert`] for a state that is known. Returns false for any other, and does not insert it.
    #[inline]
    pub(crate) fn revisit(&self, fingerprint: u128, link: u64, link_rule: LinkRule) -> bool {
        let mut index = self.home(fingerprint);
        loop {
            let (found, filled) = self.bucket(index).scan(fingerprint as u64, (fingerprint >> 64) as u64);
            if found != EMPTY {
                self.seen_again(found - BASE, link, link_rule);
                return true;
            }
            if filled < SLOTS {
                return false;
            }
            index = self.next_bucket(index);
        }
    }

    /// The id of the state with this fingerprint, if it was inserted.
    pub(crate) fn find(&self, fingerprint: u128) -> Option<u32> {
        let low = fingerprint as u64;
        let high = (fingerprint >> 64) as u64;
        let mut index = self.home(fingerprint);
        loop {
            let bucket = self.bucket(index);
            for slot in 0..SLOTS {
                match bucket.mark[slot].load(Acquire) {
                    EMPTY => return None,
                    // Another thread is still filling this slot, so its state does not count as
                    // inserted yet.
                    BUSY => {}
                    mark if bucket.holds(slot, low, high) => return Some(mark - BASE),
                    _ => {}
                }
            }
            index = self.next_bucket(index);
        }
    }

    /// The fingerprint of the state `id`. This scans the whole table.
    pub(crate) fn fingerprint_of(&self, id: u32) -> Option<u128> {
        let mut entries = self.entries();
        let (low, high, _) = entries.find(|(_, _, mark)| *mark == id + BASE)?;
        Some(u128::from(high) << 64 | u128::from(low))
    }

    /// Fills a slot that this thread owns. The mark is written last, because it reveals the slot to other threads.
    #[inline]
    fn publish(&self, bucket: &Bucket, slot: usize, low: u64, high: u64, link: u64, ids: &mut Ids) -> Seen {
        let id = ids.take();
        bucket.low[slot].store(low, Relaxed);
        bucket.high[slot].store(high, Relaxed);
        self.set_link(id, link);
        bucket.mark[slot].store(id + BASE, Release);
        Seen::New(id)
    }

    /// Replaces the parent link of the known state `id` by `link` if the rule keeps the least link,
    /// `link` is smaller, and the state belongs to the level being generated.
    #[inline]
    fn seen_again(&self, id: u32, link: u64, link_rule: LinkRule) -> Seen {
        let LinkRule::Least { fresh } = link_rule else { return Seen::Known };
        if id < fresh || self.link(id) <= link {
            return Seen::Known;
        }
        let before = self.link_cell(id).fetch_min(link, Relaxed);
        if before > link { Seen::Lowered(id) } else { Seen::Known }
    }

    #[inline(always)]
    fn link_cell(&self, id: u32) -> &AtomicU64 {
        &self.links[id as usize / LINKS_PER_PIECE][id as usize % LINKS_PER_PIECE]
    }

    /// The parent link of a state: its parent, and the index of the action taken in the parent.
    #[inline]
    pub(crate) fn link(&self, id: u32) -> u64 {
        self.link_cell(id).load(Relaxed)
    }

    /// Sets the parent link of a state.
    #[inline]
    pub(crate) fn set_link(&self, id: u32, link: u64) {
        self.link_cell(id).store(link, Relaxed);
    }

    /// Whether the table cannot grow further because it has run out of ids.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.capacity == MAX_STATES
    }

    /// Grows the table by 50 %. Memory pieces emptied in the old table are reused in the new one.
    pub(crate) fn grow(&mut self) {
        let old = std::mem::take(&mut self.pieces);
        self.set_size(old.len() + old.len().div_ceil(2));

        for mut piece in old.into_iter().rev() {
            for bucket in piece.iter_mut().rev() {
                let Bucket { low, high, mark } = std::mem::take(bucket);
                for ((low, high), mark) in low.into_iter().zip(high).zip(mark) {
                    let mark = mark.into_inner();
                    if mark != EMPTY {
                        self.insert_absent(low.into_inner(), high.into_inner(), mark);
                    }
                }
            }
            self.spare.push(piece);
        }

        self.allocate_all();
        self.spare = Vec::new();
    }

    /// Inserts an entry that is known to be absent. Needs exclusive access.
    fn insert_absent(&mut self, low: u64, high: u64, mark: u32) {
        let mut index = self.home(u128::from(high) << 64 | u128::from(low));
        loop {
            let piece = &mut self.pieces[index / BUCKETS_PER_PIECE];
            // While the table grows, a piece is allocated on first use, if possible from those already
            // emptied.
            if piece.is_empty() {
                *piece = self.spare.pop().unwrap_or_else(empty_piece);
            }

            let bucket = &mut piece[index % BUCKETS_PER_PIECE];
            // Slots fill from the front, so the number of occupied slots is the index of the first free one.
            let slot: usize = bucket.mark.iter_mut().map(|mark| usize::from(*mark.get_mut() != EMPTY)).sum();
            if slot < SLOTS {
                *bucket.low[slot].get_mut() = low;
                *bucket.high[slot].get_mut() = high;
                *bucket.mark[slot].get_mut() = mark;
                return;
            }
            index = self.next_bucket(index);
        }
    }

    /// Every entry: the low and high half of the fingerprint, and the state id plus [`BASE`].
    fn entries(&self) -> impl Iterator<Item = (u64, u64, u32)> + '_ {
        self.pieces.iter().flat_map(|piece| piece.iter()).flat_map(|bucket| {
            (0..SLOTS).filter_map(move |slot| {
                let mark = bucket.mark[slot].load(Relaxed);
                (mark != EMPTY)
                    .then(|| (bucket.low[slot].load(Relaxed), bucket.high[slot].load(Relaxed), mark))
            })
        })
    }

    /// Replaces the buckets by this many unallocated pieces, and makes room for as many links as they can hold states.
    fn set_size(&mut self, pieces: usize) {
        self.pieces = std::iter::repeat_with(|| Box::from([])).take(pieces).collect();
        self.buckets = (pieces * BUCKETS_PER_PIECE) as u64;

        let (numerator, denominator) = if pieces <= SMALL { (1, 2) } else { MAX_LOAD };
        let room = self.buckets * SLOTS as u64 * numerator / denominator;
        self.capacity = room.min(u64::from(MAX_STATES)) as u32;

        let link_pieces = (self.capacity as usize).div_ceil(LINKS_PER_PIECE);
        self.links.resize_with(link_pieces, || {
            std::iter::repeat_with(|| AtomicU64::new(0)).take(LINKS_PER_PIECE).collect()
        });
    }

    fn allocate_all(&mut self) {
        for slot in self.pieces.iter_mut().filter(|slot| slot.is_empty()) {
            *slot = self.spare.pop().unwrap_or_else(empty_piece);
        }
    }
}
