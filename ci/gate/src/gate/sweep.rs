//! Runs the property tests against models on many fresh seeds. A defect that one seed in ten meets would pass a single one.

use crate::job::Job;
use anyhow::{Context, Result, ensure};
use std::time::{SystemTime, UNIX_EPOCH};

const PARTS: u32 = 10;

/// The filters of `cargo test --test quick`, each with its seeds in one part. `paxos-replica` draws the most kinds of
/// incident, so it gets three times the seeds of the others in all.
const TESTS: [(&str, u64); 2] = [("proptest", 10), ("proptest::paxos-replica", 20)];

pub(super) fn parts(_: &mut Job<'_>) -> Result<Vec<String>> {
    Ok((1..=PARTS).map(|part| part.to_string()).collect())
}

pub(super) fn run_part(job: &mut Job<'_>, part: &str) -> Result<()> {
    ensure!(parts(job)?.iter().any(|known| known == part), "expected a part from 1 to {PARTS}, got {part}");
    run_tenth(job)
}

/// The seeds follow the clock, so no two parts share one. A failure prints the command with its seed.
pub(super) fn run_tenth(job: &mut Job<'_>) -> Result<()> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).context("the clock is before 1970")?;
    let mut next_seed = now.as_secs() * 100;

    for (filter, count) in TESTS {
        for seed in next_seed..next_seed + count {
            let output = job
                .run(&format!("QUORATE_SEED={seed} cargo test --workspace --locked --test quick {filter}"))?;
            ensure!(!output.contains("running 0 tests"), "no test matches {filter}");
        }
        next_seed += count;
    }
    Ok(())
}
