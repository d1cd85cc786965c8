//! Checks whether a history of client operations is linearizable.
//!
//! A history is linearizable (Herlihy and Wing, *Linearizability: a correctness condition for concurrent objects*,
//! TOPLAS 1990) if every operation can be given a linearization point between its invocation and its
//! response, such that the [`Sequential`] specification gives every observed response in that order. An
//! operation without a known response (it is pending, its client gave up, a reply was lost) may have taken
//! effect at any time after its invocation, or never. An operation that definitely failed
//! ([`History::failed`]) took no effect: it is not in the order, and a response that shows its effect is a
//! contradiction. If such an operation were recorded as unknown, the contradiction would be missed.
//!
//! The search is Wing and Gong's (*Testing and verifying concurrent objects*, JPDC 1993) with Lowe's cache of
//! configurations (*Testing for linearizability*, CCPE 2017): a configuration, which is a set of operations together
//! with the state that they led to, is examined only once. If the specification defines keys, the operations of each
//! key are checked separately; that is sound and complete for objects that are independent of each other (Horn and
//! Kroening, *Faster linearizability checking via P-compositionality*, FORTE 2015). Configurations are compared whole,
//! not by hash.
//!
//! Operations of unknown outcome make the search long. Two rules shorten it. A configuration is dropped if another one
//! has the same answered operations and the same state, but fewer of the unknown operations: the missing ones can still
//! take effect at any later moment, or never, so the other configuration allows at least as much. Of equal unknown
//! operations the earliest is taken first, because it can take effect wherever the later ones can. The search first
//! examines the configuration with the most answered operations.
//!
//! The command `linearize` checks a history in a file against a built-in specification; see `docs/check/histories.md`.
//!
//! ```
//! use quorate::linear::{check, Linearizability, History, Sequential};
//! struct Register;
//! impl Sequential for Register {
//!     type State = u8;
//!     type Operation = Option<u8>; // a write of a value, or a read
//!     type Response = u8;
//!     type Key = ();
//!     fn init(&self) -> u8 { 0 }
//!     fn step(&self, state: &u8, operation: &Option<u8>, response: Option<&u8>) -> impl IntoIterator<Item = u8> {
//!         let after = operation.unwrap_or(*state);
//!         response.is_none_or(|response| *response == after).then_some(after)
//!     }
//! }
//! let mut history = History::default();
//! let write = history.invoke(1, Some(7));
//! history.complete(write, 7).expect("expected an open write");
//! let read = history.invoke(2, None);
//! history.complete(read, 0).expect("expected an open read");
//! let conclusion = check(&Register, &history, 1_000);
//! assert!(matches!(conclusion, Linearizability::NotLinearizable(_)));
//! println!("{}", conclusion.sentence(&history));
//! ```

pub(crate) mod damage;
mod history;
mod ledger;
mod linearizability;
mod part;
pub(crate) mod recorded;
mod refute;
mod rules;
mod search;
mod sets;

pub use history::{Completion, History, HistoryError, Operation, OperationId};
pub use ledger::{Adder, Ledger, LedgerOperation};
pub use linearizability::{Linearizability, Refutation};
pub(crate) use search::Found;

use crate::trace::sorting::SharedSort;
use part::Part;
use quorate_flat::Map;
use rules::Plain;
use search::{Unknowns, search, search_fast};
use std::fmt::Debug;
use std::hash::Hash;

/// The sequential specification of an object: its behaviour when operations come one at a time.
pub trait Sequential {
    /// The object's state. States are compared whole.
    type State: Clone + Eq + Hash;
    /// An operation. Equal operations have the same effect.
    type Operation: Clone + Eq + Hash + Debug;
    /// A response to a client.
    type Response: Clone + Debug;
    /// Identifies independent objects among which the operations are divided; `()` if there is only one.
    type Key: Clone + Ord + Debug;

    /// The state before any operation; with keys, the initial state of each object.
    fn init(&self) -> Self::State;

    /// The possible states after `operation` takes effect in `state` and returns `response`. The result is
    /// empty if that response is impossible, and has at most one state if the object is deterministic. If
    /// `response` is `None`, returns the possible states for any response.
    ///
    /// This is also called for unreachable states, because the search that explains a refutation repeats
    /// operations of unknown outcome. Keep the state space small: an unbounded counter makes that search
    /// slow.
    fn step(
        &self,
        state: &Self::State,
        operation: &Self::Operation,
        response: Option<&Self::Response>,
    ) -> impl IntoIterator<Item = Self::State>;

    /// The key of the single object that `operation` affects, if there is one. An operation with a key must
    /// neither read nor write the object of another key. If any operation has no key, the history is checked as
    /// a whole.
    fn key(&self, _operation: &Self::Operation) -> Option<Self::Key> {
        None
    }
}

/// Checks whether `history` is linearizable with respect to `object`.
///
/// At most `budget` configurations are examined for each key. If that is inconclusive, a faster search
/// examines up to `budget` more. It can only refute, and gives up after a thousand consecutive operations of
/// unknown outcome. A key that is still undecided yields [`Linearizability::Unknown`]. Minimizing a
/// refutation takes up to `budget` more.
pub fn check<S: Sequential>(
    object: &S,
    history: &History<S::Operation, S::Response>,
    budget: u64,
) -> Linearizability<S::Key> {
    if history.operations().all(|(_, operation)| operation.response().is_none()) {
        return Linearizability::Vacuous;
    }
    let mut orders = Vec::new();
    let mut cut = None;
    for (key, ids) in keys(object, history) {
        let part = Part::new(history, &ids);
        let rules = Plain { object, part: &part };
        let longest = match search(&rules, &part, Unknowns::Once, budget).0 {
            Found::Order(order) => {
                orders.push(order);
                continue;
            }
            Found::Nothing { longest } => longest,
            Found::Cut { longest } => match search_fast(&rules, &part, budget).0 {
                Found::Nothing { .. } => longest,
                Found::Order(_) | Found::Cut { .. } => {
                    cut = Some(key);
                    continue;
                }
            },
        };
        let refutation = refute::refute(object, history, &ids, longest, budget);
        return Linearizability::NotLinearizable(Box::new(Refutation { key, ..refutation }));
    }
    match cut {
        Some(key) => Linearizability::Unknown { budget, key },
        None => Linearizability::Linearizable { order: merge(history, orders) },
    }
}

/// Searches for an order of the whole `history`. Unlike [`check`], this does not minimise a refutation.
pub(crate) fn find_order<S: Sequential>(
    object: &S,
    history: &History<S::Operation, S::Response>,
    budget: u64,
) -> Found {
    let ids: Vec<OperationId> = history.operations().map(|(id, _)| id).collect();
    let part = Part::new(history, &ids);
    search(&Plain { object, part: &part }, &part, Unknowns::Once, budget).0
}

/// Groups the operations by key. If any operation has no key, all operations form a single group.
fn keys<S: Sequential>(
    object: &S,
    history: &History<S::Operation, S::Response>,
) -> Vec<(Option<S::Key>, Vec<OperationId>)> {
    let mut by_key: Map<S::Key, Vec<OperationId>> = Map::new();
    for (id, operation) in history.operations() {
        let Some(key) = object.key(&operation.asked) else {
            return vec![(None, history.operations().map(|(id, _)| id).collect())];
        };
        by_key.entry(key).or_default().push(id);
    }
    by_key.into_iter().map(|(key, ids)| (Some(key), ids)).collect()
}

/// Merges the per-key linearizations into one. Each operation takes effect as early as possible: after its
/// invocation, and after its predecessor with the same key. That point precedes its response, because each
/// per-key order respects real time.
fn merge<O, R>(history: &History<O, R>, orders: Vec<Vec<OperationId>>) -> Vec<OperationId> {
    let mut points = Vec::new();
    for order in orders {
        let mut now = 0;
        for id in order {
            now = now.max(history[id].invoked);
            points.push((now, id));
        }
    }
    points.shared_sort_by_key(|(now, _)| *now);
    points.into_iter().map(|(_, id)| id).collect()
}
