//! Three replicas in one process.

use crate::assert_fails;
use crate::cluster::{Cluster, Store, builder, put, version, wait_for_vote, write};
use quorate_runtime::ErrorKind::{Invalid, Mismatch, OutcomeUnknown, Unavailable};
use quorate_runtime::machine::{Replicated, Weigh};
use quorate_server_fixtures::cluster::DEADLINE;
use serde::{Deserialize, Serialize};
use std::time::Duration;
use tokio::task::JoinSet;

#[tokio::test]
async fn a_replica_that_lost_its_disk_catches_up_and_votes_again() {
    let cluster = Cluster::new("test", 3);
    let replicas = cluster.start_all(builder).await;
    for round in 1..=20 {
        assert_eq!(replicas[round % 3].execute(put(1)).await.unwrap(), round as u64);
        assert_eq!(version(&replicas[(round + 1) % 3]).await, round as u64);
    }

    let leader = replicas[0].status().await.unwrap().leader.unwrap();
    cluster.wipe(&replicas, leader).await;

    let emptied = cluster.start(leader).await;
    assert_eq!(emptied.execute(put(200_000)).await.unwrap(), 21);
    wait_for_vote(&emptied).await;
    replicas[(usize::from(leader) + 1) % 3].stop().await.unwrap();
    assert_eq!(version(&emptied).await, 21);
    assert_fails(emptied.execute(put(1 << 20)).await, Invalid, "at most 1048576 bytes");
}

#[tokio::test]
async fn calls_without_a_quorum_are_bounded_and_only_unknown_ones_take_effect() {
    let cluster = Cluster::new("test", 3);
    let alone = builder::<Store>().start(cluster.config(0).timeout(Duration::from_millis(50))).await.unwrap();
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

    let others = [cluster.start(1).await, cluster.start(2).await];
    let drained = async { while version(&others[0]).await < 4096 {} };
    tokio::time::timeout(DEADLINE, drained).await.unwrap();
    assert_eq!(version(&others[1]).await, 4096);
}

/// Adds up numbers that are not encoded, and rejects every snapshot unless `RESTORES` is set.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Careless<const RESTORES: bool>(u64);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
struct Skipped(#[serde(skip)] u64, u8);

impl Weigh for Skipped {}

impl<const RESTORES: bool> Replicated for Careless<RESTORES> {
    type Command = Skipped;
    type Output = ();
    type Query = ();
    type Answer = u64;
    type View = u64;
    type Chunk = u64;
    type Change = ();

    fn apply(&mut self, _: u64, command: &Skipped) {
        self.0 += command.0;
    }

    fn query(&self, (): &()) -> u64 {
        self.0
    }

    fn view(&self) -> u64 {
        self.0
    }

    fn chunks(_: &u64) -> u32 {
        1
    }

    fn chunk(view: &u64, _: u32) -> u64 {
        *view
    }

    fn restore(chunks: &[u64]) -> Option<Self> {
        RESTORES.then(|| Careless(chunks[0]))
    }
}

#[tokio::test]
async fn every_replica_executes_the_decoded_command() {
    let cluster = Cluster::new("test", 3);
    let replicas = cluster.start_all(builder::<Careless<true>>).await;
    for replica in &replicas {
        replica.execute(Skipped(7, 0)).await.unwrap();
    }
    for replica in &replicas {
        assert_eq!(replica.query(()).await.unwrap(), 0);
    }
}

#[tokio::test]
async fn a_program_that_rejects_the_snapshot_leaves_the_directory_to_its_predecessor() {
    let cluster = Cluster::new("test", 1);
    let start_old = || builder::<Careless<true>>().start(cluster.config(0).checkpoint_bytes(0));
    let old = start_old().await.unwrap();
    for _ in 0..200 {
        old.execute(Skipped(0, 0)).await.unwrap();
    }
    old.stop().await.unwrap();

    let before = cluster.files(0);
    let new = builder::<Careless<false>>().start(cluster.config(0).versions(1..=2)).await;
    assert_fails(new, Mismatch, "rejects the snapshot");
    assert!(cluster.files(0) == before, "the directory has changed");
    start_old().await.unwrap().query(()).await.unwrap();
}

#[tokio::test]
async fn a_follower_that_stops_leaves_no_outcome_unknown() {
    let cluster = Cluster::new("test", 3);
    let replicas = cluster.start_all(|| builder().election_timeout(Duration::from_millis(500))).await;
    write(&replicas[0], 1).await;
    let leader = usize::from(replicas[0].status().await.unwrap().leader.unwrap());
    let follower = &replicas[(leader + 1) % 3];

    let mut callers = JoinSet::new();
    for follower in vec![follower.clone(); 16] {
        callers.spawn(async move {
            let mut executed = 0;
            loop {
                match follower.execute(put(1)).await {
                    Ok(_) => executed += 1,
                    failure => break (executed, failure),
                }
            }
        });
    }
    while version(follower).await < 50 {}
    follower.stop().await.unwrap();

    let mut total = 1;
    for (executed, failure) in callers.join_all().await {
        assert_fails(failure, Unavailable, "stop");
        total += executed;
    }
    assert_eq!(version(&replicas[leader]).await, total);
}
