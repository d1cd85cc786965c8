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
//! # Threads
//!
//! A check runs on its test's thread, so the code under test sees the test's thread-locals.
//!
//! With `QUORATE_THREADS=N`, the checks of a program share N threads, and each borrows those that the others leave idle.
//! The code and its claims must then behave alike on every thread. A mock clock or the switch of a defect in a
//! thread-local does not, and can hide a violation: move such a value into the machine's configuration.
//!
//! # The explorer
//!
//! A failed search or check prints a command such as `QUORATE_EXPLORE=1 cargo test --workspace --test lock -- --exact mutex`.
//! With that variable, the test serves the explorer with its model instead of panicking, so that you can take other steps
//! from any state of the run. The value 1 means port 7777, or a free one if that is taken. Any larger value is the port.
//! A check that passes is served too. `QUORATE_EXPLORE_SKIP=N` lets the first N checks of a test pass without that.

mod cores;
mod delegated;
mod explore;
mod regression;
mod report;
mod rerun;
mod runner;
mod searched;
mod summary;
mod timed;
mod written;

pub use regression::replay_or_search;
pub(crate) use report::{look, save, show, steps_of};
// Only exported tests call these.
#[doc(hidden)]
pub use rerun::{redraw_in, replay_in};
pub use runner::{main, main_except};
pub use timed::timed_runs;
pub(crate) use written::Written;

use crate::check::live::TEST;
use crate::check::seed::Pinned;
use crate::check::{Check, Context};
use crate::engine::{Limits, Report};
use crate::escape::{file_name, printable};
use crate::judge::{Judgement, Outcome};
use crate::refine::{OnWorld, Refinement, Refines};
use crate::trace::{CheckInfo, Form};
use crate::user_code::guard::hush;
use crate::validate::{LogVerdict, Validation, Validator};
use crate::world::Scope;
use explore::Turn;
use quorate_spec::{Spec, Tier};
use searched::must_pass;
use std::fmt::Debug;
use std::hash::Hash;
use std::io::{IsTerminal, stderr};
use std::path::{Path, PathBuf};

/// The default limits of searches in tests, so that an unbounded model neither hangs a test nor exhausts memory.
pub const LIMITS: Limits =
    Limits { states: Some(5_000_000), depth: None, seconds: None, bytes: Some(4 << 30), process: None };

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
/// command that [opens it with its model](self#the-explorer). The trace file is next to that page. A pass prints the
/// bounds and the number of states. On a terminal, a long search shows its progress.
///
/// To [waive](crate::check::Search::waive) a gap, pass a `Search` to [`check`].
///
/// The search stops soon after its first violation. It is cut at [`LIMITS`], 5 million states or 4 GiB; for a larger model
/// see [`complete_within`]. After a cut by states, the test looks for a counterexample within a few
/// [deviations](within_deviations), for at most as many steps again. It fails even if it finds none.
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
    must_pass((model, "model"), Form::debug(), limits, None)
}

/// Like [`complete`], but accepts a search of only the runs that leave a default order at most `deviations` times: see
/// [`Spec::default_order`]. Even a passing test prints the bound.
///
/// For other limits or an expected violation, pass a search with
/// [`Search::deviations`](crate::check::Search::deviations) to [`check`].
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
    must_pass((model, "model"), Form::debug(), LIMITS, Some(deviations))
}

/// Searches the whole of `world`, and panics unless its machines refine the specification of `mapping`: see
/// [`complete`], and [`Refinement`] for the claims. An action of the specification that the machines never
/// perform fails the test, too.
///
/// # Panics
/// If any result is not green.
#[track_caller]
pub fn refines<R: Refines>(world: Scope<R::Machine, R::Ghost>, mapping: R) -> Report<Refinement<OnWorld<R>>> {
    let model = Refinement::new(world, OnWorld(mapping));
    must_pass(
        (model, "Refinement::new(world, OnWorld(mapping))"),
        Form::debug().beside_debug_text(),
        LIMITS,
        None,
    )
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
    let seed = rerun.as_ref().and_then(rerun::Rerun::seed);
    let _pinned = seed.map(|seed| Pinned::to(Some(seed)));
    // Only this seed draws the model again, even if the check expects a violation.
    let seeds = seed.filter(|_| check.draws_models()).map(|seed| seed..seed.saturating_add(1));
    let context =
        Context { progress: stderr().is_terminal(), seeds, is_replay: rerun.is_some(), ..context() };
    let file = test_name().map_or_else(|| stem.clone(), |test| file_name(&[&test, &stem]));
    let has_runs = check.live().is_some() || check.is_sampled();
    let mut origin = turn.origin();
    origin.command.take_if(|_| !has_runs);
    origin.test.take_if(|_| check.live().is_none());

    let run = |context: &Context| crate::cli::run_unregistered(&check, context, &file);
    let outcome = origin.during(|| cores::run_check(&context, &run));
    let traces = || outcome.results.iter().filter_map(|result| result.trace.as_deref());
    for trace in traces() {
        turn.written.add(trace);
    }

    let name = own.title();
    if let Some(rerun) = rerun {
        rerun::end(report::failure(&rerun.rejudged(outcome), &name, DETAILED));
    }

    let Some(mut message) = show(&outcome, &name, DETAILED) else {
        if has_runs && turn.serves_pass() {
            turn.serve_pass(Some(check), traces().next());
        }
        return outcome;
    };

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

/// Validates the run that is recorded in `files`, one for each process.
///
/// # Panics
/// Unless the run is accepted. The message has the report, and the path of a page that shows an unexplained event.
#[track_caller]
pub fn validates(validator: &Validator, files: impl IntoIterator<Item: AsRef<Path>>) -> Validation {
    let written = Written::by_this_test();
    let validation = match validator.validate(files) {
        Ok(validation) => validation,
        Err(error) => panic!("{}", printable(&error.to_string())),
    };
    if validation.verdict == LogVerdict::Accepted {
        crate::judge::show_caveats(&validation.caveats);
        return validation;
    }
    let Some(trace) = &validation.trace else { panic!("{validation}") };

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
    // With `build.build-dir`, tests lie apart from binaries and examples, and each folder has only one of these files.
    let is_profile =
        |folder: &&Path| [".cargo-lock", ".cargo-build-lock"].iter().any(|lock| folder.join(lock).exists());
    program.ancestors().find(is_profile).map(Path::to_owned)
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
