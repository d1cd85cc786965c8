//! Counts the verdicts, and sets aside the mutants that are listed as equivalent.

use super::source::{CORE, Mutant};
use crate::job::{fail_on, print};
use crate::tree::Files;
use anyhow::{Context, Result, bail, ensure};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const EQUIVALENT: &str = "ci/equivalent-mutants.tsv";

/// The highest share of missed mutants among those that are viable and not equivalent.
const MAX_MISSED_PERCENT: usize = 5;

const COLUMNS: [&str; 5] = ["caught", "timed out", "missed", "equivalent", "unviable"];

pub(super) enum Verdict {
    /// This test failed.
    Caught(String),
    /// This test did not end.
    TimedOut(String),
    Missed,
    Unviable,
}

#[derive(Default)]
pub(super) struct Report {
    /// The rows of [`EQUIVALENT`], without their reasons.
    equivalent: BTreeSet<String>,
    /// By core, a count for each of the [`COLUMNS`].
    counts: BTreeMap<String, [usize; 5]>,
    /// One line for each mutant that is wrongly listed as equivalent.
    refuted: Vec<String>,
}

impl Report {
    pub(super) fn new(files: &Files) -> Result<Report> {
        let mut report = Report::default();
        let rows = files.get(EQUIVALENT).with_context(|| format!("cannot read {EQUIVALENT}"))?.lines();
        for (number, row) in (1..).zip(rows).filter(|(_, row)| !row.starts_with('#')) {
            let [file, change, code, _reason] = Vec::from_iter(row.trim().split('\t'))[..] else {
                bail!(
                    "{EQUIVALENT}:{number}: expected a file, a change, a line of code and a reason, separated by tabs"
                );
            };
            let exists =
                files.get(&format!("{CORE}{file}")).is_some_and(|text| text.contains(&code.replace('»', "")));
            ensure!(exists, "{EQUIVALENT}:{number}: {file} no longer has this code");
            report.equivalent.insert([file, change, code].join("\t"));
        }
        Ok(report)
    }

    /// Counts and prints a verdict. A missed mutant is also printed in the form of [`EQUIVALENT`].
    pub(super) fn add(&mut self, mutant: &Mutant, verdict: Verdict) {
        let row = [mutant.file.trim_start_matches(CORE), mutant.change(), &mutant.code].join("\t");
        let is_listed = self.equivalent.contains(&row);
        if let (Verdict::Caught(test), true) = (&verdict, is_listed) {
            self.refuted.push(format!("{EQUIVALENT} lists {}, but {test} catches it", mutant.name));
        }
        let (column, detail) = match verdict {
            Verdict::Caught(test) => (0, format!(" ({test})")),
            Verdict::TimedOut(test) => (1, format!(" ({test})")),
            Verdict::Missed if !is_listed => (2, format!("\n{:12}{row}", "")),
            Verdict::Missed => (3, String::new()),
            Verdict::Unviable => (4, String::new()),
        };
        print(&format!("{:<12}{}{detail}", COLUMNS[column], mutant.name));
        self.counts.entry(mutant.core().to_owned()).or_default()[column] += 1;
    }

    fn total(&self) -> [usize; 5] {
        std::array::from_fn(|column| self.counts.values().map(|counts| counts[column]).sum())
    }

    pub(super) fn viable(&self) -> usize {
        let [viable @ .., _] = self.total();
        viable.iter().sum()
    }

    pub(super) fn table(&self) -> String {
        let rows =
            self.counts.iter().map(|(core, counts)| (core.as_str(), *counts)).chain([("all", self.total())]);
        let rows = rows
            .map(|(core, counts)| format!("| {core} | {} |\n", counts.map(|it| it.to_string()).join(" | ")));
        format!("| code | {} |\n|---|--:|--:|--:|--:|--:|\n{}", COLUMNS.join(" | "), String::from_iter(rows))
    }

    pub(super) fn result(&self) -> Result<()> {
        fail_on(&self.refuted)?;
        ensure!(self.viable() > 0, "no viable mutant was tested");
        let [caught, timed_out, missed, ..] = self.total();
        let all = caught + timed_out + missed;
        ensure!(
            100 * missed <= MAX_MISSED_PERCENT * all,
            "{missed} of {all} mutants were missed; the limit is {MAX_MISSED_PERCENT} %"
        );
        Ok(())
    }
}
