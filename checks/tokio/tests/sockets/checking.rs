//! Ways to run a simulation, and to look at its results.

use quorate::check::{Check, Context};
use quorate::judge::{Conclusion, Outcome};
use quorate_tokio::{Setup, Simulation};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::process::Command;
use std::sync::{Arc, Mutex};

/// A simulation that may pass in the main workspace too, where tasks have only one order.
#[track_caller]
pub(crate) fn simulation_of(setup: impl Fn(&mut Setup) + Send + Sync + 'static) -> Simulation {
    Simulation::new(setup).waive("tasks", "`checks/tokio/crates` tries their orders")
}

/// The outcome of a check that may fail.
pub(crate) fn outcome(simulation: Simulation) -> Outcome {
    Check::from(simulation).run(&Context { traces: None, ..Context::default() }, "test")
}

/// Returns the reason why the check stops, which must contain `text`.
#[track_caller]
pub(crate) fn assert_stops(simulation: Simulation, text: &str) -> String {
    let result = outcome(simulation).results.remove(0);
    match &result.conclusion {
        Conclusion::Unsound { why } if why.contains(text) => why.clone(),
        _ => panic!("{text}: {result:?}"),
    }
}

/// Returns the outcome of a check that is undecided for the gap `name`, whose words must contain `text`.
#[track_caller]
pub(crate) fn assert_gap(simulation: Simulation, name: &str, text: &str) -> Outcome {
    let outcome = outcome(simulation);
    let has_gap = outcome.gaps().any(|gap| gap.name() == name && gap.to_string().contains(text));
    assert!(has_gap && outcome.exit_code() == 3, "{name}, {text}: {outcome:?}");
    outcome
}

/// What a check that must pass says it has not tried.
#[track_caller]
pub(crate) fn caveats(simulation: Simulation) -> String {
    Vec::from_iter(simulation.check().caveats()).join("\n")
}

/// The variable that makes [`in_a_new_process`] call its test at once.
pub(crate) const IS_CHILD: &str = "QUORATE_TOKIO_TEST_CHILD";

/// Runs the calling test again in a process of its own, and calls `test` only there.
pub(crate) fn in_a_new_process(test: impl FnOnce()) {
    if std::env::var_os(IS_CHILD).is_some() {
        return test();
    }

    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", std::thread::current().name().unwrap()]).env(IS_CHILD, "1");
    let output = child.output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.contains("1 passed"), "{}: {text}", output.status);
}

/// A simulation of one client.
pub(crate) fn alone<F: Future<Output = ()> + 'static>(
    main: impl Fn() -> F + Send + Sync + 'static,
) -> Simulation {
    simulation_of(move |sim| sim.client("app", main())).deviations(0)
}

/// Collects results across runs.
#[derive(Clone, Default)]
pub(crate) struct Seen(pub(crate) Arc<Mutex<BTreeSet<String>>>);

impl Seen {
    pub(crate) fn add(&self, result: impl Display) {
        self.0.lock().unwrap().insert(result.to_string());
    }
}

/// All results of a program, in order. The bound is one deviation, unless `bounds` changes it.
pub(crate) fn results(
    bounds: impl FnOnce(Simulation) -> Simulation,
    setup: impl Fn(&mut Setup, Seen) + Send + Sync + 'static,
) -> Vec<String> {
    let seen = Seen::default();
    let shared = seen.clone();
    bounds(simulation_of(move |sim| setup(sim, shared.clone())).deviations(1)).check();
    seen.0.lock().unwrap().iter().cloned().collect()
}
