//! Evaluates the claims, and keeps the counts of one thread. This is where a search detects a violation.
//!
//! A claim is *decided* where it is violated or, for a `sometimes` claim, where it holds. Only that
//! [`Position`] is recorded here; `expand/retrace.rs` rebuilds the run after the search.
//!
//! A `Truth` is a claim's value in one state or step. `Silent` means that the claim was not triggered.

use super::coverage::Coverage;
use quorate_spec::{Claim, Kind, Shape, Truth};
use stateright::Model;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

/// The state or step, within one level, at which a claim was violated or reached. Positions are ordered as a
/// single thread would visit them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Position {
    /// The state's rank in its level.
    pub(crate) rank: u32,
    /// The index of the action taken from the state, if the claim is about a step.
    pub(crate) action: Option<u32>,
    /// The state's id in the table of states.
    pub(crate) id: u32,
}

/// The lowest rank at which any thread has met some event, such as a violation. A search ends with that level.
pub(crate) struct Threshold(AtomicU32);

impl Default for Threshold {
    fn default() -> Self {
        Threshold(AtomicU32::new(u32::MAX))
    }
}

impl Threshold {
    pub(crate) fn lower(&self, rank: u32) {
        self.0.fetch_min(rank, Relaxed);
    }

    /// It is above every rank until it has been lowered.
    #[inline]
    pub(crate) fn rank(&self) -> u32 {
        self.0.load(Relaxed)
    }

    pub(crate) fn is_set(&self) -> bool {
        self.rank() != u32::MAX
    }
}

/// The counts of one thread, or the sum over all threads.
#[derive(Clone)]
pub(crate) struct Tally {
    /// For every claim: how often it was triggered (`sometimes`: how often it held).
    pub(crate) triggers: Vec<u64>,
    /// For every claim: the first position in this level that violates it or, for a `sometimes` claim,
    /// satisfies it.
    pub(crate) positions: Vec<Option<Position>>,
    /// How often each kind of action was taken.
    pub(crate) coverage: Coverage,
    /// Steps that led to a state, whether it was new or not.
    pub(crate) transitions: u64,
    /// Steps that were not taken because they leave the model's boundary.
    pub(crate) outside: u64,
    /// States found.
    pub(crate) found: u64,
    /// States examined.
    pub(crate) examined: u64,
}

impl Tally {
    pub(crate) fn new(claims: usize, kinds: &[Kind]) -> Self {
        Tally {
            triggers: vec![0; claims],
            positions: vec![None; claims],
            coverage: Coverage::new(kinds),
            transitions: 0,
            outside: 0,
            found: 0,
            examined: 0,
        }
    }

    /// Adds the counts of `other` to this tally, and resets them in `other`.
    pub(crate) fn absorb(&mut self, other: &mut Tally) {
        for (mine, theirs) in self.triggers.iter_mut().zip(&mut other.triggers) {
            *mine += std::mem::take(theirs);
        }
        for (mine, theirs) in self.positions.iter_mut().zip(&mut other.positions) {
            if let Some(position) = theirs.take() {
                keep_earliest(mine, position);
            }
        }

        self.coverage.add(&other.coverage);
        other.coverage.clear();
        self.transitions += std::mem::take(&mut other.transitions);
        self.outside += std::mem::take(&mut other.outside);
        self.found += std::mem::take(&mut other.found);
        self.examined += std::mem::take(&mut other.examined);
    }

    /// Evaluates the claims about single states. Returns whether one of them is violated.
    #[inline]
    pub(crate) fn state<M: Model>(
        &mut self,
        model: &M,
        claims: &[Claim<M>],
        state: &M::State,
        at: Position,
    ) -> bool {
        let mut violated = false;
        for (number, claim) in claims.iter().enumerate() {
            let truth = claim.at_state(model, state);
            if truth == Truth::Silent {
                continue;
            }

            self.triggers[number] += 1;
            if truth == Truth::Broken || matches!(claim.shape(), Shape::Sometimes(_)) {
                keep_earliest(&mut self.positions[number], at);
            }
            violated |= truth == Truth::Broken;
        }
        violated
    }

    /// Evaluates the claims about steps.
    pub(crate) fn step<M: Model>(
        &mut self,
        model: &M,
        claims: &[Claim<M>],
        before: &M::State,
        action: &M::Action,
        after: &M::State,
        at: Position,
    ) {
        for (number, claim) in claims.iter().enumerate() {
            self.count(number, claim.over_step(model, before, action, after), at);
        }
    }

    /// Evaluates the `at_end` claims in a terminal state, which only a fault can change.
    pub(crate) fn end<M: Model>(&mut self, model: &M, claims: &[Claim<M>], state: &M::State, at: Position) {
        for (number, claim) in claims.iter().enumerate() {
            self.count(number, claim.at_end(model, state), at);
        }
    }

    /// Records one evaluation of the claim with this index.
    #[inline]
    fn count(&mut self, claim: usize, truth: Truth, at: Position) {
        self.triggers[claim] += u64::from(truth != Truth::Silent);
        if truth == Truth::Broken {
            keep_earliest(&mut self.positions[claim], at);
        }
    }
}

fn keep_earliest(slot: &mut Option<Position>, position: Position) {
    if slot.is_none_or(|known| position < known) {
        *slot = Some(position);
    }
}
