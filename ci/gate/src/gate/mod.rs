//! The steps of the two CI gates: the fast one before each merge, and the deep one that takes hours.
//!
//! All steps of the fast gate share one build, so none may change a profile or the features of a dependency. For the same
//! reason a program is selected with `--bin` and never with `-p`, which would resolve features for that package alone.

mod checks;
mod commands;
mod explorer;
mod install;
mod plan;
mod record;
mod runner;
mod server;
#[cfg(all(test, unix))]
mod tests;
mod tiers;

use crate::cli::Command;
use crate::{coverage, interface, mutants, tidy};
use anyhow::Result;
use clap::{CommandFactory, FromArgMatches};
use plan::{Plan, Step};
use record::Record;
use runner::Runner;
use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

/// The time limit of each step or part of the deep gate.
const STEP_LIMIT: Duration = Duration::from_secs(40 * 60);

/// The steps that must pass before a merge.
///
/// `cargo test` and the browser mostly keep one core busy, so another lane runs beside each. Only one cargo command can
/// compile at a time, so the steps that compile share a lane.
const FAST: Plan = &[
    // The build embeds the explorer's page, so nothing may compile while `explorer-build` rewrites it.
    &[&[
        Step::shell("format", "cargo fmt --all -- --check -l"),
        Step::new("tidy", |job| tidy::run(job.root).map(|advice| job.notes = advice)),
        Step::new("explorer-build", explorer::build),
    ]],
    &[
        &[BUILD],
        &[
            Step::new("explorer-types", |job| explorer::npm(job, "check")),
            Step::new("explorer-test", |job| explorer::npm(job, "test")),
            Step::new("explorer-browser", |job| explorer::npm(job, "browser")),
        ],
    ],
    &[
        &[
            Step::new("test", checks::test).needs("build"),
            Step::new("check", checks::full_tier).needs("build"),
        ],
        &[
            Step::shell(
                "lint",
                "cargo clippy --workspace --locked --all-targets --all-features --keep-going --message-format short -- -D warnings",
            ),
            Step::new("docs", interface::step).aliases(&["interface"]),
            Step::new("claims", mutants::claims::step),
            Step::new("mutants", mutants::step).aliases(&["kills"]),
            BENCH_SMOKE.only_if_named(),
            PACKAGE.only_if_named(),
        ],
    ],
];

/// The steps that take too long to run for every change. The searches need most of the memory, so there is one lane.
const DEEP: Plan = &[&[&[
    Step::shell("check-build", "cargo build --release --locked --bin quorate"),
    Step::in_parts("check", tiers::check_parts, tiers::check).needs("check-build"),
    BUILD,
    Step::in_parts("test", tiers::test_parts, tiers::test).needs("build"),
    Step::shell("first-release", "cargo test --workspace --locked --test first_release"),
    Step::shell("shell-defects", "impl/tests/server/defects/run"),
    // The memory of a simulated server is never freed, so 200 runs take eight processes.
    Step::shell(
        "server-simulation",
        "for _ in $(seq 8); do QUORATE_TIER=full cargo test --workspace --locked --test simulation || exit; done",
    ),
    Step::shell("deployment", "cargo run --release --locked --bin quorate-deployment -- --hours 50"),
    Step::in_parts("deployment-mutants", mutants::deployment::ids, mutants::deployment::run),
    Step::shell("async-crates", "cd checks/tokio/crates && cargo test --locked --no-fail-fast"),
    Step::new("patroni", server::patroni),
    Step::new("prometheus", server::prometheus),
    Step::new("traefik", server::traefik),
    Step::shell(
        "balancer",
        "QUORATE_SCENARIOS=2000 cargo test --release --locked --test drawn -- --nocapture",
    ),
    Step::shell("soak", "cargo test --workspace --locked --test soak"),
    Step::shell("runtime-soak", "cargo test --workspace --locked --test runtime-soak"),
    Step::in_parts("fuzz", server::fuzzers, server::fuzz),
    Step::in_parts("claims", mutants::claims::models, mutants::claims::run_model),
    Step::in_parts("mutants", mutants::programs, mutants::run_program)
        .aliases(&["kills", "generated-mutants"]),
    Step::new("tested-mutants", mutants::tested::run),
    Step::shell("proptest", "QUORATE_SEED=$(date +%s) cargo test --workspace --locked --test quick proptest"),
    Step::new("coverage-build", coverage::build_step),
    Step::new("coverage", coverage::step).needs("coverage-build"),
    BENCH_SMOKE.needs("build"),
    PACKAGE,
    Step::in_parts("install", install::sources, install::install),
    Step::in_parts("commands", commands::pages, |job, page| commands::run(job, page, parse)).needs("build"),
]]];

const BUILD: Step = Step::shell("build", "cargo test --workspace --locked --no-run");

/// Runs each bench once. It uses the test profile, because the bench profile would compile every package
/// again.
const BENCH_SMOKE: Step = Step::shell(
    "bench-smoke",
    "cargo test --workspace --locked --bench '*' && cargo test --locked -p quorate-benches --doc \
     && cargo run --locked --bin engine_peers -- measure 2pc-8-u64 quorate-liveness 1 \
     && cargo run --locked --bin engine_peers -- measure abd-3-2-fifo quorate 1",
);

const PACKAGE: Step = Step::new("package", install::package);

/// Parses the command line, and validates the names of its steps.
pub(crate) fn parse(arguments: Vec<OsString>) -> Result<Command, clap::Error> {
    let mut parser = Command::command();
    for (gate, plan) in [("fast", FAST), ("deep", DEEP)] {
        let resolve = move |name: &str| plan::resolve(plan, name);
        let help = format!("Steps: {}", plan::step_names(plan));
        parser = parser.mut_subcommand(gate, |gate| {
            gate.after_help(help).mut_arg("only", |only| only.value_parser(resolve))
        });
    }
    Command::from_arg_matches(&parser.try_get_matches_from(arguments)?)
}

/// Runs the named steps of the fast gate, or all.
pub(crate) fn fast(root: &Path, names: &[String]) -> Result<()> {
    Runner::new(root, names).run(FAST)
}

/// Runs the named steps of the deep gate, or all. Those that have passed at this commit run only if `again` is set.
pub(crate) fn deep(root: &Path, names: &[String], again: bool) -> Result<()> {
    let record = Some(Record::open(root)?);
    Runner { root, names, limit: Some(STEP_LIMIT), record, again }.run(DEEP)
}

/// Prints the record of the named steps of the deep gate, or of all.
pub(crate) fn deep_status(root: &Path, names: &[String]) -> Result<()> {
    let all: Vec<String> = plan::steps(DEEP).map(|step| step.name.to_owned()).collect();
    record::show(root, if names.is_empty() { &all } else { names })
}
