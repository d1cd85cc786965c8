//! Large commands and snapshots on links of 3.2 Mbit/s.

use super::relay::Relay;
use super::{Put, Store, address, compacting, config, put, run, wait_for_vote, write};
use quorate_runtime::{Replica, ReplicaBuilder};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

const BYTE_TIME: Duration = Duration::from_nanos(2_500);

/// A quarter of a second on a link.
const COMMAND: usize = 100_000;

async fn start(builder: ReplicaBuilder<Store>, id: u16, disk: u8) -> Replica<Store> {
    let builder = builder.paxos(|paxos| paxos.log.message_bytes = COMMAND as u32);
    builder.start(config(3, id, disk).listen(address(10 + id))).await.unwrap()
}

/// The replicas and the relays in front of them, and the leader's id.
async fn cluster(builder: fn() -> ReplicaBuilder<Store>) -> (Vec<Replica<Store>>, Vec<Arc<Relay>>, usize) {
    let mut replicas = Vec::new();
    let mut relays = Vec::new();
    for id in 0..3 {
        let relay = Relay::start(address(id), address(10 + id), BYTE_TIME).await;
        relays.push(relay);
        replicas.push(start(builder(), id, 0).await);
    }
    write(&replicas[0]).await;
    let leader = replicas[0].status().await.unwrap().leader.unwrap();
    (replicas, relays, leader.into())
}

fn assert_sent_once(relay: &Relay, commands: usize) {
    let bytes = relay.take_bytes();
    assert!(bytes < commands * COMMAND * 5 / 4, "a member got {bytes} bytes for {commands} commands");
}

#[test]
fn a_large_command_crosses_each_slow_link_once() {
    run(|| async {
        let (replicas, relays, leader) = cluster(Replica::builder).await;
        for caller in [(leader + 1) % 3, leader] {
            for _ in 0..7 {
                let started = Instant::now();
                replicas[caller].execute(put(COMMAND)).await.unwrap();
                assert!(started.elapsed() < Duration::from_secs(1), "it took {:?}", started.elapsed());
            }
            sleep(Duration::from_secs(3)).await;
            for relay in &relays {
                assert_sent_once(relay, 7);
            }
        }
    });
}

#[test]
fn many_large_commands_at_once_cause_no_election() {
    run(|| async {
        let (replicas, relays, leader) = cluster(Replica::builder).await;
        let mut calls = JoinSet::new();
        for caller in 0..18 {
            let replica = replicas[caller % 3].clone();
            calls.spawn(async move { replica.execute(put(COMMAND)).await.unwrap() });
        }

        let seen = replicas[leader].status().await.unwrap();
        tokio::select! {
            biased;
            status = replicas[leader].changed(&seen) => panic!("expected no election, got {status:?}"),
            _ = calls.join_all() => {}
        }
        for relay in &relays {
            assert_sent_once(relay, 18);
        }
    });
}

#[test]
fn the_large_commands_of_one_replica_do_not_hold_up_the_others() {
    run(|| async {
        let (replicas, _relays, leader) = cluster(Replica::builder).await;
        for replica in vec![replicas[leader].clone(); 16] {
            tokio::spawn(async move { replica.execute(put(COMMAND)).await });
        }

        let started = Instant::now();
        write(&replicas[(leader + 1) % 3]).await;
        assert!(started.elapsed() < Duration::from_secs(1), "it took {:?}", started.elapsed());
    });
}

#[test]
fn a_snapshot_crosses_a_slow_link_once() {
    run(|| async {
        let (replicas, relays, leader) = cluster(compacting).await;
        // That makes six chunks.
        for key in 0..192 {
            replicas[leader].execute(Put { key: key.to_string(), ..put(COMMAND / 32) }).await.unwrap();
        }

        let id = (leader + 1) % 3;
        replicas[id].stop().await.unwrap();
        relays[id].take_bytes();
        wait_for_vote(&start(compacting(), id as u16, 1).await).await;
        assert_sent_once(&relays[id], 6);
    });
}

#[test]
fn a_catch_up_keeps_a_source_whose_answers_take_longer_than_its_timeout() {
    run(|| async {
        let start = |id, disk| Replica::<Store>::start(config(3, id, disk).listen(address(10 + id)));
        let mut replicas = Vec::new();
        let mut relays = Vec::new();
        for id in 0..3 {
            relays.push(Relay::start(address(id), address(10 + id), BYTE_TIME).await);
            replicas.push(start(id, 0).await.unwrap());
        }
        for _ in 0..30 {
            replicas[0].execute(put(COMMAND)).await.unwrap();
        }

        // After the first replacement, the commands lie in an earlier configuration.
        let id = (replicas[0].status().await.unwrap().leader.unwrap() + 1) % 3;
        let mut follower = replicas.remove(id.into());
        for disk in [1, 2] {
            follower.stop().await.unwrap();
            relays[usize::from(id)].take_bytes();
            let started = Instant::now();
            follower = start(id, disk).await.unwrap();
            wait_for_vote(&follower).await;
            assert!(started.elapsed() < Duration::from_secs(11), "it took {:?}", started.elapsed());
        }

        // A second source has repeated the first message, of 1 MiB.
        assert_sent_once(&relays[usize::from(id)], 35);
    });
}
