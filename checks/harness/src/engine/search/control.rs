//! State shared by the threads of a search: progress, limits, and the stop flag.

use super::resources;
use super::resources::Meter;
use crate::engine::options::Options;
use crate::plural::plural;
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
    /// The panic message.
    pub(crate) message: String,
}

/// Shared by the threads of one search.
pub(crate) struct Control<'a> {
    options: &'a Options,
    started: Instant,
    /// The resident set size when the search began. It may include memory retained from earlier searches.
    initial_bytes: u64,
    /// The number of states found so far; threads report theirs in batches.
    found: AtomicU64,
    /// The current breadth-first level, shown in the progress line.
    pub(crate) level: AtomicU32,
    /// The approximate number of states of this level that are still to be examined.
    pub(crate) open: AtomicU64,
    polls: AtomicU64,
    halted: AtomicBool,
    reason: Mutex<Option<String>>,
    /// Set after the first violation, if the search is to stop at one. The threads then evaluate claims on the
    /// rest of the level, but generate no more successors.
    pub(crate) only_examine: AtomicBool,
    /// The lowest rank (position within the level) at which the model panicked. Later states are skipped.
    pub(crate) panicked_at: AtomicU32,
    panic: Mutex<Option<Caught>>,
    meter: Meter,
}

impl<'a> Control<'a> {
    /// Starts the clock of a search that has already found `found` states.
    pub(crate) fn new(options: &'a Options, found: u64) -> Self {
        Control {
            options,
            started: Instant::now(),
            initial_bytes: resources::resident_bytes().unwrap_or(0),
            found: AtomicU64::new(found),
            level: AtomicU32::new(1),
            open: AtomicU64::new(0),
            polls: AtomicU64::new(0),
            halted: AtomicBool::new(false),
            reason: Mutex::new(None),
            only_examine: AtomicBool::new(false),
            panicked_at: AtomicU32::new(u32::MAX),
            panic: Mutex::new(None),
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
    pub(crate) fn halt(&self, reason: String) {
        self.reason.lock().expect("expected an unpoisoned lock").get_or_insert(reason);
        self.halted.store(true, Relaxed);
    }

    pub(crate) fn reason(&self) -> Option<String> {
        self.reason.lock().expect("expected an unpoisoned lock").clone()
    }

    /// Records a panic of the model. If there are several, keeps the one that comes first in the level.
    pub(crate) fn panicked(&self, caught: Caught) {
        self.panicked_at.fetch_min(caught.rank, Relaxed);
        let mut panic = self.panic.lock().expect("expected an unpoisoned lock");
        if panic.as_ref().is_none_or(|known| caught.rank < known.rank) {
            *panic = Some(caught);
        }
    }

    pub(crate) fn take_panic(&self) -> Option<Caught> {
        self.panic.lock().expect("expected an unpoisoned lock").take()
    }

    /// Reports the states that a thread found and examined since its last report, and enforces the limits.
    pub(crate) fn report(&self, found: u64, examined: u64) {
        let found = self.found.fetch_add(found, Relaxed) + found;
        // `open` counts the unexamined states of the level, for the progress line.
        self.open.fetch_update(Relaxed, Relaxed, |open| Some(open.saturating_sub(examined))).ok();

        let limits = &self.options.limits;
        if let Some(max) = limits.states.filter(|max| found >= *max) {
            self.halt(plural(max, "state"));
        }
        if self.options.interrupt.as_ref().is_some_and(|flag| flag.load(Relaxed)) {
            self.halt("interrupted".to_owned());
        }
        if let Some(max) = limits.seconds.filter(|max| self.seconds() >= *max) {
            self.halt(plural(max, "second"));
        }

        if self.polls.fetch_add(1, Relaxed).is_multiple_of(MEMORY) {
            self.poll_memory(found);
        }
    }

    /// Enforces the memory limits, and updates the progress line.
    fn poll_memory(&self, found: u64) {
        if let Some(full) = resources::full(&self.options.limits, self.initial_bytes) {
            self.halt(full);
        }
        self.meter.show(found, self.level.load(Relaxed), self.open.load(Relaxed), self.seconds());
    }

    pub(crate) fn is_memory_scarce(&self) -> bool {
        resources::is_memory_scarce(&self.options.limits, self.initial_bytes)
    }

    /// Clears the progress line.
    pub(crate) fn finish(&self) {
        self.meter.finish();
    }
}
