//! The local steps that a search records, so that `step/determinism.rs` can perform them again.

use crate::world::state::node::{CrashPoint, Step, Transition, Writes};
use crate::world::{Node, Shared};
use quorate_flat::Map;
use quorate_machine::{Machine, NodeId};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError};

/// The default number of repeats in one search.
const TOTAL: usize = 4_000;

/// The same for a replayed machine.
const REPLAYED_TOTAL: usize = 400;

/// Steps are recorded for as long as each gets this many repeats.
const MIN_REPEATS: usize = 4;

/// A local step, and the result that the search used.
pub(crate) struct Recorded<M: Machine> {
    pub(crate) id: NodeId,
    pub(crate) node: Shared<Node<M>>,
    pub(crate) step: Step<M>,
    pub(crate) writes: Writes,
    pub(crate) crash_point: Option<CrashPoint>,
    /// `None` for a delivery without effect.
    pub(crate) result: Option<Arc<Transition<M>>>,
}

/// The first distinct local steps of the running search.
pub(crate) struct Repeats<M: Machine> {
    pub(crate) total: usize,
    is_recording: AtomicBool,
    steps: Mutex<Map<u128, Recorded<M>>>,
}

impl<M: Machine> Default for Repeats<M> {
    fn default() -> Self {
        let total = if M::IS_REPLAYED { REPLAYED_TOTAL } else { TOTAL };
        Repeats { total, is_recording: AtomicBool::new(false), steps: Mutex::default() }
    }
}

impl<M: Machine> Repeats<M> {
    /// Discards the steps of an earlier search, and starts recording unless the budget is 0.
    pub(crate) fn begin(&self) {
        self.end();
        self.is_recording.store(self.total > 0, Relaxed);
    }

    /// Records a step under its key in the step cache.
    pub(crate) fn record(&self, key: u128, step: &dyn Fn() -> Recorded<M>) {
        if !self.is_recording.load(Relaxed) {
            return;
        }

        let mut steps = self.steps.lock().unwrap_or_else(PoisonError::into_inner);
        if !steps.contains_key(&key) {
            steps.insert(key, step());
        }
        if steps.len() >= self.total / MIN_REPEATS {
            self.is_recording.store(false, Relaxed);
        }
    }

    /// Stops recording, and takes the recorded steps.
    pub(crate) fn end(&self) -> Map<u128, Recorded<M>> {
        self.is_recording.store(false, Relaxed);
        std::mem::take(&mut self.steps.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
