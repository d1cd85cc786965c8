//! Whether somebody has learned of a run's failure.
//!
//! A failure is a panic, and a runtime may swallow the panics of its tasks. So an oracle repeats a failure when it is
//! dropped, unless the failure was *received*.

use super::lock;
use std::cell::RefCell;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Mutex};

thread_local! {
    static SIMULATED: RefCell<Option<Receipt>> = const { RefCell::new(None) };
}

/// Shared by the runs of all oracles within one run of a simulation.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Receipt {
    is_signed: Arc<AtomicBool>,
    /// `None` if nobody will call [`Receipt::conclude`].
    inner_runs: Option<Arc<Mutex<Vec<InnerRun>>>>,
}

/// A run of an oracle that was created inside the simulation. A killed host may hold it, and drops nothing.
pub(super) struct InnerRun {
    pub(super) judge: Box<dyn FnOnce() + Send>,
    /// Reports the result of its oracle, unless that is done.
    pub(super) conclude: Box<dyn FnOnce() + Send>,
}

impl fmt::Debug for InnerRun {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("InnerRun").finish_non_exhaustive()
    }
}

impl Receipt {
    /// A receipt whose owner calls [`Receipt::conclude`] at the end of its run.
    pub fn concluding() -> Receipt {
        Receipt { inner_runs: Some(Arc::default()), ..Receipt::default() }
    }

    /// Does what dropping them would do for the oracles that were created inside the simulation.
    ///
    /// # Panics
    /// If such an oracle has a failure that nobody has received, or has checked nothing.
    pub fn conclude(&self) {
        let Some(runs) = &self.inner_runs else { return };
        let runs = std::mem::take(&mut *lock(runs));

        let mut conclusions = Vec::new();
        for run in runs {
            (run.judge)();
            conclusions.push(run.conclude);
        }
        for conclude in conclusions {
            conclude();
        }
    }

    pub(super) fn follow(&self, run: InnerRun) {
        if let Some(runs) = &self.inner_runs {
            lock(runs).push(run);
        }
    }

    /// Like [`stay_on_thread`](super::stay_on_thread). The runs that start on this thread also get this receipt.
    pub fn enter(&self) {
        SIMULATED.set(Some(self.clone()));
    }

    /// Declares that the simulation reports a failure of its run, so that no oracle has to.
    pub fn sign(&self) {
        self.is_signed.store(true, SeqCst);
    }

    pub(super) fn is_signed(&self) -> bool {
        self.is_signed.load(SeqCst)
    }

    /// The receipt of the simulation on this thread, if there is one.
    pub(super) fn current() -> Option<Receipt> {
        SIMULATED.try_with(|receipt| receipt.borrow().clone()).ok().flatten()
    }
}
