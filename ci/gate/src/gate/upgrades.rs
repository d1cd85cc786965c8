//! Moves a loaded cluster of the runtime from the last release to this tree, one member at a time.

use super::release;
use crate::job::{Job, quote};
use anyhow::{Context, Result};
use cargo_metadata::Message;
use cargo_metadata::camino::Utf8PathBuf;

/// The sources of the release. Its target directory is beside them.
const SOURCES: &str = "target/quorate/release/sources";

pub(super) fn run(job: &mut Job<'_>) -> Result<()> {
    let released = quote(build_soak_test(job)?)?;
    job.run(&format!("cargo test --workspace --locked --test runtime-soak -- upgrade {released}"))?;
    Ok(())
}

/// Builds the test `runtime-soak` of the release, and returns its path. That program can also act as one replica.
fn build_soak_test(job: &mut Job<'_>) -> Result<Utf8PathBuf> {
    release::unpack(job, release::COMMIT, SOURCES)?;
    let output = job.run(&format!(
        "cd {SOURCES} && CARGO_PROFILE_DEV_OPT_LEVEL=0 cargo test --locked --target-dir ../target \
         -p quorate-runtime --test runtime-soak --no-run --message-format json-render-diagnostics"
    ))?;
    let program = Message::parse_stream(output.as_bytes()).flatten().find_map(|message| match message {
        Message::CompilerArtifact(artifact) if artifact.target.name == "runtime-soak" => artifact.executable,
        _ => None,
    });
    program.context("cargo built no test program")
}
