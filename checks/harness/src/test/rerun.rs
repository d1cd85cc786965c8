//! Regression tests that take their model from the test that has found the run.

use super::explore::{CHECKS, Turn};
use super::steps_of;
use crate::check::Check;
use crate::check::seed::Pinned;
use crate::engine::signals::atomic_writes::{AtomicWrites, SYNC};
use crate::escape::printable;
use crate::judge::{ClaimKind, Expect, Outcome, PropertyResult};
use crate::trace::{NO_PANIC, Trace};
use std::cell::RefCell;
use std::panic::{catch_unwind, resume_unwind};

thread_local! {
    static WANTED: RefCell<Option<Rerun>> = const { RefCell::new(None) };
}

/// What a regression test does in place of one check of another test.
pub(super) struct Rerun {
    earlier: usize,
    property: String,
    source: Source,
}

enum Source {
    /// The tokens of a trace.
    Steps(Vec<String>),
    /// The seed with which a random check has found the run.
    Seed(u64),
}

/// Unwinds the rest of the test, since a replay has no report to return to it. It holds the failure, if there is one.
struct Ended(Option<String>);

/// Like [`replay_or_search`](super::replay_or_search), with the model that the function `test` passes to
/// [`complete`](super::complete), [`refines`](super::refines) or [`check`](super::check) after `earlier` other checks.
/// `steps` are the tokens of a trace. `test` ends at that check.
///
/// The check itself runs only if the replay cannot decide `property`: the run can no longer happen, the check draws its
/// models, the property is not an invariant or a step claim, or the run has no sync although the disk is slow by default.
///
/// # Panics
/// If the property fails, the check runs and fails, or `test` has no such check or property.
#[track_caller]
pub fn replay_in<T>(test: fn() -> T, earlier: usize, property: &str, steps: &[&str]) {
    let tokens = steps.iter().copied().map(str::to_owned).collect();
    rerun_in(test, earlier, property, Source::Steps(tokens));
}

/// Like [`replay_in`], for a check that [draws its models](crate::check::ProptestCheck::drawn). A trace cannot rebuild
/// such a model, so the check runs with the `seed` that has drawn it. The same serves a panic in a random run.
///
/// # Panics
/// If the check fails or violates `property`, or `test` has no such check.
#[track_caller]
pub fn redraw_in<T>(test: fn() -> T, earlier: usize, property: &str, seed: u64) {
    rerun_in(test, earlier, property, Source::Seed(seed));
}

#[track_caller]
fn rerun_in<T>(test: fn() -> T, earlier: usize, property: &str, source: Source) {
    WANTED.set(Some(Rerun { earlier: CHECKS.get() + earlier, property: property.to_owned(), source }));
    let _own_seeds = Pinned::to(None);
    let ending = catch_unwind(test);
    WANTED.take();

    let Err(payload) = ending else { panic!("expected the test to run more than {earlier} checks") };
    let Ended(failure) = *payload.downcast().unwrap_or_else(|panic| resume_unwind(panic));
    if let Some(failure) = failure {
        panic!("{failure}");
    }
}

/// What a regression test wants in place of this check.
pub(super) fn wanted(turn: &Turn) -> Option<Rerun> {
    WANTED.with_borrow_mut(|wanted| wanted.take_if(|rerun| rerun.earlier == turn.earlier))
}

/// Returns to the regression test.
pub(super) fn end(failure: Option<String>) -> ! {
    resume_unwind(Box::new(Ended(failure)))
}

impl Rerun {
    /// Replays the run. It returns only if that does not decide the property, so that the check must run.
    pub(super) fn replay(&self, check: &Check) {
        let property = &self.property;
        let Source::Steps(tokens) = &self.source else { return };
        if check.draws_models() || property == NO_PANIC {
            return;
        }

        let live = check.live().expect("expected a check with a model");
        let claim = live.claims().into_iter().find(|claim| claim.id == *property);
        let claim = claim.unwrap_or_else(|| panic!("the model has no property {property}"));
        // A liveness claim has no value in a single state.
        if claim.class == ClaimKind::Liveness {
            return;
        }

        let walk = live.walk(tokens);
        if !self.judge(&walk.trace) {
            return;
        }

        let mut steps = walk.trace.harness.iter().flat_map(|harness| &harness.steps);
        if live.has_default_slow_disk() && !steps.any(|step| step.kind == SYNC.0) {
            // A random check might not find the run again.
            let _assumed = AtomicWrites::assume();
            self.judge(&live.walk(tokens).trace);
            eprintln!("the run may have been recorded with atomic writes, so the check runs");
        } else if walk.followed < tokens.len() {
            eprintln!("step {} of the run is no longer enabled, so the check runs", walk.followed);
        } else if claim.class == ClaimKind::Invariant {
            end(None);
        }
    }

    /// Ends the test if the property fails in `trace`. Returns whether the trace has values of the property.
    fn judge(&self, trace: &Trace) -> bool {
        let property = &self.property;
        let mut rows = trace.harness.iter().flat_map(|harness| &harness.properties);
        let Some(row) = rows.find(|row| row.name == *property) else { return false };
        if let Some(at) = row.values.find('F') {
            let why = printable(row.why.get(&at).unwrap_or(&row.text));
            end(Some(format!("{property} is broken at step {at}: {why}{}", steps_of(trace, usize::MAX))));
        }
        true
    }

    /// The seed with which the check must begin.
    pub(super) fn seed(&self) -> Option<u64> {
        match self.source {
            Source::Seed(seed) => Some(seed),
            Source::Steps(_) => None,
        }
    }

    /// A check may expect the violation that the regression test forbids. This takes that expectation back.
    pub(super) fn rejudged(&self, mut outcome: Outcome) -> Outcome {
        for result in std::mem::take(&mut outcome.results) {
            if !matches!(result.expect, Expect::Violated { .. }) {
                outcome.results.push(result);
            } else if result.property == self.property {
                outcome.results.push(PropertyResult { expect: Expect::Holds, ..result }.judge());
            }
        }
        outcome
    }
}
