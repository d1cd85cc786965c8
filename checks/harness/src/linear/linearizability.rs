//! The result of checking a history, as a type and as text.

use super::history::{History, OperationId};
use crate::trace::sorting::SharedSort;
use crate::trace::{from_debug, show};
use quorate_spec::words::plural;
use std::fmt::{Debug, Write};

/// Whether a history is linearizable.
#[derive(Clone, PartialEq, Eq, Debug)]
#[must_use]
pub enum Linearizability<Key> {
    /// The history is linearizable: executing the operations in `order` gives every observed response.
    Linearizable {
        /// The operations in the order in which they took effect. An operation of unknown outcome is listed
        /// only if it is needed to explain the responses.
        order: Vec<OperationId>,
    },
    /// It is not linearizable.
    NotLinearizable(Box<Refutation<Key>>),
    /// Undecided: the search ran out of budget.
    Unknown {
        /// The number of search states (configurations) examined.
        budget: u64,
        /// If the history is partitioned by key: the key for which the budget ran out.
        key: Option<Key>,
    },
    /// No operation was answered, so there was nothing to check.
    Vacuous,
}

/// The reason why a history is not linearizable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refutation<Key> {
    /// If the history is partitioned by key: the key whose operations cannot be linearized. The other fields
    /// then refer only to that key's operations.
    pub key: Option<Key>,
    /// The operation with the earliest response that contradicts the responses before it. No contradiction was
    /// found in the history before that response.
    pub first: OperationId,
    /// A set of operations whose responses contradict each other, regardless of the outcomes of all other
    /// operations. A definite failure counts as a response.
    pub core: Vec<OperationId>,
    /// The longest partial linearization: it respects real-time order and the specification.
    pub longest: Vec<OperationId>,
    /// The answered operations that do not fit into `longest`.
    pub unplaced: Vec<OperationId>,
    /// Whether `core` is known to be minimal, so that each of its responses is needed for the contradiction.
    /// False if the budget ran out during minimization.
    pub minimal: bool,
}

impl<Key: Debug> Linearizability<Key> {
    /// One word, as in reports: `linearizable`, `not linearizable`, `unknown`, `vacuous`.
    pub fn word(&self) -> &'static str {
        match self {
            Linearizability::Linearizable { .. } => "linearizable",
            Linearizability::NotLinearizable(_) => "not linearizable",
            Linearizability::Unknown { .. } => "unknown",
            Linearizability::Vacuous => "vacuous",
        }
    }

    /// Whether the history is linearizable.
    pub fn is_green(&self) -> bool {
        matches!(self, Linearizability::Linearizable { .. })
    }

    /// Converts the result for use in a claim. It is `Ok` if the history is linearizable or has no response
    /// yet. Otherwise it is an error with the reason in one sentence.
    ///
    /// # Errors
    /// If no order explains the responses, or none was found within the budget.
    ///
    /// # Panics
    /// If the result belongs to another history, with more operations.
    pub fn explained<O: Debug, R: Debug>(&self, history: &History<O, R>) -> Result<(), String> {
        match self {
            Linearizability::Linearizable { .. } | Linearizability::Vacuous => Ok(()),
            Linearizability::NotLinearizable(refutation) => Err(refutation.in_one_sentence(history)),
            Linearizability::Unknown { .. } => Err(self.sentence(history)),
        }
    }

    /// The result as a readable text; several lines if the history is not linearizable.
    ///
    /// # Panics
    /// If the result belongs to another history, with more operations.
    pub fn sentence<O: Debug, R: Debug>(&self, history: &History<O, R>) -> String {
        match self {
            Linearizability::Linearizable { order } => {
                format!("linearizable: {} of {} took effect", order.len(), plural(history.len(), "operation"))
            }
            Linearizability::NotLinearizable(refutation) => refutation.explain(history),
            Linearizability::Unknown { budget, key } => {
                format!("unknown{}: cut after {}", of(key.as_ref()), plural(budget, "configuration"))
            }
            Linearizability::Vacuous => "vacuous: no operation was answered".to_owned(),
        }
    }
}

impl<Key: Debug> Refutation<Key> {
    /// The contradiction in one sentence:
    /// `Read returned 0, although Add(5) completed (with 5) before it was invoked`.
    ///
    /// # Panics
    /// If the refutation belongs to another history, with more operations.
    pub fn in_one_sentence<O: Debug, R: Debug>(&self, history: &History<O, R>) -> String {
        let mut core = self.core.clone();
        core.shared_sort_by_key(|id| history[*id].settled());
        let describe = |id: &OperationId, words: fn(&str, &str) -> String| {
            let operation = &history[*id];
            let asked = show(&from_debug(&operation.asked));
            match operation.response() {
                Some((_, response)) => words(&asked, &show(&from_debug(response))),
                None => format!("{asked} failed"),
            }
        };
        let returned =
            |id: &OperationId| describe(id, |asked, response| format!("{asked} returned {response}"));
        let ended =
            |id: &OperationId| describe(id, |asked, response| format!("{asked} completed (with {response})"));
        let join = |parts: Vec<String>| parts.join(" and ");
        let all = |ids: &[OperationId]| join(ids.iter().map(returned).collect());
        match core.as_slice() {
            [before @ .., last] if !before.is_empty() => {
                let is_over = |id: &OperationId| history[*id].settled() < Some(history[*last].invoked);
                match before.iter().all(is_over) {
                    true => {
                        let before = join(before.iter().map(ended).collect());
                        format!("{}, although {before} before it was invoked", returned(last))
                    }
                    false => format!("no order explains that {}", all(&core)),
                }
            }
            _ => format!("no order explains that {}", all(&core)),
        }
    }

    fn explain<O: Debug, R: Debug>(&self, history: &History<O, R>) -> String {
        let of = of(self.key.as_ref());
        let mut text = match self.core.as_slice() {
            [_] => format!("not linearizable{of}: no order explains this response:\n"),
            core => format!("not linearizable{of}: no order explains these {} responses:\n", core.len()),
        };
        for id in &self.core {
            let operation = &history[*id];
            let (client, asked, from) = (operation.client, &operation.asked, operation.invoked);
            let answer = match operation.response() {
                Some((_, response)) => format!("-> {response:?}"),
                None => "-> failed, without effect".to_owned(),
            };
            let at = operation.settled().unwrap_or(from);
            writeln!(text, "  client {client}: {asked:?} {answer}, from {from} to {at}")
                .expect("writing to a string cannot fail");
        }
        let others = history.len() - self.core.len();
        if others > 0 {
            write!(text, "regardless of the {}", plural(others, "other operation"))
                .expect("writing to a string cannot fail");
        }
        text.trim_end().to_owned()
    }
}

fn of<Key: Debug>(key: Option<&Key>) -> String {
    key.map_or_else(String::new, |key| format!(", key {key:?}"))
}
