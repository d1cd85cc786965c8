//! What checks leave to other checks and to higher tiers. See [`Registry::fold_delegated`].

use crate::check::Check;
use crate::judge::Identity;
use crate::registry::Registry;
use quorate_spec::Bound;
use quorate_spec::words::plural;
use std::collections::{BTreeMap, BTreeSet};

pub(super) struct Delegated<'a> {
    registry: &'a Registry,
    /// The ids of properties and the names of actions, by the reason why a check leaves them out.
    names: BTreeMap<&'a str, BTreeSet<&'a str>>,
}

impl<'a> Delegated<'a> {
    pub(super) fn new(registry: &'a Registry) -> Delegated<'a> {
        Delegated { registry, names: BTreeMap::new() }
    }

    /// Adds a bound of `check`. Returns false, and adds nothing, unless the bound delegates something.
    pub(super) fn add(&mut self, check: &Identity, bound: &'a Bound) -> bool {
        // A property that no other check has must stay in sight.
        let is_elsewhere = |id: &String| {
            let mut others = self.registry.checks().iter().filter(|other| other.identity() != check);
            others.any(|other| other.identity().defect.is_none() && sentence(other, id).is_some())
        };
        let (names, why) = match bound {
            Bound::Waived { names, reason } => {
                (Vec::from_iter(names.iter().map(String::as_str)), reason.as_str())
            }
            Bound::Unevaluated { what, why } if what.iter().all(is_elsewhere) => {
                (what.iter().map(String::as_str).collect(), why.as_str())
            }
            Bound::Replaced(names) => {
                (names.clone(), "a claim replaces the stateright property of the same name")
            }
            _ => return false,
        };
        self.names.entry(why).or_default().extend(names);
        true
    }

    /// The line that counts all this and the `larger` checks, if there is anything to count.
    pub(super) fn count(&self, larger: &[&Check]) -> Option<String> {
        let mut names = BTreeSet::<&str>::new();
        names.extend(self.names.values().flatten());

        let mut parts = Vec::new();
        if !names.is_empty() {
            parts.push(format!("{} and kinds of step to other checks", plural(names.len(), "claim")));
        }
        if !larger.is_empty() {
            parts.push(format!("{} to higher tiers", plural(larger.len(), "check")));
        }
        (!parts.is_empty()).then(|| format!("These checks leave {}", parts.join(", and ")))
    }

    /// Each reason, followed by the sentences of its properties.
    pub(super) fn list(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (why, names) in &self.names {
            lines.push(format!("{why}:"));
            for name in names {
                lines.push(match self.registry.checks().iter().find_map(|check| sentence(check, name)) {
                    Some(sentence) => format!("  {name}: {sentence}"),
                    None => format!("  {name}"),
                });
            }
        }
        lines
    }
}

/// The sentence of the property `id`, if `check` has it.
fn sentence<'c>(check: &'c Check, id: &str) -> Option<&'c str> {
    check.selectable().find(|property| property.id == id).map(|property| property.text.as_str())
}
