//! Tests run one at a time, unless the user asks for more threads.

use crate::checking::IS_CHILD;
use crate::{alone, assert_stops, in_a_new_process, outcome, simulation_of};

use std::process::Command;
use std::sync::{LazyLock, mpsc};
use std::thread;

/// Its initialiser outlasts the wait of a host for a lock that another test holds.
static TABLE: LazyLock<u64> = LazyLock::new(|| (0..3_000_000).map(std::hint::black_box).sum());

fn use_the_table() {
    println!("RUST_TEST_THREADS={:?}", std::env::var("RUST_TEST_THREADS"));
    let simulation = simulation_of(|sim| sim.blocking_client("app", || assert!(*TABLE > 0)));
    simulation.deviations(1).check();
}

#[test]
fn one_sharer_of_a_lazy_static() {
    in_a_new_process(use_the_table);
}

#[test]
fn another_sharer_of_a_lazy_static() {
    in_a_new_process(use_the_table);
}

/// Runs the tests that match `filter` in one process.
fn output_of(filter: &str, threads: Option<&str>) -> String {
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args([filter, "--show-output"]).env(IS_CHILD, "1").env_remove("RUST_TEST_THREADS");
    let output = child.envs(threads.map(|threads| ("RUST_TEST_THREADS", threads))).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn tests_run_one_at_a_time_unless_the_user_asks_for_more() {
    let output = output_of("sharer_of_a_lazy", None);
    assert!(output.contains("2 passed") && output.contains("RUST_TEST_THREADS=Ok(\"1\")"), "{output}");

    let output = output_of("one_sharer_of_a_lazy", Some("3"));
    assert!(output.contains("1 passed") && output.contains("RUST_TEST_THREADS=Ok(\"3\")"), "{output}");
}

#[test]
fn a_check_that_stops_names_the_foreign_threads_first() {
    let refused = || {
        alone(|| async {
            // The simulation's own threads are not foreign, although they may still be ending.
            for _ in 0..20 {
                thread::spawn(thread::park);
            }
            drop(Command::new("true").status());
        })
    };
    let stuck = || simulation_of(|sim| sim.blocking_client("app", thread::park));

    in_a_new_process(|| {
        assert!(assert_stops(refused(), "posix_spawnp").starts_with("app calls"));
        assert!(!outcome(stuck()).advice.concat().contains("other threads"));

        let (sender, receiver) = mpsc::sync_channel::<()>(0);
        let other =
            thread::Builder::new().name("another_test".to_owned()).spawn(move || receiver.iter().count());
        sender.send(()).unwrap();
        let beginning = "other threads of the test program were running (\"another_test\")";
        for simulation in [refused(), stuck()] {
            let advice = outcome(simulation).advice;
            assert!(advice[0].starts_with(beginning), "{advice:?}");
        }

        drop(sender);
        assert_eq!(other.unwrap().join().unwrap(), 1);
    });
}
