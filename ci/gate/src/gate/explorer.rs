//! The steps for the explorer's page, which need node.

use crate::job::Job;
use anyhow::{Context, Result, ensure};
use std::fs::{self, File};
use std::process::Command;

const DIRECTORY: &str = "checks/harness/explorer";
const PAGE: &str = "checks/harness/assets/board.html";

/// Runs a script of the explorer's `package.json`. A missing tool skips the step, unless `QUORATE_REQUIRE_ALL` is set.
pub(super) fn npm(job: &mut Job<'_>, script: &str) -> Result<()> {
    let missing = if Command::new("node").arg("--version").output().is_err() {
        "node is not installed"
    } else if !job.root.join(DIRECTORY).join("node_modules").exists() {
        "the explorer's packages are not installed (npm ci --prefix checks/harness/explorer)"
    } else {
        return job.run(&format!("npm run --silent --prefix {DIRECTORY} {script}")).map(drop);
    };
    ensure!(std::env::var_os("QUORATE_REQUIRE_ALL").is_none(), "{missing}, and QUORATE_REQUIRE_ALL is set");
    job.skipped = Some(missing);
    Ok(())
}

/// Checks that the committed HTML page of the explorer equals a fresh build from its sources.
pub(super) fn build(job: &mut Job<'_>) -> Result<()> {
    let page = job.root.join(PAGE);
    let committed = fs::read(&page).with_context(|| format!("cannot read {PAGE}"))?;
    let modified = fs::metadata(&page)?.modified()?;
    let result = npm(job, "build");
    let is_current = fs::read(&page).is_ok_and(|built| built == committed);
    // Restoring the modification time keeps cargo from compiling the harness again.
    fs::write(&page, committed)?;
    File::options().write(true).open(&page)?.set_modified(modified)?;
    result?;
    ensure!(
        is_current,
        "{PAGE} does not match its source: run `npm run --prefix {DIRECTORY} build` and commit it"
    );
    Ok(())
}
