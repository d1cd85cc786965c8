//! What a check has found, before it is compared with what was expected.

use super::result::Conclusion;
use super::table::{ClaimKind, Method};
use crate::verdict::Limit;
use quorate_spec::{Claim, Remarks};
use stateright::Model;

/// Everything that the rule gets from the runs of a check.
pub struct Evidence {
    /// How the runs were made.
    pub method: Method,
    /// How far they went.
    pub extent: Extent,
    /// What they show of each claim.
    pub claims: Vec<Tested>,
    /// Their bounds, gaps and advice.
    pub remarks: Remarks,
    /// The harness's own tests that have failed, each with the property under which it is listed.
    pub flaws: Vec<(&'static str, String)>,
    /// What they have cost.
    pub effort: Effort,
}

/// How far the runs went.
#[derive(Clone)]
pub enum Extent {
    /// There are no other runs.
    Complete,
    /// All the runs that were asked for were made.
    Sampled {
        /// Their number.
        runs: u64,
        /// Their steps in all.
        steps: u64,
        /// Their faults in all.
        faults: u64,
    },
    /// Something has stopped the check.
    Cut {
        /// What has stopped it.
        limit: Limit,
        /// The states that were still to be expanded.
        frontier: u64,
    },
}

/// What is known of one claim.
#[derive(Clone)]
pub struct Tested {
    /// Its id.
    pub id: String,
    /// Its sentence.
    pub text: String,
    /// Its kind.
    pub kind: ClaimKind,
    /// How often it was triggered or reached.
    pub triggers: u64,
    /// Its conclusion, unless that follows from the triggers and the extent.
    pub finding: Option<Conclusion>,
    /// The length of the run that violates or reaches it.
    pub steps: Option<usize>,
    /// What the result says if it has no trace.
    pub sentence: Option<String>,
    /// Whether the harness has added it, as it does `no-panic`. Its failure is reported whatever the user selects.
    pub is_builtin: bool,
}

/// The statistics that every result of a check repeats.
#[derive(Clone, Copy, Default)]
pub struct Effort {
    /// Distinct states examined.
    pub unique_states: u64,
    /// Steps examined.
    pub transitions: u64,
    /// The levels of a breadth-first search.
    pub depth: u32,
    /// Processor seconds.
    pub cpu_seconds: f64,
    /// Wall-clock seconds.
    pub wall_seconds: f64,
    /// The probability that a collision of fingerprints hid a state.
    pub collision_odds: f64,
}

impl Evidence {
    /// Evidence without remarks.
    pub fn new(method: Method, extent: Extent, claims: Vec<Tested>) -> Evidence {
        let remarks = Remarks::default();
        Evidence { method, extent, claims, remarks, flaws: Vec::new(), effort: Effort::default() }
    }

    /// The evidence of a check that has stopped at a run which violates `claim`.
    pub(crate) fn of_violation(method: Method, claim: Tested, steps: Option<usize>) -> Evidence {
        let triggers = claim.triggers.max(1);
        let violated = Tested { finding: Some(Conclusion::Violated), steps, triggers, ..claim };
        Evidence::new(method, Extent::cut(Limit::Stopped), vec![violated])
    }
}

impl Extent {
    /// A cut that has left no known state open.
    pub fn cut(limit: Limit) -> Extent {
        Extent::Cut { limit, frontier: 0 }
    }

    /// The conclusion of a claim that was triggered, and has held.
    pub(super) fn conclusion(&self) -> Conclusion {
        match self.clone() {
            Extent::Complete => Conclusion::Complete,
            Extent::Sampled { runs, steps, faults } => Conclusion::Sampled { seeds: runs, steps, faults },
            Extent::Cut { limit, frontier } => Conclusion::Bounded { limit, frontier },
        }
    }
}

impl Tested {
    /// A claim that nothing has triggered yet.
    pub fn new(id: &str, text: &str, kind: ClaimKind) -> Tested {
        let id = id.to_owned();
        let text = text.to_owned();
        Tested { id, text, kind, triggers: 0, finding: None, steps: None, sentence: None, is_builtin: false }
    }

    pub(crate) fn of<M: Model>(claim: &Claim<M>) -> Tested {
        Tested::new(claim.id(), claim.text(), ClaimKind::of(claim))
    }

    /// The property that a panic violates.
    pub(crate) fn no_panic(runs_code: bool) -> Tested {
        let text = format!("{} does not panic", crate::user_code::guard::culprit(runs_code));
        Tested { is_builtin: true, ..Tested::new(crate::trace::NO_PANIC, &text, ClaimKind::Invariant) }
    }
}

impl Effort {
    /// The effort of this many steps on one thread, since `start`.
    pub(crate) fn since(start: std::time::Instant, transitions: u64) -> Effort {
        let seconds = start.elapsed().as_secs_f64();
        Effort { transitions, cpu_seconds: seconds, wall_seconds: seconds, ..Effort::default() }
    }
}
