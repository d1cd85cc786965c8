//! Runs each quick check of a registry as a test with the name `protocol::model::kind::scope`.
//!
//! If `QUORATE_RESULTS` names a folder, each test writes its results there, as `check --json` does. The gate compares
//! them with the pinned ones, so it need not search these scopes again.

use libtest_mimic::{Arguments, Failed, Trial};
use quorate::registry::{Check, Context, Identity, Judgement, Outcome, Registry};
use quorate::spec::Tier;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, fs, io};

/// Runs the tests that the command line selects. The checks in `tested_elsewhere` get no test.
///
/// `target_tmpdir` is the test program's `CARGO_TARGET_TMPDIR`. Traces go to the folder beside it that `explore` shows.
pub fn run(registry: Registry, tested_elsewhere: &[Check], target_tmpdir: &Path) -> ExitCode {
    let registry: &'static Registry = Box::leak(Box::new(registry));

    let mut tests = Vec::new();
    for check in registry.checks() {
        let has_test = tested_elsewhere.iter().any(|other| other.identity() == check.identity());
        if check.tier() == Tier::Quick && !has_test {
            let traces = target_tmpdir.with_file_name("quorate").join("traces");
            tests.push(Trial::test(test_name(check), || test(registry, check, traces)));
        }
    }
    assert!(!tests.is_empty(), "expected a check of the quick tier");

    libtest_mimic::run(&Arguments::from_args(), tests).exit_code()
}

fn test_name(check: &Check) -> String {
    let Identity { protocol, model, kind, scope, .. } = check.identity();
    format!("{protocol}::{model}::{kind}::{scope}").replace(' ', "-")
}

fn test(registry: &Registry, check: &Check, traces: PathBuf) -> Result<(), Failed> {
    let context = Context { traces: Some(traces), threads: 1, ..Context::default() };
    let outcome = quorate::cli::run_check(check, &context, &registry.stem(check));

    if let Some(folder) = env::var_os("QUORATE_RESULTS") {
        save(Path::new(&folder), check, &outcome)?;
    }

    let mut report = failures(&outcome);
    if report.is_empty() {
        // libtest-mimic captures no output.
        for caveat in outcome.caveats() {
            eprintln!("quorate: {}: {caveat}", test_name(check));
        }
        return Ok(());
    }
    report.extend(outcome.lines);
    Err(report.join("\n").into())
}

fn save(folder: &Path, check: &Check, outcome: &Outcome) -> io::Result<()> {
    let lines: String = outcome.results.iter().map(|result| result.to_json() + "\n").collect();
    fs::write(folder.join(test_name(check).replace("::", ".") + ".jsonl"), lines)
}

/// Describes each result that is not the expected one.
fn failures(outcome: &Outcome) -> Vec<String> {
    let mut lines = Vec::new();
    for result in &outcome.results {
        let reason = match &result.judgement {
            Judgement::Met => continue,
            Judgement::Unmet(reason) | Judgement::Cut(reason) => reason,
        };

        lines.push(format!("{} ({}): {reason}", result.property, result.text));
        if let Some(sentence) = &result.sentence {
            lines.push(format!("  {sentence}"));
        }
        if let Some(trace) = &result.trace {
            lines.push(format!("  to see the run: cargo run -- explore {}", trace.display()));
        }
    }
    lines
}
