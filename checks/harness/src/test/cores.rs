//! The threads of the checks in a test program: each test's own, unless `QUORATE_THREADS` asks for more.

use crate::check::Context;
use crate::engine::ThreadBudget;
use crate::judge::{Conclusion, Outcome};
use crate::verdict::Limit;
use std::env;
use std::num::NonZero;
use std::sync::{Arc, Once, OnceLock};

const VARIABLE: &str = "QUORATE_THREADS";

/// A search that takes this long mentions the variable.
const LONG_SECONDS: f64 = 10.0;

const ADVICE: &str = "a test searches on its own thread; QUORATE_THREADS=N lets it use N, if the code under test \
                      reads no thread-local of the test";

/// Calls `check` with its number of threads, and the budget that all tests of this process share.
///
/// # Panics
/// If `QUORATE_THREADS` is not a positive number.
pub(super) fn with_threads<T>(check: impl FnOnce(usize, Option<Arc<ThreadBudget>>) -> T) -> T {
    static BUDGET: OnceLock<Arc<ThreadBudget>> = OnceLock::new();

    let Some(threads) = requested() else { return check(1, None) };
    let budget = BUDGET.get_or_init(|| Arc::new(ThreadBudget::new(threads)));
    let _own = budget.occupy();
    check(threads, Some(Arc::clone(budget)))
}

/// Runs a check on the threads of a test.
pub(super) fn run_check(context: &Context, run: &dyn Fn(&Context) -> Outcome) -> Outcome {
    let mut outcome = with_threads(|threads, crew| run(&Context { threads, crew, ..context.clone() }));

    let searched = || outcome.results.iter().filter(|result| result.unique_states > 0);
    let limit = searched().find_map(|result| match &result.conclusion {
        Conclusion::Bounded { limit, .. } if !outcome.is_pass() => Some(limit),
        _ => None,
    });
    match limit {
        None => mention_if_long(searched().map(|result| result.wall_seconds).fold(0.0, f64::max)),
        // More threads can lift only a limit on time.
        Some(Limit::Seconds(_)) => outcome.advice.extend(advice().map(str::to_owned)),
        Some(_) => {}
    }
    outcome
}

/// The line that mentions the variable, unless the user has set it.
pub(super) fn advice() -> Option<&'static str> {
    requested().is_none().then_some(ADVICE)
}

/// Prints that line after the first long search of this process, even if its test passes.
pub(super) fn mention_if_long(seconds: f64) {
    static MENTIONED: Once = Once::new();

    if let Some(advice) = advice().filter(|_| seconds >= LONG_SECONDS) {
        MENTIONED.call_once(|| crate::judge::show_now(advice));
    }
}

fn requested() -> Option<usize> {
    let text = env::var_os(VARIABLE)?;
    let threads: Option<NonZero<u16>> = text.to_str().and_then(|text| text.parse().ok());
    let Some(threads) = threads else { panic!("{VARIABLE} must be a number from 1 to 65535, got {text:?}") };
    Some(threads.get().into())
}
