//! Simulations of programs with their own sockets and files.
//!
//! `checks/tokio/crates` runs these tests again with `--cfg tokio_unstable`, which adds those of tasks and `select!`.

#![cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod cases;
mod drawn;
mod election;
mod explanations;
mod faults;
mod files;
mod guards;
mod long_runs;
mod loopback;
mod network;
mod oracle;
mod pools;
mod processes;
mod programs;
mod released;
mod runtimes;
mod seeds;
mod statics;
mod switches;
mod system;
mod threads;
mod verdicts;

use quorate::registry::{Check, Conclusion, Context, Outcome};
use quorate_tokio::{Setup, Simulation};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::process::Command;
use std::sync::{Arc, Mutex};

quorate_tokio::intercept_io!();

/// The outcome of a check that may fail.
fn outcome(simulation: Simulation) -> Outcome {
    Check::from(simulation).run(&Context { traces: None, ..Context::default() }, "test")
}

/// Returns the reason why the check stops, which must contain `text`.
#[track_caller]
fn assert_stops(simulation: Simulation, text: &str) -> String {
    let result = outcome(simulation).results.remove(0);
    match &result.conclusion {
        Conclusion::Unsound { why } if why.contains(text) => why.clone(),
        _ => panic!("{text}: {result:?}"),
    }
}

/// What a check that must pass says it has not tried.
#[track_caller]
fn caveats(simulation: Simulation) -> String {
    Vec::from_iter(simulation.check().caveats()).join("\n")
}

/// Runs the calling test again in a process of its own, and calls `test` only there.
fn in_a_new_process(test: impl FnOnce()) {
    const IS_CHILD: &str = "QUORATE_TOKIO_TEST_CHILD";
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
fn alone<F: Future<Output = ()> + 'static>(main: impl Fn() -> F + Send + Sync + 'static) -> Simulation {
    Simulation::new(move |sim| sim.client("app", main())).deviations(0)
}

/// Collects results across runs.
#[derive(Clone, Default)]
struct Seen(Arc<Mutex<BTreeSet<String>>>);

impl Seen {
    fn add(&self, result: impl Display) {
        self.0.lock().unwrap().insert(result.to_string());
    }
}

/// All results of a program, in order. The bound is one deviation, unless `bounds` changes it.
fn results(
    bounds: impl FnOnce(Simulation) -> Simulation,
    setup: impl Fn(&mut Setup, Seen) + Send + Sync + 'static,
) -> Vec<String> {
    let seen = Seen::default();
    let shared = seen.clone();
    bounds(Simulation::new(move |sim| setup(sim, shared.clone())).deviations(1)).check();
    seen.0.lock().unwrap().iter().cloned().collect()
}
