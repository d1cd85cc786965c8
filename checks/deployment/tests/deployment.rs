//! Timed runs on fixed seeds. The deep gate runs fresh ones.

use quorate::world::timed::Report;
use quorate_allocator as _;
use quorate_deployment::{Deployment, LENGTH};

#[test]
fn a_deployment_stays_available_for_a_simulated_hour() {
    let mut report = Report::default();
    for seed in 24..48 {
        let deployment = Deployment::draw(seed, LENGTH);
        report.add(deployment.run());
        assert!(report.failures.is_empty(), "{}", deployment.explain());
    }
    assert!(report.is_green(), "{report}");
}

#[test]
fn a_small_volume_catches_up_through_data_that_was_deleted() {
    let deployment = Deployment::draw(4_930_011, LENGTH);
    assert!(deployment.run().failures.is_empty(), "{}", deployment.explain());
}

#[test]
fn a_seed_always_gives_the_same_run() {
    let run = || Deployment::draw(1, LENGTH / 2).run();
    assert_eq!(run(), run());
}
