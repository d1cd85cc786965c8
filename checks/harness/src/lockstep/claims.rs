//! Evaluates the claims of a model along the walks of a lockstep test.

use crate::engine::{is_about_ends, truth_at_end};
use crate::stated;
use crate::steps;
use crate::verdict::Run;
use quorate_spec::{Claim, Shape, Spec, Truth};

/// The claims of a model, each with whether a walk has triggered or reached it.
pub(super) struct Watched<M: Spec>(Vec<(Claim<M>, bool)>);

impl<M: Spec<State: Eq, Action: Clone>> Watched<M> {
    pub(super) fn new(model: &M) -> Self {
        Watched(stated::claims(model).as_slice().iter().map(|claim| (*claim, false)).collect())
    }

    /// Evaluates every claim in the last state of `run` and over its last step. Returns the first violated claim.
    pub(super) fn violated(&mut self, model: &M, run: &Run<M>) -> Option<Claim<M>> {
        let before = run.steps.iter().nth_back(1).map_or(&run.init, |(_, state)| state);
        let mut is_end = None;
        for (claim, is_triggered) in &mut self.0 {
            let truth = match (claim.shape(), run.steps.last()) {
                (Shape::AlwaysStep(_), Some((action, after))) => {
                    claim.over_step(model, before, action, after)
                }
                _ if is_about_ends(claim)
                    && *is_end.get_or_insert_with(|| steps::is_end_by(model, run.last(), PartialEq::eq)) =>
                {
                    truth_at_end(model, claim, run, PartialEq::eq)
                }
                _ => claim.at_state(model, run.last()),
            };
            *is_triggered |= truth != Truth::Silent;
            if truth == Truth::Broken {
                return Some(*claim);
            }
        }
        None
    }

    /// The ids of the claims that no walk has triggered or reached, apart from liveness claims.
    pub(super) fn untested(&self) -> Vec<&'static str> {
        let idle = self.0.iter().filter(|(claim, is_triggered)| !is_triggered && claim.liveness().is_none());
        idle.map(|(claim, _)| claim.id()).collect()
    }
}
