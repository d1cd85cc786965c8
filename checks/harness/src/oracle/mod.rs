//! Checks running code against a model in any test: a plain one, or one under proptest or loom.
//!
//! A test has one [`Oracle`], and starts an [`OracleRun`] for each execution of the code. It reports what the code did,
//! with the results that the code returned. The test panics if the model does not allow that, or if a claim breaks.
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
//! | acts in a known order | [`OracleRun::take`]; for a machine, [`OracleRun::input`] and [`OracleRun::synced`] | that order |
//! | promises linearizable calls | [`OracleRun::call`] | some order in which each call takes effect before it returns |
//! | may return stale results | [`OracleRun::relaxed_call`] | some order that keeps each caller's own order |
//!
//! The oracle synchronises only through the standard library, which loom cannot see, so it hides no race from loom.
//!
//! A runtime may swallow the panic of a task. So dropping the oracle repeats a failure, unless the test is already
//! panicking, a simulation has reported the failure, or the test has called [`Oracle::acknowledge`].
//!
//! A failure writes a trace, and a page that shows it. Both are named after the test, so under proptest they end up
//! holding the last failing case, which is the shrunk one.

mod call;
mod ends;
mod goals;
mod judge;
mod mapped;
mod observer;
mod receipt;
mod report;
mod run;
mod witness;

pub use call::Call;
#[doc(hidden)]
pub use receipt::Receipt;
pub use run::OracleRun;
pub use witness::Witness;

use crate::judge::Identity;
use crate::refine::Specification;
use crate::validate::Rules;
use quorate_spec::Claim;
use report::Totals;
use run::Shared;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread;

/// Makes oracles on this thread start no thread and write no file. A simulation that records its own trace calls this.
#[doc(hidden)]
pub fn stay_on_thread() {
    Receipt::default().enter();
}

/// Judges all runs of one test by the model `S`. [The module](self) has an example.
///
/// Dropping the oracle judges the runs that still exist, and panics if a run has failed and nobody has received that
/// failure.
///
/// When the oracle and its runs have been dropped, it prints the claims and the kinds of action that no run has exercised.
/// It panics then if no run has taken any action, or if a part of the mapping has had no effect: see [`Oracle::waive`].
pub struct Oracle<S: Specification> {
    rules: Arc<Rules<S>>,
    totals: Arc<Mutex<Totals>>,
    /// The runs that may still exist. Only the clones of the oracle share this list.
    runs: Arc<Mutex<Vec<Weak<Shared<S>>>>>,
    /// A clone may be dropped last within a task, which could swallow its panic.
    is_original: bool,
}

impl<S: Specification> Oracle<S> {
    /// An oracle for `model`. Create it outside the closure that loom or proptest repeats.
    pub fn new(model: S) -> Self {
        crate::user_code::guard::hush();
        let rules = Arc::new(Rules::new(model));
        let shared = Arc::clone(&rules);
        let missed_goal = Box::new(move |depth| goals::missed(&shared, depth));
        let totals = Totals::new(crate::test::short_name::<S>(), rules.model.kinds(), missed_goal);
        Oracle { rules, totals: Arc::new(Mutex::new(totals)), runs: Arc::default(), is_original: true }
    }

    /// Waives one of these demands. The `reason` is printed with the result.
    ///
    /// | `name` | without the waiver, the test fails if |
    /// |---|---|
    /// | the id of an `at_end` claim | the claim is false where a run is finished. With it, the claim must hold only if the model is at an end there |
    /// | `"goals"` | no run reaches a `sometimes` claim, although the model reaches one without a fault in as few actions as the longest run has |
    /// | `"inputs"` | the mapping has `map_input`, but no run reports an input |
    /// | `"writes"` | the mapping names an action for a write that [`OracleRun::outputs`] has skipped, and no run reports a write |
    ///
    /// # Panics
    /// If `name` is not one of these.
    #[must_use]
    #[track_caller]
    pub fn waive(self, name: &'static str, reason: &'static str) -> Self {
        let known = Vec::from_iter(
            self.rules.ends.iter().map(Claim::id).chain(["inputs", "writes", "goals", "steps"]),
        );
        assert!(known.contains(&name), "expected to waive one of {}, got {name}", known.join(", "));
        lock(&self.totals).waived.add(name, reason);
        self
    }

    /// Stores the result of the test under this name, so that the explorer's overview lists it among the checks, with
    /// a link to this call. If `identity` has the bound `preemptions`, the overview calls the runs interleavings.
    #[must_use]
    #[track_caller]
    pub fn listed_as(self, identity: Identity) -> Self {
        let caller = std::panic::Location::caller();
        lock(&self.totals).list_as(identity, crate::user_code::source::place(caller.file(), caller.line()));
        self
    }

    /// Prints each unexercised action or claim once for all such oracles of this model in the process, instead of once
    /// for each test. A listed result still has all its own caveats.
    #[doc(hidden)]
    #[must_use]
    pub fn sharing_caveats(self) -> Self {
        lock(&self.totals).shares_caveats = true;
        self
    }

    /// Starts a run in the model's initial state. If there are several, the run may begin in any of them.
    pub fn start(&self) -> OracleRun<S> {
        self.start_by(Arc::clone(&self.rules))
    }

    /// Like [`Oracle::start`], for a run in which the model has other parameters.
    pub fn start_with(&self, model: S) -> OracleRun<S> {
        self.start_by(Arc::new(Rules::new(model)))
    }

    /// Receives the failures so far, so that dropping the oracle does not repeat them. Returns the message of the latest,
    /// if there is one. Call this in a test that catches the panic of a run, or that examines the result of a proptest
    /// runner.
    pub fn acknowledge(&self) -> Option<String> {
        lock(&self.totals).receive()
    }

    /// The lines that will say what the runs so far leave open.
    #[doc(hidden)]
    pub fn caveats(&self) -> Vec<String> {
        lock(&self.totals).outcome().caveats()
    }

    fn start_by(&self, rules: Arc<Rules<S>>) -> OracleRun<S> {
        let run = OracleRun::new(rules, Arc::clone(&self.totals));
        let mut runs = lock(&self.runs);
        // Pruning only a full list keeps the cost of a start constant on average.
        if runs.len() == runs.capacity() {
            runs.retain(|run| run.strong_count() > 0);
        }
        runs.push(run.downgrade());
        run
    }
}

impl<S: Specification> Clone for Oracle<S> {
    fn clone(&self) -> Self {
        Oracle {
            rules: Arc::clone(&self.rules),
            totals: Arc::clone(&self.totals),
            runs: Arc::clone(&self.runs),
            is_original: false,
        }
    }
}

impl<S: Specification> Drop for Oracle<S> {
    fn drop(&mut self) {
        let is_last = Arc::strong_count(&self.runs) == 1;
        if !self.is_original && !is_last {
            return;
        }

        if !thread::panicking() {
            let runs = Vec::from_iter(lock(&self.runs).iter().filter_map(Weak::upgrade));
            // The holder of another clone may still be in the middle of a call.
            for run in runs.iter().filter(|run| is_last || !run.has_open_calls()) {
                run.judge_quietly();
            }
        }

        let failure = lock(&self.totals).receive();
        report::repeat(failure);
        lock(&self.totals).conclude_simulations();
    }
}

/// A model may panic under the lock, and proptest continues after a panic.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
