//! Tests that a server's snapshots hold the right state, block no commands, and resume after an interruption.

use crate::paxos::servers::{Chunk, Command, Ledgers, add, done, small};
use quorate_core::paxos::server::clients::Refusal;
use quorate_core::paxos::server::{Config, Notice, Request, Response, ServerChunk};
use quorate_core::paxos::{self, Message, Slot, TimerKind, Write};
use quorate_machine::NodeId;

/// Like [`small`], but with a snapshot after every 8 slots.
fn compacting() -> Config {
    Config { compact_every: 8, ..small() }
}

/// Executes one command of client 0 for each of these sequence numbers. Each command adds 1 to the ledger.
fn fill(cluster: &mut Ledgers, leader: u16, sequences: std::ops::Range<u64>) {
    for sequence in sequences {
        cluster.ask(leader, add(0, sequence, 1));
        cluster.deliver_all();
    }
}

fn chunks_written(cluster: &Ledgers, node: u16) -> Vec<(u64, u32)> {
    let chunk = |(on, write): &(u16, Write<Command, Chunk>)| match write {
        Write::Chunk { upto, at, .. } if *on == node => Some((upto.0, *at)),
        _ => None,
    };
    cluster.written.iter().filter_map(chunk).collect()
}

/// *Live* §5.5: A snapshot records its position in the log, and is the state at exactly that position.
///
/// *Live* §5.5: The log keeps growing while a snapshot is taken.
#[test]
fn a_snapshot_is_captured_chunk_by_chunk_while_commands_continue() {
    let mut cluster = Ledgers::new(compacting());
    cluster.elect(0);
    fill(&mut cluster, 0, 0..8);
    assert_eq!(
        cluster.machine(0).capturing(),
        Some((Slot(8), 0, 3)),
        "expected three chunks: the client table, and two of four commands each"
    );
    assert!(cluster.notices.contains(&(0, Notice::Capturing(Slot(8)))));
    assert_eq!(chunks_written(&cluster, 0), [], "starting a snapshot must write no chunk");
    for at in 0..3 {
        let before = cluster.machine(0).applied();
        assert_eq!(
            cluster.answer(0, add(0, 8 + at, 1)),
            done(8 + at),
            "a command must be executed between two chunks"
        );
        cluster.timer(0, TimerKind::Capture);
        assert_eq!(chunks_written(&cluster, 0).len() as u64, at + 1, "each timer expiry writes one chunk");
        assert_eq!(cluster.machine(0).applied(), before.after(1));
    }
    assert_eq!(cluster.machine(0).capturing(), None);
    let snapshot = cluster.disks[0].snapshot.as_ref().expect("expected a complete snapshot");
    assert_eq!(snapshot.upto, Slot(8));
    let state: Vec<u8> = snapshot
        .chunks
        .iter()
        .flat_map(|part| match part {
            ServerChunk::State(chunk) => chunk.clone(),
            ServerChunk::Sessions(_) | ServerChunk::Hash(_) => Vec::new(),
        })
        .collect();
    assert_eq!(state, [1; 8], "PX-S15: the snapshot must hold exactly 8 slots, despite later commands");
    assert_eq!(cluster.disks[0].log.offset(), 8, "the log is truncated below the snapshot");
}

#[test]
fn a_snapshot_ends_at_its_exact_slot_even_in_the_middle_of_a_batch() {
    let mut config = compacting();
    (config.log.queue, config.log.batch) = (8, 8);
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    fill(&mut cluster, 0, 0..5);
    // The first command is proposed alone. The other three are batched, and the batch spans the snapshot
    // boundary at slot 8.
    for sequence in 5..9 {
        cluster.ask(0, add(0, sequence, 1));
    }
    cluster.deliver_all();
    assert_eq!((cluster.machine(0).applied(), cluster.machine(0).state().sum()), (Slot(9), 9));
    assert_eq!(
        cluster.machine(0).capturing(),
        Some((Slot(8), 0, 3)),
        "the snapshot must end at slot 8, in the middle of the batch"
    );
    cluster.capture_all(0);
    let snapshot = cluster.disks[0].snapshot.as_ref().expect("expected a complete snapshot");
    assert_eq!(snapshot.upto, Slot(8));
}

#[test]
fn a_restart_recovers_from_the_snapshot_and_the_later_log() {
    let mut config = compacting();
    config.log.chosen_every = 1;
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    fill(&mut cluster, 0, 0..11);
    (0..3).for_each(|node| assert_eq!(cluster.capture_all(node), 3));
    (0..3).for_each(|node| cluster.crash(node, 0));
    (0..3).for_each(|node| cluster.restart(node));
    for node in 0..3 {
        assert_eq!((cluster.machine(node).applied(), cluster.machine(node).state().sum()), (Slot(11), 11));
        assert_eq!(
            cluster.answer(node, add(0, 10, 1)),
            done(10),
            "the retry must be answered from the restored client table"
        );
        assert_eq!(cluster.answer(node, add(0, 9, 1)), Response::Refused(Refusal::Stale));
    }
}

#[test]
fn a_snapshot_capture_resumes_after_a_crash() {
    let mut cluster = Ledgers::new(compacting());
    cluster.elect(0);
    fill(&mut cluster, 0, 0..8);
    cluster.timer(0, TimerKind::Capture);
    cluster.timer(0, TimerKind::Capture);
    cluster.crash(0, 0);
    cluster.restart(0);
    assert_eq!(cluster.machine(0).capturing(), None, "server 0 has not yet relearned the chosen slots");
    cluster.elect(1);
    fill(&mut cluster, 1, 8..9);
    assert_eq!(cluster.machine(0).capturing(), Some((Slot(8), 2, 3)), "two chunks are on the disk");
    assert_eq!(cluster.capture_all(0), 1);
    assert_eq!(chunks_written(&cluster, 0), [(8, 0), (8, 1), (8, 2)]);
    cluster.capture_all(1);
    assert_eq!(cluster.disks[0].snapshot, cluster.disks[1].snapshot);
}

#[test]
fn a_crash_before_the_last_write_of_a_snapshot_leaves_the_older_state() {
    let mut config = compacting();
    config.log.chosen_every = 1;
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    fill(&mut cluster, 0, 0..9);
    cluster.sync_at_once = false;
    assert_eq!(cluster.capture_all(0), 3);
    let unsynced = cluster.driver(0).unsynced();
    cluster.crash(0, unsynced - 1);
    assert_eq!((cluster.disks[0].snapshot.is_some(), cluster.disks[0].log.offset()), (false, 0));
    cluster.sync_at_once = true;
    cluster.restart(0);
    assert_eq!(cluster.machine(0).state().sum(), 9);
    cluster.capture_all(0);
    assert_eq!(cluster.disks[0].snapshot.as_ref().map(|snapshot| snapshot.upto), Some(Slot(8)));
}

/// A cluster in which server 2 has been down for so long that the others have truncated the slots that it lacks.
fn with_an_absent_server() -> Ledgers {
    let mut cluster = Ledgers::new(compacting());
    cluster.elect(0);
    cluster.crash(2, 0);
    fill(&mut cluster, 0, 0..17);
    for node in 0..2 {
        cluster.capture_all(node);
    }
    fill(&mut cluster, 0, 17..18);
    assert!(cluster.disks[0].log.offset() > 0);
    cluster
}

/// *Live* §5.5: A replica that lacks truncated slots gets a snapshot from another, and the rest of the log.
#[test]
fn a_lagging_server_installs_a_snapshot_and_answers_retries_from_its_client_table() {
    let mut cluster = with_an_absent_server();
    cluster.restart(2);
    fill(&mut cluster, 0, 18..19);
    let installed = |upto| Notice::Log(paxos::Notice::Installed { upto: Slot(upto) });
    assert!(cluster.notices.iter().any(|notice| *notice == (2, installed(8))), "{:?}", cluster.notices);
    assert_eq!((cluster.machine(2).applied(), cluster.machine(2).state().sum()), (Slot(19), 19));
    assert_eq!(cluster.answer(2, add(0, 18, 1)), done(18), "PX-R8: a server that caught up answers a retry");
    cluster.crash(0, 0);
    cluster.timer(1, TimerKind::Election);
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_all();
    cluster.elect(2);
    assert_eq!(cluster.answer(2, add(0, 18, 1)), done(18));
    assert_eq!(cluster.answer(2, add(0, 19, 1)), done(19));
}

#[test]
fn a_snapshot_install_resumes_after_a_crash() {
    let mut cluster = with_an_absent_server();
    cluster.restart(2);
    cluster.ask(0, add(0, 18, 1));
    let is_late = |m: &Message<Command, Chunk>| matches!(m, Message::Snapshot { at, .. } if *at > 0);
    cluster.deliver_where(|(_, to, m)| !(to.0 == 2 && is_late(m)));
    assert_eq!(chunks_written(&cluster, 2), [(8, 0)]);
    cluster.crash(2, 0);
    cluster.lose_all();
    cluster.restart(2);
    assert_eq!(cluster.machine(2).applied(), Slot(0));
    fill(&mut cluster, 0, 19..20);
    assert_eq!(chunks_written(&cluster, 2), [(8, 0), (8, 1), (8, 2)], "no chunk is written twice");
    assert_eq!(cluster.machine(2).state().sum(), 20);
}

/// The snapshot is started under one leader, and the leader changes after each chunk is written.
#[test]
fn a_snapshot_capture_continues_across_leader_changes() {
    let mut cluster = Ledgers::new(compacting());
    cluster.elect(0);
    fill(&mut cluster, 0, 0..8);
    for (at, leader) in [1, 2, 0].into_iter().enumerate() {
        (0..3).for_each(|node| cluster.timer(node, TimerKind::Capture));
        cluster.elect(leader);
        let number = 8 + at as u64;
        assert_eq!(cluster.answer(leader, add(0, number, 1)), done(number), "under server {leader}");
    }
    for node in 0..3 {
        assert_eq!(chunks_written(&cluster, node), [(8, 0), (8, 1), (8, 2)], "server {node}");
        assert_eq!(cluster.disks[usize::from(node)].snapshot_upto(), Slot(8));
        assert_eq!(cluster.machine(node).state().sum(), 11);
    }
}

/// The leader that sends a snapshot is replaced after the first chunk. A later leader sends the rest, and clients
/// get responses meanwhile.
#[test]
fn a_snapshot_install_continues_under_another_leader() {
    let mut cluster = with_an_absent_server();
    cluster.restart(2);
    cluster.ask(0, add(0, 18, 1));
    let is_late = |m: &Message<Command, Chunk>| matches!(m, Message::Snapshot { at, .. } if *at > 0);
    cluster.deliver_where(|(_, to, m)| !(to.0 == 2 && is_late(m)));
    cluster.lose_all();
    assert_eq!(chunks_written(&cluster, 2), [(8, 0)]);
    let leaders = [1, 0];
    for (leader, number) in leaders.into_iter().zip(19..) {
        cluster.elect_among(leader, &[0, 1]);
        let asked = cluster.ask(leader, add(0, number, 1));
        // Only the first chunk of the snapshot arrives before the leader changes again.
        cluster.deliver_where(|(from, to, m)| (to.0 != 2 || from.0 == leader) && !is_late(m));
        assert_eq!(cluster.reply(asked), Some(&done(number)), "under server {leader}");
        cluster.deliver_where(|(_, to, m)| to.0 == 2 && is_late(m) && leader == 0);
        cluster.lose_all();
    }
    fill(&mut cluster, 0, 21..23);
    assert_eq!(chunks_written(&cluster, 2), [(8, 0), (8, 1), (8, 2)], "no chunk is written twice");
    assert_eq!(cluster.machine(2).state().sum(), 23);
}

/// A peer sends messages that decode, but have invalid chunks, slots and votes. Clients keep getting
/// responses, and the fake chunks do not keep a server from installing the real snapshot.
#[test]
fn invalid_messages_block_neither_clients_nor_snapshot_transfer() {
    let mut cluster = with_an_absent_server();
    cluster.restart(2);
    let piece = |upto, at, of, chunk| Message::Snapshot { upto: Slot(upto), at, of, chunk };
    let sessions = || ServerChunk::Sessions(vec![].into());
    let invalid_messages = || {
        [
            piece(1 << 40, 0, u32::MAX, ServerChunk::State(vec![9; 100])),
            piece(8, 2, 3, sessions()),
            piece(8, 0, 0, sessions()),
            piece(u64::MAX, 0, 1, sessions()),
            Message::Fetch { from: Slot(0), upto: Slot(8), at: u32::MAX },
            Message::Fetch { from: Slot(0), upto: Slot(u64::MAX), at: 0 },
            Message::CatchUp { from: Slot(u64::MAX) },
            Message::Accepted { ballot: of_server_0(), upto: Slot(1 << 50) },
            Message::Alive { ballot: of_server_0(), round: u64::MAX },
        ]
    };
    for number in 18..24 {
        for to in [0, 2] {
            for message in invalid_messages() {
                cluster.deliver((NodeId(1), NodeId(to), message));
            }
        }
        assert_eq!(cluster.answer(0, add(0, number, 1)), done(number));
        let read = cluster.answer(0, Request::Read { query: () });
        assert!(matches!(read, Response::Answer { answer, .. } if answer == number + 1), "{read:?}");
    }
    assert_eq!(cluster.machine(2).state().sum(), 24, "server 2 has the real snapshot and the later commands");
}

/// The ballot of the first leader, server 0.
fn of_server_0() -> paxos::Ballot {
    paxos::Ballot { round: 1, node: NodeId(0), incarnation: 1 }
}

#[test]
fn a_server_with_an_unreadable_snapshot_neither_serves_nor_leads() {
    let mut cluster = with_an_absent_server();
    cluster.restart(2);
    let piece = |at, chunk| Message::Snapshot { upto: Slot(8), at, of: 2, chunk };
    cluster.deliver((NodeId(1), NodeId(2), piece(0, ServerChunk::State(vec![255]))));
    cluster.deliver((NodeId(1), NodeId(2), piece(1, ServerChunk::State(vec![1]))));
    assert!(cluster.machine(2).is_blind());
    assert!(cluster.notices.contains(&(2, Notice::Unreadable(Slot(8)))));
    cluster.lose_all();
    assert_eq!(cluster.answer(2, add(0, 0, 1)), Response::NotLeader { leader: None });
    assert_eq!(cluster.answer(2, Request::Read { query: () }), Response::NotLeader { leader: None });
    cluster.timer(2, TimerKind::Election);
    assert!(cluster.network.is_empty(), "a server without a readable state does not campaign");
    assert!(cluster.driver(2).armed().contains(&TimerKind::Election), "{:?}", cluster.driver(2).armed());
    cluster.crash(2, 0);
    cluster.restart(2);
    assert!(cluster.machine(2).is_blind(), "the snapshot is still unreadable after a restart");
    assert_eq!(cluster.answer(0, add(0, 18, 1)), done(18), "the other servers keep serving");
    // Server 2 has the whole log, so it qualifies as a successor. But its snapshot is unreadable, so it must
    // not take over.
    cluster.ask(0, Request::Transfer { to: NodeId(2) });
    cluster.deliver_all();
    assert_ne!(cluster.machine(2).replica().leader(), Some(NodeId(2)));
}

#[test]
fn an_observer_executes_commands_and_is_never_asked_to_vote() {
    let mut config = compacting();
    config.log.observers = 1;
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    fill(&mut cluster, 0, 0..5);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.machine(3).state().sum(), 5);
    assert_eq!(cluster.answer(3, add(0, 4, 1)), done(4), "the observer has the client table");
    assert!(!cluster.sent.iter().any(|(from, _, m)| from.0 == 3 && matches!(m, Message::Accepted { .. })));
}

/// A server that cannot read its snapshot still has its log and votes, so it can form a quorum with one other server.
#[test]
fn a_server_with_an_unreadable_snapshot_still_votes_in_elections() {
    let mut cluster = with_an_absent_server();
    cluster.restart(2);
    let piece = |at, chunk| Message::Snapshot { upto: Slot(8), at, of: 2, chunk };
    cluster.deliver((NodeId(1), NodeId(2), piece(0, ServerChunk::State(vec![255]))));
    cluster.deliver((NodeId(1), NodeId(2), piece(1, ServerChunk::State(vec![1]))));
    assert!(cluster.machine(2).is_blind());
    cluster.lose_all();
    cluster.config.log.pre_vote = true;
    (0..3).for_each(|server| cluster.crash(server, 0));
    (1..3).for_each(|server| cluster.restart(server));
    cluster.timer(2, TimerKind::Election);
    cluster.timer(1, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.machine(1).replica().leader(), Some(NodeId(1)));
}
