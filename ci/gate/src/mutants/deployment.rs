//! Checks that the timed runs of a simulated deployment detect the mutants in `checks/server/deployment/mutants`.

use super::patch;
use super::schema::{Schema, VARIABLE};
use super::workspace::Workspace;
use crate::job::Job;
use anyhow::{Context, Result, ensure};

/// The simulated hours within which a run must find a mutant.
const HOURS: u32 = 100;

pub(crate) fn ids(job: &mut Job<'_>) -> Result<Vec<String>> {
    Ok(patch::read_deployment(job.root)?.into_iter().map(|mutant| mutant.id).collect())
}

/// With this mutant, each property that its header names must be violated in some run.
pub(crate) fn run(job: &mut Job<'_>, id: &str) -> Result<()> {
    let mutants = patch::read_deployment(job.root)?;
    let mutant = mutants.iter().find(|mutant| mutant.id == id);
    let mutant = mutant.with_context(|| format!("there is no mutant {id}"))?;
    ensure!(!mutant.breaks.is_empty(), "{id}: expected a property in `breaks`");

    let schema = Schema::new(job.root, &mutants)?;
    let workspace = Workspace::open(job)?;
    let program = workspace.build_named("quorate-deployment", schema.files_for(mutant))?;

    for property in &mutant.breaks {
        let mut command = job.command(&program)?;
        command.env(VARIABLE, id).args(["--expect", property]);
        command.args([format!("--from={}", mutant.first_seed), format!("--hours={HOURS}")]);
        let output = command.output().context("cannot run quorate-deployment")?;

        ensure!(
            output.status.success(),
            "{}{id}: expected a run that violates {property}",
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat())
        );
    }
    Ok(())
}
