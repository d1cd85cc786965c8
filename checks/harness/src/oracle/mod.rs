//! Checks running code against a model in any test: a plain one, or one under proptest or loom.
//!
//! A test has one [`Oracle`], and starts a [`Run`] for each execution of the code. It reports what the code did, with the
//! results that the code returned. The test panics if the model does not allow that, or if a claim breaks.
//!
//! ```
//! use quorate::prelude::*;
//! use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
//!
#![doc = include_str!("../../snippets/seats.rs")]
//!
#![doc = include_str!("../../snippets/seats_model.rs")]
//!
//! let oracle = Oracle::new(Seats { capacity: 1 });
//! let run = oracle.start();
//! let free = AtomicU32::new(1);
//!
//! let buy = |buyer: &str| {
//!     let call = run.call(buyer);
//!     let seats = free.swap(0, SeqCst);
//!     call.returned(if seats > 0 { Action::Sell(seats) } else { Action::Refuse });
//! };
//! std::thread::scope(|threads| {
//!     threads.spawn(|| buy("first"));
//!     buy("second");
//! });
//! run.finish();
//! ```
//!
//! | the code | report it with | the oracle requires |
//! |---|---|---|
//! | acts in a known order | [`Run::take`], [`Run::outputs`], [`Run::observe`] | that order |
//! | promises linearizable calls | [`Run::call`] | some order in which each call takes effect before it returns |
//! | may return stale results | [`Run::relaxed_call`] | some order that keeps each caller's own order |
//!
//! The oracle synchronises only through the standard library, which loom cannot see, so it hides no race from loom.
//!
//! A failure writes a trace, and a page that shows it. Both are named after the test, so under proptest they end up
//! holding the last failing case, which is the shrunk one.

mod judge;
mod report;
mod run;
mod witness;

pub use run::{Call, Run};
pub use witness::Witness;

use crate::refine::Specification;
use crate::registry::Identity;
use crate::validate::Rules;
use report::Totals;
use std::cell::Cell;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

thread_local! {
    static STAYS_ON_THREAD: Cell<bool> = const { Cell::new(false) };
}

/// Makes oracles on this thread start no thread and write no file. A simulation that records its own trace calls this.
#[doc(hidden)]
pub fn stay_on_thread() {
    STAYS_ON_THREAD.set(true);
}

/// Judges all runs of one test by the model `S`. [The module](self) has an example.
///
/// When the oracle and its runs have been dropped, it prints the claims and the kinds of action that no run has exercised.
/// It panics then if no run has taken any action.
pub struct Oracle<S: Specification> {
    rules: Arc<Rules<S>>,
    totals: Arc<Mutex<Totals>>,
}

impl<S: Specification> Oracle<S> {
    /// An oracle for `model`. Create it outside the closure that loom or proptest repeats.
    pub fn new(model: S) -> Self {
        crate::guard::hush();
        let totals = Totals::new(crate::test::short_name::<S>(), model.kinds());
        Oracle { rules: Arc::new(Rules::new(model)), totals: Arc::new(Mutex::new(totals)) }
    }

    /// Stores the result of the test under this name, so that the explorer's overview lists it among the checks.
    #[must_use]
    pub fn listed_as(self, identity: Identity) -> Self {
        lock(&self.totals).list_as(identity);
        self
    }

    /// Starts a run in the model's initial state. If there are several, the run may begin in any of them.
    pub fn start(&self) -> Run<S> {
        Run::new(Arc::clone(&self.rules), Arc::clone(&self.totals))
    }

    /// Like [`Oracle::start`], for a run in which the model has other parameters.
    pub fn start_with(&self, model: S) -> Run<S> {
        Run::new(Arc::new(Rules::new(model)), Arc::clone(&self.totals))
    }
}

impl<S: Specification> Clone for Oracle<S> {
    fn clone(&self) -> Self {
        Oracle { rules: Arc::clone(&self.rules), totals: Arc::clone(&self.totals) }
    }
}

/// A model may panic under the lock, and proptest continues after a panic.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
