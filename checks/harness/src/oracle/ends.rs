//! Judges the model's `at_end` and liveness claims where a run is finished.
//!
//! That a test stops does not show that the code has nothing left to do. So a false claim is violated only if the model is
//! at an end too. Elsewhere it is undecided, unless the test has waived it.

use super::witness::{Allowed, IMPURE};
use crate::judge::{Wait, Waivers};
use crate::refine::Specification;
use crate::steps;
use crate::validate::{Rules, Taken};
use quorate_spec::{Claim, Gap, Truth};
use std::borrow::Cow;

const AT_AN_END: &str = "the run is finished at an end of the model, and breaks";

pub(super) struct Ends<'a, S: Specification> {
    pub(super) rules: &'a Rules<S>,
    /// The claims that need to hold only at an end of the model.
    pub(super) waived: &'a Waivers,
    /// The claims that, by the mapping, do not apply to the code at all.
    pub(super) excluded: &'a [(&'static str, &'static str)],
}

impl<S: Specification> Ends<'_, S> {
    fn excludes(&self, id: &str) -> bool {
        self.excluded.iter().any(|(excluded, _)| *excluded == id)
    }

    /// What the liveness claims wait for after `step`, which is taken from the state `before`.
    pub(super) fn waits_after(&self, waits: &[Wait], before: &S::State, step: &Allowed<S>) -> Vec<Wait> {
        let Some((_, earlier)) = step.actions.split_last().filter(|_| !waits.is_empty()) else {
            return waits.to_vec();
        };

        let mut waits = waits.to_vec();
        let mut state = Cow::Borrowed(before);
        for action in earlier {
            state = Cow::Owned(self.rules.model.next_state(&state, action.clone()).expect(IMPURE));
            waits = self.rules.waits(&waits, &state);
        }
        self.rules.waits(&waits, &step.state)
    }

    /// What the liveness claims wait for at the end of `path`.
    pub(super) fn waits_along(&self, path: &[Allowed<S>]) -> Vec<Wait> {
        let initial = self.rules.waits(&[], &path[0].state);
        path.array_windows()
            .fold(initial, |waits, [before, step]| self.waits_after(&waits, &before.state, step))
    }

    /// Counts the claims as evaluated in the last state of a run.
    pub(super) fn note(&self, state: &S::State, waits: &[Wait], taken: &mut Taken) {
        for claim in self.rules.ends.iter().filter(|claim| !self.excludes(claim.id())) {
            let truth = claim.at_end(&self.rules.model, state);
            taken.note(claim, || truth);
            taken.gaps.extend((truth == Truth::Broken).then_some(Gap::Unsettled(claim.id())));
        }
        for (claim, truth) in self.liveness(state, waits) {
            taken.note(&claim, || truth);
        }
    }

    fn liveness(&self, state: &S::State, waits: &[Wait]) -> impl Iterator<Item = (Claim<S>, Truth)> {
        let truths = self.rules.stopping(waits, state, PartialEq::eq);
        truths.into_iter().filter(|(claim, _)| !self.excludes(claim.id()))
    }

    /// Why a run with these `waits` must not be finished in `state`, if it must not.
    pub(super) fn objection(&self, state: &S::State, waits: &[Wait]) -> Option<String> {
        if let Some((claim, _)) = self.liveness(state, waits).find(|(_, truth)| *truth == Truth::Broken) {
            return Some(format!("{AT_AN_END} {}", self.rules.describe(&claim, state)));
        }

        let model = &self.rules.model;
        for claim in &self.rules.ends {
            let id = claim.id();
            if self.excludes(id) || claim.at_end(model, state) != Truth::Broken {
                continue;
            }

            let broken = self.rules.describe(claim, state);
            if steps::is_end_by(model, state, PartialEq::eq) {
                return Some(format!("{AT_AN_END} {broken}"));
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
