//! The kinds of step that the cases of a proptest check have declared and taken.

use crate::caveats::NOT_TRIED;
use crate::faults::FAULTS;
use std::collections::BTreeSet;

#[derive(Default)]
pub(super) struct KindCounts {
    declared: BTreeSet<&'static str>,
    taken: BTreeSet<&'static str>,
}

impl KindCounts {
    /// Adds one case.
    pub(super) fn add(&mut self, declared: &[&'static str], taken: &mut dyn Iterator<Item = &'static str>) {
        self.declared.extend(declared);
        self.taken.extend(taken);
    }

    /// The failures for `required` kinds that no case has taken, and for `rare` ones that no case has. `None` requires
    /// every kind.
    pub(super) fn failures(&self, required: Option<&[&'static str]>, rare: &[&'static str]) -> Vec<String> {
        let mut untaken =
            required.map_or_else(|| Vec::from_iter(self.declared.iter().copied()), <[_]>::to_vec);
        untaken.retain(|kind| !self.taken.contains(kind));

        let mut failures = Vec::new();
        if !untaken.is_empty() {
            failures.push(format!("never exercised: {}", untaken.join(", ")));
        }
        for kind in rare.iter().filter(|kind| !FAULTS.contains(kind) && !self.declared.contains(*kind)) {
            failures.push(format!("`rare` names {kind}, but no case has that kind of action"));
        }
        failures
    }

    /// Each declared kind, with whether it is among the `required` ones. `None` requires every kind.
    pub(super) fn obligations(&self, required: Option<&[&'static str]>) -> Vec<(&'static str, bool)> {
        let is_required = |kind| required.is_none_or(|required| required.contains(kind));
        self.declared.iter().map(|kind| (*kind, is_required(kind))).collect()
    }

    /// The line of a result that names the kinds that no case has taken.
    pub(super) fn caveat(&self) -> Option<String> {
        let untaken = Vec::from_iter(self.declared.difference(&self.taken).copied());
        (!untaken.is_empty()).then(|| format!("{NOT_TRIED}{} (no run took such a step)", untaken.join(", ")))
    }
}
