//! The state of the dead-message reduction during a search: its method, its statistics, and any assumptions
//! that failed.

use super::delays::Delays;
use super::local::{Checked, FIRST_DEPTH, MissingStep, Reduction, Refuted};
use super::trial::Trial;
use crate::world::state::node::{Step, Transition};
use crate::world::{Checkable, Event};
use quorate_machine::Machine;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};

/// The first this many hits in the step cache are all recomputed, to test that the machine is deterministic.
/// Later hits are sampled.
const EARLY_HITS: u64 = 2_000;

/// The same for a replayed machine, whose steps are slow, and check all earlier steps themselves.
const EARLY_REPLAYED_HITS: u64 = 100;

/// How messages are dropped in the search that is running.
pub(crate) enum Reducer<M: Machine> {
    /// By the local graph of the machine.
    Graph(Reduction<M>),
    /// By the scope's `dead` predicate.
    Stated(Checked<M>),
}

impl<M: Checkable> Reducer<M> {
    /// Whether there is a local graph to which `step`, the replica's part of `event`, is no news. The graph does not store
    /// deliveries without effect, and a truncated one promises nothing.
    #[inline]
    pub(crate) fn knows(&self, event: &Event<M>, step: &Transition<M>) -> bool {
        let Reducer::Graph(graph) = self else { return false };
        step.graph.load(Relaxed) == graph.serial
            || (step.idle && matches!(event, Event::Deliver(_)))
            || !graph.is_whole()
    }

    /// Whether the reduction was refuted, so that the search must restart.
    pub(crate) fn is_void(&self) -> bool {
        match self {
            Reducer::Graph(graph) => graph.is_void(),
            Reducer::Stated(checked) => checked.is_refuted(),
        }
    }

    /// Whether the reduction was refuted and the search has collected enough further refutations, so that it
    /// should stop.
    pub(crate) fn is_over(&self) -> bool {
        match self {
            Reducer::Graph(graph) => graph.is_over(),
            Reducer::Stated(checked) => checked.is_over(),
        }
    }
}

/// The state of the reduction in the running search.
pub(crate) struct Reducing<M: Machine> {
    now: RwLock<Option<Arc<Reducer<M>>>>,
    /// The message variants for which earlier searches refuted the scope's `dead` predicate.
    pub(crate) refuted: Mutex<Vec<Refuted<M>>>,
    /// Steps that earlier searches found missing from their local graphs.
    pub(crate) learned: Mutex<Vec<MissingStep<M>>>,
    /// Whether the local graph offers requests that the filter `asking` seems to refuse.
    pub(crate) ignores_filter: AtomicBool,
    /// The depth of the next local graph.
    pub(crate) depth: AtomicUsize,
    /// The number of hits in the step cache, up to [`EARLY_HITS`].
    pub(crate) cache_hits: AtomicU64,
    trial: Mutex<Trial<M>>,
    pub(crate) delays: Delays,
    /// The number of omitted delays that were checked against claims and bounds.
    pub(crate) delays_compared: AtomicU64,
    /// Whether user code has read something that dead messages affect.
    pub(crate) was_read: Arc<AtomicBool>,
    /// Whether the caches hold the steps of a local graph, some of which no run may take.
    pub(crate) has_tried_steps: AtomicBool,
    /// Whether such a read, or a collision among such steps, has made a search void. Later searches then drop no message.
    pub(crate) keeps_dead_messages: AtomicBool,
    /// The number of dropped messages that were checked against claims and bounds.
    pub(crate) tried: AtomicU64,
    pub(crate) failures: Mutex<BTreeSet<String>>,
}

impl<M: Machine> Default for Reducing<M> {
    fn default() -> Self {
        Reducing {
            now: RwLock::default(),
            refuted: Mutex::default(),
            learned: Mutex::default(),
            ignores_filter: AtomicBool::new(false),
            depth: FIRST_DEPTH.into(),
            cache_hits: AtomicU64::new(0),
            trial: Mutex::default(),
            delays: Delays::default(),
            delays_compared: AtomicU64::new(0),
            was_read: Arc::default(),
            has_tried_steps: AtomicBool::new(false),
            keeps_dead_messages: AtomicBool::new(false),
            tried: AtomicU64::new(0),
            failures: Mutex::default(),
        }
    }
}

impl<M: Checkable> Reducing<M> {
    /// The dead-message reducer of the running search; `None` if the search drops no messages.
    pub(crate) fn current(&self) -> Option<Arc<Reducer<M>>> {
        self.now.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn trial(&self) -> MutexGuard<'_, Trial<M>> {
        self.trial.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Keeps what the next graph needs of the steps that `graph` lacked. A shallow graph is made deeper instead, because
    /// a learned step weakens the reduction. Only requests must be learned even then.
    pub(crate) fn learn_from(&self, graph: &Reduction<M>) {
        let mut missing = graph.missing_steps();
        if graph.is_shallow && !missing.is_empty() {
            self.depth.store(self.depth.load(Relaxed).saturating_mul(2), Relaxed);
            missing.retain(|missing| matches!(missing.step, Step::Request { .. }));
        }
        self.learned.lock().unwrap_or_else(PoisonError::into_inner).append(&mut missing);
    }

    /// Whether the running search must start again: with a reduction, with a corrected one, or without one.
    pub(crate) fn is_void(&self) -> bool {
        if self.has_noticed_delays() {
            return true;
        }

        match self.current() {
            Some(reducer) => reducer.is_void() || self.was_read.load(Relaxed),
            None => self.trial().graph.is_some(),
        }
    }

    /// Whether the running search omits delays, although user code can tell.
    #[inline]
    pub(crate) fn has_noticed_delays(&self) -> bool {
        self.delays.are_omitted() && (self.delays.are_noticed() || self.was_read.load(Relaxed))
    }

    pub(crate) fn set(&self, reduction: Option<Reducer<M>>) {
        *self.now.write().unwrap_or_else(PoisonError::into_inner) = reduction.map(Arc::new);
    }

    pub(crate) fn fail(&self, failure: String) {
        self.failures.lock().unwrap_or_else(PoisonError::into_inner).insert(failure);
    }

    /// Whether to recompute this cached step as a check. True for the first cache hits, and one in 1,000 after that.
    #[inline]
    pub(crate) fn is_sampled(&self, key: u128) -> bool {
        let early = if M::IS_REPLAYED { EARLY_REPLAYED_HITS } else { EARLY_HITS };
        // The load spares all later hits a contended write.
        let is_early = self.cache_hits.load(Relaxed) < early && self.cache_hits.fetch_add(1, Relaxed) < early;
        is_early || self.is_always_sampled(key)
    }

    #[inline]
    pub(crate) fn is_always_sampled(&self, key: u128) -> bool {
        ((key >> 64) as u64).is_multiple_of(1_000)
    }

    /// Records a failure if a cached step differs from its recomputation.
    pub(crate) fn compare(&self, one: &Transition<M>, other: &Transition<M>, step: &Step<M>) {
        if one.node != other.node || one.seen != other.seen || one.unsynced_at != other.unsynced_at {
            self.fail_determinism(step);
        }
    }

    /// Records that `step` gave two different results.
    pub(crate) fn fail_determinism(&self, step: &Step<M>) {
        self.fail(format!(
            "the machine is not a function of its state and input: {step:?} led to two different results"
        ));
    }
}
