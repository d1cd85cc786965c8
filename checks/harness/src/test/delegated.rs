//! What checks leave to other checks and to higher tiers. See [`Registry::fold_delegated`].

use crate::plural::plural;
use crate::registry::{Check, Identity, Registry};
use crate::stated::REPLACED;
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

    /// Adds a caveat of `check`. Returns false, and adds nothing, unless the caveat delegates something.
    pub(super) fn add(&mut self, check: &Identity, caveat: &'a str) -> bool {
        if let Some((name, why)) = caveat.split_once(" need not be triggered: ") {
            self.names.entry(why).or_default().insert(name);
            return true;
        }

        let unevaluated = caveat.strip_prefix("not evaluated: ").and_then(|rest| rest.strip_suffix(')'));
        let Some((what, why)) = unevaluated.and_then(|rest| rest.split_once(" (")) else { return false };
        let (ids, why) = match what {
            REPLACED => (why, "a claim replaces the stateright property of the same name"),
            _ => (what.strip_suffix(" of the specification").unwrap_or(what), why),
        };

        // A property that no other check has must stay in sight.
        let is_elsewhere = |id: &str| {
            let mut others = self.registry.checks().iter().filter(|other| other.identity() != check);
            others.any(|other| other.identity().defect.is_none() && sentence(other, id).is_some())
        };
        let is_delegated = what == REPLACED || ids.split(", ").all(is_elsewhere);
        if is_delegated {
            self.names.entry(why).or_default().extend(ids.split(", "));
        }
        is_delegated
    }

    /// The line that counts all this and the `larger` checks, if there is anything to count.
    pub(super) fn count(&self, larger: &[&Check]) -> Option<String> {
        let mut names = BTreeSet::<&str>::new();
        names.extend(self.names.values().flatten());

        let mut parts = Vec::new();
        if !names.is_empty() {
            parts.push(format!("{} to other checks", plural(names.len(), "claim")));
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
