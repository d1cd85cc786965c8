//! Two processes have the id 2. Its address leads to one of them, and both can dial out.

use super::relay::Relay;
use super::{A_WHILE, Cluster, Store, address, compacting, config, run, votes, wait_for_vote, write};
use quorate_runtime::Replica;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// The address of a disk's process.
fn own_address(disk: u8) -> String {
    address(10 + u16::from(disk))
}

async fn start(disk: u8) -> Replica<Store> {
    compacting().start(config(3, 2, disk).listen(own_address(disk))).await.unwrap()
}

/// The members 0 and 1, the two processes, and the relay at their address. The first process has it and the vote.
async fn cluster() -> (Cluster, [Replica<Store>; 2], Arc<Relay>) {
    let relay = Relay::start(address(2), own_address(0), Duration::ZERO).await;
    let first = start(0).await;
    let cluster = Cluster::start(3, 2, compacting).await;

    // It hands over if it leads.
    first.stop().await.unwrap();
    let twins = [start(0).await, start(1).await];
    (cluster, twins, relay)
}

async fn is_shown_as_voter(cluster: &Cluster) -> bool {
    cluster.replicas[0].status().await.unwrap().peers[1].is_voter
}

#[test]
fn the_voter_keeps_its_vote_while_it_has_the_address_or_loses_it_briefly() {
    run(|| async {
        let (cluster, twins, relay) = cluster().await;
        for _ in 0..4 {
            relay.redirect(own_address(1));
            sleep(Duration::from_secs(3)).await;
            relay.redirect(own_address(0));
            sleep(Duration::from_secs(3)).await;
            write(&cluster.replicas[0]).await;
            assert!(votes(&twins[0]).await && !votes(&twins[1]).await);
        }
        sleep(A_WHILE).await;
        assert!(votes(&twins[0]).await && !votes(&twins[1]).await);
    });
}

#[test]
fn the_vote_follows_an_address_that_has_moved_and_the_status_shows_the_gap() {
    run(|| async {
        let (cluster, twins, relay) = cluster().await;
        twins[1].stop().await.unwrap();
        sleep(Duration::from_secs(2)).await;
        assert!(is_shown_as_voter(&cluster).await);

        relay.redirect(own_address(1));
        sleep(Duration::from_secs(3)).await;
        assert!(!is_shown_as_voter(&cluster).await);

        let moved = start(1).await;
        wait_for_vote(&moved).await;
        cluster.stop([0]).await;
        assert_eq!(write(&moved).await, 2);
    });
}

#[test]
fn a_voter_that_hears_nothing_keeps_its_vote_unless_another_process_has_caught_up() {
    run(|| async {
        let (cluster, twins, relay) = cluster().await;
        relay.redirect(address(99));
        sleep(A_WHILE).await;

        twins[1].stop().await.unwrap();
        relay.redirect(own_address(0));
        cluster.stop([0]).await;
        assert_eq!(write(&twins[0]).await, 2);
    });
}

#[test]
fn two_processes_seldom_displace_each_other_and_say_why() {
    run(|| async {
        let relay = Relay::start(address(0), address(20), Duration::ZERO).await;
        let _peer = compacting().start(config(3, 0, 0).listen(address(20))).await.unwrap();
        let impatient =
            |disk| config(3, 2, disk).listen(own_address(disk)).timeout(Duration::from_millis(100));
        let first = compacting().start(impatient(0)).await.unwrap();
        sleep(Duration::from_secs(1)).await;
        let _second = compacting().start(impatient(1)).await.unwrap();

        let error = first.query("key".into()).await.unwrap_err().to_string();
        assert!(error.contains("another process has connected to it with the id 2"), "{error}");
        relay.take_connections();
        sleep(Duration::from_secs(11)).await;
        let connections = relay.take_connections();
        assert!((5..=12).contains(&connections), "{connections} connections");
    });
}
