//! Chooses the next step of a random run.

use super::Random;
use crate::steps::{self, Attempt, Same};
use quorate_spec::{Claim, Spec, Truth};
use stateright::Model;

/// A function that proposes a random action. Use one if a uniform choice among all enabled actions would be
/// slow or unproductive. The proposed action must be enabled. The function is called again if it returns `None`
/// or the model ignores the action.
pub type Pick<M> = fn(&M, &<M as Model>::State, &mut Random) -> Option<<M as Model>::Action>;

/// After this many failed proposals, the step is chosen among all enabled actions instead.
const TRIES: usize = 200;

/// On average, one step in this many takes an action of a rare kind, such as a fault, if one is enabled.
pub const ONE_IN: usize = 8;

/// The same for the kinds that a run has drawn as rare. An election among five nodes then usually ends before the next
/// timeout.
const DRAWN_ONE_IN: usize = 16;

/// The next step of a run.
pub(crate) enum Next<M: Model> {
    /// The action to take, and the state after it.
    Step(M::Action, M::State),
    /// The state has no successor.
    End,
    /// Every successor is outside the boundary.
    Cornered,
}

/// Chooses the steps of a run.
pub(crate) struct Chooser<M: Model> {
    pub(crate) random: Random,
    pub(crate) is_same: Same<M::State>,
    pub(crate) propose: Option<Pick<M>>,
    /// The kinds of action that are chosen only rarely.
    pub(crate) rare: &'static [&'static str],
    /// The further kinds that are rare in this run. Unlike those in `rare`, they come next once nothing else is enabled, so
    /// that a quiet system gets new work and keeps its budget of faults.
    pub(crate) drawn: Vec<&'static str>,
    /// The claims, each with the number of skipped stuttering steps on which it was triggered and held.
    pub(crate) claims: Vec<(Claim<M>, u64)>,
}

impl<M: Spec> Chooser<M>
where
    M::Action: Clone,
{
    pub(crate) fn next(&mut self, model: &M, state: &M::State) -> Next<M> {
        match self.proposed_step(model, state) {
            Some((action, next)) => Next::Step(action, next),
            None => self.pick(model, state, steps::offers(model, state)),
        }
    }

    /// Calls the `Pick` function until it proposes a valid step. Returns `None` if there is no such function,
    /// or too many proposals fail.
    fn proposed_step(&mut self, model: &M, state: &M::State) -> Option<(M::Action, M::State)> {
        let propose = self.propose?;
        (0..TRIES).find_map(|_| {
            let action = propose(model, state, &mut self.random)?;
            let next = steps::take(model, state, action.clone())?;
            (!self.is_useless(model, state, (&action, &next))).then_some((action, next))
        })
    }

    /// Picks a step at random. Skips actions that the model ignores, that leave the boundary, or that only
    /// stutter.
    fn pick(&mut self, model: &M, state: &M::State, mut actions: Vec<M::Action>) -> Next<M> {
        let mut preferred = self.preferred(model, &mut actions);
        // If the rare kind that is due is not enabled, the drawn kinds must not become as likely as all others.
        if preferred.is_empty() && !self.drawn.is_empty() {
            preferred.extend(actions.extract_if(.., |action| !self.rare.contains(&model.kind(action).0)));
        }
        let mut postponed = self.postponed(model, &mut preferred);
        let mut nothing = Next::End;
        loop {
            let pools = [&mut preferred, &mut postponed, &mut actions];
            let Some(pool) = pools.into_iter().find(|pool| !pool.is_empty()) else { return nothing };
            let action = pool.swap_remove(self.random.below(pool.len()));
            match steps::attempt(model, state, action.clone()) {
                Attempt::To(next) if self.is_useless(model, state, (&action, &next)) => {}
                Attempt::To(next) => return Next::Step(action, next),
                Attempt::Outside(_) => nothing = Next::Cornered,
                Attempt::Ignored => {}
            }
        }
    }

    /// Whether a step is a stutter that violates no step claim. Such a step is skipped, so that it does not
    /// count towards the run's step limit.
    fn is_useless(&mut self, model: &M, state: &M::State, (action, next): (&M::Action, &M::State)) -> bool {
        if !model.is_stutter(state, next) {
            return false;
        }
        let mut is_broken = false;
        for (claim, triggers) in &mut self.claims {
            match claim.over_step(model, state, action, next) {
                Truth::Silent => {}
                Truth::Holds => *triggers += 1,
                Truth::Broken => is_broken = true,
            }
        }
        !is_broken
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
