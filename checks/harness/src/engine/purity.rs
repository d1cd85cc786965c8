//! Checks that the model is deterministic (a pure function of its state), by examining a sample of states
//! twice.
//!
//! The first examination takes place during the search, the second after it. They compare the actions in their order,
//! the successors, and the values of the claims. They differ if a step depends on the order of a `HashMap`, on a clock,
//! or on how often it was taken.

use super::keep::Keep;
use super::sample::lock;
use super::subject::Subject;
use crate::guard::panic_message;
use crate::plural::plural;
use quorate_spec::{Claim, Kind, Truth};
use stateright::Model;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

/// Each thread samples its first this many states for the determinism test. Later states are sampled by id.
pub(super) const EARLY: u32 = 500;
/// The maximum number of states kept for a second examination.
const MAX_KEPT: u32 = 4_000;
/// The number of initial states whose fingerprints are recorded.
const INITIAL: usize = 1_000;
/// How often a nondeterministic step is retried in order to observe both of its results.
const TRIES: usize = 16;
/// The maximum number of differences reported.
const MAX_LINES: usize = 10;

/// Evidence that a model is nondeterministic.
pub struct Impurity<M: Model> {
    /// Describes the call that was repeated, and both results.
    pub says: String,
    /// The state in which the results differed, if any.
    pub at: Option<M::State>,
    /// The two states to which one step led, if both could be reproduced.
    pub values: Option<(M::State, M::State)>,
}

/// The recorded result of one action, which a second examination must reproduce.
#[derive(Clone, PartialEq)]
struct Seen {
    kind: Kind,
    to: Option<u128>,
    outside: bool,
    /// Whether the action is a fault or a stutter.
    is_fault: bool,
    truths: Vec<Truth>,
}

/// The model's results for one state. A second examination of the state must reproduce them.
struct Examination {
    actions: Vec<Seen>,
    truths: Vec<Truth>,
}

/// The model, claims and settings that are needed to examine a state for determinism.
pub(super) struct Examiner<'a, M: Model, K, S> {
    pub(super) model: &'a M,
    pub(super) keep: &'a K,
    pub(super) subject: S,
    pub(super) claims: &'a [Claim<M>],
}

impl<M, K, S> Examiner<'_, M, K, S>
where
    M: Model,
    M::Action: Clone,
    K: Keep<M>,
    S: Subject<M>,
{
    /// Takes every step from `state` and evaluates every claim, for the sake of the model's own records.
    pub(super) fn exercise(&self, state: &M::State) {
        self.examine(state);
    }

    fn examine(&self, state: &M::State) -> Examination {
        let mut actions = Vec::new();
        self.model.actions(state, &mut actions);
        let actions: Vec<Seen> = actions.into_iter().map(|action| self.step(state, action)).collect();
        let is_end = actions.iter().all(|seen| seen.is_fault || (seen.to.is_none() && !seen.outside));
        let truth = |claim: &Claim<M>| match claim.at_state(self.model, state) {
            Truth::Silent if is_end => claim.at_end(self.model, state),
            truth => truth,
        };
        Examination { actions, truths: self.claims.iter().map(truth).collect() }
    }

    fn step(&self, state: &M::State, action: M::Action) -> Seen {
        let kind = self.subject.kind(self.model, &action);
        let is_fault = self.subject.is_fault(self.model, &action);
        let none = Seen { kind, to: None, outside: false, is_fault, truths: Vec::new() };
        let Some(next) = self.model.next_state(state, action.clone()) else { return none };
        if !self.model.within_boundary(&next) {
            return Seen { outside: true, ..none };
        }

        let over = |claim: &Claim<M>| claim.over_step(self.model, state, &action, &next);
        let truths = self.claims.iter().map(over).collect();
        let is_fault = is_fault || self.subject.is_stutter(self.model, state, &next);
        Seen { is_fault, to: Some(self.keep.fingerprint(self.model, &next)), truths, ..none }
    }

    /// The first difference between two examinations of a state.
    fn compare(&self, state: &M::State, one: &Examination, other: &Examination) -> Option<Impurity<M>>
    where
        M::State: Clone,
    {
        let says = |says| Some(Impurity { says, at: Some(state.clone()), values: None });
        if one.actions.len() != other.actions.len() {
            let one = one.actions.len();
            let other = other.actions.len();
            return says(format!("a state offered {}, and then {other}", plural(one, "action")));
        }

        let pairs = || one.actions.iter().zip(&other.actions).enumerate();
        if let Some((number, (one, other))) = pairs().find(|(_, (one, other))| one.kind != other.kind) {
            let one = one.kind;
            let other = other.kind;
            return says(format!("action {number} of a state was of kind {one}, and then of kind {other}"));
        }
        if let Some((number, (one, other))) =
            pairs().find(|(_, (one, other))| (one.to, one.outside) != (other.to, other.outside))
        {
            let text = format!(
                "action {number} of a state, of kind {}, led to {}, and then to {}",
                one.kind,
                destination(one),
                destination(other)
            );
            let values = one.to.zip(other.to).and_then(|(one, other)| self.both(state, number, one, other));
            return Some(Impurity { says: text, at: Some(state.clone()), values });
        }

        let differs = |one: &[Truth], other: &[Truth]| {
            let at = one.iter().zip(other).position(|(one, other)| one != other)?;
            Some((self.claims[at].id(), word(one[at]), word(other[at])))
        };
        if let Some((id, one, other)) = differs(&one.truths, &other.truths) {
            return says(format!("claim {id} {one} in a state, and then {other} in the same state"));
        }

        let step =
            pairs().find_map(|(number, (one, other))| Some((number, differs(&one.truths, &other.truths)?)));
        step.and_then(|(number, (id, one, other))| {
            says(format!(
                "claim {id} {one} over action {number} of a state, and then {other} over the same action"
            ))
        })
    }

    /// Repeats the action with index `number`, and returns its two different successors if both occur again.
    fn both(&self, state: &M::State, number: usize, one: u128, other: u128) -> Option<(M::State, M::State)> {
        let mut first = None;
        let mut second = None;
        for _ in 0..TRIES {
            let mut actions = Vec::new();
            self.model.actions(state, &mut actions);
            let Some(next) = self.model.next_state(state, actions.into_iter().nth(number)?) else { continue };
            match self.keep.fingerprint(self.model, &next) {
                print if print == one => first = Some(next),
                print if print == other => second = Some(next),
                _ => {}
            }
        }
        first.zip(second)
    }
}

fn destination(seen: &Seen) -> String {
    match seen.to {
        Some(print) => format!("state {print:032x}"),
        None if seen.outside => "a state outside the boundary".to_owned(),
        None => "nothing".to_owned(),
    }
}

fn word(truth: Truth) -> &'static str {
    match truth {
        Truth::Silent => "was not triggered",
        Truth::Holds => "held",
        Truth::Broken => "was broken",
    }
}

/// The sample of states, with the result of their first examination.
pub(super) struct Purity<M: Model> {
    seen: Mutex<Vec<(M::State, Examination)>>,
    count: AtomicU32,
    /// Evidence of nondeterminism from other parts of the search, such as the replay of a run.
    difference: Mutex<Vec<String>>,
}

impl<M: Model> Purity<M>
where
    M::State: Clone,
    M::Action: Clone,
{
    pub(super) fn new() -> Self {
        Purity { seen: Mutex::default(), count: AtomicU32::new(0), difference: Mutex::default() }
    }

    /// Examines a state for the first time, unless the sample is full.
    pub(super) fn examine<K: Keep<M>, S: Subject<M>>(
        &self,
        examiner: &Examiner<'_, M, K, S>,
        state: &M::State,
    ) {
        if self.count.load(Relaxed) < MAX_KEPT {
            self.count.fetch_add(1, Relaxed);
            let examination = examiner.examine(state);
            lock(&self.seen).push((state.clone(), examination));
        }
    }

    /// Records evidence of nondeterminism that another part of the search found.
    pub(super) fn note(&self, says: String) {
        lock(&self.difference).push(says);
    }

    /// Examines every sampled state again. Returns the differences, and the number of states.
    pub(super) fn examine_again<K: Keep<M>, S: Subject<M>>(
        &self,
        examiner: &Examiner<'_, M, K, S>,
    ) -> (Vec<Impurity<M>>, u64) {
        self.count.store(0, Relaxed);
        let difference = std::mem::take(&mut *lock(&self.difference)).into_iter();
        let mut list: Vec<Impurity<M>> =
            difference.map(|says| Impurity { says, at: None, values: None }).collect();
        let looks = lock(&self.seen).len() as u64;

        for (state, before) in std::mem::take(&mut *lock(&self.seen)) {
            if list.len() >= MAX_LINES {
                break;
            }

            let differs = catch_unwind(AssertUnwindSafe(|| {
                examiner.compare(&state, &before, &examiner.examine(&state))
            }));
            let found = differs.unwrap_or_else(|panic| {
                let says = format!("it panicked when a state was examined again: {}", panic_message(&*panic));
                Some(Impurity { says, at: Some(state.clone()), values: None })
            });
            list.extend(found);
        }
        (list, looks)
    }
}

/// The count and fingerprints of the initial states, recorded when the model first listed them.
#[derive(Default)]
pub(super) struct Initial {
    prints: Vec<u128>,
    count: u64,
}

impl Initial {
    /// Records the fingerprint of the next initial state.
    pub(super) fn note(&mut self, print: u128) {
        if self.prints.len() < INITIAL {
            self.prints.push(print);
        }
        self.count += 1;
    }

    /// Lists the initial states again, and compares them with the recorded ones. After a resume from a
    /// checkpoint, none are recorded, so nothing is compared.
    pub(super) fn again<M: Model, K: Keep<M>>(&self, model: &M, keep: &K) -> Option<Impurity<M>> {
        if self.count == 0 {
            return None;
        }

        let ask = AssertUnwindSafe(|| {
            let mut again = Initial::default();
            for state in model.init_states().into_iter().filter(|state| model.within_boundary(state)) {
                if again.prints.len() < INITIAL {
                    again.prints.push(keep.fingerprint(model, &state));
                }
                again.count += 1;
            }
            again
        });

        let says = match catch_unwind(ask) {
            Err(panic) => {
                format!("it panicked when its initial states were listed again: {}", panic_message(&*panic))
            }
            Ok(again) if again.count != self.count => {
                format!("there were {} initial states, and then {}", self.count, again.count)
            }
            Ok(again) => {
                let pairs = self.prints.iter().zip(&again.prints).enumerate();
                let (number, (one, other)) = pairs.into_iter().find(|(_, (one, other))| one != other)?;
                format!("initial state {number} was {one:032x}, and then {other:032x}")
            }
        };
        Some(Impurity { says, at: None, values: None })
    }
}
