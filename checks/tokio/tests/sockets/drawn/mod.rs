//! Drawn programs that mix threads, datagrams, files, statics and the faults that a client causes.
//!
//! None has a defect. So each check must pass, and give the same runs again. Only a program whose statics matter may
//! stop its check instead, with a message about them, and only if hosts share their statics.

mod client;
mod server;

use crate::programs::SECOND;
use crate::{HAS_FRESH_STATICS, simulation_of};
use client::{Client, Ledger};
use fastrand::Rng;
use quorate::check::{Check, Context};
use quorate::judge::{Conclusion, Judgement};
use quorate::prelude::Tier;
use quorate_tokio::{Simulation, folder};
use server::{Global, Server, Statics};
use std::ops::Range;
use std::process::Command;
use std::sync::{Arc, Mutex};

const SERVERS: [&str; 2] = ["a", "b"];
const CLIENTS: [&str; 2] = ["ann", "bob"];

/// Stopped threads keep their memory, so the full tier starts a process for each batch.
const BATCH: u64 = 40;
const FULL_TIER_PROGRAMS: u64 = 2_000;

#[derive(Clone, Debug)]
struct Program {
    servers: Vec<Server>,
    clients: Vec<Client>,
    seed: u64,
}

impl Program {
    fn draw(seed: u64) -> Program {
        let random = &mut Rng::with_seed(seed);
        let servers = &SERVERS[..random.usize(1..=2)];
        let clients = &CLIENTS[..random.usize(1..=2)];
        Program {
            servers: servers.iter().map(|name| Server::draw(name, random)).collect(),
            clients: clients.iter().map(|name| Client::draw(name, servers, random)).collect(),
            seed,
        }
    }

    /// Each run adds what its clients have seen to `transcript`.
    fn simulation(&self, transcript: Arc<Mutex<Vec<String>>>) -> Simulation {
        let program = self.clone();
        let statics = Vec::from_iter(self.servers.iter().map(|_| Statics::for_a_check()));
        let simulation = simulation_of(move |sim| {
            for (server, statics) in program.servers.iter().zip(statics.iter().copied()) {
                server.add_to(sim, statics);
            }
            let ledger = Ledger::default();
            for client in &program.clients {
                client.add_to(sim, ledger.clone());
            }

            let transcript = Arc::clone(&transcript);
            sim.at_end(move || {
                for (server, request, _) in ledger.borrow().iter() {
                    let log = std::fs::read(folder(server).join("log")).unwrap();
                    assert!(log.contains(request), "{server} has lost the request {request}");
                }
                transcript.lock().unwrap().push(format!("{:?}", ledger.borrow()));
            });
        });

        let random = &mut Rng::with_seed(!self.seed);
        let mut budget = || random.u8(0..3);
        let simulation = simulation.faults(budget()).pauses(budget()).disk_errors(budget()).fail_stop();
        // A client may cut the power of the one server that writes nothing.
        let simulation =
            SERVERS.into_iter().fold(simulation, Simulation::scratch_files).allow_shared_statics();
        // A search takes a hundred runs.
        let deviations = u8::from(self.seed.is_multiple_of(8));
        simulation.deviations(deviations).max_delay(SECOND).random_runs(self.seeds())
    }

    fn seeds(&self) -> Range<u64> {
        self.seed..self.seed + 4
    }

    /// What the clients see in each run, or `None` if the check stops for a static.
    fn check(&self) -> Option<Vec<String>> {
        let transcript = Arc::default();
        // `QUORATE_SEED` names the first program of a batch, and must not change the runs of the others.
        let context = Context { traces: None, seeds: Some(self.seeds()), ..Context::default() };
        let check = Check::from(self.simulation(Arc::clone(&transcript)));
        let outcome = check.run(&context, "test");
        let result = &outcome.results[0];

        let matters =
            |server: &Server| !matches!(server.global, Global::None | Global::Metric | Global::Logger);
        let names_static = |why: &str| why.contains("tatics outlive") || why.contains("statics and shared");
        if let Conclusion::Unsound { why } = &result.conclusion
            && self.servers.iter().any(matters)
            && !HAS_FRESH_STATICS
            && names_static(why)
        {
            return None;
        }

        // Some programs never send a request, so a fault may have no chance.
        let is_about_faults =
            outcome.gaps().all(|gap| ["faults", "pauses", "disk_errors"].contains(&gap.name()));
        assert!(
            result.judgement == Judgement::Met && is_about_faults,
            "QUORATE_SEED={}: {self:?}\n{outcome:?}",
            self.seed
        );
        Some(transcript.lock().unwrap().clone())
    }
}

#[test]
fn correct_programs_pass_and_repeat_or_name_their_statics() {
    let first = std::env::var("QUORATE_SEED").map_or(fastrand::u32(..).into(), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={first}");
    if quorate::test::tier() != Tier::Quick {
        for batch in 0..FULL_TIER_PROGRAMS / BATCH {
            check_in_a_new_process(first + batch * BATCH);
        }
        return;
    }

    let mut answered = 0;
    for seed in first..first + BATCH {
        let program = Program::draw(seed);
        let transcript = program.check();
        assert!(transcript == program.check(), "QUORATE_SEED={seed} does not repeat: {program:?}");
        answered += u64::from(transcript.is_some_and(|runs| runs.iter().any(|run| run != "[]")));
    }
    assert!(answered > BATCH / 8, "only {answered} programs have passed with an answered request");
}

fn check_in_a_new_process(first: u64) {
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.arg("drawn::").env("QUORATE_TIER", "quick").env("QUORATE_SEED", first.to_string());
    let output = child.output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.contains("1 passed"), "QUORATE_SEED={first}: {text}");
}
