//! Lost disks, and the quorums with which they are replaced.

use super::relay::Relay;
use super::{
    A_WHILE, Cluster, Store, address, assert_unavailable, compacting, config, observed, run, votes,
    wait_for_vote, write,
};
use quorate_core::paxos::quorum::Quorums;
use quorate_runtime::{ErrorKind, Replica};
use std::time::Duration;
use tokio::time::{sleep, timeout};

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
fn two_processes_with_one_id_neither_both_vote_nor_trade_the_vote() {
    run(|| async {
        let relay = Relay::start(address(2), address(10), Duration::ZERO).await;
        let start = |disk| compacting().start(config(3, 2, disk).listen(address(10 + u16::from(disk))));
        let mut twins = vec![start(0).await.unwrap()];
        let cluster = Cluster::start(3, 2, compacting).await;
        twins.push(start(1).await.unwrap());

        // The address leads to each process in turn, for longer than a replacement takes.
        let alternate = async |twins: &[Replica<Store>], voter: usize| {
            for turn in 0..2 {
                relay.redirect(address(10 + (voter as u16 + turn) % 2));
                sleep(Duration::from_secs(4)).await;
                write(&cluster.replicas[0]).await;
            }
            assert!(votes(&twins[voter]).await && !votes(&twins[1 - voter]).await);
        };
        alternate(&twins, 0).await;

        twins[0].stop().await.unwrap();
        wait_for_vote(&twins[1]).await;
        twins[0] = start(0).await.unwrap();
        alternate(&twins, 1).await;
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
fn a_member_that_returns_to_a_second_cluster_stops_instead_of_mixing_two_logs() {
    run(|| async {
        let mut cluster = Cluster::start(5, 5, compacting).await;
        cluster.stop(0..5).await;
        for id in 1..5 {
            cluster.restart(id, 1).await;
        }
        sleep(A_WHILE).await;
        assert_eq!(write(&cluster.replicas[1]).await, 1);

        cluster.restart(0, 0).await;
        let error = timeout(A_WHILE, cluster.replicas[0].stopped()).await.unwrap().unwrap_err();
        assert!(
            error.kind() == ErrorKind::Mismatch && error.to_string().contains("another cluster"),
            "{error}"
        );
        assert_eq!(write(&cluster.replicas[1]).await, 2);
    });
}

#[test]
fn a_sole_voter_that_lost_its_disk_serves_nothing_beside_its_observer() {
    run(|| async {
        let builder = || {
            Replica::builder().paxos(|paxos| {
                paxos.log.replicas = 1;
                paxos.log.observers = 1;
            })
        };
        let mut cluster = Cluster::start(2, 2, builder).await;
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
