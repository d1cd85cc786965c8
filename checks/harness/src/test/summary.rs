//! The summary with which [`main`](super::main) ends.

use super::delegated::Delegated;
use super::explore::test_command;
use crate::check::Check;
use crate::escape::visible;
use crate::judge::{Identity, Outcome};
use crate::registry::Registry;
use quorate_spec::Bound;
use quorate_spec::words::plural;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

pub(super) struct Summary<'a> {
    /// A line for each protocol, and for each of its cells in the matrix.
    matrix: Vec<String>,
    /// What was not evaluated, by its reason.
    unevaluated: BTreeMap<&'a str, BTreeSet<&'a str>>,
    /// The checks that have not tried some faults or inputs, by their caveat. Other checks may have tried them.
    untried: BTreeMap<&'a Bound, BTreeSet<String>>,
    /// The assumptions that the user did not state.
    assumed: BTreeSet<String>,
    /// The checks above the tier that has run.
    larger: Vec<&'a Check>,
    /// Set if the registry folds what its checks delegate.
    delegated: Option<Delegated<'a>>,
    is_verbose: bool,
}

impl<'a> Summary<'a> {
    pub(super) fn of(
        registry: &'a Registry,
        finished: &'a [(Identity, Outcome)],
        is_verbose: bool,
    ) -> Summary<'a> {
        let mut summary = Summary {
            matrix: registry.count_by_cell(finished, &super::folder()),
            unevaluated: BTreeMap::new(),
            untried: BTreeMap::new(),
            assumed: BTreeSet::new(),
            larger: registry.checks().iter().filter(|check| check.tier() > super::tier()).collect(),
            delegated: registry.folds_delegated.then(|| Delegated::new(registry)),
            is_verbose,
        };

        // A check that refutes a planted defect claims nothing.
        for (own, outcome) in finished.iter().filter(|(own, _)| own.defect.is_none()) {
            for bound in &outcome.bounds {
                if !summary.delegated.as_mut().is_some_and(|delegated| delegated.add(own, bound)) {
                    summary.add_bound(own, bound);
                }
            }
        }
        summary
    }

    fn add_bound(&mut self, check: &Identity, bound: &'a Bound) {
        match bound {
            Bound::Unevaluated { what, why } | Bound::Waived { names: what, reason: why } => {
                self.unevaluated.entry(why).or_default().extend(what.iter().map(String::as_str));
            }
            Bound::Replaced(_) => {
                let what = "stateright properties that have the name of a claim";
                self.unevaluated.entry("the claim is checked instead").or_default().insert(what);
            }
            Bound::Untried(_) => {
                self.untried.entry(bound).or_default().insert(check.full_name());
            }
            Bound::Assumed(_) => {
                self.assumed.insert(bound.to_string());
            }
            Bound::Note(_) => {}
        }
    }

    fn write_delegated(&self, f: &mut fmt::Formatter<'_>, delegated: &Delegated<'_>) -> fmt::Result {
        let Some(count) = delegated.count(&self.larger) else { return Ok(()) };
        if !self.is_verbose {
            return writeln!(f, "{count}; `{} -- --show-output` lists them.", test_command());
        }

        let mut lines = delegated.list();
        for check in &self.larger {
            let Identity { protocol, model, scope, says, .. } = check.identity();
            lines.push(format!("{} tier: {protocol} {model} {scope}: {says}", check.tier().name()));
        }
        section(f, &format!("{count}:"), lines.iter().map(String::as_str).collect())
    }
}

impl fmt::Display for Summary<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "Summary. Each result holds within the bounds of its check:")?;
        for line in &self.matrix {
            writeln!(f, "{}", visible(line))?;
        }

        let mut open = Vec::new();
        for (why, what) in &self.unevaluated {
            open.push(format!("{}: {why}", Vec::from_iter(what.iter().copied()).join(", ")));
        }
        for (caveat, checks) in &self.untried {
            open.push(format!("{}: {caveat}", Vec::from_iter(checks.iter().cloned()).join(", ")));
        }
        if self.delegated.is_none() && !self.larger.is_empty() {
            open.push(format!(
                "{} with larger bounds: they belong to a higher tier",
                plural(self.larger.len(), "check")
            ));
        }

        section(f, "What some checks left out, and why:", open.iter().map(String::as_str).collect())?;
        section(f, "Assumed:", self.assumed.iter().map(String::as_str).collect())?;
        match &self.delegated {
            Some(delegated) => self.write_delegated(f, delegated),
            None => Ok(()),
        }
    }
}

fn section(f: &mut fmt::Formatter<'_>, heading: &str, lines: Vec<&str>) -> fmt::Result {
    if !lines.is_empty() {
        writeln!(f, "{heading}")?;
    }
    lines.iter().try_for_each(|line| writeln!(f, "  {}", visible(line)))
}
