//! The traces and exported tests of an earlier release fail for as long as their defects remain.
//!
//! `data/8c267fb9` has the files that this commit wrote for the programs below. They are never written again.

use crate::programs::{SECOND, call_once, echo, pause, stale_answer_after};
use crate::switches::two_kinds_of_waiter;
use crate::threads::{logging_service, racing_counter};
use quorate_tokio::Simulation;
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use tokio::time::timeout;

struct Defect {
    name: &'static str,
    symptom: &'static str,
    /// The flag selects the corrected program.
    simulation: fn(bool) -> Simulation,
    /// Whether its run can still happen, step by step. Then it must fail without a search.
    is_unchanged: bool,
}

const DEFECTS: [Defect; 6] = [
    Defect { name: "stale-answer", symptom: "an old answer", simulation: stale_answer, is_unchanged: true },
    Defect { name: "missing-sync", symptom: "a lost write", simulation: missing_sync, is_unchanged: true },
    Defect { name: "lost-update", symptom: "a lost update", simulation: racing_counter, is_unchanged: true },
    Defect { name: "few-attempts", symptom: "gives up", simulation: few_attempts, is_unchanged: true },
    Defect {
        name: "job-or-timer",
        symptom: "the job is first",
        simulation: job_or_timer,
        is_unchanged: false,
    },
    Defect { name: "wrong-waiter", symptom: "never finishes", simulation: wrong_waiter, is_unchanged: false },
];

fn stale_answer(is_fixed: bool) -> Simulation {
    Simulation::new(move |sim| stale_answer_after(SECOND, sim, is_fixed)).deviations(1)
}

fn missing_sync(is_fixed: bool) -> Simulation {
    Simulation::new(move |sim| logging_service(sim, is_fixed)).deviations(1).power_cuts(1)
}

/// Only a random run finds this one.
fn few_attempts(is_fixed: bool) -> Simulation {
    let simulation = Simulation::new(move |sim| {
        sim.host("db", echo);
        sim.client("app", async move {
            for attempt in 0..3 {
                if let Ok(Ok(_)) = timeout(SECOND, call_once(attempt)).await {
                    return;
                }
            }
            assert!(is_fixed, "the client gives up");
        });
    });
    simulation.deviations(0).random_runs(0..50)
}

/// A job ends at the instant of a timer, and the program relies on the timer's task being first.
fn job_or_timer(is_fixed: bool) -> Simulation {
    let simulation = Simulation::new(move |sim| {
        sim.client("app", async move {
            let (events, order) = mpsc::channel();
            let ticks = events.clone();
            let timer = tokio::spawn(async move {
                pause(SECOND).await;
                ticks.send("timer").unwrap();
            });
            tokio::task::spawn_blocking(|| std::thread::sleep(SECOND)).await.unwrap();
            events.send("job").unwrap();
            timer.await.unwrap();
            assert!(is_fixed || order.recv().unwrap() == "timer", "the job is first");
        });
    });
    simulation.deviations(1)
}

fn wrong_waiter(is_fixed: bool) -> Simulation {
    two_kinds_of_waiter(2, is_fixed).deviations(1)
}

impl Defect {
    fn file(&self, extension: &str) -> PathBuf {
        // Two packages at different depths below `checks` compile these tests.
        let packages = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
        let mut folders = packages.map(|package| package.join("tokio/tests/sockets/data/8c267fb9"));
        folders.find(|folder| folder.is_dir()).unwrap().join(format!("{}.{extension}", self.name))
    }

    /// `replay` must fail with the symptom, and pass once the program is corrected.
    #[track_caller]
    fn assert_caught_by(&self, replay: impl Fn(Simulation)) {
        let mut defective = (self.simulation)(false);
        if self.is_unchanged && !cfg!(tokio_unstable) {
            defective = defective.max_runs(0);
        }

        let panic = catch_unwind(AssertUnwindSafe(|| replay(defective))).expect_err(self.name);
        let message = panic.downcast_ref::<String>().unwrap();
        assert!(message.contains(self.symptom), "{}: {message}", self.name);
        replay((self.simulation)(true));
    }
}

#[test]
fn stored_traces_still_fail() {
    for defect in &DEFECTS {
        defect.assert_caught_by(|simulation| simulation.replay(defect.file("itf.json")));
    }
}

#[test]
fn exported_tests_still_fail() {
    thread_local!(static CHECKED: Cell<Option<Simulation>> = const { Cell::new(None) });

    for defect in &DEFECTS {
        let source = std::fs::read_to_string(defect.file("exported")).unwrap();
        let lines = source.lines().filter_map(|line| line.trim().strip_prefix('"'));
        let steps = Vec::from_iter(lines.map(|line| line.split('"').next().unwrap()));
        assert!(steps.len() > 2 && source.contains(r#"0, "assertions", &steps"#), "{source}");

        defect.assert_caught_by(|simulation| {
            CHECKED.set(Some(simulation));
            quorate::test::replay_in(|| CHECKED.take().unwrap().check(), 0, "assertions", &steps);
        });
    }
}
