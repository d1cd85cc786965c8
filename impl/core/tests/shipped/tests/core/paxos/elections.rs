//! The conditions under which a replica campaigns.

use quorate_core::paxos::{Config, Message, ReplicaRole, Slot, TimerKind};
use quorate_core_tests::paxos::cluster::{Cluster, ballot, bare, commands, with_commits};
use quorate_machine::NodeId;

fn with_pre_votes() -> Config {
    Config { pre_vote: true, heartbeats: true, rejects: true, ..with_commits() }
}

#[test]
fn a_replica_back_from_a_partition_does_not_depose_a_healthy_leader() {
    let mut cluster = Cluster::new(with_pre_votes());
    cluster.elect(0);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_among(&[0, 1]);
    cluster.lose_all();
    (0..5).for_each(|_| cluster.timer(2, TimerKind::Election));
    cluster.deliver_all();
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
    assert_eq!(cluster.replica(0).promised(), ballot(1, 0));
    assert_eq!(
        cluster.replica(2).promised(),
        ballot(1, 0),
        "a pre-vote does not raise the replica's own promise"
    );
    assert_eq!(cluster.unsynced(2), 0);
    cluster.submit(0, 1);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned, vec![commands([1]); 3]);
}

#[test]
fn a_dead_leader_is_replaced_once_a_quorum_times_out() {
    let mut cluster = Cluster::new(with_pre_votes());
    cluster.elect(0);
    cluster.submit(0, 1);
    cluster.deliver_all();
    cluster.crash(0, 0);
    cluster.timer(1, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.replica(1).standing(), ReplicaRole::Follower, "replica 2 has not timed out yet");
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.replica(2).standing(), ReplicaRole::Leader);
    cluster.submit(2, 2);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[1], commands([1, 2]));
}

#[test]
fn a_heartbeat_cancels_a_pre_vote_before_its_grants_arrive() {
    let mut cluster = Cluster::new(with_pre_votes());
    cluster.elect(0);
    cluster.timer(1, TimerKind::Election);
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_where(|(.., m)| matches!(m, Message::PreVote { .. }));
    let grants = cluster.network.clone();
    cluster.lose_all();
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    grants.into_iter().for_each(|grant| cluster.deliver(grant));
    assert_eq!(cluster.replica(1).standing(), ReplicaRole::Follower);
    assert_eq!(cluster.replica(2).standing(), ReplicaRole::Follower);
}

#[test]
fn a_pre_vote_grant_for_an_outdated_ballot_starts_no_campaign() {
    let mut cluster = Cluster::new(with_pre_votes());
    cluster.timer(1, TimerKind::Election);
    cluster.lose_all();
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_where(|(_, to, m)| *to == NodeId(1) && matches!(m, Message::PreVote { .. }));
    let grants = std::mem::take(&mut cluster.network);
    assert!(grants.iter().any(|(.., m)| *m == Message::PreGrant { ballot: ballot(1, 2) }), "{grants:?}");
    // Meanwhile replica 0 campaigns twice, and wins the second campaign with the promise of replica 1.
    cluster.timer(0, TimerKind::Election);
    cluster.deliver_where(|(.., m)| matches!(m, Message::PreVote { .. } | Message::PreGrant { .. }));
    cluster.lose_all();
    cluster.timer(0, TimerKind::Election);
    cluster.deliver_among(&[0, 1]);
    cluster.lose_all();
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
    assert_eq!(cluster.replica(0).promised(), ballot(2, 0));
    // Replica 2 starts another pre-vote, and learns of replica 0's ballot. Only then does it receive the old grants.
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_among(&[1, 2]);
    assert_eq!(cluster.replica(2).heard(), ballot(2, 0));
    grants.into_iter().for_each(|grant| cluster.deliver(grant));
    cluster.deliver_all();
    assert_eq!(
        cluster.replica(2).standing(),
        ReplicaRole::Follower,
        "grants for an outdated ballot must not start a campaign"
    );
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
}

#[test]
fn a_pre_vote_below_the_promised_ballot_is_rejected() {
    let mut cluster = Cluster::new(with_pre_votes());
    cluster.elect_among(1, &[1, 2]);
    cluster.timer(2, TimerKind::Election);
    cluster.lose_all();
    cluster.timer(0, TimerKind::Election);
    cluster.deliver_among(&[0, 2]);
    assert_eq!(
        (cluster.replica(0).standing(), cluster.replica(0).heard()),
        (ReplicaRole::Follower, ballot(1, 1))
    );
    cluster.timer(0, TimerKind::Election);
    cluster.deliver_among(&[0, 2]);
    assert_eq!(cluster.replica(0).promised(), ballot(2, 0));
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
}

#[test]
fn a_lagging_replicas_pre_vote_is_answered_with_catch_up() {
    let mut cluster = Cluster::new(Config { chunk: 2, ..with_pre_votes() });
    cluster.elect_among(0, &[0, 1]);
    cluster.submit_all(0, 0..5);
    cluster.deliver_among(&[0, 1]);
    cluster.lose_all();
    cluster.crash(0, 0);
    cluster.timer(1, TimerKind::Election);
    cluster.lose_all();
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_all();
    let (chosen, standing) = (cluster.replica(2).chosen(), cluster.replica(2).standing());
    assert_eq!(
        (chosen, standing),
        (Slot(5), ReplicaRole::Follower),
        "replica 2 gets catch-up data, not a grant"
    );
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.replica(2).standing(), ReplicaRole::Leader);
}

#[test]
fn disabled_pre_votes_are_neither_sent_nor_granted() {
    let mut cluster = Cluster::new(bare());
    cluster.deliver((NodeId(1), NodeId(0), Message::PreVote { ballot: ballot(1, 1), from: Slot(0) }));
    cluster.timer(0, TimerKind::Election);
    cluster.deliver((NodeId(1), NodeId(0), Message::PreVote { ballot: ballot(5, 1), from: Slot(0) }));
    assert!(
        !cluster.sent.iter().any(|(.., m)| matches!(m, Message::PreVote { .. } | Message::PreGrant { .. }))
    );
}

/// Replica 2 campaigns with a high ballot and then crashes. Replica 0 learns of that ballot only from a
/// `Reject`, and must still recognise the next leader.
#[test]
fn a_replica_recognises_the_current_leader_after_seeing_a_failed_campaign() {
    let mut cluster = Cluster::new(Config { rejects: true, heartbeats: true, ..with_commits() });
    cluster.elect(0);
    cluster.timer(2, TimerKind::Election);
    cluster.lose_all();
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    cluster.crash(2, 0);
    cluster.elect_among(1, &[0, 1]);
    cluster.timer(1, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.replica(0).leader(), Some(NodeId(1)));
}
