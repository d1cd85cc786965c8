//! Each common defect is found, and its correction passes.

use crate::programs::{CASES, Case, Needs, SECOND, pause, stale_answer_after};
use crate::simulation_of;
use quorate::prelude::Tier;
use quorate_tokio::Simulation;

fn cases() -> impl Iterator<Item = &'static Case> {
    CASES.iter().filter(|case| cfg!(tokio_unstable) || case.needs != Needs::TaskOrder)
}

fn simulation(case: &'static Case, is_fixed: bool) -> Simulation {
    case.bounds(simulation_of(move |sim| (case.program)(sim, is_fixed))).named("cases", case.name)
}

#[test]
fn every_defect_is_found() {
    for case in cases() {
        simulation(case, false).fails_with(case.symptom).check();
    }
}

#[test]
fn every_correction_passes() {
    let deviations = if quorate::test::tier() == Tier::Quick { 1 } else { 2 };
    let first = u64::from(fastrand::u32(..));
    for case in cases() {
        simulation(case, true).deviations(deviations).random_runs(first..first + 20).check();
    }
}

#[test]
fn no_mix_of_faults_fails_a_client_that_retries() {
    let first = u64::from(fastrand::u32(..));
    for case in cases().filter(|case| matches!(case.needs, Needs::Kill | Needs::PowerCut)) {
        simulation(case, true).deviations(0).faults(3).random_runs(first..first + 100).check();
    }
}

#[test]
fn a_timeout_of_any_length_expires() {
    for millis in [1, 70, 30_000, 1_800_000] {
        let simulation = simulation_of(move |sim| stale_answer_after(SECOND / 1000 * millis, sim, false));
        simulation.deviations(1).fails_with("an old answer").check();
    }
}

#[test]
fn an_unrelated_timer_hides_no_timeout() {
    for millis in [250, 1_000, 3_300] {
        let simulation = simulation_of(move |sim| {
            stale_answer_after(SECOND / 1000 * millis, sim, false);
            sim.host("ticker", || async {
                loop {
                    pause(SECOND / 10).await;
                }
            });
        });
        simulation.deviations(1).fails_with("an old answer").check();
    }
}

#[cfg(tokio_unstable)]
#[test]
fn every_branch_of_a_wide_select_goes_first() {
    use std::future::ready;
    let firsts = crate::results(
        |bounds| bounds.select_branches(6),
        |sim, seen| {
            sim.client("app", async move {
                pause(SECOND).await;
                seen.add(tokio::select! {
                    n = ready(1) => n, n = ready(2) => n, n = ready(3) => n,
                    n = ready(4) => n, n = ready(5) => n, n = ready(6) => n,
                });
            });
        },
    );
    assert_eq!(firsts, ["1", "2", "3", "4", "5", "6"]);
}

#[cfg(tokio_unstable)]
#[test]
fn a_task_is_preempted_between_two_locks_while_another_request_arrives() {
    use crate::programs::{call_once, listen};
    use std::sync::Arc;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    let simulation = simulation_of(|sim| {
        sim.host("db", || async {
            let listener = listen().await;
            let counter = Arc::new(tokio::sync::Mutex::new(0));
            while let Ok((mut stream, _)) = listener.accept().await {
                let counter = Arc::clone(&counter);
                tokio::spawn(async move {
                    let sum = stream.read_u8().await.unwrap() + *counter.lock().await;
                    *counter.lock().await = sum;
                    stream.write_u8(sum).await.unwrap();
                });
            }
        });
        sim.client("app", async {
            let (one, other) = tokio::join!(call_once(1), call_once(1));
            assert_ne!(one.unwrap(), other.unwrap(), "a lost update");
        });
    });
    simulation.clone().deviations(1).fixed_task_order().check();
    simulation.deviations(1).fails_with("a lost update").check();
}
