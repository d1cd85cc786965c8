//! An oracle ties a simulation to a model.

use crate::programs::{SECOND, call_once, pause, serve};
use quorate::prelude::*;
use quorate_tokio::{Simulation, folder};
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
    let oracle = Oracle::new(Tickets);
    let simulation = Simulation::new(move |sim| {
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
        sim.at_end(move || run.finish());
    });
    simulation.deviations(1).kills(1)
}

#[test]
fn the_model_refuses_a_server_that_forgets_its_tickets() {
    simulation(true).check();
    simulation(false).fails_with("Issue(1)").check();
}
