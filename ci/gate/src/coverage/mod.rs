//! Measures which lines and branches of the core the checks and the tests execute. docs/coverage.md has the method.
//!
//! | module | job |
//! |---|---|
//! | [`tools`] | finds the LLVM programs that match the compiler |
//! | [`programs`] | builds `quorate` and the core's tests, with counters in the core |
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

pub(crate) use report::core_of;

use crate::job::{Job, fail_on, print};
use crate::{docs, tree};
use anyhow::{Result, ensure};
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

const PAGE: &str = "docs/assurance.md";
const REPORT: &str = "target/quorate/coverage.md";

/// What executes a line or a branch, strongest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Evidence {
    Exhaustive,
    Sampled,
    PropertyTest,
    OtherTest,
    Nothing,
}

impl Evidence {
    const ALL: [Evidence; 5] =
        [Self::Exhaustive, Self::Sampled, Self::PropertyTest, Self::OtherTest, Self::Nothing];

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
    let summary = measure(root, &Tools::find()?, is_quick, resume)?;
    print(&format!("{summary}\nThe gaps are listed in {REPORT}."));
    docs::replace(root, PAGE, [("coverage", summary.as_str())])
}

/// The step `coverage`: measures, and fails if the manual claims more.
pub(crate) fn step(job: &mut Job<'_>) -> Result<()> {
    let tools = match Tools::find() {
        Err(_) if std::env::var_os("QUORATE_REQUIRE_ALL").is_none() => {
            job.skipped = Some("LLVM's coverage tools are not installed (rustup component add llvm-tools)");
            return Ok(());
        }
        tools => tools?,
    };
    let summary = measure(job.root, &tools, false, false)?;
    job.notes.extend(summary.lines().map(String::from).chain([format!("gaps: {REPORT}")]));
    fail_on(&report::losses(&fs::read_to_string(job.root.join(PAGE))?, &summary))
}

/// Writes the full report, and returns the summary.
fn measure(root: &Path, tools: &Tools, is_quick: bool, resume: bool) -> Result<String> {
    let mut sources = tree::read(root)?;
    sources.retain(|path, _| path.starts_with(CORE));
    let reasons = reasons::parse(&fs::read_to_string(root.join(reasons::FILE))?)?;
    let programs = if resume { Programs::load(root, &sources)? } else { Programs::build(root, &sources)? };
    let plan = runs::Plan::new(root, tools, &programs, is_quick)?;
    plan.run(root, tools)?;
    let coverage = counts::read(root, tools, &plan)?;
    ensure!(
        coverage.lines.values().any(|evidence| *evidence == Evidence::Exhaustive),
        "the profiles show no line of {CORE} that an exhaustive check executes"
    );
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
