//! Formats the table and the list of gaps, and compares two tables.

use super::counts::{Coverage, Line};
use super::{CORE, PAGE};
use crate::tree::Files;

/// The directory and the title of each column. The last has all remaining files.
const COLUMNS: [(&str, &str); 5] = [
    ("paxos/", "Paxos"),
    ("lock/", "lock"),
    ("balance/", "balancer"),
    ("node/", "node"),
    ("", "other modules"),
];

/// The percentage points by which a share may fall below the manual's.
const TOLERANCE: f64 = 1.0;

/// The table for the manual.
pub(super) fn table(coverage: &Coverage) -> String {
    let titles = COLUMNS.map(|(_, title)| title).join(" | ");
    let lines = shares(coverage.lines.iter());
    let branches = shares(coverage.branches.iter().map(|(branch, is_taken)| (&branch.line, is_taken)));
    format!(
        "| | {titles} |\n|---|--:|--:|--:|--:|--:|\n| lines, % | {lines} |\n| branches, % | {branches} |\n"
    )
}

/// The cells of one row.
fn shares<'a>(items: impl Iterator<Item = (&'a Line, &'a bool)>) -> String {
    let mut columns = [(0, 0); COLUMNS.len()];
    for ((file, _), is_executed) in items {
        let column = COLUMNS.iter().position(|(directory, _)| file.starts_with(directory));
        let (executed, total) = &mut columns[column.expect("expected the last column to take any file")];
        *executed += usize::from(*is_executed);
        *total += 1;
    }
    columns.map(|(executed, total)| percent(executed, total)).join(" | ")
}

/// Rounds down, so that a share just below a target is not printed as the target.
fn percent(part: usize, total: usize) -> String {
    (1000 * part).checked_div(total).map_or("-".to_owned(), |share| format!("{}.{}", share / 10, share % 10))
}

/// The lines and branches that no check executes.
pub(super) fn gaps(coverage: &Coverage, sources: &Files) -> String {
    let entry = |(file, number): &Line, remark: &str| {
        let text = sources.get(&format!("{CORE}{file}")).and_then(|source| source.lines().nth(number - 1));
        format!("    {file}:{number}{remark}  {}\n", text.unwrap_or_default().trim())
    };

    let mut text = "## Lines that no check executes\n\n".to_owned();
    for (line, _) in coverage.lines.iter().filter(|(_, is_executed)| !**is_executed) {
        text += &entry(line, "");
    }
    text += "\n## Branches that no check takes\n\n";
    for (branch, _) in coverage.branches.iter().filter(|(_, is_taken)| !**is_taken) {
        text += &entry(&branch.line, &format!(":{} is {}", branch.column, branch.outcome));
    }
    text
}

/// One problem for each share that is lower in `table` than `page` says, or that one of them lacks.
pub(super) fn losses(page: &str, table: &str) -> Vec<String> {
    let mut losses = Vec::new();
    for unit in ["lines", "branches"] {
        for (column, (_, title)) in COLUMNS.iter().enumerate() {
            let what = format!("the {unit} of {title}");
            match (cell(page, unit, column), cell(table, unit, column)) {
                (Some(claimed), Some(measured)) if measured >= claimed - TOLERANCE => {}
                (Some(claimed), Some(measured)) => {
                    losses.push(format!(
                        "the checks execute {measured} % of {what}, but {PAGE} says {claimed} %"
                    ));
                }
                (None, _) => losses.push(format!("{PAGE} has no figure for {what}")),
                (_, None) => losses.push(format!("the measurement has no figure for {what}")),
            }
        }
    }

    if !losses.is_empty() {
        let command = "cargo run --bin quorate-ci -- coverage --resume";
        losses.push(format!("if this is intended, rewrite the page: {command}"));
    }
    losses
}

fn cell(text: &str, unit: &str, column: usize) -> Option<f64> {
    let row = text.lines().find_map(|line| line.strip_prefix(&format!("| {unit}, % |")))?;
    row.split('|').nth(column)?.trim().parse().ok()
}
