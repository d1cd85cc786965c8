//! What a check has found, before it is compared with what was expected.

use super::result::Conclusion;
use super::table::{ClaimKind, Method};
use crate::verdict::Limit;
use quorate_spec::{Claim, Remarks};
use stateright::Model;

/// Everything that the rule gets from the runs of a check.
pub(crate) struct Evidence {
    pub(crate) method: Method,
    pub(crate) extent: Extent,
    pub(crate) claims: Vec<Tested>,
    pub(crate) remarks: Remarks,
    /// The harness's own tests that have failed, each with the property under which it is listed.
    pub(crate) flaws: Vec<(&'static str, String)>,
    pub(crate) effort: Effort,
}

/// How far the runs went.
#[derive(Clone)]
pub(crate) enum Extent {
    /// There are no other runs.
    Complete,
    /// All the runs that were asked for were made.
    Sampled { runs: u64, steps: u64, faults: u64 },
    /// Something has stopped the check, with this many states still to be expanded.
    Cut { limit: Limit, frontier: u64 },
}

/// What is known of one claim.
#[derive(Clone)]
pub(crate) struct Tested {
    pub(crate) id: String,
    pub(crate) text: String,
    pub(crate) kind: ClaimKind,
    /// How often it was triggered or reached.
    pub(crate) triggers: u64,
    /// Its conclusion, unless that follows from the triggers and the extent.
    pub(crate) finding: Option<Conclusion>,
    /// The length of the run that violates or reaches it.
    pub(crate) steps: Option<usize>,
    /// What the result says if it has no trace.
    pub(crate) sentence: Option<String>,
    /// Whether the harness has added it, as it does `no-panic`. Its failure is reported whatever the user selects.
    pub(crate) is_builtin: bool,
}

/// The statistics that every result of a check repeats.
#[derive(Clone, Copy, Default)]
pub(crate) struct Effort {
    pub(crate) unique_states: u64,
    pub(crate) transitions: u64,
    pub(crate) depth: u32,
    pub(crate) cpu_seconds: f64,
    pub(crate) wall_seconds: f64,
    pub(crate) collision_odds: f64,
}

impl Evidence {
    pub(crate) fn new(method: Method, extent: Extent, claims: Vec<Tested>) -> Evidence {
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
    pub(crate) fn cut(limit: Limit) -> Extent {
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
    pub(crate) fn new(id: &str, text: &str, kind: ClaimKind) -> Tested {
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
