//! Tests for sections 2.2 to 2.4 of *Paxos Made Moderately Complex*: acceptors, commanders (phase 2), scouts
//! (phase 1) and leaders.

use quorate_core::batch::Batch;
use quorate_core::paxos::{
    Ballot, Config, Durable, Message, ReplicaRole, Response, Slot, TimerKind, Value, Write,
};
use quorate_core_tests::paxos::cluster::{Cluster, ballot, bare, command, commands, with_commits};
use quorate_core_tests::paxos::history::{History, in_every_execution};
use quorate_machine::NodeId;
use std::collections::{BTreeMap, BTreeSet};

/// Replays each disk's writes in order, and calls `claim` for each write with the disk's state before and after it.
fn in_every_record(claim: impl Fn(u64, &Durable<u32>, &Write<u32>, &Durable<u32>)) {
    in_every_execution(|history| {
        for node in 0..3 {
            let mut disk = Durable::default();
            for (_, write) in history.cluster.written.iter().filter(|(on, _)| *on == node) {
                let before = disk.clone();
                disk.apply(write);
                claim(history.seed, &before, write, &disk);
            }
        }
    });
}

/// *Moderately Complex* §2.2 A1: An acceptor adopts strictly increasing ballots only.
#[test]
fn an_acceptor_adopts_increasing_ballots_only() {
    in_every_record(|seed, before, write, _| {
        if let Write::Promise(ballot) = write {
            assert!(*ballot > before.promised, "seed {seed}: {ballot} after {}", before.promised);
        }
    });
}

/// *Moderately Complex* §2.2 A2: An acceptor accepts at the ballot that it has adopted, and at no other.
#[test]
fn an_acceptor_accepts_only_at_its_promised_ballot() {
    in_every_record(|seed, _, write, after| {
        if let Write::Accept { ballot, .. } = write {
            assert_eq!(*ballot, after.promised, "seed {seed}");
        }
    });
}

/// *Moderately Complex* §2.2 A3: An acceptor keeps each vote until a later vote replaces it or it is
/// garbage-collected.
#[test]
fn an_acceptor_forgets_no_vote() {
    in_every_record(|seed, before, write, after| {
        for slot in (before.chosen.0..before.end().0).map(Slot) {
            let (voted, votes) = (before.vote(slot), after.vote(slot));
            // The exception: a chosen value that the replica learns may replace its vote for another value.
            let is_settled = slot < after.chosen;
            assert!(voted <= votes || is_settled, "seed {seed}: slot {slot} at {voted:?}, then {write:?}");
        }
    });
}

/// Asserts that for each slot and ballot there is only one command among these proposals or votes.
fn is_one_command(seed: u64, proposals: impl Iterator<Item = (Slot, Ballot, Value<u32>)>) {
    let mut commands = BTreeMap::new();
    for (slot, ballot, value) in proposals {
        let first = commands.entry((slot, ballot)).or_insert_with(|| value.clone());
        assert_eq!(*first, value, "seed {seed}: slot {slot} at {ballot}");
    }
}

fn accepted(history: &History) -> BTreeSet<(Slot, Ballot, Value<u32>)> {
    history.accepted().into_iter().map(|(slot, ballot, _, value)| (slot, ballot, value)).collect()
}

/// *Moderately Complex* §2.2 A4: Two acceptors that accepted at one ballot for one slot accepted the same
/// command.
#[test]
fn all_acceptors_accept_the_same_command_for_a_ballot_and_slot() {
    in_every_execution(|history| is_one_command(history.seed, accepted(history).into_iter()));
}

fn accept(ballot: Ballot, first: u64, value: u32) -> Message<u32> {
    let values = Batch::one(command(value));
    Message::Accept { ballot, floor: Slot(0), first: Slot(first), values, chosen: Slot(0) }
}

/// *Moderately Complex* §2.2: An acceptor answers a request at a lower ballot with its own ballot.
#[test]
fn an_acceptor_rejects_a_lower_ballot_and_reports_its_promised_ballot() {
    let mut cluster = Cluster::new(Config { rejects: true, ..bare() });
    let own = ballot(5, 1);
    cluster.deliver((NodeId(1), NodeId(2), Message::Prepare { ballot: own, from: Slot(0) }));
    cluster.lose_all();
    for lower in [Message::Prepare { ballot: ballot(4, 0), from: Slot(0) }, accept(ballot(4, 0), 0, 7)] {
        cluster.deliver((NodeId(0), NodeId(2), lower));
        let answer = cluster.network.pop_front();
        assert_eq!(answer, Some((NodeId(2), NodeId(0), Message::Reject { promised: own })));
    }
}

/// *Moderately Complex* §2.3: A commander informs every replica of the decision once a majority has accepted.
#[test]
fn a_commander_waits_for_a_majority_and_informs_every_replica() {
    let mut cluster = Cluster::new(Config { commit_messages: true, ..Config::bare(5, 8) });
    cluster.elect(0);
    cluster.submit(0, 1);
    cluster.deliver_where(|(from, to, _)| [from.0, to.0].iter().all(|node| [0, 1].contains(node)));
    assert!(cluster.history.learned.iter().all(Vec::is_empty), "two of five are not a majority");
    cluster.deliver_all();
    assert_eq!(cluster.history.learned, vec![commands([1]); 5]);
}

/// The values that replica 2 proposes after phase 1 with replicas 3 and 4, in a cluster of five. `at_three`
/// and `at_four` are the votes of those two replicas in slots 0 and 1.
fn gathered(at_three: [(Ballot, u32); 2], at_four: [(Ballot, u32); 2]) -> Vec<Value<u32>> {
    let mut cluster = Cluster::new(Config::bare(5, 8));
    for (node, proposals) in [(3, at_three), (4, at_four)] {
        for (slot, (ballot, value)) in (0..).zip(proposals) {
            cluster.deliver((ballot.node, NodeId(node), accept(ballot, slot, value)));
        }
    }
    cluster.lose_all();
    (0..6).for_each(|_| cluster.timer(2, TimerKind::Election));
    cluster.elect_among(2, &[2, 3, 4]);
    let proposed = cluster.sent.iter().filter_map(|(_, to, message)| match message {
        Message::Accept { values, .. } if to.0 == 0 => Some(values.to_vec()),
        _ => None,
    });
    proposed.flatten().collect()
}

/// *Moderately Complex* §2.4: A scout gathers what a majority of acceptors has accepted.
#[test]
fn a_scout_gathers_what_a_majority_accepted() {
    let one = ballot(1, 0);
    assert_eq!(gathered([(one, 10), (one, 11)], [(one, 10), (one, 11)]), commands([10, 11]));
}

/// *Moderately Complex* §2.4 pmax: For each slot, the command with the highest ballot in the gathered reports
/// is proposed.
#[test]
fn the_highest_ballot_is_selected_separately_for_each_slot() {
    let (low, middle, high) = (ballot(1, 0), ballot(2, 1), ballot(3, 0));
    assert_eq!(gathered([(low, 10), (high, 11)], [(middle, 20), (middle, 21)]), commands([20, 11]));
    assert_eq!(gathered([(low, 10), (low, 11)], [(middle, 20), (high, 21)]), commands([20, 21]));
}

/// *Moderately Complex* §2.4: A passive leader proposes nothing.
#[test]
fn a_passive_leader_proposes_nothing() {
    let mut cluster = Cluster::new(bare());
    let is_proposal = |(.., message): &quorate_core_tests::paxos::cluster::Envelope| {
        matches!(message, Message::Accept { .. })
    };
    cluster.submit(0, 1);
    cluster.timer(0, TimerKind::Election);
    assert_eq!(cluster.submit(0, 2), Response::NotLeader { leader: None });
    cluster.deliver_all();
    assert!(!cluster.sent.iter().any(is_proposal), "a refused command is not proposed later");
}

/// *Moderately Complex* §2.4: An active leader proposes as soon as it is asked.
#[test]
fn an_active_leader_proposes_at_once() {
    let mut cluster = Cluster::new(bare());
    cluster.elect(0);
    assert_eq!(cluster.submit(0, 1), Response::Queued { slot: Slot(0) });
    let proposed = |to| (NodeId(0), NodeId(to), accept(ballot(1, 0), 0, 1));
    assert_eq!(cluster.network, [proposed(1), proposed(2)]);
}

/// *Moderately Complex* §2.4: A preempted leader chooses its next ballot above the one that preempted it.
#[test]
fn a_preempted_leader_campaigns_with_a_ballot_above_the_preempting_one() {
    let mut cluster = Cluster::new(Config { rejects: true, ..bare() });
    cluster.elect(0);
    let preempting = ballot(7, 1);
    cluster.deliver((NodeId(1), NodeId(0), Message::Reject { promised: preempting }));
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Follower);
    cluster.elect(0);
    assert_eq!(cluster.replica(0).promised(), ballot(8, 0));
}

/// *Moderately Complex* §2.4: An active leader gives each request its own slot, and never proposes two
/// commands for one slot.
#[test]
fn a_leader_gives_each_request_a_slot_of_its_own() {
    let mut cluster = Cluster::new(with_commits());
    cluster.elect(0);
    let slots: Vec<_> = (0..8).map(|_| cluster.submit(0, 5)).collect();
    assert_eq!(slots, (0..8).map(|slot| Response::Queued { slot: Slot(slot) }).collect::<Vec<_>>());
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[1], commands([5; 8]), "equal commands are different requests");
}

/// *Moderately Complex* §3: A preempted leader does not compete at once, but waits as long as the other
/// leader is alive.
#[test]
fn a_preempted_leader_waits_for_its_election_timeout_before_campaigning() {
    let mut cluster = Cluster::new(Config { rejects: true, heartbeats: true, ..bare() });
    cluster.elect(0);
    cluster.elect_among(1, &[1, 2]);
    cluster.lose_all();
    let asked = |cluster: &Cluster| {
        let is_prepare = |(from, _, message): &&quorate_core_tests::paxos::cluster::Envelope| {
            from.0 == 0 && matches!(message, Message::Prepare { .. })
        };
        cluster.sent.iter().filter(is_prepare).count()
    };
    let before = asked(&cluster);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Follower);
    assert_eq!(asked(&cluster), before, "the preempted leader waits for its election timer");
    assert!(cluster.driver(0).armed().contains(&TimerKind::Election));
    for _ in 0..3 {
        cluster.timer(1, TimerKind::Heartbeat);
        cluster.deliver_all();
    }
    assert_eq!((asked(&cluster), cluster.replica(1).standing()), (before, ReplicaRole::Leader));
}
