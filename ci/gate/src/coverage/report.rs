//! Formats the summary table and the list of gaps, and compares two summaries.

use super::counts::{Coverage, Line};
use super::functions::Functions;
use super::reasons::Reason;
use super::{CORE, Evidence, PAGE, SourceLine};
use crate::tree::Files;
use anyhow::{Context, Result};
use std::collections::BTreeMap;
use std::ops::Range;

const CORES: [&str; 4] = ["paxos", "lock", "balance", "node"];

const HEADER: &str = "\
| code | number | exhaustive | sampled | property tests without a model | **these three** | other tests | nothing |
|---|--:|--:|--:|--:|--:|--:|--:|
";

/// The percentage points by which a share may fall below the manual's. Property tests draw new cases in each run.
const TOLERANCE: f64 = 1.0;

pub(super) fn lines<'a>(
    coverage: &'a Coverage,
    sources: &'a Files,
    reasons: &'a [Reason],
) -> Result<Vec<SourceLine<'a>>> {
    let (all, mut lines) = (Vec::from_iter(&coverage.lines), Vec::new());
    for of_file in all.chunk_by(|(one, _), (other, _)| one.0 == other.0) {
        let path = format!("{CORE}{}", of_file[0].0.0);
        let source = sources.get(&path).with_context(|| format!("{path} has a profile but no source"))?;
        let (functions, texts) = (Functions::parse(source).context(path)?, Vec::from_iter(source.lines()));
        for &((file, number), &evidence) in of_file {
            let (function, text) = (functions.at(*number).to_owned(), texts.get(number - 1).unwrap_or(&""));
            let line = SourceLine { file, number: *number, function, text, evidence, reason: None };
            let reason = reasons.iter().find(|reason| evidence.is_gap() && reason.matches(&line));
            lines.push(SourceLine { reason: reason.map(|reason| reason.why.as_str()), ..line });
        }
    }
    Ok(lines)
}

/// The table for the manual, with a row for each core.
pub(super) fn summary(coverage: &Coverage, is_quick: bool) -> String {
    let tier = if is_quick { "quick" } else { "full" };
    let table = table(coverage, |file| core_of(file).to_owned());
    format!("Each cell is lines / branches, in percent. The checks are those of the {tier} tier.\n\n{table}")
}

/// The same table with a row for each module of a core.
pub(super) fn modules(coverage: &Coverage) -> String {
    let module = |file: &str| {
        let depth = if CORES.contains(&core_of(file)) { 2 } else { 1 };
        Vec::from_iter(file.trim_end_matches(".rs").split('/').take(depth)).join("/")
    };
    format!("## Modules\n\n{}", table(coverage, module))
}

/// The core that a file belongs to, or `shared`. The path is relative to [`CORE`].
fn core_of(file: &str) -> &str {
    file.split('/').next().filter(|directory| CORES.contains(directory)).unwrap_or("shared")
}

/// For lines and for branches, how many have each kind of [`Evidence`].
type Row = [[usize; 5]; 2];

fn rows(coverage: &Coverage, row_of: impl Fn(&str) -> String) -> BTreeMap<String, Row> {
    let mut rows: BTreeMap<String, Row> = BTreeMap::new();
    let lines = coverage.lines.iter().map(|(line, evidence)| (0, line, evidence));
    let branches = coverage.branches.iter().map(|(branch, evidence)| (1, &branch.line, evidence));
    for (unit, (file, _), evidence) in lines.chain(branches) {
        rows.entry(row_of(file)).or_default()[unit][*evidence as usize] += 1;
    }
    rows
}

/// The share of a row's lines and branches that have the evidence in `columns`.
fn cell(row: &Row, columns: Range<usize>) -> String {
    let share = |counts: &[usize; 5]| percent(counts[columns.clone()].iter().sum(), counts.iter().sum());
    format!("{} / {}", share(&row[0]), share(&row[1]))
}

/// The table of a measurement without tests, with a row for each core.
pub(super) fn of_checks(coverage: &Coverage) -> String {
    let mut table =
        "Each cell is lines / branches, in percent. The checks are those of plain `cargo test`.\n\n\
                     | code | number | exhaustive | sampled | **both** |\n|---|--:|--:|--:|--:|\n"
            .to_owned();
    for (name, counts) in rows(coverage, |file| core_of(file).to_owned()) {
        let [lines, branches] = counts.map(|counts| counts.iter().sum::<usize>());
        let [exhaustive, sampled, both] = [0..1, 1..2, 0..2].map(|columns| cell(&counts, columns));
        table += &format!("| {name} | {lines} / {branches} | {exhaustive} | {sampled} | **{both}** |\n");
    }
    table
}

fn table(coverage: &Coverage, row_of: impl Fn(&str) -> String) -> String {
    let mut table = HEADER.to_owned();
    for (name, counts) in rows(coverage, row_of) {
        let [lines, branches] = counts.map(|counts| counts.iter().sum::<usize>());
        let [exhaustive, sampled, properties, together, tests, nothing] =
            [0..1, 1..2, 2..3, 0..3, 3..4, 4..5].map(|columns| cell(&counts, columns));
        table += &format!(
            "| {name} | {lines} / {branches} | {exhaustive} | {sampled} | {properties} | **{together}** | {tests} | {nothing} |\n"
        );
    }
    table
}

/// Rounds down, so that a share just below a target is not printed as the target.
fn percent(part: usize, total: usize) -> String {
    (1000 * part).checked_div(total).map_or("-".to_owned(), |share| format!("{}.{}", share / 10, share % 10))
}

/// The lines and branches that no check or property test executes.
pub(super) fn gaps(lines: &[SourceLine<'_>], coverage: &Coverage) -> String {
    let listing = |has_reason: bool| {
        let gaps = lines.iter().filter(|line| line.evidence.is_gap() && line.reason.is_some() == has_reason);
        by_function(gaps.map(|line| (line, entry(line, line.evidence, ""))).collect())
    };
    let index: BTreeMap<Line, _> =
        lines.iter().map(|line| ((line.file.to_owned(), line.number), line)).collect();
    let branches = coverage.branches.iter().filter(|(_, evidence)| evidence.is_gap());
    let branches = branches.filter_map(|(branch, evidence)| {
        let line = *index.get(&branch.line)?;
        let outcome = format!("column {} is {}:  ", branch.column, branch.outcome);
        Some((line, entry(line, *evidence, &outcome)))
    });
    format!(
        "## Lines without a reason\n\nNo check or property test executes the code below. `tests` marks what another test \
         executes.\n{}\n## Lines with a reason\n{}\n## Branches\n{}",
        listing(false),
        listing(true),
        by_function(branches.collect())
    )
}

fn entry(line: &SourceLine<'_>, evidence: Evidence, outcome: &str) -> String {
    let by = if evidence == Evidence::OtherTest { "tests" } else { "" };
    format!("    {:>4} {by:<5}  {outcome}{}\n", line.number, line.text.trim())
}

fn by_function(entries: Vec<(&SourceLine<'_>, String)>) -> String {
    let (mut text, mut last) = (String::new(), None);
    for (line, entry) in entries {
        let group = Some((line.file, &line.function, line.reason));
        if std::mem::replace(&mut last, group) != group {
            let reason = line.reason.map_or_else(String::new, |reason| format!(": {reason}"));
            text += &format!("\n{} `{}`{reason}\n\n", line.file, line.function);
        }
        text += &entry;
    }
    text
}

/// One problem for each core of which checks and property tests execute less than `page` says.
pub(super) fn losses(page: &str, summary: &str) -> Vec<String> {
    let claimed = shares(page.split_once(HEADER).map_or("", |(_, rest)| rest));
    let measured = shares(summary.split_once(HEADER).map_or("", |(_, rest)| rest));
    let loss = |(what, share): (&String, &f64)| match claimed.get(what) {
        Some(claim) if *share >= claim - TOLERANCE => None,
        Some(claim) => {
            Some(format!("checks and property tests execute {share} % of {what}, but {PAGE} says {claim} %"))
        }
        None => Some(format!("{PAGE} has no figure for {what}")),
    };
    let mut losses: Vec<String> = measured.iter().filter_map(loss).collect();
    if !losses.is_empty() {
        losses.push(
            "if this is intended, rewrite the page: cargo run --bin quorate-ci -- coverage --resume"
                .to_owned(),
        );
    }
    losses
}

/// The bold figures in the rows of a table.
fn shares(rows: &str) -> BTreeMap<String, f64> {
    let mut shares = BTreeMap::new();
    for row in rows.lines().take_while(|row| row.starts_with('|')) {
        let core = row.split('|').nth(1).unwrap_or_default().trim();
        let figures = row.split("**").nth(1).unwrap_or_default().split(" / ");
        for (unit, figure) in ["lines", "branches"].into_iter().zip(figures) {
            shares.extend(figure.parse().ok().map(|share| (format!("the {unit} of {core}"), share)));
        }
    }
    shares
}
