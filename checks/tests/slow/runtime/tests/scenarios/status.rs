//! What an operator sees.

use super::relay::Relay;
use super::{A_WHILE, Cluster, address, compacting, config, observed, run, write};
use quorate_runtime::ErrorKind;
use std::time::Duration;
use tokio::time::{sleep, timeout};

#[test]
fn the_status_shows_a_silent_peer_and_its_lag() {
    run(|| async {
        let cluster = Cluster::start(3, 3, compacting).await;
        let replica = &cluster.replicas[0];
        sleep(Duration::from_secs(1)).await;
        cluster.stop([2]).await;
        let before = replica.status().await.unwrap();
        for _ in 0..20 {
            write(replica).await;
        }
        sleep(Duration::from_secs(3)).await;

        let status = replica.status().await.unwrap();
        assert!(status.committed >= before.committed + 20 && status.applied == status.committed);
        assert!(status.log_entries < 8 && status.log_bytes > before.log_bytes, "{status:?}");

        let [running, stopped] = &status.peers[..] else { panic!("expected two peers in {status:?}") };
        assert_eq!((running.id, running.is_voter, running.lag), (1, true, Some(0)));
        assert!(running.last_contact.unwrap() < Duration::from_millis(500));
        assert_eq!((stopped.id, stopped.is_voter), (2, false));
        assert!(stopped.lag >= Some(20) && stopped.last_contact >= Some(Duration::from_secs(3)));
    });
}

#[test]
fn a_wait_ends_with_a_new_leader_or_a_stop_and_not_before() {
    run(|| async {
        let cluster = Cluster::start(3, 3, compacting).await;
        let leader = usize::from(cluster.replicas[0].status().await.unwrap().leader.unwrap());
        let follower = &cluster.replicas[(leader + 1) % 3];
        let seen = follower.status().await.unwrap();
        let (waited, _) = tokio::join!(timeout(A_WHILE, follower.changed(&seen)), write(follower));
        assert!(waited.is_err(), "{waited:?}");

        let (changed, ()) = tokio::join!(follower.changed(&seen), cluster.stop([leader]));
        assert_ne!(changed.unwrap().leader, seen.leader);

        write(follower).await;
        let seen = follower.status().await.unwrap();
        let wait = async {
            let mut seen = seen;
            loop {
                match follower.changed(&seen).await {
                    Ok(status) => seen = status,
                    Err(error) => break error.kind(),
                }
            }
        };
        assert_eq!(tokio::join!(wait, follower.stop()).0, ErrorKind::Unavailable);
    });
}

#[test]
fn a_replica_that_is_cut_off_shows_no_leader_until_it_hears_one() {
    run(|| async {
        let relay = Relay::start(address(2), address(12), Duration::ZERO).await;
        let replica = compacting().start(config(3, 2, 0).listen(address(12))).await.unwrap();
        let _cluster = Cluster::start(3, 2, compacting).await;

        // If it leads at first, it follows in the second round.
        for _ in 0..2 {
            let seen = replica.status().await.unwrap();
            relay.redirect(address(99));
            let cut_off = timeout(Duration::from_secs(2), replica.changed(&seen)).await.unwrap().unwrap();
            assert_eq!(cut_off.leader, None);
            assert!(timeout(Duration::from_secs(8), replica.changed(&cut_off)).await.is_err());

            relay.redirect(address(12));
            assert!(timeout(A_WHILE, replica.changed(&cut_off)).await.unwrap().unwrap().leader.is_some());
        }
    });
}

#[test]
fn an_observer_and_a_restarted_voter_show_no_leader_while_they_hear_nobody() {
    run(|| async {
        let mut cluster = Cluster::start(4, 4, observed).await;
        sleep(A_WHILE).await;
        assert!(cluster.replicas[3].status().await.unwrap().leader.is_some());
        cluster.stop(0..3).await;
        sleep(Duration::from_secs(2)).await;
        assert_eq!(cluster.replicas[3].status().await.unwrap().leader, None);

        for id in 0..3 {
            let alone = cluster.restart(id, 0).await;
            assert_eq!(alone.status().await.unwrap().leader, None);
            alone.stop().await.unwrap();
        }
    });
}
