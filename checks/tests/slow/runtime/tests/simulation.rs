//! Runs the runtime unchanged under kills, power cuts and resets. Every restart must succeed, every client must finish,
//! and the history of the calls must be linearizable.
//!
//! A client is a task in the process of its node, as in a real program. After a crash, it repeats its unanswered call.
//!
//! In the full tier, one node and three replicas each pass every single deviation, and 50 random runs with up
//! to nine. The quick tier gives three replicas only a few random runs. Further random runs replace a lost
//! disk.

#![cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod scenarios;

use quorate::linear::{History, Linearizability, Sequential, check};
use quorate_runtime::machine::{Effects, Input, Machine, NodeId, Replicated};
use quorate_runtime::{Config, Error, ErrorKind, Node, Replica};
use quorate_spec::Tier;
use quorate_tokio::{Setup, Simulation, address, folder, reached};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

// SAFETY: no reference into a static leaves its host.
quorate_tokio::intercept_io!(unsafe fresh_statics);

// The counter derives `serde::Serialize`.
include!("../../../../../impl/runtime/snippets/counter.rs");
include!("../../../../../impl/runtime/snippets/sum.rs");

const RESTARTED: &str = "a restart after a reply";
const REPLACED: &str = "a vote with a new disk";

/// An operation adds a number and returns the sum. Adding 0 is a read.
struct Adder;

impl Sequential for Adder {
    type State = u64;
    type Operation = u64;
    type Response = u64;
    type Key = ();

    fn init(&self) -> u64 {
        0
    }

    fn step(&self, sum: &u64, added: &u64, reply: Option<&u64>) -> impl IntoIterator<Item = u64> {
        reply.is_none_or(|reply| *reply == sum + added).then_some(sum + added)
    }
}

/// The state of the clients, which survives crashes.
#[derive(Default)]
struct Clients {
    history: RefCell<History<u64, u64>>,
    answered: [Cell<usize>; 3],
    is_finished: [Cell<bool>; 3],
    /// The number of disks that each replica has lost.
    lost_disks: [Cell<u8>; 3],
}

impl Clients {
    fn add(sim: &mut Setup, count: usize) -> Rc<Clients> {
        let clients = Rc::new(Clients::default());
        let watched = Rc::clone(&clients);
        sim.client("observer", async move {
            while !watched.is_finished[..count].iter().all(Cell::get) {
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
        });
        clients
    }

    /// Continues a client's script, in which `w` is a write and `r` a read. Each incarnation ends with a read.
    async fn run(&self, id: usize, script: &str, call: impl AsyncFn(u64) -> Result<u64, Error>) {
        self.is_finished[id].set(false);
        if self.answered[id].get() > 0 {
            reached(RESTARTED);
        }

        while !self.is_finished[id].get() {
            let step = script.chars().nth(self.answered[id].get());
            // Each write has a bit of its own, so that a sum shows which writes it includes.
            let number = self.history.borrow().len() as u64;
            let added = if step == Some('w') { 1 << (number % 48) } else { 0 };

            let operation = self.history.borrow_mut().invoke(number, added);
            match call(added).await {
                Ok(sum) => self.history.borrow_mut().complete(operation, sum).unwrap(),
                Err(error) if error.to_string().contains("timed out") => continue,
                Err(error) => panic!("{error}"),
            }
            self.assert_linearizable();
            self.answered[id].update(|count| count + 1);
            self.is_finished[id].set(step.is_none());
        }
    }

    fn assert_linearizable(&self) {
        let history = self.history.borrow();
        let conclusion = check(&Adder, &history, 100_000);
        assert!(
            matches!(conclusion, Linearizability::Linearizable { .. }),
            "the history is not linearizable: {history:?}"
        );
    }
}

fn config(host: &str, disk: u8) -> Config {
    Config::new("check", folder(host).join(format!("data-{disk}"))).checkpoint_bytes(0)
}

/// Reads the generation in the header of the log, which each start and each checkpoint raises.
fn generation(host: &str, disk: u8) -> u8 {
    std::fs::read(folder(host).join(format!("data-{disk}/log"))).unwrap()[24]
}

/// The full tier tries every single deviation, and adds random runs with up to nine.
fn check_with_crashes(simulation: Simulation) {
    let mut simulation = simulation.kills(2).power_cuts(2).max_delay(Duration::from_secs(2));
    if std::env::var("QUORATE_TIER").is_ok_and(|tier| tier != "quick") {
        simulation = simulation.deviations(1).random_runs(0..50).sometimes(RESTARTED);
    }
    simulation.fixed_task_order().sometimes("a checkpoint").check();
}

#[test]
fn one_node_keeps_what_it_has_acknowledged() {
    let simulation = Simulation::new(|sim| {
        let clients = Clients::add(sim, 2);
        sim.host("node", move || {
            let clients = Rc::clone(&clients);
            async move {
                let node = Node::<Sum>::builder(()).start(config("node", 0)).await.unwrap();
                let first = generation("node", 0);
                let call = async |added| node.call(added).await;
                tokio::join!(clients.run(0, "wwwwww", call), clients.run(1, "rwrwww", call));
                if generation("node", 0) > first {
                    reached("a checkpoint");
                }
                node.stop().await.unwrap();
            }
        });
    });
    check_with_crashes(simulation.deviations(1).random_runs(0..3).sometimes(RESTARTED));
}

const HOSTS: [&str; 3] = ["a", "b", "c"];

/// If `is_wiped` is set, the replica loses its disk once every replica votes.
async fn replica(id: usize, is_wiped: bool, clients: Rc<Clients>) {
    let mut counter = serve(id, &clients).await;
    if is_wiped && clients.lost_disks[id].get() == 0 {
        while !counter.status().await.unwrap().peers.iter().all(|peer| peer.is_voter) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        clients.lost_disks[id].set(1);
        counter.stop().await.unwrap();
        counter = serve(id, &clients).await;
    }

    clients.is_finished[id].set(true);
    counter.stopped().await.unwrap();
}

/// Starts a replica, runs its client, and waits until it votes.
async fn serve(id: usize, clients: &Clients) -> Replica<Counter> {
    let host = HOSTS[id];
    let disk = clients.lost_disks[id].get();
    let config = config(host, disk).members(id as u16, HOSTS.map(|host| format!("{}:7000", address(host))));
    let builder = Replica::<Counter>::builder().paxos(|paxos| {
        paxos.compact_every = 6;
        paxos.log.retain = 0;
    });
    let counter = builder.start(config.insecure_plaintext()).await.unwrap();

    let first = generation(host, disk);
    let call = async |added| if added == 0 { counter.query(()).await } else { counter.execute(added).await };
    clients.run(id, ["ww", "rw", "wr"][id], call).await;
    if generation(host, disk) > first {
        reached("a checkpoint");
    }

    // A replica serves without a vote too, so this needs a check of its own.
    clients.is_finished[id].set(false);
    let mut status = counter.status().await.unwrap();
    while !status.is_voter {
        status = counter.changed(&status).await.unwrap();
    }
    if disk > 0 {
        reached(REPLACED);
    }
    counter
}

fn three_replicas(wiped: Option<usize>) -> Simulation {
    let simulation = Simulation::new(move |sim| {
        let clients = Clients::add(sim, 3);
        for (id, host) in HOSTS.into_iter().enumerate() {
            let clients = Rc::clone(&clients);
            sim.host(host, move || replica(id, wiped == Some(id), Rc::clone(&clients)));
        }
    });
    simulation.resets(2).partitions(1).deviations(0)
}

#[test]
fn three_replicas_are_linearizable() {
    check_with_crashes(three_replicas(None).random_runs(0..3));
}

/// These runs are too long to try every deviation.
#[test]
fn three_replicas_are_linearizable_while_a_disk_is_replaced() {
    let runs = if quorate::test::tier() == Tier::Quick { 2 } else { 15 };
    let simulation = three_replicas(Some(2)).kills(2).power_cuts(2).max_delay(Duration::from_secs(2));
    simulation.fixed_task_order().random_runs(0..runs).sometimes(REPLACED).check();
}

/// In virtual time, only a timer takes any time.
#[test]
fn a_leader_that_stops_hands_over_without_an_election_timeout() {
    let simulation = Simulation::new(|sim| {
        sim.client("all", async {
            let mut replicas = Vec::new();
            for id in 0..3 {
                let members = ["127.0.0.1:7000", "127.0.0.1:7001", "127.0.0.1:7002"];
                let config = Config::new("check", folder("all").join(id.to_string())).members(id, members);
                replicas.push(Replica::<Counter>::start(config).await.unwrap());
            }
            replicas[0].execute(1).await.unwrap();
            tokio::time::sleep(Duration::from_secs(2)).await;
            // Replica 0 started before its peers listened, so its first request to vote was lost.
            assert!(replicas[0].status().await.unwrap().is_voter);
            let leader = replicas.remove(replicas[0].status().await.unwrap().leader.unwrap().into());

            let started = tokio::time::Instant::now();
            let (in_flight, stopped) = tokio::join!(leader.execute(2), leader.stop());
            stopped.unwrap();
            assert_eq!(in_flight.unwrap(), 3);
            assert_eq!(replicas[0].execute(4).await.unwrap(), 7);
            assert!(started.elapsed() < Duration::from_millis(400), "it took {:?}", started.elapsed());

            replicas[1].stop().await.unwrap();
            let error = replicas[0].query(()).await.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Unavailable);
            assert!(error.to_string().contains("a quorum must vote"), "{error}");
        });
    });
    simulation.deviations(0).check();
}
