//! The parts of the deep gate's steps `check` and `test`.

use crate::job::{Job, quote};
use crate::{listing, results, tree};
use anyhow::{Result, ensure};
use std::collections::BTreeSet;

const QUORATE: &str = "cargo run --quiet --release --locked --bin quorate --";

/// The directory for the results of the parts of `check`.
const RESULTS: &str = "target/quorate/deep";

/// The part of `test` that runs the doc tests of all packages.
const DOC_TESTS: &str = "doc";

/// The test programs that only run registered checks. The step `check` runs those.
const CHECK_RUNNERS: [&str; 2] = ["quick", "other-quick"];

/// The test program that is a part of its own, and is optimised, because its drawn machines would otherwise approach
/// the time limit. Optimising the other programs of its package would take longer than running them.
const REFERENCE: &str = "reference";
const REFERENCE_PACKAGE: &str = "quorate-harness-tests";

/// `full` for the full tier, and `PROTOCOL/deep/SCOPE` for each scope of the deep tier. The full tier is not split by
/// protocol, because the name of a protocol also selects some checks of the node.
pub(super) fn check_parts(job: &mut Job<'_>) -> Result<Vec<String>> {
    job.run(&format!("mkdir -p {RESULTS} && {QUORATE} list > {RESULTS}/list.txt"))?;
    parts_of_list(&std::fs::read_to_string(job.root.join(RESULTS).join("list.txt"))?)
}

pub(super) fn parts_of_list(list: &str) -> Result<Vec<String>> {
    let mut parts = BTreeSet::new();
    for check in listing::checks(list)? {
        parts.insert(match check.tier {
            "deep" => format!("{}/deep/{}", check.protocol, check.scope),
            _ => "full".to_owned(),
        });
    }
    Ok(Vec::from_iter(parts))
}

pub(super) fn check(job: &mut Job<'_>, part: &str) -> Result<()> {
    let selection = match part.split_once("/deep/") {
        Some((protocol, scope)) => format!("{protocol} --deep --scope {}", quote(scope)?),
        None => String::new(),
    };
    let json = format!("{RESULTS}/{}.json", part.replace('/', "-"));
    job.run(&format!("{QUORATE} check {selection} --json {}", quote(&json)?))?;

    results::require_uncut(&job.root.join(json))
}

/// Each package that has a test program, the program [`REFERENCE`], and the doc tests.
pub(super) fn test_parts(job: &mut Job<'_>) -> Result<Vec<String>> {
    let mut parts = Vec::new();
    for package in tree::metadata(job.root)?.workspace_packages() {
        if package.targets.iter().any(|target| target.test && !CHECK_RUNNERS.contains(&target.name.as_str()))
        {
            parts.push(package.name.to_string());
        }
        if package.name == REFERENCE_PACKAGE {
            parts.push(REFERENCE.to_owned());
        }
    }
    parts.push(DOC_TESTS.to_owned());
    Ok(parts)
}

/// Runs one part of the tests at the full tier.
///
/// `-p` would rebuild dependencies with other features, and `--lib` and `--doc` override `test = false` and `doctest = false`.
/// So cargo gets the whole workspace, and a runner that passes over the test programs of the other parts.
pub(super) fn test(job: &mut Job<'_>, part: &str) -> Result<()> {
    // Cargo names a test program `NAME-HASH`, and rustdoc names every doc test `rust_out`.
    let is_program = |name: &str| format!("${{0##*/}} == {}-*", name.replace('-', "_"));
    let runs_checks = CHECK_RUNNERS.map(is_program).join(" || ");
    let (targets, is_other_part) = match part {
        DOC_TESTS => ("", "${0##*/} != rust_out".to_owned()),
        REFERENCE => ("--test reference", format!("$CARGO_PKG_NAME != {REFERENCE_PACKAGE}")),
        REFERENCE_PACKAGE => ("--tests", format!("$CARGO_PKG_NAME != {part} || {}", is_program(REFERENCE))),
        package => ("--tests", format!("$CARGO_PKG_NAME != {package} || {runs_checks}")),
    };
    let runner = ["bash", "-c", &format!(r#"[[ {is_other_part} ]] || exec "$0" "$@""#)];
    let mut config = quote(format!(r#"target."cfg(all())".runner = {runner:?}"#))?;
    if part == REFERENCE {
        config += &format!(" --config profile.dev.package.{REFERENCE_PACKAGE}.opt-level=1");
    }

    let output = job.run(&format!(
        "QUORATE_TIER=full cargo test --workspace --locked --no-fail-fast {targets} --config {config}"
    ))?;

    ensure!(output.contains("test result: "), "no test program ran");
    if output.contains("SKIPPED ") {
        job.skipped = Some("a test lacks a tool; the log names it after SKIPPED");
    }
    Ok(())
}
