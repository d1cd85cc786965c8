//! Threads for the searches.
//!
//! A search alone uses every thread that it may have. When there are many, each has one thread, which costs nothing for work
//! together, and the last ones take over the threads that the others leave: a [`ThreadBudget`] counts those that are free.
//!
//! `std` compiles its code for threads again for each closure that it is given. Here it is given one type of closure, whatever
//! model is searched.

use std::{
    panic::resume_unwind,
    sync::{Condvar, Mutex, MutexGuard, PoisonError},
    thread,
    time::Duration,
};

/// The work of one thread.
pub(crate) type Work<'a> = Box<dyn FnOnce() + Send + 'a>;

/// Does the work `here` on this thread and each of the `others` on a thread of its own, and returns when all is done.
///
/// # Panics
/// If one of them panics, with the same payload.
pub(crate) fn at_once<'a>(here: Option<Box<dyn FnOnce() + 'a>>, others: Vec<Work<'a>>) {
    thread::scope(|scope| {
        let threads: Vec<_> = others.into_iter().map(|work| scope.spawn(work)).collect();
        if let Some(here) = here {
            here();
        }
        for thread in threads {
            thread.join().unwrap_or_else(|panic| resume_unwind(panic));
        }
    });
}

/// The free threads of several searches that run at the same time.
#[derive(Debug)]
pub struct ThreadBudget {
    free: Mutex<usize>,
    returned: Condvar,
}

/// Threads of a [`ThreadBudget`], until this is dropped.
pub(crate) struct Lent<'a> {
    crew: Option<&'a ThreadBudget>,
    pub(crate) threads: usize,
}

/// The time after which somebody who waits for a thread looks whether he still needs one.
const LOOK: Duration = Duration::from_millis(20);

impl ThreadBudget {
    /// A crew of `threads` threads, all of them free.
    pub(crate) fn new(threads: usize) -> ThreadBudget {
        ThreadBudget { free: Mutex::new(threads), returned: Condvar::new() }
    }

    fn free(&self) -> MutexGuard<'_, usize> {
        self.free.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Up to `most` threads; without a crew, all of them.
    pub(crate) fn lend(crew: Option<&ThreadBudget>, most: usize) -> Lent<'_> {
        let threads = crew.map_or(most, |crew| {
            let mut free = crew.free();
            let threads = most.min(*free);
            *free -= threads;
            threads
        });
        Lent { crew, threads }
    }

    /// One thread, as soon as there is one. `None` if `is_over` before that.
    pub(crate) fn wait<'a>(crew: Option<&'a ThreadBudget>, is_over: &dyn Fn() -> bool) -> Option<Lent<'a>> {
        loop {
            let lent = ThreadBudget::lend(crew, 1);
            if lent.threads == 1 {
                return Some(lent);
            }
            let crew = crew.filter(|_| !is_over())?;
            drop(crew.returned.wait_timeout_while(crew.free(), LOOK, |free| *free == 0));
        }
    }
}

impl Drop for Lent<'_> {
    fn drop(&mut self) {
        if let Some(crew) = self.crew.filter(|_| self.threads > 0) {
            *crew.free() += self.threads;
            crew.returned.notify_all();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thread_has_one_user_at_a_time() {
        let crew = ThreadBudget::new(2);
        let first = ThreadBudget::wait(Some(&crew), &|| false).expect("all are free");
        let more = ThreadBudget::lend(Some(&crew), 5);
        assert_eq!((more.threads, ThreadBudget::lend(Some(&crew), 5).threads), (1, 0));
        assert!(ThreadBudget::wait(Some(&crew), &|| true).is_none(), "nobody returns one");
        drop((first, more));
        assert_eq!(ThreadBudget::lend(Some(&crew), 5).threads, 2);
        assert_eq!(ThreadBudget::lend(None, 5).threads, 5, "a search alone has all that it may have");
    }
}
