//! Checks that the searches detect defects in the source of the core.
//!
//! The patches are merged into a copy of the core, and the program named in a header is compiled against that copy. The
//! named property must then be violated in the named number of steps. The unmodified core must pass a complete search of
//! the same scope.

pub(crate) mod claims;
pub(crate) mod deployment;
pub(crate) mod drawn;
mod patch;
mod record;
mod schema;
mod sites;
mod states;
pub(crate) mod tested;
#[cfg(all(test, unix))]
mod tests;
mod workspace;

use crate::job::{Job, fail_on, print};
use anyhow::{Context, Result, ensure};
use patch::Mutant;
use record::Record;
use schema::Schema;
use states::States;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Instant;
use workspace::{Report, Workspace};

/// A detected mutant, and the search of its scope with the unmodified core.
type Detected<'a> = (&'a Mutant, Report);

/// Runs the named mutants, or all. With `write` it records the results, and otherwise compares them with the records.
pub(crate) fn run(job: &Job<'_>, ids: &[String], trace: bool, write: bool) -> Result<()> {
    let root = job.root;
    let mutants = with_searches(root)?;
    let mut records = record::read(root)?;
    let mut states = States::read(root)?;
    let (detected, mut problems) = search_all(job, named(&mutants, ids)?, trace)?;

    if write {
        for (mutant, baseline) in &detected {
            records.insert(mutant.id.clone(), Record::new(mutant, baseline.bounds.clone()));
            states.set(mutant, baseline.states);
        }
        record::write(root, &mutants, &records)?;
        states.write(root, &mutants)?;
    } else {
        problems.extend(unrecorded(root, &mutants)?);
    }

    let differences =
        detected.iter().filter_map(|(mutant, baseline)| states.difference(mutant, baseline.states));
    problems.extend(differences);
    fail_on(&problems)
}

/// Checks that each patch applies and matches its record. It runs no mutant.
pub(crate) fn step(job: &mut Job<'_>) -> Result<()> {
    fail_on(&unrecorded(job.root, &with_searches(job.root)?)?)
}

/// The differences between the patches, and their records and state counts.
fn unrecorded(root: &Path, mutants: &[Mutant]) -> Result<Vec<String>> {
    let mut problems = record::differences(mutants, &record::read(root)?);
    problems.extend(States::read(root)?.problems(mutants));
    Ok(problems)
}

/// The search programs that the patches name.
pub(crate) fn programs(job: &mut Job<'_>) -> Result<Vec<String>> {
    let programs: BTreeSet<String> =
        with_searches(job.root)?.into_iter().map(|mutant| mutant.program).collect();
    Ok(Vec::from_iter(programs))
}

/// Runs the mutants of one search program.
pub(crate) fn run_program(job: &mut Job<'_>, program: &str) -> Result<()> {
    let mutants = with_searches(job.root)?.into_iter().filter(|mutant| mutant.program == program);
    let ids: Vec<String> = mutants.map(|mutant| mutant.id).collect();
    run(job, &ids, false, false)
}

/// Copies each patch's metadata into its record in checks/mutants.json, and drops the records and state
/// counts of deleted patches.
pub(crate) fn refresh(root: &Path) -> Result<()> {
    let mutants = with_searches(root)?;
    record::write(root, &mutants, &record::read(root)?)?;
    States::read(root)?.write(root, &mutants)?;
    fail_on(&unrecorded(root, &mutants)?)
}

/// Prints the named mutants, or all, as a Markdown table.
pub(crate) fn list(root: &Path, ids: &[String]) -> Result<()> {
    let mutants = with_searches(root)?;
    let pinned = States::read(root)?;
    let mutants = named(&mutants, ids)?;
    print(
        "| mutant | defect | endangers | search | violates | steps | states |\n|---|---|---|---|---|--:|--:|",
    );
    for mutant @ Mutant { id, what, rule, program, scope, property, steps, .. } in mutants {
        let states = pinned.get(mutant).map(|count| count.to_string()).unwrap_or_default();
        let rule = rule.as_ref().unwrap_or(property);
        print(&format!("| {id} | {what} | {rule} | {program} {scope} | {property} | {steps} | {states} |"));
    }
    Ok(())
}

/// The mutants whose header names a search.
fn with_searches(root: &Path) -> Result<Vec<Mutant>> {
    Ok(patch::read_all(root)?.into_iter().filter(Mutant::has_search).collect())
}

fn named<'a>(mutants: &'a [Mutant], ids: &[String]) -> Result<Vec<&'a Mutant>> {
    let find = |id: &String| {
        mutants
            .iter()
            .find(|mutant| mutant.id == *id)
            .with_context(|| format!("there is no mutant {id} whose header names a search"))
    };
    if ids.is_empty() { Ok(mutants.iter().collect()) } else { ids.iter().map(find).collect() }
}

/// Searches each mutant. Returns the detected ones, and an error message for each of the others.
fn search_all<'a>(
    job: &Job<'_>,
    mut mutants: Vec<&'a Mutant>,
    trace: bool,
) -> Result<(Vec<Detected<'a>>, Vec<String>)> {
    let workspace = Workspace::open(job)?;
    let schema = Schema::new(job.root, &patch::read_all(job.root)?)?;
    let mut detected = Vec::new();
    let mut problems = Vec::new();
    // Run the merged mutants of a program first, to minimise recompilation.
    mutants.sort_by_key(|&mutant| (&mutant.program, !schema.ids.contains(&mutant.id)));
    for group in mutants.chunk_by(|one, other| one.program == other.program) {
        let baselines = match baselines(&workspace, &schema, group) {
            Ok(baselines) => baselines,
            Err(error) => {
                problems.push(format!("mutant-{}: {error:#}", group[0].program));
                continue;
            }
        };
        for &mutant in group {
            let baseline = &baselines[&mutant.scope];
            match detect(&workspace, &schema, mutant, baseline, trace) {
                Ok(()) => detected.push((mutant, baseline.clone())),
                Err(error) => problems.push(format!("{}: {error:#}", mutant.id)),
            }
        }
    }
    Ok((detected, problems))
}

/// Runs the baselines for a group of mutants that share a search program: searches each of their scopes with
/// the unmodified core.
fn baselines(
    workspace: &Workspace<'_>,
    schema: &Schema,
    group: &[&Mutant],
) -> Result<BTreeMap<String, Report>> {
    let (start, name) = (Instant::now(), &group[0].program);
    let program = workspace.build(name, &schema.files)?;
    let mut reports = BTreeMap::new();
    for Mutant { scope, .. } in group {
        if !reports.contains_key(scope) {
            reports.insert(scope.clone(), workspace.search(&program, None, scope, false)?);
        }
    }
    print(&format!(
        "baseline{:>7.1} s  mutant-{name} with the unmodified core",
        start.elapsed().as_secs_f64()
    ));
    Ok(reports)
}

/// Checks that the search detects a mutant with the property and the step count that its patch header states.
fn detect(
    workspace: &Workspace<'_>,
    schema: &Schema,
    mutant: &Mutant,
    baseline: &Report,
    trace: bool,
) -> Result<()> {
    let Mutant { id, program, scope, property, steps, .. } = mutant;
    let passes = baseline.ended == "complete" && baseline.violated.is_empty();
    ensure!(passes, "the unmodified core does not pass {program} {scope}: {baseline:?}");
    ensure!(!baseline.vacuous.contains(property), "{property} is never triggered in {program} {scope}");
    let start = Instant::now();
    let files = schema.files_for(mutant);
    let report = workspace.search(&workspace.build(program, files)?, Some(mutant), scope, trace)?;
    let is_detected =
        report.violated.iter().any(|found| found.property == *property && found.steps == *steps);
    ensure!(is_detected, "expected {program} {scope} to violate {property} in {steps} steps, got {report:?}");
    print(&format!(
        "detected{:>7.1} s  mutant {id}: violates {property} in {steps} steps",
        start.elapsed().as_secs_f64()
    ));
    Ok(())
}
