//! What a scope computes and counts while it is checked.

use super::recorded_steps::Repeats;
use crate::engine::signals::expansion::PerState;
use crate::world::cache::interner::Interner;
use crate::world::cache::shared::next_serial;
use crate::world::caveats::excluded_steps::ExcludedKinds;
use crate::world::caveats::fired_timers::FiredTimers;
use crate::world::caveats::out_of_scope::OutOfScope;
use crate::world::caveats::sent_requests::SentRequests;
use crate::world::caveats::sent_variants::SentVariants;
use crate::world::extended::ClockEffect;
use crate::world::reduction::merge_threshold::Merging;
use crate::world::reduction::orbits::Orbits;
use crate::world::reduction::reducer::Reducing;
use crate::world::state::node::Transition;
use crate::world::{Checkable, Ghost, Memo, Scope};
use quorate_machine::NodeId;
use quorate_spec::Claim;
use std::any::Any;
use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, OnceLock, PoisonError, RwLock};

/// What a scope knows about its first starts. `step/initial.rs` fills it in.
#[derive(Default)]
pub(crate) struct FirstStart {
    /// The nodes whose first start does more than set timers.
    pub(crate) acting: OnceLock<Vec<NodeId>>,
    /// One order of starts for each distinct result, beginning with the order of the ids.
    pub(crate) orders: OnceLock<Vec<Vec<NodeId>>>,
    /// Whether runs also begin before the starts.
    pub(crate) is_shown: OnceLock<bool>,
}

/// The part of a [`Scope`] that is derived from its bounds. A clone of the scope gets an empty one.
pub struct Cache<M: Checkable, G: Ghost<M>> {
    /// The cache of replica steps; `None` for random runs, which rarely repeat a step.
    pub(crate) steps: Option<Memo<Transition<M>>>,
    pub(crate) interner: Interner,
    /// Identifies this scope in the caches that nodes hold.
    pub(crate) serial: u64,
    /// The requests that may be sent in the state that is being expanded.
    pub(crate) offered: PerState,
    pub(crate) reducing: Reducing<M>,
    pub(crate) merging: Merging,
    first_start: RwLock<Arc<FirstStart>>,
    /// The scope without its ghost, for the claims that were added before that.
    ghostless: RwLock<Option<Arc<dyn Any + Send + Sync>>>,
    pub(crate) repeats: Repeats<M>,
    pub(crate) orbits: Orbits,
    pub(crate) fired_timers: FiredTimers,
    pub(crate) sent_requests: SentRequests,
    pub(crate) sent_variants: SentVariants,
    pub(crate) excluded: ExcludedKinds,
    pub(crate) out_of_scope: OutOfScope<M>,
    pub(crate) clock_effect: ClockEffect,
    pub(crate) own_claims: OnceLock<Vec<Claim<Scope<M, G>>>>,
    /// One more than the most rounds with which the running check has called [`Scope::settles`]; 0 if it has not.
    pub(crate) settling_rounds: AtomicUsize,
}

impl<M: Checkable, G: Ghost<M>> Default for Cache<M, G> {
    fn default() -> Self {
        Cache {
            steps: Some(Memo::default()),
            interner: Interner::new(),
            serial: next_serial(),
            offered: PerState::default(),
            reducing: Reducing::default(),
            merging: Merging::default(),
            first_start: RwLock::default(),
            ghostless: RwLock::default(),
            repeats: Repeats::default(),
            orbits: Orbits::default(),
            fired_timers: FiredTimers::default(),
            sent_requests: SentRequests::default(),
            sent_variants: SentVariants::default(),
            excluded: ExcludedKinds::default(),
            out_of_scope: OutOfScope::default(),
            clock_effect: ClockEffect::default(),
            own_claims: OnceLock::new(),
            settling_rounds: AtomicUsize::new(0),
        }
    }
}

impl<M: Checkable, G: Ghost<M>> Cache<M, G> {
    /// An empty cache with the same options.
    pub(crate) fn emptied<H: Ghost<M>>(&self) -> Cache<M, H> {
        let mut empty = Cache::default();
        empty.repeats.total = self.repeats.total;
        if self.steps.is_none() {
            empty.disable();
        }
        empty
    }

    /// Stops caching steps and interning values.
    pub(crate) fn disable(&mut self) {
        self.steps = None;
        self.interner.is_digested = false;
    }

    /// Drops what was derived from the bounds. They are public fields, so they may have changed since the last check.
    pub(crate) fn forget_bounds(&self) {
        *self.first_start.write().unwrap_or_else(PoisonError::into_inner) = Arc::default();
        *self.ghostless.write().unwrap_or_else(PoisonError::into_inner) = None;
        self.orbits.forget_group();
    }

    pub(crate) fn first_start(&self) -> Arc<FirstStart> {
        Arc::clone(&self.first_start.read().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) fn ghostless(&self, build: impl FnOnce() -> Scope<M>) -> Arc<Scope<M>> {
        let known = self.ghostless.read().unwrap_or_else(PoisonError::into_inner).clone();
        let scope = known.unwrap_or_else(|| {
            let mut slot = self.ghostless.write().unwrap_or_else(PoisonError::into_inner);
            Arc::clone(slot.insert(Arc::new(build())))
        });
        scope.downcast().unwrap_or_else(|_| unreachable!("the slot holds a scope of this machine"))
    }
}
