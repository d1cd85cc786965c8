//! The summary with which [`main`](super::main) ends.

use crate::escape::visible;
use crate::plural::plural;
use crate::registry::{Conclusion, Identity, Judgement, Outcome, Registry};
use crate::stated::REPLACED;
use quorate_spec::Tier;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

pub(super) struct Summary<'a> {
    protocols: Vec<(&'a str, Totals<'a>)>,
    /// What was not evaluated, by its reason.
    unevaluated: BTreeMap<&'a str, BTreeSet<&'a str>>,
    /// The other caveats.
    assumed: BTreeSet<&'a str>,
    /// The number of checks above the quick tier.
    larger: usize,
}

/// The results of one protocol. A property counts once, in however many checks it holds.
#[derive(Default)]
struct Totals<'a> {
    checks: usize,
    failed_checks: usize,
    expected_violations: usize,
    failed: BTreeSet<&'a str>,
    complete: BTreeSet<&'a str>,
    /// Those among the complete ones that hold for production code.
    of_code: BTreeSet<&'a str>,
    /// Those that hold in random runs, or within a bound.
    partial: BTreeSet<&'a str>,
}

impl<'a> Summary<'a> {
    pub(super) fn of(registry: &'a Registry, finished: &'a [(Identity, Outcome)]) -> Summary<'a> {
        let mut summary = Summary {
            protocols: Vec::new(),
            unevaluated: BTreeMap::new(),
            assumed: BTreeSet::new(),
            larger: registry.checks().iter().filter(|check| check.tier() != Tier::Quick).count(),
        };

        for protocol in registry.protocols() {
            let mut totals = Totals::default();
            for (identity, outcome) in finished.iter().filter(|(own, _)| own.protocol == protocol.name) {
                totals.add(identity, outcome);
                // A check that refutes a planted defect claims nothing.
                for caveat in outcome.caveats().filter(|_| identity.defect.is_none()) {
                    summary.add_caveat(caveat);
                }
            }
            if totals.checks > 0 {
                summary.protocols.push((&protocol.name, totals));
            }
        }
        summary
    }

    fn add_caveat(&mut self, caveat: &'a str) {
        let Some(rest) = caveat.strip_prefix("not evaluated: ") else {
            self.assumed.insert(caveat);
            return;
        };

        let (what, why) = match rest.strip_suffix(')').and_then(|rest| rest.split_once(" (")) {
            // Its parentheses have the names of the properties, which are evaluated as claims.
            Some((REPLACED, _)) => (REPLACED, ""),
            Some(parts) => parts,
            None => (rest, ""),
        };
        self.unevaluated.entry(why).or_default().insert(what);
    }
}

impl<'a> Totals<'a> {
    fn add(&mut self, identity: &Identity, outcome: &'a Outcome) {
        self.checks += 1;
        self.failed_checks += usize::from(outcome.results.iter().any(|it| it.judgement != Judgement::Met));

        for result in &outcome.results {
            let id = result.property.as_str();
            match result.conclusion {
                _ if result.judgement != Judgement::Met => _ = self.failed.insert(id),
                Conclusion::Violated => self.expected_violations += 1,
                _ if identity.defect.is_some() => {}
                Conclusion::Complete => {
                    self.complete.insert(id);
                    self.of_code.extend(identity.runs_code.then_some(id));
                }
                Conclusion::Sampled { .. } | Conclusion::Bounded { .. } => _ = self.partial.insert(id),
                _ => {}
            }
        }
    }

    fn sentence(&self) -> String {
        let passed = |ids: &BTreeSet<&str>| ids.difference(&self.failed).count();
        let partial = self.partial.difference(&self.complete).filter(|id| !self.failed.contains(*id)).count();

        let mut parts = Vec::new();
        if self.failed_checks > 0 {
            let ids = Vec::from_iter(self.failed.iter().copied()).join(", ");
            parts.push(format!("{} FAILED ({ids})", self.failed_checks));
        }
        match (passed(&self.complete), passed(&self.of_code)) {
            (0, _) => {}
            (all, 0) => parts.push(hold(all)),
            (all, of_code) => parts.push(format!("{}, {of_code} of them for production code", hold(all))),
        }
        if partial > 0 {
            parts.push(format!("{} in random or bounded runs", hold(partial)));
        }
        if self.expected_violations > 0 {
            parts.push(format!("{} found", plural(self.expected_violations, "expected violation")));
        }
        parts.join("; ")
    }
}

fn hold(count: usize) -> String {
    format!("{} {}", plural(count, "property"), if count == 1 { "holds" } else { "hold" })
}

impl fmt::Display for Summary<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = self.protocols.iter().map(|(name, _)| name.chars().count()).max().unwrap_or_default();
        writeln!(f, "Within the bounds of each check:")?;
        for (name, totals) in &self.protocols {
            let checks = plural(totals.checks, "check");
            writeln!(f, "  {:width$} {checks:>10}  {}", visible(name), visible(&totals.sentence()))?;
        }

        let mut open = Vec::new();
        for (why, what) in &self.unevaluated {
            let what = Vec::from_iter(what.iter().copied()).join("; ");
            open.push(if why.is_empty() { what } else { format!("{what} ({why})") });
        }
        if self.larger > 0 {
            open.push(format!("{} of the full and deep tiers", plural(self.larger, "check")));
        }

        section(f, "Not evaluated in some checks:", open.iter().map(String::as_str).collect())?;
        section(f, "Assumed:", self.assumed.iter().copied().collect())
    }
}

fn section(f: &mut fmt::Formatter<'_>, heading: &str, lines: Vec<&str>) -> fmt::Result {
    if !lines.is_empty() {
        writeln!(f, "{heading}")?;
    }
    lines.iter().try_for_each(|line| writeln!(f, "  {}", visible(line)))
}
