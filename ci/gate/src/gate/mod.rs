//! The steps of the two CI gates: the fast one before each merge, and the deep one that takes hours.
//!
//! All steps of the fast gate share one build, so none may change a profile or the features of a dependency. For the same
//! reason a program is selected with `--bin` and never with `-p`, which would resolve features for that package alone.

mod commands;
mod explorer;
mod install;
mod plan;
mod server;

pub(crate) use plan::{run, step_names};

use crate::job::{Job, quote};
use crate::{coverage, generated, mutants, results, tidy, tree};
use anyhow::Result;
use plan::{Plan, Step};

/// The results of the step `check` of the fast gate.
pub(crate) const CHECK_JSON: &str = "target/quorate/check.json";

/// The steps that must pass before a merge.
///
/// `cargo test` and the browser mostly keep one core busy, so another lane runs beside each. Only one cargo command can
/// compile at a time, so the steps that compile share a lane.
pub(crate) const FAST: Plan = &[
    // The build embeds the explorer's page, so nothing may compile while `explorer-build` rewrites it.
    &[&[
        Step::shell("format", "cargo fmt --all -- --check -l"),
        Step::new("tidy", |job| tidy::run(job.root).map(|advice| job.notes = advice)),
        Step::new("explorer-build", explorer::build),
    ]],
    &[
        &[Step::shell("build", "cargo test --locked --no-run")],
        &[
            Step::new("explorer-types", |job| explorer::npm(job, "check")),
            Step::new("explorer-test", |job| explorer::npm(job, "test")),
            Step::new("explorer-browser", |job| explorer::npm(job, "browser")),
        ],
    ],
    &[
        &[
            Step::shell("test", "cargo test --locked --no-fail-fast").needs("build"),
            Step::new("check", full_tier).needs("build"),
        ],
        &[
            Step::shell(
                "lint",
                "cargo clippy --locked --all-targets --all-features --keep-going --message-format short -- -D warnings",
            ),
            Step::shell("docs", "RUSTDOCFLAGS='-D warnings' cargo doc --locked --no-deps --keep-going"),
            Step::shell("interface", "cargo run --quiet --locked --bin quorate-interface -- check"),
            Step::new("claims", mutants::claims::step),
            Step::new("mutants", mutants::run_changed).alias("kills"),
            BENCH_SMOKE.only_if_named(),
            PACKAGE.only_if_named(),
        ],
    ],
];

/// The steps that take too long to run for every change. The searches need most of the memory, so there is one lane.
pub(crate) const DEEP: Plan = &[&[&[
    Step::shell(
        "check",
        "cargo run --release --locked --bin quorate -- check --deep --json target/quorate/deep.json",
    ),
    Step::shell("test", "QUORATE_TIER=full cargo test --locked --no-fail-fast"),
    Step::new("patroni", server::patroni),
    Step::new("prometheus", server::prometheus),
    Step::new("fuzz", server::fuzz),
    Step::new("claims", |job| mutants::claims::run(job.root, &[], false)),
    Step::new("mutants", |job| mutants::run(job.root, &[], false, false)).alias("kills"),
    Step::new("coverage", coverage::step),
    Step::new("generated-mutants", generated::step),
    BENCH_SMOKE,
    PACKAGE,
    Step::new("install", install::install),
    Step::new("commands", commands::run),
]]];

/// Runs each bench once. It uses the test profile, because the bench profile would compile every package
/// again.
const BENCH_SMOKE: Step = Step::shell(
    "bench-smoke",
    "cargo test --locked --bench '*' && cargo test --locked -p quorate-benches --doc",
);

const PACKAGE: Step = Step::new("package", install::package);

/// Runs the full tier of checks, and compares the results with the expected ones in the repository. It uses
/// the program that `cargo test` built, which has overflow checks.
fn full_tier(job: &mut Job<'_>) -> Result<()> {
    let program = quote(tree::metadata(job.root)?.target_directory.join("debug/quorate"))?;
    job.run(&format!("rm -f {CHECK_JSON} && {program} check --json {CHECK_JSON}"))?;
    results::compare(job.root, CHECK_JSON.as_ref())
}
