//! Lets proptest draw cases, each with a list of numbers that selects the steps of its run, and shrink one that fails.

use super::cases::Case;
use super::sample::{Failure, Sample};
use crate::simulate::Random;
use crate::verdict::Limit;
use proptest::strategy::{SBoxedStrategy, Strategy};
use proptest::test_runner::{Config, RngAlgorithm, TestCaseError, TestError, TestRng, TestRunner};
use std::cell::RefCell;

/// Shrinking a case tries no further candidates once they have taken this many steps.
const MAX_SHRINKING_STEPS: u64 = 50_000;

/// What determines one run.
pub(super) struct Drawn<'a> {
    pub(super) case: &'a Case,
    pub(super) list: &'a [u16],
    /// Draws the kinds of step that are rare in the run.
    pub(super) mix_seed: Option<u64>,
    /// Whether the run must end before its list does.
    pub(super) must_end: bool,
}

/// All cases of one proptest check.
pub(super) struct Trial<'a> {
    pub(super) strategy: &'a SBoxedStrategy<Case>,
    pub(super) cases: u32,
    /// The length of the longest list.
    pub(super) steps: usize,
    pub(super) seed: u64,
    pub(super) run: &'a dyn Fn(&Drawn<'_>) -> Sample,
    /// Whether the check expects a violation of the claim with this id.
    pub(super) is_expected: &'a dyn Fn(&str) -> bool,
    /// Gets the first failure, before that is shrunk.
    pub(super) on_failure: &'a dyn Fn(&Failure),
    /// Once it holds, the remaining cases are skipped, and only a violation means anything.
    pub(super) is_interrupted: &'a dyn Fn() -> bool,
}

/// The state of proptest's runner, as far as it concerns the runs.
struct Progress<'a> {
    whole: &'a mut Sample,
    mix_seeds: Random,
    mix_seed: Option<u64>,
    /// The claim that the failing case violates, and the steps that shrinking may still take.
    shrinking: Option<(&'static str, u64)>,
}

impl Trial<'_> {
    /// Adds the runs of all cases to `whole`. If one fails, returns the shrunk case, whose run is then the only one there.
    ///
    /// With `must_end`, every list has the greatest length.
    pub(super) fn try_cases(&self, draws_rare: bool, must_end: bool, whole: &mut Sample) -> Option<Case> {
        let progress = RefCell::new(Progress {
            whole,
            mix_seeds: Random::new(self.seed),
            mix_seed: None,
            shrinking: None,
        });
        let shortest = if must_end { self.steps } else { self.steps.min(1) };
        let lists = proptest::collection::vec(0..=u16::MAX, shortest..=self.steps);

        let result = runner(self.cases, self.seed).run(&(self.strategy.clone(), lists), |(case, list)| {
            let mut progress = progress.borrow_mut();
            // A failing case keeps its rare kinds while it shrinks, or its numbers would choose other steps.
            if draws_rare && progress.shrinking.is_none() {
                progress.mix_seed = Some(progress.mix_seeds.bits());
            }
            self.try_case(
                &Drawn { case: &case, list: &list, mix_seed: progress.mix_seed, must_end },
                &mut progress,
            )
        });

        let Progress { whole, mix_seed, .. } = progress.into_inner();
        match result {
            Ok(()) | Err(TestError::Abort(_)) if (self.is_interrupted)() => {
                whole.cut = Some(Limit::Interrupted)
            }
            Ok(()) => {}
            Err(TestError::Abort(reason)) => whole.remarks.failures.push(reason.to_string()),
            Err(TestError::Fail(reason, (case, list))) => {
                *whole = (self.run)(&Drawn { case: &case, list: &list, mix_seed, must_end });
                if whole.failures.is_empty() {
                    let failure =
                        format!("{reason} in one run of a case, but not in the next: the model is impure");
                    whole.remarks.failures.push(failure);
                }
                return Some(case);
            }
        }
        None
    }

    fn try_case(&self, drawn: &Drawn<'_>, progress: &mut Progress<'_>) -> Result<(), TestCaseError> {
        match progress.shrinking {
            // proptest aborts after a thousand rejections, however many cases are left.
            None if (self.is_interrupted)() => return Err(TestCaseError::reject("interrupted")),
            // proptest keeps the last case that has failed.
            Some((_, steps_left)) if steps_left == 0 || (self.is_interrupted)() => return Ok(()),
            _ => {}
        }

        let mut sample = (self.run)(drawn);
        if let Some((_, steps_left)) = &mut progress.shrinking {
            *steps_left = steps_left.saturating_sub(sample.counts.steps);
        }
        let Some(failure) = sample.failures.pop() else {
            if progress.shrinking.is_none() {
                // Each case has its own figures, which would fill the screen.
                sample.remarks.statistics.clear();
                progress.whole.add(sample);
            }
            return Ok(());
        };

        match &mut progress.shrinking {
            None => {
                (self.on_failure)(&failure);
                progress.shrinking = Some((failure.claim, MAX_SHRINKING_STEPS));
            }
            Some((cause, _)) if *cause == failure.claim || (self.is_expected)(failure.claim) => {
                *cause = failure.claim
            }
            // A simpler case that breaks another claim shows another defect, and would hide the one that was found.
            Some(_) => return Ok(()),
        }
        Err(TestCaseError::fail(format!("{} is violated", failure.claim)))
    }
}

/// One value of `strategy`, which is the same in every process.
///
/// # Panics
/// If the strategy cannot draw one.
pub(super) fn example(strategy: &SBoxedStrategy<Case>) -> Case {
    strategy.new_tree(&mut runner(1, 0)).expect("expected the strategy to draw a value").current()
}

fn runner(cases: u32, seed: u64) -> TestRunner {
    let config = Config { cases, failure_persistence: None, ..Config::default() };
    let mut bytes = [0; 32];
    bytes[..8].copy_from_slice(&seed.to_le_bytes());
    TestRunner::new_with_rng(config, TestRng::from_seed(RngAlgorithm::ChaCha, &bytes))
}
