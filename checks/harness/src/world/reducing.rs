//! The state of the reduction during a search: its method, its counts, and the premises that failed.

use super::Checkable;
use super::local::{Checked, Reduction, Refuted, Surprise};
use super::node::{Step, Transition};
use quorate_machine::Machine;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError, RwLock};

/// Occasions of a kind that are all checked; of later ones a sample is.
const ALL_OF: u64 = 10_000;

/// How messages are dropped in the search that is running.
pub(crate) enum Reducer<M: Machine> {
    /// By the local graph of the machine.
    Graph(Reduction<M>),
    /// By the scope's own statement.
    Stated(Checked<M>),
}

impl<M: Checkable> Reducer<M> {
    /// Is the result of the search void?
    pub(super) fn is_void(&self) -> bool {
        match self {
            Reducer::Graph(graph) => graph.is_void(),
            Reducer::Stated(checked) => checked.is_refuted(),
        }
    }

    /// Is there nothing more to be learned from the search?
    pub(super) fn is_over(&self) -> bool {
        match self {
            Reducer::Graph(graph) => graph.is_over(),
            Reducer::Stated(checked) => checked.is_over(),
        }
    }
}

/// The state of the reduction in the running search.
pub(crate) struct Reducing<M: Machine> {
    now: RwLock<Option<Arc<Reducer<M>>>>,
    /// For which variants of messages earlier searches refuted the scope's own statement.
    pub(super) refuted: Mutex<Vec<Refuted<M>>>,
    /// Steps that earlier searches took and their graphs did not have.
    pub(super) learned: Mutex<Vec<Surprise<M>>>,
    pub(super) remembered: AtomicU64,
    pub(super) dropped: AtomicU64,
    pub(super) tried: AtomicU64,
    pub(super) failures: Mutex<BTreeSet<String>>,
}

impl<M: Machine> Default for Reducing<M> {
    fn default() -> Self {
        Reducing {
            now: RwLock::default(),
            refuted: Mutex::default(),
            learned: Mutex::default(),
            remembered: AtomicU64::new(0),
            dropped: AtomicU64::new(0),
            tried: AtomicU64::new(0),
            failures: Mutex::default(),
        }
    }
}

impl<M: Checkable> Reducing<M> {
    /// The local graph by which messages are dropped now, if any are.
    pub(super) fn current(&self) -> Option<Arc<Reducer<M>>> {
        self.now.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(super) fn set(&self, reduction: Option<Reducer<M>>) {
        *self.now.write().unwrap_or_else(PoisonError::into_inner) = reduction.map(Arc::new);
    }

    pub(super) fn fail(&self, failure: String) {
        self.failures.lock().unwrap_or_else(PoisonError::into_inner).insert(failure);
    }

    /// Is this remembered step one of those that are computed again: the first 10,000, and one in 1,000 after?
    pub(super) fn is_sampled(&self, key: u128) -> bool {
        (self.remembered.load(Relaxed) < ALL_OF && self.remembered.fetch_add(1, Relaxed) < ALL_OF)
            || ((key >> 64) as u64).is_multiple_of(1_000)
    }

    /// A step that was remembered must be what it is when it is computed again.
    pub(super) fn compare(&self, one: &Transition<M>, other: &Transition<M>, step: &Step<M>) {
        if one.node != other.node || one.seen != other.seen || one.unsynced_at != other.unsynced_at {
            self.fail(format!(
                "the machine is not a function of its state and input: {step:?} led to two different results"
            ));
        }
    }
}
