//! The retries that are left to all threads together.

use super::{Discipline, Sound};
use crate::balance::message::Retries;
use crate::sync::{AtomicU64, Ordering};
use std::marker::PhantomData;

/// The rest of the budget. Threads write here only after a request has failed, until the budget is full again.
#[derive(Debug)]
pub(super) struct Reserve<D = Sound> {
    /// In hundredths of a retry.
    left: AtomicU64,
    /// The [`Retries`] in one word, so that a reload changes both numbers at once.
    retries: AtomicU64,
    of: PhantomData<D>,
}

impl<D: Discipline> Reserve<D> {
    pub(super) fn new(retries: Retries) -> Self {
        Reserve {
            left: AtomicU64::new(retries.first()),
            retries: AtomicU64::new(to_word(retries)),
            of: PhantomData,
        }
    }

    /// Takes another budget. Spent retries stay spent, and those above a smaller burst are lost.
    pub(super) fn reload(&self, retries: Retries) {
        let is_smaller = retries.burst < self.retries().burst;
        self.retries.store(to_word(retries), Ordering::Relaxed);
        if is_smaller {
            self.left.fetch_min(retries.first(), Ordering::Relaxed);
        }
    }

    #[inline]
    fn retries(&self) -> Retries {
        let word = self.retries.load(Ordering::Relaxed);
        Retries { burst: (word >> u32::BITS) as u32, percent: word as u32 }
    }

    /// Whether a request would add to the budget. Mostly that is full.
    #[inline]
    pub(super) fn can_earn(&self) -> bool {
        let left = self.left.load(Ordering::Relaxed);
        self.retries().earn(left, 1) != left
    }

    /// Adds what a request has earned.
    #[cold]
    pub(super) fn earn(&self) {
        let next = |left| Some(self.retries().earn(left, 1));
        // It always succeeds, because there is a next value for every one.
        let _ = self.left.fetch_update(Ordering::Relaxed, Ordering::Relaxed, next);
    }

    /// Takes a retry. Returns whether there was one.
    pub(super) fn take(&self) -> bool {
        let retries = self.retries();
        let after = |left| retries.take(left, 0);
        let before = if D::IS_ATOMIC {
            let next = |left| Some(after(left).0);
            let (Ok(before) | Err(before)) =
                self.left.fetch_update(Ordering::Relaxed, Ordering::Relaxed, next);
            before
        } else {
            let before = self.left.load(Ordering::Relaxed);
            self.left.store(after(before).0, Ordering::Relaxed);
            before
        };
        after(before).1
    }
}

fn to_word(Retries { burst, percent }: Retries) -> u64 {
    u64::from(burst) << u32::BITS | u64::from(percent)
}
