//! Judges the model's `at_end` claims where a run is finished.
//!
//! That a test stops does not show that the code has nothing left to do. So a false claim is violated only if the model is
//! at an end too. Elsewhere it is undecided, unless the test has waived it.

use crate::judge::Waivers;
use crate::refine::Specification;
use crate::steps;
use crate::validate::Rules;
use quorate_spec::Truth;

pub(super) struct Ends<'a, S: Specification> {
    pub(super) rules: &'a Rules<S>,
    /// The claims that need to hold only at an end of the model.
    pub(super) waived: &'a Waivers,
    /// The claims that, by the mapping, do not apply to the code at all.
    pub(super) excluded: &'a [(&'static str, &'static str)],
}

impl<S: Specification> Ends<'_, S> {
    pub(super) fn excludes(&self, id: &str) -> bool {
        self.excluded.iter().any(|(excluded, _)| *excluded == id)
    }

    /// Why a run must not be finished in `state`, if it must not.
    pub(super) fn objection(&self, state: &S::State) -> Option<String> {
        let model = &self.rules.model;
        for claim in &self.rules.ends {
            let id = claim.id();
            if self.excludes(id) || claim.at_end(model, state) != Truth::Broken {
                continue;
            }

            let broken = self.rules.describe(claim, state);
            if steps::is_end_by(model, state, PartialEq::eq) {
                return Some(format!("the run is finished at an end of the model, and breaks {broken}"));
            }
            if self.waived.reason(id).is_none() {
                return Some(format!(
                    "undecided: the run is finished where the model can go on, and does not yet satisfy {broken}. \
                     Let the code complete its work, or call `Oracle::waive({id:?}, reason)`"
                ));
            }
        }
        None
    }
}
