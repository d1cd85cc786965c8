//! Runs each check of a registry as a test.

use super::report::{failure, glance};
use super::summary::Summary;
use super::{context, cores, explore, folder, tier};
use crate::check::{Check, Context};
use crate::judge::{Conclusion, Identity, Judgement, Outcome};
use crate::registry::Registry;
use crate::trace::Origin;
use crate::user_code::guard::{hush, note_place};
use libtest_mimic::{Arguments, Failed, Trial};
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Mutex, PoisonError};
use std::{env, fs, io};

/// A failure prints the state changes of this many final steps. One defect often fails many checks.
const DETAILED: usize = 3;

/// The `main` function of a test program that runs each quick check of `registry` as a test, with the name
/// `protocol::model::kind::scope`. It takes libtest's filters and flags. A search without its own limits is cut at
/// [`LIMITS`](super::LIMITS).
///
/// ```no_run
/// // tests/checks.rs, with `[[test]]`, `name = "checks"` and `harness = false` in Cargo.toml
/// use quorate::prelude::*;
///
#[doc = include_str!("../../snippets/count.rs")]
///
/// fn main() -> std::process::ExitCode {
///     let mut registry = Registry::new("checks", "Models of counters.");
///     registry.add(Search::new("counting", "count", Count, Form::serde()).violated("small", 7));
///     quorate::test::main(registry)
/// }
/// ```
///
/// The tests end with a summary: what holds for each protocol and in each [cell of its matrix](Registry::matrix_cell),
/// what was not evaluated, and the command that opens the results in the explorer. `--nocapture` and `--show-output`
/// also print the result of each check.
///
/// | variable | effect |
/// |---|---|
/// | `QUORATE_EXPLORE` | [serves the explorer](super#the-explorer) with the stored results. If there are none, or a filter selects checks, those run first |
/// | `QUORATE_TIER` | `full` or `deep` adds the checks up to that [tier] |
/// | `QUORATE_THREADS` | the number of [threads that the checks share](super#threads); by default each has only its own |
/// | `QUORATE_SEED` | the first seed of each random check that expects no violation |
/// | `QUORATE_RESULTS` | names a folder in which each test writes its results, as `check --json` prints them |
///
/// # Panics
/// If the registry has no check of the selected tiers.
pub fn main(registry: Registry) -> ExitCode {
    main_except(registry, &[])
}

/// Like [`main`], without tests for the checks that are `tested_elsewhere`.
///
/// # Panics
/// If no check of the selected tiers is left.
pub fn main_except(mut registry: Registry, tested_elsewhere: &[Check]) -> ExitCode {
    registry.test_command = Some(explore::test_command());
    let mut arguments = Arguments::from_args();
    // libtest reads this variable, and a simulation with fresh statics relies on that.
    arguments.test_threads =
        arguments.test_threads.or_else(|| env::var("RUST_TEST_THREADS").ok()?.parse().ok());
    let ports = explore::ports().filter(|_| !arguments.list);
    // A test must own its data. This runs once in a process.
    let runner: &'static Runner = Box::leak(Box::new(Runner {
        registry,
        is_verbose: arguments.nocapture || arguments.show_output,
        finished: Mutex::default(),
    }));

    let mut tests = Vec::new();
    for check in runner.registry.checks() {
        let has_test = tested_elsewhere.iter().any(|other| other.identity() == check.identity());
        if check.tier() <= tier() && !has_test {
            tests.push(Trial::test(test_name(check), move || runner.test(check)));
        }
    }
    assert!(!tests.is_empty(), "expected a check of the {} tier", tier().name());

    if let Some(ports) = &ports
        && arguments.filter.is_none()
        && runner.registry.has_results(&folder())
    {
        explore::serve(&runner.registry, ports, "These are the results of the last run.", None);
    }

    let code = run_quietly(&arguments, tests);
    let finished = runner.finished.lock().unwrap_or_else(PoisonError::into_inner);
    if finished.is_empty() {
        return code;
    }

    let summary = Summary::of(&runner.registry, &finished, runner.is_verbose);
    match &ports {
        Some(ports) => explore::serve(&runner.registry, ports, &summary.to_string(), first_trace(&finished)),
        None => eprintln!(
            "{summary}To browse the results and step through the runs: {}\n",
            explore::command(None)
        ),
    }
    code
}

/// Defective code can panic in thousands of states. The failed test reports the panic once, with a run.
fn run_quietly(arguments: &Arguments, tests: Vec<Trial>) -> ExitCode {
    hush();
    if arguments.nocapture {
        return libtest_mimic::run(arguments, tests).exit_code();
    }

    let hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(note_place));
    let conclusion = libtest_mimic::run(arguments, tests);
    std::panic::set_hook(hook);
    conclusion.exit_code()
}

struct Runner {
    registry: Registry,
    is_verbose: bool,
    finished: Mutex<Vec<(Identity, Outcome)>>,
}

impl Runner {
    fn test(&self, check: &Check) -> Result<(), Failed> {
        let command = explore::command(Some(&test_name(check)));
        let run = |context: &Context| crate::cli::run_check(check, context, &self.registry.stem(check));
        let outcome = Origin { command: Some(command.clone()), test: None }
            .during(|| cores::run_check(&context(), &run));

        if let Some(folder) = env::var_os("QUORATE_RESULTS") {
            save(Path::new(&folder), check, &outcome)?;
        }
        if self.is_verbose && outcome.is_pass() {
            println!("{}", glance(&outcome, &test_name(check), DETAILED).text());
        }

        let failure = failure(&outcome, "", DETAILED);
        self.finished
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .push((check.identity().clone(), outcome));
        match failure {
            Some(failure) => Err(format!("{failure}\n  step through it: {command}").into()),
            None => Ok(()),
        }
    }
}

fn test_name(check: &Check) -> String {
    let Identity { protocol, model, kind, scope, .. } = check.identity();
    format!("{protocol}::{model}::{kind}::{scope}").trim_end_matches(':').replace(' ', "-")
}

/// The trace to open: that of a failure, or else the counterexample of the only check.
fn first_trace(finished: &[(Identity, Outcome)]) -> Option<&Path> {
    let traced = || finished.iter().flat_map(|(_, outcome)| &outcome.results).filter(|it| it.trace.is_some());
    let failure = traced().find(|result| result.judgement != Judgement::Met);
    let violation = traced().find(|result| finished.len() == 1 && result.conclusion == Conclusion::Violated);
    failure.or(violation)?.trace.as_deref()
}

fn save(folder: &Path, check: &Check, outcome: &Outcome) -> io::Result<()> {
    let lines: String = outcome.results.iter().map(|result| result.to_json() + "\n").collect();
    fs::write(folder.join(test_name(check).replace("::", ".") + ".jsonl"), lines)
}
