//! The steps of the two CI gates: the fast one before each merge, and the deep one that takes hours.
//!
//! All steps of the fast gate share one build, so none may change a profile or the features of a dependency. For the same
//! reason a program is selected with `--bin` and never with `-p`, which would resolve features for that package alone.

mod checks;
mod commands;
mod explorer;
mod install;
mod manual;
mod pin;
mod plan;
mod record;
mod release;
mod runner;
mod server;
mod sweep;
#[cfg(all(test, unix))]
mod tests;
mod tiers;
mod upgrades;

pub(crate) use pin::pin;

use crate::cli::Command;
use crate::{coverage, mutants, tidy};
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
/// The tests often wait, or keep only one core busy. The steps that have no timeouts run beside them at a low priority,
/// so they fill that time without starving a test. Only one cargo command can compile at a time, so the steps that
/// compile share a lane.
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
        &[Step::new("test", checks::test).needs("build")],
        &[
            // If clippy came first, `cargo test` could not start until clippy had released the build directory.
            Step::new("search", checks::search).needs("build").in_background(),
            Step::shell(
                "lint",
                "cargo clippy --workspace --locked --all-targets --all-features --keep-going --message-format short -- -D warnings",
            )
            .in_background(),
            TLA.in_background(),
            DOCS.in_background(),
            Step::new("claims", mutants::claims::step),
            Step::new("mutants", mutants::step),
            BENCH_SMOKE.only_if_named(),
            PACKAGE.only_if_named(),
        ],
    ],
    &[&[Step::new("check", checks::compare).needs("search")]],
];

/// The steps that take too long to run for every change. The searches need most of the memory, so there is one lane.
const DEEP: Plan =
    &[&[PROGRAMS], &[PACKAGES], &[SEARCHES], &[TESTS], &[MUTANTS], &[FUZZERS], &[SEEDS], &[SWEEP]];

/// The groups of the deep gate. Each is meant to take at most two hours on two cores, including its builds.
const GROUPS: [(&str, &[Step]); 8] = [
    ("ship/programs", PROGRAMS),
    ("ship/packages", PACKAGES),
    ("strength/searches", SEARCHES),
    ("strength/tests", TESTS),
    ("strength/mutants", MUTANTS),
    ("hunt/fuzzers", FUZZERS),
    ("hunt/seeds", SEEDS),
    ("hunt/sweep", SWEEP),
];

/// Plain `cargo test`, a tenth of the sweep of seeds, the last release, and other people's programs.
const PROGRAMS: &[Step] = &[
    BUILD,
    Step::new("plain-test", checks::plain_test),
    Step::new("proptest-tenth", sweep::run_tenth),
    Step::shell("upgrade", "cargo test --workspace --locked --test upgrade"),
    Step::new("runtime-upgrade", upgrades::run),
    Step::in_parts("released-manual", manual::pages, manual::run).needs("build"),
    Step::new("patroni", server::patroni),
    Step::new("prometheus", server::prometheus),
    Step::new("traefik", server::traefik),
    Step::new("firefox", |job| explorer::npm(job, "firefox")),
    Step::new("explorer-results", |job| explorer::npm(job, "results")).needs("build"),
    Step::shell("async-crates", "cd checks/tokio/crates && cargo test --locked --no-fail-fast"),
];

const PACKAGES: &[Step] = &[
    BENCH_SMOKE.needs("build"),
    PACKAGE,
    Step::in_parts("install", install::sources, install::install),
    Step::in_parts("commands", commands::pages, |job, page| commands::run(job, page, parse)).needs("build"),
];

const SEARCHES: &[Step] = &[
    Step::shell("check-build", "cargo build --release --locked --bin quorate"),
    Step::in_parts("check", tiers::check_parts, tiers::check).needs("check-build"),
    Step::new("coverage-build", coverage::build_step),
    Step::new("coverage", coverage::step).needs("coverage-build"),
];

const TESTS: &[Step] = &[
    Step::in_parts("test", tiers::test_parts, tiers::test).needs("build"),
    Step::shell("shell-defects", "impl/server/tests/defects/run"),
];

const MUTANTS: &[Step] = &[
    Step::in_parts("claims", mutants::claims::models, mutants::claims::run_model),
    Step::in_parts("mutants", mutants::programs, mutants::run_program),
    Step::new("tested-mutants", mutants::tested::run),
    Step::in_parts("deployment-mutants", mutants::deployment::ids, mutants::deployment::run),
];

const FUZZERS: &[Step] = &[Step::in_parts("fuzz", server::fuzzers, server::fuzz)];

/// Fresh seeds, small volumes, and soak tests.
const SEEDS: &[Step] = &[
    // The memory of a simulated server is never freed, so 200 runs take eight processes.
    Step::shell(
        "server-simulation",
        "for _ in $(seq 8); do QUORATE_TIER=full cargo test --workspace --locked --test simulation || exit; done",
    ),
    Step::shell("deployment", "cargo run --release --locked --bin quorate-deployment -- --hours 50"),
    Step::shell(
        "balancer",
        "QUORATE_SCENARIOS=2000 cargo test --release --locked -p quorate-traffic --test drawn -- --nocapture",
    ),
    Step::shell("volumes", "cargo test --workspace --locked --test volumes"),
    Step::shell("soak", "cargo test --workspace --locked --test soak"),
    Step::shell("runtime-soak", "cargo test --workspace --locked --test runtime-soak"),
];

/// The property tests against models, on a hundred fresh seeds.
const SWEEP: &[Step] = &[Step::in_parts("proptest", sweep::parts, sweep::run_part).needs("build")];

const BUILD: Step = Step::shell("build", "cargo test --workspace --locked --no-run");

/// `quorate-tla` is a workspace of its own, which `format`, `test` and `lint` do not reach.
const TLA: Step = Step::shell(
    "tla",
    "cd checks/tla && cargo fmt -- --check -l && cargo test --locked --no-fail-fast \
     && cargo clippy --locked --all-targets --message-format short -- -D warnings",
);

/// Runs rustdoc on both workspaces.
///
/// `cargo clippy -- -D warnings` sets the last two variables. They are a part of each library's fingerprint, so without
/// them `cargo doc` would check our libraries again after the steps `lint` and `tla`.
const DOCS: Step = Step::shell(
    "docs",
    "export RUSTDOCFLAGS='-D warnings' RUSTC_WORKSPACE_WRAPPER=\"$(rustc --print sysroot)/bin/clippy-driver\" \
     CLIPPY_ARGS=-D__CLIPPY_HACKERY__warnings__CLIPPY_HACKERY__ \
     && cargo doc --workspace --locked --no-deps --keep-going && cd checks/tla && cargo doc --locked --no-deps",
);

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
    let fast_help = format!("Steps: {}", plan::names(plan::steps(FAST)));
    let groups = GROUPS.map(|(group, steps)| format!("\n  {group}: {}", plan::names(steps)));
    let deep_help = format!("Groups and their steps:{}", groups.concat());

    let fast_step = |name: &str| plan::resolve(FAST, name);
    let deep_step = |name: &str| match steps_of_group(name).next() {
        Some(_) => Ok(name.to_owned()),
        None => plan::resolve(DEEP, name),
    };
    let parser = Command::command()
        .mut_subcommand("fast", |fast| {
            fast.after_help(fast_help).mut_arg("only", |only| only.value_parser(fast_step))
        })
        .mut_subcommand("deep", |deep| {
            deep.after_help(deep_help).mut_arg("only", |only| only.value_parser(deep_step))
        });
    Command::from_arg_matches(&parser.try_get_matches_from(arguments)?)
}

/// The steps of a group such as `ship/packages`, or of all groups below a name such as `ship`.
fn steps_of_group(name: &str) -> impl Iterator<Item = &'static Step> {
    let groups = GROUPS.into_iter().filter(move |(group, _)| plan::is_below(group, name));
    groups.flat_map(|(_, steps)| steps)
}

/// Replaces each group among `names` by its steps.
fn expand_groups(names: &[String]) -> Vec<String> {
    let mut expanded = Vec::new();
    for name in names {
        let steps = Vec::from_iter(steps_of_group(name).map(|step| step.name.to_owned()));
        expanded.extend(if steps.is_empty() { vec![name.clone()] } else { steps });
    }
    expanded
}

/// Runs the named steps of the fast gate, or all.
pub(crate) fn fast(root: &Path, names: &[String]) -> Result<()> {
    Runner::new(root, names).run(FAST)
}

/// Runs the named groups and steps of the deep gate, or all. Those that have passed at this commit run only if `again`
/// is set.
pub(crate) fn deep(root: &Path, names: &[String], again: bool) -> Result<()> {
    let record = Some(Record::open(root)?);
    Runner { root, names: &expand_groups(names), limit: Some(STEP_LIMIT), record, again }.run(DEEP)
}

/// Prints the record of the named groups and steps of the deep gate, or of all.
pub(crate) fn deep_status(root: &Path, names: &[String]) -> Result<()> {
    let all = plan::steps(DEEP).map(|step| step.name.to_owned()).collect();
    record::show(root, &if names.is_empty() { all } else { expand_groups(names) })
}
