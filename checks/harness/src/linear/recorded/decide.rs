//! Decides whether a recording is linearizable, and finds the response at which it stops being so.

use super::call::{Call, Specification};
use super::lock::{LockRules, tokens_increase};
use super::object::Object;
use super::process_order;
use super::queue::{QueueRules, schedule};
use super::recording::Recording;
use super::register::RegisterRules;
use super::value::Value;
use crate::linear::history::OperationId;
use crate::linear::merge;
use crate::linear::part::Part;
use crate::linear::refute::core_of;
use crate::linear::search::{Found, search_both};
use crate::sorting::SharedSort;
use std::collections::BTreeSet;

/// A core is reported only if it has at most this many responses.
const MAX_CORE: usize = 12;
/// The search for a core tests at most this many sets of responses.
const MAX_CORE_ATTEMPTS: usize = 200;
/// The search for a core may use the budget divided by this number.
const CORE_SHARE: u64 = 10;

/// The result of checking a recording.
pub(crate) struct Conclusion {
    pub(crate) verdict: Verdict,
    /// A linearization of the history. If none was found, a linearization of a prefix of the reported key's operations.
    pub(super) order: Vec<OperationId>,
    /// The order ignores the responses after this time.
    pub(super) until: u64,
    /// The search steps that led to the verdict, without those that explain it.
    pub(crate) steps: u64,
}

pub(crate) enum Verdict {
    Linearizable,
    NotLinearizable(Contradiction),
    /// The budget ran out for this many keys. The first of them got as far as the operation `stuck`.
    Unknown {
        keys: usize,
        stuck: OperationId,
    },
    /// No operation succeeded.
    Vacuous,
}

/// Why a history is not linearizable.
pub(crate) struct Contradiction {
    /// No order explains the responses up to and including that of this operation.
    pub(crate) last: OperationId,
    /// Whether the responses before that of `last` are known to be linearizable.
    pub(crate) is_earliest: bool,
    /// The object's state after [`Conclusion::order`].
    pub(crate) state: String,
    /// A few operations whose responses contradict each other, whatever the outcomes of all others. Empty if none
    /// were found.
    pub(crate) core: Vec<OperationId>,
}

/// Decides `recording`. Each search takes at most `budget` steps.
pub(crate) fn decide(recording: &Recording, budget: u64) -> Conclusion {
    // Treating all equal times as concurrent allows too many orders, so a refutation is final.
    let loose = decide_by_key(recording, budget);
    let (Verdict::Linearizable, Some(in_file_order)) = (&loose.verdict, &recording.in_file_order) else {
        return loose;
    };
    if process_order::is_respected(recording, &loose.order) {
        return loose;
    }

    // The order of the file allows too few, so a linearization is final.
    let strict = decide_by_key(in_file_order, budget);
    let steps = loose.steps + strict.steps;
    if matches!(strict.verdict, Verdict::Linearizable) {
        return Conclusion { steps, ..strict };
    }

    let exact = decide_in_process_order(recording, budget);
    Conclusion { steps: steps + exact.steps, ..exact }
}

/// Checks all keys together, and keeps the order of each process.
fn decide_in_process_order(recording: &Recording, budget: u64) -> Conclusion {
    let ids: Vec<_> = recording.history.operations().map(|(id, _)| id).collect();
    let all = Operations { recording, ids: &ids, keeps_process_order: true };
    let mut left = budget;
    let found = all.solve(Part::new(&recording.history, &ids), &mut left);
    let steps = budget - left;

    let (verdict, order) = match found {
        Found::Order(order) => (Verdict::Linearizable, order),
        Found::Nothing { longest } => return Conclusion { steps, ..all.explain(longest, budget) },
        Found::Cut { longest } => {
            (Verdict::Unknown { keys: 1, stuck: all.first_unexplained(&longest) }, longest)
        }
    };
    Conclusion { verdict, order, until: u64::MAX, steps }
}

/// Checks each key with at most `budget` steps. Explaining a refutation takes about as many again.
fn decide_by_key(recording: &Recording, budget: u64) -> Conclusion {
    let (mut orders, mut cut, mut steps) = (Vec::new(), Vec::new(), 0);
    for ids in recording.keys.values() {
        let key = Operations { recording, ids, keeps_process_order: false };
        let mut left = budget;
        let found = key.solve(Part::new(&recording.history, ids), &mut left);
        steps += budget - left;
        match found {
            Found::Order(order) => {
                key.replay(&order, u64::MAX);
                orders.push(order);
            }
            Found::Nothing { longest } => {
                return Conclusion { steps, ..key.explain(longest, budget) };
            }
            Found::Cut { longest } => cut.push((key.first_unexplained(&longest), longest)),
        }
    }
    let keys = cut.len();
    let (verdict, order) = match cut.into_iter().next() {
        Some((stuck, order)) => (Verdict::Unknown { keys, stuck }, order),
        None if recording.outcomes()[0] == 0 => (Verdict::Vacuous, Vec::new()),
        None => (Verdict::Linearizable, merge(&recording.history, orders)),
    };
    Conclusion { verdict, order, until: u64::MAX, steps }
}

/// Operations that are checked together.
struct Operations<'r> {
    recording: &'r Recording,
    ids: &'r [OperationId],
    /// Whether the order of each process is enforced apart from time. If not, the operations must have one key.
    keeps_process_order: bool,
}

impl Operations<'_> {
    /// Searches for an order of `part`, and subtracts the steps from `left`.
    fn solve(&self, part: Part<'_, Call, Value>, left: &mut u64) -> Found {
        if self.keeps_process_order {
            return process_order::solve(self.recording, part, left);
        }

        let part = &part;
        match self.recording.spec {
            Specification::Lock if !tokens_increase(part) => Found::Nothing { longest: Vec::new() },
            Specification::Lock => search_both(&LockRules::new(part), part, left),
            Specification::Queue => {
                schedule(part, left).unwrap_or_else(|| search_both(&QueueRules::new(part), part, left))
            }
            _ => match RegisterRules::new(part, &self.recording.initial) {
                rules if rules.observes_unwritten_value() => Found::Nothing { longest: Vec::new() },
                rules => search_both(&rules, part, left),
            },
        }
    }

    /// The operations that succeeded or failed, in the order of their responses.
    fn responses(&self) -> Vec<OperationId> {
        let history = &self.recording.history;
        let mut responses: Vec<_> =
            self.ids.iter().copied().filter(|id| history[*id].settled().is_some()).collect();
        responses.shared_sort_by_key(|id| history[*id].settled());
        responses
    }

    /// How many of the first `responses` an incomplete `order` explains.
    fn explained(&self, responses: &[OperationId], order: &[OperationId]) -> usize {
        let placed: BTreeSet<&OperationId> = order.iter().collect();
        let is_explained =
            |id: &&OperationId| placed.contains(id) || self.recording.history[**id].response().is_none();
        responses.iter().take_while(is_explained).count()
    }

    /// The first response that an incomplete `order` does not explain.
    fn first_unexplained(&self, order: &[OperationId]) -> OperationId {
        let responses = self.responses();
        responses[self.explained(&responses, order)]
    }

    /// The history up to the last of the `believed` responses, in which all other outcomes are unknown.
    fn believing(&self, believed: &[OperationId]) -> Part<'_, Call, Value> {
        let history = &self.recording.history;
        let until = believed.iter().filter_map(|id| history[*id].settled()).max().unwrap_or(0);
        let mut believed = believed.to_vec();
        believed.shared_sort();
        Part::weakened(history, self.ids, until, |id| believed.binary_search(&id).is_ok())
    }

    /// Finds the earliest response that cannot be explained, and an order for the responses before it.
    fn explain(&self, mut order: Vec<OperationId>, budget: u64) -> Conclusion {
        let responses = self.responses();
        // The first `good` responses have an order, and the first `bad` have none. The boundary is usually near
        // `good`, so the stride starts small.
        let (mut good, mut bad) = (self.explained(&responses, &order), responses.len());
        let (mut stride, mut left) = (1, budget);
        let mut until = u64::MAX;
        while bad - good > 1 {
            let count = good + stride.min((bad - good) / 2);
            match self.solve(self.believing(&responses[..count]), &mut left) {
                Found::Order(found) => {
                    (good, order, stride) = (count, found, stride * 2);
                    until = self.recording.history[responses[count - 1]].settled().unwrap_or(0);
                }
                Found::Nothing { .. } => bad = count,
                Found::Cut { .. } => break,
            }
        }

        let key = |id: &OperationId| &self.recording.sources[id.index()].key;
        order.retain(|id| key(id) == key(&responses[bad - 1]));
        let state = self.replay(&order, until).describe(|client| self.recording.process_name(client));
        let core = self.core(&responses[..bad], budget / CORE_SHARE);
        let contradiction =
            Contradiction { last: responses[bad - 1], is_earliest: bad - good == 1, state, core };
        Conclusion { verdict: Verdict::NotLinearizable(contradiction), order, until, steps: 0 }
    }

    /// A small subset of the contradictory `responses` that is contradictory too, or nothing.
    fn core(&self, responses: &[OperationId], mut left: u64) -> Vec<OperationId> {
        let (mut attempts, mut smallest) = (0, responses.to_vec());
        core_of(responses, |believed| {
            attempts += 1;
            if attempts > MAX_CORE_ATTEMPTS || left == 0 {
                // This answer ends the reduction soonest. Only `smallest` is used.
                return true;
            }
            let is_contradictory =
                matches!(self.solve(self.believing(believed), &mut left), Found::Nothing { .. });
            if is_contradictory {
                smallest = believed.to_vec();
            }
            is_contradictory
        });
        if smallest.len() > MAX_CORE { Vec::new() } else { smallest }
    }

    /// Performs `order` on the plain specification, which confirms that the reductions found a real linearization.
    /// Responses after the time `until` are not checked.
    fn replay(&self, order: &[OperationId], until: u64) -> Object {
        let mut object = Object::new(self.recording.spec, &self.recording.initial);
        let mut now = 0;
        for id in order {
            let operation = &self.recording.history[*id];
            let response = operation.response().filter(|(at, _)| *at <= until);
            now = now.max(operation.invoked);
            let is_possible = response.is_none_or(|(at, _)| now < at)
                && object.apply(&operation.asked, response.map(|(_, response)| response));
            assert!(is_possible, "the order that was found is invalid at {}", self.recording.describe(*id));
        }
        object
    }
}
