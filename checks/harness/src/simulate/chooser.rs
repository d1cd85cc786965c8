//! Chooses the next step of a random run.

use super::{Random, Steering};
use crate::engine::fingerprint;
use crate::judge::Judge;
use crate::steps;
use quorate_spec::Spec;
use stateright::Model;
use std::hash::Hash;

/// Names a random action, which must be enabled.
pub(crate) type Pick<M> =
    dyn Fn(&M, &<M as Model>::State, &mut Random) -> Option<<M as Model>::Action> + Send + Sync;

/// An action, and the state after it.
type Step<M> = (<M as Model>::Action, <M as Model>::State);

/// After this many failed picks, the step is chosen among all enabled actions instead.
const TRIES: usize = 200;

/// On average, one step in this many takes an action of a rare kind, such as a fault, if one is enabled.
const ONE_IN: usize = 8;

/// The same for the kinds that a run has drawn as rare. An election among five nodes then usually ends before the next
/// timeout.
const DRAWN_ONE_IN: usize = 16;

/// Chooses the steps of a run.
pub(crate) struct Chooser<'a, M: Model> {
    pub(crate) model: &'a M,
    pub(crate) random: Random,
    pub(crate) pick: Option<&'a Pick<M>>,
    pub(crate) steering: Option<&'a Steering<M>>,
    /// The kinds of action that are chosen only rarely. Each is as likely as the others.
    pub(crate) rare: Vec<&'static str>,
    /// The further kinds that are rare in this run. Unlike those in `rare`, they come next once nothing else is enabled, so
    /// that a quiet system gets new work and keeps its budget of faults.
    pub(crate) drawn: Vec<&'static str>,
}

impl<M: Spec<State: Hash, Action: Clone>> Chooser<'_, M> {
    /// A random step, if there is one. `judge` sees the stutters that are skipped.
    pub(super) fn next(&mut self, state: &M::State, judge: &mut Judge<'_, M>) -> Option<Step<M>> {
        if let Some(pick) = self.pick {
            for _ in 0..TRIES {
                let action =
                    pick(self.model, state, &mut self.random).filter(|it| self.is_allowed(state, it));
                if let Some(step) = action.and_then(|action| self.attempt(state, action, judge)) {
                    return Some(step);
                }
            }
        }

        let actions = match self.steering {
            Some(steering) => {
                (steering.propose)(self.model, state, &mut Random::new(fingerprint(state) as u64))
            }
            None => steps::offers(self.model, state),
        };
        self.among(state, actions, judge)
    }

    /// The step at this fraction of all steps from `state`, in units of 2⁻¹⁶.
    pub(super) fn nth(&self, state: &M::State, fraction: u16) -> Option<Step<M>> {
        let mut possible = Vec::new();
        for action in steps::offers(self.model, state) {
            if let Some(next) = steps::take(self.model, state, action.clone()) {
                possible.push((action, next));
            }
        }
        let index = (usize::from(fraction) * possible.len()) >> 16;
        possible.into_iter().nth(index)
    }

    fn among(
        &mut self,
        state: &M::State,
        mut actions: Vec<M::Action>,
        judge: &mut Judge<'_, M>,
    ) -> Option<Step<M>> {
        let model = self.model;
        let mut preferred = self.preferred(model, &mut actions);
        // If the rare kind that is due is not enabled, the drawn kinds must not become as likely as all others.
        if preferred.is_empty() && !self.drawn.is_empty() {
            preferred.extend(actions.extract_if(.., |action| !self.rare.contains(&model.kind(action).0)));
        }
        let mut postponed = self.postponed(model, &mut preferred);

        loop {
            let pools = [&mut preferred, &mut postponed, &mut actions];
            let pool = pools.into_iter().find(|pool| !pool.is_empty())?;
            let action = pool.swap_remove(self.random.below(pool.len()));
            // No shortened run could take such a step.
            assert!(
                self.is_allowed(state, &action),
                "the steering proposes a {} that it does not allow",
                model.kind(&action)
            );

            if let Some(step) = self.attempt(state, action, judge) {
                return Some(step);
            }
        }
    }

    fn is_allowed(&self, state: &M::State, action: &M::Action) -> bool {
        let allows = self.steering.and_then(|steering| steering.allows.as_ref());
        allows.is_none_or(|allows| allows(self.model, state, action))
    }

    /// Skips an action that the model ignores, or that leaves the boundary. Also skips a stutter that violates no step
    /// claim, so that it does not count towards the run's step limit.
    fn attempt(&self, state: &M::State, action: M::Action, judge: &mut Judge<'_, M>) -> Option<Step<M>> {
        let next = steps::take(self.model, state, action.clone())?;
        let is_useless = self.model.is_stutter(state, &next) && judge.stutter(state, &action, &next).is_ok();
        (!is_useless).then_some((action, next))
    }

    /// Removes the actions to try first from `actions`, and returns them. Occasionally these are the actions of
    /// one rare kind; usually they are all actions that are not rare.
    fn preferred(&mut self, model: &M, actions: &mut Vec<M::Action>) -> Vec<M::Action> {
        if self.rare.is_empty() {
            return std::mem::take(actions);
        }
        let wants_rare = self.random.below(ONE_IN) == 0;
        let kind = self.rare[self.random.below(self.rare.len())];
        let is_wanted = |action: &mut M::Action| match model.kind(action).0 {
            of if wants_rare => of == kind,
            of => !self.rare.contains(&of),
        };
        actions.extract_if(.., is_wanted).collect()
    }

    /// Removes the actions to try second from `preferred`, and returns them. Usually these are the actions of the drawn
    /// kinds; occasionally they are all others.
    fn postponed(&mut self, model: &M, preferred: &mut Vec<M::Action>) -> Vec<M::Action> {
        if self.drawn.is_empty() {
            return Vec::new();
        }
        let wants_drawn = self.random.below(DRAWN_ONE_IN) == 0;
        preferred.extract_if(.., |action| self.drawn.contains(&model.kind(action).0) != wants_drawn).collect()
    }
}
