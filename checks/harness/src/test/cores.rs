//! The cores that the tests of one program share.

use crate::engine::confirmed;
use crate::registry::{Context, Judgement, Outcome};
use crate::threads::{Sharing, ThreadBudget};
use std::env;
use std::num::NonZero;
use std::sync::{Arc, OnceLock};
use std::thread::available_parallelism;
use std::time::Duration;

/// A shorter search gains little from more threads, and would take them from the tests that follow.
const PATIENCE: Duration = Duration::from_secs(1);

/// The budget of all tests in this process. Each running check occupies one of its threads.
///
/// # Panics
/// If `QUORATE_THREADS` is not a positive number.
pub(super) fn budget() -> &'static Arc<ThreadBudget> {
    static BUDGET: OnceLock<Arc<ThreadBudget>> = OnceLock::new();
    BUDGET
        .get_or_init(|| Arc::new(ThreadBudget::of_tests(Sharing { threads: threads(), patience: PATIENCE })))
}

/// Says so if a result rests on borrowed threads. libtest captures this line.
pub(super) fn mention(has_borrowed: bool) {
    if has_borrowed {
        eprintln!(
            "quorate: borrowed idle cores; if the code reads a thread-local of the test, set QUORATE_THREADS=1"
        );
    }
}

/// Runs a check whose searches may borrow idle cores. Also returns whether its outcome rests on them.
pub(super) fn run_check(context: &Context, run: &dyn Fn(&Context) -> Outcome) -> (Outcome, bool) {
    // That a limit has cut the check needs no confirmation.
    let has_failed = |outcome: &Outcome| {
        outcome.results.iter().any(|result| matches!(result.judgement, Judgement::Unmet(_)))
    };
    confirmed(budget(), |crew| run(&Context { crew, ..context.clone() }), has_failed)
}

fn threads() -> usize {
    if let Some(text) = env::var_os("QUORATE_THREADS") {
        let threads: Option<NonZero<u16>> = text.to_str().and_then(|text| text.parse().ok());
        let Some(threads) = threads else {
            panic!("QUORATE_THREADS must be a number from 1 to 65535, got {text:?}");
        };
        return threads.get().into();
    }

    // nextest runs each test in a process of its own, which cannot know whether a core is idle.
    if env::var_os("NEXTEST").is_some() {
        return 1;
    }
    available_parallelism().map_or(1, NonZero::get)
}
