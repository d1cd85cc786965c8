//! The steps `test` and `check` of the fast gate. Together they search each scope of the full tier once.

use crate::cli::CHECK_JSON;
use crate::job::Job;
use crate::{results, sentences};
use anyhow::Result;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// The folder in which the tests leave the results of the quick tier.
const QUICK_RESULTS: &str = "target/quorate/quick-results";

/// Whether this run of the gate has filled [`QUICK_RESULTS`]. An earlier run may have tested other code.
static HAS_QUICK_RESULTS: AtomicBool = AtomicBool::new(false);

/// Runs all tests, among them the checks of the quick tier.
pub(super) fn test(job: &mut Job<'_>) -> Result<()> {
    HAS_QUICK_RESULTS.store(true, Relaxed);
    job.run(&with_results("cargo test --workspace --locked --no-fail-fast"))?;
    Ok(())
}

/// The shell command that runs `tests`, and leaves only their results in [`QUICK_RESULTS`].
fn with_results(tests: &str) -> String {
    format!(
        "rm -rf {QUICK_RESULTS} && mkdir -p {QUICK_RESULTS} && QUORATE_RESULTS=\"$PWD/{QUICK_RESULTS}\" {tests}"
    )
}

/// Runs the checks that the tests have not run, and compares all results and sentences with the pinned ones. The program links the
/// libraries that the tests built, which have overflow checks.
pub(super) fn full_tier(job: &mut Job<'_>) -> Result<()> {
    let check =
        format!("rm -f {CHECK_JSON} && cargo run --locked --bin quorate -- check --json {CHECK_JSON}");
    if HAS_QUICK_RESULTS.load(Relaxed) {
        job.run(&format!("{check} --skip-quick && cat {QUICK_RESULTS}/* >> {CHECK_JSON}"))?;
    } else {
        // The program `quorate` lacks the checks of the runtime's replica.
        let replica = with_results("cargo test --workspace --locked --test quick paxos::replica::");
        job.run(&format!("{check} && {replica} && cat {QUICK_RESULTS}/* >> {CHECK_JSON}"))?;
    }

    results::compare(job.root, CHECK_JSON.as_ref())?;
    let found = sentences::current(job)?;
    sentences::compare(job.root, &found)
}
