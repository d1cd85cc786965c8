//! Reads the profiles with `llvm-cov`, and finds the strongest evidence for each line and branch of the core.

use super::runs::{Plan, Run};
use super::tools::Tools;
use super::{CORE, DIRECTORY, Evidence};
use crate::job::{Job, quote};
use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;

/// The path by which the test program `core-units` compiles [`CORE`]. `llvm-cov` does not normalise it.
const CORE_IN_UNIT_TESTS: &str = "impl/tests/core/../../core/src/";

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
pub(super) type Coverage = Table<Evidence>;

pub(super) fn read(job: &Job<'_>, tools: &Tools, plan: &Plan) -> Result<Coverage> {
    let mut job = job.child("coverage-export");
    let baseline = export(&mut job, tools, &[&plan.baseline])?;
    let mut coverage = Coverage::new(&baseline);

    let mut baselines = BTreeMap::from([(&plan.baseline.program, baseline)]);
    for run in &plan.other_baselines {
        baselines.insert(&run.program, export(&mut job, tools, &[run])?);
    }

    // The programs without a baseline are read together, because `llvm-cov` fails if it finds no counter at all.
    let mut groups: BTreeMap<(Option<&String>, Evidence), Vec<&Run>> = BTreeMap::new();
    for run in &plan.runs {
        let program = baselines.contains_key(&run.program).then_some(&run.program);
        groups.entry((program, run.evidence)).or_default().push(run);
    }

    let nothing = Counts::default();
    for ((program, evidence), runs) in groups {
        let baseline = program.map_or(&nothing, |program| &baselines[program]);
        coverage.add(evidence, &export(&mut job, tools, &runs)?, baseline, runs.len() as u64);
    }

    ensure!(
        coverage.lines.values().any(|evidence| *evidence == Evidence::Exhaustive),
        "the profiles show no line of {CORE} that an exhaustive check executes"
    );
    Ok(coverage)
}

impl Coverage {
    /// The lines and branches of `program`, without evidence. A program has those of unused functions too, but no
    /// unit tests.
    pub(super) fn new(program: &Counts) -> Coverage {
        Table {
            lines: program.lines.keys().map(|line| (line.clone(), Evidence::Nothing)).collect(),
            branches: program.branches.keys().map(|branch| (branch.clone(), Evidence::Nothing)).collect(),
        }
    }

    /// Leaves out the files whose paths begin with `prefix`.
    pub(super) fn remove(&mut self, prefix: &str) {
        self.lines.retain(|(file, _), _| !file.starts_with(prefix));
        self.branches.retain(|branch, _| !branch.line.0.starts_with(prefix));
    }

    /// Adds `evidence` for whatever has `counts` above `times` the `baseline`. Each run of `quorate` begins by building
    /// all scopes, including those with planted defects, and this must not count.
    pub(super) fn add(&mut self, evidence: Evidence, counts: &Counts, baseline: &Counts, times: u64) {
        fn add<K: Ord>(
            all: &mut BTreeMap<K, Evidence>,
            evidence: Evidence,
            [counts, baseline]: [&BTreeMap<K, u64>; 2],
            times: u64,
        ) {
            for (key, best) in all {
                if counts.get(key).is_some_and(|count| *count > times * baseline.get(key).unwrap_or(&0)) {
                    *best = evidence.min(*best);
                }
            }
        }
        add(&mut self.lines, evidence, [&counts.lines, &baseline.lines], times);
        add(&mut self.branches, evidence, [&counts.branches, &baseline.branches], times);
    }
}

/// The sum of the counts of `runs`.
fn export(job: &mut Job<'_>, tools: &Tools, runs: &[&Run]) -> Result<Counts> {
    let profiles: Vec<String> = runs.iter().map(|run| run.profile()).collect();
    let programs: BTreeSet<String> = runs.iter().map(|run| quote(&run.program)).collect::<Result<_>>()?;
    let (sum, programs) = (format!("{DIRECTORY}/sum"), Vec::from_iter(programs).join(" -object "));
    job.run(&format!("{} merge -sparse {} -o {sum}.profdata", tools.profdata, profiles.join(" ")))?;
    let export = format!("{} export -skip-functions -instr-profile {sum}.profdata {programs}", tools.cov);
    job.run(&format!("{export} -format lcov > {sum}.lcov && {export} -skip-expansions > {sum}.json"))?;
    let read = |extension| fs::read_to_string(job.root.join(format!("{sum}.{extension}")));
    parse(&read("lcov")?, &read("json")?)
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
        let (_, file) = path.rsplit_once(CORE).or_else(|| path.rsplit_once(CORE_IN_UNIT_TESTS))?;
        // The checks of superseded code are in the deep tier, which is not measured.
        (!file.starts_with("legacy/")).then(|| file.to_owned())
    };
    let (mut counts, mut file) = (Counts::default(), None);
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
