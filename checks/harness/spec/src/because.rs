//! Reasons that are computed from a whole counterexample, apart from the claim's predicate.

use crate::claim::{Claim, Claims, Shape};
use crate::reason::Reason;
use crate::violation::{Explainer, ReasonFn, Violation};
use stateright::Model;

impl<M: Model> Claim<M> {
    /// The reason why `run` violates the claim: that of [`Claims::because`], or else that of the predicate. `None` if
    /// the predicate holds at the end of the run, or if the claim gives no reason.
    pub fn reason(&self, run: &Violation<M>) -> Option<Reason> {
        let Violation { model, last, .. } = *run;
        let own = match (self.shape(), run.step()) {
            (Shape::Always(says) | Shape::AtEnd(says), _) if !says.holds(model, last) => {
                says.why(model, last)
            }
            (Shape::AlwaysStep(says), Some(step)) if !says.holds(model, step.before, step.event, last) => {
                says.why(model, step.before, step.event, last)
            }
            _ => return None,
        };
        let text = match self.explainer {
            Some(Explainer::Own(reason)) => reason(run),
            Some(Explainer::At(index, reason)) => reason(run, index),
            Some(Explainer::Closure(closure, call)) => call(closure, run),
            None => None,
        };
        let Some(text) = text else { return own };
        Some(Reason { text, ..own.unwrap_or_default() })
    }

    /// Whether the claim's predicate returns a `Result`, or the claim has a [`Claims::because`].
    pub fn gives_reason(&self) -> bool {
        match self.shape() {
            _ if self.explainer.is_some() => true,
            Shape::Always(says) | Shape::AtEnd(says) | Shape::Sometimes(says) => says.gives_reason(),
            Shape::AlwaysStep(says) => says.gives_reason(),
        }
    }
}

impl<M: Model> Claims<M> {
    /// Gives the last added claim a reason that is computed from the counterexample, so it can name earlier steps. A
    /// search never calls `reason`. That suits the goal of a liveness claim, which is false in many states of a correct
    /// model.
    ///
    /// # Panics
    /// If no claim was added yet.
    pub fn because(&mut self, reason: ReasonFn<M>) -> &mut Self {
        self.last("reason").explainer = Some(Explainer::Own(reason));
        self
    }

    /// Like [`Claims::because`], for a function that is called with `index`. Use it when forwarding another model's claim.
    ///
    /// # Panics
    /// If no claim was added yet.
    pub fn because_at(
        &mut self,
        index: usize,
        reason: fn(&Violation<M>, usize) -> Option<String>,
    ) -> &mut Self {
        self.last("reason").explainer = Some(Explainer::At(index, reason));
        self
    }
}
