//! Minimizes a refutation to the responses that contradict each other.

use super::Sequential;
use super::history::{History, OperationId};
use super::linearizability::Refutation;
use super::part::Part;
use super::rules::Plain;
use super::search::{Found, Unknowns, search, search_fast};
use crate::trace::minimise;
use crate::trace::sorting::SharedSort;
use quorate_flat::Set;

/// The maximum number of configurations that one call of `search_fast` may examine.
const MAX_ATTEMPT: u64 = 2_000;
/// One call of the exact search may use at most the total budget divided by this number.
const SHARE: u64 = 16;

/// The budget for one call of `search_fast`. That search may repeat an operation indefinitely, and a state such
/// as a queue grows with each step. A short history therefore gets a small budget; the exact search handles it
/// quickly anyway.
fn attempt<O, R>(part: &Part<'_, O, R>) -> u64 {
    let operations = (part.answered.len() + part.maybe.len()) as u64;
    MAX_ATTEMPT.min(operations.saturating_pow(2).saturating_mul(2))
}

/// Explains why the operations `ids` have no linearization, examining at most `budget` configurations.
pub(super) fn refute<S: Sequential>(
    object: &S,
    history: &History<S::Operation, S::Response>,
    ids: &[OperationId],
    longest: Vec<OperationId>,
    budget: u64,
) -> Refutation<S::Key> {
    // A definite failure counts as a response, because the contradiction may depend on it.
    let returned = |id: OperationId| history[id].settled();
    let mut responses: Vec<OperationId> = ids.iter().copied().filter(|id| returned(*id).is_some()).collect();
    responses.shared_sort_by_key(|id| returned(*id));
    let mut left = budget;
    let mut undecided: Set<Vec<OperationId>> = Set::new();
    let mut contradict = |believed: &[OperationId]| {
        let until = believed.iter().filter_map(|id| returned(*id)).max().unwrap_or(0);
        let set: Set<OperationId> = believed.iter().copied().collect();
        let part = Part::weakened(history, ids, until, |id| set.contains(&id));
        let rules = Plain { object, part: &part };
        // Try the fast search first. It can only refute, so fall back to the exact search if it does not.
        let (found, examined) = search_fast(&rules, &part, left.min(attempt(&part)));
        left -= examined;
        if matches!(found, Found::Nothing { .. }) {
            return true;
        }
        let (found, examined) = search(&rules, &part, Unknowns::Once, left.min(budget / SHARE));
        left -= examined;
        if matches!(found, Found::Cut { .. }) {
            undecided.insert(believed.to_vec());
        }
        matches!(found, Found::Nothing { .. })
    };
    // Bisection: no contradiction was found among the first `few` responses; there is one among the first `many`.
    let (mut few, mut many) = (0, responses.len());
    while many - few > 1 {
        let middle = few + (many - few) / 2;
        if contradict(&responses[..middle]) { many = middle } else { few = middle }
    }
    let core = core_of(&responses[..many], &mut contradict);
    // No further response could be removed from the core. It is minimal unless an attempt to remove one ran out of
    // budget.
    let rest = |needless| core.iter().copied().filter(|id| *id != needless).collect::<Vec<_>>();
    let minimal = core.iter().all(|id| !undecided.contains(&rest(*id)));
    let placed: Set<OperationId> = longest.iter().copied().collect();
    let answered = responses.iter().copied().filter(|id| history[*id].response().is_some());
    let unplaced = answered.filter(|id| !placed.contains(id)).collect();
    let first = responses[many - 1];
    Refutation { key: None, first, core, longest, unplaced, minimal }
}

/// Reduces `responses`, which contradict each other because of the last one, to those that the contradiction needs.
pub(super) fn core_of(
    responses: &[OperationId],
    mut contradict: impl FnMut(&[OperationId]) -> bool,
) -> Vec<OperationId> {
    // The responses that the last one contradicts often come shortly before it, so try growing windows of recent
    // responses.
    let all = responses.len();
    let recent = |count: &usize| &responses[all - count..];
    let mut counts = std::iter::successors(Some(1), |count| Some(count * 2)).take_while(|count| *count < all);
    let few = counts.find(|count| contradict(recent(count))).unwrap_or(all);
    minimise(recent(&few), contradict)
}
