//! Compaction, and snapshots that are sent, resumed, superseded and installed.

use quorate_core::batch::Batch;
use quorate_core::paxos::{Config, Durable, Message, ReplicaRole, Slot, TimerKind, Write};
use quorate_core_tests::paxos::cluster::{ballot, command, commands, with_commits};
use quorate_core_tests::paxos::host::{Hosts, compacted};
use quorate_machine::NodeId;

/// Replicas 0 and 1 have chosen and compacted `count` commands, and replica 2 has missed them all.
fn lagging(config: Config, count: u32) -> Hosts {
    let mut cluster = Hosts::of(config);
    cluster.elect_among(0, &[0, 1]);
    for n in 0..count {
        cluster.submit(0, n);
        cluster.deliver_among(&[0, 1]);
        cluster.lose_all();
    }
    (0..2).for_each(|node| cluster.compact(node));
    cluster
}

fn with_chunk_groups(chunks: u32) -> Config {
    Config { chunks, heartbeats: true, ..with_commits() }
}

fn heartbeat(cluster: &mut Hosts) {
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
}

fn chunks_sent(cluster: &Hosts) -> Vec<u32> {
    let at =
        |message: &Message<u32, _>| if let Message::Snapshot { at, .. } = message { Some(*at) } else { None };
    cluster.sent.iter().filter_map(|(.., message)| at(message)).collect()
}

#[test]
fn a_captured_snapshot_truncates_the_log_and_survives_a_crash() {
    let config = Config { retain: 1, ..with_commits() };
    let mut cluster = lagging(config, 5);
    let durable = cluster.replica(0).durable();
    assert_eq!((durable.log.offset(), durable.snapshot_upto(), durable.partial.as_ref()), (4, Slot(5), None));
    cluster.crash(0, 0);
    cluster.restart(0);
    assert_eq!(cluster.history.learned[0], commands(0..5));
    cluster.elect_among(0, &[0, 1]);
    cluster.submit(0, 5);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[1], commands(0..6));
}

#[test]
fn a_replica_that_missed_compacted_slots_catches_up_by_snapshot() {
    for groups in [1, 2, 9] {
        let mut cluster = lagging(with_chunk_groups(groups), 7);
        heartbeat(&mut cluster);
        assert_eq!(cluster.history.learned[2], commands(0..7), "{groups} at a time");
        assert_eq!(chunks_sent(&cluster), [0, 1, 2, 3], "each chunk is sent once");
        cluster.submit(0, 7);
        cluster.deliver_all();
        assert_eq!(cluster.history.learned[2], commands(0..8));
    }
}

#[test]
fn a_lost_chunk_is_requested_again() {
    let mut cluster = lagging(with_chunk_groups(2), 7);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(.., m)| !matches!(m, Message::Snapshot { at: 1 | 2, .. }));
    cluster.lose_all();
    heartbeat(&mut cluster);
    assert_eq!(cluster.history.learned[2], commands(0..7));
    assert_eq!(chunks_sent(&cluster), [0, 1, 1, 2, 3]);
}

#[test]
fn snapshot_transfer_resumes_after_the_receiver_restarts() {
    let mut cluster = lagging(with_chunk_groups(1), 9);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(.., m)| !matches!(m, Message::Fetch { at: 3, .. }));
    cluster.lose_all();
    cluster.crash(2, 0);
    cluster.restart(2);
    assert_eq!(cluster.history.learned[2], [], "three of five chunks cannot be installed");
    heartbeat(&mut cluster);
    assert_eq!(cluster.history.learned[2], commands(0..9));
    assert_eq!(chunks_sent(&cluster), [0, 1, 2, 3, 4], "no chunk is sent twice");
}

#[test]
fn chunks_that_a_crash_lost_before_the_sync_are_requested_again() {
    let mut cluster = lagging(with_chunk_groups(2), 7);
    cluster.sync_at_once = false;
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.unsynced(2), 2);
    assert_eq!(chunks_sent(&cluster), [0, 1], "the next chunks must not be sent until these are on disk");
    cluster.crash(2, 1);
    cluster.restart(2);
    cluster.sync_at_once = true;
    heartbeat(&mut cluster);
    assert_eq!(cluster.history.learned[2], commands(0..7));
    assert_eq!(chunks_sent(&cluster), [0, 1, 1, 2, 3]);
}

#[test]
fn a_new_leader_with_the_same_snapshot_resumes_its_transfer() {
    let mut cluster = lagging(with_chunk_groups(1), 7);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(.., m)| !matches!(m, Message::Fetch { at: 2, .. }));
    cluster.crash(0, 0);
    cluster.lose_all();
    cluster.elect(1);
    cluster.timer(1, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..7));
    assert_eq!(chunks_sent(&cluster), [0, 1, 2, 3]);
}

#[test]
fn a_newer_snapshot_replaces_one_that_is_being_received() {
    let mut cluster = lagging(with_chunk_groups(1), 7);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(.., m)| !matches!(m, Message::Fetch { at: 2, .. }));
    cluster.submit_all(0, 7..9);
    cluster.deliver_among(&[0, 1]);
    cluster.compact(0);
    cluster.lose_all();
    heartbeat(&mut cluster);
    assert_eq!(cluster.history.learned[2], commands(0..9));
    assert_eq!(chunks_sent(&cluster), [0, 1, 0, 1, 2, 3, 4]);
}

#[test]
fn a_new_leaders_older_snapshot_replaces_a_partial_newer_one() {
    let mut cluster = lagging(with_chunk_groups(1), 5);
    cluster.submit_all(0, 5..9);
    cluster.deliver_among(&[0, 1]);
    cluster.compact(0);
    cluster.lose_all();
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(_, to, m)| to.0 != 1 && !matches!(m, Message::Fetch { at: 2, .. }));
    assert_eq!(cluster.replica(2).durable().partial.as_ref().map(|partial| partial.upto), Some(Slot(9)));
    cluster.crash(0, 0);
    cluster.lose_all();
    cluster.elect(1);
    cluster.timer(1, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..9));
}

#[test]
fn a_replica_keeps_voting_during_a_snapshot_install() {
    let config = Config { resend: true, ..with_chunk_groups(1) };
    let mut cluster = lagging(config, 7);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(.., m)| !matches!(m, Message::Fetch { at: 2, .. }));
    cluster.crash(1, 0);
    cluster.submit_all(0, 7..9);
    cluster.deliver_where(|(.., m)| !matches!(m, Message::Fetch { .. } | Message::Snapshot { .. }));
    assert_eq!(
        cluster.replica(2).durable().end(),
        Slot(9),
        "replica 2 must accept a proposal during the install"
    );
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..7), "the snapshot is installed");
    cluster.timer(0, TimerKind::Resend);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[0], commands(0..9), "the votes of replica 2 count");
    assert_eq!(
        cluster.history.learned[2],
        commands(0..9),
        "entries accepted after the snapshot's end must be kept"
    );
    assert_eq!(cluster.replica(2).durable().log.offset(), 7);
}

#[test]
fn a_local_capture_is_abandoned_for_a_newer_received_snapshot() {
    let mut cluster = lagging(with_chunk_groups(1), 3);
    heartbeat(&mut cluster);
    cluster.submit_all(0, 3..9);
    cluster.deliver_all();
    // Replica 2 captures the first chunk of its own snapshot at slot 9. The leader then takes a newer
    // snapshot at slot 14.
    cluster.timer(2, TimerKind::Capture);
    for n in 9..14 {
        cluster.submit(0, n);
        cluster.deliver_among(&[0, 1]);
        cluster.lose_all();
    }
    cluster.compact(0);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(.., m)| !matches!(m, Message::Fetch { at: 2, .. }));
    (0..3).for_each(|_| cluster.timer(2, TimerKind::Capture));
    let partial =
        cluster.replica(2).durable().partial.as_ref().expect("expected a snapshot transfer in progress");
    assert_eq!((partial.upto, partial.chunks.len()), (Slot(14), 2), "the local capture does not interfere");
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..14));
    cluster.submit(0, 14);
    cluster.deliver_all();
    cluster.compact(2);
    assert_eq!(cluster.replica(2).compacted(), Slot(15));
}

#[test]
fn an_install_is_abandoned_once_its_slots_are_learned_from_the_log() {
    let mut cluster = lagging(with_chunk_groups(1), 7);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(.., m)| !matches!(m, Message::Fetch { at: 3, .. }));
    let rest = cluster.network.clone();
    let entry = |n| quorate_core::paxos::Entry { ballot: ballot(1, 0), value: command(n) };
    let entries: Batch<_> = (0..7).map(entry).collect();
    cluster.deliver((NodeId(1), NodeId(2), Message::Learn { first: Slot(0), entries, chosen: Slot(7) }));
    cluster.network = rest;
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..7));
    assert_eq!(cluster.replica(2).compacted(), Slot(0));
    cluster.submit_all(0, 7..9);
    cluster.deliver_all();
    cluster.compact(2);
    assert_eq!(cluster.replica(2).compacted(), Slot(9), "the leftover chunks do not block a new snapshot");
}

/// Guards against defect P21: an acceptor must not report compacted slots to a lagging candidate as if they were empty.
#[test]
fn a_compacted_acceptor_sends_a_lagging_candidate_a_snapshot_not_a_promise() {
    let mut cluster = lagging(with_commits(), 4);
    cluster.crash(0, 0);
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_where(|(.., m)| matches!(m, Message::Prepare { .. }));
    let promises = cluster.network.iter().filter(|(.., m)| matches!(m, Message::Promise { .. })).count();
    assert_eq!(promises, 0, "compacted slots cannot be reported in a promise");
    cluster.deliver_all();
    assert_eq!(cluster.replica(2).standing(), ReplicaRole::Candidate);
    assert_eq!(cluster.history.learned[2], commands(0..4), "the candidate must catch up by snapshot");
    cluster.elect(2);
    cluster.submit(2, 4);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..5));
}

/// The replica that is installing a snapshot starts an election in the middle of the transfer.
#[test]
fn a_replica_that_campaigns_during_a_snapshot_install_wins_once_it_is_installed() {
    let mut cluster = lagging(with_chunk_groups(1), 7);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(.., m)| !matches!(m, Message::Fetch { at: 2, .. }));
    cluster.crash(0, 0);
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_all();
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..7));
    cluster.elect(2);
    cluster.submit(2, 7);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[1], commands(0..8));
}

#[test]
fn a_snapshot_install_survives_a_crash_between_any_two_writes() {
    for kept in 0..6 {
        let mut cluster = lagging(with_chunk_groups(9), 7);
        cluster.sync_at_once = false;
        cluster.timer(0, TimerKind::Heartbeat);
        cluster.deliver_all();
        assert_eq!(cluster.unsynced(2), 5, "expected four chunks and the snapshot's completion record");
        cluster.crash(2, kept);
        cluster.restart(2);
        // The snapshot survives if all four chunks are on disk, because recovery can write the completion record again.
        let whole = kept >= 4;
        assert_eq!(cluster.history.learned[2].len(), if whole { 7 } else { 0 }, "{kept} writes kept");
        cluster.sync_at_once = true;
        heartbeat(&mut cluster);
        assert_eq!(cluster.history.learned[2], commands(0..7), "{kept} writes kept");
    }
}

/// A snapshot of a few chunks covers a million entries, so the entries are not sent individually.
#[test]
fn a_replica_a_million_entries_behind_catches_up_by_one_snapshot() {
    let entries = commands(0..1_000_000);
    let disk = compacted(&entries, 8);
    let mut cluster = Hosts::on(with_chunk_groups(2), vec![disk.clone(), disk]);
    cluster.elect_among(0, &[0, 1]);
    cluster.lose_all();
    heartbeat(&mut cluster);
    assert_eq!(chunks_sent(&cluster), [0, 1, 2, 3, 4, 5, 6, 7]);
    assert!(cluster.sent.len() < 40, "{} messages in all", cluster.sent.len());
    assert!(cluster.history.learned[2] == entries);
    cluster.submit(0, 1_000_000);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2].last(), Some(&command(1_000_000)));
}

/// Nothing is compacted, so the missing entries come from the log. Each batch is requested once the previous one is on
/// disk. The batches are large, because the invariant check scans the whole log after each.
#[test]
fn a_replica_a_million_entries_behind_catches_up_by_log_in_batches() {
    const CHUNK: usize = 65_536;
    let entries = commands(0..1_000_000);
    let mut disk = Durable::default();
    let first_ballot = ballot(1, 0);
    for (at, run) in entries.chunks(CHUNK).enumerate() {
        let first = Slot((at * CHUNK) as u64);
        disk.apply(&Write::Accept { ballot: first_ballot, first, values: run.to_vec().into() });
    }
    disk.apply(&Write::Chosen(Slot(1_000_000)));
    let config = Config { chunk: CHUNK as u32, peer_window: 8192, ..with_chunk_groups(2) };
    let mut cluster = Hosts::on(config, vec![disk.clone(), disk]);
    cluster.elect_among(0, &[0, 1]);
    cluster.lose_all();
    cluster.timer(0, TimerKind::Heartbeat);
    let mut peak = 0;
    while let Some(envelope) = cluster.network.pop_front() {
        cluster.deliver(envelope);
        peak = peak.max(cluster.network.len());
    }
    assert!(cluster.history.learned[2] == entries);
    assert!(peak < 8, "expected fewer than 8 messages in flight at a time, got {peak}");
    let is_catch_up = |(_, to, message): &&quorate_core_tests::paxos::cluster::Envelope<_>| {
        to.0 == 2 && matches!(message, Message::Learn { entries, .. } if entries.len() <= CHUNK)
    };
    assert_eq!(cluster.sent.iter().filter(is_catch_up).count(), 1_000_000_usize.div_ceil(CHUNK));
}

/// Each newly chosen command makes the lagging replica repeat its catch-up request. The leader must not
/// answer every repetition.
#[test]
fn a_busy_leader_sends_each_chunk_to_a_lagging_replica_once() {
    let mut cluster = lagging(Config { peer_window: 8, ..with_chunk_groups(4) }, 7);
    for n in 7..27 {
        cluster.submit(0, n);
        cluster.deliver_where(|(.., message)| !matches!(message, Message::Snapshot { .. }));
    }
    assert_eq!(chunks_sent(&cluster), [0, 1, 2, 3]);
}
