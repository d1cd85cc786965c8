//! Helpers that run a check from a `#[test]` function in one line, and panic if it fails.
//!
//! A check that passes prints its [caveats](Outcome::caveats) in a way that `cargo test` does not capture.
//!
//! ```should_panic
//! use quorate::prelude::*;
//!
#![doc = include_str!("../snippets/count.rs")]
//!
//! quorate::test::complete(Count); // panics, and lists the seven steps
//! ```
//!
//! [`main`] runs all checks of a registry as tests.
//!
//! # The explorer
//!
//! A failed search or check prints a command such as `QUORATE_EXPLORE=1 cargo test --workspace --test lock -- --exact mutex`.
//! With that variable, the test serves the explorer with its model instead of panicking, so that you can take other steps
//! from any state of the run. The value 1 means port 7777, or a free one if that is taken. Any larger value is the port.
//! A check that passes is served too. `QUORATE_EXPLORE_SKIP=N` lets the first N checks of a test pass without that.

mod delegated;
mod explore;
mod regression;
mod report;
mod rerun;
mod runner;
mod summary;
mod timed;
mod written;

pub use regression::{replay, replay_or_search};
// Only exported tests call these.
#[doc(hidden)]
pub use regression::{replay_by_place, replay_by_text};
pub(crate) use report::{look, save, steps_of};
#[doc(hidden)]
pub use rerun::{redraw_in, replay_in};
pub use runner::{main, main_except};
pub use timed::timed_runs;
pub(crate) use written::Written;

use crate::caveats;
use crate::engine::{Ended, Limits, Options, Report, Stop, search_with};
use crate::escape::{file_name, printable};
use crate::graph_limit::POSTPONED;
use crate::guard::hush;
use crate::plural::plural;
use crate::refine::{OnWorld, Refinement, Refines};
use crate::registry::{Check, Conclusion, Context, Judgement, Lent, Outcome, PropertyResult, TEST};
use crate::stated::titled;
use crate::trace::{CheckInfo, Form, Trace};
use crate::validate::{Validation, Validator};
use crate::verdict::{Run, Verdict};
use crate::world::WorldModel;
use explore::Turn;
use quorate_spec::{Spec, Tier};
use std::fmt::{Debug, Write};
use std::hash::Hash;
use std::io::{IsTerminal, stderr};
use std::path::{Path, PathBuf};

/// The default limits of searches in tests, so that an unbounded model neither hangs a test nor exhausts memory.
pub const LIMITS: Limits =
    Limits { states: Some(5_000_000), depth: None, seconds: None, bytes: Some(4 << 30), process: None };

/// A model with fewer states than this is searched to its end even after a violation.
const SMALL: u64 = 20_000;

/// Logs, effects and state changes are printed only for this many final steps, because a random run can be very long.
const DETAILED: usize = 20;

/// The tier that tests should search: [`Tier::Quick`], unless the environment variable `QUORATE_TIER` is `full`
/// or `deep`.
///
/// ```
/// use quorate::prelude::*;
///
/// let clients = quorate::test::tier().select([(Tier::Quick, 2), (Tier::Full, 3)]);
/// assert_eq!(clients[0], 2);
/// ```
///
/// # Panics
/// If the variable has another value.
pub fn tier() -> Tier {
    let Some(name) = std::env::var_os("QUORATE_TIER") else { return Tier::Quick };
    let named = [Tier::Quick, Tier::Full, Tier::Deep].into_iter().find(|tier| name == tier.name());
    named.unwrap_or_else(|| panic!("QUORATE_TIER must be quick, full or deep, got {name:?}"))
}

/// Searches `model` exhaustively, and returns the report. Panics unless the search is complete, every claim was
/// triggered and holds (or is reached), and every kind of action was taken.
///
/// The panic message gives the reason, the steps of the run, the path of an HTML page that shows the run, and the
/// command that [opens it with its model](self#the-explorer). The trace file is next to that page.
/// One line on stderr gives the bounds, the number of states and the depth. On a
/// terminal, a long search shows its progress.
///
/// The search stops soon after its first violation. It is cut at [`LIMITS`], 5 million states or 4 GiB; for a larger model
/// see [`complete_within`].
///
/// # Panics
/// If any result is not green.
#[track_caller]
pub fn complete<M>(model: M) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    complete_within(model, LIMITS)
}

/// Like [`complete`], with custom limits. `Limits::default()` is unlimited.
///
/// # Panics
/// If any result is not green.
#[track_caller]
pub fn complete_within<M>(model: M, limits: Limits) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    must_pass(model, Form::debug(), limits, None)
}

/// Like [`complete`], but accepts a search of only the runs that leave a default order at most `deviations` times: see
/// [`Spec::default_order`]. Even a passing test prints the bound.
///
/// For other limits or an expected violation, pass a search with
/// [`Search::deviations`](crate::registry::Search::deviations) to [`check`].
///
/// # Panics
/// If a claim is violated, if the runs within the bound miss a trigger, a goal or a kind of action, if the model has a
/// liveness claim, or if [`LIMITS`] cut the search.
#[track_caller]
pub fn within_deviations<M>(model: M, deviations: u8) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    must_pass(model, Form::debug(), LIMITS, Some(deviations))
}

#[track_caller]
fn must_pass<M>(model: M, form: Form<M>, limits: Limits, deviations: Option<u8>) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    hush();
    let _silence = crate::logs::silence();
    let turn = Turn::next();
    let name = short_name::<M>();
    let lend = |runs: &[&Run<M>], borrower: &mut dyn FnMut(&Lent)| {
        Lent::during((&model, form), [&name, &test_name().unwrap_or_default()], runs, borrower);
    };
    let rerun = rerun::wanted(&turn);
    if let Some(rerun) = &rerun {
        lend(&[], &mut |lent| rerun.replay(&lent.check()));
    }

    let report = search_until_violated(&model, limits, deviations);
    let failures = failures(&report);
    let verdict = if failures.is_empty() { "" } else { "FAILED" };
    let bounds = [verdict.to_owned(), name.clone(), model.bounds(), report.summary()];
    let bounds = bounds.iter().filter(|part| !part.is_empty()).map(|part| printable(part));
    eprintln!("quorate: {}", bounds.collect::<Vec<_>>().join(": "));
    for line in report.remarks.lines.iter().filter(|line| !failures.is_empty() || !caveats::is_caveat(line)) {
        eprintln!("  {}", printable(line));
    }
    if failures.is_empty() {
        caveats::show(&report.remarks.lines);
        if rerun.is_some() {
            rerun::end(None);
        }
        if turn.serves_pass() {
            lend(&[], &mut |lent| turn.serve_pass(Some(lent.check()), None));
        }
        return report;
    }
    let mut message = format!("{name}:");
    for failure in &failures {
        let _ = write!(message, "\n  {}", printable(failure));
    }
    if limits == LIMITS && deviations.is_none() && matches!(report.ended, Ended::Bounded { .. }) {
        message.push_str(
            "\n  (these are the default limits of quorate::test; use complete_within to change them)",
        );
    }
    let assumptions = failed_assumptions(&report);

    let (findings, runs): (Vec<_>, Vec<_>) = bad_runs(&report).into_iter().unzip();
    lend(&runs, &mut |lent| {
        let growth = if report.is_too_large() { lent.growth(&|| model.growth()) } else { None };
        for line in growth.iter().flat_map(|why| why.lines()) {
            let _ = write!(message, "\n  {}", printable(line));
        }
        message.push_str(&assumptions);
        add_traces(&mut message, lent, &turn, &name, &findings);
    });
    panic!("{message}");
}

/// Saves the trace of each finding, adds its steps to `message`, and offers the explorer.
fn add_traces(message: &mut String, lent: &Lent, turn: &Turn, model: &str, findings: &[Finding]) {
    let mut first = None;
    for (index, (property, panic)) in findings.iter().enumerate() {
        let (mut trace, problems) = lent.trace(index, property, panic.clone());
        turn.origin().add_to(&mut trace);
        for problem in problems {
            let _ = write!(message, "\n  {}", printable(&problem));
        }

        let stem = file_name(&[test_name().as_deref().unwrap_or(model), property]);
        let file = folder().join(format!("{stem}.itf.json"));
        let _ = write!(message, "\n  {}{}", printable(&trace.description), steps_of(&trace, usize::MAX));
        message.push_str(&save(&trace, &file));
        turn.written.add(&file);
        first.get_or_insert(file);
    }
    turn.offer(message, Some(lent.check()), first.as_deref());
}

/// Searches `model`, and stops at the first violation. If few states are left then, searches all of them, so that the
/// report has a verdict for every claim.
fn search_until_violated<M>(model: &M, limits: Limits, deviations: Option<u8>) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
{
    let options = Options { limits, progress: stderr().is_terminal(), ..Options::single() };
    let first = search_with(model, deviations, &Options { stop: Stop::FirstViolation, ..options.clone() });
    // A longer search would build the large local graph that this one has avoided.
    let has_large_graph = first.remarks.lines.iter().any(|line| line == POSTPONED);
    if !matches!(first.ended, Ended::Stopped) || first.unique_states >= SMALL || has_large_graph {
        return first;
    }
    let limits = Limits { states: Some(limits.states.map_or(SMALL, |states| states.min(SMALL))), ..limits };
    let whole = search_with(model, deviations, &Options { limits, ..options });
    let is_cut = matches!(whole.ended, Ended::Bounded { .. }) && whole.deviations().is_none();
    if is_cut || whole.failures_unless(true).is_empty() { first } else { whole }
}

/// The failures of a report. If the search stopped at a violation, the claims that it left open share one line.
fn failures<M: Spec>(report: &Report<M>) -> Vec<String> {
    let mut failures = report.failures_unless(true);
    if matches!(report.ended, Ended::Stopped) {
        let open =
            report.findings.iter().filter(|finding| matches!(finding.verdict, Verdict::Bounded { .. }));
        let open: Vec<&str> = open.map(|finding| finding.claim.id()).collect();
        let is_open = |failure: &str| open.iter().any(|id| failure.starts_with(&format!("{id}: ")));
        // A longer search might still take the other kinds of action.
        failures.retain(|failure| !is_open(failure) && !failure.starts_with("no step of kind "));
        if !open.is_empty() {
            failures.push(format!("undecided, because the search stopped there: {}", open.join(", ")));
        }
    }
    failures
}

/// Searches the whole of `world`, and panics unless its machines refine the specification of `mapping`: see
/// [`complete`], and [`Refinement`] for the claims. An action of the specification that the machines never
/// perform fails the test, too.
///
/// # Panics
/// If any result is not green.
#[track_caller]
pub fn refines<R: Refines>(
    world: WorldModel<R::Machine, R::Ghost>,
    mapping: R,
) -> Report<Refinement<OnWorld<R>>> {
    must_pass(Refinement::new(world, OnWorld(mapping)), Form::debug().beside_debug_text(), LIMITS, None)
}

/// Runs a check as the command line does, and panics unless every expectation is met. The message gives the reason
/// and the path of an HTML page for each finding. A search without its own limits is cut at [`LIMITS`].
///
/// The check runs whatever its tier, so that no test passes unchecked. To select as [`main`] does, compare with [`tier`].
///
/// # Panics
/// If an expectation is not met, or nothing was checked.
#[track_caller]
pub fn check(check: impl Into<Check>) -> Outcome {
    hush();
    let check = check.into();
    let turn = Turn::next();
    let rerun = rerun::wanted(&turn);
    if let Some(rerun) = &rerun {
        rerun.replay(&check);
    }

    let own = check.identity();
    let stem = file_name(&[&own.protocol, &own.model, &own.kind, &own.scope]);
    let seeds = rerun.as_ref().and_then(rerun::Rerun::seeds);
    let context = Context { progress: stderr().is_terminal(), seeds, ..context() };
    let file = test_name().map_or_else(|| stem.clone(), |test| file_name(&[&test, &stem]));
    let has_runs = check.live().is_some() || check.is_sampled();
    let mut origin = turn.origin();
    origin.command.take_if(|_| !has_runs);
    origin.test.take_if(|_| check.live().is_none());

    let outcome = origin.during(|| crate::cli::run_unregistered(&check, &context, &file));
    let traces = || outcome.results.iter().filter_map(|result| result.trace.as_deref());
    for trace in traces() {
        turn.written.add(trace);
    }

    let stem = stem.trim_end_matches('-');
    eprintln!("quorate: {stem}: {}", searched(&outcome));
    if let Some(rerun) = rerun {
        let failure = failure(&rerun.rejudged(outcome), DETAILED);
        rerun::end(failure.map(|failure| format!("{stem}: {failure}")));
    }

    let Some(failure) = failure(&outcome, DETAILED) else {
        caveats::show(&outcome.lines);
        if has_runs && turn.serves_pass() {
            turn.serve_pass(Some(check), traces().next());
        }
        return outcome;
    };

    let mut message = format!("{stem}: {failure}");
    if has_runs {
        let mut failed = outcome.results.iter().filter(|result| result.judgement != Judgement::Met);
        turn.offer(&mut message, Some(check), failed.find_map(|result| result.trace.as_deref()));
    }
    panic!("{message}");
}

/// The settings of every check that runs as a test. There is no program to name in the commands that repeat a run.
fn context() -> Context {
    Context {
        traces: Some(folder()),
        threads: 1,
        limits: LIMITS,
        program: String::new(),
        ..Context::default()
    }
}

/// The message with which the test of a check fails, if it does.
fn failure(outcome: &Outcome, detailed: usize) -> Option<String> {
    let unmet = unmet(outcome, detailed);
    let remarks: String = outcome.lines.iter().map(|line| format!("\n  {}", printable(line))).collect();
    (!unmet.is_empty()).then(|| format!("not as expected{unmet}{remarks}"))
}

/// Describes each result that is not the expected one, with the state changes of its last `detailed` steps.
fn unmet(outcome: &Outcome, detailed: usize) -> String {
    let mut message = String::new();
    for result in &outcome.results {
        let (Judgement::Unmet(reason) | Judgement::Cut(reason)) = &result.judgement else { continue };
        let _ = write!(
            message,
            "\n  {}: {}",
            printable(&titled(&result.property, &result.text)),
            printable(reason)
        );
        for sentence in result.sentence.iter().flat_map(|sentence| sentence.lines()) {
            let _ = write!(message, "\n    {}", printable(sentence));
        }
        let _ = match result.trace.as_ref().map(|file| (file, Trace::load(file))) {
            Some((file, Ok(trace))) => {
                write!(message, "{}{}", steps_of(&trace, detailed), look(&trace, file))
            }
            Some((file, Err(error))) => {
                write!(message, "\n  cannot read the trace {}: {error}", file.display())
            }
            None => Ok(()),
        };
    }
    message
}

/// One line that sums up a check.
fn searched(outcome: &Outcome) -> String {
    let max = |of: fn(&PropertyResult) -> u64| outcome.results.iter().map(of).max().unwrap_or(0);
    let (states, steps) = (max(|result| result.unique_states), max(|result| result.transitions));
    let depth = max(|result| result.depth.into());
    let seconds = outcome.results.iter().map(|result| result.wall_seconds).fold(0.0, f64::max);
    let properties: Vec<String> = outcome
        .results
        .iter()
        .map(|result| match &result.conclusion {
            // The runs have triggered the claim, and missed something else, which the failure names.
            Conclusion::Unreached if result.triggers > 0 => format!("{} undecided", result.property),
            conclusion => {
                format!("{} {} (triggered ×{})", result.property, conclusion.word(), result.triggers)
            }
        })
        .collect();
    let mut parts = vec![plural(steps, "step"), format!("{seconds:.1} s")];
    if states > 0 {
        parts.insert(0, format!("{} · depth {depth}", plural(states, "state")));
    }
    parts.push(properties.join(", "));
    let met = outcome.results.iter().filter(|result| result.judgement == Judgement::Met);
    parts.extend(
        met.filter(|result| result.conclusion == Conclusion::Violated)
            .filter_map(|result| result.sentence.clone()),
    );
    parts.extend(outcome.lines.iter().filter(|line| !caveats::is_caveat(line)).cloned());
    Vec::from_iter(parts.iter().map(|part| printable(part))).join(" · ")
}

/// Formats the states that disprove an assumption of the search: determinism, a correct `Hash`, or symmetry.
fn failed_assumptions<M: Spec>(report: &Report<M>) -> String
where
    M::State: Debug,
{
    let mut text = String::new();
    for impurity in &report.impure {
        if let Some(state) = &impurity.at {
            let _ = write!(text, "\n  two identical calls disagree: {}\n    in {state:?}", impurity.says);
        }
        if let Some((one, other)) = &impurity.values {
            let _ = write!(text, "\n    first {one:?}\n    then  {other:?}");
        }
    }
    let hash = [
        ("differ and have the same hash", &report.sample.alike),
        ("are equal and hash differently", &report.sample.apart),
    ];
    for (what, pair) in hash.into_iter().chain([("are merged", &report.merged)]) {
        if let Some((one, other)) = pair {
            let _ = write!(text, "\n  two states {what}:\n    {one:?}\n    {other:?}");
        }
    }
    Vec::from_iter(text.split('\n').map(printable)).join("\n")
}

/// A property that fails, with the message if the failure is a panic.
type Finding = (&'static str, Option<String>);

/// The runs of a report that show a failure.
fn bad_runs<M: Spec>(report: &Report<M>) -> Vec<(Finding, &Run<M>)> {
    let mut runs = Vec::new();
    for finding in report.findings.iter().filter(|finding| !finding.verdict.is_green()) {
        runs.extend(finding.verdict.run().map(|run| ((finding.claim.id(), None), run)));
    }
    if let Ended::Panicked { message, run, .. } = &report.ended {
        runs.push((("no-panic", Some(message.clone())), run));
    }
    runs
}

/// Validates the run that is recorded in `files`, one for each process.
///
/// # Panics
/// Unless the run is accepted. The message has the report, and the path of a page that shows the run.
#[track_caller]
pub fn validates(validator: &Validator, files: impl IntoIterator<Item: AsRef<Path>>) -> Validation {
    let written = Written::by_this_test();
    let validation = match validator.validate(files) {
        Ok(validation) => validation,
        Err(error) => panic!("{}", printable(&error.to_string())),
    };
    let Some(trace) = &validation.trace else {
        caveats::show_all(validation.caveats.iter().map(String::as_str));
        return validation;
    };

    let name = test_name().unwrap_or_else(|| validator.name().to_owned());
    let file = folder().join(file_name(&["validate", &name]) + ".itf.json");
    written.add(&file);
    panic!("{validation}{}", save(trace, &file));
}

fn about<M: Spec>() -> CheckInfo {
    CheckInfo {
        protocol: TEST.to_owned(),
        kind: TEST.to_owned(),
        model: short_name::<M>(),
        engine: "quorate search".to_owned(),
        expect: "holds".to_owned(),
        ..CheckInfo::default()
    }
}

/// The folder, such as `target/debug`, in which cargo has built the running program.
fn profile_folder() -> Option<PathBuf> {
    let program = std::env::current_exe().ok()?;
    program.ancestors().find(|folder| folder.join(".cargo-lock").exists()).map(Path::to_owned)
}

/// The traces folder inside the `target` directory that holds the running program. Doc tests are built elsewhere, so
/// they use the system's temporary folder.
pub(crate) fn folder() -> PathBuf {
    profile_folder()
        .as_deref()
        .and_then(Path::parent)
        .map_or_else(std::env::temp_dir, Path::to_owned)
        .join("quorate/traces")
}

/// The full name of the running test, which keeps the traces of different tests apart.
pub(crate) fn test_name() -> Option<String> {
    std::thread::current().name().filter(|test| *test != "main").map(|test| test.replace("::", "-"))
}

pub(crate) fn short_name<M>() -> String {
    let full = std::any::type_name::<M>();
    let bare = full.split('<').next().unwrap_or(full);
    bare.rsplit("::").next().unwrap_or(bare).to_owned()
}
