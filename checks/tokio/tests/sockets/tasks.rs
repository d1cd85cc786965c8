//! Without `--cfg tokio_unstable`, tasks have only one order, and a check that had others says so.

use crate::programs::{SECOND, pause};
use crate::{assert_gap, caveats};
use quorate_tokio::Simulation;
use std::sync::{Arc, Mutex};

/// Two tasks are ready at once, and the client relies on their order.
fn race() -> Simulation {
    let simulation = Simulation::new(|sim| {
        sim.client("app", async {
            let order = Arc::new(Mutex::new(Vec::new()));
            let tasks = [0, 1].map(|task| {
                let order = Arc::clone(&order);
                tokio::spawn(async move {
                    tokio::task::coop::consume_budget().await;
                    order.lock().unwrap().push(task);
                })
            });
            for task in tasks {
                task.await.unwrap();
            }
            assert_eq!(*order.lock().unwrap(), [0, 1], "another order");
        });
    });
    simulation.deviations(1)
}

#[test]
fn a_race_of_tasks_is_found_or_is_a_gap() {
    if cfg!(tokio_unstable) {
        race().fails_with("another order").check();
    } else {
        let advice = assert_gap(race(), "tasks", "several tasks were ready at once").advice.concat();
        assert!(advice.contains("--cfg tokio_unstable") && advice.contains("`RUSTFLAGS`"), "{advice}");
    }
    assert!(caveats(race().fixed_task_order()).contains("waived: tasks"));
}

#[test]
fn tasks_that_are_never_ready_at_once_need_no_flag() {
    let simulation = Simulation::new(|sim| {
        sim.host("db", || pause(SECOND));
        sim.client("app", async {
            tokio::task::yield_now().await;
            pause(2 * SECOND).await;
        });
    });
    assert!(!caveats(simulation.deviations(1)).contains("waived"));
}

#[test]
fn the_default_run_alone_needs_no_flag() {
    race().deviations(0).check();
}
