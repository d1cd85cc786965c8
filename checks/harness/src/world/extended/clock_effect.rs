//! Notices a clock that never changes a step, as when a deadline lies beyond its last tick.
//!
//! Each step is repeated at the later readings of its node's clock. A step that only stores or sends the time gives
//! other numbers at every reading. One that compares the time gives the same result at some readings but not at all,
//! or results that differ in more than their numbers.

use crate::engine::fingerprint;
use crate::user_code::guard::quietly;
use crate::world::{Checkable, Event, Ghost, Scope, World};
use quorate_spec::Bound;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The most steps that are remembered as already repeated.
const MAX_REMEMBERED: usize = 1 << 16;

#[derive(Default)]
pub(crate) struct ClockEffect {
    is_seen: AtomicBool,
    repeated: Mutex<BTreeSet<u128>>,
}

impl ClockEffect {
    pub(crate) fn reset(&self) {
        self.is_seen.store(false, Relaxed);
        self.repeated().clear();
    }

    fn repeated(&self) -> MutexGuard<'_, BTreeSet<u128>> {
        self.repeated.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_new(&self, step: u128) -> bool {
        let mut repeated = self.repeated();
        if repeated.len() == MAX_REMEMBERED {
            repeated.clear();
        }
        repeated.insert(step)
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Repeats the step at later readings, until some step has depended on the clock.
    pub(crate) fn watch_clock(&self, world: &World<M, G>, event: &Event<M>) {
        let Some(clock) = self.settings.clock else { return };
        let Some(id) = event.node() else { return };
        let Some(node) = world.nodes.get(usize::from(id.0)) else { return };
        let effect = &self.cache.clock_effect;
        if effect.is_seen.load(Relaxed) || world.is_starting() || !effect.is_new(fingerprint(&(node, event)))
        {
            return;
        }

        let mut later = world.clone();
        let mut results = Vec::new();
        for ticks in node.inputs.ticks()..=clock.ticks {
            later.nodes[usize::from(id.0)] = self.edited(node, &|inputs| inputs.ticks = ticks);

            // The search reports a panic if it reaches that reading.
            if let Ok(Some(step)) = quietly(|| self.transition(&later, event)) {
                let result = (step.node.driver(), step.node.unsynced(), &step.seen);
                results.push((fingerprint(&result), without_numbers(&format!("{result:?}"))));
            }
        }

        if compares_the_time(&results) {
            effect.is_seen.store(true, Relaxed);
            crate::distributed::note_evidence();
        }
    }

    /// The search does not deliver a message that its receiver ignores, but a later reading may end that.
    pub(super) fn watch_ignored_messages(&self, world: &World<M, G>) {
        for envelope in world.network.messages().iter().filter(|envelope| world.is_up(envelope.to)) {
            self.watch_clock(world, &Event::Deliver(envelope.clone()));
        }
    }

    /// The line of a result that says that the clock changed no step.
    pub(crate) fn idle_clock(&self) -> Option<Bound> {
        let clock = self.settings.clock.filter(|_| !self.cache.clock_effect.is_seen.load(Relaxed))?;
        let what = format!("deadlines after {:?}", clock.tick.saturating_mul(clock.ticks.into()));
        let why =
            "no reading of the clock ever changed a step, except in the numbers that it stores or sends";
        Bound::unevaluated([what], why)
    }
}

/// `results` has two fingerprints for each reading: of the step's result, and of that without its numbers.
fn compares_the_time(results: &[(u128, u128)]) -> bool {
    let distinct = BTreeSet::from_iter(results).len();
    (1 < distinct && distinct < results.len()) || results.windows(2).any(|pair| pair[0].1 != pair[1].1)
}

fn without_numbers(text: &str) -> u128 {
    let words = text.split(|c: char| !c.is_alphanumeric());
    fingerprint(&Vec::from_iter(words.filter(|word| word.starts_with(char::is_alphabetic))))
}
