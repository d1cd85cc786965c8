//! State shared by the threads of a search: progress, limits, and the stop flag.

use super::resources;
use super::resources::{Began, Meter};
use crate::engine::expand::tally::Threshold;
use crate::engine::options::{Options, Stop};
use crate::verdict::Limit;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering::*};
use std::time::Instant;

/// A thread polls the clock once per this many states.
pub(crate) const POLL: u32 = 64;
/// Memory use is polled once per this many polls of the clock.
const MEMORY: u64 = 32;

/// A panic in the model's code.
pub(crate) struct Caught {
    /// The rank of the state that was being examined: its position within its breadth-first level.
    pub(crate) rank: u32,
    /// The id of the state that was being examined.
    pub(crate) id: u32,
    /// The index of the action being taken, if the panic came from an action.
    pub(crate) action: Option<u32>,
    /// Whether the panic came from the expansion of the state.
    pub(crate) is_in_expansion: bool,
    /// The panic message.
    pub(crate) message: String,
}

/// Shared by the threads of one search.
pub(crate) struct Control<'a> {
    options: &'a Options,
    started: Instant,
    began: Began,
    /// The steps that the search may still take, if it has a budget.
    steps_left: Option<AtomicU64>,
    /// The number of states found so far; threads report theirs in batches.
    found: AtomicU64,
    /// The current breadth-first level, shown in the progress line.
    pub(crate) level: AtomicU32,
    /// The approximate number of states of this level that are still to be examined.
    pub(crate) open: AtomicU64,
    polls: AtomicU64,
    halted: AtomicBool,
    reason: Mutex<Option<Limit>>,
    /// The rank (position within the level) of the first violation, if the search is to stop at one. The threads evaluate
    /// claims on the rest of the level, but generate no more successors.
    pub(crate) expands_below: Threshold,
    /// The rank of the first panic that one thread would certainly have met. Later states are skipped.
    pub(crate) panicked_at: Threshold,
    /// The first panic in the evaluation of a state's claims, and the first in an expansion.
    panics: Mutex<[Option<Caught>; 2]>,
    meter: Meter,
}

impl<'a> Control<'a> {
    /// Starts the clock of an attempt that has already found `found` states, and may take `max_steps` steps.
    pub(crate) fn new(options: &'a Options, began: Began, found: u64, max_steps: Option<u64>) -> Self {
        Control {
            options,
            started: Instant::now(),
            began,
            steps_left: max_steps.map(AtomicU64::new),
            found: AtomicU64::new(found),
            level: AtomicU32::new(1),
            open: AtomicU64::new(0),
            polls: AtomicU64::new(0),
            halted: AtomicBool::new(false),
            reason: Mutex::new(None),
            expands_below: Threshold::default(),
            panicked_at: Threshold::default(),
            panics: Mutex::default(),
            meter: Meter::new(options),
        }
    }

    pub(crate) fn seconds(&self) -> f64 {
        self.started.elapsed().as_secs_f64()
    }

    /// The number of states that the threads have reported so far.
    pub(crate) fn found(&self) -> u64 {
        self.found.load(Relaxed)
    }

    #[inline]
    pub(crate) fn is_halted(&self) -> bool {
        self.halted.load(Relaxed)
    }

    /// Stops the search, which then counts as bounded (incomplete). Only the first reason is kept.
    pub(crate) fn halt(&self, reason: Limit) {
        self.reason.lock().expect("expected an unpoisoned lock").get_or_insert(reason);
        self.halted.store(true, Relaxed);
    }

    pub(crate) fn reason(&self) -> Option<Limit> {
        self.reason.lock().expect("expected an unpoisoned lock").clone()
    }

    /// Records a panic of the model. `is_in_order` says that all earlier states of the level have been examined.
    pub(crate) fn panicked(&self, caught: Caught, is_in_order: bool) {
        // An earlier state may yet violate a claim, and one thread would then not have expanded this one.
        let is_doubtful = caught.is_in_expansion && !is_in_order && self.options.stop == Stop::FirstViolation;
        if !is_doubtful {
            self.panicked_at.lower(caught.rank);
        }

        let mut panics = self.panics.lock().expect("expected an unpoisoned lock");
        let first = &mut panics[usize::from(caught.is_in_expansion)];
        if first.as_ref().is_none_or(|known| caught.rank < known.rank) {
            *first = Some(caught);
        }
    }

    /// The rank of the first violation or panic that ends the search in this level; above every rank if there is none.
    pub(crate) fn last_rank(&self) -> u32 {
        let panics = self.panics.lock().expect("expected an unpoisoned lock");
        panics.iter().flatten().map(|caught| caught.rank).fold(self.expands_below.rank(), u32::min)
    }

    /// The panic that one thread would have met first in the finished level.
    pub(crate) fn take_panic(&self) -> Option<Caught> {
        let [in_claim, in_expansion] =
            std::mem::take(&mut *self.panics.lock().expect("expected an unpoisoned lock"));
        let in_expansion = in_expansion.filter(|caught| caught.rank < self.expands_below.rank());
        in_claim.into_iter().chain(in_expansion).min_by_key(|caught| caught.rank)
    }

    /// Reports the states that a thread found and examined since its last report, and enforces the limits.
    pub(crate) fn report(&self, found: u64, examined: u64) {
        let found = self.found.fetch_add(found, Relaxed) + found;
        // `open` counts the unexamined states of the level, for the progress line.
        self.open.try_update(Relaxed, Relaxed, |open| Some(open.saturating_sub(examined))).ok();

        if let Some(max) = self.options.limits.states.filter(|max| found >= *max) {
            self.halt(Limit::States(max));
        }
        if let Some(limit) = resources::overdue(self.options, self.began) {
            self.halt(limit);
        }

        if self.polls.fetch_add(1, Relaxed).is_multiple_of(MEMORY) {
            self.poll_memory(found);
        }
    }

    /// Takes `steps` from the budget, if there is one.
    pub(crate) fn spend(&self, steps: u64) {
        if let Some(left) = &self.steps_left
            && left.try_update(Relaxed, Relaxed, |left| left.checked_sub(steps)).is_err()
        {
            self.halt(Limit::StepBudget);
        }
    }

    /// Enforces the memory limits, and updates the progress line.
    fn poll_memory(&self, found: u64) {
        if let Some(full) = resources::full(&self.options.limits, self.began.bytes) {
            self.halt(full);
        }
        self.meter.show(found, self.level.load(Relaxed), self.open.load(Relaxed), self.seconds());
    }

    pub(crate) fn is_memory_scarce(&self) -> bool {
        resources::is_memory_scarce(&self.options.limits, self.began.bytes)
    }

    /// Clears the progress line.
    pub(crate) fn finish(&self) {
        self.meter.finish();
    }
}
