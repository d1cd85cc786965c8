//! The part of an audit that finds a field that both `Hash` and `Eq` omit.
//!
//! The engine cannot see such a field, because it has only `Hash` and `Eq`. A registered search also has a trace format,
//! so it can test that equal states are written alike. Hash sets list their elements in any order, so the order of
//! lists is ignored.

use crate::check::live::{AnyLive, State, Untyped};
use crate::engine::Report;
use crate::trace::sorting::SharedSort;
use crate::trace::{canonical, changes};
use crate::verdict::Verdict;
use hashbrown::HashMap;
use serde_json::Value;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

/// The first state that had some hash, with the hash of its written form.
type First = Arc<(State, Option<u128>)>;

/// A state that the search has reached. It is boxed only if it must be kept or written.
pub(super) struct Reached<'s> {
    pub(super) hash: u128,
    /// The hash of its written form.
    pub(super) written: Option<u128>,
    pub(super) equals: &'s dyn Fn(&State) -> bool,
    pub(super) boxed: &'s dyn Fn() -> State,
}

/// Compares each state of a search with the first state that had the same hash.
pub(super) struct Omitted<'m> {
    live: &'m AnyLive,
    /// The names of the fields that may differ.
    uncompared: &'static [&'static str],
    first: Mutex<HashMap<u128, First>>,
    /// Two equal states that are written differently, and their first difference.
    found: OnceLock<(State, State, String)>,
}

impl<'m> Omitted<'m> {
    pub(super) fn new(live: &'m AnyLive, uncompared: &'static [&'static str]) -> Self {
        Omitted { live, uncompared, first: Mutex::default(), found: OnceLock::new() }
    }

    /// Records a state if its hash is new, and otherwise compares it with the recorded state.
    pub(super) fn compare(&self, &Reached { hash, written, equals, boxed }: &Reached<'_>) {
        if self.found.get().is_some() {
            return;
        }
        let first = {
            let mut all = self.first.lock().unwrap_or_else(PoisonError::into_inner);
            let Some(first) = all.get(&hash) else {
                all.insert(hash, Arc::new((boxed(), written)));
                return;
            };
            Arc::clone(first)
        };

        // The engine reports states that have the same hash and are not equal.
        if (written.is_some() && written == first.1) || !equals(&first.0) {
            return;
        }

        let state = boxed();
        let vars = |state| Value::Object(self.live.form.vars(&self.live.model, state));
        if let Some(difference) = difference([vars(&first.0), vars(&state)], self.uncompared) {
            self.found.get_or_init(|| (first.0.clone(), state, difference));
        }
    }

    /// Adds the finding, if there is one, to the report of the search.
    pub(super) fn add_to(self, report: &mut Report<Untyped>) {
        if let Some((one, other, difference)) = self.found.into_inner() {
            mark(report, (one, other), &difference);
        }
    }
}

/// Fails the audit. The search may have missed states, so only verdicts with a run remain.
fn mark(report: &mut Report<Untyped>, pair: (State, State), difference: &str) {
    if let Some(audit) = &mut report.audit {
        audit.hash_broken += 1;
        audit.alike.get_or_insert(pair);
    }
    let why = format!("Hash and Eq both omit part of the state: two equal states differ in {difference}");
    for finding in report.findings.iter_mut().filter(|finding| finding.verdict.run().is_none()) {
        finding.verdict = Verdict::Unsound { why: why.clone() };
    }
}

/// The first difference between two states, apart from the order of lists and the `uncompared` fields.
fn difference(mut states: [Value; 2], uncompared: &[&str]) -> Option<String> {
    states.iter_mut().for_each(|state| normalise(state, uncompared));
    changes(&states[0], &states[1]).first().map(ToString::to_string)
}

/// Removes the `uncompared` fields, and sorts every list, set and map. Tuples keep their order.
fn normalise(value: &mut Value, uncompared: &[&str]) {
    let mut parts = |items: &mut Value| {
        items.as_array_mut().into_iter().flatten().for_each(|item| normalise(item, uncompared));
    };
    match value {
        Value::Array(_) => {
            parts(value);
            sort(value);
        }
        Value::Object(fields) => {
            fields.retain(|name, _| !uncompared.contains(&name.as_str()));
            for (name, inner) in fields {
                match name.as_str() {
                    "#tup" => parts(inner),
                    "#map" => {
                        inner.as_array_mut().into_iter().flatten().for_each(&mut parts);
                        sort(inner);
                    }
                    _ => normalise(inner, uncompared),
                }
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn sort(list: &mut Value) {
    if let Some(items) = list.as_array_mut() {
        items.shared_sort_by_key(canonical);
    }
}
