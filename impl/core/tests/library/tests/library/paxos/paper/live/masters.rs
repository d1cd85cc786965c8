//! Tests for sections 3 to 5.3 and 7 of *Paxos Made Live*: choosing values, masters (leaders), and epochs
//! (leader terms).

use super::super::runs::Envelope;
use crate::paxos::servers::{Command, Ledgers, add, done, small, stamp};
use quorate_core::paxos::server::{Config, Request, Response};
use quorate_core::paxos::{self, Message, ReplicaRole, Slot, TimerKind, Value, Write};
use quorate_machine::NodeId;

fn not_leader(leader: u16) -> crate::paxos::servers::Answer {
    Response::NotLeader { leader: Some(NodeId(leader)) }
}

fn read() -> crate::paxos::servers::LedgerRequest {
    Request::Read { query: () }
}

fn is_accept((.., message): &Envelope) -> bool {
    matches!(message, Message::Accept { .. })
}

/// *Live* §3: A submitted value reaches the state machine of every replica, and its client receives the
/// result.
#[test]
fn a_submitted_value_reaches_every_state_machine_and_is_answered() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let asked = cluster.ask(0, add(0, 0, 5));
    assert_eq!(cluster.reply(asked), None, "no reply is due while only the leader has the command");
    cluster.deliver_all();
    assert_eq!(cluster.reply(asked), Some(&done(0)));
    for node in cluster.nodes() {
        assert_eq!(cluster.machine(node).state().entries, [5], "server {node}");
    }
}

/// *Live* §4.1: A replica sends a promise or an acknowledgement only after the corresponding write is on
/// disk.
#[test]
fn nothing_is_promised_or_acknowledged_before_it_is_on_disk() {
    let mut cluster = Ledgers::new(small());
    cluster.sync_at_once = false;
    let everything = |cluster: &mut Ledgers| {
        cluster.deliver_all();
        cluster.sent.len()
    };
    cluster.timer(0, TimerKind::Election);
    assert_eq!(everything(&mut cluster), 0, "the candidate's own promise must be on disk first");
    let writes = cluster.unsynced(0);
    cluster.sync(0, writes);
    assert_eq!(everything(&mut cluster), 2, "expected two prepares, and no promise before a sync");
    assert_eq!(cluster.disks[0].promised, cluster.machine(0).replica().promised());
    cluster.sync(1, 1);
    assert!(matches!(cluster.sent[2], (NodeId(1), NodeId(0), Message::Promise { .. })));
    cluster.deliver_all();
    let asked = cluster.ask(0, add(0, 0, 5));
    assert_eq!(
        everything(&mut cluster),
        5,
        "expected two more messages, both proposals, and no vote before a sync"
    );
    cluster.sync(0, 1);
    cluster.sync(1, 1);
    assert!(matches!(cluster.sent[5], (NodeId(1), NodeId(0), Message::Accepted { .. })));
    cluster.deliver_all();
    assert_eq!(cluster.reply(asked), Some(&done(0)));
}

/// *Live* §4.1: A coordinator that was replaced without noticing cannot have a value chosen, and steps down
/// when it is rejected.
#[test]
fn a_replaced_coordinator_chooses_nothing_and_steps_down() {
    let mut config = small();
    config.log.rejects = true;
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    cluster.elect_among(1, &[1, 2]);
    let old = cluster.ask(0, add(0, 0, 5));
    cluster.deliver_all();
    assert_eq!(cluster.reply(old), Some(&not_leader(1)));
    assert_eq!(cluster.machine(0).replica().standing(), ReplicaRole::Follower);
    assert_eq!(cluster.answer(1, add(1, 0, 7)), done(0), "the old coordinator's value was not executed");
}

/// *Live* §4.1: A new coordinator proposes again every value that may have been chosen under the old one.
#[test]
fn a_new_coordinator_keeps_the_values_that_the_old_one_acknowledged() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let asked = cluster.ask(0, add(0, 0, 5));
    cluster.deliver_where(|(from, to, _)| from.0 + to.0 == 1);
    cluster.crash(0, 0);
    cluster.lose_all();
    assert_eq!(cluster.reply(asked), Some(&done(0)), "servers 0 and 1 are a majority");
    cluster.elect_among(2, &[1, 2]);
    assert_eq!(cluster.answer(2, add(1, 0, 7)), done(5));
}

/// *Live* §4.2: Any replica may become the coordinator at any time.
#[test]
fn any_replica_may_become_the_master() {
    let mut cluster = Ledgers::new(small());
    for (number, node) in (0..).zip([2, 0, 1, 0]) {
        cluster.elect(node);
        assert_eq!(cluster.answer(node, add(0, number, 1)), done(number), "server {node}");
    }
}

/// *Live* §4.2: A value costs each replica one write, and all of them write at the same time.
#[test]
fn a_value_costs_each_replica_one_write_and_replicas_write_in_parallel() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    cluster.sync_at_once = false;
    let before = cluster.written.len();
    cluster.ask(0, add(0, 0, 5));
    cluster.deliver_all();
    assert_eq!(cluster.written.len(), before, "no disk has completed the write");
    for node in 0..3 {
        assert_eq!(cluster.driver(node).unsynced(), 1, "server {node} writes without waiting for the others");
        cluster.sync(node, 1);
    }
    cluster.deliver_all();
    assert_eq!(cluster.machine(0).applied(), Slot(1));
    let written = &cluster.written[before..];
    assert!(written.iter().all(|(_, write)| matches!(write, Write::Accept { .. })), "{written:?}");
    assert_eq!(written.len() + (0..3).map(|node| cluster.driver(node).unsynced()).sum::<usize>(), 3);
}

/// *Live* §4.2: Values that several clients submit at the same time are batched.
#[test]
fn values_of_several_clients_are_batched() {
    let mut config = small();
    (config.log.batch, config.log.queue) = (4, 4);
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    let first = cluster.ask(0, add(0, 0, 1));
    let others = [add(1, 0, 2), Request::Open].map(|request| cluster.ask(0, request));
    cluster.deliver_all();
    assert!([first, others[0], others[1]].iter().all(|id| cluster.reply(*id).is_some()));
    let sizes: Vec<usize> = cluster
        .sent
        .iter()
        .filter_map(|(_, to, message)| match message {
            Message::Accept { values, .. } if to.0 == 1 => Some(values.len()),
            _ => None,
        })
        .collect();
    assert_eq!(sizes, [1, 2]);
}

/// *Live* §4.2: A replica that missed values gets them from the log of another.
#[test]
fn a_lagging_replica_catches_up_by_log() {
    let mut cluster =
        Ledgers::new(Config { log: paxos::Config { heartbeats: true, ..small().log }, ..small() });
    cluster.elect(0);
    cluster.crash(2, 0);
    (0..9).for_each(|number| assert_eq!(cluster.answer(0, add(0, number, 1)), done(number)));
    cluster.restart(2);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.machine(2).state().entries, [1; 9]);
    assert!(!cluster.sent.iter().any(|(.., message)| matches!(message, Message::Snapshot { .. })));
}

/// *Live* §5.2: A replica that wrongly believes that it is the master returns no stale read.
#[test]
fn a_master_that_was_replaced_answers_no_read() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    cluster.elect_among(1, &[1, 2]);
    let written = cluster.ask(1, add(0, 0, 5));
    cluster.deliver_among(&[1, 2]);
    cluster.lose_all();
    assert_eq!(cluster.reply(written), Some(&done(0)));
    assert_eq!(
        cluster.machine(0).replica().standing(),
        ReplicaRole::Leader,
        "server 0 does not know that it was replaced"
    );
    let stale = cluster.ask(0, read());
    assert_eq!(cluster.reply(stale), None, "server 0 must not answer from its own state");
    cluster.deliver_all();
    assert_eq!(
        cluster.reply(stale),
        None,
        "the read must not be confirmed by servers that promised a higher ballot"
    );
    assert_eq!(cluster.answer(1, read()), Response::Answer { answer: 5, index: Slot(1) });
}

/// *Live* §5.2: A read needs no slot in the log.
#[test]
fn a_read_at_the_master_writes_nothing() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    cluster.answer(0, add(0, 0, 5));
    let written = cluster.written.len();
    assert_eq!(cluster.answer(0, read()), Response::Answer { answer: 5, index: Slot(1) });
    assert_eq!(cluster.written.len(), written);
}

/// *Live* §5.2: A replica that returns from a partition does not depose the master with a higher ballot.
#[test]
fn a_replica_back_from_a_partition_does_not_depose_the_master() {
    let mut config = small();
    (config.log.pre_vote, config.log.rejects) = (true, true);
    let mut cluster = Ledgers::new(config);
    cluster.timer(1, TimerKind::Election);
    cluster.lose_all();
    cluster.elect_among(0, &[0, 1]);
    let epoch = cluster.machine(0).replica().promised();
    for _ in 0..5 {
        cluster.timer(2, TimerKind::Election);
        cluster.lose_all();
    }
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.answer(0, add(0, 0, 5)), done(0));
    assert_eq!(cluster.machine(0).replica().promised(), epoch);
    assert_eq!(cluster.machine(2).replica().promised(), epoch, "server 2 follows the master");
}

/// *Live* §5.3: A request that was received in one epoch is not answered in another, even by the same
/// replica.
#[test]
fn a_pending_request_fails_when_its_masters_epoch_ends() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let asked = cluster.ask(0, add(0, 0, 5));
    let first_epoch = cluster.machine(0).replica().promised();
    cluster.deliver_where(|envelope| is_accept(envelope) && envelope.1.0 == 1);
    cluster.lose_all();
    cluster.elect(1);
    assert_eq!(cluster.reply(asked), Some(&not_leader(1)), "the request fails although its value is chosen");
    assert_eq!(cluster.machine(1).state().entries, [5]);
    cluster.elect(0);
    assert!(cluster.machine(0).replica().promised() > first_epoch);
    assert_eq!(cluster.reply(asked), Some(&not_leader(1)), "server 0 is master again, but in another epoch");
}

/// *Live* §5.3: A replica that becomes master again does so in another epoch.
#[test]
fn a_reelected_master_has_a_higher_epoch() {
    let mut cluster = Ledgers::new(small());
    let mut epochs = Vec::new();
    for node in [0, 1, 0, 0] {
        cluster.elect(node);
        epochs.push(cluster.machine(node).replica().promised());
        cluster.crash(node, 0);
        cluster.restart(node);
    }
    assert!(epochs.is_sorted_by(|earlier, later| earlier < later), "{epochs:?}");
}

/// *Live* §7: A master under overload does not lose its mastership.
#[test]
fn an_overloaded_master_refuses_requests_and_stays_master() {
    let mut config = small();
    (config.log.window, config.log.batch, config.log.queue, config.log.heartbeats) = (2, 2, 2, true);
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    let send = |number: u64| Request::Execute { stamp: stamp(0, number % 4, 0), command: 1 };
    let asked: Vec<_> = (0..100).map(|number| cluster.ask(0, send(number))).collect();
    let full = asked.iter().filter(|id| cluster.reply(**id) == Some(&Response::Full)).count();
    assert_eq!(full, 96, "the window takes two commands, and the queue two");
    let sent = cluster.sent.len();
    cluster.timer(0, TimerKind::Heartbeat);
    assert_eq!(cluster.sent.len(), sent + 2, "the master's heartbeats must not wait for the commands");
    cluster.deliver_all();
    assert_eq!(cluster.machine(0).replica().standing(), ReplicaRole::Leader);
    assert_eq!((cluster.unanswered(), cluster.machine(0).state().sum()), (0, 4));
}

/// *Live* §7: A request whose outcome is unknown after a master change can be retried without being executed
/// twice.
#[test]
fn a_request_retried_after_a_master_change_executes_once() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let given_up = cluster.ask(0, add(0, 0, 5));
    cluster.deliver_where(|envelope| is_accept(envelope) && envelope.1.0 == 1);
    cluster.lose_all();
    cluster.elect(1);
    assert_eq!(cluster.reply(given_up), Some(&not_leader(1)), "the outcome is unknown");
    assert_eq!(cluster.answer(1, add(0, 0, 5)), done(0), "the first attempt was chosen");
    assert_eq!(cluster.machine(1).state().entries, [5]);
    let lost = cluster.ask(1, add(0, 1, 6));
    cluster.lose_all();
    cluster.elect_among(2, &[0, 2]);
    assert_eq!(cluster.answer(2, add(0, 1, 6)), done(5), "the first attempt was lost, the second is chosen");
    let twice = |value: &Value<Command>| matches!(value, Value::Command(Command::Execute { command: 6, .. }));
    let held = (0..3).filter_map(|slot| cluster.disks[0].entry(Slot(slot)));
    assert_eq!(held.filter(|entry| twice(&entry.value)).count(), 1);
    assert_eq!(cluster.reply(lost), Some(&not_leader(2)));
}
