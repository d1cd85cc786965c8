//! Decides whether a recording is linearizable, and finds the response at which it stops being so.

use super::call::{Call, Specification};
use super::lock::{LockRules, tokens_increase};
use super::object::Object;
use super::process_order;
use super::queue::{QueueRules, schedule};
use super::recording::Recording;
use super::register::RegisterRules;
use super::value::Value;
use super::verdict::{Conclusion, Contradiction, Verdict};
use crate::linear::history::OperationId;
use crate::linear::merge;
use crate::linear::part::Part;
use crate::linear::refute::core_of;
use crate::linear::search::{Found, search_both};
use crate::trace::sorting::SharedSort;
use std::collections::BTreeSet;

/// A core is reported only if it has at most this many responses.
const MAX_CORE: usize = 12;
/// The search for a core tests at most this many sets of responses.
const MAX_CORE_ATTEMPTS: usize = 200;
/// The search for a core may use the budget divided by this number.
const CORE_SHARE: u64 = 10;

/// The limits of one search.
#[derive(Clone, Copy)]
pub(crate) struct Budget {
    pub(crate) steps: u64,
    pub(crate) bytes: u64,
}

/// Decides `recording`. Each search stays within `budget`.
pub(crate) fn decide(recording: &Recording, budget: Budget) -> Conclusion {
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
fn decide_in_process_order(recording: &Recording, budget: Budget) -> Conclusion {
    let ids: Vec<_> = recording.history.operations().map(|(id, _)| id).collect();
    Operations { recording, ids: &ids, budget, keeps_process_order: true }.decide()
}

/// Checks each key within `budget`. Explaining a refutation takes about as many steps again.
fn decide_by_key(recording: &Recording, budget: Budget) -> Conclusion {
    let mut orders = Vec::new();
    let mut findings = Vec::new();
    let mut steps = 0;
    for ids in recording.keys.values() {
        let key = Operations { recording, ids, budget, keeps_process_order: false };
        let conclusion = key.decide();
        steps += conclusion.steps;

        if matches!(conclusion.verdict, Verdict::Linearizable) {
            key.replay(&conclusion.order, u64::MAX);
            orders.push(conclusion.order);
        } else {
            findings.push(conclusion);
        }
    }

    findings.shared_sort_by_key(|finding| !finding.verdict.is_refutation());
    let first = if !findings.is_empty() {
        findings.remove(0)
    } else if recording.outcomes()[0] == 0 {
        Conclusion::new(Verdict::Vacuous, Vec::new())
    } else {
        Conclusion::new(Verdict::Linearizable, merge(&recording.history, orders))
    };
    Conclusion { steps, others: findings, ..first }
}

/// Where a list of responses stops being linearizable.
struct Boundary {
    /// This many of the first responses have no order.
    count: usize,
    /// Whether one response fewer is known to have an order.
    is_exact: bool,
    /// An order of earlier responses, which ignores those after the time `until`.
    order: Vec<OperationId>,
    until: u64,
}

/// Operations that are checked together.
struct Operations<'r> {
    recording: &'r Recording,
    ids: &'r [OperationId],
    budget: Budget,
    /// Whether the order of each process is enforced apart from time. If not, the operations must have one key.
    keeps_process_order: bool,
}

impl Operations<'_> {
    fn decide(&self) -> Conclusion {
        let mut left = self.budget.steps;
        let conclusion = match self.solve(Part::new(&self.recording.history, self.ids), &mut left) {
            Found::Order(order) => Conclusion::new(Verdict::Linearizable, order),
            Found::Nothing { longest } => self.explain(longest),
            Found::Cut { longest } => {
                let stuck = self.first_unexplained(&longest);
                Conclusion::new(Verdict::Unknown { is_out_of_memory: left > 0, stuck }, longest)
            }
        };
        Conclusion { steps: self.budget.steps - left, ..conclusion }
    }

    /// Searches for an order of `part`, and subtracts the steps from `left`.
    fn solve(&self, part: Part<'_, Call, Value>, left: &mut u64) -> Found {
        let bytes = self.budget.bytes;
        if self.keeps_process_order {
            return process_order::solve(self.recording, part, left, bytes);
        }

        let part = &part;
        match self.recording.spec {
            Specification::Lock if !tokens_increase(part) => Found::Nothing { longest: Vec::new() },
            Specification::Lock => search_both(&LockRules::new(part), part, left, bytes),
            Specification::Queue => {
                schedule(part, left).unwrap_or_else(|| search_both(&QueueRules::new(part), part, left, bytes))
            }
            _ => match RegisterRules::new(part, &self.recording.initial) {
                rules if rules.observes_unwritten_value() => Found::Nothing { longest: Vec::new() },
                rules => search_both(&rules, part, left, bytes),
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
    fn boundary(&self, responses: &[OperationId], mut order: Vec<OperationId>) -> Boundary {
        // The first `good` responses have an order, and the first `bad` have none. The boundary is usually near
        // `good`, so the stride starts small.
        let (mut good, mut bad) = (self.explained(responses, &order), responses.len());
        let mut stride = 1;
        let mut left = self.budget.steps;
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
        Boundary { count: bad, is_exact: bad - good == 1, order, until }
    }

    /// Explains a refutation. `longest` is the longest partial linearization that the search found.
    fn explain(&self, longest: Vec<OperationId>) -> Conclusion {
        let responses = self.responses();
        let Boundary { count, is_exact, mut order, until } = self.boundary(&responses, longest);
        let last = responses[count - 1];

        order.retain(|id| self.recording.key(*id) == self.recording.key(last));
        let state = self.replay(&order, until).describe(|client| self.recording.process_name(client));
        let core = self.core(&responses[..count], self.budget.steps / CORE_SHARE);

        let has_failed = self.recording.history[last].response().is_none();
        let observer = if is_exact && has_failed { self.observer(last) } else { None };

        let contradiction = Contradiction { last, is_earliest: is_exact, observer, state, core };
        Conclusion { until, ..Conclusion::new(Verdict::NotLinearizable(contradiction), order) }
    }

    /// The first success that has no explanation once `failed`, and the operations that failed before it, are removed.
    fn observer(&self, failed: OperationId) -> Option<OperationId> {
        let history = &self.recording.history;
        let end = history[failed].settled()?;
        let is_settled = |id: &OperationId| history[*id].settled().is_some_and(|at| at <= end);

        let mut ids = self.ids.to_vec();
        ids.retain(|id| !is_settled(id) || history[*id].response().is_some());
        let rest = Operations { ids: &ids, ..*self };
        let mut successes = rest.responses();
        successes.retain(is_settled);

        let boundary = rest.boundary(&successes, Vec::new());
        boundary.is_exact.then(|| successes[boundary.count - 1])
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
