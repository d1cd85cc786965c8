//! Simulations of programs with their own sockets and files.
//!
//! `checks/tokio/crates` runs these tests again with `--cfg tokio_unstable`, which adds those of tasks and `select!`.

#![cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod cases;
mod election;
mod faults;
mod files;
mod guards;
mod long_runs;
mod loopback;
mod network;
mod oracle;
mod processes;
mod programs;
mod statics;
mod system;
mod threads;
mod verdicts;

use quorate::registry::{Check, Conclusion, Context, Outcome};
use quorate_tokio::{Setup, Simulation};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::{Arc, Mutex};

quorate_tokio::intercept_io!();

/// The outcome of a check that may fail.
fn outcome(simulation: Simulation) -> Outcome {
    Check::from(simulation).run(&Context { traces: None, ..Context::default() }, "test")
}

#[track_caller]
fn assert_stops(simulation: Simulation, text: &str) {
    let result = outcome(simulation).results.remove(0);
    assert!(
        matches!(&result.conclusion, Conclusion::Unsound { why } if why.contains(text)),
        "{text}: {result:?}"
    );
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
