//! Moves a loaded cluster of the runtime from earlier releases to this one, with the rollbacks that the guide allows.

use crate::job::{Job, quote};
use anyhow::{Context, Result};
use cargo_metadata::Message;
use cargo_metadata::camino::Utf8PathBuf;

/// The directory for the sources of the releases, and for the target directory that they share.
const SOURCES: &str = "target/quorate/releases";

struct Release {
    version: &'static str,
    commit: &'static str,
    /// The mode of the test `runtime-soak`. Only `rollback` returns to the release after all members have left it.
    mode: &'static str,
}

const RELEASES: [Release; 4] = [
    Release { version: "0.1.10", commit: "0288d0b4a16b5b2272158333f2f034da0ae468d6", mode: "upgrade" },
    Release { version: "0.1.11", commit: "8c267fb9a0ece34f0440e347960a31f45ae86016", mode: "rollback" },
    Release { version: "0.1.12", commit: "b9df0e67d107f3afcd860e6aacc9fd5d2aef4bb2", mode: "rollback" },
    Release { version: "0.1.13", commit: "5ccd3da912e753f60c0c8ecc91a43d4e204de468", mode: "rollback" },
];

pub(super) fn versions(_: &mut Job<'_>) -> Result<Vec<String>> {
    Ok(RELEASES.iter().map(|release| release.version.to_owned()).collect())
}

pub(super) fn run(job: &mut Job<'_>, version: &str) -> Result<()> {
    let release = RELEASES.iter().find(|release| release.version == version);
    let Release { commit, mode, .. } = release.with_context(|| format!("unknown release {version}"))?;

    let earlier = quote(build_soak_test(job, commit)?)?;
    job.run(&format!("cargo test --workspace --locked --test runtime-soak -- {mode} {earlier}"))?;
    Ok(())
}

/// Builds the test `runtime-soak` of a commit, and returns its path. That program can also act as one replica.
fn build_soak_test(job: &mut Job<'_>, commit: &str) -> Result<Utf8PathBuf> {
    // Without `-m` the files would keep their old times, and cargo would reuse the crates of another release.
    let directory = format!("{SOURCES}/{commit}");
    job.run(&format!("mkdir -p {directory} && git archive {commit} | tar -xm -C {directory}"))
        .context("this step needs a clone with the full history")?;

    let output = job.run(&format!(
        "cd {directory} && CARGO_PROFILE_DEV_OPT_LEVEL=0 cargo test --locked --target-dir ../target \
         -p quorate-runtime --test runtime-soak --no-run --message-format json-render-diagnostics"
    ))?;
    let program = Message::parse_stream(output.as_bytes()).flatten().find_map(|message| match message {
        Message::CompilerArtifact(artifact) if artifact.target.name == "runtime-soak" => artifact.executable,
        _ => None,
    });
    program.context("cargo built no test program")
}
