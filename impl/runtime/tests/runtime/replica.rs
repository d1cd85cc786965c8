//! Three replicas in one process.

use crate::assert_fails;
use quorate_runtime::ErrorKind::{Invalid, OutcomeUnknown, Unavailable};
use quorate_runtime::{Config, Replica};
use quorate_server_fixtures::cluster::{DEADLINE, Port};
use std::time::Duration;
use tempfile::{TempDir, tempdir};
use tokio::task::JoinSet;

include!("../../examples/kv/store.rs");

struct Cluster {
    directories: [TempDir; 3],
    ports: [Port; 3],
}

impl Cluster {
    fn new() -> Cluster {
        Cluster {
            directories: [(); 3].map(|()| tempdir().unwrap()),
            ports: [(); 3].map(|()| Port::reserve()),
        }
    }

    async fn start(&self, id: u16, timeout: Duration) -> Replica<Store> {
        let config = Config::new("test", self.directories[usize::from(id)].path());
        let builder = Replica::builder().election_timeout(Duration::from_millis(200)).paxos(|paxos| {
            paxos.compact_every = 16;
            paxos.log.retain = 0;
        });
        builder.start(config.members(id, self.ports.iter().map(Port::addr)).timeout(timeout)).await.unwrap()
    }
}

fn put(bytes: usize) -> Put {
    Put { key: "key".into(), value: "x".repeat(bytes) }
}

async fn version(replica: &Replica<Store>) -> u64 {
    replica.query("key".into()).await.unwrap().map_or(0, |found| found.version)
}

#[tokio::test]
async fn a_replica_that_lost_its_disk_catches_up_and_serves_but_does_not_vote() {
    let cluster = Cluster::new();
    let replicas = [
        cluster.start(0, DEADLINE).await,
        cluster.start(1, DEADLINE).await,
        cluster.start(2, DEADLINE).await,
    ];
    for round in 1..=20 {
        assert_eq!(replicas[round % 3].execute(put(1)).await.unwrap(), round as u64);
        assert_eq!(version(&replicas[(round + 1) % 3]).await, round as u64);
    }

    let leader = replicas[0].status().await.unwrap().leader.unwrap();
    replicas[usize::from(leader)].stop().await.unwrap();
    std::fs::remove_dir_all(&cluster.directories[usize::from(leader)]).unwrap();

    let emptied = cluster.start(leader, DEADLINE).await;
    assert_eq!(emptied.execute(put(200_000)).await.unwrap(), 21);
    assert!(!emptied.status().await.unwrap().is_voter);
    assert_fails(emptied.execute(put(1 << 20)).await, Invalid, "at most 1048576 bytes");
}

#[tokio::test]
async fn calls_without_a_quorum_are_bounded_and_only_unknown_ones_take_effect() {
    let cluster = Cluster::new();
    let alone = cluster.start(0, Duration::from_millis(50)).await;
    let mut unknown = 0;
    while alone.execute(put(1)).await.unwrap_err().kind() == OutcomeUnknown {
        let mut calls = JoinSet::new();
        for alone in vec![alone.clone(); 1000] {
            calls.spawn(async move { alone.execute(put(1)).await.unwrap_err().kind() });
        }
        unknown += 1 + calls.join_all().await.iter().filter(|kind| **kind != Unavailable).count();
        assert!(unknown < 100_000, "expected a limit on pending calls");
    }
    assert!(unknown >= 4096);

    let others = [cluster.start(1, DEADLINE).await, cluster.start(2, DEADLINE).await];
    let drained = async { while version(&others[0]).await < 4096 {} };
    tokio::time::timeout(DEADLINE, drained).await.unwrap();
    assert_eq!(version(&others[1]).await, 4096);
}
