//! Measures how soon a search and turmoil find one race across an `await`, and how long their counterexamples are.

mod election;
mod searched;
mod simulated;

use election::Election::{Correct, DropsLock};
use rustix::time::{ClockId, clock_gettime};
use std::time::Duration;

const SEEDS: u32 = 300;

/// The result of `work`, and its CPU time on all threads.
fn timed<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let now = || Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap();
    let start = now();
    (work(), now() - start)
}

fn measure_search() {
    let (report, time) = timed(|| searched::search(DropsLock));
    let run = report.findings[0].verdict.run().expect("the search misses the race");
    println!("search: fails after {time:.0?} and {} states, in {} events", report.unique_states, run.len());

    let (report, time) = timed(|| searched::search(Correct));
    assert!(report.is_green(), "{:?}", report.failures());
    println!("search, without the race: complete after {time:.0?} and {} states", report.unique_states);
}

fn measure_turmoil(sync_time: Duration) {
    let run = |variant, seed: u32| simulated::run(variant, sync_time, seed.into());
    let (failures, time) =
        timed(|| Vec::from_iter((0..SEEDS).filter_map(|seed| Some((seed, run(DropsLock, seed)?)))));

    let lengths = || failures.iter().map(|(_, events)| events);
    let (shortest, longest) = lengths().min().zip(lengths().max()).expect("turmoil misses the race");
    let mean = time / failures.len() as u32;
    println!(
        "turmoil, syncs of {sync_time:?}: {} of the seeds 0..{SEEDS} fail, one every {mean:.1?}, in {shortest} to {longest} events",
        failures.len()
    );

    for (seed, _) in failures {
        assert_eq!(run(Correct, seed), None, "seed {seed} fails without the race");
    }
}

fn main() {
    measure_search();
    measure_turmoil(Duration::from_millis(1));
    measure_turmoil(Duration::from_millis(10));
}
