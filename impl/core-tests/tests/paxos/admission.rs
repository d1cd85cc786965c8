//! A replica votes only with the first disk that it ever had.

use crate::cluster::{Cluster, Envelope, ballot, command, commands, with_commits};
use quorate_core::paxos::quorum::Quorums;
use quorate_core::paxos::{
    Config, Durable, Message, Replica, ReplicaRole, Request, Response, Slot, TimerKind, Write,
};
use quorate_machine::NodeId;

/// Replicas with new disks, with epochs 10, 11, …; none knows another's epoch yet.
fn fresh(config: Config) -> Cluster {
    Cluster::on(config, (0..config.replicas).map(|node| Durable::blank(10 + u64::from(node))).collect())
}

/// Replicas with new disks that are admitted.
fn admitted(config: Config) -> Cluster {
    let mut cluster = fresh(config);
    cluster.deliver_all();
    assert_eq!(cluster.history.admitted.len(), usize::from(config.replicas), "all replicas are admitted");
    cluster
}

fn of(replicas: u16) -> Config {
    Config { replicas, quorums: Quorums::majority(replicas), rejects: true, reads: 2, ..with_commits() }
}

/// Crashes replica 1, and restarts it on a replacement disk.
fn wipe(cluster: &mut Cluster, disk: Durable<u32>) {
    cluster.crash(1, 0);
    cluster.disks[1] = disk;
    cluster.restart(1);
}

/// Counts the messages from one replica that match `wanted`.
fn count_sent(cluster: &Cluster, from: u16, wanted: impl Fn(&Message<u32>) -> bool) -> usize {
    cluster.sent.iter().filter(|(by, _, message)| by.0 == from && wanted(message)).count()
}

fn is_introduction((_, _, message): &Envelope) -> bool {
    matches!(message, Message::Introduce { .. } | Message::Known { .. })
}

/// The lost-disk fault: replicas 0 and 1 choose a value, replica 1 returns with an empty disk, and replica 2 tries to
/// form a quorum with it.
#[test]
fn a_lost_disk_does_not_let_a_slot_be_chosen_twice() {
    let mut cluster = admitted(of(3));
    cluster.elect_among(0, &[0, 1]);
    cluster.submit(0, 7);
    cluster.deliver_among(&[0, 1]);
    assert_eq!(cluster.history.learned[0], commands([7]));
    cluster.lose_all();
    wipe(&mut cluster, Durable::blank(99));
    cluster.deliver_among(&[1, 2]);
    assert_eq!(cluster.history.refused, [(1, 2, 11)], "replica 2 reports the first disk of replica 1");
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_among(&[1, 2]);
    assert_eq!(cluster.replica(2).standing(), ReplicaRole::Candidate, "its own promise is not a quorum");
    cluster.lose_all();
    // With replica 0 it has a quorum, and finds the chosen value.
    cluster.elect_among(2, &[0, 2]);
    cluster.submit(2, 8);
    cluster.deliver_all();
    assert_eq!(
        cluster.history.learned,
        vec![commands([7, 8]); 3],
        "the replica with the new disk learns too"
    );
    assert!(!cluster.replica(1).is_admitted());
}

/// Without epochs, the lost-disk fault makes a new leader propose another value for a chosen slot.
#[test]
fn without_an_epoch_a_lost_disk_goes_unnoticed() {
    let mut cluster = Cluster::new(of(3));
    cluster.elect_among(0, &[0, 1]);
    cluster.submit(0, 7);
    cluster.deliver_among(&[0, 1]);
    cluster.lose_all();
    wipe(&mut cluster, Durable::default());
    cluster.elect_among(2, &[1, 2]);
    cluster.submit(2, 8);
    assert_eq!(cluster.replica(2).durable().entry(Slot(0)).map(|held| held.value), Some(command(8)));
}

#[test]
fn new_replicas_vote_only_after_admitting_each_other() {
    for replicas in [3, 5] {
        let mut cluster = fresh(of(replicas));
        cluster.deliver_where(|envelope| !is_introduction(envelope));
        cluster.deliver((NodeId(1), NodeId(0), Message::Prepare { ballot: ballot(1, 1), from: Slot(0) }));
        assert_eq!(count_sent(&cluster, 0, |message| matches!(message, Message::Promise { .. })), 0);
        cluster.timer(0, TimerKind::Election);
        assert_eq!(
            cluster.replica(0).standing(),
            ReplicaRole::Follower,
            "an unadmitted replica does not campaign"
        );
        assert!(matches!(cluster.submit(0, 1), Response::NotLeader { .. }));
        cluster.deliver_all();
        assert_eq!(cluster.history.admitted.len(), usize::from(replicas));
        cluster.elect(0);
        cluster.submit(0, 1);
        cluster.deliver_all();
        assert_eq!(cluster.history.learned, vec![commands([1]); usize::from(replicas)]);
    }
}

#[test]
fn admission_needs_enough_witnesses_to_tolerate_other_lost_disks() {
    for (replicas, wanted) in [(1, 0), (2, 1), (3, 2), (4, 2), (5, 3), (6, 4), (7, 5), (9, 6)] {
        // Two groups of witnesses must share a member that has kept its disk, so that they cannot admit two disks.
        let (in_both, lost) = ((2 * wanted + 1_u16).saturating_sub(replicas), (replicas - 1) / 2);
        assert!(in_both >= lost, "{replicas} replicas: {in_both} are in both groups, and {lost} may be lost");
        let mut cluster = fresh(of(replicas));
        cluster.lose_all();
        for node in 1..replicas {
            let is_enough = node > wanted;
            assert_eq!(
                cluster.replica(0).is_admitted(),
                is_enough,
                "{replicas} replicas, {} witnesses",
                node - 1
            );
            // The same answer twice counts once.
            for _ in 0..2 {
                cluster.deliver((NodeId(node), NodeId(0), Message::Known { epoch: 10 }));
            }
        }
        assert!(
            cluster.replica(0).is_admitted(),
            "not admitted although all others of {replicas} replicas know the disk"
        );
    }
}

/// A replica that is not admitted ignores every request for a vote, but still takes part in catch-up.
#[test]
fn an_unadmitted_replica_only_learns_and_serves_catch_up() {
    let mut cluster = admitted(Config { pre_vote: true, ..of(3) });
    cluster.elect(0);
    cluster.submit_all(0, [1, 2]);
    cluster.deliver_all();
    wipe(&mut cluster, Durable::blank(99));
    cluster.deliver_all();
    assert!(cluster.history.learned[1].is_empty(), "replica 1 has received no commit yet");
    cluster.submit(0, 3);
    cluster.deliver_all();
    assert_eq!(
        cluster.history.learned[1],
        commands([1, 2, 3]),
        "after a commit, replica 1 requests what it missed"
    );
    let before = cluster.sent.len();
    let disk = cluster.disks[1].clone();
    let high = ballot(9, 2);
    let asked = [
        Message::Prepare { ballot: high, from: Slot(3) },
        Message::PreVote { ballot: high, from: Slot(3) },
        Message::Probe { ballot: high, round: 1 },
        Message::TimeoutNow { ballot: high },
        Message::Accept {
            ballot: high,
            floor: Slot(3),
            first: Slot(3),
            values: commands([4]).into(),
            chosen: Slot(3),
        },
    ];
    for message in asked {
        cluster.deliver((NodeId(2), NodeId(1), message));
    }
    assert_eq!(cluster.sent.len(), before, "an unadmitted replica sends no reply");
    assert_eq!(cluster.disks[1], disk, "an unadmitted replica writes nothing");
    cluster.timer(1, TimerKind::Election);
    let new: Vec<_> = cluster.sent[before..].iter().map(|(.., message)| message.clone()).collect();
    assert_eq!(new, vec![Message::Introduce { epoch: 99 }; 2], "the election timer repeats the introduction");
    cluster.lose_all();
    cluster.deliver((NodeId(2), NodeId(1), Message::CatchUp { from: Slot(0) }));
    assert_eq!(
        count_sent(&cluster, 1, |message| matches!(message, Message::Learn { .. })),
        1,
        "catch-up is still served"
    );
}

/// The first epoch heard of a disk is durable before it is announced, survives a crash, and is never replaced.
#[test]
fn a_peers_first_epoch_is_durable_before_it_is_confirmed() {
    let mut cluster = fresh(of(3));
    cluster.lose_all();
    cluster.sync_at_once = false;
    cluster.deliver((NodeId(1), NodeId(0), Message::Introduce { epoch: 11 }));
    assert_eq!(count_sent(&cluster, 0, |message| matches!(message, Message::Known { .. })), 0);
    cluster.crash(0, 0);
    cluster.restart(0);
    cluster.sync_at_once = true;
    cluster.deliver((NodeId(1), NodeId(0), Message::Introduce { epoch: 12 }));
    cluster.deliver((NodeId(1), NodeId(0), Message::Introduce { epoch: 13 }));
    assert_eq!(cluster.disks[0].known, [(NodeId(1), 12)].into());
    assert_eq!(
        count_sent(&cluster, 0, |message| *message == Message::Known { epoch: 12 }),
        2,
        "both replies carry the first epoch"
    );
    let again = Write::Known { node: NodeId(1), epoch: 14 };
    let mut disk = cluster.disks[0].clone();
    disk.apply(&again);
    assert_eq!(disk, cluster.disks[0]);
}

#[test]
fn admission_survives_a_restart_and_applies_to_one_disk() {
    let mut cluster = admitted(of(3));
    let before = cluster.sent.len();
    cluster.crash(1, 0);
    cluster.restart(1);
    assert!(cluster.replica(1).is_admitted());
    assert_eq!(cluster.sent.len(), before, "an admitted replica does not introduce itself again");
    let mut other: Durable<u32> = Durable::blank(99);
    other.apply(&Write::Admitted(11));
    assert!(!other.may_vote(), "the admission record belongs to another disk");
}

/// A read needs a quorum without a higher promise. A replica with an empty disk has forgotten its promises.
#[test]
fn a_read_is_not_confirmed_by_a_replica_that_lost_its_disk() {
    let mut cluster = admitted(of(3));
    cluster.elect(0);
    wipe(&mut cluster, Durable::blank(99));
    cluster.deliver_all();
    let read = cluster.ask(0, Request::Confirm);
    cluster.deliver_among(&[0, 1]);
    assert_eq!(cluster.replies.get(&read), None);
    cluster.deliver_all();
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.timer(0, TimerKind::Resend);
    cluster.deliver_all();
    assert!(matches!(cluster.replies.get(&read), Some(Response::Confirmed { .. })), "replica 2 confirms it");
}

/// The first disk never voted, and only one other replica knows its epoch.
#[test]
fn an_unadmitted_disk_known_to_few_peers_can_be_replaced() {
    let mut cluster = fresh(of(5));
    cluster.deliver_where(|envelope| envelope.0 != NodeId(1) && envelope.1 != NodeId(1));
    cluster.deliver((NodeId(1), NodeId(0), Message::Introduce { epoch: 11 }));
    cluster.lose_all();
    wipe(&mut cluster, Durable::blank(99));
    cluster.deliver_all();
    assert_eq!(cluster.history.refused, [(1, 0, 11)]);
    assert!(cluster.replica(1).is_admitted(), "three of four others know the new disk as the first");
    let _: &Replica<u32> = cluster.replica(1);
}
