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

/// Marks the caveat about stateright properties that restate claims. It does not apply to our models: they derive those
/// properties from the claims, which are evaluated.
const RESTATED: &str = "claims of the same name replace";

/// Runs the tests that the command line selects. The checks in `tested_elsewhere` get no test.
///
/// `target_tmpdir` is the test program's `CARGO_TARGET_TMPDIR`. Traces go to the folder beside it that `explore` shows.
pub fn run(registry: Registry, tested_elsewhere: &[Check], target_tmpdir: &Path) -> ExitCode {
    let arguments = Arguments::from_args();
    let is_verbose = arguments.nocapture || arguments.show_output;
    let registry: &'static Registry = Box::leak(Box::new(registry));

    let mut tests = Vec::new();
    for check in registry.checks() {
        let has_test = tested_elsewhere.iter().any(|other| other.identity() == check.identity());
        if check.tier() == Tier::Quick && !has_test {
            let traces = target_tmpdir.with_file_name("quorate").join("traces");
            tests.push(Trial::test(test_name(check), move || test(registry, check, traces, is_verbose)));
        }
    }
    assert!(!tests.is_empty(), "expected a check of the quick tier");

    // Defective code can panic in thousands of states. The failed test reports the panic once, with a run.
    if !arguments.nocapture {
        std::panic::set_hook(Box::new(|_| ()));
    }
    libtest_mimic::run(&arguments, tests).exit_code()
}

fn test_name(check: &Check) -> String {
    let Identity { protocol, model, kind, scope, .. } = check.identity();
    format!("{protocol}::{model}::{kind}::{scope}").replace(' ', "-")
}

fn test(registry: &Registry, check: &Check, traces: PathBuf, is_verbose: bool) -> Result<(), Failed> {
    let context = Context { traces: Some(traces), threads: 1, ..Context::default() };
    let outcome = quorate::cli::run_check(check, &context, &registry.stem(check));

    if let Some(folder) = env::var_os("QUORATE_RESULTS") {
        save(Path::new(&folder), check, &outcome)?;
    }

    if is_verbose {
        print!("{}", describe(check, &outcome));
    }

    let mut report = failures(&outcome);
    if report.is_empty() {
        // libtest-mimic captures no output.
        for caveat in outcome.caveats().filter(|caveat| !caveat.contains(RESTATED)) {
            eprintln!("quorate: {}: {caveat}", test_name(check));
        }
        return Ok(());
    }
    report.extend(outcome.lines);
    Err(report.join("\n").into())
}

/// The scope of a check, and the verdict of each property.
fn describe(check: &Check, outcome: &Outcome) -> String {
    let mut text = format!("{}: {}\n", test_name(check), check.identity().says);
    for (name, bound) in &check.identity().bounds {
        text += &format!("  {name}: {bound}\n");
    }
    for result in &outcome.results {
        text += &format!("  {} {}: {}\n", result.conclusion.word(), result.property, result.text);
    }
    text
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
