//! Measures which lines and branches of the core the checks and the tests execute. docs/contributing/testing.md has the method.
//!
//! | module | job |
//! |---|---|
//! | [`tools`] | finds the LLVM programs that match the compiler |
//! | [`programs`] | builds the checks, the simulated deployment and the core's tests, with counters in the core |
//! | [`runs`] | runs each scope and each test program, and keeps its profile |
//! | [`counts`] | reads the profiles, and finds the strongest [`Evidence`] for each line and branch |
//! | [`reasons`] | the committed reasons for lines that no check or property test executes |
//! | [`variants`] | the request variants that no scope of a model sends |
//! | [`report`] | the summary table, and the list of gaps |

mod counts;
mod functions;
mod programs;
mod reasons;
mod report;
mod runs;
#[cfg(test)]
mod tests;
mod tools;
mod variants;

use crate::job::{Job, fail_on, print};
use crate::mutants::drawn::NOT_SHIPPED;
use crate::{docs, tree};
use anyhow::Result;
use programs::Programs;
use std::fs;
use std::path::Path;
use tools::Tools;

/// The measured source.
const CORE: &str = "impl/core/src/";

/// The directory of the instrumented build.
const DIRECTORY: &str = "target/coverage";

/// The directory of the profiles and outputs of the runs.
const RUNS: &str = "target/coverage/runs";

const PAGE: &str = "docs/assurance/overview.md";
const REPORT: &str = "target/quorate/coverage.md";
const PLAIN_REPORT: &str = "target/quorate/coverage-plain.md";

/// What executes a line or a branch, strongest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Evidence {
    Exhaustive,
    /// Random runs, lockstep tests, and the property tests that are registered as checks.
    Sampled,
    /// A property test in `impl/tests`, which follows no model.
    PropertyTest,
    OtherTest,
    Nothing,
}

impl Evidence {
    /// Whether no check or property test executes the code.
    fn is_gap(self) -> bool {
        self > Self::PropertyTest
    }
}

/// An executable line of the core.
struct SourceLine<'a> {
    file: &'a str,
    number: usize,
    function: String,
    text: &'a str,
    evidence: Evidence,
    reason: Option<&'a str>,
}

/// The command `coverage`: measures, and writes the summary into the manual.
pub(crate) fn write(root: &Path, is_quick: bool, resume: bool) -> Result<()> {
    let summary = measure(&Job::new(root, "coverage"), &Tools::find()?, is_quick, resume)?;
    print(&format!("{summary}\nThe gaps are listed in {REPORT}."));
    docs::replace(root, PAGE, [("coverage", summary.as_str())])
}

/// The command `coverage --plain`: measures what the checks of plain `cargo test` execute of the shipped code.
pub(crate) fn report_plain(root: &Path) -> Result<()> {
    let job = Job::new(root, "coverage");
    let tools = Tools::find()?;
    let plan = runs::Plan::plain(&job, &tools, &programs::build_quick_test(&job)?)?;
    plan.run(&job, &tools)?;

    let mut coverage = counts::read(&job, &tools, &plan)?;
    for (prefix, _) in NOT_SHIPPED {
        coverage.remove(prefix);
    }

    let sources = sources(root)?;
    let reasons = reasons::parse(&fs::read_to_string(root.join(reasons::FILE))?)?;
    let gaps = report::gaps(&report::lines(&coverage, &sources, &reasons)?, &coverage);
    let summary = report::of_checks(&coverage);
    fs::write(root.join(PLAIN_REPORT), format!("# Coverage of the core\n\n{summary}\n{gaps}"))?;
    print(&format!("{summary}\nThe gaps are listed in {PLAIN_REPORT}."));
    Ok(())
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

fn sources(root: &Path) -> Result<tree::Files> {
    let mut sources = tree::read(root)?;
    sources.retain(|path, _| path.starts_with(CORE));
    Ok(sources)
}

/// The step `coverage-build`.
pub(crate) fn build(job: &mut Job<'_>) -> Result<()> {
    if require_tools(job)?.is_some() {
        Programs::build(job, &sources(job.root)?)?;
    }
    Ok(())
}

/// The runs for the programs that [`build`] built.
fn planned_runs(job: &Job<'_>, tools: &Tools) -> Result<runs::Plan> {
    let programs = Programs::load(job.root, &sources(job.root)?)?;
    runs::Plan::new(job, tools, &programs, false)
}

/// The parts of the step `coverage`: the tests, the deployment, the replica, each protocol, and the report.
pub(crate) fn parts(job: &mut Job<'_>) -> Result<Vec<String>> {
    let mut parts = Vec::new();
    if let Some(tools) = require_tools(job)? {
        parts.extend(planned_runs(job, &tools)?.runs.iter().map(|run| run.part().to_owned()));
        parts.dedup();
    }
    parts.push("report".to_owned());
    Ok(parts)
}

/// Performs the runs of one part. The report performs any that are left, and fails if the manual claims more than it finds.
pub(crate) fn run_part(job: &mut Job<'_>, part: &str) -> Result<()> {
    let Some(tools) = require_tools(job)? else { return Ok(()) };
    if part != "report" {
        let mut plan = planned_runs(job, &tools)?;
        plan.runs.retain(|run| run.part() == part);
        return plan.run(job, &tools);
    }

    let summary = measure(job, &tools, false, true)?;
    job.notes.extend(summary.lines().map(String::from).chain([format!("gaps: {REPORT}")]));
    fail_on(&report::losses(&fs::read_to_string(job.root.join(PAGE))?, &summary))
}

/// Writes the full report, and returns the summary.
fn measure(job: &Job<'_>, tools: &Tools, is_quick: bool, resume: bool) -> Result<String> {
    let root = job.root;
    let sources = sources(root)?;
    let reasons = reasons::parse(&fs::read_to_string(root.join(reasons::FILE))?)?;
    let programs = if resume { Programs::load(root, &sources)? } else { Programs::build(job, &sources)? };
    let plan = runs::Plan::new(job, tools, &programs, is_quick)?;
    plan.run(job, tools)?;
    let coverage = counts::read(job, tools, &plan)?;
    let lines = report::lines(&coverage, &sources, &reasons)?;
    let summary = report::summary(&coverage, is_quick);
    let sections = [
        format!("# Coverage of the core\n\n{summary}\n{}", plan.notes.join("\n")),
        report::modules(&coverage),
        variants::section(&plan.outputs(root)?),
        report::gaps(&lines, &coverage),
    ];
    fs::write(root.join(REPORT), sections.join("\n"))?;
    plan.notes.iter().for_each(|note| print(note));
    fail_on(&reasons::stale(&reasons, &lines))?;
    Ok(summary)
}
