//! Detects impure machines, by repeating the distinct local steps of a search after it.
//!
//! A step that uses a hash order or a random generator gives another result sooner or later. A large search meets
//! such code in many steps, and a small one in few. So the steps share one budget of repeats.
//!
//! A *local step* is one node's handling of one input. A machine is *impure* if the result depends on anything else.

use super::node::{self, CrashPoint, Step, Transition, Writes};
use super::{Checkable, Ghost, Node, Shared, WorldModel, wall_clock::TimestampFinder};
use crate::guard::quietly;
use quorate_machine::{Machine, NodeId};
use std::collections::BTreeMap;
use std::hash::Hash;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError};

/// The default number of repeats in one search.
const TOTAL: usize = 4_000;

/// The budget is split into at least this many shares. By default a share is then 200 repeats, which miss an outcome
/// of probability 0.1 less than once in 10⁹ searches.
const MIN_SHARES: usize = 20;

/// Steps are recorded for as long as each gets this many repeats.
const MIN_REPEATS: usize = 4;

const ADVICE: &str = "a machine must not use a real clock, a random generator or the order of a hash table: \
                      use `effects.now()`, `effects.choose(n)` and `BTreeMap`";

/// A local step, and the result that the search used.
pub(super) struct Recorded<M: Machine> {
    pub(super) id: NodeId,
    pub(super) node: Shared<Node<M>>,
    pub(super) step: Step<M>,
    pub(super) writes: Writes,
    pub(super) crash_point: Option<CrashPoint>,
    /// `None` for a delivery without effect.
    pub(super) result: Option<Arc<Transition<M>>>,
}

/// The first distinct local steps of the running search.
pub(super) struct Repeats<M: Machine> {
    total: usize,
    is_recording: AtomicBool,
    steps: Mutex<BTreeMap<u128, Recorded<M>>>,
}

impl<M: Machine> Default for Repeats<M> {
    fn default() -> Self {
        Repeats { total: TOTAL, is_recording: AtomicBool::new(false), steps: Mutex::default() }
    }
}

impl<M: Machine> Repeats<M> {
    /// Discards the steps of an earlier search, and starts recording unless the budget is 0.
    pub(super) fn begin(&self) {
        self.end();
        self.is_recording.store(self.total > 0, Relaxed);
    }

    /// Records a step under its key in the step cache.
    pub(super) fn record(&self, key: u128, step: &dyn Fn() -> Recorded<M>) {
        if !self.is_recording.load(Relaxed) {
            return;
        }

        let mut steps = self.steps.lock().unwrap_or_else(PoisonError::into_inner);
        steps.entry(key).or_insert_with(step);
        if steps.len() >= self.total / MIN_REPEATS {
            self.is_recording.store(false, Relaxed);
        }
    }

    /// Stops recording, and takes the recorded steps.
    pub(super) fn end(&self) -> BTreeMap<u128, Recorded<M>> {
        self.is_recording.store(false, Relaxed);
        std::mem::take(&mut self.steps.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl<M: Checkable, G: Ghost<M>> WorldModel<M, G> {
    /// Sets how many local steps a complete search repeats in all, to detect a machine that is not a function of its
    /// state and input. The default is 4,000. The first `total / 4` distinct steps share them evenly, and none gets
    /// more than a twentieth.
    pub fn repeats(mut self, total: usize) -> Self {
        self.repeats.total = total;
        self
    }

    /// Repeats the steps of a complete search. If one gives another result, fails the search and returns advice.
    pub(super) fn repeat_steps(&self, is_complete: bool) -> Option<String> {
        let steps = self.repeats.end();
        if !is_complete {
            return None;
        }

        // Hashing shows the finder the numbers in the results. If one resembles the current time, the repeats wait for
        // a later second, so that a reading of the wall clock differs.
        let mut finder = TimestampFinder::new();
        for recorded in steps.values() {
            if let Some(result) = &recorded.result {
                (result.node.driver(), result.node.unsynced(), &result.seen).hash(&mut finder);
            }
        }
        finder.wait_if_found();

        let times = self.repeats.total.div_ceil(steps.len().max(MIN_SHARES));
        for recorded in steps.values() {
            // The step did not panic in the search, so a panic is a different result too.
            if quietly(|| (0..times).all(|_| self.has_same_result(recorded))) != Ok(true) {
                self.reducing.fail_determinism(&recorded.step);
                return Some(ADVICE.to_owned());
            }
        }
        None
    }

    /// Performs a recorded step again, bypassing the step cache, and compares the results.
    fn has_same_result(&self, recorded: &Recorded<M>) -> bool {
        let Recorded { id, node, step, writes, crash_point, result } = recorded;
        let stage =
            node::perform(self.scope(), &self.interner, *id, Node::clone(node), step, *writes, *crash_point);
        match result {
            Some(result) => stage.matches(result),
            None => stage.is_idle(node),
        }
    }
}
