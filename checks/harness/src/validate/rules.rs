//! One step of a model: its guard, its step claims, and the invariants of the state that it reaches.

use crate::judge::{ClaimKind, Tested};
use crate::refine::{NOT_OFFERED, Walk};
use crate::stated::{self, titled};
use crate::steps;
use quorate_spec::{Claim, Kind, Spec, Truth};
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
    /// The kind of each claim, and whether it has applied to a state, a step or an end.
    pub(crate) claims: BTreeMap<&'static str, (ClaimKind, bool)>,
    /// The `at_end` claims that were false where a run was finished, although the model could go on.
    pub(crate) unsettled: BTreeSet<&'static str>,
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
    /// The id and the kind of every claim.
    listed: Vec<(&'static str, ClaimKind)>,
}

impl<M: Spec<State: Clone, Action: Clone + Debug>> Rules<M> {
    /// Collects the invariants and step claims of `model`.
    pub fn new(model: M) -> Self {
        let mut claims = Vec::new();
        let mut ends = Vec::new();
        let mut listed = Vec::new();
        for claim in stated::claims(&model).as_slice() {
            listed.push((claim.id(), ClaimKind::of(claim)));
            match ClaimKind::of(claim) {
                ClaimKind::Invariant => claims.push(*claim),
                ClaimKind::AtEnd => ends.push(*claim),
                ClaimKind::Sometimes | ClaimKind::Liveness => {}
            }
        }
        Rules { model, claims, ends, listed }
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
        self.finish(walk).map_err(|reason| self.explain(state, action, reason))
    }

    /// Counts the initial state of a run.
    pub(crate) fn note_start(&self, state: &M::State, taken: &mut Taken) {
        taken.list(&self.listed);
        for claim in &self.claims {
            taken.note(claim, || claim.at_state(&self.model, state));
        }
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
        if reason.ends_with(NOT_OFFERED) {
            return self.model.refusal(state, action).unwrap_or(reason);
        }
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
