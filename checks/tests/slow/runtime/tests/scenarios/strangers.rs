//! A member that has kept its disk meets a second cluster, which empty replicas have formed without it.

use super::relay::Relay;
use super::{
    A_WHILE, Cluster, Store, address, compacting, config, directory, observed, observed_alone, put, run,
    write,
};
use quorate_runtime::{Config, ErrorKind, Replica};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Nothing listens here.
const NOWHERE: u16 = 99;

async fn assert_stops(replica: &Replica<Store>) {
    let error = timeout(A_WHILE, replica.stopped()).await.expect("expected a stop").unwrap_err();
    assert!(error.kind() == ErrorKind::Mismatch && error.to_string().contains("another cluster"), "{error}");
}

async fn leader(replica: &Replica<Store>) -> Option<u16> {
    replica.status().await.unwrap().leader
}

#[test]
fn a_voter_that_returns_to_a_second_cluster_stops_instead_of_mixing_two_logs() {
    run(|| async {
        let mut cluster = Cluster::start(5, 5, compacting).await;
        cluster.stop(0..5).await;
        for id in 1..5 {
            cluster.restart(id, 1).await;
        }
        sleep(A_WHILE).await;
        assert_eq!(write(&cluster.replicas[1]).await, 1);

        assert_stops(cluster.restart(0, 0).await).await;
        assert_eq!(write(&cluster.replicas[1]).await, 2);
    });
}

#[test]
fn the_observer_of_a_sole_voter_stops_too() {
    run(|| async {
        let mut cluster = Cluster::start(2, 2, observed_alone).await;
        cluster.stop([1]).await;
        cluster.restart(0, 1).await;
        sleep(A_WHILE).await;
        assert_eq!(write(&cluster.replicas[0]).await, 1);

        assert_stops(cluster.restart(1, 0).await).await;
        assert_eq!(write(&cluster.replicas[0]).await, 2);
    });
}

#[test]
fn the_command_of_a_stranger_does_not_run_in_a_session_with_its_number() {
    run(|| async {
        // The observer reaches the voters through three relays, and they reach it through a fourth.
        let mut relays = Vec::new();
        for id in 0..3 {
            relays.push(Relay::start(address(20 + id), address(id), Duration::ZERO).await);
        }
        let inbound = Relay::start(address(3), address(13), Duration::ZERO).await;
        let members = Config::new("check", directory(3, 0)).members(3, [20, 21, 22, 3].map(address));
        let observer = observed().start(members.listen(address(13))).await.unwrap();

        let mut voters = Vec::new();
        for id in 0..3 {
            voters.push(observed().start(config(4, id, 0)).await.unwrap());
        }
        // A session's number is the slot that opens it, so both clusters open their first just after the stop entry.
        sleep(A_WHILE).await;
        assert_eq!(write(&observer).await, 1);
        let old_leader = leader(&observer).await;

        for relay in relays.iter().chain([&inbound]) {
            relay.redirect(address(NOWHERE));
        }

        // The observer forwards only to the leader that it knows, so clusters are formed until that id leads one.
        for disk in 1.. {
            for voter in voters.drain(..) {
                voter.stop().await.unwrap();
            }
            for id in 0..3 {
                voters.push(observed().start(config(4, id, disk)).await.unwrap());
            }
            sleep(A_WHILE).await;
            if leader(&voters[0]).await == old_leader {
                break;
            }
        }
        assert_eq!(write(&voters[0]).await, 1);

        for (id, relay) in (0..).zip(&relays) {
            relay.redirect(address(id));
        }
        sleep(A_WHILE).await;
        observer.execute(put(1)).await.unwrap_err();
        assert_eq!(voters[1].query("key".into()).await.unwrap().unwrap().version, 1);
        assert_eq!(write(&voters[0]).await, 2);

        inbound.redirect(address(13));
        assert_stops(&observer).await;
    });
}
