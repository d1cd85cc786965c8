//! Tests for section 2.1 of *Paxos Made Moderately Complex*: replicas and clients.

use super::super::runs::{in_every_run, in_every_step};
use crate::paxos::servers::{Answer, Command, LedgerRequest, Ledgers, add, done, small, stamp};
use quorate_core::paxos::server::clients::Refusal;
use quorate_core::paxos::server::{Request, Response};
use quorate_core::paxos::{Config, Message, Slot, Value};
use quorate_core_tests::paxos::cluster::{Cluster, bare};
use quorate_core_tests::paxos::history::in_every_execution;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

/// *Moderately Complex* §2.1 R2: Everything up to slot_out is decided.
#[test]
fn everything_before_slot_out_is_decided() {
    in_every_execution(|history| {
        let decided: BTreeSet<_> = history.chosen().into_iter().map(|(slot, ..)| slot).collect();
        for node in (0..3).filter(|node| history.cluster.is_up(*node)) {
            let slot_out = history.cluster.replica(node).chosen();
            let missing = (0..slot_out.0).map(Slot).find(|slot| !decided.contains(slot));
            assert_eq!(missing, None, "seed {}: replica {node} is at {slot_out}", history.seed);
        }
    });
}

/// *Moderately Complex* §2.1 R3: A replica's state results from applying the decisions up to slot_out, in
/// order, to the initial state.
///
/// Collects the chosen values from the disks after every step, before the logs are truncated. At the end,
/// applying those values in order must give each server's state.
#[test]
fn the_state_equals_the_result_of_applying_the_decisions_in_order() {
    let decisions = RefCell::new((0, BTreeMap::new()));
    let watch = |run: &super::super::runs::Run| {
        let (seed, decisions) = &mut *decisions.borrow_mut();
        if *seed != run.seed {
            (*seed, *decisions) = (run.seed, BTreeMap::new());
        }
        for node in (0..3).filter(|node| run.cluster.is_up(*node)) {
            let replica = run.cluster.machine(node).replica();
            let offset = replica.durable().log.offset();
            decisions.extend((offset..replica.chosen().0).map(|slot| {
                (
                    slot,
                    replica
                        .durable()
                        .entry(Slot(slot))
                        .expect("expected the slot to be chosen and not truncated")
                        .value,
                )
            }));
        }
    };
    in_every_step(watch, |run| {
        let decisions = &decisions.borrow().1;
        for node in (0..3).filter(|node| run.cluster.is_up(*node)) {
            let (seed, server) = (run.seed, run.cluster.machine(node));
            let mut performed = BTreeSet::new();
            let upto = decisions.range(..server.applied().0);
            assert_eq!(upto.clone().count() as u64, server.applied().0, "seed {seed}: a decision was missed");
            let entries: Vec<u8> = upto
                .filter_map(|(_, value)| match value {
                    Value::Command(Command::Execute { stamp, command }) => {
                        performed.insert((stamp.client, stamp.sequence)).then_some(*command)
                    }
                    _ => None,
                })
                .collect();
            assert_eq!(server.state().entries, entries, "seed {seed}: server {node}");
        }
    });
}

/// *Moderately Complex* §2.1 R4: slot_out never decreases.
#[test]
fn the_applied_index_slot_out_never_decreases() {
    let reached = RefCell::new((0, [Slot(0); 3]));
    let watch = |run: &super::super::runs::Run| {
        let (seed, reached) = &mut *reached.borrow_mut();
        if *seed != run.seed {
            (*seed, *reached) = (run.seed, [Slot(0); 3]);
        }
        for (node, reached) in (0..).zip(reached) {
            // After a restart a server begins again from its disk, so only servers that stay up are compared.
            let applied = if run.cluster.is_up(node) { run.cluster.machine(node).applied() } else { Slot(0) };
            assert!(!run.cluster.is_up(node) || applied >= *reached, "seed {}: server {node}", run.seed);
            *reached = applied;
        }
    };
    in_every_step(watch, |_| {});
}

/// *Moderately Complex* §2.1 R5: Nothing is proposed for a slot that is WINDOW or more beyond slot_out.
#[test]
fn nothing_is_proposed_beyond_the_window() {
    let window = 3;
    let mut cluster = Cluster::new(Config { window, ..bare() });
    cluster.elect(0);
    cluster.submit_all(0, 0..10);
    let last = |cluster: &Cluster| {
        let slots = cluster.sent.iter().filter_map(|(.., message)| match message {
            Message::Accept { first, values, .. } => Some(first.after(values.len())),
            _ => None,
        });
        slots.max()
    };
    assert_eq!(last(&cluster), Some(Slot(window.into())));
    cluster.deliver_all();
    let slot_out = cluster.replica(0).chosen();
    cluster.submit_all(0, 10..20);
    assert_eq!(last(&cluster), Some(slot_out.after(window as usize)));
}

/// A cluster in which one command of client 0 is chosen twice. Servers 0 and 1 chose it in slot 0. The client
/// then retried at server 1, which got it chosen again in slot 1.
fn decided_twice() -> Ledgers {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    cluster.ask(0, add(0, 0, 5));
    cluster.deliver_where(|(_, to, message)| to.0 == 1 && matches!(message, Message::Accept { .. }));
    cluster.lose_all();
    cluster.promise(1, 2);
    cluster.ask(1, add(0, 0, 5));
    cluster.deliver_all();
    let is_it = |slot| {
        let entry = cluster.disks[1].entry(Slot(slot)).expect("expected the slot to be chosen");
        entry.value == Value::Command(Command::Execute { stamp: stamp(0, 0, 0), command: 5 })
    };
    assert!(is_it(0) && is_it(1), "both slots hold the same command with the same number");
    cluster
}

/// *Moderately Complex* §2.1: Commands are distinguished by client and number, not by their operation.
#[test]
fn two_commands_with_the_same_operation_are_both_performed() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let asked: Vec<Answer> =
        [add(0, 0, 5), add(1, 0, 5), add(0, 1, 5)].into_iter().map(|ask| cluster.answer(0, ask)).collect();
    assert_eq!(asked, [0, 5, 10].map(done));
}

/// *Moderately Complex* §2.1: A client that retries at any replica gets the same result.
#[test]
fn a_retry_gets_the_same_result() {
    in_every_run(|run| {
        run.heal();
        run.assert_each_once();
    });
    let mut cluster = decided_twice();
    let again: Vec<Answer> = (0..3).map(|node| cluster.answer(node, add(0, 0, 5))).collect();
    assert_eq!(again, [0, 0, 0].map(done), "each replica gives the first answer");
    assert_eq!(cluster.answer(1, add(0, 1, 1)), done(5));
    assert_eq!(
        cluster.answer(1, add(0, 0, 5)),
        Response::Refused(Refusal::Stale),
        "the cached reply must be dropped once the client has acknowledged it"
    );
}

/// *Moderately Complex* §2.1: A command whose slot was decided for another command is proposed again.
#[test]
fn a_command_that_lost_its_slot_is_proposed_for_another_slot() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let ask: LedgerRequest = add(0, 0, 5);
    let lost = cluster.ask(0, ask.clone());
    cluster.lose_all();
    cluster.elect_among(1, &[1, 2]);
    assert_eq!(
        cluster.answer(1, Request::Open),
        Response::Opened { client: quorate_core::paxos::server::clients::ClientId(2) }
    );
    assert!(
        matches!(cluster.reply(lost), Some(Response::NotLeader { .. })),
        "slot 0 went to another command"
    );
    assert_eq!(cluster.answer(1, ask), done(0));
    assert_eq!(cluster.machine(0).state().entries, [5]);
    assert_eq!(cluster.machine(0).applied(), Slot(2));
}
