//! The command `pin`: rewrites every pinned file that needs no run of mutants.

use super::checks;
use crate::job::Job;
use crate::{mutants, results, sentences};
use anyhow::Result;
use std::path::Path;

/// These tests rewrite the traces that the manual and the explorer's tests show.
const TRACES: &str = "QUORATE_PIN=1 cargo test --workspace --locked --test checks --test harness \
                      -- counterexamples:: linear::timeline::";

/// Takes the results of the full tier from the file `json`, or else runs its checks.
pub(crate) fn pin(root: &Path, json: Option<&Path>) -> Result<()> {
    let mut job = Job::new(root, "pin");
    if json.is_none() {
        checks::search(&mut job)?;
        checks::collect_results(&mut job)?;
    }

    results::pin(root, json.unwrap_or(results::CHECK_JSON.as_ref()))?;
    sentences::pin(root, &sentences::current(&mut job)?)?;
    job.run(TRACES)?;

    // These come last, because they fail if a mutant has yet to be run.
    mutants::claims::drop_stale(root)?;
    mutants::refresh(root)
}
