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
    job.run(&format!("rm -rf {QUICK_RESULTS} && mkdir -p {QUICK_RESULTS}"))?;
    HAS_QUICK_RESULTS.store(true, Relaxed);

    let command = "cargo test --workspace --locked --no-fail-fast";
    job.run(&format!("QUORATE_RESULTS=\"$PWD/{QUICK_RESULTS}\" {command}"))?;
    Ok(())
}

/// Runs the checks that the tests have not run, and compares all results and sentences with the pinned ones. The program links the
/// libraries that the tests built, which have overflow checks.
pub(super) fn full_tier(job: &mut Job<'_>) -> Result<()> {
    let check =
        format!("rm -f {CHECK_JSON} && cargo run --locked --bin quorate -- check --json {CHECK_JSON}");
    if HAS_QUICK_RESULTS.load(Relaxed) {
        // The pins are those of the program `quorate`, which cannot have the checks of the runtime's replica.
        let without_replica = r#"grep -hvE '"protocol":"paxos",.*"model":"replica",'"#;
        job.run(&format!("{check} --skip-quick && {without_replica} {QUICK_RESULTS}/* >> {CHECK_JSON}"))?;
    } else {
        job.run(&check)?;
    }

    results::compare(job.root, CHECK_JSON.as_ref())?;
    let found = sentences::current(job)?;
    sentences::compare(job.root, &found)
}
