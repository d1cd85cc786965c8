//! A cluster that was founded from an export needs that file only to found.

use super::{
    A_WHILE, Cluster, Store, assert_unavailable, compacting, config, directory, run, wait_for_vote, write,
};
use quorate_runtime::{Config, ErrorKind, ReplicaBuilder};
use quorate_tokio::Simulation;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::sleep;

fn file() -> PathBuf {
    directory(9, 0)
}

fn restoring() -> ReplicaBuilder<Store> {
    compacting().found_from(file())
}

/// Writes the export of a state with one command.
async fn export(file: PathBuf) {
    let old = compacting().start(Config::new("old", file.with_extension("old"))).await.unwrap();
    write(&old).await;
    old.export(file).await.unwrap();
    old.stop().await.unwrap();
}

async fn start_all(members: u16, builder: impl Fn(u16) -> ReplicaBuilder<Store>) -> Cluster {
    let mut replicas = Vec::new();
    for id in 0..members {
        replicas.push(builder(id).start(config(members, id, 0)).await.unwrap());
    }
    Cluster { members, builder: restoring, replicas }
}

#[test]
fn without_the_file_a_directory_restarts_and_each_lost_disk_rejoins() {
    run(|| async {
        export(file()).await;
        let mut cluster = start_all(3, |_| restoring()).await;
        assert_eq!(write(&cluster.replicas[0]).await, 2);
        fs::rename(file(), directory(9, 1)).unwrap();
        assert_eq!(write(cluster.restart(0, 0).await).await, 3);

        for id in 0..3 {
            let emptied = cluster.restart(id, 1).await;
            wait_for_vote(emptied).await;
            assert_eq!(write(emptied).await, 4 + u64::from(id));
        }

        // A rejoined directory knows its export: it takes that file or none, and refuses another.
        cluster.stop(0..3).await;
        export(directory(9, 2)).await;
        let other = compacting().found_from(directory(9, 2)).start(config(3, 0, 1)).await;
        assert_eq!(other.unwrap_err().kind(), ErrorKind::Mismatch);
        let _with_file = compacting().found_from(directory(9, 1)).start(config(3, 0, 1)).await.unwrap();
        assert_eq!(write(&compacting().start(config(3, 1, 1)).await.unwrap()).await, 7);
    });
}

#[test]
fn empty_directories_found_nothing_until_they_have_the_file() {
    run(|| async {
        let mut cluster = start_all(3, |_| restoring()).await;
        sleep(A_WHILE).await;
        let error = cluster.replicas[0].query("key".into()).await.unwrap_err().to_string();
        assert!(error.contains("can only join a cluster that works") && error.contains("9-0"), "{error}");

        cluster.builder = compacting;
        for id in 0..3 {
            cluster.restart(id, 0).await;
        }
        sleep(A_WHILE).await;
        assert_unavailable(&cluster.replicas[0]).await;

        export(file()).await;
        cluster.builder = restoring;
        for id in 0..3 {
            cluster.restart(id, 0).await;
        }
        assert_eq!(write(&cluster.replicas[2]).await, 2);
    });
}

#[test]
fn replicas_that_have_learned_of_the_export_found_nothing_beside_one_that_has_it() {
    run(|| async {
        export(file()).await;
        let builder = |id| if id == 0 { restoring() } else { compacting().found_from(directory(9, 1)) };
        let mut cluster = start_all(5, builder).await;
        sleep(A_WHILE).await;
        assert_unavailable(&cluster.replicas[1]).await;

        // With three that have the file, the others join.
        for id in 1..3 {
            cluster.restart(id, 0).await;
        }
        wait_for_vote(&cluster.replicas[4]).await;
        assert_eq!(write(&cluster.replicas[4]).await, 2);
    });
}

#[test]
fn of_two_exports_to_one_path_one_fails() {
    let simulation = Simulation::new(|sim| {
        sim.client("all", async {
            let replica = compacting().start(Config::new("check", directory(0, 0))).await.unwrap();
            let (one, other) = tokio::join!(replica.export(file()), replica.export(file()));
            assert!(one.is_ok() != other.is_ok(), "{one:?} and {other:?}");
            assert_eq!(one.and(other).unwrap_err().kind(), ErrorKind::Invalid);
        });
    });
    simulation.fixed_task_order().deviations(1).max_delay(Duration::from_millis(1)).check();
}

fn joining() -> ReplicaBuilder<Store> {
    compacting().may_found(false)
}

#[test]
fn a_later_export_at_the_same_path_hinders_no_restart_and_founds_nothing() {
    run(|| async {
        export(file()).await;
        let mut cluster = start_all(3, |_| restoring()).await;
        assert_eq!(write(&cluster.replicas[0]).await, 2);
        fs::remove_file(file()).unwrap();
        cluster.replicas[0].export(file()).await.unwrap();

        assert_eq!(write(cluster.restart(0, 0).await).await, 3);
        wait_for_vote(cluster.restart(1, 1).await).await;

        cluster.stop(0..3).await;
        for id in 0..3 {
            cluster.restart(id, 2).await;
        }
        sleep(A_WHILE).await;
        let error = cluster.replicas[0].query("key".into()).await.unwrap_err().to_string();
        assert!(error.contains("needs another name"), "{error}");
    });
}

#[test]
fn lost_disks_that_may_not_found_learn_of_the_export_and_keep_it() {
    run(|| async {
        export(file()).await;
        let mut cluster = start_all(5, |_| restoring()).await;
        assert_eq!(write(&cluster.replicas[0]).await, 2);
        sleep(Duration::from_secs(3)).await;

        // The two empty disks meet each other first, and one restarts before it has learned anything.
        cluster.stop(0..5).await;
        cluster.builder = joining;
        for (id, disk) in [(0, 1), (1, 1), (0, 1), (2, 0), (3, 0), (4, 0)] {
            cluster.restart(id, disk).await;
            sleep(Duration::from_secs(1)).await;
        }
        for replica in &cluster.replicas {
            wait_for_vote(replica).await;
        }

        cluster.builder = compacting;
        assert_eq!(write(cluster.restart(0, 1).await).await, 3);
    });
}

#[test]
fn a_directory_that_was_refused_joins_once_it_may_not_found() {
    run(|| async {
        export(file()).await;
        let mut cluster = start_all(3, |_| restoring()).await;
        assert_eq!(write(&cluster.replicas[0]).await, 2);

        cluster.builder = compacting;
        assert_unavailable(cluster.restart(2, 1).await).await;
        cluster.builder = joining;
        assert_eq!(write(cluster.restart(2, 1).await).await, 3);
    });
}

#[test]
fn directories_that_have_learned_of_the_export_found_only_with_that_file() {
    run(|| async {
        export(file()).await;
        let mut cluster = start_all(3, |id| if id == 0 { restoring() } else { joining() }).await;
        sleep(A_WHILE).await;
        assert_unavailable(&cluster.replicas[1]).await;

        for id in 1..3 {
            cluster.restart(id, 0).await;
        }
        assert_eq!(write(&cluster.replicas[1]).await, 2);
    });
}

#[test]
fn neither_data_nor_a_missing_file_crosses_between_a_plain_and_a_restored_cluster() {
    run(|| async {
        let mut cluster = Cluster::start(3, 3, compacting).await;
        cluster.builder = || restoring().may_found(false);
        assert_unavailable(cluster.restart(2, 1).await).await;

        cluster.stop(0..3).await;
        export(file()).await;
        cluster.builder = restoring;
        for id in 0..3 {
            cluster.restart(id, 2).await;
        }
        assert_eq!(write(&cluster.replicas[0]).await, 2);

        cluster.builder = joining;
        let error = cluster.restart(2, 0).await.query("key".into()).await.unwrap_err().to_string();
        assert!(error.contains("`paxos.export.id` is unset"), "{error}");
    });
}
