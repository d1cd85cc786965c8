//! The rules that the history of locks and watches applies as events happen. `property.rs` states each as a property.

use quorate_flat::Map;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Rule {
    Fencing,
    TokensGrow,
    HolderHasNode,
    Fifo,
    Ephemerals,
    OwnRelease,
    Sequence,
    EndedSession,
    Watches,
    Monotonic,
    Results,
    EventZxid,
    NoLoginNeeded,
    LoginNeeded,
    ReadOnly,
    Quota,
    Reconfig,
}

/// The rules that were applied, each with its first violation.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Findings(Map<Rule, Option<String>>);

impl Findings {
    pub(super) fn judge(&mut self, rule: Rule, holds: bool, why: impl FnOnce() -> String) {
        let violation = self.0.entry(rule).or_default();
        if !holds {
            violation.get_or_insert_with(why);
        }
    }

    pub(super) fn was_applied(&self, rule: Rule) -> bool {
        self.0.contains_key(&rule)
    }

    pub(super) fn on(&self, rule: Rule) -> Result<(), String> {
        match self.0.get(&rule) {
            Some(Some(violation)) => Err(violation.clone()),
            _ => Ok(()),
        }
    }
}
