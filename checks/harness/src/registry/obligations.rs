//! What random runs must trigger and perform, and what they are excused from. A result lists both among its bounds, so
//! that a project can pin them, and see a new excuse in a diff.

use super::result::PropertyResult;
use crate::refine::Performed;
use serde_json::json;
use std::collections::BTreeSet;

/// Each claim and each kind of action, with whether the check fails without it.
pub(super) struct Obligations<'a> {
    pub(super) claims: Vec<(&'a str, bool)>,
    pub(super) actions: Vec<(&'a str, bool)>,
}

impl Obligations<'_> {
    /// Adds the bounds `required` and `excused` to `result`. The `remarks` of a refinement add the actions of its
    /// specification.
    pub(super) fn record(&self, remarks: &[String], result: &mut PropertyResult) {
        let mut performed = Performed::default();
        for line in remarks {
            performed.add(line);
        }
        let actions = Vec::from_iter(self.actions.iter().copied().chain(performed.obligations()));

        for (name, is_required) in [("required", true), ("excused", false)] {
            let lists = json!({
                "claims": names(&self.claims, is_required),
                "actions": names(&actions, is_required),
            });
            result.bounds.insert(name.to_owned(), lists);
        }
    }
}

fn names<'a>(all: &[(&'a str, bool)], is_required: bool) -> BTreeSet<&'a str> {
    all.iter().filter(|(_, own)| *own == is_required).map(|(name, _)| *name).collect()
}
