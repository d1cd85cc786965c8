//! Builds the instrumented programs, in a target directory of their own.

use super::{CORE, DIRECTORY, RUNS};
use crate::job::{Job, print};
use crate::tree::{self, Files};
use anyhow::{Context, Result, ensure};
use cargo_metadata::Message;
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::Path;

/// Cargo compiles the packages of the workspace through this script. Only the core gets counters, also where it is
/// compiled with its unit tests. The other packages need the flag too, or the core's generic and inline functions lose
/// their counters there.
const WRAPPER: &str = r#"#!/bin/sh
export RUSTC_BOOTSTRAP=1
case "$CARGO_CRATE_NAME" in
"") exec "$@" ;;
quorate_core | core_units) exec "$@" -Cinstrument-coverage -Zcoverage-options=branch ;;
*) exec "$@" -Cinstrument-coverage -Zcoverage-options=branch '-Zcrate-attr=feature(coverage_attribute)' '-Zcrate-attr=coverage(off)' ;;
esac
"#;

/// The packages whose tests count. The core evaluates filters, but their tests are with the parser. The tests of the
/// checks are left out, because they run planted defects.
const TEST_PACKAGES: &str =
    "-p quorate-core -p quorate-core-tests -p quorate-library-tests -p quorate-filter";

/// The programs of one measurement.
#[derive(Serialize, Deserialize)]
pub(super) struct Programs {
    /// A checksum of the core's source, to which the line numbers in the programs refer.
    checksum: u32,
    pub quorate: Program,
    pub deployment: Program,
    /// The test program `quick`, which alone has the registered checks of the runtime's replica.
    pub quick: Program,
    /// The test program that checks how a replica with a lost disk is replaced.
    pub replacement: Program,
    pub tests: Vec<Program>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Program {
    /// The name of the cargo target.
    pub name: String,
    pub path: String,
    /// The directory of its package.
    pub package: String,
}

impl Programs {
    /// Builds the programs, and deletes the profiles of the last measurement.
    pub(super) fn build(job: &Job<'_>, sources: &Files) -> Result<Programs> {
        let root = job.root;
        print(&format!("building in {DIRECTORY}"));
        let mut job = job.child("coverage/build");
        job.run(&format!("rm -rf {RUNS} {DIRECTORY}/programs.json && mkdir -p {RUNS}"))?;
        let mut build = |name: &str| {
            cargo(&mut job, &format!("build --bin {name}"), false)?.pop().context("cargo built no program")
        };
        let quorate = build("quorate")?;
        let deployment = build("quorate-deployment")?;
        let quick = build_test(&mut job, "quick")?;
        let replacement = build_test(&mut job, "runtime-refinement")?;
        let tests = cargo(&mut job, &format!("test --no-run {TEST_PACKAGES}"), true)?;

        let programs =
            Programs { checksum: checksum(sources), quorate, deployment, quick, replacement, tests };
        fs::write(root.join(DIRECTORY).join("programs.json"), serde_json::to_string_pretty(&programs)?)?;
        Ok(programs)
    }

    /// The programs of the last measurement.
    pub(super) fn load(root: &Path, sources: &Files) -> Result<Programs> {
        let text = fs::read_to_string(root.join(DIRECTORY).join("programs.json"))
            .context("there is no measurement to resume")?;
        let programs: Programs = serde_json::from_str(&text)?;
        ensure!(programs.checksum == checksum(sources), "cannot resume: {CORE} has changed since the build");
        Ok(programs)
    }
}

/// Builds the test program that runs the checks of plain `cargo test`.
pub(super) fn build_quick_test(job: &Job<'_>) -> Result<Program> {
    print(&format!("building in {DIRECTORY}"));
    let mut job = job.child("coverage/build");
    job.run(&format!("mkdir -p {RUNS}"))?;
    build_test(&mut job, "quick")
}

fn build_test(job: &mut Job<'_>, name: &str) -> Result<Program> {
    let mut programs = cargo(job, &format!("test --no-run --workspace --test {name}"), true)?;
    programs.pop().context("cargo built no test program")
}

/// Runs a cargo command with counters in the core, and returns the programs or the tests that it builds.
fn cargo(job: &mut Job<'_>, command: &str, is_test: bool) -> Result<Vec<Program>> {
    fs::write(job.root.join(DIRECTORY).join("rustc-wrapper"), WRAPPER)?;
    job.run(&format!("chmod +x {DIRECTORY}/rustc-wrapper"))?;

    let messages = format!("{DIRECTORY}/cargo.json");
    job.run(&format!(
        "RUSTC_WORKSPACE_WRAPPER=\"$PWD/{DIRECTORY}/rustc-wrapper\" cargo {command} --locked \
         --target-dir {DIRECTORY} --message-format json-render-diagnostics > {messages}"
    ))?;
    Ok(executables(job.root, &fs::read(job.root.join(messages))?, is_test))
}

fn executables(root: &Path, messages: &[u8], is_test: bool) -> Vec<Program> {
    let program = |message| match message {
        Message::CompilerArtifact(artifact) if artifact.profile.test == is_test => Some(Program {
            path: tree::relative(root, artifact.executable?.as_ref()),
            package: tree::relative(root, artifact.manifest_path.parent()?.as_ref()),
            name: artifact.target.name,
        }),
        _ => None,
    };
    Message::parse_stream(messages).flatten().filter_map(program).collect()
}

fn checksum(sources: &Files) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    for (path, text) in sources {
        hasher.update(path.as_bytes());
        hasher.update(text.as_bytes());
    }
    hasher.finalize()
}
