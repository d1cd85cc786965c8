//! Checks that the model is deterministic (a pure function of its state), by examining a sample of states
//! twice.
//!
//! The first examination takes place during the search, the second after it. They compare the actions in their order,
//! the successors, and the values of the claims. They differ if a step depends on the order of a `HashMap`, on a clock,
//! or on how often it was taken.
//!
//! * `keep` is the strategy that fingerprints states and queues them (`expand/representation.rs`).
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).
//! * A `Truth` is a claim's value in one state or step. `Silent` means that the claim was not triggered.
//! * An *impurity* is one such difference; its field `says` describes it.

use crate::engine::expand::representation::Keep;
use crate::engine::hash_audit::sample::lock;
use crate::engine::subject::Subject;
use crate::user_code::guard::panic_message;
use quorate_spec::words::plural;
use quorate_spec::{Claim, Kind, Truth};
use stateright::Model;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;

/// The first this many states of a search are all sampled.
pub(crate) const EARLY: u32 = 500;
/// The number of initial states whose fingerprints are recorded.
const INITIAL: usize = 1_000;
/// How often a nondeterministic step is retried in order to observe both of its results.
const TRIES: usize = 16;
/// The maximum number of differences reported.
const MAX_LINES: usize = 10;

/// Whether to sample the state with this *ordinal*: its place in the order in which one thread examines all states.
///
/// After the first states, one in 256 is sampled. From a million on, the sample grows by 1,024 states whenever the search
/// doubles.
#[inline]
pub(crate) fn is_sampled(ordinal: u64) -> bool {
    let number = ordinal + 1;
    let zeros = if number < 1 << 20 { 8 } else { number.ilog2() - 10 };
    number <= EARLY.into() || number.trailing_zeros() >= zeros
}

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
struct StepResult {
    kind: Kind,
    to: Option<u128>,
    outside: bool,
    /// Whether the action is a fault or a stutter.
    is_fault: bool,
    truths: Vec<Truth>,
}

/// The model's results for one state. A second examination of the state must reproduce them.
struct Examination {
    actions: Vec<StepResult>,
    truths: Vec<Truth>,
}

/// The model, claims and settings that are needed to examine a state for determinism.
pub(crate) struct Examiner<'a, M: Model, K, S> {
    pub(crate) model: &'a M,
    pub(crate) keep: &'a K,
    pub(crate) subject: S,
    pub(crate) claims: &'a [Claim<M>],
}

impl<M, K, S> Examiner<'_, M, K, S>
where
    M: Model,
    M::Action: Clone,
    K: Keep<M>,
    S: Subject<M>,
{
    /// Takes every step from `state` and evaluates every claim, for the sake of the model's own records.
    pub(crate) fn exercise(&self, state: &M::State) {
        self.examine(state);
    }

    /// Records the result of every action and the value of every claim in `state`.
    fn examine(&self, state: &M::State) -> Examination {
        let mut actions = Vec::new();
        self.model.actions(state, &mut actions);
        let actions: Vec<StepResult> = actions.into_iter().map(|action| self.step(state, action)).collect();
        // The state is terminal if each action is a fault, changes nothing, or is disabled.
        let is_end = actions.iter().all(|seen| seen.is_fault || (seen.to.is_none() && !seen.outside));

        // An `at_end` claim is silent as a state claim, and has a value only in a terminal state.
        let truth = |claim: &Claim<M>| match claim.at_state(self.model, state) {
            Truth::Silent if is_end => claim.at_end(self.model, state),
            truth => truth,
        };
        Examination { actions, truths: self.claims.iter().map(truth).collect() }
    }

    /// Takes `action`, and records the successor's fingerprint and the value of each claim over the
    /// step.
    fn step(&self, state: &M::State, action: M::Action) -> StepResult {
        let kind = self.subject.kind(self.model, &action);
        let is_fault = self.subject.is_fault(self.model, &action);
        let no_step = StepResult { kind, to: None, outside: false, is_fault, truths: Vec::new() };
        let Some(next) = self.model.next_state(state, action.clone()) else { return no_step };
        if !self.model.within_boundary(&next) {
            return StepResult { outside: true, ..no_step };
        }

        let truth_of = |claim: &Claim<M>| claim.over_step(self.model, state, &action, &next);
        let truths = self.claims.iter().map(truth_of).collect();
        // Like a fault, a step that changes nothing does not keep the state from being terminal.
        let is_fault =
            is_fault || self.subject.is_stutter(self.model, state, &next) || K::is_same(state, &next);
        StepResult { is_fault, to: Some(self.keep.fingerprint(self.model, &next)), truths, ..no_step }
    }

    /// The first difference between two examinations of a state.
    fn compare(&self, state: &M::State, one: &Examination, other: &Examination) -> Option<Impurity<M>>
    where
        M::State: Clone,
    {
        let impurity = |says| Impurity { says, at: Some(state.clone()), values: None };
        if one.actions.len() != other.actions.len() {
            let offered = plural(one.actions.len(), "action");
            return Some(impurity(format!("a state offered {offered}, and then {}", other.actions.len())));
        }

        let pairs = || one.actions.iter().zip(&other.actions).enumerate();
        for (number, (first, second)) in pairs() {
            if first.kind != second.kind {
                return Some(impurity(format!(
                    "action {number} of a state was of kind {}, and then of kind {}",
                    first.kind, second.kind
                )));
            }
        }

        for (number, (first, second)) in pairs() {
            if first.to != second.to || first.outside != second.outside {
                let says = format!(
                    "action {number} of a state, of kind {}, led to {}, and then to {}",
                    first.kind,
                    destination(first),
                    destination(second)
                );
                let values = match (first.to, second.to) {
                    (Some(first_to), Some(second_to)) => {
                        self.reproduce_both(state, number, first_to, second_to)
                    }
                    _ => None,
                };
                return Some(Impurity { values, ..impurity(says) });
            }
        }

        if let Some((id, before, after)) = self.changed_claim(&one.truths, &other.truths) {
            return Some(impurity(format!(
                "claim {id} {before} in a state, and then {after} in the same state"
            )));
        }

        for (number, (first, second)) in pairs() {
            if let Some((id, before, after)) = self.changed_claim(&first.truths, &second.truths) {
                return Some(impurity(format!(
                    "claim {id} {before} over action {number} of a state, and then {after} over the same action"
                )));
            }
        }
        None
    }

    /// The id of the first claim whose value changed, and both values in words.
    fn changed_claim(&self, before: &[Truth], after: &[Truth]) -> Option<(&str, &str, &str)> {
        let index = before.iter().zip(after).position(|(old, new)| old != new)?;
        Some((self.claims[index].id(), describe(before[index]), describe(after[index])))
    }

    /// Repeats the action with index `number`, and returns its two different successors if both occur again.
    fn reproduce_both(
        &self,
        state: &M::State,
        number: usize,
        one: u128,
        other: u128,
    ) -> Option<(M::State, M::State)> {
        let mut first = None;
        let mut second = None;
        for _ in 0..TRIES {
            let action = crate::engine::expand::retrace::action(self.model, state, number as u32)?;
            let Some(next) = self.model.next_state(state, action) else { continue };
            match self.keep.fingerprint(self.model, &next) {
                fingerprint if fingerprint == one => first = Some(next),
                fingerprint if fingerprint == other => second = Some(next),
                _ => {}
            }
        }
        first.zip(second)
    }
}

fn destination(seen: &StepResult) -> String {
    match seen.to {
        Some(fingerprint) => format!("state {fingerprint:032x}"),
        None if seen.outside => "a state outside the boundary".to_owned(),
        None => "nothing".to_owned(),
    }
}

fn describe(truth: Truth) -> &'static str {
    match truth {
        Truth::Silent => "was not triggered",
        Truth::Holds => "held",
        Truth::Broken => "was broken",
    }
}

/// The sample of states, with the result of their first examination.
pub(crate) struct Purity<M: Model> {
    /// By ordinal.
    seen: Mutex<BTreeMap<u64, (M::State, Examination)>>,
    /// Evidence of nondeterminism from other parts of the search, such as the replay of a run.
    difference: Mutex<Vec<String>>,
}

impl<M: Model> Purity<M>
where
    M::State: Clone,
    M::Action: Clone,
{
    pub(crate) fn new() -> Self {
        Purity { seen: Mutex::default(), difference: Mutex::default() }
    }

    /// Examines the state with this ordinal for the first time.
    pub(crate) fn examine<K: Keep<M>, S: Subject<M>>(
        &self,
        examiner: &Examiner<'_, M, K, S>,
        ordinal: u64,
        state: &M::State,
    ) {
        let examination = examiner.examine(state);
        lock(&self.seen).insert(ordinal, (state.clone(), examination));
    }

    /// Discards the states from this ordinal on.
    pub(crate) fn truncate(&self, ordinal: u64) {
        lock(&self.seen).split_off(&ordinal);
    }

    /// Records evidence of nondeterminism that another part of the search found.
    pub(crate) fn note(&self, says: String) {
        lock(&self.difference).push(says);
    }

    /// Examines every sampled state again. Returns the differences, and the number of states.
    pub(crate) fn examine_again<K: Keep<M>, S: Subject<M>>(
        &self,
        examiner: &Examiner<'_, M, K, S>,
    ) -> (Vec<Impurity<M>>, u64) {
        // Begin with what other parts of the search have noted, such as a run that did not replay.
        let difference = std::mem::take(&mut *lock(&self.difference)).into_iter();
        let mut impurities: Vec<Impurity<M>> =
            difference.map(|says| Impurity { says, at: None, values: None }).collect();

        let sample = std::mem::take(&mut *lock(&self.seen));
        let sample_size = sample.len() as u64;
        for (state, before) in sample.into_values() {
            if impurities.len() >= MAX_LINES {
                break;
            }

            let compare = || examiner.compare(&state, &before, &examiner.examine(&state));
            match catch_unwind(AssertUnwindSafe(compare)) {
                Ok(None) => {}
                Ok(Some(impurity)) => impurities.push(impurity),
                Err(panic) => {
                    let says =
                        format!("it panicked when a state was examined again: {}", panic_message(&*panic));
                    impurities.push(Impurity { says, at: Some(state), values: None });
                }
            }
        }
        (impurities, sample_size)
    }
}

/// The count and fingerprints of the initial states, recorded when the model first listed them.
#[derive(Default)]
pub(crate) struct Initial {
    fingerprints: Vec<u128>,
    count: u64,
}

impl Initial {
    /// Records the fingerprint of the next initial state.
    pub(crate) fn note(&mut self, fingerprint: u128) {
        if self.fingerprints.len() < INITIAL {
            self.fingerprints.push(fingerprint);
        }
        self.count += 1;
    }

    /// Lists the initial states again, and compares them with the recorded ones. A worker of a split search records none.
    pub(crate) fn verify<M: Model, K: Keep<M>>(&self, model: &M, keep: &K) -> Option<Impurity<M>> {
        if self.count == 0 {
            return None;
        }

        let list_again = AssertUnwindSafe(|| {
            let mut again = Initial::default();
            for state in model.init_states().into_iter().filter(|state| model.within_boundary(state)) {
                if again.fingerprints.len() < INITIAL {
                    again.fingerprints.push(keep.fingerprint(model, &state));
                }
                again.count += 1;
            }
            again
        });

        let says = match catch_unwind(list_again) {
            Err(panic) => {
                format!("it panicked when its initial states were listed again: {}", panic_message(&*panic))
            }
            Ok(again) if again.count != self.count => {
                format!("there were {} initial states, and then {}", self.count, again.count)
            }
            Ok(again) => {
                let mut pairs = self.fingerprints.iter().zip(&again.fingerprints).enumerate();
                // If all fingerprints agree, there is nothing to report.
                let (number, (one, other)) = pairs.find(|(_, (one, other))| one != other)?;
                format!("initial state {number} was {one:032x}, and then {other:032x}")
            }
        };
        Some(Impurity { says, at: None, values: None })
    }
}
