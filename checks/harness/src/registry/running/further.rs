//! Adds to the outcome of a cut check what the [searches after the cut](AfterCut) have found.

use super::Running;
use crate::engine::{Deviations, Finding, Options, Report, Stop, deviation_limit};
use crate::registry::after_cut::{AfterCut, Beginning};
use crate::registry::check::Outcome;
use crate::registry::context::Context;
use crate::registry::omitted::Omitted;
use crate::registry::result::{Expect, Judgement, PropertyResult};
use crate::registry::searched::Searched;
use crate::registry::untyped::Untyped;
use crate::verdict::Verdict;
use quorate_spec::{Claims, Spec};

impl Running<'_> {
    /// Searches on, if only the cut of `report` keeps `outcome` from a decision.
    pub(super) fn look_further(
        &self,
        typed: &dyn Searched,
        report: &Report<Untyped>,
        (options, beginning): (&Options, &Beginning),
        outcome: &mut Outcome,
    ) {
        let has = |is: fn(&Judgement) -> bool| outcome.results.iter().any(|result| is(&result.judgement));
        let is_undecided = has(|judgement| matches!(judgement, Judgement::Cut(_)))
            && !has(|judgement| matches!(judgement, Judgement::Unmet(_)));
        if self.terms.deviations.is_some() || !is_undecided {
            return;
        }

        let mut claims = Claims::default();
        self.live.model.claims(&mut claims);
        let search = |options: &Options, bound: Deviations| {
            typed.search(options, Some(bound), claims.as_slice(), &Omitted::new(self.live, &[]))
        };

        // A known violation must not end the search for others.
        let is_violated = |finding: &Finding<Untyped>| matches!(finding.verdict, Verdict::Violated(_));
        let stop = if report.findings.iter().any(is_violated) { options.stop } else { Stop::FirstViolation };
        if let Some(after) =
            AfterCut::search(report, &Options { stop, ..options.clone() }, beginning, &search)
        {
            self.add_findings(report, &after, outcome);
        }
    }

    fn add_findings(&self, cut: &Report<Untyped>, after: &AfterCut, outcome: &mut Outcome) {
        let last = after.last();
        let mut found = Vec::from_iter(self.panic(last));
        let mut expected = Vec::new();

        for (old, new) in cut.findings.iter().zip(&last.findings) {
            let id = new.claim.id();
            let is_new = matches!(new.verdict, Verdict::Violated(_)) && old.verdict.run().is_none();
            if !is_new || !self.context.wants(id) {
                continue;
            }

            if matches!(self.terms.expect.get(id), Some(Expect::Violated { .. })) {
                expected.push(id);
            } else if self.terms.reports(id) || !(self.is_flawed(cut) || self.is_flawed(last)) {
                found.push(self.finding(last, new));
            }
        }

        if !expected.is_empty() {
            // The cut check stays undecided, because only its author may narrow it.
            let max = after.last_bound();
            let ids = expected.join(", ");
            let limit = deviation_limit(max);
            outcome.lines.push(format!(
                "after the cut, {ids} was refuted within {limit}: add `.deviations({max})` to expect that"
            ));
        } else if found.is_empty() {
            let test = |max, _: &_| format!("add `.deviations({max})` to the `Search`");
            outcome.lines.extend(after.lines(&test, &|passed| self.failures_within_bound(passed)));
        }

        for mut result in found {
            result.sentence = result.sentence.map(|sentence| format!("{sentence}\n{}", after.found()));
            match outcome.results.iter_mut().find(|old| old.property == result.property) {
                Some(old) => *old = result,
                None => outcome.results.push(result),
            }
        }
    }

    /// The reasons why this check would fail with the bound of `passed`.
    fn failures_within_bound(&self, passed: &Report<Untyped>) -> Vec<String> {
        let terms = self.terms.with_deviations(passed.deviations().unwrap_or_default());
        let context = Context { traces: None, ..self.context.clone() };
        let outcome = Running { terms: &terms, context: &context, ..*self }.outcome(passed, None);

        let failure = |PropertyResult { property, sentence, judgement, .. }| match judgement {
            Judgement::Met => None,
            Judgement::Unmet(reason) | Judgement::Cut(reason) => {
                Some(format!("{property}: {}", sentence.unwrap_or(reason)))
            }
        };
        outcome.results.into_iter().filter_map(failure).collect()
    }
}
