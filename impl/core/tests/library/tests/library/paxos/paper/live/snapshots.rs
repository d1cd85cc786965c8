//! Tests for sections 5.5 and 7 of *Paxos Made Live*: snapshots, and catch-up by snapshot.

use super::super::runs::{Disk, Envelope, Run, in_every_step};
use crate::paxos::ledger::Ledger;
use crate::paxos::servers::{Chunk, Command, Ledgers, add, small, stamp};
use quorate_core::paxos::server::clients::CommandStatus;
use quorate_core::paxos::server::{Config, Server, ServerChunk};
use quorate_core::paxos::{Message, Slot, TimerKind, Write};
use quorate_machine::{Machine, NodeId, Replicated};

/// A configuration with a snapshot after every 8 slots. The first snapshot has three chunks: one for the
/// client table, and two with four commands each.
fn compacting() -> Config {
    Config { compact_every: 8, ..small() }
}

fn fill(cluster: &mut Ledgers, leader: u16, numbers: std::ops::Range<u64>) {
    for number in numbers {
        cluster.ask(leader, add(0, number, 1));
        cluster.deliver_all();
    }
}

/// A cluster in which server 0 leads, and is about to capture a snapshot of the first 8 slots.
fn capturing() -> Ledgers {
    let mut config = compacting();
    config.log.chosen_every = 1;
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    fill(&mut cluster, 0, 0..9);
    cluster
}

/// A cluster in which server 2 lacks slots that the others have truncated, and has received only the first
/// chunk of their snapshot.
fn installing() -> Ledgers {
    let mut config = compacting();
    config.log.heartbeats = true;
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    cluster.crash(2, 0);
    fill(&mut cluster, 0, 0..9);
    (0..2).for_each(|node| assert_eq!(cluster.capture_all(node), 3));
    cluster.restart(2);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(_, _, message)| !matches!(message, Message::Fetch { .. }));
    cluster.lose_all();
    assert_eq!(
        cluster.disks[2].partial.as_ref().map(|partial| (partial.upto, partial.next())),
        Some((Slot(8), 1))
    );
    cluster
}

fn state_of(disk: &Disk) -> (Slot, Ledger) {
    let snapshot = disk.snapshot.as_ref().expect("expected a complete snapshot");
    let state = snapshot.chunks.iter().filter_map(|part| match part {
        ServerChunk::State(chunk) => Some(chunk.clone()),
        ServerChunk::Sessions(_) | ServerChunk::Hash(_) => None,
    });
    (
        snapshot.upto,
        Ledger::restore(&state.collect::<Vec<_>>()).expect("expected the chunks to be those of a ledger"),
    )
}

/// *Live* §5.5: The log is truncated only below a snapshot that is complete and on disk.
#[test]
fn the_log_is_truncated_only_below_a_complete_snapshot() {
    let watch = |run: &Run| {
        for (node, disk) in run.cluster.disks.iter().enumerate() {
            let (cut, upto) = (disk.log.offset(), disk.snapshot_upto());
            assert!(
                cut <= upto.0,
                "seed {}, server {node}: log truncated at {cut}, past its snapshot at {upto}",
                run.seed
            );
        }
    };
    let cut = std::cell::Cell::new(0);
    let is_cut = |disk: &&Disk| disk.log.offset() > 0;
    in_every_step(watch, |run| cut.set(cut.get() + run.cluster.disks.iter().filter(is_cut).count()));
    assert!(cut.get() > 20, "expected more than 20 truncated logs, got {}", cut.get());
}

/// *Live* §5.5: Snapshot and log agree at every moment: a crash between any two writes leaves a state that
/// can be rebuilt.
#[test]
fn a_crash_between_any_two_writes_of_a_snapshot_loses_nothing() {
    for kept in 0..=4 {
        let mut cluster = capturing();
        cluster.sync_at_once = false;
        cluster.capture_all(0);
        assert_eq!(
            cluster.driver(0).unsynced(),
            4,
            "expected three chunks and the snapshot's completion record"
        );
        cluster.crash(0, kept);
        cluster.sync_at_once = true;
        cluster.restart(0);
        assert_eq!(
            cluster.machine(0).state().entries,
            [1; 9],
            "after a crash that kept {kept} of the writes"
        );
    }
}

/// *Live* §5.5: A snapshot that fails truncates nothing.
#[test]
fn a_failed_snapshot_truncates_nothing() {
    let mut cluster = capturing();
    cluster.timer(0, TimerKind::Capture);
    cluster.timer(0, TimerKind::Capture);
    cluster.crash(0, 0);
    assert_eq!((cluster.disks[0].log.offset(), cluster.disks[0].snapshot.as_ref()), (0, None));
    cluster.restart(0);
    assert_eq!(cluster.machine(0).state().entries, [1; 9]);
    assert_eq!(cluster.capture_all(0), 1, "only the missing chunk is captured again");
    assert_eq!((cluster.disks[0].log.offset(), state_of(&cluster.disks[0]).0), (8, Slot(8)));
}

/// *Live* §5.5: Each replica takes snapshots on its own.
#[test]
fn a_replica_takes_a_snapshot_without_the_others() {
    let mut cluster = capturing();
    let sent = cluster.sent.len();
    cluster.capture_all(1);
    assert_eq!(cluster.sent.len(), sent, "no message is sent");
    let cut: Vec<u64> = cluster.disks.iter().map(|disk| disk.log.offset()).collect();
    assert_eq!(cut, [0, 8, 0]);
    fill(&mut cluster, 0, 9..10);
    assert_eq!(cluster.machine(1).state().entries, [1; 10]);
}

/// *Live* §5.5: The sender of a snapshot may take a newer one, and truncate its log further, during the
/// transfer.
#[test]
fn a_snapshot_transfer_finishes_although_its_sender_takes_a_newer_snapshot() {
    let mut cluster = installing();
    cluster.crash(2, 0);
    fill(&mut cluster, 0, 9..17);
    cluster.capture_all(0);
    assert_eq!(cluster.disks[0].log.offset(), 16, "the sender has truncated its log at a newer snapshot");
    cluster.restart(2);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!((cluster.disks[2].snapshot_upto(), cluster.machine(2).applied()), (Slot(16), Slot(17)));
}

/// *Live* §5.5: If the sender of a snapshot fails, another replica sends the rest.
#[test]
fn another_replica_sends_the_rest_of_a_snapshot() {
    let mut cluster = installing();
    cluster.crash(0, 0);
    cluster.timer(1, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.disks[2].snapshot_upto(), Slot(8));
    let is_later = |(from, to, message): &Envelope| {
        (from.0, to.0) == (1, 2) && matches!(message, Message::Snapshot { at: 1.., .. })
    };
    assert!(cluster.sent.iter().any(is_later), "server 1 must send the remaining chunks");
    let begun = |(node, write): &&(u16, Write<Command, Chunk>)| {
        *node == 2 && matches!(write, Write::Chunk { at: 0, .. })
    };
    assert_eq!(cluster.written.iter().filter(begun).count(), 1, "the first chunk was received only once");
}

/// *Live* §5.5: A snapshot holds all state that responses to clients depend on.
#[test]
fn a_snapshot_holds_the_cached_replies() {
    let mut cluster = installing();
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    let executed: Server<Ledger> = Machine::recover(&cluster.config, NodeId(2), &cluster.disks[2]);
    assert_eq!(executed.applied(), Slot(8), "the state comes from the snapshot alone");
    let known = executed.clients().known(&stamp(0, 7, 7));
    assert_eq!(known, CommandStatus::Executed(&7), "the snapshot has the answer to its last command");
}

/// *Live* §7: A large file is written in small pieces, so that it does not delay the writes of the log.
#[test]
fn snapshot_chunks_and_votes_are_interleaved_on_disk() {
    let mut cluster = capturing();
    let before = cluster.written.len();
    for number in 9..12 {
        cluster.timer(0, TimerKind::Capture);
        fill(&mut cluster, 0, number..number + 1);
    }
    let kinds: Vec<&str> = cluster.written[before..]
        .iter()
        .filter(|(node, _)| *node == 0)
        .filter_map(|(_, write)| match write {
            Write::Chunk { .. } => Some("chunk"),
            Write::Accept { .. } => Some("vote"),
            Write::Snapshot { .. } => Some("complete"),
            _ => None,
        })
        .collect();
    assert_eq!(kinds, ["chunk", "vote", "chunk", "vote", "chunk", "complete", "vote"]);
}
