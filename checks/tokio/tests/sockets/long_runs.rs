//! Random runs with many deviations.

use crate::election::election;
use crate::simulation_of;
use quorate_tokio::Simulation;

fn simulation(is_fixed: bool) -> Simulation {
    simulation_of(move |sim| election(sim, is_fixed)).deviations(0)
}

#[test]
fn a_stale_vote_is_found_and_shrunk() {
    let lines = simulation(false).random_runs(0..1_000).fails_with("two leaders").check().lines();
    let count = lines.iter().find_map(|line| line.strip_prefix("the counterexample has ")?.split(' ').next());
    assert!(count.unwrap().parse::<usize>().unwrap() <= 20, "{lines:?}");
}

#[test]
fn the_corrected_election_passes() {
    let first = u64::from(fastrand::u32(..));
    simulation(true).losses(9).duplicates(9).partitions(2).pauses(2).random_runs(first..first + 30).check();
}
