//! Tests that a replica votes only with its original disk, and never after that disk is replaced.

use quorate_core::paxos::quorum::Quorums;
use quorate_core::paxos::{
    Config, Durable, Message, Replica, ReplicaRole, Request, Response, Slot, TimerKind, Write,
};
use quorate_core_tests::paxos::cluster::{Cluster, Envelope, ballot, command, commands, with_commits};
use quorate_machine::{NodeId, Output};

/// A cluster on new disks, whose epochs (disk ids) are 10, 11, and so on. No replica knows another's epoch yet.
fn fresh(config: Config) -> Cluster {
    Cluster::on(config, (0..config.replicas).map(|node| Durable::blank(10 + u64::from(node))).collect())
}

/// A cluster on new disks, in which the replicas have exchanged their disk epochs and may all vote.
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

/// Replicas 0 and 1 choose a value. Replica 1 then restarts with an empty disk, and replica 2 tries to form a
/// quorum with replica 1.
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
    assert_eq!(
        cluster.history.refused,
        [(1, 2, 11)],
        "replica 2 must report the epoch of replica 1's lost disk"
    );
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_among(&[1, 2]);
    assert_eq!(
        cluster.replica(2).standing(),
        ReplicaRole::Candidate,
        "replica 2 must not lead with only its own promise"
    );
    cluster.lose_all();
    // Replica 2 forms a quorum with replica 0 instead, and finds the chosen value.
    cluster.elect_among(2, &[0, 2]);
    cluster.submit(2, 8);
    cluster.deliver_all();
    assert_eq!(
        cluster.history.learned,
        vec![commands([7, 8]); 3],
        "the replica with the new disk must still learn chosen values"
    );
    assert!(!cluster.replica(1).is_admitted());
}

/// Without disk epochs, a replica can vote with an empty disk. A new leader then proposes another value for a
/// chosen slot.
#[test]
fn without_disk_epochs_a_lost_disk_goes_unnoticed() {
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
fn replicas_on_new_disks_vote_only_after_recording_each_others_disk_epochs() {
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
fn a_new_disk_may_vote_only_after_enough_peers_have_recorded_its_epoch() {
    for (replicas, wanted) in [(1, 0), (2, 1), (3, 2), (4, 2), (5, 3), (6, 4), (7, 5), (9, 6)] {
        // A witness is a peer that has recorded a replica's disk epoch. Any two groups of witnesses must
        // share a member that has kept its own disk, so that two disks of one replica cannot both be
        // admitted.
        let (in_both, lost) = ((2 * wanted + 1_u16).saturating_sub(replicas), (replicas - 1) / 2);
        assert!(
            in_both >= lost,
            "with {replicas} replicas, two witness groups share only {in_both}, but {lost} disks may be lost"
        );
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
            // A duplicate reply from the same peer counts only once.
            for _ in 0..2 {
                cluster.deliver((NodeId(node), NodeId(0), Message::Known { epoch: 10 }));
            }
        }
        assert!(
            cluster.replica(0).is_admitted(),
            "with {replicas} replicas, replica 0 must be admitted once all peers have recorded its disk"
        );
    }
}

/// A replica whose disk is not admitted ignores every request for a vote, but still requests and serves catch-up data.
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
    assert_eq!(
        new,
        vec![Message::Introduce { epoch: 99 }; 2],
        "the election timer must resend `Introduce` to both peers"
    );
    cluster.lose_all();
    cluster.deliver((NodeId(2), NodeId(1), Message::CatchUp { from: Slot(0) }));
    assert_eq!(
        count_sent(&cluster, 1, |message| matches!(message, Message::Learn { .. })),
        1,
        "catch-up is still served"
    );
}

/// A replica durably records the first disk epoch that a peer announces, before it replies. The recorded
/// epoch is never overwritten.
#[test]
fn a_peers_first_disk_epoch_is_durable_before_it_is_acknowledged() {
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
        "both replies must carry the first epoch that reached the disk"
    );
    let again = Write::Known { node: NodeId(1), epoch: 14 };
    let mut disk = cluster.disks[0].clone();
    disk.apply(&again);
    assert_eq!(disk, cluster.disks[0]);
}

#[test]
fn the_right_to_vote_survives_a_restart_but_not_a_change_of_disk() {
    let mut cluster = admitted(of(3));
    let before = cluster.sent.len();
    cluster.crash(1, 0);
    cluster.restart(1);
    assert!(cluster.replica(1).is_admitted());
    assert_eq!(cluster.sent.len(), before, "an admitted replica must not send `Introduce` after a restart");
    let mut other: Durable<u32> = Durable::blank(99);
    other.apply(&Write::Admitted(11));
    assert!(!other.may_vote(), "an admission record for another disk's epoch must not allow voting");
}

/// A read needs a quorum to confirm that it has promised no higher ballot. A replica with an empty disk has
/// forgotten its promises, so it must not count.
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

/// Replica 1's disk is replaced before the replica has voted. Only one peer has recorded the old disk's epoch.
#[test]
fn a_disk_that_never_voted_can_be_replaced_if_few_peers_recorded_its_epoch() {
    let mut cluster = fresh(of(5));
    cluster.deliver_where(|envelope| envelope.0 != NodeId(1) && envelope.1 != NodeId(1));
    cluster.deliver((NodeId(1), NodeId(0), Message::Introduce { epoch: 11 }));
    cluster.lose_all();
    wipe(&mut cluster, Durable::blank(99));
    cluster.deliver_all();
    assert_eq!(cluster.history.refused, [(1, 0, 11)]);
    assert!(
        cluster.replica(1).is_admitted(),
        "the new disk must be admitted, because three of four peers recorded it first"
    );
    let _: &Replica<u32> = cluster.replica(1);
}

/// Whether `message` restarts the election timer of replica 1, as it is now.
fn restarts_timer(cluster: &Cluster, from: u16, message: Message<u32>) -> bool {
    let mut outputs = Vec::new();
    cluster.driver(1).clone().message(NodeId(from), message, &mut outputs);
    outputs.contains(&Output::SetTimer(TimerKind::Election))
}

#[test]
fn heartbeats_restart_the_election_timer_only_from_the_admission_on() {
    let mut cluster = fresh(of(3));
    cluster.lose_all();
    let heartbeat = Message::Commit { ballot: ballot(1, 0), chosen: Slot(0) };
    let known = Message::Known { epoch: 11 };

    cluster.deliver((NodeId(0), NodeId(1), known.clone()));
    assert!(!restarts_timer(&cluster, 2, known.clone()), "without a leader, an election is due soon");
    assert!(!restarts_timer(&cluster, 0, heartbeat.clone()));

    cluster.deliver((NodeId(0), NodeId(1), heartbeat.clone()));
    assert!(restarts_timer(&cluster, 2, known.clone()), "the new voter must not depose its leader");

    cluster.deliver((NodeId(2), NodeId(1), known));
    assert!(restarts_timer(&cluster, 0, heartbeat));
}
