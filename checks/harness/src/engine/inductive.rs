//! Checks whether an invariant is inductive: true in every initial state, and preserved by every step from every state
//! that satisfies it, reachable or not. Then it holds in every reachable state, in runs of any length.
//!
//! The states are enumerated, so the model's state type must be small: every type-correct state is tried.
//!
//! `typed` says whether a state is type-correct. `reached` tracks the initial states and successors, each of
//! which must also occur in the enumeration; otherwise the result is `NotClosed`.

use super::fingerprint;
use super::hash_audit::sample::lock;
use crate::engine::{Work, at_once};
use crate::steps;
use crate::user_code::guard::caught;
use quorate_spec::StateFn;
use quorate_spec::words::plural;
use stateright::Model;
use std::collections::{HashMap, HashSet};
use std::fmt;
use std::hash::Hash;
use std::sync::{Mutex, PoisonError};

/// The number of states that a thread takes at a time.
const BATCH: usize = 1024;

/// The result of checking whether an invariant is inductive.
#[must_use]
pub enum Induction<M: Model> {
    /// The invariant is inductive.
    Inductive {
        /// States enumerated.
        states: u64,
        /// States that satisfy the invariant.
        satisfying: u64,
        /// The number of steps taken from the states that satisfy the invariant.
        steps: u64,
    },
    /// The invariant fails in this initial state.
    NotInitially(M::State),
    /// A counterexample to induction: a step from a state that satisfies the invariant to one that does not. The first
    /// state may be unreachable; then the invariant may still hold, but it is too weak to be inductive.
    NotPreserved {
        /// The state before the step. It is the first state, in enumeration order, that has such a step.
        before: M::State,
        /// The action taken.
        action: M::Action,
        /// The state after.
        after: M::State,
    },
    /// The enumeration is incomplete, so nothing was proved. It omits this state, which is an initial state or
    /// a successor of a state that satisfies the invariant.
    NotClosed(M::State),
    /// Nothing was proved: no enumerated state satisfies the invariant, or none that does has a successor.
    Vacuous,
}

impl<M: Model> Induction<M> {
    /// Whether the invariant is inductive.
    pub fn holds(&self) -> bool {
        matches!(self, Induction::Inductive { .. })
    }
}

impl<M: Model> fmt::Debug for Induction<M>
where
    M::State: fmt::Debug,
    M::Action: fmt::Debug,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Induction::Inductive { states, satisfying, steps } => {
                write!(
                    f,
                    "inductive (true in {satisfying} of {}, preserved by {})",
                    plural(states, "state"),
                    plural(steps, "step")
                )
            }
            Induction::NotInitially(state) => write!(f, "false in an initial state: {state:?}"),
            Induction::NotPreserved { before, action, after } => {
                write!(f, "not preserved:\n  {before:?}\n  {action:?}\n  {after:?}")
            }
            Induction::NotClosed(state) => write!(f, "not among the enumerated states: {state:?}"),
            Induction::Vacuous => {
                f.write_str("vacuous: no state satisfies the invariant, or no such state has a step")
            }
        }
    }
}

/// A failure, with the index of its state in the enumeration.
struct Failure<M: Model> {
    index: u64,
    /// The error is the message of a panic.
    result: Result<Induction<M>, String>,
}

#[derive(Default)]
struct Counts {
    states: u64,
    satisfying: u64,
    steps: u64,
}

/// Checks whether `invariant` is inductive. `states` enumerates the type-correct states, and `typed` says
/// whether a state is type-correct. A step to a state outside the enumeration is reported as a failure, because
/// that state was not checked.
pub fn inductive<M>(
    model: &M,
    invariant: StateFn<M>,
    typed: StateFn<M>,
    states: impl Iterator<Item = M::State> + Send,
    threads: usize,
) -> Induction<M>
where
    M: Model + Sync,
    M::State: Hash + Send,
    M::Action: Clone + Send,
{
    let mut reached = Reached::default();
    for (_, state) in steps::initial(model) {
        if !typed(model, &state) {
            return Induction::NotClosed(state);
        }
        if !invariant(model, &state) {
            return Induction::NotInitially(state);
        }
        reached.note(state);
    }

    let check = InductionCheck {
        model,
        invariant,
        typed,
        first_failure: Mutex::new(None),
        total: Mutex::default(),
        reached: Mutex::new(reached),
    };
    let enumeration = Mutex::new(Enumeration { next_index: 0, states });
    let panicked: Mutex<Option<String>> = Mutex::new(None);
    let work = || {
        if let Err(message) = caught(|| check.work(&enumeration)) {
            lock(&panicked).get_or_insert(message);
        }
    };
    at_once(Box::new(work), (1..threads).map(|_| -> Work<'_> { Box::new(work) }).collect());

    if let Some(message) = lock(&panicked).take() {
        panic!("{message}");
    }
    check.into_result()
}

/// The states that no thread has taken yet.
struct Enumeration<I> {
    next_index: u64,
    states: I,
}

impl<I: Iterator> Enumeration<I> {
    /// Returns the index of the next state, and the batch that begins with it.
    fn next_batch(&mut self) -> (u64, Vec<I::Item>) {
        let start = self.next_index;
        let batch: Vec<I::Item> = self.states.by_ref().take(BATCH).collect();
        self.next_index += batch.len() as u64;
        (start, batch)
    }
}

/// Checks that the enumeration is closed under steps. Tracks the states enumerated so far, and the successors
/// that have not been enumerated yet.
struct Reached<S> {
    enumerated: HashSet<u128>,
    unlisted: HashMap<u128, S>,
}

impl<S> Default for Reached<S> {
    fn default() -> Self {
        Reached { enumerated: HashSet::new(), unlisted: HashMap::new() }
    }
}

impl<S: Hash> Reached<S> {
    /// Records a successor or an initial state.
    fn note(&mut self, state: S) {
        let hash = fingerprint(&state);
        if !self.enumerated.contains(&hash) {
            self.unlisted.insert(hash, state);
        }
    }

    /// Marks the states with these fingerprints as enumerated.
    fn enumerate(&mut self, hashes: &[u128]) {
        self.enumerated.extend(hashes);
        if !self.unlisted.is_empty() {
            for hash in hashes {
                self.unlisted.remove(hash);
            }
        }
    }

    /// A state that was reached but never enumerated, if any. Which one is returned does not depend on the
    /// number of threads.
    fn missing(self) -> Option<S> {
        self.unlisted.into_iter().min_by_key(|(hash, _)| *hash).map(|(_, state)| state)
    }
}

/// The inputs and results that the threads of one check share.
struct InductionCheck<'m, M: Model> {
    model: &'m M,
    invariant: StateFn<M>,
    typed: StateFn<M>,
    first_failure: Mutex<Option<Failure<M>>>,
    total: Mutex<Counts>,
    reached: Mutex<Reached<M::State>>,
}

impl<M: Model<State: Hash, Action: Clone>> InductionCheck<'_, M> {
    /// The loop of one worker thread. It checks batches of states until none is left, or a failure is known at an
    /// earlier index.
    fn work(&self, enumeration: &Mutex<Enumeration<impl Iterator<Item = M::State>>>) {
        let mut counts = Counts::default();
        loop {
            let (start, batch) = lock(enumeration).next_batch();
            if batch.is_empty() || self.has_failed_before(start) {
                break;
            }
            self.check_batch(start, batch, &mut counts);
        }

        let mut total = lock(&self.total);
        total.states += counts.states;
        total.satisfying += counts.satisfying;
        total.steps += counts.steps;
    }

    fn has_failed_before(&self, index: u64) -> bool {
        lock(&self.first_failure).as_ref().is_some_and(|failure| failure.index < index)
    }

    /// Checks the states of `batch` up to the first failure. The first state has the index `start`.
    fn check_batch(&self, start: u64, batch: Vec<M::State>, counts: &mut Counts) {
        let hashes: Vec<u128> = batch.iter().map(fingerprint).collect();
        let mut successors = Vec::new();
        for (index, state) in (start..).zip(batch) {
            counts.states += 1;
            let failure = caught(|| self.check_state(state, counts, &mut successors)).transpose();

            if let Some(result) = failure {
                let mut first = lock(&self.first_failure);
                if first.as_ref().is_none_or(|known| index < known.index) {
                    *first = Some(Failure { index, result });
                }
                break;
            }
        }

        let mut reached = lock(&self.reached);
        reached.enumerate(&hashes);
        for state in successors {
            reached.note(state);
        }
    }

    /// Checks that every step from `before` preserves the invariant, and collects the successors. Returns the failure,
    /// if there is one.
    fn check_state(
        &self,
        before: M::State,
        counts: &mut Counts,
        successors: &mut Vec<M::State>,
    ) -> Option<Induction<M>> {
        let InductionCheck { model, invariant, typed, .. } = *self;

        // A state outside the boundary is not a state of the model, and has no steps.
        if !model.within_boundary(&before) {
            return None;
        }
        if !typed(model, &before) {
            return Some(Induction::NotClosed(before));
        }
        if !invariant(model, &before) {
            return None;
        }

        counts.satisfying += 1;
        for action in steps::offers(model, &before) {
            let Some(after) = steps::take(model, &before, action.clone()) else { continue };
            counts.steps += 1;
            if !typed(model, &after) {
                return Some(Induction::NotClosed(after));
            }
            if !invariant(model, &after) {
                return Some(Induction::NotPreserved { before, action, after });
            }
            successors.push(after);
        }
        None
    }

    /// The verdict after all threads have finished. The earliest failure takes precedence; without
    /// one, some step must have been taken, and every successor must have been enumerated.
    fn into_result(self) -> Induction<M> {
        if let Some(Failure { index, result }) = lock(&self.first_failure).take() {
            return result.unwrap_or_else(|message| panic!("in enumerated state {index}: {message}"));
        }

        let Counts { states, satisfying, steps } = *lock(&self.total);
        if steps == 0 {
            return Induction::Vacuous;
        }

        let reached = self.reached.into_inner().unwrap_or_else(PoisonError::into_inner);
        match reached.missing() {
            Some(state) => Induction::NotClosed(state),
            None => Induction::Inductive { states, satisfying, steps },
        }
    }
}
