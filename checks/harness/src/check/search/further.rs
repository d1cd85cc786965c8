//! Adds to the outcome of a cut check what the [searches after the cut](AfterCut) have found.

use super::after_cut::{AfterCut, Beginning};
use super::running::Running;
use super::with_deviations;
use crate::check::live::Untyped;
use crate::engine::{Finding, Options, Report, Stop};
use crate::judge::{Conclusion, Outcome, Terms, decide};
use crate::verdict::{Limit, Verdict};

impl Running<'_> {
    /// Searches on, if only the cut of `report` keeps `outcome` from a decision.
    pub(super) fn look_further(
        &self,
        report: &Report<Untyped>,
        options: &Options,
        beginning: &Beginning,
        outcome: &mut Outcome,
    ) {
        if self.terms.identity.deviations().is_some() || outcome.exit_code() != 3 {
            return;
        }

        // A known violation must not end the search for others.
        let is_violated = |finding: &Finding<Untyped>| matches!(finding.verdict, Verdict::Violated(_));
        let stop = if report.findings.iter().any(is_violated) { options.stop } else { Stop::FirstViolation };
        let search = |options: &Options, bound| (self.search)(options, Some(bound));
        if let Some(after) =
            AfterCut::search(report, &Options { stop, ..options.clone() }, beginning, &search)
        {
            self.add_findings(report, &after, outcome);
        }
    }

    fn add_findings(&self, cut: &Report<Untyped>, after: &AfterCut, outcome: &mut Outcome) {
        let max = after.last_bound();
        let mut further = self.decide(&with_deviations(self.terms, max), after.last());
        further.results.retain(|new| {
            let is_known =
                outcome.results.iter().any(|old| old.property == new.property && old.trace_steps.is_some());
            new.conclusion == Conclusion::Violated && new.trace_steps.is_some() && !is_known
        });

        // The cut check stays undecided after an expected violation, because only its author may narrow it.
        let expected = Vec::from_iter(further.results.extract_if(.., |new| !new.is_unexpected_violation()));
        if expected.is_empty() && further.results.is_empty() {
            outcome
                .advice
                .extend(after.lines(self.test_within, &|passed| self.failures_within_bound(passed)));
        } else if !expected.is_empty() {
            let ids = Vec::from_iter(expected.into_iter().map(|result| result.property)).join(", ");
            let limit = Limit::Deviations(max);
            outcome.advice.push(format!(
                "after the cut, {ids} was refuted within {limit}: add `.deviations({max})` to expect that"
            ));
        }

        if further.results.is_empty() {
            return;
        }

        self.attach_traces(after.last(), &mut further);
        outcome.advice.push(after.found(&cut.ended));
        for mut result in further.results {
            result.bounds.clone_from(&self.terms.identity.bounds);
            match outcome.results.iter_mut().find(|old| old.property == result.property) {
                Some(old) => *old = result,
                None => outcome.results.push(result),
            }
        }
    }

    /// The reasons why this check would fail with the bound of `passed`.
    fn failures_within_bound(&self, passed: &Report<Untyped>) -> Vec<String> {
        let terms = with_deviations(self.terms, passed.deviations().unwrap_or_default());
        self.decide(&terms, passed).failures()
    }

    pub(super) fn decide(&self, terms: &Terms, report: &Report<Untyped>) -> Outcome {
        let show = |state: &_| {
            Some(serde_json::Value::Object(self.live.form.vars(&self.live.model, state)).to_string())
        };
        decide(terms, report.evidence(&show))
    }
}
