//! Rules about what cargo compiles, checked on its unit graph.

use super::workspace::{Findings, Workspace};
use anyhow::{Result, ensure};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::Command;

/// The libraries whose code runs in every search.
const SEARCH_LIBRARIES: [&str; 3] = ["quorate", "quorate_core", "quorate_model"];

/// The packages that take long to build, and that the quick tests do not need.
const WORKSPACE_ONLY: [&str; 9] = [
    "quorate-checks",
    "quorate-deployment",
    "quorate-distributed",
    "quorate-foreign",
    "quorate-gate",
    "quorate-proxy",
    "quorate-runtime",
    "quorate-server",
    "quorate-tower",
];

#[derive(Deserialize)]
struct Graph {
    units: Vec<Unit>,
}

/// One invocation of the compiler or of a build script.
#[derive(Deserialize)]
struct Unit {
    pkg_id: String,
    target: cargo_metadata::Target,
    mode: String,
    features: Vec<String>,
    profile: Value,
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    index: usize,
}

/// The units that a cargo command would build. Listing them compiles nothing, so setting `RUSTC_BOOTSTRAP`
/// does not invalidate any build.
fn units(workspace: &Workspace, command: &str) -> Result<Vec<Unit>> {
    let mut cargo = Command::new("cargo");
    cargo.args(command.split(' ')).args(["-Zunstable-options", "--unit-graph"]).env("RUSTC_BOOTSTRAP", "1");
    let output = cargo.current_dir(&workspace.root).output()?;
    ensure!(
        output.status.success(),
        "cargo {command} --unit-graph: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    let mut units = serde_json::from_slice::<Graph>(&output.stdout)?.units;
    // Ignore the profile's name, because `dev` and `test` share their artifacts if their settings agree.
    units.iter_mut().for_each(|unit| unit.profile["name"] = Value::Null);
    Ok(units)
}

/// Checks that `cargo test --workspace` reuses the libraries that plain `cargo test` and `cargo run` build, so that all three
/// share one build. `ci/features` explains how.
pub(super) fn shared_build(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let tested = units(workspace, "test --workspace")?;
    let programs = "build --bin tour --bin quorate --bin quorated --bin quorate-ci";
    for (command, arguments) in [("run", programs), ("test", "test")] {
        let units = units(workspace, arguments)?;
        for unit in units.iter().filter(|unit| unit.mode == "build") {
            let is_same_target = |other: &&Unit| {
                other.pkg_id == unit.pkg_id && other.target == unit.target && other.mode == unit.mode
            };
            let others: Vec<&Unit> = tested.iter().filter(is_same_target).collect();
            let is_shared =
                others.iter().any(|other| other.features == unit.features && other.profile == unit.profile);
            if !others.is_empty() && !is_shared {
                let features: Vec<_> = others.iter().map(|other| &other.features).collect();
                let message = format!(
                    "`cargo {command}` builds {} with the features {:?}, and `cargo test --workspace` again, with {features:?}",
                    unit.target.name, unit.features
                );
                findings.add("ci/features/Cargo.toml", 1, message);
            }
        }
    }
    Ok(())
}

/// Checks that plain `cargo test` builds no example and none of [`WORKSPACE_ONLY`]. It also runs no doc tests, which
/// would follow its summary.
pub(super) fn quick_tests(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let units = units(workspace, "test")?;
    for package in workspace.metadata.workspace_packages() {
        let is_built = units.iter().any(|unit| unit.pkg_id == package.id.repr);
        if is_built && WORKSPACE_ONLY.contains(&package.name.as_str()) {
            let message = "plain `cargo test` builds this package; only `cargo test --workspace` may";
            findings.add(&workspace.manifest(package), 1, message);
        }
        if units.iter().any(|unit| unit.pkg_id == package.id.repr && unit.target.is_example()) {
            let message = "plain `cargo test` builds these examples, and all that they depend on";
            findings.add(&workspace.manifest(package), 1, message);
        }
        if units.iter().any(|unit| unit.pkg_id == package.id.repr && unit.mode == "doctest") {
            findings.add(
                &workspace.manifest(package),
                1,
                "plain `cargo test` runs these doc tests after its summary",
            );
        }
    }
    Ok(())
}

/// Checks that every library that a search links is optimised. Otherwise the search would reuse that
/// library's unoptimised generic instantiations, and run several times as long.
pub(super) fn optimised_dependencies(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let units = units(workspace, "build --workspace")?;
    let is_linked = |index: &usize| units[*index].mode == "build" && units[*index].target.is_lib();
    let is_root = |index: &usize| SEARCH_LIBRARIES.contains(&units[*index].target.name.as_str());
    let mut pending: Vec<usize> = (0..units.len()).filter(is_linked).filter(is_root).collect();
    let mut seen = BTreeSet::new();
    while let Some(index) = pending.pop() {
        let unit = &units[index];
        if unit.profile["opt_level"] == "0" {
            findings.add(
                "Cargo.toml",
                1,
                format!("{} has opt-level 0, but the searches link it", unit.target.name),
            );
        }
        let dependencies = unit.dependencies.iter().map(|dependency| dependency.index);
        pending.extend(dependencies.filter(is_linked).filter(|index| seen.insert(*index)));
    }
    Ok(())
}
