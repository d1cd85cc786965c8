//! Evaluates the claims of a model along its runs.

use super::counts::{Counts, Ending};
use super::evidence::Tested;
use super::wait::Wait;
use crate::engine::{is_about_ends, truth_at_end};
use crate::steps::faults::FAULTS;
use crate::steps::{self, same_hash};
use crate::user_code::stated;
use crate::verdict::Run;
use quorate_spec::{Claim, Shape, Spec, Truth};
use std::hash::Hash;

/// A claim that a run violates.
pub(crate) type Violated<M> = Box<Claim<M>>;

/// Sees each state, step and end of some runs. Each of its methods fails with a claim that is violated there.
pub(crate) struct Judge<'m, M: Spec> {
    model: &'m M,
    claims: Vec<Claim<M>>,
    /// The index of the claim to name if it is among several that are violated at once.
    preferred: Option<usize>,
    has_claims_about_ends: bool,
    /// The truth of each claim at the last evaluation that applied to it.
    truths: Vec<Truth>,
    /// The triggers of each claim when the current run began.
    earlier_triggers: Vec<u64>,
    waits: Vec<Wait>,
    counts: Counts,
}

impl<'m, M: Spec<State: Hash, Action: Clone>> Judge<'m, M> {
    pub(crate) fn new(model: &'m M, preferred: Option<&str>) -> Self {
        let claims = stated::claims(model).as_slice().to_vec();
        let mut counts = Counts::default();
        for claim in &claims {
            counts.claims.push((Tested::of(claim), 0));
        }

        Judge {
            model,
            preferred: claims.iter().position(|claim| Some(claim.id()) == preferred),
            has_claims_about_ends: claims.iter().any(is_about_ends),
            truths: vec![Truth::Silent; claims.len()],
            earlier_triggers: vec![0; claims.len()],
            waits: vec![Wait::default(); claims.len()],
            claims,
            counts,
        }
    }

    pub(crate) fn state(&mut self, state: &M::State) -> Result<(), Violated<M>> {
        let model = self.model;
        self.evaluate(&|_, claim| claim.at_state(model, state))
    }

    /// Judges a step that the run takes, but not the state after it.
    pub(crate) fn step(
        &mut self,
        before: &M::State,
        action: &M::Action,
        after: &M::State,
    ) -> Result<(), Violated<M>> {
        self.counts.steps += 1;
        let kind = self.model.kind(action);
        self.counts.faults += u64::from(self.model.is_fault(action) || FAULTS.contains(&kind.0));
        *self.counts.kinds.entry(kind).or_default() += 1;
        self.stutter(before, action, after)
    }

    /// Judges a step that changes nothing, and that the run therefore need not take.
    pub(crate) fn stutter(
        &mut self,
        before: &M::State,
        action: &M::Action,
        after: &M::State,
    ) -> Result<(), Violated<M>> {
        let model = self.model;
        self.evaluate(&|_, claim| claim.over_step(model, before, action, after))
    }

    /// Judges the last step of `run`, and then its last state.
    pub(crate) fn last_step(&mut self, run: &Run<M>) -> Result<(), Violated<M>> {
        if let Some((action, after)) = run.steps.last() {
            let before = run.steps.iter().nth_back(1).map_or(&run.init, |(_, state)| state);
            self.step(before, action, after)?;
        }
        self.state(run.last())
    }

    /// If `run` is at an end, judges the `at_end` and liveness claims on the run that stays there. Returns whether it
    /// is, which is not examined unless a claim needs it.
    pub(crate) fn end(&mut self, run: &Run<M>) -> Result<bool, Violated<M>> {
        let model = self.model;
        if !self.has_claims_about_ends || !steps::is_end_by(model, run.last(), same_hash) {
            return Ok(false);
        }
        self.evaluate(&|_, claim| truth_at_end(model, claim, run, same_hash))?;
        Ok(true)
    }

    /// Judges all of `run`. A violation comes with the beginning of the run that has it.
    pub(crate) fn whole(&mut self, run: &Run<M>) -> Result<(), (Violated<M>, Run<M>)>
    where
        M::State: Clone,
    {
        let mut so_far = Run { init: run.init.clone(), steps: Vec::new() };
        let mut verdict = self.last_step(&so_far);
        for step in &run.steps {
            if verdict.is_ok() {
                so_far.steps.push(step.clone());
                verdict = self.last_step(&so_far);
            }
        }
        verdict.and_then(|()| self.end(run).map(drop)).map_err(|claim| (claim, so_far))
    }

    /// Notes what the liveness claims wait for in `state`, for a run that is not kept.
    pub(crate) fn follow(&mut self, state: &M::State) {
        for (wait, claim) in self.waits.iter_mut().zip(&self.claims) {
            *wait = wait.after(claim, self.model, state);
        }
    }

    /// Judges the `at_end` and liveness claims of the run that was [followed](Self::follow), and rests in `state`.
    pub(crate) fn rest(&mut self, state: &M::State) -> Result<(), Violated<M>> {
        let model = self.model;
        let waits = self.waits.clone();
        self.evaluate(&|index, claim| match claim.liveness() {
            Some(_) => waits[index].truth(),
            None => claim.at_end(model, state),
        })
    }

    /// Counts a run. It has no ending if a violation, a panic or a limit on the whole check has stopped it.
    pub(crate) fn finish(&mut self, ending: Option<Ending>) {
        self.counts.runs += 1;
        if let Some(ending) = ending {
            self.counts.endings[ending as usize] += 1;
        }
        for ((claim, runs), earlier) in self.counts.claims.iter_mut().zip(&mut self.earlier_triggers) {
            *runs += u64::from(claim.triggers > *earlier);
            *earlier = claim.triggers;
        }
    }

    pub(crate) fn claims(&self) -> &[Claim<M>] {
        &self.claims
    }

    /// Whether a claim reads the state before a step.
    pub(crate) fn has_step_claims(&self) -> bool {
        self.claims.iter().any(|claim| matches!(claim.shape(), Shape::AlwaysStep(_)))
    }

    /// The truth of each claim at the last evaluation that applied to it. Each is silent again afterwards.
    pub(crate) fn take_truths(&mut self) -> impl Iterator<Item = Truth> {
        self.truths.iter_mut().map(|truth| std::mem::replace(truth, Truth::Silent))
    }

    pub(crate) fn into_counts(self) -> Counts {
        self.counts
    }

    fn evaluate(&mut self, truth_of: &dyn Fn(usize, &Claim<M>) -> Truth) -> Result<(), Violated<M>> {
        let mut broken = None;
        for (index, claim) in self.claims.iter().enumerate() {
            let truth = truth_of(index, claim);
            if truth == Truth::Silent {
                continue;
            }

            self.counts.claims[index].0.triggers += 1;
            self.truths[index] = truth;
            if truth == Truth::Broken && (broken.is_none() || self.preferred == Some(index)) {
                broken = Some(Box::new(*claim));
            }
        }
        broken.map_or(Ok(()), Err)
    }
}
