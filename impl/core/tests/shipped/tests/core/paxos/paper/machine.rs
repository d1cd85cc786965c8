//! Tests for sections 2.3 to 3 of *Paxos Made Simple*: learning, progress, stable storage, and the sequence
//! of instances.

use quorate_core::paxos::{Config, Message, Response, Slot, TimerKind, Value};
use quorate_core_tests::paxos::cluster::{Cluster, ballot, bare, command, commands, entry, with_commits};

fn is_accept(message: &Message<u32>) -> bool {
    matches!(message, Message::Accept { .. })
}

/// §2.3: A learner must find out that a proposal has been accepted by a majority of acceptors.
#[test]
fn a_leader_learns_a_value_only_once_a_majority_has_accepted_it() {
    let mut cluster = Cluster::new(Config::bare(5, 8));
    cluster.elect(0);
    cluster.submit(0, 1);
    cluster.deliver_among(&[0, 1]);
    assert_eq!(cluster.history.learned[0], [], "two votes of five are not a majority");
    // A duplicate vote does not count.
    let accepted = Message::Accepted { ballot: ballot(1, 0), upto: Slot(1) };
    cluster.deliver((quorate_machine::NodeId(1), quorate_machine::NodeId(0), accepted));
    assert_eq!(cluster.history.learned[0], []);
    cluster.deliver_among(&[0, 1, 2]);
    assert_eq!(cluster.history.learned[0], commands([1]));
}

/// §2.3: The distinguished learner informs the other learners.
#[test]
fn the_leader_informs_the_other_learners() {
    let mut cluster = Cluster::new(with_commits());
    cluster.elect(0);
    cluster.submit(0, 1);
    cluster.deliver_where(|(_, to, message)| !(to.0 == 2 && is_accept(message)));
    assert_eq!(cluster.history.learned[1], commands([1]), "replica 1 voted");
    assert_eq!(cluster.history.learned[2], commands([1]), "replica 2 never received the proposal");
}

/// §2.3: If a learner needs to know whether a value has been chosen, it can have a proposer issue a proposal.
#[test]
fn a_new_proposal_discovers_a_chosen_value_that_no_learner_knows() {
    let mut cluster = Cluster::new(bare());
    cluster.elect(0);
    cluster.submit(0, 9);
    cluster.deliver_where(|(_, _, message)| is_accept(message));
    cluster.lose_all();
    cluster.crash(0, 0);
    assert!(
        cluster.history.learned.iter().all(Vec::is_empty),
        "the value is on three disks, but no replica has learned it"
    );
    cluster.elect(2);
    assert_eq!(cluster.history.learned[2], commands([9]));
}

/// §2.5: An acceptor records its intended response in stable storage before actually sending the response.
#[test]
fn every_response_is_on_disk_before_it_is_sent() {
    let mut cluster = Cluster::new(Config { rejects: true, ..bare() });
    cluster.sync_at_once = false;
    let request = |from: u16, message| (quorate_machine::NodeId(from), quorate_machine::NodeId(2), message);
    let values = vec![command(1)].into();
    let accept =
        Message::Accept { ballot: ballot(3, 0), floor: Slot(0), first: Slot(0), values, chosen: Slot(0) };
    let requests = [
        request(1, Message::Prepare { ballot: ballot(2, 1), from: Slot(0) }),
        request(0, accept),
        request(1, Message::Prepare { ballot: ballot(2, 1), from: Slot(0) }),
    ];
    requests.into_iter().for_each(|request| cluster.deliver(request));
    assert!(cluster.sent.is_empty(), "even the rejection must wait, because it contains the promise");
    cluster.sync(2, 1);
    assert!(matches!(cluster.sent[..], [(_, _, Message::Promise { .. })]), "{:?}", cluster.sent);
    cluster.sync(2, 1);
    let [_, (.., accepted), (.., rejected)] = &cluster.sent[..] else { panic!("{:?}", cluster.sent) };
    assert_eq!(*accepted, Message::Accepted { ballot: ballot(3, 0), upto: Slot(1) });
    assert_eq!(*rejected, Message::Reject { promised: ballot(3, 0) });
}

/// §2.5: A proposer remembers in stable storage the highest number it has tried, and begins phase 1 with a
/// higher one.
#[test]
fn a_restarted_proposer_begins_with_a_higher_number() {
    let mut cluster = Cluster::new(bare());
    cluster.sync_at_once = false;
    cluster.timer(1, TimerKind::Election);
    assert!(cluster.sent.is_empty(), "nothing may be sent before the ballot is on disk");
    let writes = cluster.unsynced(1);
    cluster.sync(1, writes);
    let used = cluster.replica(1).promised();
    cluster.crash(1, 0);
    cluster.restart(1);
    cluster.timer(1, TimerKind::Election);
    assert!(cluster.replica(1).promised() > used);
    assert!(cluster.replica(1).promised().round > used.round);
}

/// §3: A server executes phase 1 for infinitely many instances with one message.
#[test]
fn one_prepare_covers_every_unchosen_slot() {
    let mut cluster = Cluster::new(bare());
    cluster.elect(0);
    cluster.submit_all(0, 0..5);
    cluster.deliver_where(|(_, to, message)| to.0 == 1 && is_accept(message));
    cluster.crash(0, 0);
    cluster.lose_all();
    cluster.sent.clear();
    cluster.elect(1);
    let prepares =
        cluster.sent.iter().filter(|(.., message)| matches!(message, Message::Prepare { .. })).count();
    assert_eq!(prepares, 2, "one prepare to each of the others");
    assert_eq!(cluster.history.learned[1], commands(0..5), "the prepare covers five slots");
    cluster.submit_all(1, 5..8);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[1], commands(0..8), "the prepare covers later slots too");
}

/// §3: An acceptor responds with more than a simple OK only if it has already received a phase 2 message.
#[test]
fn a_promise_reports_only_what_was_accepted() {
    let mut cluster = Cluster::new(bare());
    cluster.elect(0);
    cluster.submit_all(0, 0..3);
    cluster
        .deliver_where(|(_, to, m)| matches!(m, Message::Accept { first, .. } if first.0 == 2 && to.0 == 1));
    cluster.lose_all();
    cluster.sent.clear();
    cluster.timer(2, TimerKind::Election);
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_where(|(_, to, _)| to.0 == 1);
    let (.., promise) = cluster.sent.last().expect("expected replica 1 to answer");
    let accepted = vec![None, None, Some(entry(ballot(1, 0), command(2)))];
    let (chosen, first) = (Slot(0), Slot(0));
    assert_eq!(*promise, Message::Promise { ballot: ballot(3, 2), chosen, first, accepted, more: false });
}

/// §3: The leader fills the gap by proposing no-op commands.
#[test]
fn gaps_are_filled_with_noops() {
    let mut cluster = Cluster::new(bare());
    cluster.elect(0);
    cluster.submit_all(0, 0..4);
    cluster.deliver_where(
        |(_, to, m)| matches!(m, Message::Accept { first, .. } if first.0 % 3 == 0 && to.0 == 2),
    );
    cluster.crash(0, 0);
    cluster.lose_all();
    cluster.elect(2);
    assert_eq!(cluster.history.learned[2], [command(0), Value::Noop, Value::Noop, command(3)]);
    assert_eq!(
        cluster.submit(2, 9),
        Response::Queued { slot: Slot(4) },
        "new client commands must get the slots after the gaps"
    );
}

/// §3: A command can be proposed before the leader learns that an earlier one has been chosen.
#[test]
fn commands_are_proposed_before_earlier_ones_are_chosen() {
    let mut cluster = Cluster::new(bare());
    cluster.elect(0);
    cluster.submit_all(0, 0..4);
    assert_eq!(cluster.network.iter().filter(|(.., message)| is_accept(message)).count(), 4 * 2);
    assert_eq!(cluster.replica(0).chosen(), Slot(0));
}

/// §3: A leader can propose up to α commands beyond the last chosen one.
#[test]
fn a_leader_proposes_at_most_one_window_beyond_the_chosen_slots() {
    let mut cluster = Cluster::new(Config::bare(3, 3));
    cluster.elect(0);
    let answers: Vec<_> = (0..4).map(|n| cluster.submit(0, n)).collect();
    assert_eq!(answers[2], Response::Queued { slot: Slot(2) });
    assert_eq!(answers[3], Response::Full);
    assert_eq!(cluster.replica(0).proposed(), Some((Slot(0), Slot(3))));
}

/// §3: A command is executed only when all commands with lower numbers are chosen.
#[test]
fn commands_are_announced_in_order_without_gaps() {
    let mut cluster = Cluster::new(bare());
    cluster.elect(0);
    cluster.submit_all(0, 0..3);
    // The later commands are accepted by all replicas, and the first one by the leader alone.
    cluster.deliver_where(|(_, _, m)| !matches!(m, Message::Accept { first, .. } if first.0 == 0));
    assert_eq!(cluster.history.learned[0], [], "slots 1 and 2 wait for slot 0");
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[0], commands(0..3));
}

/// §3: The cost of executing a command is the cost of phase 2 only.
///
/// *Live* §4.2: Phase 1 is not repeated as long as the coordinator stays the same.
#[test]
fn a_stable_leader_needs_phase_two_only() {
    let mut cluster = Cluster::new(bare());
    cluster.elect(0);
    cluster.sent.clear();
    for n in 0..10 {
        cluster.submit(0, n);
        cluster.deliver_all();
    }
    assert_eq!(cluster.history.learned[0], commands(0..10));
    let phase_two = |m: &Message<u32>| matches!(m, Message::Accept { .. } | Message::Accepted { .. });
    assert!(cluster.sent.iter().all(|(.., message)| phase_two(message)));
    assert_eq!(cluster.sent.len(), 10 * 4, "two requests and two answers for each command");
}
