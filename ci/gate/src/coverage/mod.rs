//! Measures which lines and branches of the shipped core the checks of plain `cargo test` execute.
//! docs/contributing/testing.md has the method.
//!
//! | module | job |
//! |---|---|
//! | [`tools`] | finds the LLVM programs that match the compiler |
//! | [`profiles`] | builds the test program `quick` with counters in the core, runs it, and exports its counts |
//! | [`counts`] | reads those counts |
//! | [`report`] | the table, and the list of gaps |

mod counts;
mod profiles;
mod report;
#[cfg(test)]
mod tests;
mod tools;

use crate::job::{Job, fail_on, print};
use crate::{docs, tree};
use anyhow::Result;
use std::fs;
use std::path::Path;
use tools::Tools;

/// The measured source.
const CORE: &str = "impl/core/src/";

const PAGE: &str = "docs/assurance/checked.md";
const REPORT: &str = "target/quorate/coverage.md";

/// The command `coverage`.
pub(crate) fn command(root: &Path, resume: bool, updates_manual: bool) -> Result<()> {
    let table = measure(&mut Job::new(root, "coverage"), &Tools::find()?, resume)?;
    print(&format!("{table}\nThe gaps are listed in {REPORT}."));
    if updates_manual {
        docs::replace(root, PAGE, [("coverage", table.as_str())])?;
    }
    Ok(())
}

/// The step `coverage-build`.
pub(crate) fn build_step(job: &mut Job<'_>) -> Result<()> {
    if require_tools(job)?.is_some() {
        profiles::build(job)?;
    }
    Ok(())
}

/// The step `coverage`. It fails if the manual claims more than it finds.
pub(crate) fn step(job: &mut Job<'_>) -> Result<()> {
    let Some(tools) = require_tools(job)? else { return Ok(()) };
    let table = measure(job, &tools, false)?;
    job.notes.extend(table.lines().map(String::from).chain([format!("gaps: {REPORT}")]));
    fail_on(&report::losses(&fs::read_to_string(job.root.join(PAGE))?, &table))
}

/// The coverage tools. Without them the step is skipped, unless `QUORATE_REQUIRE_ALL` is set.
fn require_tools(job: &mut Job<'_>) -> Result<Option<Tools>> {
    match Tools::find() {
        Err(_) if std::env::var_os("QUORATE_REQUIRE_ALL").is_none() => {
            job.skipped = Some("LLVM's coverage tools are not installed (rustup component add llvm-tools)");
            Ok(None)
        }
        tools => tools.map(Some),
    }
}

/// Writes the list of gaps, and returns the table. With `resume`, it reads the counts of the last measurement.
fn measure(job: &mut Job<'_>, tools: &Tools, resume: bool) -> Result<String> {
    let mut sources = tree::read(job.root)?;
    sources.retain(|path, _| path.starts_with(CORE));
    if !resume {
        profiles::record(job, tools, &sources)?;
    }

    let coverage = profiles::read(job.root, &sources)?;
    let table = report::table(&coverage);
    let gaps = report::gaps(&coverage, &sources);
    fs::write(job.root.join(REPORT), format!("# Coverage of the core\n\n{table}\n{gaps}"))?;
    Ok(table)
}
