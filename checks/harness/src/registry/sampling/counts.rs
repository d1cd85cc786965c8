//! Formats the statistics of random runs. Nothing here is generic over a model, so it is compiled once.

use crate::plural::plural;
use crate::registry::obligations::Obligations;
use crate::registry::result::Conclusion;
use crate::stated::not_evaluated;
use quorate_flat::Map;
use quorate_spec::Kind;
use std::ops::Range;

/// A claim triggered in fewer runs than this is flagged as rare: other seeds might not trigger it at all.
const MIN_RUNS: u64 = 5;

/// The statistics of a [`Sample`](crate::simulate::Sample), together with the rare kinds and the exempt claims
/// from its [`Steering`](crate::simulate::Steering).
pub(super) struct Counts<'a> {
    pub(super) claims: Vec<Exercised>,
    pub(super) runs: u64,
    pub(super) steps: u64,
    /// The number of runs that stopped at the step limit, before an end.
    pub(super) unfinished: u64,
    /// Those of them whose seeds drew rare kinds.
    pub(super) slowed: u64,
    /// The number of runs that stopped at the model's boundary.
    pub(super) cornered: u64,
    pub(super) until_last_request: u64,
    pub(super) coverage: &'a Map<Kind, u64>,
    pub(super) tally: &'a [(&'static str, u64)],
    pub(super) rare: &'static [&'static str],
    pub(super) untested: &'static [(&'static str, &'static str)],
}

/// The counters of one claim.
pub(super) struct Exercised {
    pub(super) id: &'static str,
    /// Whether it is an `at_end` claim.
    pub(super) is_about_ends: bool,
    /// How often the claim was triggered or reached.
    pub(super) tested: u64,
    /// The number of runs in which the claim was triggered or reached.
    pub(super) runs: u64,
}

impl Counts<'_> {
    /// The conclusion if no run violated a claim.
    pub(super) fn conclusion(&self) -> Conclusion {
        Conclusion::Sampled { seeds: self.runs, steps: self.steps, faults: self.taken(self.rare) }
    }

    /// Lists the coverage gaps: kinds in `exercised` that no run took, tallied events that never occurred, and
    /// claims that no run triggered.
    pub(super) fn idle(&self, exercised: &[&'static str]) -> Vec<String> {
        let untaken = exercised.iter().filter(|kind| self.taken(&[kind]) == 0).copied();
        let tallied = self.tally.iter().filter(|(_, count)| *count == 0).map(|(name, _)| *name);
        let unexercised: Vec<&str> = untaken.chain(tallied).collect();
        let vacuous = self.claims.iter().filter(|claim| claim.tested == 0 && !self.is_waived(claim.id));
        let untested: Vec<&str> = vacuous.map(|claim| claim.id).collect();
        let idle = [("never exercised", unexercised), ("never triggered", untested)];
        let idle = idle.into_iter().filter(|(_, names)| !names.is_empty());
        idle.map(|(what, names)| format!("{what}: {}", names.join(", "))).collect()
    }

    /// What [`Counts::idle`] demands of the claims and of the model's `kinds`. A tallied event counts as an action.
    pub(super) fn obligations(
        &self,
        kinds: &[&'static str],
        exercised: &[&'static str],
    ) -> Obligations<'static> {
        let claims = self.claims.iter().map(|claim| (claim.id, !self.is_waived(claim.id)));
        let kinds = kinds.iter().map(|kind| (*kind, exercised.contains(kind)));
        let tallied = self.tally.iter().map(|(name, _)| (*name, true));
        Obligations { claims: claims.collect(), actions: kinds.chain(tallied).collect() }
    }

    /// Whether the step limit cut a run, and so kept it from testing an `at_end` claim that is not exempt. A run
    /// with drawn rare kinds does not count, since correct code may never end if its messages are held back.
    pub(super) fn misses_ends(&self) -> bool {
        self.unfinished > self.slowed
            && self.claims.iter().any(|claim| claim.is_about_ends && !self.is_waived(claim.id))
    }

    /// Report lines that count the runs in which the `at_end` claims were not evaluated.
    pub(super) fn without_end(&self) -> Vec<String> {
        let ids: Vec<&str> =
            self.claims.iter().filter(|claim| claim.is_about_ends).map(|claim| claim.id).collect();
        let causes = [(self.unfinished, "the step limit"), (self.cornered, "the boundary")];
        let line = |(count, cause): (u64, &str)| {
            let runs = plural(self.runs, "run");
            not_evaluated(&ids, &format!("in {count} of {runs}, which {cause} cut before an end"))
        };
        causes.into_iter().filter(|(count, _)| *count > 0).filter_map(line).collect()
    }

    /// How often the claim with this id was triggered or reached.
    pub(super) fn tested(&self, id: &str) -> u64 {
        self.claims.iter().find(|claim| claim.id == id).map_or(0, |claim| claim.tested)
    }

    fn is_waived(&self, id: &str) -> bool {
        self.untested.iter().any(|(claim, _)| *claim == id)
    }

    pub(super) fn summary(&self, seeds: &Range<u64>, seconds: f64, is_cut: bool) -> String {
        let cut = if is_cut { format!(", cut after {}", plural(self.runs, "run")) } else { String::new() };
        let kinds = self.coverage.iter().map(|(kind, count)| (kind.0, *count));
        let counted: Vec<_> =
            kinds.chain(self.tally.iter().copied()).map(|(name, count)| format!("{name} {count}")).collect();
        let each = 1e3 * seconds / self.runs.max(1) as f64;
        let step = 1e6 * seconds / self.steps.max(1) as f64;
        format!("seeds {seeds:?}{cut}, {each:.1} ms per run, {step:.0} µs per step: {}", counted.join(", "))
    }

    /// Advice for the case that runs use up a budget before the protocol makes progress. The advice does not
    /// apply to checks that use `.pick(…)`.
    pub(super) fn advice(&self) -> Vec<String> {
        let are_timers_early = (1..self.taken(&["timer"])).contains(&self.taken(&["deliver"]));
        let are_requests_early = (1..self.steps / 3 * 2).contains(&self.until_last_request);
        let early = [
            (are_timers_early, "timer", "more timers fired than messages arrived"),
            (are_requests_early, "request", "on average no request came in the last third of a run"),
        ];
        let early = early.iter().filter(|(is_early, kind, _)| *is_early && !self.rare.contains(kind));
        early.map(|(_, kind, sign)| format!("{sign}: add {kind:?} to `.faults` to make them rare")).collect()
    }

    /// Report lines with the trigger counts of the claims in `triggered`, and with the exempt claims that no
    /// run triggered.
    pub(super) fn triggers(&self, triggered: &[&str]) -> Vec<String> {
        let of = |id: &str, count: fn(&Exercised) -> u64| -> u64 {
            self.claims.iter().filter(|claim| claim.id == id).map(count).sum()
        };
        let (tested, runs) = (|id| of(id, |claim| claim.tested), |id| of(id, |claim| claim.runs));
        let counts: Vec<String> =
            triggered.iter().map(|id| format!("{id} {} in {}", tested(id), runs(id))).collect();
        let head = format!("trigger counts (`N in M`: N times, in M of {})", plural(self.runs, "run"));
        let counts = (!counts.is_empty()).then(|| format!("{head}: {}", counts.join(", ")));
        let edge: Vec<String> = triggered
            .iter()
            .filter(|id| runs(id) < MIN_RUNS)
            .map(|id| format!("{id} in {}", runs(id)))
            .collect();
        let head = format!("rarely triggered, in fewer than {MIN_RUNS} runs");
        let edge = (!edge.is_empty()).then(|| format!("{head}: {}", edge.join(", ")));
        let waived = self.untested.iter().filter(|(id, _)| tested(id) == 0);
        let waived = waived.map(|(id, why)| format!("{id} need not be triggered: {why}"));
        counts.into_iter().chain(edge).chain(waived).collect()
    }

    fn taken(&self, kinds: &[&'static str]) -> u64 {
        kinds.iter().map(|kind| self.coverage.get(&Kind(kind)).copied().unwrap_or(0)).sum()
    }
}
