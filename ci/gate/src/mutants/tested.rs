//! Checks that the property tests and the loom tests detect the mutants that name them.

use super::patch::{self, Mutant};
use super::schema::{Schema, VARIABLE};
use super::workspace::Workspace;
use crate::job::{Job, fail_on};
use anyhow::{Context, Result, ensure};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// A failed test prints this before the path of its trace's page.
const PAGE: &str = "open:   ";

/// Loom finds a deadlock by itself. The model refuses no step then, so there is no trace.
const DEADLOCK: &str = "deadlock; threads";

/// No model allows the reverted disks of these tests, so they judge their runs by assertions, and write no trace.
const WITHOUT_MODEL: &str = "runtime-refinement histories";

/// Where tests store their last results, below the target directory.
const RESULTS: &str = "quorate/traces.results";

/// Each test must pass without a mutant. With one, it must fail with the model's reason and a trace.
pub(crate) fn run(job: &mut Job<'_>) -> Result<()> {
    let mutants = patch::read_tested(job.root)?;
    let schema = Schema::new(job.root, &mutants)?;
    let workspace = Workspace::open(job)?;

    let run_test = |test: &str, seed: u32, id: &str| -> Result<(bool, String)> {
        let mut cargo = workspace.cargo("test", &schema.files, &[])?;
        cargo.envs((seed != 0).then(|| ("QUORATE_SEED", seed.to_string())));
        let output = cargo.arg("--test").args(test.split(' ')).env(VARIABLE, id).output()?;

        // The summary of `cargo test` and the explorer would show these as results of the real code.
        drop(fs::remove_dir_all(workspace.target_directory().join(RESULTS)));

        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        Ok((output.status.success(), text))
    };

    for (test, seed) in BTreeSet::from_iter(mutants.iter().map(|mutant| (&mutant.test, mutant.first_seed))) {
        let (has_passed, text) = run_test(test, seed, "")?;
        ensure!(has_passed, "`{test}` fails without a mutant:\n{text}");
    }

    let mut notes = Vec::new();
    let mut problems = Vec::new();
    for Mutant { id, test, first_seed, reports, .. } in &mutants {
        ensure!(schema.ids.contains(id), "{id} names a test, so it may change only the bodies of functions");
        let (has_passed, text) = run_test(test, *first_seed, id)?;
        let needs_trace = reports != DEADLOCK && test != WITHOUT_MODEL;
        match reason(has_passed, &text, reports, needs_trace) {
            Ok(reason) => notes.push(format!("{id}: {reason}")),
            Err(error) => problems.push(format!("{text}\n{id}: `{test}` {error}")),
        }
    }

    drop(workspace);
    job.notes = notes;
    fail_on(&problems)
}

fn reason<'t>(has_passed: bool, text: &'t str, expected: &str, needs_trace: bool) -> Result<&'t str> {
    ensure!(!has_passed, "passes");
    let mut pages = text.lines().filter_map(|line| line.split_once(PAGE));
    let has_trace = pages.any(|(_, page)| Path::new(page).exists());
    ensure!(has_trace || !needs_trace, "fails without a trace");

    let line = text.lines().find(|line| line.contains(expected));
    line.map(str::trim).with_context(|| format!("does not report {expected:?}"))
}
