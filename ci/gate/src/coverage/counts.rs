//! Reads the output of `llvm-cov`, and finds the lines and branches of the shipped core that the checks execute.

use super::CORE;
use crate::mutants::drawn::NOT_SHIPPED;
use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use std::collections::BTreeMap;

/// A file, relative to [`CORE`], and a line number.
pub(super) type Line = (String, usize);

/// One outcome of a condition.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Branch {
    pub line: Line,
    pub column: u64,
    /// The line and column at which the condition ends.
    end: (u64, u64),
    pub outcome: bool,
}

/// A value for each line and each branch.
#[derive(Default)]
pub(super) struct Table<T> {
    pub lines: BTreeMap<Line, T>,
    pub branches: BTreeMap<Branch, T>,
}

pub(super) type Counts = Table<u64>;

/// Whether the checks execute each line and branch.
pub(super) type Coverage = Table<bool>;

impl Coverage {
    /// Counts what `checks` execute more often than `baseline`. Each run begins by building all scopes, including those
    /// with planted defects, and this must not count.
    pub(super) fn new(baseline: &Counts, checks: &Counts) -> Result<Coverage> {
        let lines = exceeded(&baseline.lines, &checks.lines);
        ensure!(lines.values().any(|is_executed| *is_executed), "no line of {CORE} is executed by a check");
        Ok(Table { lines, branches: exceeded(&baseline.branches, &checks.branches) })
    }
}

fn exceeded<K: Ord + Clone>(baseline: &BTreeMap<K, u64>, counts: &BTreeMap<K, u64>) -> BTreeMap<K, bool> {
    let exceeds = |key, base| counts.get(key).is_some_and(|count| count > base);
    baseline.iter().map(|(key, base)| (key.clone(), exceeds(key, base))).collect()
}

#[derive(Deserialize)]
struct Export {
    data: Vec<Data>,
}

#[derive(Deserialize)]
struct Data {
    files: Vec<File>,
}

#[derive(Deserialize)]
struct File {
    filename: String,
    branches: Vec<Vec<u64>>,
}

/// Reads the lines from one format of `llvm-cov`, and the branches from the other: JSON has no counts by line, and
/// lcov has no columns. The instances of a generic function are added up.
pub(super) fn parse(lcov: &str, json: &str) -> Result<Counts> {
    let in_core = |path: &str| {
        let (_, file) = path.rsplit_once(CORE)?;
        let is_shipped = NOT_SHIPPED.iter().all(|(prefix, _)| !file.starts_with(prefix));
        is_shipped.then(|| file.to_owned())
    };
    let mut counts = Counts::default();
    let mut file = None;
    for record in lcov.lines() {
        if let Some(path) = record.strip_prefix("SF:") {
            file = in_core(path);
        } else if let (Some(fields), Some(file)) = (record.strip_prefix("DA:"), &file) {
            let (line, count) = fields.split_once(',').with_context(|| format!("invalid record {record}"))?;
            *counts.lines.entry((file.clone(), line.parse()?)).or_default() += executions(count.parse()?);
        }
    }
    let export: Export = serde_json::from_str(json).context("invalid output of llvm-cov")?;
    for File { filename, branches } in export.data.into_iter().flat_map(|data| data.files) {
        let Some(file) = in_core(&filename) else { continue };
        for fields in branches {
            ensure!(fields.len() >= 6, "expected at least 6 numbers for a branch, got {fields:?}");
            for (outcome, count) in [(true, fields[4]), (false, fields[5])] {
                let line = (file.clone(), usize::try_from(fields[0])?);
                let branch = Branch { line, column: fields[1], end: (fields[2], fields[3]), outcome };
                *counts.branches.entry(branch).or_default() += executions(count);
            }
        }
    }
    Ok(counts)
}

/// Some counts are differences of counters. A panic can make one negative, and it is then printed as a huge number.
fn executions(count: u64) -> u64 {
    if count < 1 << 62 { count } else { 0 }
}
