//! One step of a model: its guard, its step claims, and the invariants of the state that it reaches.

use crate::engine::may_stop;
use crate::judge::{ClaimKind, Tested, Wait};
use crate::refine::Walk;
use crate::steps;
use crate::steps::Same;
use crate::user_code::stated::{self, titled};
use quorate_spec::{Claim, Gap, Kind, Spec, Truth};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

/// Why an event is not accepted.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Objection {
    /// The model does not explain the event, so the run is rejected.
    Unexplained {
        /// The action that comes closest, if there is one.
        nearest: Option<String>,
        /// Why it does not fit.
        reason: String,
    },
    /// The recording is unusable for this reason, so there is no verdict.
    Invalid(String),
}

impl Objection {
    /// The event is unexplained, and the `nearest` action does not fit for this `reason`.
    pub fn new(nearest: &dyn Debug, reason: impl Into<String>) -> Objection {
        Objection::Unexplained { nearest: Some(format!("{nearest:?}")), reason: reason.into() }
    }
}

/// Counts the actions of a run, for the report.
#[derive(Debug, Default)]
pub struct Taken {
    pub(crate) kinds: BTreeSet<Kind>,
    pub(crate) count: u64,
    /// The actions of the longest run of an oracle.
    pub(crate) longest: u64,
    /// Whether one of its runs has reached a `sometimes` claim.
    pub(crate) has_goal: bool,
    /// The kind of each claim, and whether it has applied to a state, a step or an end.
    pub(crate) claims: BTreeMap<&'static str, (ClaimKind, bool)>,
    /// What the ends of the runs have left open.
    pub(crate) gaps: BTreeSet<Gap>,
    /// The actions as text, while a trace is recorded.
    pub(super) texts: Option<Vec<String>>,
}

impl Taken {
    /// Notes that `claim` has this truth somewhere in the run.
    pub(crate) fn note<M: Spec>(&mut self, claim: &Claim<M>, truth: impl FnOnce() -> Truth) {
        let (_, is_triggered) = self.claims.entry(claim.id()).or_insert((ClaimKind::of(claim), false));
        *is_triggered = *is_triggered || truth() != Truth::Silent;
    }

    fn list(&mut self, claims: &[(&'static str, ClaimKind)]) {
        for (id, kind) in claims {
            self.claims.entry(id).or_insert((*kind, false));
        }
    }

    /// What is known of each claim.
    pub(crate) fn tested(&self) -> impl Iterator<Item = Tested> {
        let tested = |(id, (kind, is_triggered)): (&&str, &(ClaimKind, bool))| Tested {
            triggers: (*is_triggered).into(),
            ..Tested::new(id, id, *kind)
        };
        self.claims.iter().map(tested)
    }
}

/// A model with its claims. An [`EventMapping`](super::EventMapping) takes its actions through this.
pub struct Rules<M: Spec> {
    pub(crate) model: M,
    claims: Vec<Claim<M>>,
    pub(crate) ends: Vec<Claim<M>>,
    pub(crate) goals: Vec<Claim<M>>,
    pub(crate) liveness: Vec<Claim<M>>,
    /// The id and the kind of every claim.
    listed: Vec<(&'static str, ClaimKind)>,
}

impl<M: Spec<State: Clone, Action: Clone + Debug>> Rules<M> {
    /// Collects the invariants and step claims of `model`.
    pub fn new(model: M) -> Self {
        let all = stated::claims(&model).as_slice().to_vec();
        let of = |kind| Vec::from_iter(all.iter().copied().filter(|claim| ClaimKind::of(claim) == kind));
        Rules {
            model,
            claims: of(ClaimKind::Invariant),
            ends: of(ClaimKind::AtEnd),
            goals: of(ClaimKind::Sometimes),
            liveness: of(ClaimKind::Liveness),
            listed: all.iter().map(|claim| (claim.id(), ClaimKind::of(claim))).collect(),
        }
    }

    /// Takes `action` in `state`, as [`Walk::take`] does, and checks the invariants.
    ///
    /// # Errors
    /// If the model does not allow the action, or a claim is violated. `state` is then unchanged.
    pub fn take(&self, state: &mut M::State, action: M::Action, taken: &mut Taken) -> Result<(), Objection> {
        let next = self.next(state, &action).map_err(|reason| Objection::new(&action, reason))?;
        self.note_step(state, &action, &next, taken);
        *state = next;
        Ok(())
    }

    /// The state after `action`, or the reason why the model refuses it.
    pub(crate) fn next(&self, state: &M::State, action: &M::Action) -> Result<M::State, String> {
        let mut walk = Walk::new(&self.model, &self.claims, Cow::Borrowed(state));
        walk.take(action.clone());
        self.finish(walk).map_err(|reason| {
            if Walk::new(&self.model, &self.claims, Cow::Borrowed(state)).is_offered(action) {
                return self.explain(state, action, reason);
            }
            self.model.refusal(state, action).unwrap_or(reason)
        })
    }

    /// Counts the initial state of a run.
    pub(crate) fn note_start(&self, state: &M::State, taken: &mut Taken) {
        taken.list(&self.listed);
        for claim in &self.claims {
            taken.note(claim, || claim.at_state(&self.model, state));
        }
    }

    /// What each liveness claim waits for once a run has entered `state`. `before` is empty for an initial state.
    pub(crate) fn waits(&self, before: &[Wait], state: &M::State) -> Vec<Wait> {
        let before = before.iter().copied().chain(std::iter::repeat(Wait::default()));
        self.liveness.iter().zip(before).map(|(claim, wait)| wait.after(claim, &self.model, state)).collect()
    }

    /// The truth of each liveness claim for a run with these `waits`, if it may stop in `state` for ever.
    pub(crate) fn stopping(
        &self,
        waits: &[Wait],
        state: &M::State,
        is_same: Same<M::State>,
    ) -> Vec<(Claim<M>, Truth)> {
        if waits.iter().all(|wait| wait.truth() == Truth::Silent) || !may_stop(&self.model, state, is_same) {
            return Vec::new();
        }
        self.liveness.iter().zip(waits).map(|(claim, wait)| (*claim, wait.truth())).collect()
    }

    /// Counts a step of a run.
    pub(crate) fn note_step(
        &self,
        before: &M::State,
        action: &M::Action,
        after: &M::State,
        taken: &mut Taken,
    ) {
        taken.count += 1;
        if taken.kinds.insert(self.model.kind(action)) {
            taken.list(&self.listed);
        }
        if let Some(texts) = &mut taken.texts {
            texts.push(format!("{action:?}"));
        }

        for claim in &self.claims {
            taken.note(claim, || claim.at_state(&self.model, after));
            taken.note(claim, || claim.over_step(&self.model, before, action, after));
        }
    }

    /// The state after an action that the model lists in `state`. If it lists none there, the `at_end` claims must hold.
    pub(super) fn after(&self, state: &M::State, action: &M::Action) -> Result<M::State, String> {
        let mut walk = Walk::new(&self.model, &self.claims, Cow::Borrowed(state));
        walk.take_offered(action.clone());
        let next = self.finish(walk)?;

        match self.ends.iter().find(|claim| claim.at_end(&self.model, &next) == Truth::Broken) {
            Some(claim) if steps::is_end(&self.model, &next) => {
                Err(format!("the step leads to an end that breaks {}", self.describe(claim, &next)))
            }
            _ => Ok(next),
        }
    }

    /// The model's own words if it refuses the action, and otherwise `reason`.
    pub(super) fn explain(&self, state: &M::State, action: &M::Action, reason: String) -> String {
        match self.model.next_state(state, action.clone()) {
            Some(_) => reason,
            None => self.model.refusal(state, action).unwrap_or_else(|| "its guard does not hold".to_owned()),
        }
    }

    fn finish(&self, walk: Walk<'_, M>) -> Result<M::State, String> {
        let next = walk.finish()?;
        match self.broken_invariant(&next) {
            Some(broken) => Err(format!("the step breaks {broken}")),
            None => Ok(next),
        }
    }

    /// The first invariant that `state` violates, with its reason.
    pub(crate) fn broken_invariant(&self, state: &M::State) -> Option<String> {
        let claim = self.claims.iter().find(|claim| claim.at_state(&self.model, state) == Truth::Broken)?;
        Some(self.describe(claim, state))
    }

    /// A claim that is false in `state`, with its reason.
    pub(crate) fn describe(&self, claim: &Claim<M>, state: &M::State) -> String {
        match claim.why(&self.model, state) {
            Some(why) if !why.text.is_empty() => format!("{}: {}", claim.id(), why.text),
            _ => titled(claim.id(), claim.text()),
        }
    }
}
