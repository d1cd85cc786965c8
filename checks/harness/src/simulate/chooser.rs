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
        let mut nothing = Next::End;
        loop {
            let pool = if preferred.is_empty() { &mut actions } else { &mut preferred };
            if pool.is_empty() {
                return nothing;
            }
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
            return Vec::new();
        }
        let wants_rare = self.random.below(ONE_IN) == 0;
        let kind = self.rare[self.random.below(self.rare.len())];
        let is_wanted = |action: &mut M::Action| match model.kind(action).0 {
            of if wants_rare => of == kind,
            of => !self.rare.contains(&of),
        };
        actions.extract_if(.., is_wanted).collect()
    }
}
