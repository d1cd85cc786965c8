//! Snapshot transfers during which the sender takes newer snapshots.

use quorate_core::paxos::{Config, Message, ReplicaRole, Slot, TimerKind};
use quorate_core_tests::paxos::cluster::{commands, with_commits};
use quorate_core_tests::paxos::host::Hosts;
use std::cell::Cell;

/// A configuration that sends one snapshot chunk per request, and keeps up to `pin_bytes` of log for a
/// snapshot's receiver.
fn pinning(pin_bytes: u32) -> Config {
    Config { chunks: 1, heartbeats: true, pin_bytes, ..with_commits() }
}

/// A cluster in which replica 2 has missed seven commands. The others have compacted them into a snapshot of
/// four chunks.
fn lagging(config: Config) -> Hosts {
    let mut cluster = Hosts::of(config);
    cluster.elect_among(0, &[0, 1]);
    cluster.submit_all(0, 0..7);
    cluster.deliver_among(&[0, 1]);
    cluster.lose_all();
    (0..2).for_each(|node| cluster.compact(node));
    cluster
}

/// Advances replica 2's catch-up by one request and its reply. Then the leader gets `command` chosen, and
/// takes a newer snapshot.
fn overtaken(cluster: &mut Hosts, command: u32) {
    let asked = Cell::new(false);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(from, to, message)| match message {
        Message::CatchUp { .. } | Message::Fetch { .. } => from.0 == 2 && !asked.replace(true),
        _ => from.0 == 0 && to.0 == 2,
    });
    cluster.lose_all();
    cluster.submit(0, command);
    cluster.deliver_among(&[0, 1]);
    cluster.lose_all();
    cluster.compact(0);
}

fn first_chunks(cluster: &Hosts) -> usize {
    cluster.sent.iter().filter(|(.., message)| matches!(message, Message::Snapshot { at: 0, .. })).count()
}

#[test]
fn snapshot_transfer_finishes_despite_newer_snapshots() {
    let mut cluster = lagging(pinning(1 << 20));
    (7..20).for_each(|command| overtaken(&mut cluster, command));
    assert_eq!(first_chunks(&cluster), 1, "the transfer starts only once");
    assert!(cluster.history.learned[2].len() >= 7, "{:?}", cluster.history.learned[2]);
    assert!(cluster.history.restarted_transfers.is_empty());
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..20), "the log above the snapshot was kept");
}

#[test]
fn a_pinned_snapshot_is_released_once_its_receiver_has_caught_up() {
    let mut cluster = lagging(pinning(1 << 20));
    (7..20).for_each(|command| overtaken(&mut cluster, command));
    assert!(cluster.replica(0).durable().log.offset() < 20, "the log is kept for replica 2");
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    cluster.submit(0, 20);
    cluster.deliver_all();
    cluster.compact(0);
    assert_eq!(cluster.replica(0).durable().log.offset(), 21);
}

#[test]
fn a_snapshot_transfer_restarts_if_the_log_kept_for_it_exceeds_the_limit() {
    let slots = 2;
    let mut cluster = lagging(pinning(slots * (Config::SLOT as u32 + 4)));
    overtaken(&mut cluster, 7);
    overtaken(&mut cluster, 8);
    assert_eq!((first_chunks(&cluster), cluster.replica(0).durable().log.offset()), (1, 7));
    overtaken(&mut cluster, 9);
    assert_eq!(cluster.replica(0).durable().log.offset(), 10, "three slots exceed `pin_bytes`");
    overtaken(&mut cluster, 10);
    assert_eq!(first_chunks(&cluster), 2);
    assert_eq!(cluster.history.restarted_transfers, [(2, Slot(10))]);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..11));
}

#[test]
fn without_pins_each_newer_snapshot_restarts_the_transfer() {
    let mut cluster = lagging(pinning(0));
    (7..20).for_each(|command| overtaken(&mut cluster, command));
    assert!(cluster.history.learned[2].is_empty() && first_chunks(&cluster) > 10);
}

#[test]
fn snapshot_transfer_survives_the_receivers_election() {
    let mut cluster = lagging(pinning(1 << 20));
    (7..9).for_each(|command| overtaken(&mut cluster, command));
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_all();
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.replica(2).standing(), ReplicaRole::Leader);
    assert_eq!(first_chunks(&cluster), 3, "both peers must send the first chunk again");
    assert!(cluster.history.restarted_transfers.is_empty(), "the transfer does not restart");
    assert_eq!(cluster.history.learned[2], commands(0..9));
}

#[test]
fn a_sender_restart_drops_the_pin_and_restarts_the_transfer() {
    let mut cluster = lagging(pinning(1 << 20));
    (7..9).for_each(|command| overtaken(&mut cluster, command));
    cluster.crash(0, 0);
    cluster.restart(0);
    cluster.elect_among(0, &[0, 1]);
    cluster.lose_all();
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.history.restarted_transfers, [(2, Slot(9))]);
    assert_eq!(cluster.history.learned[2], commands(0..9));
}
