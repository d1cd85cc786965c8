//! Tests for section 4 of *Paxos Made Moderately Complex*: state reduction, garbage collection, disks,
//! collocation, and read-only commands.

use super::super::runs::{Run, in_every_step};
use crate::paxos::servers::{Ledgers, add, done, small};
use quorate_core::batch::Batch;
use quorate_core::paxos::server::{Config, Request, Response};
use quorate_core::paxos::{Message, Slot, TimerKind};
use quorate_core_tests::paxos::cluster::{Cluster, ballot, bare, command, entry};
use quorate_machine::NodeId;

/// Makes replica 2 accept `value` at the ballot with this round and owner.
fn vote(cluster: &mut Cluster, round: u64, node: u16, value: u32) {
    let values = Batch::one(command(value));
    let ballot = ballot(round, node);
    let accept = Message::Accept { ballot, floor: Slot(0), first: Slot(0), values, chosen: Slot(0) };
    cluster.deliver((NodeId(node), NodeId(2), accept));
    cluster.lose_all();
}

/// Sends replica 2 a `Prepare` for all slots, from replica 1 with this round, and returns the reply.
fn report(cluster: &mut Cluster, round: u64) -> Option<Message<u32>> {
    let request = Message::Prepare { ballot: ballot(round, 1), from: Slot(0) };
    cluster.deliver((NodeId(1), NodeId(2), request));
    cluster.network.pop_front().map(|(.., message)| message)
}

/// *Moderately Complex* §4.1: An acceptor keeps, and reports, one accepted proposal for each slot: the
/// newest.
#[test]
fn an_acceptor_keeps_one_vote_for_each_slot() {
    let mut cluster = Cluster::new(bare());
    for round in 1..20 {
        vote(&mut cluster, round, 0, round as u32);
    }
    assert_eq!(cluster.disks[2].log.iter_from(0).count(), 1);
    let accepted = vec![Some(entry(ballot(19, 0), command(19)))];
    let promise =
        Message::Promise { ballot: ballot(20, 1), chosen: Slot(0), first: Slot(0), accepted, more: false };
    assert_eq!(report(&mut cluster, 20), Some(promise));
}

/// *Moderately Complex* §4.1: A scout asks only for slots that its replica does not know to be decided.
#[test]
fn a_scout_asks_for_undecided_slots_only() {
    let mut cluster = Cluster::new(quorate_core_tests::paxos::cluster::with_commits());
    cluster.elect(0);
    cluster.submit_all(0, 0..6);
    cluster.deliver_all();
    cluster.elect(1);
    let asked = cluster.sent.iter().filter_map(|(from, _, message)| match message {
        Message::Prepare { from: first, .. } if from.0 == 1 => Some(*first),
        _ => None,
    });
    assert_eq!(asked.collect::<Vec<_>>(), [Slot(6); 2]);
    let reported = cluster.sent.iter().filter_map(|(_, to, message)| match message {
        Message::Promise { accepted, .. } if to.0 == 1 => Some(accepted.len()),
        _ => None,
    });
    assert_eq!(reported.sum::<usize>(), 0);
}

/// *Moderately Complex* §4.2: A process garbage-collects only slots that it has performed and can restore
/// from its disk.
#[test]
fn only_executed_slots_in_a_durable_snapshot_are_garbage_collected() {
    let watch = |run: &Run| {
        for node in (0..3).filter(|node| run.cluster.is_up(*node)) {
            let (disk, server) = (&run.cluster.disks[usize::from(node)], run.cluster.machine(node));
            let (collected, kept) = (disk.log.offset(), disk.snapshot_upto());
            let performed = server.applied();
            assert!(
                collected <= kept.0,
                "seed {}: server {node} collected up to {collected}, past its snapshot at {kept}",
                run.seed
            );
            assert!(
                kept <= performed,
                "seed {}: server {node} has a snapshot at {kept}, past its applied index {performed}",
                run.seed
            );
        }
    };
    in_every_step(watch, |_| {});
}

/// *Moderately Complex* §4.2: An acceptor does not report garbage-collected slots as empty.
#[test]
fn a_garbage_collected_slot_is_not_reported_as_empty() {
    let mut cluster = Ledgers::new(Config { compact_every: 8, ..small() });
    cluster.elect(0);
    cluster.crash(2, 0);
    (0..8).for_each(|number| assert_eq!(cluster.answer(0, add(0, number, 1)), done(number)));
    cluster.capture_all(1);
    assert_eq!(cluster.disks[1].log.offset(), 8);
    cluster.crash(0, 0);
    cluster.restart(2);
    cluster.timer(2, TimerKind::Election);
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_where(|(_, to, _)| to.0 == 1);
    let answers: Vec<_> = cluster.network.iter().filter(|(from, ..)| from.0 == 1).collect();
    assert!(
        !answers.is_empty() && answers.iter().all(|(.., m)| matches!(m, Message::Snapshot { .. })),
        "{answers:?}"
    );
    cluster.deliver_all();
    cluster.elect(2);
    assert_eq!(cluster.answer(2, add(0, 8, 1)), done(8), "the first eight commands were kept");
}

/// *Moderately Complex* §4.4: The vote of a leader's colocated acceptor counts, and needs no network message.
#[test]
fn a_leaders_own_vote_counts_without_a_network_message() {
    let mut cluster = Cluster::new(bare());
    cluster.elect_among(0, &[0, 1]);
    cluster.lose_all();
    cluster.submit(0, 1);
    cluster.deliver_among(&[0, 1]);
    assert_eq!(
        cluster.replica(0).chosen(),
        Slot(1),
        "the leader's own vote and one other must choose the slot"
    );
    assert!(cluster.sent.iter().all(|(from, to, _)| from != to));
}

/// *Moderately Complex* §4.4: A replica redirects clients to the active leader, instead of sending proposals
/// to all leaders.
#[test]
fn a_replica_redirects_clients_to_the_active_leader() {
    let mut cluster = Ledgers::new(small());
    for leader in [1, 0] {
        cluster.elect(leader);
        let hint = Response::NotLeader { leader: Some(NodeId(leader)) };
        assert_eq!(cluster.answer(2, add(0, 0, 5)), hint);
    }
}

/// *Moderately Complex* §4.5: A read-only command takes no slot, and is performed after the leader has heard
/// from a majority.
#[test]
fn a_read_uses_no_slot_and_is_confirmed_by_a_majority() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    cluster.answer(0, add(0, 0, 5));
    let read = cluster.ask(0, Request::Read { query: () });
    assert_eq!(cluster.reply(read), None);
    cluster.deliver_all();
    assert_eq!(cluster.reply(read), Some(&Response::Answer { answer: 5, index: Slot(1) }));
    assert_eq!(cluster.machine(0).replica().proposed(), Some((Slot(0), Slot(1))));
}
