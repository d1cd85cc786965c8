//! An oracle ties a simulation to a model.

use crate::programs::{SECOND, call_once, pause, serve};
use crate::simulation_of;
use quorate::oracle::OracleRun;
use quorate::prelude::*;
use quorate_tokio::{Setup, Simulation, folder};
use std::fs;

/// Tickets rise, and a crash may skip some.
struct Tickets;

#[derive(Clone, PartialEq, Debug)]
struct Issue(u8);

impl Model for Tickets {
    type State = u8;
    type Action = Issue;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, last: &u8, actions: &mut Vec<Issue>) {
        actions.extend((last + 1..10).map(Issue));
    }

    fn next_state(&self, _: &u8, Issue(ticket): Issue) -> Option<u8> {
        Some(ticket)
    }
}

impl Spec for Tickets {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Issue")]
    }

    fn kind(&self, _: &Issue) -> Kind {
        Kind("Issue")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always_step("rising", "tickets rise", |_, before, _, after| before < after);
    }
}

fn simulation(recovers: bool) -> Simulation {
    finishing(recovers, |sim, run| sim.at_end(move || run.finish()))
}

fn finishing(recovers: bool, finish: fn(&mut Setup, OracleRun<Tickets>)) -> Simulation {
    let oracle = Oracle::new(Tickets);
    let simulation = simulation_of(move |sim| {
        sim.host("db", move || {
            let disk = folder("db");
            let mut last = if recovers { fs::read_dir(&disk).unwrap().count() as u8 } else { 0 };
            serve(move |_| {
                last += 1;
                fs::write(disk.join(last.to_string()), "").unwrap();
                last
            })
        });

        let run = oracle.start();
        for name in ["alice", "bob"] {
            let run = run.clone();
            sim.client(name, async move {
                let call = run.call(name);
                loop {
                    match call_once(0).await {
                        Ok(ticket) => return call.returned(Issue(ticket)),
                        Err(_) => pause(SECOND).await,
                    }
                }
            });
        }
        finish(sim, run);
    });
    simulation.deviations(1).kills(1)
}

#[test]
fn the_model_refuses_a_server_that_forgets_its_tickets() {
    simulation(true).check();
    simulation(false).fails_with("Issue(1)").check();
}

#[test]
fn a_run_that_the_simulation_never_finishes_is_judged_with_the_oracle() {
    finishing(true, |_, run| std::mem::forget(run)).check();

    let forgetful = || finishing(false, |_, run| std::mem::forget(run)).check();
    let message = *std::panic::catch_unwind(forgetful).unwrap_err().downcast::<String>().unwrap();
    assert!(message.contains("the model refuses `Issue(1)`"), "{message}");
}

/// The server holds a run of an oracle that is created for it. It never ends that run, because it is stopped.
fn held_by_a_server(tickets: &'static [u8]) -> Simulation {
    let simulation = simulation_of(move |sim| {
        sim.blocking_host("db", move || {
            let oracle = Oracle::new(Tickets);
            let run = oracle.start();
            for ticket in tickets {
                run.call("db").returned(Issue(*ticket));
            }
            std::thread::park();
        });
        sim.client("app", pause(SECOND));
    });
    simulation.deviations(1).kills(1)
}

#[test]
fn a_stopped_host_does_not_silence_an_oracle_of_its_own_run() {
    held_by_a_server(&[1, 2]).check();
    held_by_a_server(&[]).fails_with("no run took an action").check();
    held_by_a_server(&[1, 1]).fails_with("the model refuses `Issue(1)`").check();
}

/// Issues ticket 1, and then `second`, in a task whose handle the test ignores. The task may outlive the oracle.
fn issue_in_a_task(second: u8, stays: bool) {
    tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
        let oracle = Oracle::new(Tickets);
        let run = oracle.start();
        tokio::spawn(async move {
            run.take(Issue(1));
            if stays {
                run.call("client").returned(Issue(second));
                std::future::pending::<()>().await;
            }
            run.take(Issue(second));
        });
        tokio::task::yield_now().await;
    });
}

#[test]
fn a_refusal_within_a_task_fails_the_test() {
    for stays in [false, true] {
        issue_in_a_task(2, stays);

        let panic = std::panic::catch_unwind(|| issue_in_a_task(1, stays)).unwrap_err();
        let message = panic.downcast::<String>().unwrap();
        assert!(message.contains("the test went on: the model refuses `Issue(1)`"), "{message}");
    }
}
