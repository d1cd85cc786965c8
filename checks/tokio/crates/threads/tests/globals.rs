//! Global state stops the check with a remedy, and the remedy works.

use quorate::check::{Check, Context};
use quorate::judge::Conclusion;
use quorate_tokio::Simulation;
use rayon::prelude::*;
use std::net::UdpSocket;

fn sending(packet: fn() -> String) -> Simulation {
    let send = move || drop(UdpSocket::bind("0.0.0.0:0").unwrap().send_to(packet().as_bytes(), "app:1"));
    Simulation::new(move |sim| sim.blocking_client("app", send)).deviations(1)
}

#[track_caller]
fn assert_stops(simulation: Simulation, remedy: &str) {
    let result = Check::from(simulation)
        .run(&Context { traces: None, ..Context::default() }, "test")
        .results
        .remove(0);
    assert!(matches!(&result.conclusion, Conclusion::Unsound { why } if why.contains(remedy)), "{result:?}");
}

#[test]
fn a_global_logger() {
    assert_stops(
        sending(|| format!("{:?}", tracing_subscriber::fmt().with_test_writer().init())),
        "`try_init`",
    );
    sending(|| format!("{:?}", drop(tracing_subscriber::fmt().with_test_writer().try_init()))).check();
}

#[test]
fn the_global_pool_of_rayon() {
    fn sum() -> String {
        (0..100).into_par_iter().sum::<u64>().to_string()
    }
    assert_stops(sending(sum), "`ThreadPool::install`");
    sending(|| rayon::ThreadPoolBuilder::new().build().unwrap().install(sum)).check();
}

#[test]
fn the_seeds_of_ahash() {
    assert_stops(sending(|| ahash::RandomState::new().hash_one(1).to_string()), "`RandomState::with_seeds`");
    sending(|| ahash::RandomState::with_seeds(1, 2, 3, 4).hash_one(1).to_string()).check();
}

#[test]
fn the_counter_of_uuid() {
    assert_stops(sending(|| uuid::Uuid::now_v7().to_string()), "for uuid, version 4");
    sending(|| uuid::Uuid::new_v4().to_string()).check();
}

/// In this package, tokio's locks are those of parking_lot, whose fairness depends on a global table.
#[test]
fn the_locks_of_parking_lot() {
    #[tokio::main]
    async fn jobs() -> String {
        let mut order = String::new();
        let mut jobs = tokio::task::JoinSet::new();
        for round in 0..3 {
            tokio::time::sleep(crate::SECOND).await;
            jobs.spawn_blocking(move || round);
            jobs.spawn(async { 7 });
            while let Some(result) = jobs.join_next().await {
                order += &result.unwrap().to_string();
            }
        }
        order
    }
    sending(jobs).random_runs(0..20).check();
}
