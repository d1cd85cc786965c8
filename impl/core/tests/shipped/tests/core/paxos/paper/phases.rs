//! Tests for section 2.2 of *Paxos Made Simple*: the two phases, at the proposer and at the acceptor.

use quorate_core::paxos::{Ballot, Config, Message, ReplicaRole, Slot, TimerKind, Value};
use quorate_core_tests::paxos::cluster::{Cluster, ballot, bare, command, commands, entry};
use quorate_machine::NodeId;

fn prepare(ballot: Ballot) -> Message<u32> {
    Message::Prepare { ballot, from: Slot(0) }
}

fn accept(ballot: Ballot, value: u32) -> Message<u32> {
    let values = vec![command(value)].into();
    Message::Accept { ballot, floor: Slot(0), first: Slot(0), values, chosen: Slot(0) }
}

/// Delivers a `Prepare` or an `Accept` to replica 2, from the owner of the message's ballot, and returns the reply.
fn answer(cluster: &mut Cluster, message: Message<u32>) -> Option<Message<u32>> {
    let (Message::Prepare { ballot, .. } | Message::Accept { ballot, .. }) = message else {
        unreachable!("expected a Prepare or an Accept")
    };
    cluster.deliver((ballot.node, NodeId(2), message));
    cluster.network.pop_back().map(|(.., answer)| answer)
}

fn promise(ballot: Ballot, accepted: Vec<Option<(Ballot, u32)>>) -> Option<Message<u32>> {
    let accepted =
        accepted.into_iter().map(|held| held.map(|(at, value)| entry(at, command(value)))).collect();
    Some(Message::Promise { ballot, chosen: Slot(0), first: Slot(0), accepted, more: false })
}

/// §2.2 proposer 1: A proposer chooses a new number n and sends a request to each member of some set of
/// acceptors.
#[test]
fn a_campaign_sends_a_new_ballot_to_every_acceptor() {
    let mut cluster = Cluster::new(bare());
    cluster.timer(0, TimerKind::Election);
    cluster.timer(0, TimerKind::Election);
    let asked: Vec<_> = cluster.network.iter().map(|(_, to, message)| (to.0, message.clone())).collect();
    let number = |round| prepare(ballot(round, 0));
    assert_eq!(asked, [(1, number(1)), (2, number(1)), (1, number(2)), (2, number(2))]);
    assert_eq!(cluster.replica(0).promised(), ballot(2, 0), "the proposer promises its own number too");
}

/// §2.2 1(a): An acceptor responds with a promise never again to accept a proposal numbered less than n.
#[test]
fn a_promise_forbids_lower_accepts() {
    let mut cluster = Cluster::new(bare());
    assert_eq!(answer(&mut cluster, prepare(ballot(2, 1))), promise(ballot(2, 1), vec![]));
    assert_eq!(answer(&mut cluster, accept(ballot(1, 0), 5)), None);
    assert_eq!(cluster.disks[2].entry(Slot(0)), None);
}

/// §2.2 1(b): An acceptor responds with the highest-numbered proposal below n that it has accepted, if any.
#[test]
fn a_promise_reports_the_highest_accepted_proposal_and_that_proposals_ballot() {
    let mut cluster = Cluster::new(bare());
    answer(&mut cluster, accept(ballot(1, 0), 5));
    answer(&mut cluster, accept(ballot(3, 0), 6));
    answer(&mut cluster, prepare(ballot(7, 1)));
    let reported = answer(&mut cluster, prepare(ballot(9, 0)));
    assert_eq!(
        reported,
        promise(ballot(9, 0), vec![Some((ballot(3, 0), 6))]),
        "the promise must report the ballot of the accepted proposal, not the promised ballot"
    );
}

/// §2.2 proposer 2: If a proposer receives responses from a majority, it can issue a proposal.
#[test]
fn nothing_is_proposed_before_a_majority_has_promised() {
    let mut cluster = Cluster::new(Config::bare(5, 8));
    cluster.timer(0, TimerKind::Election);
    cluster.deliver_among(&[0, 1]);
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Candidate, "two of five are not a majority");
    cluster.submit(0, 1);
    assert!(!cluster.sent.iter().any(|(.., message)| matches!(message, Message::Accept { .. })));
    cluster.deliver_among(&[0, 1, 2]);
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader, "three of five are a majority");
}

/// The values that replica 2 proposes after promises from two replicas. One of them accepted the value 10 at
/// ballot `at_one`, and the other accepted 20 at ballot `at_two`.
fn adopt(at_one: Ballot, at_two: Ballot) -> Vec<Value<u32>> {
    let mut cluster = Cluster::new(Config::bare(5, 8));
    cluster.deliver((at_one.node, NodeId(3), accept(at_one, 10)));
    cluster.deliver((at_two.node, NodeId(4), accept(at_two, 20)));
    cluster.lose_all();
    cluster.deliver((NodeId(0), NodeId(2), prepare(ballot(5, 0))));
    cluster.lose_all();
    cluster.elect_among(2, &[2, 3, 4]);
    let issued = cluster.sent.iter().find_map(|(.., message)| match message {
        Message::Accept { values, .. } => Some(values.to_vec()),
        _ => None,
    });
    issued.expect("expected the leader to propose a reported value")
}

/// §2.2 proposer 2: The proposer issues the value of the highest-numbered proposal among the responses.
#[test]
fn the_reported_value_with_the_highest_ballot_is_proposed() {
    assert_eq!(adopt(ballot(1, 0), ballot(2, 1)), commands([20]));
    assert_eq!(adopt(ballot(3, 0), ballot(2, 1)), commands([10]));
    assert_eq!(
        adopt(ballot(2, 0), ballot(2, 1)),
        commands([20]),
        "within a round, the ballot with the higher replica id must win"
    );
}

/// §2.2 proposer 2: The proposer may select any value if the responders reported no proposals.
#[test]
fn the_clients_value_is_proposed_if_no_promise_reports_a_value() {
    let mut cluster = Cluster::new(bare());
    cluster.elect(1);
    assert!(cluster.network.is_empty(), "nothing to propose again");
    cluster.submit(1, 42);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[1], commands([42]));
}

/// §2.2: A proposal need not go to the same acceptors that responded to the prepare requests.
#[test]
fn an_acceptor_that_missed_phase_one_may_accept_in_phase_two() {
    let mut cluster = Cluster::new(bare());
    cluster.elect_among(0, &[0, 1]);
    cluster.lose_all();
    cluster.submit(0, 3);
    cluster.deliver_among(&[0, 2]);
    assert_eq!(cluster.history.learned[0], commands([3]));
    assert_eq!(cluster.replica(2).promised(), ballot(1, 0), "an accepted proposal raises the promise");
}

/// §2.2 P1a: An acceptor can accept a proposal numbered n iff it has not responded to a prepare request
/// having a number greater than n.
#[test]
fn a_proposal_at_the_promised_ballot_is_accepted_and_a_lower_one_is_not() {
    let mut cluster = Cluster::new(bare());
    answer(&mut cluster, prepare(ballot(2, 0)));
    let accepted = Some(Message::Accepted { ballot: ballot(2, 0), upto: Slot(1) });
    assert_eq!(answer(&mut cluster, accept(ballot(2, 0), 5)), accepted, "equal to the promise");
    assert_eq!(answer(&mut cluster, accept(ballot(1, 1), 6)), None, "lower than the promise");
    let accepted = Some(Message::Accepted { ballot: ballot(2, 1), upto: Slot(1) });
    assert_eq!(
        answer(&mut cluster, accept(ballot(2, 1), 7)),
        accepted,
        "a ballot above the promise must be accepted, even without a prepare"
    );
}

/// §2.2: An acceptor need not respond to a prepare request if it has responded to a higher-numbered one.
#[test]
fn a_lower_prepare_gets_no_promise() {
    let mut cluster = Cluster::new(bare());
    answer(&mut cluster, prepare(ballot(5, 1)));
    assert_eq!(answer(&mut cluster, prepare(ballot(4, 0))), None);
    assert_eq!(cluster.replica(2).promised(), ballot(5, 1));
}

/// §2.2: An acceptor needs to remember only the highest-numbered proposal that it has accepted and the
/// highest number to which it has responded.
#[test]
fn a_vote_at_a_higher_ballot_replaces_the_earlier_vote() {
    let mut cluster = Cluster::new(bare());
    answer(&mut cluster, accept(ballot(1, 0), 5));
    answer(&mut cluster, accept(ballot(2, 1), 6));
    assert_eq!(cluster.disks[2].entry(Slot(0)), Some(entry(ballot(2, 1), command(6))));
    assert_eq!(cluster.disks[2].end(), Slot(1));
}

/// §2.2: An acceptor must remember its promise and its accepted proposal even if it fails and then restarts.
///
/// *Moderately Complex* §4.3: An acceptor that recovers from its disk has its ballot and its votes.
#[test]
fn an_acceptors_promise_and_vote_survive_a_restart() {
    let mut cluster = Cluster::new(bare());
    answer(&mut cluster, accept(ballot(1, 0), 5));
    answer(&mut cluster, prepare(ballot(4, 1)));
    cluster.crash(2, 0);
    cluster.restart(2);
    assert_eq!(answer(&mut cluster, accept(ballot(3, 0), 6)), None, "the promise is remembered");
    let reported = promise(ballot(6, 0), vec![Some((ballot(1, 0), 5))]);
    assert_eq!(answer(&mut cluster, prepare(ballot(6, 0))), reported, "the vote is remembered");
}

/// §2.2: A proposer can always abandon a proposal, if it never issues another with the same number.
#[test]
fn an_abandoned_ballot_is_never_used_again() {
    let mut cluster = Cluster::new(bare());
    let mut numbers = Vec::new();
    for attempt in 0..4 {
        cluster.timer(0, TimerKind::Election);
        numbers.push(cluster.replica(0).promised());
        cluster.timer(0, TimerKind::Election);
        numbers.push(cluster.replica(0).promised());
        if attempt % 2 == 0 {
            cluster.crash(0, 0);
            cluster.restart(0);
        }
    }
    assert!(numbers.is_sorted_by(|earlier, later| earlier < later), "{numbers:?}");
}

/// §2.2: An acceptor that ignores a request because of a higher number should inform the proposer, who should
/// then abandon its proposal.
///
/// *Moderately Complex* §2.4: A scout that hears of a higher ballot gives up.
#[test]
fn a_rejected_proposer_abandons_its_proposal() {
    let mut cluster = Cluster::new(Config { rejects: true, ..bare() });
    answer(&mut cluster, prepare(ballot(5, 1)));
    cluster.timer(0, TimerKind::Election);
    cluster.deliver_among(&[0, 2]);
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Follower);
    assert_eq!(cluster.replica(0).leader(), Some(NodeId(1)));
    cluster.timer(0, TimerKind::Election);
    assert_eq!(
        cluster.replica(0).promised(),
        ballot(6, 0),
        "the next ballot must exceed the ballot in the rejection"
    );
}
