//! Builds the test program `quick` with counters in the core, runs it, and exports its counts with `llvm-cov`.

use super::CORE;
use super::counts::{self, Coverage};
use super::tools::Tools;
use crate::job::{Job, quote};
use crate::tree::Files;
use anyhow::{Context, Result, ensure};
use cargo_metadata::{Artifact, Message};
use std::fs;
use std::path::Path;

/// The directory of the instrumented build.
const DIRECTORY: &str = "target/coverage";

/// The directory of the profiles and their counts.
const RUNS: &str = "target/coverage/runs";

/// Cargo compiles the packages of the workspace through this script. Only the core gets counters. The other packages
/// need the flag too, or the core's generic and inline functions lose their counters there.
const WRAPPER: &str = r#"#!/bin/sh
export RUSTC_BOOTSTRAP=1
case "$CARGO_CRATE_NAME" in
"") exec "$@" ;;
quorate_core) exec "$@" -Cinstrument-coverage -Zcoverage-options=branch ;;
*) exec "$@" -Cinstrument-coverage -Zcoverage-options=branch '-Zcrate-attr=feature(coverage_attribute)' '-Zcrate-attr=coverage(off)' ;;
esac
"#;

/// The name and the arguments of each run. The first only builds the scopes, as the second does before it checks them.
/// The counters are atomic, so several threads would contend for them.
const PROFILES: [(&str, &str); 2] =
    [("baseline", "--list"), ("checks", "--test-threads 1 --skip ::planted::")];

/// Builds the program, and returns cargo's description of it.
pub(super) fn build(job: &mut Job<'_>) -> Result<Artifact> {
    let wrapper = format!("{DIRECTORY}/rustc-wrapper");
    let messages = format!("{DIRECTORY}/cargo.json");
    fs::create_dir_all(job.root.join(DIRECTORY))?;
    fs::write(job.root.join(&wrapper), WRAPPER)?;
    job.run(&format!(
        "chmod +x {wrapper} && RUSTC_WORKSPACE_WRAPPER=\"$PWD/{wrapper}\" cargo test --no-run --workspace --locked \
         --test quick --target-dir {DIRECTORY} --message-format json-render-diagnostics > {messages}"
    ))?;

    let test = |message| match message {
        Message::CompilerArtifact(artifact) if artifact.profile.test => Some(artifact),
        _ => None,
    };
    let messages = fs::read(job.root.join(messages))?;
    Message::parse_stream(&messages[..]).flatten().find_map(test).context("cargo built no test program")
}

/// Builds and runs the program, and replaces the counts of the last measurement. A failed check is an error.
pub(super) fn record(job: &mut Job<'_>, tools: &Tools, sources: &Files) -> Result<()> {
    job.run(&format!("rm -rf {RUNS} && mkdir -p {RUNS}"))?;
    let artifact = build(job)?;
    let program = quote(artifact.executable.context("the test has no executable")?)?;
    let package = quote(artifact.manifest_path.with_file_name(""))?;

    let Tools { cov, profdata } = tools;
    for (name, arguments) in PROFILES {
        let stem = quote(job.root.join(RUNS).join(name))?;
        let export = format!("{cov} export -skip-functions -instr-profile {stem}.profdata {program}");
        job.run(&format!("cd {package} && LLVM_PROFILE_FILE={stem}.profraw {program} {arguments}"))?;
        job.run(&format!("{profdata} merge -sparse {stem}.profraw -o {stem}.profdata"))?;
        job.run(&format!("{export} -format lcov > {stem}.lcov && {export} -skip-expansions > {stem}.json"))?;
    }

    // This file is written last, so it also marks the measurement as finished.
    Ok(fs::write(job.root.join(RUNS).join("checksum"), checksum(sources))?)
}

/// The coverage that the last measurement found.
pub(super) fn read(root: &Path, sources: &Files) -> Result<Coverage> {
    let read = |file: &str| fs::read_to_string(root.join(RUNS).join(file));
    let measured = read("checksum").context("there is no measurement to resume")?;
    ensure!(measured == checksum(sources), "cannot resume: {CORE} has changed since the measurement");

    let [baseline, checks] = PROFILES
        .map(|(name, _)| counts::parse(&read(&format!("{name}.lcov"))?, &read(&format!("{name}.json"))?));
    Coverage::new(&baseline?, &checks?)
}

/// The line numbers in the counts refer to the source with this checksum.
fn checksum(sources: &Files) -> String {
    let mut hasher = crc32fast::Hasher::new();
    for (path, text) in sources {
        hasher.update(path.as_bytes());
        hasher.update(text.as_bytes());
    }
    hasher.finalize().to_string()
}
