//! Verdicts, traces and replays.

use crate::programs::{SECOND, call_once, echo, pause, stale_answer_after};
use crate::{alone, assert_stops, outcome, results, simulation_of};
use quorate::check::Check;
use quorate::judge::Judgement;
use quorate::trace::Trace;
use quorate_tokio::{Setup, Simulation};
use std::panic::catch_unwind;
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};
use tokio::time::timeout;
use tracing::Instrument;

fn stale(is_fixed: bool) -> Simulation {
    simulation_of(move |sim| stale_answer_after(SECOND, sim, is_fixed)).deviations(1)
}

#[test]
fn a_pass_is_bounded_and_names_what_was_not_tried() {
    let outcome = stale(true).partitions(1).check();
    assert_eq!(outcome.results[0].conclusion.word(), "bounded");
    assert_eq!(outcome.results[0].deviations(), Some(1));

    let caveats = outcome.caveats();
    assert!(
        caveats[0].starts_with("not tried: other faults, the order in which spawned tasks start"),
        "{caveats:?}"
    );
    assert!(caveats.join("; ").len() < 200, "{caveats:?}");
}

#[test]
fn a_goal_that_is_never_reached_can_be_waived() {
    let simulation = stale(true).sometimes("never");
    assert_eq!(outcome(simulation.clone()).exit_code(), 3);
    assert!(
        simulation.waive("never", "it needs a fault").check().caveats().concat().contains("waived: never")
    );
}

#[test]
fn only_the_expected_result_is_green() {
    let red = [
        stale(false),
        stale(false).fails_with("another message"),
        stale(true).fails_with("an old answer"),
        stale(true).max_runs(5),
        stale(true).sometimes("never"),
    ];
    for simulation in red {
        let results = outcome(simulation).results;
        assert!(results.iter().any(|result| result.judgement != Judgement::Met), "{results:?}");
    }
}

#[test]
fn another_failure_than_the_expected_one_is_named() {
    let outcome = outcome(stale(false).fails_with("another message"));
    assert!(outcome.results[0].judgement.reason().unwrap().contains("an old answer"), "{outcome:?}");
}

#[test]
fn a_panic_counts_wherever_it_happens() {
    let setups: [fn(&mut Setup); 4] = [
        |_| panic!("planted"),
        |sim| sim.at_end(|| panic!("planted")),
        |sim| sim.host("db", || async { drop(tokio::spawn(async { panic!("planted") })) }),
        |sim| sim.host("db", || async { drop(tokio::task::spawn_blocking(|| panic!("planted"))) }),
    ];
    for setup in setups {
        let simulation = simulation_of(move |sim| {
            sim.client("app", async {});
            setup(sim);
        });
        simulation.fails_with("planted").check();
    }
}

#[test]
fn the_time_limit_spares_a_client_that_is_only_delayed() {
    alone(|| pause(6 * SECOND)).time_limit(5 * SECOND).fails_with("`time_limit` of 5 s").check();
    stale(true).time_limit(5 * SECOND).check();
}

#[test]
fn a_static_counter_is_reported_as_nondeterminism() {
    static COUNTER: AtomicU8 = AtomicU8::new(0);
    // The second program changes only after the search has begun.
    for runs_alike in [1, 5] {
        COUNTER.store(0, Relaxed);
        let simulation = simulation_of(move |sim| {
            sim.host("db", echo);
            sim.client(
                "app",
                async move { drop(call_once(COUNTER.fetch_add(1, Relaxed) / runs_alike).await) },
            );
        });
        assert_stops(simulation, "not deterministic");
    }
}

#[test]
fn the_seed_decides_the_order_of_a_hash_set() {
    let orders = |seed| {
        let order = || format!("{:?}", (0..20).collect::<std::collections::HashSet<u8>>());
        results(|it| it.seed(seed), move |sim, seen| sim.client("app", async move { seen.add(order()) }))
    };
    assert_eq!(orders(1).len(), 1);
    assert_ne!(orders(1), orders(2));
}

#[test]
fn random_runs_go_beyond_the_bound_and_are_shrunk() {
    let simulation = simulation_of(|sim| {
        sim.host("db", echo);
        sim.client("app", async {
            for attempt in 0..3 {
                if let Ok(Ok(_)) = timeout(SECOND, call_once(attempt)).await {
                    return;
                }
            }
            panic!("three failures");
        });
    });
    simulation.clone().deviations(1).check();
    let lines = simulation.deviations(1).random_runs(0..2_000).fails_with("three failures").check().lines();
    assert!(lines.iter().any(|line| line.contains("has 3 deviations, from the random run")), "{lines:?}");
}

#[test]
fn a_trace_has_lanes_packets_and_times_and_can_branch() {
    let file = stale(false).fails_with("an old answer").check().results.remove(0).trace.unwrap();
    let harness = Trace::load(&file).unwrap().harness.unwrap();
    let answer =
        harness.messages.iter().find(|message| message.src == "db" && message.kind == "data").unwrap();
    let arrival = &harness.steps[answer.recv.unwrap()];
    assert!(arrival.label.starts_with("app receives <01> from db:80 at 1 s"), "{}", arrival.label);
    assert_eq!(arrival.actor.as_deref(), Some("app"));

    // The explorer takes another step by its token.
    let check = Check::from(stale(false));
    let alternatives = &harness.alternatives[2];
    let other = alternatives.iter().find(|alternative| !alternative.taken).unwrap();
    let mut tokens = Vec::from_iter(harness.steps[..3].iter().map(|step| step.token.clone()));
    tokens.push(other.token.clone());
    assert_eq!(check.live().unwrap().walk(&tokens).trace.harness.unwrap().steps[3].label, other.label);

    // An exported test fails until the defect is fixed.
    let steps = Vec::from_iter(harness.steps.iter().map(|step| step.token.as_str()));
    assert!(
        catch_unwind(|| quorate::test::replay_in(|| stale(false).check(), 0, "assertions", &steps)).is_err()
    );
    quorate::test::replay_in(|| stale(true).check(), 0, "assertions", &steps);
}

#[test]
fn a_counterexample_replays_in_a_new_process() {
    const TRACE: &str = "QUORATE_TOKIO_TEST_TRACE";
    if let Some(file) = std::env::var_os(TRACE) {
        Check::from(stale(false)).live().unwrap().verify(&Trace::load(file.as_ref()).unwrap()).unwrap();
        stale(true).replay(&file);
        println!("verified");
        return stale(false).replay(&file);
    }

    let file = stale(false).fails_with("an old answer").check().results.remove(0).trace.unwrap();
    let mut child = std::process::Command::new(std::env::current_exe().unwrap());
    let output = child.arg("replays_in_a_new_process").arg("--nocapture").env(TRACE, file).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("verified"), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stderr).contains("an old answer"), "{output:?}");
}

#[test]
fn tasks_and_blocking_jobs_log_at_their_steps() {
    let simulation = alone(|| async {
        tracing::info!("in a task");
        tokio::task::spawn_blocking(|| tracing::info!("in a job")).await.unwrap();
        panic!("planted");
    });
    let result = simulation.fails_with("planted").check().results.remove(0);
    let steps = Trace::load(&result.trace.unwrap()).unwrap().harness.unwrap().steps;

    let logged =
        steps.iter().filter_map(|step| Some((&*step.kind, step.extra.get("logs")?[0]["text"].as_str()?)));
    assert_eq!(Vec::from_iter(logged), [("start", "in a task"), ("job", "in a job")]);
    assert_eq!(result.transitions as usize, steps.len() - 1);
}

#[test]
fn two_tasks_that_log_the_same_words_differ_in_their_spans() {
    let simulation = alone(|| async {
        let work = |id: u8| async { tracing::info!("works") }.instrument(tracing::info_span!("task", id));
        drop(tokio::join!(tokio::spawn(work(1)), tokio::spawn(work(2))));
        panic!("planted");
    });
    let file = simulation.fails_with("planted").check().results.remove(0).trace.unwrap();
    let trace = std::fs::read_to_string(file).unwrap();
    assert!(trace.contains("task{id=1}: works") && trace.contains("task{id=2}: works"), "{trace}");
}
