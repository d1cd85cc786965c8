//! The result of a search.
//!
//! * A claim is *triggered* where its premise holds. It is *vacuous* if nothing could have violated it.
//! * A *green* verdict passes. An *open* state was found, but not expanded.
//! * An *impurity* is evidence of nondeterminism, and an *asymmetry* is evidence of an unsound symmetry.

pub(super) mod convert;

use super::hash_audit::Audit;
use super::soundness::determinism::Impurity;
use crate::verdict::{Limit, Run, Verdict};
use quorate_spec::words::plural;
use quorate_spec::{Claim, Kind, Remarks};
use stateright::Model;
use std::fmt;

/// The message for a nondeterministic model.
pub(crate) const IMPURE: &str = "the model is not a function of its state";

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
        /// The limit.
        limit: Limit,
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
    pub(crate) declared: usize,
    /// The declared kinds that need not be taken.
    pub(crate) optional: &'static [Kind],
    /// Whether the steps executed production code.
    pub(crate) runs_code: bool,
    pub(super) deviations: Option<u8>,
    /// Whether the search has ended before it was worth building a large graph of dead messages.
    pub(crate) has_postponed_graph: bool,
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
        let untaken = self.coverage[..self.declared].iter().filter(|(_, count)| *count == 0);
        untaken.map(|(kind, _)| *kind).filter(|kind| !self.optional.contains(kind)).collect()
    }

    /// Kinds that were taken without being declared.
    pub fn undeclared(&self) -> Vec<Kind> {
        self.coverage[self.declared..].iter().map(|(kind, _)| *kind).collect()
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
        let how = match &self.ended {
            Ended::Complete => "every state searched".to_owned(),
            Ended::Bounded { limit: limit @ Limit::Deviations(_), .. } => format!("every run within {limit}"),
            Ended::Bounded { limit, frontier } => {
                format!("cut at {limit} with {} open", plural(frontier, "state"))
            }
            Ended::Panicked { .. } => "ended by a panic".to_owned(),
            Ended::Stopped => Limit::Stopped.to_string(),
            Ended::Empty => "no initial state".to_owned(),
        };

        let mut parts = Vec::from_iter(self.violations());
        parts.push(how);
        parts.push(plural(self.unique_states, "state"));
        parts.push(plural(self.transitions, "step"));
        parts.push(format!("depth {}", self.depth));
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

    /// Whether a limit other than those on depth and deviations stopped the search.
    pub(crate) fn is_too_large(&self) -> bool {
        matches!(&self.ended, Ended::Bounded { limit, .. } if !matches!(limit, Limit::Depth(_) | Limit::Deviations(_)))
    }
}
