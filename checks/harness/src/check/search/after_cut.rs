//! Goes on looking after a limit on states has cut a complete search: within one deviation, then two, and so on.
//!
//! These searches share a budget of as many steps as the cut one has taken. They run on one thread, so that the place
//! where the budget ends depends on no clock and no core. They can only add a counterexample: the check never passes.
//!
//! The limit on states applies to each of them, and those on time and memory to all together. They end at a run of
//! 10,000 steps.

use crate::check::live::Untyped;
use crate::engine::{Deviations, Ended, Limits, Options, Report, Store, resident_bytes};
use crate::verdict::{Limit, Verdict};
use std::time::Instant;

/// An endless default run would otherwise go on until some counter overflows, and be printed as a counterexample.
const MAX_DEPTH: u32 = 10_000;

/// The time and the memory that a check had when it began. All its searches share the limits on both.
pub(crate) struct Beginning {
    time: Instant,
    bytes: Option<u64>,
}

impl Beginning {
    pub(crate) fn now(limits: &Limits) -> Beginning {
        let is_needed = limits.states.is_some() && limits.bytes.is_some();
        Beginning { time: Instant::now(), bytes: is_needed.then(resident_bytes).flatten() }
    }

    /// What remains of `limits`. The allocator may keep the memory of an earlier search, which must not count as free.
    pub(crate) fn remaining(&self, limits: Limits) -> Limits {
        let process = self.bytes.zip(limits.bytes).map(|(initial, growth)| initial.saturating_add(growth));
        let seconds = limits.seconds.map(|max| (max - self.time.elapsed().as_secs_f64()).max(0.0));
        Limits { seconds, ..limits }.or(Limits { process, ..Limits::default() })
    }
}

/// The result of the searches that follow a cut.
pub(crate) struct AfterCut {
    /// The widest search that has examined all its runs without a finding.
    passed: Option<Report<Untyped>>,
    /// The search after that, and its bound.
    last: Report<Untyped>,
    last_bound: u8,
    /// Whether that search has violated a claim that the cut one has not.
    has_news: bool,
}

pub(crate) type BoundedSearch<'a> = &'a dyn Fn(&Options, Deviations) -> Report<Untyped>;

impl AfterCut {
    /// Searches on if the limit on states in `options` has ended `cut`, and nothing else is wrong with that report.
    pub(crate) fn search(
        cut: &Report<Untyped>,
        options: &Options,
        beginning: &Beginning,
        search: BoundedSearch<'_>,
    ) -> Option<AfterCut> {
        let states = Limit::States(options.limits.states?);
        if !matches!(&cut.ended, Ended::Bounded { limit, .. } if *limit == states) || is_unsound(cut) {
            return None;
        }

        let mut steps_left = cut.transitions;
        let mut passed = None;
        let mut max = 1;
        loop {
            let limits = beginning
                .remaining(options.limits)
                .or(Limits { depth: Some(MAX_DEPTH), ..Limits::default() });
            let options = Options { threads: 1, store: Store::Fingerprint, limits, ..options.clone() };
            let report = search(&options, Deviations { max, max_steps: Some(steps_left) });

            let has_news = has_news(cut, &report);
            let has_passed = report.deviations().is_some() && !is_unsound(&report) && !has_news;
            if !has_passed || max == u8::MAX {
                return Some(AfterCut { passed, last: report, last_bound: max, has_news });
            }
            steps_left = steps_left.saturating_sub(report.transitions);
            passed = Some(report);
            max += 1;
        }
    }

    /// The last search, which has the counterexamples if there are any.
    pub(crate) fn last(&self) -> &Report<Untyped> {
        &self.last
    }

    pub(crate) fn last_bound(&self) -> u8 {
        self.last_bound
    }

    /// The remark that belongs to a counterexample of [`AfterCut::last`].
    pub(crate) fn found(&self, cut: &Ended<Untyped>) -> String {
        let Ended::Bounded { limit: cut, .. } = cut else { unreachable!("the first search was cut") };
        let limit = Limit::Deviations(self.last_bound);
        format!("found within {limit} after the cut at {cut}, so this run may not be the shortest")
    }

    /// The lines that describe searches without a counterexample. `test` words the check that has the bound of a
    /// report, and `failures` lists the reasons why that check would fail.
    pub(crate) fn lines(
        &self,
        test: &dyn Fn(u8, &Report<Untyped>) -> String,
        failures: &dyn Fn(&Report<Untyped>) -> Vec<String>,
    ) -> Vec<String> {
        let ending = self.ending();
        let Some((max, passed)) =
            self.passed.as_ref().and_then(|passed| Some((passed.deviations()?, passed)))
        else {
            return vec![format!("after the cut, {ending}")];
        };

        let limit = Limit::Deviations(max);
        let is_liveness = passed.findings.iter().filter(|finding| finding.claim.liveness().is_some());
        let liveness: Vec<&str> = is_liveness.map(|finding| finding.claim.id()).collect();
        let exception = match liveness.is_empty() {
            true => String::new(),
            false => format!(", but liveness was not evaluated ({})", liveness.join(", ")),
        };

        let mut lines = vec![
            format!("every run within {limit} passes{exception}; {ending}"),
            format!("to make that the test: {}", test(max, passed)),
            format!("that test would leave open every run with more than {limit}"),
        ];
        lines.extend(
            failures(passed).iter().map(|failure| format!("it would still fail for this: {failure}")),
        );
        lines
    }

    /// Why the last search has decided nothing.
    fn ending(&self) -> String {
        let search = format!("the search within {}", Limit::Deviations(self.last_bound));
        match &self.last.ended {
            _ if is_unsound(&self.last) => format!("{search} is unsound"),
            _ if self.has_news => format!("{search} violates a claim that this check does not report"),
            _ if self.last.deviations().is_some() => format!("{search} passes too"),
            Ended::Bounded { limit: Limit::StepBudget, .. } => format!("{search} ran out of steps"),
            // The limit itself is what was left of the user's.
            Ended::Bounded { limit: Limit::Seconds(_), .. } => format!("{search} ran out of time"),
            Ended::Bounded { limit: Limit::Memory(_) | Limit::ProcessMemory(_), .. } => {
                format!("{search} ran out of memory")
            }
            Ended::Bounded { limit, .. } => format!("{search} was cut ({limit})"),
            _ => format!("{search} has stopped"),
        }
    }
}

fn is_unsound(report: &Report<Untyped>) -> bool {
    report.findings.iter().any(|finding| matches!(finding.verdict, Verdict::Unsound { .. }))
}

/// Whether `bounded` violates a claim that `cut` does not.
fn has_news(cut: &Report<Untyped>, bounded: &Report<Untyped>) -> bool {
    let is_violated = |verdict: &Verdict<Untyped>| matches!(verdict, Verdict::Violated(_));
    let mut pairs = cut.findings.iter().zip(&bounded.findings);
    pairs.any(|(old, new)| is_violated(&new.verdict) && !is_violated(&old.verdict))
}
