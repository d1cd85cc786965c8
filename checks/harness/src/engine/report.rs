//! The result of a search.

use super::audit::Audit;
use super::purity::Impurity;
use crate::plural::plural;
use crate::verdict::{Run, Verdict};
use quorate_spec::{Claim, Kind, Remarks, Shape};
use stateright::Model;
use std::fmt;

/// The message for a model whose answers change on repetition.
pub(super) const IMPURE: &str = "the model is not a function of its state";

/// The result for one claim, whether it holds or not.
pub struct Finding<M: Model> {
    /// The claim.
    pub claim: Claim<M>,
    /// The verdict. A run in it is a shortest one, and the same with any number of threads.
    pub verdict: Verdict<M>,
    /// How often the claim was triggered; for `sometimes`, the number of states in which it held.
    pub triggers: u64,
}

/// How a search ended.
pub enum Ended<M: Model> {
    /// Every reachable state was examined.
    Complete,
    /// The search was cut.
    Bounded {
        /// The limit that cut it, as a phrase.
        limit: String,
        /// The number of states found and not expanded.
        frontier: u64,
    },
    /// Code of the model, of a claim or of a `Hash` panicked.
    Panicked {
        /// The panic message.
        message: String,
        /// The run to the state in which it panicked.
        run: Run<M>,
        /// The action that was being taken; `None` if the state itself was being examined.
        during: Option<M::Action>,
    },
    /// The search ended early, as [`Options::stop`](super::Options::stop) asks.
    Stopped,
    /// The model has no initial state (within its boundary): nothing was checked.
    Empty,
}

impl<M: Model> Ended<M> {
    /// Was every reachable state examined?
    pub fn is_complete(&self) -> bool {
        matches!(self, Ended::Complete)
    }
}

/// The result of a search.
pub struct Report<M: Model> {
    /// One finding for every claim, in the order of the claims.
    pub findings: Vec<Finding<M>>,
    /// Distinct states found, including the initial ones (with a symmetry: orbits).
    pub unique_states: u64,
    /// Steps from an expanded state to a state within the boundary, whether that state was new or not.
    pub transitions: u64,
    /// Steps not taken because they leave the model's boundary.
    pub outside: u64,
    /// Levels of the search: 1 for initial states alone. The shortest run to the farthest state has one step less.
    pub depth: u32,
    /// States found in each level, the initial ones first.
    pub levels: Vec<u64>,
    /// How often each kind of action was taken; declared kinds first, in their order.
    pub coverage: Vec<(Kind, u64)>,
    /// How the search ended.
    pub ended: Ended<M>,
    /// Processor seconds of all threads together.
    pub cpu_seconds: f64,
    /// Wall-clock seconds.
    pub wall_seconds: f64,
    /// Bytes used by the set of fingerprints and the links to parents.
    pub store_bytes: u64,
    /// The odds that two states shared a fingerprint, assuming random fingerprints: n² / 2^129.
    pub collision_odds: f64,
    /// The result of comparing whole states, if [`Store::Audit`](super::Store::Audit) asked for it.
    pub audit: Option<Audit<M>>,
    /// The result of comparing a sample of states, in every search that identifies states by a hash: the first 10,000
    /// states that each thread reaches, and later one in 256.
    pub sample: Audit<M>,
    /// Differences within a symmetry class, or between states merged by a canonical form, one line each.
    pub asymmetries: Vec<String>,
    /// Two states that a canonical form merges although their successors or the values of their claims differ.
    pub merged: Option<(M::State, M::State)>,
    /// Cases in which the model answered differently on repetition, which means that it is not a function of its state.
    pub impure: Vec<Impurity<M>>,
    /// The number of states that were examined twice for this.
    pub looks: u64,
    /// The number of states that cannot reach an end (a state without a successor but by faults); claims about ends do not cover
    /// them. Counted if a claim is about ends, and if the search is complete, was not resumed, and took at most 8
    /// million steps.
    pub endless: Option<u64>,
    /// Remarks of the model about the search.
    pub remarks: Remarks,
    pub(super) declared: usize,
}

impl<M: Model> fmt::Debug for Report<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Report({})", self.summary())
    }
}

impl<M: Model> Report<M> {
    /// The finding about the claim with this id.
    pub fn finding(&self, id: &str) -> Option<&Finding<M>> {
        self.findings.iter().find(|finding| finding.claim.id() == id)
    }

    /// Declared kinds of action that were never taken.
    pub fn unhit(&self) -> Vec<Kind> {
        unhit(&self.coverage[..self.declared])
    }

    /// Kinds that were taken without being declared.
    pub fn undeclared(&self) -> Vec<Kind> {
        self.coverage[self.declared..].iter().map(|(kind, _)| *kind).collect()
    }

    /// Every reason why this report is not green, one sentence each; empty if it is green.
    pub fn failures(&self) -> Vec<String> {
        let mut list = self.ended_badly();
        if self.findings.is_empty() {
            list.push("the model claims nothing".to_owned());
        }
        for finding in &self.findings {
            if !finding.verdict.is_green() {
                list.push(format!("{}: {:?}", finding.claim.id(), finding.verdict));
            }
        }
        list.append(&mut uncovered(&self.coverage, self.declared));
        for impurity in &self.impure {
            list.push(format!("{IMPURE}: {}", impurity.says));
        }
        if let Some(audit) = &self.audit {
            list.append(&mut audit.failures());
        }
        list.append(&mut self.sample.failures());
        list.extend_from_slice(&self.asymmetries);
        list.extend_from_slice(&self.remarks.failures);
        list
    }

    /// Whether the search was complete, every claim was triggered and holds (or is reached), and every kind of action
    /// was taken.
    pub fn is_green(&self) -> bool {
        self.failures().is_empty()
    }

    /// Further facts about the search, one line each.
    pub fn lines(&self) -> Vec<String> {
        let about_ends = |finding: &Finding<M>| matches!(finding.claim.shape(), Shape::AtEnd(_));
        if !self.findings.iter().any(about_ends) {
            return Vec::new();
        }
        vec![match self.endless {
            Some(0) => "every state can reach an end".to_owned(),
            Some(count) => format!(
                "from {count} of {} no end can be reached: claims about ends say nothing of them",
                plural(self.unique_states, "state")
            ),
            None => "the states from which no end can be reached were not counted".to_owned(),
        }]
    }

    /// The search in one line.
    pub fn summary(&self) -> String {
        let how = match &self.ended {
            Ended::Complete => "complete".to_owned(),
            Ended::Bounded { limit, frontier } => {
                format!("cut at {limit} with {} open", plural(frontier, "state"))
            }
            Ended::Panicked { .. } => "ended by a panic".to_owned(),
            Ended::Stopped => "stopped on purpose".to_owned(),
            Ended::Empty => "no initial state".to_owned(),
        };
        let claims =
            self.findings.iter().map(|finding| format!("{} ×{}", finding.claim.id(), finding.triggers));
        let mut parts = vec![
            how,
            plural(self.unique_states, "state"),
            plural(self.transitions, "step"),
            format!("depth {}", self.depth),
            format!("{:.1} s", self.wall_seconds),
            format!("claims {}", claims.collect::<Vec<_>>().join(", ")),
        ];
        if self.outside > 0 {
            parts.push(format!("{} left the boundary", plural(self.outside, "step")));
        }
        parts.extend(self.remarks.reductions.iter().map(|reduction| format!("reduced: {reduction}")));
        parts.extend(self.remarks.lines.iter().cloned());
        parts.extend(self.lines());
        parts.join(" · ")
    }

    /// If the examined states may not be those of the model, a complete search proves nothing, so its verdicts become
    /// unsound. Verdicts with a replayed run stand.
    pub(super) fn doubt(&mut self) {
        let impure = self.impure.iter().map(|impurity| format!("{IMPURE}: {}", impurity.says));
        let reasons = impure.chain(self.sample.failures()).chain(self.asymmetries.iter().cloned());
        let Some(why) = reasons.into_iter().next() else { return };
        for finding in self.findings.iter_mut().filter(|finding| finding.verdict.run().is_none()) {
            finding.verdict = Verdict::Unsound { why: why.clone() };
        }
    }

    /// Whether the search was cut before its end, and not by a limit of depth.
    pub(crate) fn is_too_large(&self) -> bool {
        matches!(&self.ended, Ended::Bounded { limit, .. } if !limit.starts_with("depth"))
    }

    /// Whether the search was cut by its depth limit.
    pub(super) fn is_deep(&self) -> bool {
        matches!(&self.ended, Ended::Bounded { limit, .. } if limit.starts_with("depth "))
    }

    fn ended_badly(&self) -> Vec<String> {
        match &self.ended {
            Ended::Complete | Ended::Stopped => Vec::new(),
            Ended::Bounded { limit, frontier } => {
                vec![format!("cut at {limit}, {} open", plural(frontier, "state"))]
            }
            Ended::Panicked { message, run, .. } => {
                vec![format!("the model panicked after {}: {message}", plural(run.len(), "step"))]
            }
            Ended::Empty => vec!["the model has no initial state".to_owned()],
        }
    }
}

fn unhit(coverage: &[(Kind, u64)]) -> Vec<Kind> {
    coverage.iter().filter(|(_, count)| *count == 0).map(|(kind, _)| *kind).collect()
}

/// The declared kinds that were never taken, and the kinds that were taken without being declared: one sentence each.
fn uncovered(coverage: &[(Kind, u64)], declared: usize) -> Vec<String> {
    let (declared, others) = coverage.split_at(declared);
    let unhit = unhit(declared).into_iter().map(|kind| format!("no step of kind {kind} was ever taken"));
    let others = others.iter().filter(|_| !declared.is_empty());
    unhit.chain(others.map(|(kind, _)| format!("steps of kind {kind}, which is not declared"))).collect()
}
