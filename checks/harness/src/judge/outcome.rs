//! The result of a whole check.

use super::result::{Judgement, PropertyResult};
use crate::trace::CheckInfo;
use quorate_spec::{Bound, Gap, Reduction};
use std::path::PathBuf;

/// The result of a check.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// The result of each property.
    pub results: Vec<PropertyResult>,

    /// What a pass leaves open, including the gaps that are waived.
    pub bounds: Vec<Bound>,
    /// What may help with a failure, one sentence each.
    pub advice: Vec<String>,
    /// The ways in which a search has left out states.
    pub reductions: Vec<Reduction>,
    /// Figures for `check --verbose`, one line each.
    pub statistics: Vec<String>,
    /// What a failing run was drawn from, such as its shrunk case or its plan, one line each.
    pub case: Vec<String>,
    /// The command or the setting that repeats the failure of a random check.
    pub reproduce: Option<String>,
    /// The probability that a fingerprint collision hid a state; 0 if no fingerprints are used.
    pub collision_odds: f64,
}

/// A trace that was to be written.
#[derive(Default)]
pub(crate) struct Saved {
    pub(crate) file: Option<PathBuf>,
    /// The finding in one sentence.
    pub(crate) sentence: Option<String>,
    /// The length of its run, if that was shortened.
    pub(crate) steps: Option<usize>,
    /// Why there is no file, or why its run does not replay.
    pub(crate) problem: Option<String>,
}

impl Outcome {
    /// Whether there is a result, and each is as expected.
    pub fn is_pass(&self) -> bool {
        !self.results.is_empty() && self.results.iter().all(|result| result.judgement == Judgement::Met)
    }

    /// The exit code of a command with this outcome: 0 for a pass, 1 if a result is unexpected, and otherwise 3.
    pub fn exit_code(&self) -> u8 {
        exit_code(&self.results)
    }

    /// Why the check does not pass, one sentence for each result that is not as expected.
    pub fn failures(&self) -> Vec<String> {
        let mut failures = Vec::from_iter(self.violations_first().filter_map(PropertyResult::failure));
        failures.dedup();
        failures
    }

    /// The gaps that keep the check from passing.
    pub fn gaps(&self) -> impl Iterator<Item = &Gap> {
        self.results.iter().flat_map(|result| &result.gaps)
    }

    /// The bounds that the scope does not imply, in words. A test runner should show them even if the check passes.
    pub fn caveats(&self) -> Vec<String> {
        self.bounds.iter().filter(|bound| !matches!(bound, Bound::Note(_))).map(Bound::to_string).collect()
    }

    /// Every remark in words, as `check --verbose` prints them below the results.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = self.case.clone();
        lines.extend(self.reductions.iter().map(|reduction| format!("reduced: {reduction}")));
        lines.extend_from_slice(&self.statistics);
        lines.extend(self.bounds.iter().map(Bound::to_string));
        lines.extend_from_slice(&self.advice);
        lines.extend(self.reproduce.iter().map(|how| format!("reproduce: {how}")));
        lines
    }

    /// Gives the result of `property` the trace that `save` writes. The trace says how that result was judged.
    pub(crate) fn attach(&mut self, property: &str, about: CheckInfo, save: impl FnOnce(CheckInfo) -> Saved) {
        let Some(result) = self.results.iter_mut().find(|result| result.property == property) else { return };
        let expect = result.expect.word().to_owned();
        let unmet = result.judgement.reason().map(str::to_owned);

        let Saved { file, sentence, steps, problem } = save(CheckInfo { expect, unmet, ..about });
        result.trace = file;
        result.sentence = sentence.or(result.sentence.take());
        result.trace_steps = steps.or(result.trace_steps);
        self.bounds.extend(problem.clone().filter(|_| result.judgement == Judgement::Met).map(Bound::Note));
        self.advice.extend(problem);
    }

    /// The results in the order in which a reader needs them: the unexpected violations come first.
    pub(crate) fn violations_first(&self) -> impl Iterator<Item = &PropertyResult> {
        let others = self.results.iter().filter(|result| !result.is_unexpected_violation());
        self.results.iter().filter(|result| result.is_unexpected_violation()).chain(others)
    }
}

/// The exit code of a command that has these results.
pub(crate) fn exit_code(results: &[PropertyResult]) -> u8 {
    let code = |result: &PropertyResult| match result.judgement {
        Judgement::Met => None,
        Judgement::Unmet(_) => Some(1),
        Judgement::Undecided(_) => Some(3),
    };
    results.iter().filter_map(code).min().unwrap_or(0)
}
