//! The one way in which summaries count properties. `tally` in the explorer's `overview.ts` follows the same rules.

use crate::check::Check;
use crate::judge::Outcome;
use crate::judge::{Conclusion, Judgement};
use quorate_spec::words::plural;
use std::collections::BTreeSet;

/// The results of some checks. A property or a planted defect counts once, in however many scopes and models it occurs.
#[derive(Default)]
pub(crate) struct Counts {
    checks: usize,
    failed: BTreeSet<String>,
    /// The properties whose check was cut short.
    undecided: BTreeSet<String>,
    complete: BTreeSet<String>,
    sampled: BTreeSet<String>,
    bounded: BTreeSet<String>,
    reached: BTreeSet<String>,
    /// The properties that are false on purpose.
    refuted: BTreeSet<String>,
    defects: BTreeSet<String>,
}

impl Counts {
    pub(crate) fn add(&mut self, check: &Check, outcome: &Outcome) {
        self.checks += 1;

        for result in &outcome.results {
            let id = &result.property;
            let (set, name) = match (&result.conclusion, &check.identity.defect) {
                _ if matches!(result.judgement, Judgement::Undecided(_)) => (&mut self.undecided, id),
                _ if result.judgement != Judgement::Met => (&mut self.failed, id),
                // The harness's own tests, such as `coverage`, are not properties of the protocol.
                _ if check.selectable().all(|property| property.id != *id) => continue,
                (Conclusion::Bounded { .. }, _) => (&mut self.bounded, id),
                (Conclusion::Violated, Some(defect)) => (&mut self.defects, defect),
                (Conclusion::Violated, None) => (&mut self.refuted, id),
                (Conclusion::Complete, None) => (&mut self.complete, id),
                (Conclusion::Reached, None) => (&mut self.reached, id),
                (Conclusion::Sampled { .. }, None) => {
                    self.sampled.extend(check.also_sampled().into_iter().map(|property| property.id.clone()));
                    (&mut self.sampled, id)
                }
                _ => continue,
            };
            set.insert(name.clone());
        }
    }

    /// Whether no check was added.
    pub(crate) fn is_empty(&self) -> bool {
        self.checks == 0
    }

    /// A property that fails or is undecided in one check does not count as holding in another.
    fn holding(&self, ids: &BTreeSet<String>) -> usize {
        ids.difference(&self.failed).filter(|id| !self.undecided.contains(*id)).count()
    }

    /// The numbers that hold, are refuted as expected, are reached and are sampled.
    pub(crate) fn columns(&self) -> [usize; 4] {
        let refuted = self.refuted.len() + self.defects.len();
        [self.holding(&self.complete), refuted, self.reached.len(), self.holding(&self.sampled)]
    }

    /// The line of a summary that begins with `label`, padded to `width`.
    pub(crate) fn line(&self, label: &str, width: usize) -> String {
        let mut parts = Vec::new();
        for (ids, word) in [(&self.failed, "FAILED"), (&self.undecided, "UNDECIDED")] {
            if !ids.is_empty() {
                let ids = Vec::from_iter(ids.iter().map(String::as_str));
                parts.push(format!("{} {word} ({})", ids.len(), ids.join(", ")));
            }
        }

        let holding = [
            (&self.complete, "in every state"),
            (&self.bounded, "up to a limit"),
            (&self.sampled, "in random runs"),
        ];
        for (ids, extent) in holding {
            match self.holding(ids) {
                0 => {}
                1 => parts.push(format!("1 property holds {extent}")),
                count => parts.push(format!("{count} properties hold {extent}")),
            }
        }

        if !self.refuted.is_empty() {
            parts.push(format!("{} refuted as expected", self.refuted.len()));
        }
        if !self.defects.is_empty() {
            parts.push(format!("{} found", plural(self.defects.len(), "planted defect")));
        }
        format!("  {label:width$} {:>10}  {}", plural(self.checks, "check"), parts.join("; "))
    }
}
