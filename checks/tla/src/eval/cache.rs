//! Caches the results of expressions, and the steps of actions, by the values that they read.
//!
//! Most parts of a specification read only a few variables, whose values recur in many states. A key is the digest of
//! those values, which costs little, because each collection carries its own. So a wrong result is as unlikely as a
//! collision of two states.
//!
//! Whether an expression gains from that shows only in the run. Each is tried, and put to sleep for a while if it saves
//! less than its look-ups cost. Time is counted in *work*: about one unit for each expression that is evaluated.
//!
//! Each thread has its own cache. An expression that prints is never cached. Digests have 128 bits, like the hashes of
//! the search.

use super::context::{Context, Variables};
use super::fault::{MAX_HEIGHT, Outcome};
use super::frame::{Frame, Slot};
use crate::expr::{Expr, Inputs, Local, Traits};
use crate::value::{Digest, Value};
use std::sync::atomic::Ordering::Relaxed;

/// The work of a look-up, without its inputs.
const LOOK_UP_COST: u64 = 5;

/// Tests can compile formulas without end.
const MAX_SITES: usize = 1 << 16;

/// How far a key follows arguments that have no value yet.
const MAX_UNEVALUATED: u32 = 4;

pub(super) struct Key<'e> {
    pub(super) digest: Digest,
    expr: &'e Expr,
    inputs: &'e Inputs,
}

/// What of the states a result depends on.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Reading {
    Current,
    CurrentAndNext,
    /// The result is the steps from the current state.
    Steps,
}

impl<'a> Context<'a> {
    #[inline]
    pub(super) fn is_cached(&self, expr: &Expr) -> bool {
        expr.site.is_awake(self.counters.epoch)
    }

    #[inline(never)]
    pub(super) fn cached_value(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Outcome<Value> {
        let is_action = frame.traits_of(expr).has_any(Traits::ACTION);
        let reading = if is_action { Reading::CurrentAndNext } else { Reading::Current };
        let Some(key) = self.key(expr, frame, reading) else { return self.uncached(expr, frame) };

        let known = self.counters.cache.borrow().values.get(&key.digest).cloned();
        if let Some(value) = known {
            if is_action || !matches!(self.current, Variables::Whole(_)) {
                self.note_unstable_read();
            }
            self.account(&key, None);
            return Ok(value);
        }

        let start = self.counters.work.get();
        let value = self.uncached(expr, frame)?;
        // A cached collection is not allocated, hashed and freed again.
        if let Value::Set(_) | Value::Sequence(_) | Value::Function(_) = value {
            self.add_work(6);
        }
        self.account(&key, Some(start));

        let digest = Digest::of_value(&value);
        if digest.height() <= MAX_HEIGHT {
            self.counters.cache.borrow_mut().values.insert(&key.digest, value.clone(), digest.weight());
        }
        Ok(value)
    }

    /// An expression that seldom has a key is put to sleep.
    #[inline]
    pub(super) fn key<'e>(&self, expr: &'e Expr, frame: &Frame<'_>, reading: Reading) -> Option<Key<'e>> {
        // Within an instance's `ENABLED`, a prime reads variables that are not among the inputs.
        if self.primed_level > 0 || (self.enabled_level > 0 && reading != Reading::Current) {
            return None;
        }
        let Some(inputs) = self.inputs_of(expr) else {
            expr.site.sleep_until(u32::MAX);
            return None;
        };

        let mut key = Key { digest: Digest::EMPTY, expr, inputs };
        if self.add_inputs(&mut key.digest, inputs, frame, reading, inputs.has_primes, 0).is_none() {
            self.account(&key, Some(self.counters.work.get()));
            return None;
        }
        Some(key)
    }

    #[inline]
    fn inputs_of<'e>(&self, expr: &'e Expr) -> Option<&'e Inputs> {
        expr.inputs(|| Some(self.evaluator.sites.fetch_add(1, Relaxed)).filter(|number| *number < MAX_SITES))
    }

    /// `has_primes` says whether a slot may be read under a prime.
    #[inline(always)]
    fn add_inputs(
        &self,
        digest: &mut Digest,
        inputs: &Inputs,
        frame: &Frame<'_>,
        reading: Reading,
        has_primes: bool,
        depth: u32,
    ) -> Option<()> {
        digest.add_number(inputs.number as u64 * 4 + reading as u64);
        add_variables(digest, &inputs.read, self.current)?;
        if reading != Reading::Steps {
            add_variables(digest, &inputs.kept, self.current)?;
        }
        if reading == Reading::CurrentAndNext {
            add_variables(digest, &inputs.read, self.next)?;
            add_variables(digest, &inputs.kept, self.next)?;
        }

        for &(depth_of_frame, slot) in &inputs.locals {
            match frame.slot(Local { depth: depth_of_frame, slot }) {
                Slot::Value(value) => digest.add(value),
                slot => self.add_argument(digest, slot, reading, has_primes, depth)?,
            }
        }
        Some(())
    }

    /// An argument is not evaluated for a key, because it may be unused, and have no value. Its own inputs stand for it.
    #[inline(never)]
    fn add_argument(
        &self,
        digest: &mut Digest,
        slot: &Slot<'_>,
        reading: Reading,
        has_primes: bool,
        depth: u32,
    ) -> Option<()> {
        let Slot::Argument(argument, home, memo) = slot else { return None };

        // Under a prime, an argument that reads the state has another value.
        if !has_primes || !home.traits_of(argument).has_any(Traits::READS_STATE) {
            let known = memo.stable.get().filter(|_| !self.is_primed);
            if let Some(value) = known.or_else(|| self.peek(argument, home)) {
                digest.add(value);
                return Some(());
            }
        }

        let inputs = self.inputs_of(argument).filter(|_| depth < MAX_UNEVALUATED)?;
        self.add_inputs(digest, inputs, home, reading, has_primes || inputs.has_primes, depth + 1)
    }

    /// Counts a hit, or else a miss whose work began at `start`.
    #[inline]
    pub(super) fn account(&self, key: &Key<'_>, start: Option<u64>) {
        let work = start.map(|start| self.counters.work.get() - start);
        let cost = LOOK_UP_COST + (key.inputs.read.len() + key.inputs.locals.len()) as u64 / 2;
        self.add_work(cost);

        if !self.counters.cache.borrow_mut().account(key.inputs.number).add(work, cost) {
            // The sleep grows with the age of the search, so the trials take a vanishing part of it.
            key.expr.site.sleep_until(self.counters.epoch.saturating_mul(3).saturating_add(64));
        }
    }
}

/// Fails if a walk has yet to assign one of them.
#[inline(always)]
fn add_variables(digest: &mut Digest, variables: &[usize], state: Variables<'_>) -> Option<()> {
    for variable in variables {
        digest.add(state.get(*variable)?);
    }
    Some(())
}
