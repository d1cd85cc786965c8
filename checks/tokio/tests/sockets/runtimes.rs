//! Runtimes that a program builds itself, and the program's own random numbers.

use crate::programs::SECOND;
use crate::threads::blocking;
use crate::{Seen, alone, caveats, outcome, simulation_of};
use quorate::judge::{Conclusion, Judgement};
use quorate::trace::Trace;
use quorate_tokio::Simulation;
use std::future::ready;
use std::net::UdpSocket;
use std::panic::catch_unwind;

fn send(bytes: &[u8]) {
    UdpSocket::bind("0.0.0.0:0").unwrap().send_to(bytes, (quorate_tokio::address("app"), 1)).unwrap();
}

/// A last job and the signal to stop are both ready. The corrected worker prefers the job.
#[tokio::main]
async fn worker(is_fixed: bool) {
    let has_worked = if is_fixed {
        tokio::select! { biased; () = ready(()) => true, () = ready(()) => false }
    } else {
        tokio::select! { () = ready(()) => true, () = ready(()) => false }
    };
    assert!(has_worked, "a lost job");
}

#[test]
fn the_verdict_says_that_no_select_of_an_own_runtime_was_varied() {
    const CAVEAT: &str = "in the own runtime of app";
    let passing = (0..16).map(|seed| outcome(blocking(|| worker(false)).deviations(2).seed(seed)));
    let passing = Vec::from_iter(passing.filter(|outcome| outcome.results[0].judgement == Judgement::Met));
    assert!(!passing.is_empty());
    assert!(
        passing.iter().all(|outcome| outcome.caveats().into_iter().any(|caveat| caveat.contains(CAVEAT)))
    );

    blocking(|| worker(false)).random_runs(0..16).fails_with("a lost job").check();
    blocking(|| worker(true)).random_runs(0..16).check();
    assert!(!caveats(blocking(|| send(b"x"))).contains("own runtime"));
    assert!(
        !caveats(alone(|| async { tokio::task::spawn_blocking(|| ()).await.unwrap() }))
            .contains("own runtime")
    );
}

#[test]
fn a_select_repeats_before_any_reading_of_the_clock() {
    async fn send_choices() {
        let mut choices = Vec::new();
        for _ in 0..8 {
            choices.push(tokio::select! { () = ready(()) => 0, () = ready(()) => 1, () = ready(()) => 2 });
        }
        send(&choices);
    }

    blocking(|| tokio::runtime::Runtime::new().unwrap().block_on(send_choices())).deviations(1).check();
    blocking(|| tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(send_choices()))
        .check();
}

#[test]
fn nondeterminism_with_many_workers_names_their_number() {
    fn tasks_on(workers: usize) {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(workers).enable_all().build();
        runtime.unwrap().block_on(async {
            let task = |index| async move {
                send(&[index]);
                tokio::time::sleep(SECOND).await;
                send(&[index]);
            };
            for task in [0, 1, 2, 3, 4, 5].map(|index| tokio::spawn(task(index))) {
                task.await.unwrap();
            }
        });
    }

    let result = outcome(blocking(|| tasks_on(4)).deviations(1)).results.remove(0);
    match &result.conclusion {
        Conclusion::Unsound { why } => assert!(why.contains("The runtime of app has 4 workers"), "{why}"),
        conclusion => assert_eq!(conclusion.word(), "bounded"),
    }
    blocking(|| tasks_on(2)).deviations(1).check();
}

/// The client draws one of 16 shards, or by mistake one of 17.
fn shards(count: u8) -> Simulation {
    alone(move || async move { assert!(fastrand::u8(0..count) < 16, "no such shard") }).random_runs(0..200)
}

#[test]
fn random_runs_try_other_seeds_of_the_program() {
    shards(17).fails_with("no such shard").check();
    shards(16).check();

    shards(17).seed(0).check();
    shards(17).random_runs(0..0).check();
    shards(16).max_runs(201).check();
}

#[test]
fn another_seed_applies_to_the_setup_too() {
    let seen = Seen::default();
    let numbers = seen.clone();
    let simulation = simulation_of(move |sim| {
        numbers.add(fastrand::u64(..));
        sim.client("app", async {});
    });
    simulation.deviations(1).random_runs(0..5).check();
    assert_eq!(seen.0.lock().unwrap().len(), 6);
}

#[test]
fn a_trace_and_an_exported_test_carry_the_seed() {
    let file = shards(17).fails_with("no such shard").check().results.remove(0).trace.unwrap();
    let steps = Trace::load(&file).unwrap().harness.unwrap().steps;
    assert!(
        steps[1].label.starts_with("deviation: the program's random numbers have the seed "),
        "{steps:?}"
    );

    // No search can run, so only the replay can find the defect.
    fn unsearched() {
        shards(17).max_runs(0).check();
    }
    let tokens = Vec::from_iter(steps.iter().map(|step| step.token.as_str()));
    let exported = catch_unwind(|| quorate::test::replay_in(unsearched, 0, "assertions", &tokens));
    let replayed = catch_unwind(|| shards(17).max_runs(0).replay(&file));
    for failure in [exported, replayed] {
        assert!(failure.unwrap_err().downcast_ref::<String>().unwrap().contains("no such shard"));
    }
    shards(16).replay(&file);
}
