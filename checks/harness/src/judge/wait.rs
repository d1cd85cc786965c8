//! What a liveness claim needs to know of a run that may stop.

use quorate_spec::{Claim, Liveness, Shape, Truth};
use stateright::Model;

/// Whether a run waits for the goal of a claim. That decides the claim if the run stays in its last state for ever.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) enum Wait {
    /// The premise has not applied yet.
    #[default]
    Unasked,
    /// The goal has never been missing.
    Needless,
    Open,
    Over,
}

impl Wait {
    /// The wait after the run has entered `state`. A temporal formula needs the whole run, and so never waits.
    pub(crate) fn after<M: Model>(self, claim: &Claim<M>, model: &M, state: &M::State) -> Wait {
        let (Some(form), Shape::Always(goal)) = (claim.liveness(), claim.shape()) else { return self };
        let is_asked = match (form, self) {
            (Liveness::Formula(_), _) | (Liveness::Eventually, Wait::Needless | Wait::Over) => false,
            (_, Wait::Open) => true,
            (Liveness::LeadsTo, _) | (_, Wait::Unasked) => claim.premise_at(model, state),
            _ => true,
        };

        match self {
            // `eventually` reads its premise only in the first state.
            Wait::Unasked if !is_asked && matches!(form, Liveness::Eventually) => Wait::Needless,
            _ if !is_asked => self,
            _ if !goal.holds(model, state) => Wait::Open,
            Wait::Unasked | Wait::Needless => Wait::Needless,
            Wait::Open | Wait::Over => Wait::Over,
        }
    }

    /// The truth of the claim, if the run stops here and that is fair.
    pub(crate) fn truth(self) -> Truth {
        match self {
            Wait::Unasked | Wait::Needless => Truth::Silent,
            Wait::Open => Truth::Broken,
            Wait::Over => Truth::Holds,
        }
    }
}
