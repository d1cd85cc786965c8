//! Lost disks, and the quorums with which they are replaced.

use super::{
    A_WHILE, Cluster, Store, assert_unavailable, compacting, config, directory, observed, observed_alone,
    run, votes, wait_for_vote, write,
};
use quorate_core::paxos::quorum::Quorums;
use quorate_runtime::{Config, Replica, ReplicaBuilder};
use std::time::Duration;
use tokio::time::sleep;

#[test]
fn each_disk_in_turn_is_lost_and_replaced() {
    run(|| async {
        let mut cluster = Cluster::start(3, 3, compacting).await;
        let mut executed = 1;
        for id in 0..3 {
            let emptied = cluster.restart(id, 1).await;
            assert!(!votes(emptied).await);
            wait_for_vote(emptied).await;
            for _ in 0..10 {
                executed += 1;
                assert_eq!(write(emptied).await, executed);
            }
        }

        // The votes survive a restart, and any two make a quorum.
        cluster.stop(0..3).await;
        cluster.restart(0, 1).await;
        assert_eq!(write(cluster.restart(2, 1).await).await, executed + 1);
    });
}

#[test]
fn a_replaced_directory_returns_and_regains_its_vote() {
    run(|| async {
        let mut cluster = Cluster::start(3, 3, compacting).await;
        for (disk, executed) in [(1, 2), (0, 3), (1, 4)] {
            cluster.restart(2, disk).await;
            sleep(Duration::from_secs(5)).await;
            cluster.stop([0]).await;
            assert_eq!(write(&cluster.replicas[2]).await, executed);
            cluster.restart(0, 0).await;
        }
    });
}

#[test]
fn a_setting_turns_replacement_off() {
    run(|| async {
        let mut cluster = Cluster::start(3, 3, || compacting().replace_lost_disks(false)).await;
        let emptied = cluster.restart(2, 1).await;
        sleep(A_WHILE).await;
        assert_eq!(write(emptied).await, 2);
        assert!(!votes(emptied).await);
        assert!(votes(cluster.restart(2, 0).await).await);
    });
}

#[test]
fn empty_replicas_found_no_cluster_beside_a_member_with_data() {
    run(|| async {
        let mut cluster = Cluster::start(5, 5, compacting).await;
        cluster.stop(1..5).await;
        for id in 1..5 {
            cluster.restart(id, 1).await;
        }
        sleep(A_WHILE).await;
        assert_unavailable(&cluster.replicas[1]).await;

        // Nor do they once that member has gone.
        cluster.stop([0]).await;
        assert_unavailable(&cluster.replicas[1]).await;
    });
}

#[test]
fn a_sole_voter_that_lost_its_disk_serves_nothing_beside_its_observer() {
    run(|| async {
        let mut cluster = Cluster::start(2, 2, observed_alone).await;
        assert_eq!(write(&cluster.replicas[1]).await, 2);
        assert_unavailable(cluster.restart(0, 1).await).await;
    });
}

#[test]
fn a_new_cluster_starts_without_one_of_five_which_votes_when_it_arrives() {
    run(|| async {
        let cluster = Cluster::start(5, 4, || compacting().replace_lost_disks(false)).await;
        let late = (cluster.builder)().start(config(5, 4, 0)).await.unwrap();
        wait_for_vote(&late).await;
        cluster.stop(0..2).await;
        assert_eq!(write(&late).await, 2);
    });
}

#[test]
fn an_observer_does_not_count_in_the_quorums_which_an_empty_replica_takes_over() {
    run(|| async {
        let mut cluster = Cluster::start(4, 3, observed).await;
        let observer = observed().start(config(4, 3, 0)).await.unwrap();
        wait_for_vote(cluster.restart(1, 1).await).await;
        cluster.stop([0]).await;
        assert_eq!(write(&observer).await, 2);
        assert!(!votes(&observer).await);

        cluster.stop([2]).await;
        assert_unavailable(&observer).await;
    });
}

#[test]
fn no_configuration_is_entered_that_could_not_elect_a_leader() {
    run(|| async {
        // The leader alone chooses an entry, but an election needs all three.
        let builder = || compacting().paxos(|paxos| paxos.log.quorums = Quorums { prepare: 3, accept: 1 });
        let mut cluster = Cluster::start(3, 3, builder).await;
        let leader = cluster.replicas[0].status().await.unwrap().leader.unwrap();
        let [absent, wiped] = [1, 2].map(|offset| (leader + offset) % 3);
        cluster.stop([absent.into()]).await;
        let emptied = cluster.restart(wiped, 1).await.clone();
        sleep(A_WHILE).await;
        assert_eq!(write(&emptied).await, 2);

        cluster.restart(absent, 0).await;
        wait_for_vote(&emptied).await;
        assert_eq!(write(&emptied).await, 3);
    });
}

/// Three voters that serve without a stop entry. They hear their observer once, and it is gone before they have a leader.
async fn without_a_stop_entry(builder: fn() -> ReplicaBuilder<Store>) -> Cluster {
    let observer = builder().start(config(4, 3, 0)).await.unwrap();
    let mut replicas = Vec::new();
    for id in 0..2 {
        replicas.push(builder().start(config(4, id, 0)).await.unwrap());
    }
    sleep(Duration::from_secs(1)).await;
    replicas.push(builder().start(config(4, 2, 0)).await.unwrap());
    sleep(Duration::from_millis(400)).await;
    observer.stop().await.unwrap();

    sleep(Duration::from_secs(3)).await;
    assert_eq!(write(&replicas[0]).await, 1);
    replicas.push(observer);
    Cluster { members: 4, builder, replicas }
}

#[test]
fn an_observer_that_misses_the_first_election_does_not_count_in_the_quorums() {
    run(|| async {
        let mut cluster = without_a_stop_entry(observed).await;
        cluster.restart(3, 0).await;
        sleep(Duration::from_secs(3)).await;
        cluster.stop([0]).await;
        assert_eq!(write(&cluster.replicas[3]).await, 2);
    });
}

#[test]
fn a_disk_that_is_lost_while_an_observer_counts_in_the_quorums_needs_an_export() {
    run(|| async {
        let mut cluster = without_a_stop_entry(observed).await;
        cluster.restart(1, 1).await;
        cluster.restart(3, 0).await;
        sleep(A_WHILE).await;
        assert_unavailable(&cluster.replicas[0]).await;

        cluster.stop(0..4).await;
        let file = directory(9, 0);
        Replica::<Store>::export_directory(config(4, 2, 0), &file).await.unwrap();
        let restored =
            compacting().found_from(file).start(Config::new("new", directory(0, 1))).await.unwrap();
        assert_eq!(write(&restored).await, 2);
    });
}

#[test]
fn with_majorities_of_the_voters_a_disk_may_be_lost_before_the_first_stop_entry() {
    run(|| async {
        let builder = || observed().paxos(|paxos| paxos.log.quorums = Quorums::majority(3));
        let mut cluster = without_a_stop_entry(builder).await;
        let emptied = cluster.restart(1, 1).await.clone();
        assert_eq!(write(&emptied).await, 2);

        cluster.restart(3, 0).await;
        wait_for_vote(&emptied).await;
    });
}

#[test]
fn members_that_may_not_found_serve_nothing_on_unmounted_volumes() {
    run(|| async {
        let mut cluster = Cluster::start(3, 3, compacting).await;
        cluster.builder = || compacting().may_found(false);
        cluster.stop(0..3).await;
        for id in 0..3 {
            cluster.restart(id, 1).await;
        }
        sleep(A_WHILE).await;
        let error = cluster.replicas[0].query("key".into()).await.unwrap_err().to_string();
        assert!(error.contains("may only join a cluster that works"), "{error}");

        // Two volumes return, and the third disk is replaced as usual.
        cluster.restart(0, 0).await;
        cluster.restart(1, 0).await;
        wait_for_vote(&cluster.replicas[2]).await;
        assert_eq!(write(&cluster.replicas[2]).await, 2);

        let alone = (cluster.builder)().start(config(1, 0, 2)).await.unwrap_err();
        assert!(alone.to_string().contains("`may_found` is off"), "{alone}");
    });
}
