//! The result of a search.
//!
//! * A claim is *triggered* where its premise holds. It is *vacuous* if nothing could have violated it.
//! * A *green* verdict passes. An *open* state was found, but not expanded.
//! * An *impurity* is evidence of nondeterminism, and an *asymmetry* is evidence of an unsound symmetry.

pub(super) mod convert;

use super::hash_audit::Audit;
use super::soundness::determinism::Impurity;
use crate::guard::culprit;
use crate::plural::plural;
use crate::stated;
use crate::verdict::{Run, STOPPED, Verdict};
use quorate_spec::{Claim, Kind, Remarks, Shape};
use stateright::Model;
use std::fmt;

/// The message for a nondeterministic model.
const IMPURE: &str = "the model is not a function of its state";

/// The result for one claim, whether it holds or not.
pub struct Finding<M: Model> {
    /// The claim.
    pub claim: Claim<M>,
    /// The verdict. Its run, if any, does not depend on the number of threads. It is a shortest one, except that
    /// the loop of a lasso is only short, and unless [`Report::remarks`] says that it may not be.
    pub verdict: Verdict<M>,
    /// How often the claim was triggered; for `sometimes`, the number of states in which it held.
    pub triggers: u64,
}

/// How a search ended.
pub enum Ended<M: Model> {
    /// Every reachable state was examined.
    Complete,
    /// A limit stopped the search.
    Bounded {
        /// A description of the limit.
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
    /// The search ended early because of [`Options::stop`](super::Options::stop).
    Stopped,
    /// The model has no initial state (within its boundary): nothing was checked.
    Empty,
}

impl<M: Model> Ended<M> {
    /// Whether every reachable state was examined.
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
    /// The number of breadth-first levels, 1 for the initial states alone. The farthest state is `depth - 1`
    /// steps away.
    pub depth: u32,
    /// States found in each level, the initial ones first.
    pub levels: Vec<u64>,
    /// How often each kind of action was taken; declared kinds first, in their order.
    pub coverage: Vec<(Kind, u64)>,
    /// How the search ended.
    pub ended: Ended<M>,
    /// CPU seconds, summed over all threads.
    pub cpu_seconds: f64,
    /// Wall-clock seconds.
    pub wall_seconds: f64,
    /// Bytes used by the set of fingerprints, the links to parents and, with liveness claims, the graph.
    pub store_bytes: u64,
    /// The probability that two states shared a fingerprint, assuming random fingerprints: n² / 2^129.
    pub collision_odds: f64,
    /// The result of comparing whole states, with [`Store::Audit`](super::Store::Audit).
    pub audit: Option<Audit<M>>,
    /// The result of comparing a sample of states by `Eq`, which every hash-based search does. The sample holds
    /// the first 10,000 states that each thread reaches, and one in 256 after that.
    pub sample: Audit<M>,
    /// Evidence that the symmetry reduction is unsound, one line each: states that it treats as equivalent
    /// behave differently.
    pub asymmetries: Vec<String>,
    /// Two states that a canonical form merges although their successors or the values of their claims differ.
    pub merged: Option<(M::State, M::State)>,
    /// Cases in which the model gave different results for the same state, so that it is nondeterministic.
    pub impure: Vec<Impurity<M>>,
    /// The number of states that were examined twice to detect nondeterminism.
    pub looks: u64,
    /// The number of states that cannot reach a terminal state (one whose only successors are by faults).
    /// `at_end` claims do not cover them. Counted only if there is an `at_end` claim, and the search is
    /// complete and took at most 8 million steps.
    pub endless: Option<u64>,
    /// The notes and failures that the model itself reported about the search.
    pub remarks: Remarks,
    pub(super) declared: usize,
    /// The declared kinds that need not be taken.
    pub(super) optional: &'static [Kind],
    /// Whether the steps executed production code.
    pub(super) runs_code: bool,
    pub(super) deviations: Option<u8>,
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

    /// The bound on deviations, if the search had one and examined every run within it.
    pub fn deviations(&self) -> Option<u8> {
        self.deviations
    }

    /// The declared kinds of action that had to be taken, and never were.
    pub fn unhit(&self) -> Vec<Kind> {
        unhit(&self.coverage[..self.declared], self.optional)
    }

    /// Kinds that were taken without being declared.
    pub fn undeclared(&self) -> Vec<Kind> {
        self.coverage[self.declared..].iter().map(|(kind, _)| *kind).collect()
    }

    /// Every reason why this report fails, one sentence each; empty if it passes.
    pub fn failures(&self) -> Vec<String> {
        self.failures_unless(false)
    }

    /// Like [`Report::failures`]. If `accepts_bound` is set, it is no failure that the search ended at its bound on
    /// deviations.
    pub(crate) fn failures_unless(&self, accepts_bound: bool) -> Vec<String> {
        let is_accepted = accepts_bound && self.deviations.is_some();
        let mut list = if is_accepted { Vec::new() } else { self.ended_badly() };
        if self.lacks_claims() {
            list.push("the model has no claims".to_owned());
        }

        for finding in &self.findings {
            if let (Verdict::Vacuous, Some(why)) = (&finding.verdict, self.why_vacuous(finding)) {
                list.push(format!("{}: vacuous ({why})", finding.claim.id()));
            } else if let Verdict::Bounded { limit, .. } = &finding.verdict
                && is_accepted
                && finding.claim.liveness().is_none()
            {
                if finding.triggers == 0 {
                    list.push(format!("{}: not reached within {limit}", finding.claim.id()));
                }
            } else if !finding.verdict.is_green() {
                list.push(format!("{}: {:?}", finding.claim.id(), finding.verdict));
            }
        }

        // Kinds of action that were declared but never taken, or the reverse.
        list.append(&mut uncovered(&self.coverage, self.declared, self.optional));
        for impurity in &self.impure {
            list.push(format!("{IMPURE}: {}", impurity.says));
        }

        if let Some(audit) = &self.audit {
            list.append(&mut audit.failures());
        }
        list.append(&mut self.sample.failures());
        list.extend_from_slice(&self.asymmetries);
        list.extend_from_slice(&self.remarks.failures);
        for (id, why) in &self.remarks.undecided {
            list.push(format!("{id}: undecided ({why})"));
        }
        list
    }

    /// Whether nothing was checked, for lack of claims. Code is still checked for panics, unless the search stops as soon
    /// as all claims are decided.
    pub(crate) fn lacks_claims(&self) -> bool {
        self.findings.is_empty() && (!self.runs_code || matches!(self.ended, Ended::Stopped))
    }

    /// Whether the search was complete, every claim was triggered and holds (or is reached), and every kind of action
    /// was taken.
    pub fn is_green(&self) -> bool {
        self.failures().is_empty()
    }

    /// Notes about the search, one line each: how many states cannot reach a terminal state.
    pub fn lines(&self) -> Vec<String> {
        let about_ends = |finding: &Finding<M>| matches!(finding.claim.shape(), Shape::AtEnd(_));
        if !self.findings.iter().any(about_ends) {
            return Vec::new();
        }

        vec![match self.endless {
            Some(0) => "every state can reach a terminal state".to_owned(),
            Some(count) => format!(
                "{count} of {} cannot reach a terminal state: `at_end` claims do not cover them",
                plural(self.unique_states, "state")
            ),
            None => "the states that cannot reach a terminal state were not counted".to_owned(),
        }]
    }

    /// The violated claims, in one phrase.
    pub(crate) fn violations(&self) -> Option<String> {
        let mut phrases = Vec::new();
        for Finding { claim, verdict, .. } in &self.findings {
            if let Verdict::Violated(run) = verdict {
                phrases.push(format!("{} is violated in {}", claim.id(), plural(run.len(), "step")));
            }
        }
        (!phrases.is_empty()).then(|| phrases.join(", "))
    }

    /// A one-line summary of the search. It begins with the violated claims, if there are any.
    pub fn summary(&self) -> String {
        match self.violations() {
            Some(violations) => format!("{violations} · {}", self.extent()),
            None => self.extent(),
        }
    }

    /// How far the search went, and its remarks.
    pub(crate) fn extent(&self) -> String {
        let how = match &self.ended {
            Ended::Complete if self.is_green() => "complete".to_owned(),
            Ended::Complete => "every state searched".to_owned(),
            Ended::Bounded { limit, .. } if self.deviations.is_some() => format!("every run within {limit}"),
            Ended::Bounded { limit, frontier } => {
                format!("cut at {limit} with {} open", plural(frontier, "state"))
            }
            Ended::Panicked { .. } => "ended by a panic".to_owned(),
            Ended::Stopped if self.violations().is_some() => "stopped there".to_owned(),
            Ended::Stopped => STOPPED.to_owned(),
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
            match self.findings.len() {
                0 => "no claims".to_owned(),
                _ => format!("claims {}", claims.collect::<Vec<_>>().join(", ")),
            },
        ];

        if self.outside > 0 {
            parts.push(format!("{} left the boundary", plural(self.outside, "step")));
        }
        parts.extend(self.remarks.reductions.iter().map(|reduction| format!("reduced: {reduction}")));
        parts.extend(self.remarks.lines.iter().cloned());
        parts.extend(self.lines());
        parts.join(" · ")
    }

    /// Marks verdicts as unsound if an assumption of the search failed, because the search may then have missed
    /// states. A verdict that comes with a replayed run is kept, because the run proves it.
    pub(super) fn mark_unsound(&mut self) {
        let impure = self.impure.iter().map(|impurity| format!("{IMPURE}: {}", impurity.says));
        let mut reasons = impure.chain(self.sample.failures()).chain(self.asymmetries.iter().cloned());
        let Some(why) = reasons.next() else { return };

        for finding in self.findings.iter_mut().filter(|finding| finding.verdict.run().is_none()) {
            finding.verdict = Verdict::Unsound { why: why.clone() };
        }
    }

    /// Whether the tests of the model's determinism and `Hash` have passed, and the model itself reports no failure.
    pub(super) fn has_sound_premises(&self) -> bool {
        self.impure.is_empty() && self.sample.failures().is_empty() && self.remarks.failures.is_empty()
    }

    /// The reason to give if the claim of `finding` is vacuous, unless that is the usual one.
    pub(crate) fn why_vacuous(&self, finding: &Finding<M>) -> Option<&'static str> {
        stated::why_vacuous(finding.claim.liveness()).filter(|_| self.ended.is_complete())
    }

    /// Whether a limit other than those on depth and deviations stopped the search.
    pub(crate) fn is_too_large(&self) -> bool {
        matches!(&self.ended, Ended::Bounded { limit, .. } if !limit.starts_with("depth"))
            && self.deviations.is_none()
    }

    /// The failure, if any, that lies in the way the search ended.
    fn ended_badly(&self) -> Vec<String> {
        match &self.ended {
            Ended::Complete | Ended::Stopped => Vec::new(),
            Ended::Bounded { limit, .. } if self.deviations.is_some() => {
                vec![format!("only the runs within {limit} were searched")]
            }
            Ended::Bounded { limit, frontier } => {
                vec![format!("cut at {limit}, {} open", plural(frontier, "state"))]
            }
            Ended::Panicked { message, run, .. } => {
                let culprit = culprit(self.runs_code);
                vec![format!("{culprit} panicked after {}: {message}", plural(run.len(), "step"))]
            }
            Ended::Empty => vec!["the model has no initial state".to_owned()],
        }
    }
}

fn unhit(coverage: &[(Kind, u64)], optional: &[Kind]) -> Vec<Kind> {
    coverage
        .iter()
        .filter(|(kind, count)| *count == 0 && !optional.contains(kind))
        .map(|(kind, _)| *kind)
        .collect()
}

/// One sentence for each kind of action that was declared but never taken, or taken but never declared.
fn uncovered(coverage: &[(Kind, u64)], declared: usize, optional: &[Kind]) -> Vec<String> {
    let (declared_kinds, undeclared_kinds) = coverage.split_at(declared);
    // A model that declares no kinds has opted out of this check.
    if declared_kinds.is_empty() {
        return Vec::new();
    }

    let mut failures = Vec::new();
    for kind in unhit(declared_kinds, optional) {
        failures.push(format!("no step of kind {kind} was ever taken"));
    }
    for (kind, _) in undeclared_kinds {
        failures.push(format!("steps of kind {kind} were taken, but the kind is not declared"));
    }
    failures
}
