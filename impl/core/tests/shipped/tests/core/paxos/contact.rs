//! The quorum check: a leader steps down if no quorum responds, and keeps leading otherwise.

use quorate_core::paxos::{Config, ConfigError, Message, ReplicaRole, Request, Response, TimerKind};
use quorate_core_tests::paxos::cluster::{Cluster, Envelope, commands, with_commits};

fn checked(replicas: u16) -> Config {
    Config {
        pre_vote: true,
        heartbeats: true,
        rejects: true,
        quorum_check: true,
        reads: 4,
        ..Config {
            replicas,
            quorums: quorate_core::paxos::quorum::Quorums::majority(replicas),
            ..with_commits()
        }
    }
}

/// Runs one period of the leader's election timer: three heartbeats, and then the timeout.
fn period(cluster: &mut Cluster, leader: u16, arrives: impl Fn(&Envelope) -> bool) {
    for _ in 0..3 {
        cluster.timer(leader, TimerKind::Heartbeat);
        cluster.deliver_where(&arrives);
        cluster.lose_all();
    }
    cluster.timer(leader, TimerKind::Election);
}

/// A message filter that passes only messages between these pairs of replicas, in both directions.
fn links(links: &'static [(u16, u16)]) -> impl Fn(&Envelope) -> bool {
    |(from, to, _)| links.contains(&(from.0, to.0)) || links.contains(&(to.0, from.0))
}

#[test]
fn a_leader_without_a_quorum_is_replaced_in_a_partial_partition() {
    let mut cluster = Cluster::new(checked(5));
    cluster.elect(0);
    let arrives = links(&[(0, 1), (1, 2), (1, 3), (2, 3)]);
    let waiting = cluster.submit(0, 7);
    assert!(matches!(waiting, Response::Queued { .. }));
    cluster.lose_all();
    (0..2).for_each(|_| period(&mut cluster, 0, &arrives));
    assert_eq!(
        cluster.replica(0).standing(),
        ReplicaRole::Follower,
        "the leader must step down when only replica 1 responds"
    );
    assert_eq!(cluster.replica(0).leader(), None, "the old leader knows of no leader");
    // The old leader has stepped down, and replica 1 can still reach a quorum.
    [2, 3].into_iter().for_each(|node| cluster.timer(node, TimerKind::Election));
    cluster.lose_all();
    cluster.timer(1, TimerKind::Election);
    cluster.deliver_where(&arrives);
    assert_eq!(cluster.replica(1).standing(), ReplicaRole::Leader);
    cluster.submit(1, 8);
    cluster.deliver_where(&arrives);
    assert_eq!(cluster.history.learned[2].last(), commands([8]).last());
    (0..3).for_each(|_| period(&mut cluster, 1, &arrives));
    assert_eq!(
        cluster.replica(1).standing(),
        ReplicaRole::Leader,
        "the new leader reaches four of five replicas"
    );
}

#[test]
fn without_the_quorum_check_a_leader_without_a_quorum_blocks_elections() {
    let mut cluster = Cluster::new(Config { quorum_check: false, ..checked(5) });
    cluster.elect(0);
    let arrives = links(&[(0, 1), (1, 2), (1, 3), (2, 3)]);
    for _ in 0..10 {
        period(&mut cluster, 0, &arrives);
        [2, 3, 4].into_iter().for_each(|node| cluster.timer(node, TimerKind::Election));
        cluster.deliver_where(&arrives);
        cluster.lose_all();
    }
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
    assert!((1..5).all(|node| cluster.replica(node).standing() != ReplicaRole::Leader));
    cluster.submit(0, 7);
    cluster.deliver_where(&arrives);
    assert!(cluster.history.learned[0].is_empty(), "nothing is chosen without a quorum");
}

#[test]
fn a_leader_that_cannot_receive_steps_down_and_fails_waiting_reads() {
    let mut cluster = Cluster::new(checked(3));
    cluster.elect(0);
    let read = cluster.ask(0, Request::Confirm);
    (0..2).for_each(|_| period(&mut cluster, 0, |(_, to, _)| to.0 != 0));
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Follower);
    assert_eq!(cluster.replies.get(&read), Some(&Response::NotLeader { leader: None }));
    assert_eq!(cluster.submit(0, 1), Response::NotLeader { leader: None });
    // The old leader's messages no longer prevent an election.
    cluster.timer(2, TimerKind::Election);
    cluster.lose_all();
    [0, 1].into_iter().for_each(|node| cluster.timer(node, TimerKind::Election));
    cluster.deliver_where(|(_, to, _)| to.0 != 0);
    assert_eq!(cluster.replica(1).standing(), ReplicaRole::Leader);
}

#[test]
fn an_idle_leader_probes_each_peer_once_per_period() {
    let mut cluster = Cluster::new(checked(3));
    cluster.elect(0);
    (0..5).for_each(|_| period(&mut cluster, 0, |_| true));
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
    let before = cluster.sent.len();
    period(&mut cluster, 0, |_| true);
    let sent = &cluster.sent[before..];
    let count = |is: fn(&Message<u32>) -> bool| sent.iter().filter(|(.., message)| is(message)).count();
    assert_eq!(
        count(|m| matches!(m, Message::Commit { .. })),
        6,
        "expected three heartbeats to each of two peers"
    );
    assert_eq!(count(|m| matches!(m, Message::Probe { round: 0, .. })), 2, "one probe to each peer");
    assert_eq!(count(|m| matches!(m, Message::Alive { round: 0, .. })), 2, "one reply from each peer");
    assert_eq!(sent.len(), 10);
}

#[test]
fn a_busy_leader_sends_no_probes() {
    let mut cluster = Cluster::new(checked(3));
    cluster.elect(0);
    period(&mut cluster, 0, |_| true);
    let before = cluster.sent.len();
    for command in 0..5 {
        cluster.submit(0, command);
        cluster.deliver_all();
        period(&mut cluster, 0, |(.., message)| !matches!(message, Message::Probe { .. }));
    }
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
    assert!(!cluster.sent[before..].iter().any(|(.., message)| matches!(message, Message::Probe { .. })));
}

#[test]
fn the_quorum_check_ignores_responses_of_an_earlier_period_or_ballot() {
    let mut cluster = Cluster::new(checked(3));
    cluster.elect(0);
    period(&mut cluster, 0, |_| true);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(_, to, _)| to.0 != 0);
    let answers = std::mem::take(&mut cluster.network);
    assert!(!answers.is_empty());
    cluster.elect_among(1, &[1, 2]);
    cluster.lose_all();
    cluster.timer(1, TimerKind::Heartbeat);
    cluster.deliver_all();
    cluster.elect(0);
    period(&mut cluster, 0, |_| true);
    answers.into_iter().for_each(|answer| cluster.deliver(answer));
    period(&mut cluster, 0, |(_, to, _)| to.0 != 0);
    assert_eq!(
        cluster.replica(0).standing(),
        ReplicaRole::Follower,
        "responses to an earlier ballot must not count"
    );
}

#[test]
fn the_leader_of_a_single_replica_cluster_passes_the_quorum_check() {
    let mut cluster = Cluster::new(checked(1));
    cluster.elect(0);
    (0..3).for_each(|_| period(&mut cluster, 0, |_| true));
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
}

#[test]
fn a_quorum_check_without_heartbeats_is_an_invalid_configuration() {
    assert_eq!(Config { heartbeats: false, ..checked(3) }.validate(), Err(ConfigError::SilentLeader));
    assert_eq!(checked(3).validate(), Ok(()));
}

/// Sending heartbeats needs no disk write, so the followers do not notice that the leader's disk hangs.
#[test]
fn a_leader_steps_down_once_a_quorum_has_synced_for_a_whole_period_what_it_has_not() {
    let mut cluster = Cluster::new(Config { peer_window: 8, ..checked(3) });
    cluster.elect(0);
    period(&mut cluster, 0, |_| true);
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
    cluster.sync_at_once = false;
    cluster.submit(0, 7);
    cluster.deliver_all();
    let writes = cluster.unsynced(1);
    cluster.sync(1, writes);

    for _ in 0..3 {
        period(&mut cluster, 0, |_| true);
    }
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader, "one faster disk is no quorum");

    let writes = cluster.unsynced(2);
    cluster.sync(2, writes);
    period(&mut cluster, 0, |_| true);
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader, "that was only part of a period");

    period(&mut cluster, 0, |_| true);
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Follower);
}
