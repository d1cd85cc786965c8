//! A disk is reverted to an older copy, so that the histories of the replicas diverge.

use super::{
    A_WHILE, Cluster, Store, assert_unavailable, compacting, config, directory, observed, run, write,
};
use quorate_runtime::{Config, ErrorKind, Replica};
use std::fs;
use tokio::time::{sleep, timeout};

/// The disk that holds the older copy.
const COPY: u8 = 1;

fn copy_disk(id: u16) {
    fs::create_dir(directory(id, COPY)).unwrap();
    for name in ["log", "seal"] {
        fs::write(directory(id, COPY).join(name), fs::read(directory(id, 0).join(name)).unwrap()).unwrap();
    }
}

/// Replicas 0 and 1 execute `lost` commands without 2. Then 1 returns to its earlier disk, and executes `kept` with 2.
async fn diverge(cluster: &mut Cluster, lost: u64, kept: u64) {
    cluster.stop(1..3).await;
    copy_disk(1);
    cluster.restart(1, 0).await;
    for _ in 0..lost {
        write(&cluster.replicas[0]).await;
    }
    sleep(A_WHILE / 10).await;

    cluster.stop(0..cluster.members.into()).await;
    cluster.restart(1, COPY).await;
    cluster.restart(2, 0).await;
    for executed in 2..2 + kept {
        assert_eq!(write(&cluster.replicas[2]).await, executed);
    }
}

async fn assert_diverges(replica: &Replica<Store>) {
    let error = timeout(A_WHILE, replica.stopped()).await.expect("expected a stop").unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Diverged, "{error}");
}

#[test]
fn a_replica_that_is_behind_the_other_history_stops_instead_of_catching_up() {
    run(|| async {
        let mut cluster = Cluster::start(3, 3, compacting).await;
        diverge(&mut cluster, 2, 40).await;
        assert_diverges(cluster.restart(0, 0).await).await;
        assert_eq!(write(&cluster.replicas[1]).await, 42);
    });
}

#[test]
fn without_a_majority_nobody_stops_and_an_observer_does_not_make_one() {
    run(|| async {
        let mut cluster = Cluster::start(4, 4, observed).await;
        diverge(&mut cluster, 5, 2).await;

        // The observer has the history of replica 0.
        cluster.stop([2]).await;
        cluster.restart(0, 0).await;
        cluster.restart(3, 0).await;
        sleep(A_WHILE).await;
        assert_unavailable(&cluster.replicas[0]).await;
        let error = cluster.replicas[1].query("key".into()).await.unwrap_err();
        assert!(error.to_string().contains("node 0 is ignored, because its history differs"), "{error}");

        let status = cluster.replicas[0].status().await.unwrap();
        assert_eq!(Vec::from_iter(status.peers.iter().map(|peer| peer.differs)), [true, false, false]);
        assert!(!status.has_diverged);

        cluster.restart(2, 0).await;
        assert_diverges(&cluster.replicas[0]).await;
        assert_diverges(&cluster.replicas[3]).await;
        assert_eq!(write(&cluster.replicas[1]).await, 4);
    });
}

#[test]
fn a_reverted_disk_that_has_decided_nothing_catches_up() {
    run(|| async {
        let mut cluster = Cluster::start(3, 3, compacting).await;
        cluster.stop([1]).await;
        copy_disk(1);
        for executed in 2..30 {
            assert_eq!(write(&cluster.replicas[0]).await, executed);
            if executed % 8 == 0 {
                cluster.restart(2, 0).await;
                cluster.restart(0, 0).await;
            }
        }
        assert_eq!(write(cluster.restart(1, COPY).await).await, 30);
    });
}

#[test]
fn the_exports_of_both_histories_found_clusters_that_compare_anew() {
    run(|| async {
        let mut cluster = Cluster::start(3, 3, compacting).await;
        diverge(&mut cluster, 20, 2).await;
        assert_diverges(cluster.restart(0, 0).await).await;
        cluster.stop(1..3).await;

        for (id, executed) in [(0, 22), (2, 4)] {
            let file = directory(id, 9);
            Replica::<Store>::export_directory(config(3, id, 0), &file).await.unwrap();
            let mut replicas = Vec::new();
            for member in 0..3 {
                let path = directory(10 * (id + 1) + member, 0);
                let config = Config::new("restored", path).members(member, (0..3).map(super::address));
                replicas.push(compacting().found_from(&file).start(config).await.unwrap());
            }

            sleep(A_WHILE).await;
            assert_eq!(write(&replicas[0]).await, executed);
            for replica in replicas {
                assert!(replica.status().await.unwrap().peers.iter().all(|peer| !peer.differs));
                replica.stop().await.unwrap();
            }
            assert_eq!(fs::read(directory(10 * (id + 1), 0).join("log")).unwrap()[8], 3);
        }
    });
}

#[test]
fn the_hash_waits_for_an_observer_that_has_never_run() {
    run(|| async {
        let cluster = Cluster::start(4, 3, observed).await;
        let format = || fs::read(directory(0, 0).join("log")).unwrap()[8];
        for (executed, expected) in [(2, 2), (3, 3)] {
            sleep(A_WHILE).await;
            assert_eq!(write(&cluster.replicas[0]).await, executed);
            sleep(A_WHILE).await;
            assert_eq!(format(), expected);

            let observer = observed().start(config(4, 3, 0)).await.unwrap();
            sleep(A_WHILE).await;
            observer.stop().await.unwrap();
        }
    });
}
