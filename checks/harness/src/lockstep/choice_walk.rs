//! Turns a list of numbers into a run, and evaluates the claims along it.

use crate::engine::{is_about_ends, truth_at_end};
use crate::simulate::{Chooser, Next, Random};
use crate::steps::{self, Attempt, Same};
use crate::verdict::Run;
use quorate_spec::{Claim, Spec, Truth};

/// Picks the initial state from the sum of the choices, so that every initial state can be picked.
pub(super) fn begin<M: Spec>(model: &M, choices: &[u16]) -> Option<Run<M>> {
    let mut initial = steps::initial(model);
    let sum: usize = choices.iter().map(|choice| usize::from(*choice)).sum();
    let (_, init) = initial.swap_remove(sum.checked_rem(initial.len())?);
    Some(Run { init, steps: Vec::new() })
}

/// The reason why a run stopped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Halt {
    /// It violated the claim with this id.
    Broken(&'static str),
    /// It reached an end, or the boundary.
    Over,
    /// Its choices were used up before that.
    Cut,
}

impl Halt {
    pub(super) fn broken(self) -> Option<&'static str> {
        match self {
            Halt::Broken(claim) => Some(claim),
            Halt::Over | Halt::Cut => None,
        }
    }
}

pub(super) struct Walker<'m, M: Spec> {
    model: &'m M,
    /// Holds the claims, each with how often it was triggered or reached.
    chooser: Chooser<M>,
    /// Whether a number seeds the choice of a random run. Otherwise it is an index among all successors, which takes
    /// longer, and uses up the budgets of faults at once.
    is_weighted: bool,
}

impl<'m, M: Spec<Action: Clone>> Walker<'m, M> {
    /// With `rare`, steps of those kinds are chosen rarely.
    pub(super) fn new(model: &'m M, rare: Option<&'static [&'static str]>, is_same: Same<M::State>) -> Self {
        let claims = crate::stated::claims(model).as_slice().iter().map(|claim| (*claim, 0)).collect();
        let is_weighted = rare.is_some();
        let rare = rare.unwrap_or_default();
        let chooser =
            Chooser { random: Random::new(0), is_same, propose: None, rare, drawn: Vec::new(), claims };
        Walker { model, chooser, is_weighted }
    }

    /// Also makes the `drawn` kinds rare.
    pub(super) fn with_drawn(mut self, drawn: Vec<&'static str>) -> Self {
        self.chooser.drawn = drawn;
        self
    }

    pub(super) fn triggers(&self) -> &[(Claim<M>, u64)] {
        &self.chooser.claims
    }

    /// Extends `run` by one step for each number in `choices`.
    pub(super) fn walk(&mut self, choices: &[u16], run: &mut Run<M>) -> Halt {
        let model = self.model;
        if let Some(broken) = self.judge(&|claim| claim.at_state(model, run.last())) {
            return Halt::Broken(broken);
        }

        for choice in choices {
            if let Halt::Broken(claim) = self.judge_end(run) {
                return Halt::Broken(claim);
            }
            let Some((action, next)) = self.choose(run.last(), *choice) else { return Halt::Over };

            let broken = self.judge(&|claim| claim.over_step(model, run.last(), &action, &next));
            // If a claim panics in the new state, the run must end there.
            run.steps.push((action, next));
            let broken = broken.or(self.judge(&|claim| claim.at_state(model, run.last())));
            if let Some(broken) = broken {
                return Halt::Broken(broken);
            }
        }
        self.judge_end(run)
    }

    fn choose(&mut self, state: &M::State, choice: u16) -> Option<(M::Action, M::State)> {
        if self.is_weighted {
            self.chooser.random = Random::new(choice.into());
            let Next::Step(action, next) = self.chooser.next(self.model, state) else { return None };
            return Some((action, next));
        }

        let mut possible = Vec::new();
        for action in steps::offers(self.model, state) {
            if let Attempt::To(next) = steps::attempt(self.model, state, action.clone()) {
                possible.push((action, next));
            }
        }
        let index = (usize::from(choice) * possible.len()) >> 16;
        possible.into_iter().nth(index)
    }

    /// Evaluates the `at_end` and liveness claims, if there are any and `run` is in an end.
    fn judge_end(&mut self, run: &Run<M>) -> Halt {
        let model = self.model;
        let is_same = self.chooser.is_same;
        let has_end_claims = self.triggers().iter().any(|(claim, _)| is_about_ends(claim));
        if !has_end_claims || !steps::is_end_by(model, run.last(), is_same) {
            return Halt::Cut;
        }
        self.judge(&|claim| truth_at_end(model, claim, run, is_same)).map_or(Halt::Over, Halt::Broken)
    }

    /// Counts the triggers, and returns the first claim that is violated.
    fn judge(&mut self, says: &dyn Fn(&Claim<M>) -> Truth) -> Option<&'static str> {
        let mut broken = None;
        for (claim, triggers) in &mut self.chooser.claims {
            let truth = says(claim);
            *triggers += u64::from(truth != Truth::Silent);
            if truth == Truth::Broken {
                broken.get_or_insert(claim.id());
            }
        }
        broken
    }
}
