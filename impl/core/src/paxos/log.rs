//! A growing sequence of numbered slots, some of them empty, whose prefix can be truncated.
//!
//! Values arrive in batches that share one tag, and are stored as those batches. So writing or reading a thousand
//! slots is one step. The batching is not observable: logs with the same contents compare, hash and print alike.
//!
//! A stored batch is a *run*, which covers the slots `first..end()`. In Paxos, its tag is the ballot of the votes.
//! The *offset* is the first slot that is not truncated. `end` and `upto` are exclusive.

use crate::batch::Batch;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::{fmt, hash, ops::Range};

/// The slots `offset..end`. Each slot is empty, or holds a value and a tag (in Paxos, the ballot). The last
/// slot is never empty.
#[derive(Clone, Serialize, Deserialize)]
pub struct Log<K, T> {
    offset: u64,
    /// The filled slots, as runs in ascending order. Runs are never empty and do not overlap.
    runs: VecDeque<Run<K, T>>,
}

/// Consecutive filled slots with the same tag.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Run<K, T> {
    /// The number of the run's first slot.
    pub first: u64,
    /// The tag that the slots share.
    pub tag: K,
    /// The value of each slot, in order.
    pub values: Batch<T>,
}

impl<K: Copy, T> Run<K, T> {
    /// The slot number just after the run's last slot.
    pub fn end(&self) -> u64 {
        self.first + self.values.len() as u64
    }

    /// The part of the run that lies within `slots`, which must overlap it.
    fn within(&self, slots: Range<u64>) -> Self {
        let first = self.first.max(slots.start);
        let end = self.end().min(slots.end);
        let values = if first == self.first && end == self.end() {
            self.values.clone()
        } else {
            self.values.part((first - self.first) as usize..(end - self.first) as usize)
        };
        Run { first, tag: self.tag, values }
    }
}

impl<K, T> Default for Log<K, T> {
    fn default() -> Self {
        Log { offset: 0, runs: VecDeque::new() }
    }
}

impl<K: Copy, T> Log<K, T> {
    /// The first slot that has not been truncated.
    pub fn offset(&self) -> u64 {
        self.offset
    }

    /// The slot number just after the last filled slot; the offset if no slot is filled.
    pub fn end(&self) -> u64 {
        self.runs.back().map_or(self.offset, Run::end)
    }

    /// The tag and the value at `slot`; `None` if it is empty, truncated, or past the end.
    pub fn get(&self, slot: u64) -> Option<(K, &T)> {
        let run = self.run_at(slot)?;
        Some((run.tag, &run.values[(slot - run.first) as usize]))
    }

    /// The run that holds `slot`.
    #[inline]
    pub fn run_at(&self, slot: u64) -> Option<&Run<K, T>> {
        self.runs.get(self.first_ending_after(slot)).filter(|run| run.first <= slot)
    }

    /// The first slot at or after `from` that is empty or has a tag other than `tag`.
    #[inline(always)]
    pub fn tagged_upto(&self, from: u64, tag: K) -> u64
    where
        K: PartialEq,
    {
        if let Some(newest) = self.runs.back().filter(|run| run.first <= from) {
            return if newest.tag == tag { newest.end().max(from) } else { from };
        }
        self.tagged_among_older(from, tag)
    }

    /// The slow path of [`Log::tagged_upto`], for a slot before the newest run.
    ///
    /// Returns the first slot from `from` on that is empty or has another tag.
    fn tagged_among_older(&self, from: u64, tag: K) -> u64
    where
        K: PartialEq,
    {
        let mut upto = from;
        for run in self.runs.range(self.first_ending_after(from)..) {
            if run.tag != tag || run.first > upto {
                break;
            }
            upto = run.end();
        }
        upto
    }

    /// Fills the slots from `first` on. Truncated slots are skipped, and a gap before `first` stays empty.
    #[inline(always)]
    pub fn put(&mut self, first: u64, tag: K, values: Batch<T>) {
        if values.is_empty() {
            return;
        }
        if first >= self.end() {
            self.runs.push_back(Run { first, tag, values });
        } else {
            self.put_over(Run { first, tag, values });
        }
    }

    /// The slow path of [`Log::put`], for a run that begins before the end of the log.
    #[cold]
    fn put_over(&mut self, new: Run<K, T>) {
        if new.end() <= self.offset {
            return;
        }

        let untruncated = if new.first < self.offset { new.within(self.offset..u64::MAX) } else { new };
        self.replace(untruncated);
    }

    /// Inserts a run in place of whatever its slots hold.
    fn replace(&mut self, new: Run<K, T>) {
        let start = self.first_ending_after(new.first);
        let overlapping = self.runs.range(start..).take_while(|run| run.first < new.end()).count();

        // The first and the last overlapping run keep their parts outside the new one.
        let mut before = None;
        let mut after = None;
        for old in self.runs.drain(start..start + overlapping) {
            if old.first < new.first {
                before = Some(old.within(0..new.first));
            }
            if old.end() > new.end() {
                after = Some(old.within(new.end()..u64::MAX));
            }
        }

        for (index, run) in [before, Some(new), after].into_iter().flatten().enumerate() {
            self.runs.insert(start + index, run);
        }
    }

    /// Truncates the slots before `offset`; a no-op if they are already truncated.
    pub fn cut(&mut self, offset: u64) {
        if offset <= self.offset {
            return;
        }

        self.offset = offset;
        self.runs.drain(..self.first_ending_after(offset));
        if let Some(run) = self.runs.front_mut().filter(|run| run.first < offset) {
            *run = run.within(offset..u64::MAX);
        }
    }

    /// The filled slots within `slots`, grouped into runs.
    pub fn runs(&self, slots: Range<u64>) -> impl Iterator<Item = Run<K, T>> {
        let from = self.first_ending_after(slots.start);
        let wanted = slots.clone();
        let overlapping = self.runs.range(from..).take_while(move |run| run.first < wanted.end);
        overlapping.map(move |run| run.within(slots.clone()))
    }

    /// Every slot, filled or empty, from `from` to the end, with its number. Starts at the offset if that is later.
    pub fn iter_from(&self, from: u64) -> impl Iterator<Item = (u64, Option<(K, &T)>)> {
        let from = from.max(self.offset);
        let mut runs = self.runs.range(self.first_ending_after(from)..).peekable();

        (from..self.end()).map(move |slot| {
            // Move on to the next run once this slot is past the current one.
            runs.next_if(|run| run.end() <= slot);
            let run = runs.peek().filter(|run| run.first <= slot);
            (slot, run.map(|run| (run.tag, &run.values[(slot - run.first) as usize])))
        })
    }

    /// The index of the first run that ends after `slot`. Most callers want a recent slot, so this is an
    /// exponential search from the newest run.
    fn first_ending_after(&self, slot: u64) -> usize {
        if let Some(newest) = self.runs.back().filter(|run| run.first <= slot) {
            return if slot < newest.end() { self.runs.len() - 1 } else { self.runs.len() };
        }

        // The result is in `low..=high`. Double the step backwards until a run ends at or before the slot.
        let mut low = 0;
        let mut high = self.runs.len().saturating_sub(1);
        let mut step = 1;
        while let Some(index) = high.checked_sub(step) {
            let run = &self.runs[index];
            if run.end() <= slot {
                low = index + 1;
                break;
            }
            if run.first <= slot {
                return index;
            }

            high = index;
            step *= 2;
        }

        // Binary search in what is left.
        while low < high {
            let middle = low + (high - low) / 2;
            if self.runs[middle].end() <= slot {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        high
    }
}

impl<K: Copy + PartialEq, T: PartialEq> PartialEq for Log<K, T> {
    fn eq(&self, other: &Self) -> bool {
        self.offset == other.offset
            && self.end() == other.end()
            && self.iter_from(0).zip(other.iter_from(0)).all(|(left, right)| left == right)
    }
}

impl<K: Copy + Eq, T: Eq> Eq for Log<K, T> {}

impl<K: Copy + hash::Hash, T: hash::Hash> hash::Hash for Log<K, T> {
    fn hash<H: hash::Hasher>(&self, state: &mut H) {
        (self.offset, self.end()).hash(state);
        for (_, held) in self.iter_from(0) {
            held.hash(state);
        }
    }
}

impl<K: Copy + fmt::Debug, T: fmt::Debug> fmt::Debug for Log<K, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let filled = self.iter_from(0).filter_map(|(slot, held)| Some((slot, held?)));
        f.debug_map().entries(filled).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    fn contents(log: &Log<u8, u64>) -> Vec<(u64, Option<(u8, u64)>)> {
        log.iter_from(0).map(|(slot, held)| (slot, held.map(|(tag, value)| (tag, *value)))).collect()
    }

    #[test]
    fn a_slot_past_the_end_leaves_a_hole() {
        let mut log = Log::default();
        log.put(2, 1, Batch::one(20));
        assert_eq!((log.get(0), log.get(2), log.end()), (None, Some((1, &20)), 3));
        log.put(0, 2, Batch::one(0));
        assert_eq!(contents(&log), [(0, Some((2, 0))), (1, None), (2, Some((1, 20)))]);
    }

    #[test]
    fn truncated_slots_cannot_be_filled_again() {
        let mut log = Log::default();
        log.put(0, 1, (0..4).collect());
        log.cut(3);
        log.put(1, 2, (1..3).collect());
        assert_eq!((log.offset(), log.get(1), log.get(3), log.end()), (3, None, Some((1, &3)), 4));
        log.cut(9);
        assert_eq!((log.offset(), log.end()), (9, 9));
        log.put(8, 2, (8..10).collect());
        assert_eq!(contents(&log), [(9, Some((2, 9)))]);
    }

    #[test]
    fn reading_outside_the_filled_slots_finds_nothing() {
        let mut log: Log<u8, u64> = Log::default();
        log.put(5, 0, Batch::one(5));
        assert_eq!((log.get(u64::MAX), log.get(0)), (None, None));
        assert_eq!(log.iter_from(u64::MAX).count() + log.runs(7..u64::MAX).count(), 0);
    }

    /// Writes three short runs in every possible overlap, and compares the log with a map from slot to value.
    #[test]
    fn overlapping_runs_behave_like_a_map() {
        let shapes: Vec<(u64, u64)> =
            (0..6).flat_map(|first| (1..4).map(move |length| (first, length))).collect();
        for a in &shapes {
            for b in &shapes {
                for c in &shapes {
                    let (mut log, mut map, mut singles) = (Log::default(), BTreeMap::new(), Log::default());
                    for (tag, (first, length)) in (0..).zip([a, b, c]) {
                        log.put(*first, tag, (*first..first + length).collect());
                        for slot in *first..first + length {
                            map.insert(slot, tag);
                            singles.put(slot, tag, Batch::one(slot));
                        }
                    }
                    let full: BTreeMap<_, _> =
                        contents(&log).into_iter().filter_map(|(s, h)| Some((s, h?.0))).collect();
                    assert_eq!(full, map, "{a:?} {b:?} {c:?}");
                    assert_eq!(log, singles);
                    let by_runs = log.runs(2..5).flat_map(|run| run.first..run.end());
                    assert!(by_runs.eq(map.range(2..5).map(|(slot, _)| *slot)), "{a:?} {b:?} {c:?}");
                }
            }
        }
    }
}
