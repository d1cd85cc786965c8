//! Tests a seeded sample of the mutants that `cargo-mutants` generates for the core. docs/coverage.md has the method.
//!
//! | module | job |
//! |---|---|
//! | [`source`] | reads the mutants, and writes many of them into one source, each behind a switch |
//! | [`build`] | compiles that source and the core's tests, in a copy of the workspace |
//! | [`trial`] | runs single tests |
//! | [`report`] | the counts, and the committed list of equivalent mutants |

mod build;
mod report;
mod source;
#[cfg(all(test, unix))]
mod tests;
mod trial;

use crate::job::{Job, print, quote};
use crate::tree::{self, Files};
use anyhow::{Result, ensure};
use build::Workspace;
use report::{Report, Verdict};
use source::Mutant;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use trial::Test;

const DIRECTORY: &str = "target/quorate/generated-mutants";
const INSTALL: &str = "cargo-mutants is not installed (cargo install --locked cargo-mutants)";

/// The default number of viable mutants.
pub(crate) const VIABLE: usize = 150;

/// The seed of the deep gate. It is fixed, so that the step fails only after a change.
const GATE_SEED: u64 = 1;

/// The step `generated-mutants`.
pub(crate) fn step(job: &mut Job<'_>) -> Result<()> {
    if !is_installed(job) && std::env::var_os("QUORATE_REQUIRE_ALL").is_none() {
        job.skipped = Some(INSTALL);
        return Ok(());
    }
    run(job.root, Some(GATE_SEED), VIABLE, None)
}

fn is_installed(job: &mut Job<'_>) -> bool {
    job.run("cargo mutants --version").is_ok()
}

/// The command `generated-mutants`.
pub(crate) fn run(root: &Path, seed: Option<u64>, viable: usize, only: Option<&str>) -> Result<()> {
    let mut job = Job::new(root, "generated-mutants-list");
    ensure!(is_installed(&mut job), INSTALL);
    fs::create_dir_all(root.join(DIRECTORY))?;
    let lock = fs::File::create(root.join(DIRECTORY).join("lock"))?;
    lock.lock()?;
    let (list, only) = (format!("{DIRECTORY}/list.json"), quote(only.unwrap_or("."))?);
    let files = tree::read(root)?;
    job.run(&format!("cargo mutants --package quorate-core --list --json --re {only} > {list}"))?;
    let mut mutants = source::parse(&fs::read_to_string(root.join(list))?, &files)?;
    let seed = seed.unwrap_or_else(|| fastrand::u32(..).into());
    print(&format!("{} mutants, sampled with --seed {seed}", mutants.len()));
    mutants.sort_by_cached_key(|mutant| mutant.rank(seed));
    let report = judge(root, &files, &mutants, viable, seed)?;
    print(&report.table());
    report.result()
}

/// Judges the mutants in order, until `viable` of them have compiled or none is left.
fn judge(root: &Path, files: &Files, mut mutants: &[Mutant], viable: usize, seed: u64) -> Result<Report> {
    let mut report = Report::new(files)?;
    let workspace = Workspace::new(root, files)?;
    while report.viable() < viable && !mutants.is_empty() {
        // About one mutant in eight does not compile, so one batch of this size is nearly always enough.
        let size = (viable - report.viable()).min(mutants.len()) * 3 / 2 + 10;
        let (batch, rest) = mutants.split_at(size.min(mutants.len()));
        mutants = rest;
        let compiled = workspace.compile_together(batch)?;
        let tests = trial::baseline(&workspace.programs()?, seed)?;
        for (number, mutant) in batch.iter().enumerate() {
            if report.viable() < viable {
                report.add(mutant, verdict(&workspace, &compiled, &tests, number)?);
            }
        }
    }
    Ok(report)
}

/// Runs the tests that can notice a mutant until one fails: those of its own core first, and the quickest of them first.
fn verdict(
    workspace: &Workspace<'_>,
    batch: &source::Batch<'_>,
    tests: &[Test],
    number: usize,
) -> Result<Verdict> {
    let Some(mutant) = batch.get(&number) else { return Ok(Verdict::Unviable) };
    if !mutant.has_switch && !workspace.compile_alone(batch, number)? {
        return Ok(Verdict::Unviable);
    }
    let mut tests: Vec<&Test> =
        tests.iter().filter(|test| mutant.body.is_none() || test.reaches(number)).collect();
    tests.sort_by_key(|test| (!test.program.name.starts_with(mutant.core()), test.time));
    let mut rebuilt = BTreeMap::new();
    for test in tests {
        let program = &test.program;
        if !mutant.has_switch && !rebuilt.contains_key(&program.path) {
            // A constant can be invalid in only some instances of a generic function.
            let Some(path) = workspace.rebuild(program)? else { return Ok(Verdict::Unviable) };
            rebuilt.insert(&program.path, path);
        }
        match test.passes(rebuilt.get(&program.path).unwrap_or(&program.path), number)? {
            Some(true) => {}
            Some(false) => return Ok(Verdict::Caught(test.to_string())),
            None => return Ok(Verdict::TimedOut(test.to_string())),
        }
    }
    Ok(Verdict::Missed)
}
