//! Tests for sections 2.1 and 2.2 of *Paxos Made Simple*: the safety properties that hold in every execution.

use quorate_core::paxos::{Ballot, Message, Slot, TimerKind, Value};
use quorate_core_tests::paxos::cluster::{Cluster, ballot, bare, command, commands, entry, with_commits};
use quorate_core_tests::paxos::history::{History, in_every_execution};
use std::collections::{BTreeMap, BTreeSet};

/// §2.1: Only a value that has been proposed may be chosen.
#[test]
fn only_a_proposed_value_is_chosen() {
    in_every_execution(|history| {
        for (slot, _, value) in history.chosen() {
            // A value is proposed if it occurs in an `Accept` message.
            let issued = history.issued().iter().any(|(at, _, proposed)| (*at, proposed) == (slot, &value));
            assert!(issued, "seed {}: {value:?} was never proposed for slot {slot}", history.seed);
        }
    });
}

/// §2.1: Only a single value is chosen.
///
/// *Moderately Complex* §2.1 R1: No two different commands are decided for one slot.
#[test]
fn only_a_single_value_is_chosen() {
    in_every_execution(|history| {
        let mut values: BTreeMap<Slot, BTreeSet<Value<u32>>> = BTreeMap::new();
        for (slot, _, value) in history.chosen() {
            values.entry(slot).or_default().insert(value);
        }
        for (slot, values) in values {
            assert_eq!(values.len(), 1, "seed {}: slot {slot} has {values:?}", history.seed);
        }
    });
}

/// §2.1: A process never learns that a value has been chosen unless it actually has been.
#[test]
fn only_chosen_values_are_learned() {
    in_every_execution(|history| {
        let chosen: BTreeSet<_> =
            history.chosen().into_iter().map(|(slot, _, value)| (slot, value)).collect();
        for learned in &history.cluster.history.learned {
            for (slot, value) in (0..).map(Slot).zip(learned) {
                assert!(chosen.contains(&(slot, value.clone())), "seed {}: {slot} {value:?}", history.seed);
            }
        }
    });
}

/// §2.2 P1: An acceptor must accept the first proposal that it receives.
#[test]
fn the_first_proposal_is_accepted() {
    let mut cluster = Cluster::new(bare());
    let values = vec![command(7)].into();
    let accept =
        Message::Accept { ballot: ballot(1, 0), floor: Slot(0), first: Slot(0), values, chosen: Slot(0) };
    cluster.deliver((quorate_machine::NodeId(0), quorate_machine::NodeId(1), accept));
    assert_eq!(cluster.disks[1].entry(Slot(0)), Some(entry(ballot(1, 0), command(7))));
}

/// §2.2: Different proposals have different numbers.
///
/// *Moderately Complex* §2.3 C1: For one ballot and slot one command at most is proposed.
#[test]
fn different_proposals_have_different_numbers() {
    in_every_execution(|history| {
        let mut values = BTreeMap::new();
        for (slot, number, value) in history.issued() {
            let first = values.entry((slot, number)).or_insert_with(|| value.clone());
            assert_eq!(*first, value, "seed {}: slot {slot} at {number}", history.seed);
        }
    });
}

/// Asserts that if a value is chosen, every proposal in `others` for the same slot with a higher ballot has that value.
fn agree_above_the_chosen(history: &History, others: &BTreeSet<(Slot, Ballot, Value<u32>)>) {
    for (slot, number, value) in history.chosen() {
        for (_, higher, other) in others.iter().filter(|(at, other, _)| *at == slot && *other > number) {
            assert_eq!(*other, value, "seed {}: slot {slot} at {number} and {higher}", history.seed);
        }
    }
}

/// §2.2 P2: If a proposal with value v is chosen, then every higher-numbered proposal that is chosen has
/// value v.
#[test]
fn once_a_value_is_chosen_higher_ballots_choose_only_that_value() {
    in_every_execution(|history| agree_above_the_chosen(history, &history.chosen()));
}

/// §2.2 P2a: If a proposal with value v is chosen, then every higher-numbered proposal that is accepted has
/// value v.
///
/// *Moderately Complex* §2.2 A5: Once a majority accepted a command, an acceptor at a higher ballot accepts
/// no other.
#[test]
fn once_a_value_is_chosen_higher_ballots_accept_only_that_value() {
    in_every_execution(|history| {
        let accepted = history.accepted().into_iter().map(|(slot, number, _, value)| (slot, number, value));
        agree_above_the_chosen(history, &accepted.collect());
    });
}

/// §2.2 P2b: If a proposal with value v is chosen, then every higher-numbered proposal that is issued has
/// value v.
///
/// *Moderately Complex* §2.3 C2: Once a majority accepted a command, no other is proposed at a higher ballot.
#[test]
fn once_a_value_is_chosen_higher_ballots_propose_only_that_value() {
    in_every_execution(|history| agree_above_the_chosen(history, &history.issued()));
}

/// §2.2 P2c: If a proposal with value v and number n is issued, there is a majority S such that either no
/// acceptor in S accepted a proposal numbered less than n, or v is the value of the highest-numbered of
/// those.
#[test]
fn a_proposal_has_the_value_of_the_highest_vote_in_a_majority_that_promised() {
    const MAJORITIES: [[u16; 2]; 3] = [[0, 1], [0, 2], [1, 2]];
    in_every_execution(|history| {
        let accepted = history.accepted();
        for (slot, number, value) in history.issued() {
            let promised = history.promised(number);
            let allows = |members: &[u16; 2]| {
                let below = |(at, other, node, _): &&(Slot, Ballot, u16, Value<u32>)| {
                    *at == slot && *other < number && members.contains(node)
                };
                let highest = accepted.iter().filter(below).max_by_key(|(_, other, ..)| *other);
                let agrees = highest.is_none_or(|(.., accepted)| *accepted == value);
                members.iter().all(|member| promised.contains(member)) && agrees
            };
            assert!(
                MAJORITIES.iter().any(allows),
                "seed {}: {value:?} was issued at {number} for slot {slot}",
                history.seed
            );
        }
    });
}

/// §2.2: An acceptor can ignore any request without compromising safety.
#[test]
fn replicas_agree_although_acceptors_ignore_requests() {
    let mut cluster = Cluster::new(with_commits());
    cluster.elect_among(0, &[0, 1]);
    for n in 0..6 {
        cluster.submit(0, n);
        // Replicas 1 and 2 take turns in ignoring all messages.
        let ignored = if n % 2 == 0 { 1 } else { 2 };
        cluster.deliver_where(|(_, to, _)| to.0 != ignored);
        cluster.lose_all();
    }
    cluster.elect(2);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[2], commands(0..6), "all commands in the agreed order");
}

/// §2.5: Different proposers choose their numbers from disjoint sets of numbers.
#[test]
fn two_proposers_never_share_a_number() {
    in_every_execution(|history| {
        let mut owners = BTreeMap::new();
        for (from, _, message) in &history.cluster.sent {
            if let Message::Prepare { ballot, .. } = message {
                assert_eq!(owners.entry(*ballot).or_insert(*from), from, "seed {}: {ballot}", history.seed);
            }
        }
    });
}

/// §2.4: Two proposers can each keep issuing proposals with increasing numbers, none of which are ever
/// chosen.
#[test]
fn duelling_proposers_may_choose_nothing() {
    let mut cluster = Cluster::new(bare());
    for round in 0..6 {
        let node = round % 2;
        cluster.crash(node, 0);
        cluster.restart(node);
        cluster.timer(node, TimerKind::Election);
        cluster.timer(node, TimerKind::Election);
        // Delay all `Accept` messages, so that each candidate's proposals arrive only after the acceptors
        // have promised the other candidate's higher ballot.
        cluster.deliver_where(|(_, _, message)| !matches!(message, Message::Accept { .. }));
        cluster.submit(node, 1);
        cluster.network.retain(|(.., message)| matches!(message, Message::Accept { .. }));
    }
    assert!(cluster.history.learned.iter().all(Vec::is_empty), "{:?}", cluster.history.learned);
    assert!(cluster.replica(1).promised().round >= 6);
}

/// §2.4: With a majority and a number greater than any already used, the distinguished proposer succeeds.
#[test]
fn one_proposer_with_a_majority_succeeds() {
    let mut cluster = Cluster::new(bare());
    cluster.crash(2, 0);
    cluster.elect_among(1, &[0, 1]);
    cluster.submit(1, 5);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[1], commands([5]));
}

/// §3: If several servers think they are leaders, safety is preserved.
#[test]
fn two_concurrent_leaders_choose_only_one_value_per_slot() {
    let mut cluster = Cluster::new(with_commits());
    cluster.elect_among(0, &[0, 1]);
    cluster.elect_among(1, &[1, 2]);
    cluster.submit(0, 10);
    cluster.submit(1, 20);
    cluster.deliver_all();
    assert_eq!(cluster.replica(0).chosen(), cluster.replica(1).chosen());
    assert_eq!(cluster.history.learned, vec![commands([20]); 3]);
}
