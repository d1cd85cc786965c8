//! Whether somebody has learned of a run's failure.
//!
//! A failure is a panic, and a runtime may swallow the panics of its tasks. So an oracle repeats a failure when it is
//! dropped, unless the failure was *received*.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

thread_local! {
    static SIMULATED: RefCell<Option<Receipt>> = const { RefCell::new(None) };
}

/// Shared by the runs of all oracles within one run of a simulation.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Receipt(Arc<AtomicBool>);

impl Receipt {
    /// Like [`stay_on_thread`](super::stay_on_thread). The runs that start on this thread also get this receipt.
    pub fn enter(&self) {
        SIMULATED.set(Some(self.clone()));
    }

    /// Declares that the simulation reports a failure of its run, so that no oracle has to.
    pub fn sign(&self) {
        self.0.store(true, SeqCst);
    }

    pub(super) fn is_signed(&self) -> bool {
        self.0.load(SeqCst)
    }

    /// The receipt of the simulation on this thread, if there is one.
    pub(super) fn current() -> Option<Receipt> {
        SIMULATED.try_with(|receipt| receipt.borrow().clone()).ok().flatten()
    }
}
