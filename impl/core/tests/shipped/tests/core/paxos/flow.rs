//! Tests of flow control: how much a leader sends to a slow or absent member, queue limits, and observers.

use quorate_core::batch::Batch;
use quorate_core::paxos::{Config, Entry, Message, Replica, Request, Response, Slot, TimerKind};
use quorate_core_tests::paxos::cluster::{Cluster, Envelope, ballot, bare, command, commands, with_commits};
use quorate_core_tests::paxos::host::{Hosts, Part};
use quorate_machine::{Driver, NodeId, Output, RequestId};

/// A configuration in which the leader sends each peer at most 4 unacknowledged slots.
fn windowed() -> Config {
    Config { window: 64, peer_window: 4, resend: true, heartbeats: true, ..with_commits() }
}

fn accepts_to(cluster: &Cluster, node: u16) -> usize {
    cluster.sent.iter().filter(|(_, to, m)| to.0 == node && matches!(m, Message::Accept { .. })).count()
}

#[test]
fn an_unresponsive_peer_is_sent_at_most_one_window_of_proposals() {
    let mut cluster = Cluster::new(windowed());
    cluster.elect(0);
    for n in 0..50 {
        cluster.submit(0, n);
        cluster.deliver_among(&[0, 1]);
    }
    assert_eq!(cluster.history.learned[0], commands(0..50), "the other replicas keep choosing");
    assert_eq!(accepts_to(&cluster, 1), 50);
    assert_eq!(accepts_to(&cluster, 2), 4);
    cluster.lose_all();
    let before = cluster.sent.len();
    for _ in 0..10 {
        cluster.timer(0, TimerKind::Resend);
        cluster.deliver_among(&[0, 1]);
        cluster.lose_all();
    }
    assert_eq!(accepts_to(&cluster, 2), 4 + 10, "one proposal is resent per period");
    assert_eq!(cluster.sent.len() - before, 20, "one proposal and one commit per period");
}

#[test]
fn a_returning_peer_catches_up_within_its_window() {
    let config = Config { commit_messages: false, heartbeats: false, ..windowed() };
    let mut cluster = Cluster::new(config);
    cluster.elect(0);
    cluster.submit_all(0, 0..20);
    cluster.deliver_among(&[0, 1]);
    cluster.lose_all();
    // Deliver only proposals to replica 2. Each of its acknowledgements lets the leader send it more.
    cluster.timer(0, TimerKind::Resend);
    let in_flight = |cluster: &Cluster| {
        cluster.network.iter().filter(|(_, to, m)| to.0 == 2 && matches!(m, Message::Accept { .. })).count()
    };
    while let Some((from, to, message)) = cluster.network.pop_front() {
        assert!(in_flight(&cluster) <= 4);
        if matches!(message, Message::Accept { .. } | Message::Accepted { .. }) {
            cluster.deliver((from, to, message));
        }
    }
    assert_eq!(cluster.replica(2).durable().end(), Slot(20));
    cluster.submit(0, 20);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..20));
}

#[test]
fn a_peer_gets_proposals_again_after_installing_a_snapshot() {
    let mut cluster = Hosts::of(windowed());
    cluster.elect_among(0, &[0, 1]);
    for n in 0..20 {
        cluster.submit(0, n);
        cluster.deliver_among(&[0, 1]);
    }
    cluster.compact(0);
    cluster.submit(0, 20);
    cluster.deliver_among(&[0, 1]);
    cluster.lose_all();
    (0..2).for_each(|_| cluster.timer(0, TimerKind::Resend));
    cluster.deliver_all();
    assert_eq!(cluster.replica(2).compacted(), Slot(20));
    cluster.submit(0, 21);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..22));
    let accepts = cluster.sent.iter().filter(|(_, to, m)| to.0 == 2 && matches!(m, Message::Accept { .. }));
    assert!(accepts.count() <= 4 + 2, "compacted slots must not be sent as individual proposals");
}

/// Replica 0 has chosen three commands with replica 2, which then fails for good, and has compacted them.
fn compacted_without_replica_1(deliver_to_1: fn(&Message<u32, Part>) -> bool) -> Hosts {
    let mut cluster = Hosts::of(Config { retain: 0, ..Config::new(3) });
    cluster.elect_among(0, &[0, 1, 2]);
    for n in 0..3 {
        cluster.submit(0, n);
        cluster.deliver_where(|(from, to, message)| from.0 != 1 && (to.0 != 1 || deliver_to_1(message)));
        cluster.lose_all();
    }
    cluster.compact(0);
    cluster.crash(2, 0);
    cluster
}

fn resend_twice(cluster: &mut Hosts) {
    for _ in 0..2 {
        cluster.timer(0, TimerKind::Resend);
        cluster.deliver_all();
    }
}

#[test]
fn a_bare_quorum_commits_although_the_report_of_an_installed_snapshot_is_lost() {
    let mut cluster = compacted_without_replica_1(|_| false);
    cluster.submit(0, 3);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(.., message)| !matches!(message, Message::CatchUp { from: Slot(3) }));
    assert_eq!((cluster.replica(1).compacted(), cluster.network.len()), (Slot(3), 1));
    cluster.lose_all();

    resend_twice(&mut cluster);
    assert_eq!(cluster.history.learned[1], commands(0..4));
}

#[test]
fn a_bare_quorum_commits_although_the_votes_for_compacted_slots_are_lost() {
    let mut cluster = compacted_without_replica_1(|_| true);
    assert_eq!(cluster.replica(1).chosen(), Slot(3));
    resend_twice(&mut cluster);

    cluster.submit(0, 3);
    resend_twice(&mut cluster);
    assert_eq!(cluster.history.learned[1], commands(0..4));
}

#[test]
fn a_peer_behind_the_compacted_log_gets_one_proposal_a_period_and_none_while_others_commit() {
    let mut cluster = compacted_without_replica_1(|_| false);
    let accepts = |cluster: &mut Hosts| {
        cluster.lose_all();
        cluster.timer(0, TimerKind::Resend);
        cluster.network.iter().filter(|(_, to, m)| to.0 == 1 && matches!(m, Message::Accept { .. })).count()
    };

    cluster.submit_all(0, 3..600);
    assert_eq!(accepts(&mut cluster), 0, "replica 2 has made progress in this period");
    assert_eq!([accepts(&mut cluster), accepts(&mut cluster)], [1, 1]);
}

#[test]
fn lost_proposals_are_resent_starting_with_the_first() {
    let mut cluster = Cluster::new(Config { commit_messages: false, heartbeats: false, ..windowed() });
    cluster.elect(0);
    cluster.submit_all(0, 0..3);
    cluster.lose_all();
    cluster.timer(0, TimerKind::Resend);
    assert_eq!(accepts_to(&cluster, 1), 4, "only the first of three proposals is resent");
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[0], commands(0..3));
}

#[test]
fn nothing_is_resent_to_a_peer_that_makes_progress() {
    let mut cluster = Cluster::new(windowed());
    cluster.elect(0);
    cluster.submit_all(0, 0..3);
    cluster.deliver_where(|(_, _, m)| !matches!(m, Message::Accept { first, .. } if first.0 > 0));
    cluster.timer(0, TimerKind::Resend);
    assert_eq!(
        (accepts_to(&cluster, 1), accepts_to(&cluster, 2)),
        (3, 3),
        "nothing is resent, because both peers have acknowledged the first proposal"
    );
    cluster.timer(0, TimerKind::Resend);
    assert_eq!(
        (accepts_to(&cluster, 1), accepts_to(&cluster, 2)),
        (4, 4),
        "proposals must be resent after a period without progress"
    );
}

/// The leader's disk stalls, and the other replicas choose commands without the leader's vote. The leader
/// stops taking commands once a full window of slots is missing from its disk.
#[test]
fn a_leader_whose_disk_stalls_stops_taking_commands() {
    let mut cluster = Cluster::new(Config { window: 8, queue: 4, peer_window: 64, ..with_commits() });
    cluster.elect(0);
    cluster.sync_at_once = false;
    let mut taken = 0;
    for n in 0..100 {
        taken += u32::from(cluster.submit(0, n) != Response::Full);
        for node in 1..3 {
            let writes = cluster.unsynced(node);
            cluster.sync(node, writes);
        }
        cluster.deliver_all();
        for node in 1..3 {
            let writes = cluster.unsynced(node);
            cluster.sync(node, writes);
        }
        cluster.deliver_all();
    }
    assert_eq!(
        cluster.replica(0).chosen(),
        Slot(8),
        "the followers must choose 8 slots without the leader's vote"
    );
    assert_eq!((taken, cluster.unsynced(0)), (12, 8), "the window takes 8 commands and the queue 4");
    let writes = cluster.unsynced(0);
    cluster.sync(0, writes);
    cluster.sync_at_once = true;
    for node in 0..3 {
        let writes = cluster.unsynced(node);
        cluster.sync(node, writes);
    }
    cluster.deliver_all();
    assert_eq!(cluster.replica(0).chosen(), Slot(12));
}

/// A follower's disk stalls during catch-up. The follower requests no more entries until the received ones are on disk.
#[test]
fn a_follower_whose_disk_stalls_pauses_catch_up() {
    let mut cluster = Cluster::new(Config { chunk: 4, ..windowed() });
    cluster.elect_among(0, &[0, 1]);
    for n in 0..40 {
        cluster.submit(0, n);
        cluster.deliver_among(&[0, 1]);
        cluster.lose_all();
    }
    cluster.sync_at_once = false;
    for _ in 0..20 {
        cluster.timer(0, TimerKind::Heartbeat);
        cluster.deliver_all();
    }
    assert_eq!(cluster.replica(2).chosen(), Slot(8));
    assert_eq!(
        cluster.unsynced(2),
        5,
        "expected unsynced writes for one catch-up message and one window of proposals"
    );
    cluster.sync_at_once = true;
    cluster.sync(2, 5);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..40));
}

#[test]
fn batches_and_the_queue_are_bounded_by_weight() {
    let config =
        Config { batch: 100, queue: 100, message_bytes: 10, queue_bytes: 30, ..Config::bare(3, 100) };
    let mut out = Vec::new();
    let start =
        |node, out: &mut Vec<_>| Driver::start_checked(&config, NodeId(node), &Default::default(), out);
    let mut leader: Driver<Replica<Vec<u8>>> = start(0, &mut out);
    leader.timer(TimerKind::Election, &mut out);
    leader.persisted(leader.unsynced(), &mut out);
    leader.persisted(leader.unsynced(), &mut out);
    let (ballot, chosen, first) = (ballot(1, 0), Slot(0), Slot(0));
    leader.message(
        NodeId(1),
        Message::Promise { ballot, chosen, first, accepted: vec![], more: false },
        &mut out,
    );
    out.clear();
    // The first command is proposed at once. It is never chosen, so later commands are queued until they
    // weigh 10 bytes.
    let mut submit = |bytes: usize| {
        leader.request(RequestId(0), Request::Submit(vec![0; bytes]), &mut out);
        let mut sizes = Vec::new();
        for output in out.drain(..) {
            match output {
                Output::Send { to: NodeId(1), message: Message::Accept { values, .. } } => {
                    sizes.push(values.len())
                }
                Output::Reply { response: Response::Full, .. } => return None,
                _ => {}
            }
        }
        Some(sizes)
    };
    assert_eq!(submit(3), Some(vec![1]));
    assert_eq!([submit(4), submit(4)], [Some(vec![]), Some(vec![])]);
    assert_eq!(submit(4), Some(vec![2, 1]), "commands of 12 bytes in total must be split into two messages");
    assert_eq!(submit(50), Some(vec![1]), "a single command may exceed the limit");
}

#[test]
fn a_queue_at_its_byte_limit_rejects_commands() {
    let config = Config { window: 1, batch: 1, queue: 100, queue_bytes: 2, ..with_commits() };
    let mut cluster = Cluster::new(config);
    cluster.elect(0);
    let answers: Vec<_> = (0..4).map(|n| cluster.submit(0, n)).collect();
    let queued = |slot| Response::Queued { slot: Slot(slot) };
    assert_eq!(answers, [queued(0), queued(1), queued(2), Response::Full]);
    cluster.deliver_all();
    assert_eq!(cluster.submit(0, 4), queued(3));
}

/// Three voting replicas and one observer.
fn observed() -> Config {
    Config { observers: 1, peer_window: 4, ..with_commits() }
}

#[test]
fn an_observer_learns_and_never_votes() {
    let mut cluster = Cluster::new(Config { heartbeats: true, rejects: true, ..observed() });
    cluster.elect(0);
    cluster.submit_all(0, 0..8);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[3], commands(0..8));
    cluster.timer(3, TimerKind::Election);
    cluster.deliver((NodeId(0), NodeId(3), Message::TimeoutNow { ballot: ballot(1, 0) }));
    assert!(cluster.driver(3).armed().is_empty(), "an observer has no election timer");
    let says =
        |(from, _, m): &Envelope| from.0 != 3 || matches!(m, Message::CatchUp { .. } | Message::Learn { .. });
    assert!(cluster.sent.iter().all(says));
    cluster.crash(1, 0);
    cluster.crash(2, 0);
    cluster.submit(0, 8);
    cluster.deliver_all();
    assert_eq!(cluster.replica(0).chosen(), Slot(8), "an observer does not count towards a quorum");
    assert_eq!(cluster.submit(3, 1), Response::NotLeader { leader: Some(NodeId(0)) });
}

#[test]
fn an_absent_observer_is_sent_one_window_and_catches_up_after_a_heartbeat() {
    let mut cluster = Cluster::new(Config { heartbeats: true, ..observed() });
    cluster.elect(0);
    for n in 0..30 {
        cluster.submit(0, n);
        cluster.deliver_among(&[0, 1, 2]);
    }
    let pushed =
        cluster.sent.iter().filter(|(_, to, m)| to.0 == 3 && matches!(m, Message::Learn { .. })).count();
    assert_eq!(pushed, 4);
    cluster.lose_all();
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[3], commands(0..30));
    let before = cluster.sent.len();
    cluster.submit(0, 30);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[3], commands(0..31), "the leader pushes to the observer again");
    let asked =
        cluster.sent[before..].iter().filter(|(_, to, m)| to.0 == 3 && matches!(m, Message::Commit { .. }));
    assert_eq!(asked.count(), 0);
}

#[test]
fn an_observer_installs_a_snapshot_and_serves_it_to_another() {
    let mut cluster = Hosts::of(Config { observers: 2, heartbeats: true, ..observed() });
    cluster.elect_among(0, &[0, 1, 2]);
    for n in 0..7 {
        cluster.submit(0, n);
        cluster.deliver_among(&[0, 1, 2]);
    }
    cluster.compact(0);
    cluster.lose_all();
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_among(&[0, 3]);
    cluster.lose_all();
    assert_eq!((cluster.history.learned[3].len(), cluster.replica(3).compacted()), (7, Slot(7)));
    cluster.deliver((NodeId(4), NodeId(3), Message::CatchUp { from: Slot(0) }));
    cluster.deliver_among(&[3, 4]);
    assert_eq!(cluster.history.learned[4], commands(0..7));
}

#[test]
fn voting_messages_from_or_to_observers_are_ignored() {
    let mut cluster = Cluster::new(observed());
    cluster.elect_among(0, &[0, 1]);
    cluster.lose_all();
    let before: Vec<_> = (0..4).map(|node| cluster.replica(node).clone()).collect();
    let values = Batch::one(command(1));
    let accepted = vec![Some(Entry { ballot: ballot(1, 0), value: command(1) })];
    let first = Slot(0);
    for (from, to, message) in [
        (3, 0, Message::Prepare { ballot: ballot(9, 3), from: Slot(0) }),
        (3, 0, Message::PreVote { ballot: ballot(9, 3), from: Slot(0) }),
        (3, 0, Message::Accepted { ballot: ballot(1, 0), upto: Slot(0) }),
        (3, 0, Message::Alive { ballot: ballot(1, 0), round: 1 }),
        (3, 0, Message::Promise { ballot: ballot(1, 0), chosen: Slot(0), first, accepted, more: false }),
        (3, 0, Message::Commit { ballot: ballot(9, 3), chosen: Slot(1) }),
        (3, 0, Message::Reject { promised: ballot(9, 1) }),
        (1, 0, Message::Reject { promised: ballot(9, 3) }),
        (0, 3, Message::Prepare { ballot: ballot(9, 0), from: Slot(0) }),
        (0, 3, Message::Accept { ballot: ballot(9, 0), floor: first, first, values, chosen: Slot(0) }),
        (0, 3, Message::Probe { ballot: ballot(9, 0), round: 1 }),
    ] {
        cluster.deliver((NodeId(from), NodeId(to), message.clone()));
        assert_eq!(*cluster.replica(to), before[usize::from(to)], "replica {to} did not ignore {message:?}");
    }
    assert!(cluster.network.is_empty());
}

#[test]
fn without_peer_windows_observers_get_every_chosen_value() {
    let mut cluster = Cluster::new(Config { observers: 1, commit_messages: true, ..bare() });
    cluster.elect(0);
    cluster.submit_all(0, 0..8);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[3], commands(0..8));
}
