//! The retry budget that all threads share.

use crate::balance::message::Retries;
use crate::sync::{AtomicU64, Ordering, try_update};

/// The remaining retry budget. Requests only read it while it is full, and write it only to refill it after a retry.
#[derive(Debug)]
pub(super) struct RetryBudget {
    /// The remaining budget, in hundredths of a retry.
    left: AtomicU64,
    /// The [`Retries`] settings packed into one atomic, so that a reload changes `burst` and `percent` at once.
    retries: AtomicU64,
}

impl RetryBudget {
    pub(super) fn new(retries: Retries) -> Self {
        RetryBudget { left: AtomicU64::new(retries.first()), retries: AtomicU64::new(to_word(retries)) }
    }

    /// Applies new settings. The budget is not refilled, and is capped if the burst shrinks.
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

    /// Whether a request would add to the budget. Usually it would not, because the budget is full.
    #[inline]
    pub(super) fn can_earn(&self) -> bool {
        let left = self.left.load(Ordering::Relaxed);
        self.retries().earn(left, 1) != left
    }

    /// Adds one request's contribution to the budget.
    #[cold]
    pub(super) fn earn(&self) {
        let next = |left| Some(self.retries().earn(left, 1));
        // This cannot fail, because `next` always returns `Some`.
        let _ = self.left.try_update(Ordering::Relaxed, Ordering::Relaxed, next);
    }

    /// Spends one retry. Returns whether the budget allowed it.
    pub(super) fn take(&self) -> bool {
        let retries = self.retries();
        let mut is_allowed = false;
        let mut spend = |left| {
            let new_requests = 0;
            let (rest, has_retry) = retries.take(left, new_requests);
            is_allowed = has_retry;
            rest
        };

        // This cannot fail, because the closure always returns `Some`.
        try_update(&self.left, |left| Some(spend(left)));
        is_allowed
    }
}

fn to_word(Retries { burst, percent }: Retries) -> u64 {
    u64::from(burst) << u32::BITS | u64::from(percent)
}
