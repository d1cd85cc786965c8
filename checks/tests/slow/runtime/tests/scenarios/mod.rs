//! Scripted runs of whole clusters in virtual time, in which minutes of waiting cost nothing.
//!
//! They test upgrades, slow links, and the rules for when a disk gets a vote. No search or property test
//! covers `may_found`, bootstrapping from an export, `query_local` or the leader in `Status`. Only these runs
//! guard those rules in full, and plain `cargo test` omits them.

mod founding;
mod histories;
mod large;
mod local;
mod relay;
mod replacement;
mod starting;
mod status;
mod strangers;
mod twins;
mod upgrade;

use quorate_runtime::{Config, Replica, ReplicaBuilder};
use quorate_tokio::{Simulation, folder};
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{sleep, timeout};

include!("../../../../../../impl/runtime/examples/kv/store.rs");

/// Far longer than any timer of a replica.
const A_WHILE: Duration = Duration::from_secs(15);

fn run<F: Future<Output = ()> + 'static>(scenario: fn() -> F) {
    Simulation::new(move |sim| sim.client("all", scenario())).time_limit(A_WHILE * 20).deviations(0).check();
}

fn address(id: u16) -> String {
    format!("127.0.0.1:{}", 7000 + id)
}

/// A member's disks are numbered, so a higher number stands for a wiped directory.
fn directory(id: u16, disk: u8) -> PathBuf {
    folder("all").join(format!("{id}-{disk}"))
}

fn config(members: u16, id: u16, disk: u8) -> Config {
    Config::new("check", directory(id, disk)).members(id, (0..members).map(address))
}

struct Cluster {
    members: u16,
    builder: fn() -> ReplicaBuilder<Store>,
    replicas: Vec<Replica<Store>>,
}

impl Cluster {
    /// Starts the first `running` members, and executes one command.
    async fn start(members: u16, running: u16, builder: fn() -> ReplicaBuilder<Store>) -> Cluster {
        let mut replicas = Vec::new();
        for id in 0..running {
            replicas.push(builder().start(config(members, id, 0)).await.unwrap());
        }
        sleep(Duration::from_secs(2)).await;
        assert_eq!(write(&replicas[0]).await, 1);
        Cluster { members, builder, replicas }
    }

    /// Stops a member if it runs, and starts it on this disk.
    async fn restart(&mut self, id: u16, disk: u8) -> &Replica<Store> {
        let replica = &mut self.replicas[usize::from(id)];
        replica.stop().await.unwrap();
        *replica = (self.builder)().start(config(self.members, id, disk)).await.unwrap();
        replica
    }

    async fn stop(&self, ids: impl IntoIterator<Item = usize>) {
        for id in ids {
            self.replicas[id].stop().await.unwrap();
        }
    }
}

/// Has frequent snapshots, so that an empty disk gets one.
fn compacting() -> ReplicaBuilder<Store> {
    Replica::builder().paxos(|paxos| {
        paxos.compact_every = 8;
        paxos.log.retain = 0;
    })
}

/// Three voters and an observer.
fn observed() -> ReplicaBuilder<Store> {
    Replica::builder().paxos(|paxos| {
        paxos.log.replicas = 3;
        paxos.log.observers = 1;
    })
}

/// One voter and an observer.
fn observed_alone() -> ReplicaBuilder<Store> {
    Replica::builder().paxos(|paxos| {
        paxos.log.replicas = 1;
        paxos.log.observers = 1;
    })
}

fn put(bytes: usize) -> Put {
    Put { key: "key".into(), value: "x".repeat(bytes) }
}

/// Returns the number of commands that the cluster has executed.
async fn write(replica: &Replica<Store>) -> u64 {
    replica.execute(put(1)).await.unwrap()
}

async fn votes(replica: &Replica<Store>) -> bool {
    replica.status().await.unwrap().is_voter
}

async fn wait_for_vote(replica: &Replica<Store>) {
    let mut status = replica.status().await.unwrap();
    while !status.is_voter {
        status = timeout(A_WHILE, replica.changed(&status)).await.expect("expected a vote").unwrap();
    }
}

async fn assert_unavailable(replica: &Replica<Store>) {
    let answer = replica.query("key".into()).await;
    assert!(answer.is_err(), "expected no quorum, got {answer:?}");
}
