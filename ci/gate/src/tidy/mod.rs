//! The design rules that clippy cannot express. The rules that it can are in the root manifest and the
//! `clippy.toml` files.

mod code;
mod cycles;
mod documents;
mod imports;
mod packages;
mod selections;
mod source;
#[cfg(test)]
mod tests;
mod units;
mod workspace;

use anyhow::Result;
use std::path::Path;
use workspace::{Findings, Workspace};

type Rule = fn(&Workspace, &mut Findings) -> Result<()>;

const RULES: &[Rule] = &[
    packages::directions,
    packages::nesting,
    packages::unused_dependencies,
    units::shared_build,
    units::quick_tests,
    units::optimised_dependencies,
    imports::model_meets_core,
    imports::protocols,
    imports::cycles,
    imports::typescript_cycles,
    imports::layers,
    imports::server_layers,
    imports::synchronisation,
    code::attributes,
    code::driver,
    code::inline_checks,
    code::wordings,
    code::tests_that_never_run,
    code::file_sizes,
    documents::page_sizes,
    documents::links,
    documents::machine_paths,
    documents::harness_examples,
    selections::not_empty,
];

/// Fails with one line for each violation. Otherwise returns the advice.
pub(crate) fn run(root: &Path) -> Result<Vec<String>> {
    let mut findings = findings(root, RULES)?;
    let advice = std::mem::take(&mut findings.advice);
    crate::job::fail_on(&findings.into_lines())?;
    Ok(advice)
}

fn findings(root: &Path, rules: &[Rule]) -> Result<Findings> {
    let workspace = Workspace::read(root)?;
    let mut findings = Findings::default();
    for rule in rules {
        rule(&workspace, &mut findings)?;
    }
    Ok(findings)
}
