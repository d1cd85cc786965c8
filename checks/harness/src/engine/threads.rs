//! Threads for the searches.
//!
//! A search that runs alone uses all of its allowed threads. Concurrent searches get one thread each, which
//! avoids synchronization. When a search finishes, the remaining searches borrow its thread. A [`ThreadBudget`]
//! counts the idle threads.
//!
//! `std` instantiates its thread code for each closure type. Boxing the closures gives one instance for all models.
//!
//! If the code behaves alike on every thread, the verdicts and the counterexamples do not depend on the number of
//! threads. Neither do the states on which a search tests `Hash` and determinism. To ensure that, a search uses one
//! thread for its first 10,000 steps, and for a level in which it expects to reach a limit on states. These tests are
//! samples: if a `Hash` merges two states outside the sample, the threads decide which of them is searched. In a search
//! that stops at a violation or a panic, other threads may also report a faulty `Hash` in the rest of that level.

use std::{
    panic::resume_unwind,
    sync::{Condvar, Mutex, MutexGuard, PoisonError},
    thread,
    time::Duration,
};

/// The work of one thread.
pub(crate) type Work<'a> = Box<dyn FnOnce() + Send + 'a>;

/// The stack size of a worker. It matches a main thread's, because deeply nested states recurse.
pub(crate) const STACK: usize = 8 << 20;

/// Runs `here` on this thread and each of the `others` on its own thread. Returns when all have finished. Without
/// `others` no thread is started, so the code under test sees the caller's thread-locals.
///
/// # Panics
/// If one of them panics, with the same payload.
pub(crate) fn at_once<'a>(here: Box<dyn FnOnce() + 'a>, others: Vec<Work<'a>>) {
    thread::scope(|scope| {
        let spawn = |work: Work<'a>| {
            let thread = thread::Builder::new().stack_size(STACK).spawn_scoped(scope, || {
                let _silence = crate::logs::silence();
                work();
            });
            thread.expect("expected the system to start a thread")
        };
        let threads: Vec<_> = others.into_iter().map(spawn).collect();
        let _silence = crate::logs::silence();
        here();
        for thread in threads {
            thread.join().unwrap_or_else(|panic| resume_unwind(panic));
        }
    });
}

/// A counting semaphore for the idle threads that concurrent searches share.
#[derive(Debug)]
pub struct ThreadBudget {
    /// It is negative while more tests run than the budget has threads.
    free: Mutex<isize>,
    returned: Condvar,
}

/// Threads borrowed from a [`ThreadBudget`]. Dropping this value returns them.
pub(crate) struct Lent<'a> {
    budget: Option<&'a ThreadBudget>,
    pub(crate) threads: usize,
}

/// How often a caller that waits for a thread checks whether it still needs one.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

impl ThreadBudget {
    /// A budget of `threads` threads, all idle.
    pub(crate) fn new(threads: usize) -> ThreadBudget {
        ThreadBudget { free: Mutex::new(threads.cast_signed()), returned: Condvar::new() }
    }

    /// Counts the calling thread as busy, even if the budget has no idle one.
    pub(crate) fn occupy(&self) -> Lent<'_> {
        *self.free() -= 1;
        Lent { budget: Some(self), threads: 1 }
    }

    fn free(&self) -> MutexGuard<'_, isize> {
        self.free.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Borrows up to `wanted` threads without blocking. Without a budget, grants all of them.
    pub(crate) fn lend(budget: Option<&ThreadBudget>, wanted: usize) -> Lent<'_> {
        let threads = budget.map_or(wanted, |budget| {
            let mut free = budget.free();
            let threads = wanted.min(usize::try_from(*free).unwrap_or(0));
            *free -= threads.cast_signed();
            threads
        });
        Lent { budget, threads }
    }

    /// Blocks until one thread is free, and borrows it. Returns `None` if `is_over` becomes true first.
    pub(crate) fn wait<'a>(budget: Option<&'a ThreadBudget>, is_over: &dyn Fn() -> bool) -> Option<Lent<'a>> {
        loop {
            let lent = ThreadBudget::lend(budget, 1);
            if lent.threads == 1 {
                return Some(lent);
            }
            let budget = budget.filter(|_| !is_over())?;
            drop(budget.returned.wait_timeout_while(budget.free(), POLL_INTERVAL, |free| *free <= 0));
        }
    }
}

impl Drop for Lent<'_> {
    fn drop(&mut self) {
        if let Some(budget) = self.budget.filter(|_| self.threads > 0) {
            *budget.free() += self.threads.cast_signed();
            budget.returned.notify_all();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thread_is_lent_to_one_borrower_at_a_time() {
        let budget = ThreadBudget::new(2);
        let first = ThreadBudget::wait(Some(&budget), &|| false).expect("expected a free thread budget");
        let more = ThreadBudget::lend(Some(&budget), 5);
        assert_eq!((more.threads, ThreadBudget::lend(Some(&budget), 5).threads), (1, 0));
        assert!(ThreadBudget::wait(Some(&budget), &|| true).is_none(), "no thread is free");
        drop((first, more));
        assert_eq!(ThreadBudget::lend(Some(&budget), 5).threads, 2);
        assert_eq!(ThreadBudget::lend(None, 5).threads, 5, "without a budget, every request is granted");
    }

    #[test]
    fn nothing_is_lent_while_more_tests_run_than_there_are_threads() {
        let budget = ThreadBudget::new(2);
        let mut tests = Vec::from_iter((0..3).map(|_| budget.occupy()));

        for idle in [0, 0, 1] {
            assert_eq!(ThreadBudget::lend(Some(&budget), 5).threads, idle);
            tests.pop();
        }
    }
}
