//! What an operator sees.

use super::{A_WHILE, Cluster, compacting, run, write};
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
