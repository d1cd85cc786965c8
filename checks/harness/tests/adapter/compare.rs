//! Runs one model in both checkers.

use quorate::check::{Check, Context};
use quorate::judge::{Conclusion, Judgement, Outcome};
use quorate::prelude::*;
use quorate::trace::Trace;
use stateright::{Checker, Expectation};
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::Hash;

/// The counts of a search, and the names of the properties that fail.
#[derive(PartialEq, Debug)]
pub(super) struct Found {
    pub(super) states: u64,
    pub(super) steps: u64,
    pub(super) failed: BTreeSet<String>,
}

impl Found {
    pub(super) fn failed(&self) -> Vec<&str> {
        self.failed.iter().map(String::as_str).collect()
    }
}

/// The result of a stateright checker that has finished.
pub(super) fn theirs<M>(checker: &impl Checker<M>) -> Found
where
    M: Model<State: Clone + PartialEq, Action: Clone + PartialEq>,
{
    let (model, discoveries) = (checker.model(), checker.discoveries());
    let fails = |property: &stateright::Property<M>| {
        discoveries.contains_key(property.name) != (property.expectation == Expectation::Sometimes)
    };
    Found {
        states: checker.unique_state_count() as u64,
        steps: (checker.state_count() - model.init_states().len()) as u64,
        failed: model
            .properties()
            .into_iter()
            .filter(fails)
            .map(|property| property.name.to_owned())
            .collect(),
    }
}

/// Runs a check with two threads, and writes no traces.
pub(super) fn outcome(check: impl Into<Check>) -> Outcome {
    check.into().run(&Context { traces: None, threads: 2, ..Context::default() }, "model")
}

/// The result of a check. Every result that is not a pass counts as failed, including those that the harness adds.
pub(super) fn ours(check: impl Into<Check>) -> Found {
    let results = outcome(check).results;
    let failed = results.iter().filter(|result| result.judgement != Judgement::Met);
    Found {
        states: results[0].unique_states,
        steps: results[0].transitions,
        failed: failed.map(|result| result.property.clone()).collect(),
    }
}

/// Searches `model` with stateright and through `adapt`, and asserts that counts and verdicts are equal.
#[track_caller]
pub(super) fn agree<M>(model: M, adapt: fn(M) -> Adapter<M>) -> Found
where
    M: Model + Clone + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
    let expected = theirs(&model.clone().checker().spawn_bfs().join());
    assert_eq!(ours(adapt(model)), expected);
    expected
}

/// The conclusion about one property.
pub(super) fn conclusion(check: impl Into<Check>, property: &str) -> Conclusion {
    let results = outcome(check).results;
    results.into_iter().find(|result| result.property == property).expect("expected the property").conclusion
}

/// The trace of the counterexample or example of one property.
pub(super) fn trace(check: impl Into<Check>, property: &str) -> Trace {
    let folder = tempfile::tempdir().unwrap();
    let context = Context { traces: Some(folder.path().to_owned()), threads: 1, ..Context::default() };
    let results = check.into().run(&context, "model").results;
    let result = results.into_iter().find(|result| result.property == property).unwrap();
    Trace::load(&result.trace.expect("expected a trace")).unwrap()
}

/// The message with which `call` panics.
pub(super) fn panic_of<T>(call: impl FnOnce() -> T) -> String {
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(call)).err().expect("expected a panic");
    *panic.downcast::<String>().unwrap()
}
