//! Checks whether an invariant is inductive: true in every initial state, and preserved by every step from every state
//! that satisfies it, reachable or not. Then it holds in every reachable state, in runs of any length.
//!
//! The states are enumerated, so the model's state type must be small: every type-correct state is tried.

use super::fingerprint;
use crate::guard::caught;
use crate::plural::plural;
use crate::steps;
use crate::threads::{Work, at_once};
use quorate_spec::StateFn;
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
    what: Induction<M>,
}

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
    let reached = Mutex::new(Reached::default());
    for (_, state) in steps::initial(model) {
        if !typed(model, &state) {
            return Induction::NotClosed(state);
        }
        if !invariant(model, &state) {
            return Induction::NotInitially(state);
        }
        reached.lock().unwrap_or_else(PoisonError::into_inner).note(state);
    }

    let source = Mutex::new((0, states));
    let first: Mutex<Option<Failure<M>>> = Mutex::new(None);
    let panicked: Mutex<Option<String>> = Mutex::new(None);
    let total = Mutex::new(Counts { states: 0, satisfying: 0, steps: 0 });
    let one = || {
        if let Err(message) = caught(|| work((model, invariant, typed), &source, &first, (&total, &reached)))
        {
            panicked.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert(message);
        }
    };

    at_once(None, (0..threads.max(1)).map(|_| -> Work<'_> { Box::new(one) }).collect());
    if let Some(message) = panicked.into_inner().unwrap_or_else(PoisonError::into_inner) {
        panic!("{message}");
    }

    if let Some(failure) =
        first.into_inner().expect("expected an unpoisoned lock: a panic would have been propagated above")
    {
        return failure.what;
    }

    let Counts { states, satisfying, steps } =
        total.into_inner().expect("expected an unpoisoned lock: a panic would have been propagated above");
    if steps == 0 {
        return Induction::Vacuous;
    }

    let missing = reached.into_inner().unwrap_or_else(PoisonError::into_inner).missing();
    missing.map_or(Induction::Inductive { states, satisfying, steps }, Induction::NotClosed)
}

/// Checks that the enumeration is closed under steps. Tracks the states enumerated so far, and the successors
/// that have not been enumerated yet.
struct Reached<S> {
    enumerated: HashSet<u128>,
    others: HashMap<u128, S>,
}

impl<S> Default for Reached<S> {
    fn default() -> Self {
        Reached { enumerated: HashSet::new(), others: HashMap::new() }
    }
}

impl<S: Hash> Reached<S> {
    /// Records a successor or an initial state.
    fn note(&mut self, state: S) {
        let print = fingerprint(&state);
        if !self.enumerated.contains(&print) {
            self.others.insert(print, state);
        }
    }

    /// Marks the states with these fingerprints as enumerated.
    fn enumerate(&mut self, prints: &[u128]) {
        self.enumerated.extend(prints);
        if !self.others.is_empty() {
            for print in prints.iter() {
                drop(self.others.remove(print));
            }
        }
    }

    /// A state that was reached but never enumerated, if any. Which one is returned does not depend on the
    /// number of threads.
    fn missing(self) -> Option<S> {
        self.others.into_iter().min_by_key(|(print, _)| *print).map(|(_, state)| state)
    }
}

/// The loop of one worker thread. It checks batches of states until none is left, or a failure is known at an
/// earlier index.
fn work<M: Model>(
    (model, invariant, typed): (&M, StateFn<M>, StateFn<M>),
    source: &Mutex<(u64, impl Iterator<Item = M::State>)>,
    first: &Mutex<Option<Failure<M>>>,
    (total, reached): (&Mutex<Counts>, &Mutex<Reached<M::State>>),
) where
    M::State: Hash,
    M::Action: Clone,
{
    let mut counts = Counts { states: 0, satisfying: 0, steps: 0 };
    let known = |index: u64| {
        let first = first.lock().expect("expected an unpoisoned lock");
        first.as_ref().is_some_and(|failure| failure.index < index)
    };

    loop {
        let (start, batch) = {
            let mut source = source.lock().unwrap_or_else(PoisonError::into_inner);
            let batch: Vec<M::State> = source.1.by_ref().take(BATCH).collect();
            source.0 += batch.len() as u64;
            (source.0 - batch.len() as u64, batch)
        };
        if batch.is_empty() || known(start) {
            break;
        }

        let prints: Vec<u128> = batch.iter().map(fingerprint).collect();
        let mut after = Vec::new();
        for (index, state) in (start..).zip(batch) {
            counts.states += 1;
            let what = caught(|| one(model, invariant, typed, state, (&mut counts, &mut after)))
                .unwrap_or_else(|message| panic!("in enumerated state {index}: {message}"));
            if let Some(what) = what {
                let mut first = first.lock().expect("expected an unpoisoned lock");
                if first.as_ref().is_none_or(|failure| index < failure.index) {
                    *first = Some(Failure { index, what });
                }
                break;
            }
        }

        let mut reached = reached.lock().unwrap_or_else(PoisonError::into_inner);
        reached.enumerate(&prints);
        for state in after {
            reached.note(state);
        }
    }

    let mut total = total.lock().expect("expected an unpoisoned lock");
    total.states += counts.states;
    total.satisfying += counts.satisfying;
    total.steps += counts.steps;
}

fn one<M: Model>(
    model: &M,
    invariant: StateFn<M>,
    typed: StateFn<M>,
    before: M::State,
    (counts, reached): (&mut Counts, &mut Vec<M::State>),
) -> Option<Induction<M>>
where
    M::Action: Clone,
{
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
        reached.push(after);
    }
    None
}
