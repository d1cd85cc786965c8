//! Rounds under load, each with one fault of one server's disk, and the repair that the manual gives.
//!
//! Each test runs one round of each fault; 200 rounds at the full tier; or `QUORATE_DISK_ROUNDS`.

mod fault;
mod load;

use crate::environment::{is_full_tier, seeded};
use fastrand::Rng;
use fault::Fault;
use load::{Load, Names, read_names, take_locks};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_for, wait_until};
use quorate_server_fixtures::operator::files;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The clusters that run at once, and the rounds after which each is replaced.
const CLUSTERS: usize = 4;
const ROUNDS_PER_CLUSTER: usize = 5;

#[test]
fn a_fault_of_one_disk_loses_no_write_and_fools_no_client() {
    run_rounds(Run::with_the_others_up);
}

#[test]
fn with_a_second_server_down_damage_loses_nothing_and_one_history_is_served() {
    run_rounds(Run::with_the_others_down_in_turn);
}

fn run_rounds(round: fn(&mut Run, Fault)) {
    let default = if is_full_tier() { 200 } else { Fault::ALL.len() };
    let count = std::env::var("QUORATE_DISK_ROUNDS").map_or(default, |count| count.parse().unwrap());
    let mut rng = seeded();
    let mut faults = Vec::from_iter(Fault::ALL.into_iter().cycle().take(count));
    rng.shuffle(&mut faults);

    std::thread::scope(|scope| {
        for share in faults.chunks(count.div_ceil(CLUSTERS)) {
            let mut rng = rng.fork();
            scope.spawn(move || {
                let mut run = Run::start(rng.fork());
                for fault in share {
                    if run.rounds == ROUNDS_PER_CLUSTER || run.may_have_lost {
                        run = Run::start(rng.fork());
                    }
                    round(&mut run, *fault);
                    run.rounds += 1;
                }
            });
        }
    });
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Health {
    Ready,
    Waiting,
    /// It has refused its directory, and exited.
    Refused,
    Quarantined,
}

impl Health {
    fn of(server: &mut Server) -> Health {
        if server.has_exited() {
            let log = server.log();
            assert!(log.lines().last().unwrap().contains("move it away"), "server {} has failed", server.id);
            return Health::Refused;
        }

        match server.get("/readyz") {
            Some((200, _)) => Health::Ready,
            Some((_, reason)) if reason.contains("this server is quarantined") => Health::Quarantined,
            _ => Health::Waiting,
        }
    }

    fn needs_repair(self) -> bool {
        matches!(self, Health::Refused | Health::Quarantined)
    }
}

/// One cluster of three.
struct Run {
    cluster: Cluster,
    rng: Rng,
    rounds: usize,
    rival: String,
    acknowledged: Names,
    /// Whether it has had a combination of faults that can lose a write.
    may_have_lost: bool,
}

impl Run {
    fn start(mut rng: Rng) -> Run {
        let settings = if rng.bool() { "snapshot_bytes = 20000\nretained_entries = 10" } else { "" };
        let cluster = Cluster::start_with(3, settings);
        for sample in ["quorate_voting", "quorate_format"] {
            wait_until(sample, || cluster.servers.iter().all(|server| server.metric(sample) >= Some(1)));
        }

        let rival = take_locks(&cluster);
        Run { cluster, rng, rounds: 0, rival, acknowledged: Names::new(), may_have_lost: false }
    }

    fn with_the_others_up(&mut self, fault: Fault) {
        let victim = self.rng.usize(..3);
        let load = Load::start(&self.cluster, self.rounds, &self.rival);
        let old_copy = self.copy_for(fault, victim);
        load.advance();

        self.take_down(victim);
        fault.inflict(&self.cluster[victim].data_dir(), &old_copy, &mut self.rng);
        self.cluster[victim].spawn();
        self.repair_and_audit(fault, victim, load);
    }

    /// Only the victim and the witness have the last writes. The victim then meets the absentee first.
    fn with_the_others_down_in_turn(&mut self, fault: Fault) {
        let mut roles = [0, 1, 2];
        self.rng.shuffle(&mut roles);
        let [victim, witness, absentee] = roles;
        let load = Load::start(&self.cluster, self.rounds, &self.rival);
        let old_copy = self.copy_for(fault, victim);
        self.take_down(absentee);
        load.advance();

        self.take_down(victim);
        self.cluster[witness].kill();
        fault.inflict(&self.cluster[victim].data_dir(), &old_copy, &mut self.rng);
        self.cluster[absentee].start();
        self.cluster[victim].spawn();

        let goal = load.acknowledged() + 10;
        wait_until("the two to write, or the victim to say why not", || {
            let server = &mut self.cluster[victim];
            let has_no_vote = server.metric("quorate_voting") == Some(0);
            load.acknowledged() >= goal || has_no_vote || Health::of(server).needs_repair()
        });

        self.may_have_lost = fault.may_be_silent() && !Health::of(&mut self.cluster[victim]).needs_repair();
        self.cluster[witness].start();
        if !self.may_have_lost {
            return self.repair_and_audit(fault, victim, load);
        }

        // Without a majority that is intact, the third server waits for a restore.
        drop(load.stop());
        let health = wait_for("the servers to meet", || {
            let health = roles.map(|at| Health::of(&mut self.cluster[at]));
            let has_lost_majority = health.iter().filter(|health| health.needs_repair()).count() > 1;
            let has_settled =
                has_lost_majority || (!health.contains(&Health::Waiting) && self.common_names().is_some());
            has_settled.then_some(health)
        });
        println!("{fault:?}, unnoticed at first: victim, witness and absentee are {health:?}");
    }

    fn take_down(&mut self, at: usize) {
        if self.rng.u8(..4) == 0 { self.cluster[at].stop() } else { self.cluster[at].kill() }
    }

    /// Stops the server for a copy of its directory, if the fault needs one.
    fn copy_for(&mut self, fault: Fault, at: usize) -> BTreeMap<PathBuf, Vec<u8>> {
        if fault != Fault::OldCopy {
            return BTreeMap::new();
        }

        self.take_down(at);
        let copy = files(&self.cluster[at].data_dir());
        self.cluster.start_all();
        copy
    }

    fn repair_and_audit(&mut self, fault: Fault, victim: usize, load: Load) {
        let mut repairs = Vec::new();
        wait_until("three voters", || self.repair(victim, &mut repairs));
        load.advance();

        let replies = load.stop();
        assert_eq!(replies.false_replies, [""; 0], "{fault:?} of server {}", victim + 1);
        self.acknowledged.extend(replies.acknowledged);

        let names = wait_for("three states", || {
            if self.repair(victim, &mut repairs) { self.common_names() } else { None }
        });
        let lost = Vec::from_iter(self.acknowledged.difference(&names));
        assert!(lost.is_empty(), "{fault:?} of server {} has lost {lost:?}", victim + 1);
        println!("{fault:?}: repairs {repairs:?}");
    }

    /// Empties and restarts the victim if it asks for that. Returns whether all servers are ready and vote.
    fn repair(&mut self, victim: usize, repairs: &mut Vec<Health>) -> bool {
        let mut are_ready = true;
        for (at, server) in self.cluster.servers.iter_mut().enumerate() {
            let health = Health::of(server);
            if health.needs_repair() {
                assert!(at == victim && repairs.is_empty(), "the intact server {} is {health:?}", server.id);
                repairs.push(health);
                server.wipe();
                server.spawn();
            }
            are_ready &= health == Health::Ready;
        }
        are_ready && self.cluster.servers.iter().all(|server| server.metric("quorate_voting") == Some(1))
    }

    /// Asserts that the ready servers have the same names. Returns `None` if they could not be compared.
    fn common_names(&mut self) -> Option<Names> {
        let ready = Vec::from_iter((0..3).filter(|at| Health::of(&mut self.cluster[*at]) == Health::Ready));
        let states: Vec<Names> =
            ready.iter().map(|at| read_names(&self.cluster[*at])).collect::<Option<_>>()?;

        // A write whose client has given up may still take effect between the reads.
        let names = read_names(&self.cluster[*ready.first()?]).filter(|again| *again == states[0])?;
        for state in &states {
            let difference = Vec::from_iter(state.symmetric_difference(&names));
            assert!(difference.is_empty(), "two histories are served, which differ in {difference:?}");
        }
        Some(names)
    }
}
