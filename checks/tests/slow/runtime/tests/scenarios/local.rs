//! Reads of a replica's own state.

use super::relay::Relay;
use super::{
    A_WHILE, Cluster, Store, address, compacting, config, directory, observed, observed_alone, put, run,
    write,
};
use quorate_runtime::{Config, ErrorKind, Replica};
use std::fs;
use std::time::Duration;
use tokio::time::sleep;

/// The number of commands in the replica's state.
async fn version(replica: &Replica<Store>) -> Result<u64, ErrorKind> {
    let found = replica.query_local("key".into()).await.map_err(|error| error.kind())?;
    Ok(found.unwrap_or_default().version)
}

#[test]
fn a_local_query_needs_no_quorum_and_no_entry_and_sees_only_committed_commands() {
    run(|| async {
        let mut cluster = Cluster::start(4, 4, observed).await;
        sleep(Duration::from_secs(1)).await;
        let before = cluster.replicas[0].status().await.unwrap();
        for replica in &cluster.replicas {
            assert_eq!(version(replica).await, Ok(1));
        }
        assert_eq!(cluster.replicas[0].status().await.unwrap().log_entries, before.log_entries);

        let id = before.leader.unwrap();
        cluster.stop((0..3).filter(|other| *other != usize::from(id))).await;
        let leader = &cluster.replicas[usize::from(id)];
        assert_eq!(leader.execute(put(1)).await.unwrap_err().kind(), ErrorKind::OutcomeUnknown);
        assert!(leader.status().await.unwrap().log_entries > before.log_entries);
        assert_eq!(version(leader).await, Ok(1));

        for id in [id, 3] {
            assert_eq!(version(cluster.restart(id, 0).await).await, Ok(1));
        }
    });
}

#[test]
fn a_replica_that_restarts_without_a_quorum_has_its_last_state() {
    async fn restart_alone(members: u16) {
        let mut cluster = Cluster::start(members, members, Replica::builder).await;
        for _ in 1..300 {
            write(&cluster.replicas[0]).await;
        }
        cluster.stop(0..members.into()).await;
        assert_eq!(version(cluster.restart(0, 0).await).await, Ok(300));
    }

    run(|| restart_alone(1));
    run(|| restart_alone(3));
}

#[test]
fn a_crashed_directory_exports_the_commands_since_its_last_record_of_commits() {
    run(|| async {
        let cluster = Cluster::start(3, 3, Replica::builder).await;
        assert_eq!(write(&cluster.replicas[0]).await, 2);

        // No time has passed since the write, so a crash would leave these files.
        fs::create_dir(directory(0, 1)).unwrap();
        for name in ["log", "seal"] {
            fs::write(directory(0, 1).join(name), fs::read(directory(0, 0).join(name)).unwrap()).unwrap();
        }

        let file = directory(9, 0);
        let export = Replica::<Store>::export_directory(config(3, 0, 1), &file).await.unwrap();
        assert!(export.committed < export.index, "expected an accepted tail, got {export:?}");
        assert!(export.to_string().contains("does not record which entries"), "{export}");

        let restored = Replica::builder().found_from(file).start(Config::new("new", directory(0, 2)));
        assert_eq!(write(&restored.await.unwrap()).await, 3);
    });
}

#[test]
fn a_new_directory_answers_only_once_it_has_caught_up() {
    run(|| async {
        let builder = || Replica::builder().replace_lost_disks(false).paxos(|paxos| paxos.log.chunk = 2);
        let cluster = Cluster::start(3, 3, builder).await;
        for _ in 1..30 {
            write(&cluster.replicas[0]).await;
        }

        cluster.stop([2]).await;
        let start = async || builder().start(config(3, 2, 1).listen(address(12))).await.unwrap();
        let unreached = start().await;
        sleep(A_WHILE).await;
        assert_eq!(version(&unreached).await, Err(ErrorKind::Unavailable));
        unreached.stop().await.unwrap();

        // The slow link spreads the catch-up over many polls.
        let replica = start().await;
        let _relay = Relay::start(address(2), address(12), Duration::from_micros(100)).await;
        while version(&replica).await.is_err() {
            sleep(Duration::from_millis(2)).await;
        }
        assert_eq!(version(&replica).await, Ok(30));
    });
}

#[test]
fn a_new_directory_answers_once_it_has_founded() {
    run(|| async {
        let start = async |id| compacting().start(config(3, id, 0)).await.unwrap();
        let first = start(0).await;
        sleep(A_WHILE).await;
        assert_eq!(version(&first).await, Err(ErrorKind::Unavailable));

        let replicas = [first, start(1).await, start(2).await];
        sleep(A_WHILE).await;
        for replica in &replicas {
            assert_eq!(version(replica).await, Ok(0));
        }
    });
}

#[test]
fn the_wiped_disk_of_a_sole_voter_never_answers() {
    run(|| async {
        let mut cluster = Cluster::start(2, 2, observed_alone).await;
        cluster.stop([1]).await;
        cluster.builder = || observed_alone().may_found(false);

        for _ in 0..2 {
            let wiped = cluster.restart(0, 1).await;
            let error = wiped.query("key".into()).await.unwrap_err().to_string();
            assert!(error.contains("may only join a cluster that works"), "{error}");
            assert_eq!(version(wiped).await, Err(ErrorKind::Unavailable));
        }
    });
}
