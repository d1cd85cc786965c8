//! Leadership transfer, and stopping.

use quorate_core::paxos::{Config, Message, ReplicaRole, Request, Response, Slot, TimerKind};
use quorate_core_tests::paxos::cluster::{Cluster, ballot, commands, with_commits};
use quorate_machine::NodeId;

fn with_transfers() -> Config {
    Config {
        peer_window: 64,
        queue: 8,
        heartbeats: true,
        resend: true,
        pre_vote: true,
        rejects: true,
        ..with_commits()
    }
}

fn to(node: u16) -> Request<u32> {
    Request::Transfer { to: NodeId(node) }
}

#[test]
fn a_leader_that_is_idle_hands_over_at_once() {
    let mut cluster = Cluster::new(with_transfers());
    cluster.elect(0);
    cluster.submit(0, 0);
    cluster.deliver_all();
    let asked = cluster.ask(0, to(2));
    cluster.deliver_all();
    assert_eq!(
        cluster.replica(2).standing(),
        ReplicaRole::Leader,
        "the successor needs no timeout and no pre-vote"
    );
    assert_eq!(cluster.replies[&asked], Response::Transferred { leader: Some(NodeId(2)) });
    cluster.submit(2, 1);
    cluster.deliver_all();
    assert_eq!(cluster.history.learned[0], commands(0..2));
}

#[test]
fn a_leader_hands_over_although_the_report_that_its_successor_has_caught_up_is_lost() {
    let mut cluster = Cluster::new(with_transfers());
    cluster.elect(0);
    cluster.submit(0, 0);
    cluster.deliver_among(&[0, 1]);
    cluster.lose_all();
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_where(|(.., message)| !matches!(message, Message::CatchUp { from: Slot(1) }));
    cluster.lose_all();
    assert_eq!(cluster.replica(2).chosen(), Slot(1));

    let asked = cluster.ask(0, to(2));
    for _ in 0..2 {
        cluster.timer(0, TimerKind::Resend);
        cluster.deliver_all();
    }
    assert_eq!(cluster.reply(asked), Some(&Response::Transferred { leader: Some(NodeId(2)) }));
}

#[test]
fn a_leader_finishes_accepted_commands_before_it_hands_over() {
    let mut cluster = Cluster::new(Config { window: 2, ..with_transfers() });
    cluster.elect(0);
    cluster.submit_all(0, 0..5);
    cluster.ask(0, to(1));
    assert_eq!(cluster.submit(0, 9), Response::NotLeader { leader: Some(NodeId(1)) });
    assert!(!cluster.sent.iter().any(|(.., m)| matches!(m, Message::TimeoutNow { .. })));
    cluster.deliver_where(|(from, to, _)| from.0 != 1 && to.0 != 1);
    assert_eq!(cluster.replica(0).chosen(), Slot(5), "chosen without the successor");
    assert!(
        !cluster.sent.iter().any(|(.., m)| matches!(m, Message::TimeoutNow { .. })),
        "the successor has not caught up"
    );
    cluster.deliver_all();
    assert_eq!(cluster.replica(1).standing(), ReplicaRole::Leader);
    assert_eq!(cluster.replica(1).proposed(), Some((Slot(5), Slot(5))), "nothing to repair");
}

#[test]
fn a_transfer_waits_until_the_successor_confirms_its_catch_up() {
    let mut cluster = Cluster::new(with_transfers());
    cluster.elect(0);
    cluster.submit(0, 0);
    cluster.deliver_among(&[0, 2]);
    cluster.network.retain(|(.., message)| !matches!(message, Message::Accept { .. }));
    cluster.ask(0, to(1));
    let sent_timeout_now =
        |cluster: &Cluster| cluster.sent.iter().any(|(.., m)| matches!(m, Message::TimeoutNow { .. }));
    cluster.deliver_where(|(.., message)| !matches!(message, Message::Learn { .. }));
    assert!(cluster.network.iter().any(|(.., m)| matches!(m, Message::Learn { .. })), "catch-up was sent");
    assert!(!sent_timeout_now(&cluster), "the catch-up is still in flight, and may be lost");
    cluster.lose_all();
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert!(sent_timeout_now(&cluster));
    assert_eq!(cluster.replica(1).standing(), ReplicaRole::Leader);
    assert_eq!(cluster.history.learned[1], commands(0..1));
}

#[test]
fn a_transfer_times_out_if_the_successor_does_not_take_over() {
    let mut cluster = Cluster::new(with_transfers());
    cluster.elect(0);
    cluster.crash(2, 0);
    let asked = cluster.ask(0, to(2));
    let again = cluster.ask(0, to(1));
    assert_eq!(cluster.replies[&again], Response::NotTransferred, "only one transfer runs at a time");
    cluster.deliver_all();
    assert!(cluster.driver(0).armed().contains(&TimerKind::Election));
    cluster.timer(0, TimerKind::Election);
    assert_eq!(cluster.replies[&asked], Response::NotTransferred);
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
    assert_eq!(cluster.submit(0, 1), Response::Queued { slot: Slot(0) }, "the leader accepts commands again");
}

#[test]
fn a_lost_timeout_now_message_is_resent() {
    let mut cluster = Cluster::new(with_transfers());
    cluster.elect(0);
    cluster.ask(0, to(1));
    cluster.lose_all();
    cluster.timer(0, TimerKind::Resend);
    cluster.deliver_all();
    assert_eq!(cluster.replica(1).standing(), ReplicaRole::Leader);
}

#[test]
fn a_transfer_to_self_an_observer_or_an_unknown_node_is_rejected() {
    let mut cluster = Cluster::new(Config { observers: 1, ..with_transfers() });
    cluster.elect(0);
    for node in [0, 3, 7] {
        let asked = cluster.ask(0, to(node));
        assert_eq!(cluster.replies[&asked], Response::NotTransferred, "to {node}");
    }
    let asked = cluster.ask(1, to(2));
    assert_eq!(cluster.replies[&asked], Response::NotLeader { leader: Some(NodeId(0)) });
    let mut cluster = Cluster::new(with_commits());
    cluster.elect(0);
    let asked = cluster.ask(0, to(1));
    assert_eq!(cluster.replies[&asked], Response::NotTransferred, "a transfer needs `peer_window`");
}

#[test]
fn a_stale_timeout_now_message_does_not_depose_the_leader() {
    let mut cluster = Cluster::new(with_transfers());
    cluster.elect(0);
    cluster.elect(1);
    cluster.deliver((NodeId(0), NodeId(2), Message::TimeoutNow { ballot: ballot(1, 0) }));
    cluster.deliver_all();
    assert_eq!(cluster.replica(1).standing(), ReplicaRole::Leader);
}

#[test]
fn a_follower_stops_at_once_and_still_votes() {
    let mut cluster = Cluster::new(with_transfers());
    cluster.elect(0);
    cluster.crash(1, 0);
    let asked = cluster.ask(2, Request::Stop);
    assert_eq!((&cluster.replies[&asked], &cluster.history.stopped), (&Response::Stopping, &vec![2]));
    cluster.submit(0, 0);
    cluster.deliver_all();
    assert_eq!(cluster.replica(0).chosen(), Slot(1), "a stopped replica's vote counts");
    cluster.timer(2, TimerKind::Election);
    cluster.deliver((NodeId(0), NodeId(2), Message::TimeoutNow { ballot: ballot(1, 0) }));
    assert_eq!(cluster.replica(2).standing(), ReplicaRole::Follower, "a stopped replica never campaigns");
    cluster.ask(2, Request::Stop);
    assert_eq!(cluster.history.stopped, [2], "`Stopped` is published once");
    cluster.crash(2, 0);
    cluster.restart(2);
    assert!(
        cluster.driver(2).armed().contains(&TimerKind::Election),
        "a stopped replica must arm its election timer after a restart"
    );
}

#[test]
fn a_stopped_follower_does_not_help_to_depose_a_leader_that_it_hears() {
    let mut cluster = Cluster::new(with_transfers());
    cluster.elect(0);
    cluster.ask(2, Request::Stop);
    cluster.timer(1, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.replica(0).standing(), ReplicaRole::Leader);
}

#[test]
fn a_stopped_follower_grants_pre_votes_so_that_another_replica_can_be_elected() {
    let mut cluster = Cluster::new(with_transfers());
    cluster.elect(0);
    cluster.ask(2, Request::Stop);
    cluster.crash(0, 0);
    cluster.timer(2, TimerKind::Election);
    cluster.timer(1, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.replica(1).standing(), ReplicaRole::Leader);
}

#[test]
fn a_stopping_leader_finishes_its_commands_and_hands_over_leadership() {
    let mut cluster = Cluster::new(Config { window: 2, ..with_transfers() });
    cluster.elect(0);
    cluster.submit_all(0, 0..5);
    cluster.ask(0, Request::Stop);
    assert!(cluster.history.stopped.is_empty());
    assert_eq!(cluster.submit(0, 9), Response::NotLeader { leader: None });
    cluster.deliver_where(|(from, to, _)| from.0 != 1 && to.0 != 1);
    assert_eq!(cluster.history.learned[0], commands(0..5), "all accepted commands are chosen");
    assert_eq!(cluster.replica(2).standing(), ReplicaRole::Leader, "the most up-to-date peer takes over");
    assert_eq!(cluster.history.stopped, [0]);
    assert!(
        cluster.driver(0).armed().iter().eq([&TimerKind::Election]),
        "only the timer of a follower is left"
    );
}

#[test]
fn a_stopping_leader_steps_down_even_if_no_successor_takes_over() {
    let mut cluster = Cluster::new(with_transfers());
    cluster.elect(0);
    cluster.submit(0, 0);
    cluster.deliver_all();
    cluster.submit(0, 1);
    cluster.ask(0, Request::Stop);
    cluster.timer(0, TimerKind::Election);
    assert!(cluster.history.stopped.is_empty(), "a command is still in flight");
    cluster.deliver_where(|(.., m)| !matches!(m, Message::TimeoutNow { .. }));
    assert!(cluster.history.stopped.is_empty());
    cluster.timer(0, TimerKind::Election);
    assert_eq!(cluster.history.stopped, [0]);
    assert_eq!(cluster.history.learned[0], commands(0..2));
}

#[test]
fn a_candidate_and_a_single_replica_cluster_stop_immediately() {
    let mut cluster = Cluster::new(with_commits());
    cluster.timer(0, TimerKind::Election);
    cluster.ask(0, Request::Stop);
    cluster.deliver_all();
    assert_eq!((cluster.replica(0).standing(), &cluster.history.stopped), (ReplicaRole::Follower, &vec![0]));
    let mut cluster = Cluster::new(Config::new(1));
    cluster.elect(0);
    cluster.submit(0, 0);
    cluster.ask(0, Request::Stop);
    assert_eq!(cluster.history.stopped, [0]);
}

#[test]
fn an_idle_leader_hands_over_to_a_peer_that_is_alive() {
    for dead in 1..5 {
        let mut cluster = Cluster::new(Config::new(5));
        cluster.elect(0);
        cluster.submit(0, 0);
        cluster.deliver_all();

        // The dead peer has every slot, and has answered in this period. The first probes are lost.
        cluster.ask(0, Request::Stop);
        cluster.lose_all();
        cluster.timer(0, TimerKind::Resend);
        cluster.deliver_where(|(_, to, _)| to.0 != dead);

        assert!((1..5).any(|node| cluster.replica(node).standing() == ReplicaRole::Leader), "{dead} is dead");
        assert_eq!(cluster.history.stopped, [0]);
    }
}
