//! Measures searches and random runs of openraft, in CPU time of the whole process, which includes the nodes' threads.

use quorate::prelude::*;
use quorate::test::{check, complete, within_deviations};
use quorate_openraft::{cluster, one_election};
use rustix::time::{ClockId, clock_gettime};
use std::time::Duration;

quorate_tokio::intercept_system!();

fn main() {
    measure("one election", "states", || complete(one_election()).unique_states);
    measure("2 deviations", "states", || within_deviations(cluster(None, 2, 1, 1), 2).unique_states);
    measure("random runs", "steps", || {
        let runs = Sampling::new("openraft", "cluster", cluster(None, 5, 3, 2).forgetting(), Form::serde());
        check(runs.seeds(0..100)).results[0].transitions
    });
}

fn measure(name: &str, unit: &str, run: fn() -> u64) {
    let cpu_time = || Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap();
    let start = cpu_time();
    let count = run();
    let seconds = (cpu_time() - start).as_secs_f64();
    println!("{name}: {count} {unit} in {seconds:.1} CPU s, {:.0} a second", count as f64 / seconds);
}
