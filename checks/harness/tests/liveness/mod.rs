//! Tests of liveness under fairness.

mod allocator;
mod brute;
mod graph;
mod limits;
mod philosophers;
mod reports;
mod retries;
mod termination;

use quorate::engine::{Options, Report, search};
use quorate::prelude::*;
use std::hash::Hash;

fn searched<M>(model: &M) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
{
    search(model, &Options::single())
}

/// The verdict of each claim, in one word.
fn words<M: Model>(report: &Report<M>) -> Vec<&'static str> {
    report.findings.iter().map(|finding| finding.verdict.word()).collect()
}

/// The message with which `test` panics.
fn panic_of<T>(test: impl FnOnce() -> T) -> String {
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(test)).err();
    *panic.expect("expected the test to fail").downcast().expect("expected a message")
}
