//! The steps `test`, `search` and `check` of the fast gate. The first two search each scope of the full tier once, and
//! the third compares their results with the pinned ones. The deep gate's `plain-test` runs what a newcomer does.

use crate::job::Job;
use crate::results::{self, CHECK_JSON};
use crate::sentences;
use anyhow::{Context, Result, ensure};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// The folder in which the tests leave the results of the quick tier.
const QUICK_RESULTS: &str = "target/quorate/quick-results";

/// The results of the other checks.
const SEARCH_JSON: &str = "target/quorate/search.json";

/// The traces of the other checks. The tests run at the same time, and use the default folder.
const SEARCH_TRACES: &str = "target/quorate/gate/traces";

/// Whether this run of the gate has filled [`QUICK_RESULTS`]. An earlier run may have tested other code.
static HAS_QUICK_RESULTS: AtomicBool = AtomicBool::new(false);

/// Runs all tests, among them the checks of the quick tier.
pub(super) fn test(job: &mut Job<'_>) -> Result<()> {
    run_tests(job, "--no-fail-fast")
}

/// Runs `cargo test` with these arguments, and leaves only the results of this run in [`QUICK_RESULTS`].
fn run_tests(job: &mut Job<'_>, arguments: &str) -> Result<()> {
    HAS_QUICK_RESULTS.store(true, Relaxed);
    job.run(&format!(
        "rm -rf {QUICK_RESULTS} && mkdir -p {QUICK_RESULTS} && \
         QUORATE_RESULTS=\"$PWD/{QUICK_RESULTS}\" cargo test --workspace --locked {arguments}"
    ))?;
    Ok(())
}

/// Runs the checks of the full tier that are not tests. The program links the libraries that the tests built, which have
/// overflow checks.
pub(super) fn search(job: &mut Job<'_>) -> Result<()> {
    job.run(&format!(
        "rm -f {SEARCH_JSON} {CHECK_JSON} && \
         cargo run --locked --bin quorate -- check --skip-quick --json {SEARCH_JSON} --traces {SEARCH_TRACES}"
    ))?;
    Ok(())
}

/// Joins the results of [`search`] and of the quick tier in [`CHECK_JSON`].
pub(super) fn collect_results(job: &mut Job<'_>) -> Result<()> {
    if !HAS_QUICK_RESULTS.load(Relaxed) {
        run_tests(job, "--test quick --test other-quick")?;
    }
    job.run(&format!("cat {SEARCH_JSON} {QUICK_RESULTS}/* > {CHECK_JSON}"))?;
    Ok(())
}

/// Compares all results and sentences with the pinned ones.
pub(super) fn compare(job: &mut Job<'_>) -> Result<()> {
    collect_results(job)?;
    results::compare(job.root, CHECK_JSON.as_ref())?;

    let found = sentences::current(job)?;
    sentences::compare(job.root, &found)
}

/// Runs plain `cargo test`. It must end with its summary, which has a result in every row that it covers.
pub(super) fn plain_test(job: &mut Job<'_>) -> Result<()> {
    let output = job.run("cargo test --locked")?;
    let (_, summary) = output.rsplit_once("Summary. ").context("`cargo test` printed no summary")?;

    ensure!(!summary.contains("test result: "), "further tests follow the summary");
    let is_open = |line: &&str| line.contains("another program runs it") && !line.contains("cargo bench");
    let open = Vec::from_iter(summary.lines().filter(is_open));
    ensure!(open.is_empty(), "the summary lacks results of tests that have just run: {open:?}");
    Ok(())
}
