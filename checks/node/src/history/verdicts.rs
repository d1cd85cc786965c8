//! What the history has found: which rules were applied, which were broken, and which mechanisms were exercised.

use quorate_flat::{Map, Set};
use serde::Serialize;

/// A rule that the history applies as events happen. `property.rs` states each as a property.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub enum Rule {
    Agreement,
    WriteOrder,
    Replies,
    OwnWrites,
    Monotonic,
    Sync,
    Watch,
    Close,
    Fresh,
    Wake,
    Index,
    Timer,
    Probe,
    CaughtUp,
    Quorum,
}

/// A mechanism of the node that a run has exercised.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub enum Mechanism {
    /// A write took effect while a later one of its connection was waiting.
    Pipeline,
    /// A server voted for several entries at once.
    Batch,
    /// A second leader began its term.
    Failover,
    /// A new leader filled a hole in the log.
    Hole,
    /// A session was resumed on another connection.
    Resume,
    Expiry,
    /// A session ended over several entries.
    Sweep,
    Checkpoint,
    Install,
    Promotion,
    /// A voter was removed.
    Removal,
    Replacement,
    /// A change was refused, because another came first.
    Conflict,
    /// A write was refused for lack of disk space.
    Refusal,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Verdicts {
    applied: Set<Rule>,
    /// The first violation of each rule.
    broken: Map<Rule, String>,
    exercised: Set<Mechanism>,
}

impl Verdicts {
    pub(super) fn judge(&mut self, rule: Rule, holds: bool, why: impl FnOnce() -> String) {
        self.applied.insert(rule);
        if !holds && !self.broken.contains_key(&rule) {
            self.broken.insert(rule, why());
        }
    }

    pub(super) fn note(&mut self, mechanism: Mechanism) {
        self.exercised.insert(mechanism);
    }

    pub(crate) fn was_applied(&self, rule: Rule) -> bool {
        self.applied.contains(&rule)
    }

    pub(crate) fn on(&self, rule: Rule) -> Result<(), String> {
        match self.broken.get(&rule) {
            Some(reason) => Err(reason.clone()),
            None => Ok(()),
        }
    }

    pub fn has_exercised(&self, mechanism: Mechanism) -> bool {
        self.exercised.contains(&mechanism)
    }
}
