//! The deep steps for `quorated` that need more than cargo: Patroni and Prometheus on top of it, and the fuzzers.

use crate::job::Job;
use anyhow::{Context, Result, ensure};
use cargo_metadata::MetadataCommand;
use std::process::Command;

const FUZZ_SECONDS: u32 = 600;

/// The directory for the fuzzers' corpora, and for the inputs on which they fail.
const FUZZ_OUTPUT: &str = "target/quorate/fuzz";

/// Whether the shell command `probe` succeeds. If not, the step is skipped, or fails if `QUORATE_REQUIRE_ALL` is set.
fn require(job: &mut Job<'_>, probe: &str, missing: &'static str) -> Result<bool> {
    if Command::new("bash").args(["-c", probe]).output()?.status.success() {
        return Ok(true);
    }
    ensure!(std::env::var_os("QUORATE_REQUIRE_ALL").is_none(), "{missing}, and QUORATE_REQUIRE_ALL is set");
    job.skipped = Some(missing);
    Ok(false)
}

/// Runs Patroni and PostgreSQL on three servers.
pub(super) fn patroni(job: &mut Job<'_>) -> Result<()> {
    let probe =
        "ls /usr/bin/patroni /usr/lib/postgresql/*/bin/initdb && /usr/bin/python3 -c 'import kazoo, consul'";
    let missing = "Patroni's packages are not installed (apt-get install patroni postgresql python3-kazoo python3-consul)";
    if require(job, probe, missing)? {
        job.run("cargo test --workspace --locked --test patroni")?;
    }
    Ok(())
}

/// Lets Prometheus discover its targets from three servers.
pub(super) fn prometheus(job: &mut Job<'_>) -> Result<()> {
    if require(
        job,
        "prometheus --version",
        "Prometheus is not installed (use conda-forge's: Debian's lacks discovery through Consul)",
    )? {
        job.run("cargo test --workspace --locked --test prometheus")?;
    }
    Ok(())
}

/// Kills each of three servers for 30 s, while Traefik, the proxy and `consul lock` use hosts' agents.
pub(super) fn traefik(job: &mut Job<'_>) -> Result<()> {
    if require(job, "type traefik consul", "Traefik or Consul is not installed (conda-forge has both)")? {
        job.run("QUORATE_TRAEFIK=1 cargo test --workspace --locked --test server hosts::outages")?;
    }
    Ok(())
}

/// The names of the fuzzers.
pub(super) fn fuzzers(job: &mut Job<'_>) -> Result<Vec<String>> {
    let metadata = MetadataCommand::new().current_dir(job.root.join("impl/server/fuzz")).no_deps().exec()?;
    let targets = metadata.packages.into_iter().flat_map(|package| package.targets);
    Ok(targets.filter(|target| target.is_bin()).map(|target| target.name).collect())
}

/// Runs a fuzzer, and notes its executions and the edges that it covered. A corpus that an earlier run left is used again.
pub(super) fn fuzz(job: &mut Job<'_>, name: &str) -> Result<()> {
    if !require(job, "c++ --version", "libFuzzer needs a C++ compiler (apt-get install g++)")? {
        return Ok(());
    }
    // The fuzzers are a workspace of their own. This gives it the versions of the dependencies that the server ships with.
    job.run("cp Cargo.lock impl/server/fuzz/")?;
    let corpus = format!("../../../{FUZZ_OUTPUT}/{name}");
    let output = job.run(&format!(
        "cd impl/server/fuzz && mkdir -p {corpus} && cargo run --release --bin {name} -- {corpus} \
         -artifact_prefix={corpus}- -max_total_time={FUZZ_SECONDS} -max_len=4096 -timeout=60"
    ))?;
    let summary =
        output.lines().rfind(|line| line.contains("DONE")).context("libFuzzer printed no summary")?;
    job.notes.push(format!("{name}: {}", summary.split_whitespace().collect::<Vec<_>>().join(" ")));
    Ok(())
}
