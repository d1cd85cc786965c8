//! The result of checking a recording, as a type and as text.

use super::recording::Recording;
use crate::judge::{self, ClaimKind, Evidence, Extent, Identity, Method, Terms, Tested};
use crate::linear::history::OperationId;
use crate::trace::sorting::SharedSort;
use crate::verdict::Limit;
use quorate_spec::Gap;

pub(super) const PROPERTY: &str = "linearizable";

/// The result of checking a recording.
pub(crate) struct Conclusion {
    pub(crate) verdict: Verdict,
    /// A linearization of the history. If none was found, a linearization of a prefix of the reported key's operations.
    pub(super) order: Vec<OperationId>,
    /// The order ignores the responses after this time.
    pub(super) until: u64,
    /// The search steps that led to the verdict, without those that explain it.
    pub(crate) steps: u64,
    /// The conclusions for the other keys that are refuted, then for those that are undecided.
    pub(crate) others: Vec<Conclusion>,
}

pub(crate) enum Verdict {
    Linearizable,
    NotLinearizable(Contradiction),
    /// The steps or the memory ran out. The search got as far as the operation `stuck`.
    Unknown {
        is_out_of_memory: bool,
        stuck: OperationId,
    },
    /// No operation succeeded.
    Vacuous,
    /// The operations have an order, but a part of the file may have been overlooked.
    Doubtful(Gap),
}

/// Why a history is not linearizable.
pub(crate) struct Contradiction {
    /// No order explains the responses up to and including that of this operation.
    pub(crate) last: OperationId,
    /// Whether the responses before that of `last` are known to be linearizable.
    pub(crate) is_earliest: bool,
    /// If `last` failed: the earlier success that cannot be explained without its effect.
    pub(crate) observer: Option<OperationId>,
    /// The object's state after [`Conclusion::order`].
    pub(crate) state: String,
    /// A few operations whose responses contradict each other, whatever the outcomes of all others. Empty if none
    /// were found.
    pub(crate) core: Vec<OperationId>,
}

impl Conclusion {
    pub(super) fn new(verdict: Verdict, order: Vec<OperationId>) -> Conclusion {
        Conclusion { verdict, order, until: u64::MAX, steps: 0, others: Vec::new() }
    }

    /// Applies the rule of every check, and returns the exit code. A gap of the recording takes a pass back.
    pub(crate) fn judge(&mut self, recording: &Recording, extra_fields: &[String]) -> u8 {
        let mut claim = Tested { triggers: 1, ..Tested::new(PROPERTY, "", ClaimKind::Invariant) };
        let mut extent = Extent::Complete;
        match self.verdict {
            Verdict::NotLinearizable(_) => claim.finding = Some(judge::Conclusion::Violated),
            Verdict::Unknown { .. } => extent = Extent::cut(Limit::StepBudget),
            Verdict::Vacuous => claim.triggers = 0,
            Verdict::Linearizable | Verdict::Doubtful(_) => {}
        }
        let mut evidence = Evidence::new(Method::Log, extent, vec![claim]);
        recording.doubts.iter().for_each(|gap| evidence.remarks.gap(gap.clone()));

        let mut terms = Terms::new(Identity::default());
        terms.list_under(PROPERTY);
        terms.waivers.add_extra_fields(extra_fields);
        let outcome = judge::decide(&terms, evidence);
        if let (Verdict::Linearizable, Some(gap)) = (&self.verdict, outcome.gaps().next()) {
            self.verdict = Verdict::Doubtful(gap.clone());
        }
        outcome.exit_code()
    }

    /// This conclusion, then those of the other keys that are refuted or undecided.
    pub(crate) fn findings(&self) -> impl Iterator<Item = &Conclusion> {
        std::iter::once(self).chain(&self.others)
    }
}

impl Verdict {
    pub(crate) fn is_refutation(&self) -> bool {
        matches!(self, Verdict::NotLinearizable(_))
    }

    /// The operation at which the history was refuted, or the search gave up.
    pub(crate) fn operation(&self) -> Option<OperationId> {
        match self {
            Verdict::NotLinearizable(contradiction) => Some(contradiction.last),
            Verdict::Unknown { stuck, .. } => Some(*stuck),
            Verdict::Linearizable | Verdict::Vacuous | Verdict::Doubtful(_) => None,
        }
    }

    /// All operations that the explanation names, in the order of invocation.
    pub(super) fn named(&self) -> Vec<OperationId> {
        let mut named = Vec::from_iter(self.operation());
        if let Verdict::NotLinearizable(contradiction) = self {
            named.extend(&contradiction.core);
            named.extend(contradiction.observer);
        }
        named.shared_sort();
        named.dedup();
        named
    }

    /// The verdict in one sentence.
    pub(crate) fn summary(&self, recording: &Recording) -> String {
        let at = self.operation().map(|id| recording.describe(id)).unwrap_or_default();
        match self {
            Verdict::Linearizable => {
                "Linearizable: one order of the operations explains every response.".to_owned()
            }
            Verdict::NotLinearizable(Contradiction { observer: Some(observer), .. }) => {
                format!("Not linearizable: {at}, but {} needs its effect.", recording.describe(*observer))
            }
            Verdict::NotLinearizable(Contradiction { is_earliest: true, .. }) => {
                format!("Not linearizable: no order explains {at}.")
            }
            Verdict::NotLinearizable(_) => {
                format!("Not linearizable: no order explains all responses up to {at}.")
            }
            Verdict::Unknown { is_out_of_memory: true, .. } => {
                format!("Unknown: the memory budget ran out at {at}.")
            }
            Verdict::Unknown { .. } => format!("Unknown: the budget ran out at {at}."),
            Verdict::Vacuous => "Vacuous: no operation succeeded, so there is nothing to check.".to_owned(),
            Verdict::Doubtful(gap) => format!("Unknown: {gap}; {}.", gap.remedy(false)),
        }
    }
}
