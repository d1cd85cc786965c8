//! The summary with which [`main`](super::main) ends.

use crate::caveats::ALSO_ASSUMES;
use crate::escape::visible;
use crate::plural::plural;
use crate::registry::{Identity, Outcome, Registry};
use crate::stated::REPLACED;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

pub(super) struct Summary<'a> {
    /// A line for each protocol.
    protocols: Vec<String>,
    /// What was not evaluated, by its reason.
    unevaluated: BTreeMap<&'a str, BTreeSet<&'a str>>,
    /// The assumptions that the user did not state.
    assumed: BTreeSet<&'a str>,
    /// The number of checks above the tier that has run.
    larger: usize,
}

impl<'a> Summary<'a> {
    pub(super) fn of(registry: &'a Registry, finished: &'a [(Identity, Outcome)]) -> Summary<'a> {
        let mut summary = Summary {
            protocols: registry.count_by_protocol(finished, &[]),
            unevaluated: BTreeMap::new(),
            assumed: BTreeSet::new(),
            larger: registry.checks().iter().filter(|check| check.tier() > super::tier()).count(),
        };

        // A check that refutes a planted defect claims nothing.
        for (_, outcome) in finished.iter().filter(|(own, _)| own.defect.is_none()) {
            for caveat in outcome.caveats() {
                summary.add_caveat(caveat);
            }
        }
        summary
    }

    fn add_caveat(&mut self, caveat: &'a str) {
        if caveat.starts_with(ALSO_ASSUMES) {
            self.assumed.insert(caveat);
            return;
        }
        let Some(rest) = caveat.strip_prefix("not evaluated: ") else {
            let (what, why) = caveat.split_once(" need not be triggered: ").unwrap_or((caveat, ""));
            self.unevaluated.entry(why).or_default().insert(what);
            return;
        };

        let (what, why) = match rest.strip_suffix(')').and_then(|rest| rest.split_once(" (")) {
            // Its parentheses have the names of the properties, which are evaluated as claims.
            Some((REPLACED, _)) => {
                ("stateright properties that have the name of a claim", "the claim is checked instead")
            }
            Some(parts) => parts,
            None => (rest, ""),
        };
        self.unevaluated.entry(why).or_default().insert(what);
    }
}

impl fmt::Display for Summary<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "Summary. Each result holds within the bounds of its check:")?;
        for line in &self.protocols {
            writeln!(f, "{}", visible(line))?;
        }

        let mut open = Vec::new();
        for (why, what) in &self.unevaluated {
            let what = what.iter().map(|text| (*text).to_owned());
            if why.is_empty() {
                open.extend(what);
            } else {
                open.push(format!("{}: {why}", Vec::from_iter(what).join(", ")));
            }
        }
        if self.larger > 0 {
            open.push(format!(
                "{} with larger bounds: they belong to a higher tier",
                plural(self.larger, "check")
            ));
        }

        section(f, "What some checks left out, and why:", open.iter().map(String::as_str).collect())?;
        section(f, "Assumed:", self.assumed.iter().copied().collect())
    }
}

fn section(f: &mut fmt::Formatter<'_>, heading: &str, lines: Vec<&str>) -> fmt::Result {
    if !lines.is_empty() {
        writeln!(f, "{heading}")?;
    }
    lines.iter().try_for_each(|line| writeln!(f, "  {}", visible(line)))
}
