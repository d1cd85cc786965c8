//! Random runs on several threads, with the same result as on a single thread.

use super::sample::Sample;
use crate::check::Context;
use crate::engine::{ThreadBudget, Work, at_once, thread_nanoseconds};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, PoisonError};

/// The number of runs that a thread takes at a time.
const BLOCK: u64 = 4;

/// Whether no run may follow those of a sample.
type IsOver<'a> = &'a (dyn Fn(&Sample) -> bool + Sync);

/// Calls `sample` for one block of `seeds` at a time. The result equals that of a single thread, because the blocks after
/// the one that `is_over` are ignored. Also returns the CPU seconds of all threads, if the system reports them.
pub(super) fn spread(
    seeds: Range<u64>,
    context: &Context,
    sample: &(dyn Fn(Range<u64>) -> Sample + Sync),
    is_over: IsOver<'_>,
) -> (Sample, Option<f64>) {
    let next = AtomicU64::new(0);
    let has_ended = AtomicBool::new(false);
    let whole = Mutex::new(Whole::default());
    let nanoseconds = Mutex::new(Some(0));

    let start_of = |block: u64| seeds.start.saturating_add(block.saturating_mul(BLOCK));
    // The first block runs even without seeds, to detect a model that cannot start at all.
    let is_needless = |block: u64| has_ended.load(Relaxed) || (block > 0 && start_of(block) >= seeds.end);

    // The first thread already holds a slot in the thread budget.
    let work = |is_first: bool| {
        let began = thread_nanoseconds().unwrap_or(0);
        loop {
            let is_done = || is_needless(next.load(Relaxed));
            let _slot = if is_first { None } else { ThreadBudget::wait(context.crew.as_deref(), &is_done) };
            let block = next.fetch_add(1, Relaxed);
            if is_needless(block) {
                let mut sum = nanoseconds.lock().unwrap_or_else(PoisonError::into_inner);
                *sum = sum.zip(thread_nanoseconds()).map(|(sum, own): (u64, u64)| sum + own - began);
                return;
            }

            let part = sample(start_of(block)..start_of(block + 1).min(seeds.end));
            let mut whole = whole.lock().unwrap_or_else(PoisonError::into_inner);
            whole.take(block, part, is_over);
            has_ended.store(whole.is_over, Relaxed);
        }
    };
    let others = (1..context.threads).map(|_| -> Work<'_> { Box::new(|| work(false)) });
    at_once(Box::new(|| work(true)), others.collect());

    let nanoseconds = nanoseconds.into_inner().unwrap_or_else(PoisonError::into_inner);
    let whole = whole.into_inner().unwrap_or_else(PoisonError::into_inner);
    (whole.so_far, nanoseconds.map(|nanoseconds| nanoseconds as f64 / 1e9))
}

/// The samples of all blocks, merged in the order of their seeds.
#[derive(Default)]
struct Whole {
    so_far: Sample,
    /// The next block to merge.
    next_block: u64,
    /// The blocks that have finished before an earlier one.
    early: BTreeMap<u64, Sample>,
    is_over: bool,
}

impl Whole {
    fn take(&mut self, block: u64, part: Sample, is_over: IsOver<'_>) {
        self.early.insert(block, part);
        while let Some(part) = self.early.remove(&self.next_block).filter(|_| !self.is_over) {
            self.next_block += 1;
            self.is_over = is_over(&part);
            self.so_far.add(part);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verdict::Limit;

    /// Counts each seed as a run, and its value as steps. The seed `last` is cut.
    fn count(seeds: Range<u64>, last: u64) -> Sample {
        let mut sample = Sample::default();
        for seed in seeds {
            sample.counts.runs += 1;
            sample.counts.steps += seed;
            if seed == last {
                sample.cut = Some(Limit::Interrupted);
                break;
            }
        }
        sample
    }

    fn is_cut(sample: &Sample) -> bool {
        sample.cut.is_some()
    }

    fn totals(seeds: Range<u64>, threads: usize, last: u64) -> (u64, u64) {
        let context = Context { threads, ..Context::default() };
        let (sample, _) = spread(seeds, &context, &|seeds| count(seeds, last), &is_cut);
        (sample.counts.runs, sample.counts.steps)
    }

    #[test]
    fn several_threads_give_the_same_result_as_one_thread() {
        for threads in [1, 2, 5] {
            assert_eq!(totals(7..160, threads, u64::MAX), (153, (7..160).sum()));
            assert_eq!(totals(7..160, threads, 33), (27, (7..=33).sum()));
            assert_eq!(totals(5..5, threads, u64::MAX), (0, 0));
        }
    }

    #[test]
    fn blocks_are_merged_in_order_and_ignored_after_the_last_run() {
        let mut whole = Whole::default();
        whole.take(3, count(12..16, 4), &is_cut);
        whole.take(1, count(4..8, 4), &is_cut);
        assert_eq!((whole.so_far.counts.runs, whole.early.len()), (0, 2));

        whole.take(0, count(0..4, 4), &is_cut);
        whole.take(2, count(8..12, 4), &is_cut);
        assert_eq!((whole.so_far.counts.runs, whole.is_over), (5, true));
    }

    #[test]
    #[should_panic(expected = "outside of a run")]
    fn a_panic_outside_of_a_run_is_propagated() {
        let context = Context { threads: 2, ..Context::default() };
        drop(spread(0..40, &context, &|_| panic!("outside of a run"), &is_cut));
    }
}
