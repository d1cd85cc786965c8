//! Linearizable reads: what they wait for, and how they fail when leadership is lost.

use quorate_core::paxos::{Config, Message, ReplicaRole, Request, Response, Slot, TimerKind};
use quorate_core_tests::paxos::cluster::{Cluster, ballot, bare, with_commits};
use quorate_machine::{NodeId, RequestId};

fn reading() -> Config {
    Config { reads: 3, ..with_commits() }
}

fn confirmed(index: u64) -> Option<Response> {
    Some(Response::Confirmed { index: Slot(index) })
}

fn answer(cluster: &Cluster, id: RequestId) -> Option<Response> {
    cluster.replies.get(&id).cloned()
}

fn probes(cluster: &Cluster) -> Vec<(u16, u64)> {
    let round = |m: &Message<u32>| if let Message::Probe { round, .. } = m { Some(*round) } else { None };
    cluster.sent.iter().filter_map(|(_, to, m)| Some((to.0, round(m)?))).collect()
}

#[test]
fn a_read_gets_its_index_once_a_quorum_confirms_the_leader() {
    let mut cluster = Cluster::new(reading());
    cluster.elect(0);
    cluster.submit_all(0, 0..3);
    cluster.deliver_all();
    let read = cluster.ask(0, Request::Confirm);
    assert_eq!(answer(&cluster, read), None, "no peer has replied to the probe yet");
    cluster.deliver_among(&[0, 2]);
    assert_eq!(answer(&cluster, read), confirmed(3));
}

#[test]
fn a_single_replica_confirms_a_read_immediately() {
    let mut cluster = Cluster::new(Config { reads: 3, ..Config::bare(1, 4) });
    cluster.elect(0);
    cluster.submit(0, 0);
    let read = cluster.ask(0, Request::Confirm);
    assert_eq!(answer(&cluster, read), confirmed(1));
}

/// Guards against defect P23 (stale reads): a partitioned leader does not know which values a newer leader
/// has got chosen.
#[test]
fn a_partitioned_leader_confirms_no_read() {
    let mut cluster = Cluster::new(reading());
    cluster.elect(0);
    cluster.elect_among(1, &[1, 2]);
    cluster.submit(1, 7);
    cluster.deliver_among(&[1, 2]);
    assert_eq!(cluster.replica(1).chosen(), Slot(1));
    let read = cluster.ask(0, Request::Confirm);
    assert_eq!(
        cluster.replica(0).standing(),
        ReplicaRole::Leader,
        "replica 0 does not know that it was deposed"
    );
    cluster.deliver_where(|(.., m)| matches!(m, Message::Probe { .. } | Message::Alive { .. }));
    assert_eq!(answer(&cluster, read), None, "replicas with a higher promise do not confirm");
    cluster.deliver_all();
    assert_eq!(answer(&cluster, read), Some(Response::NotLeader { leader: Some(NodeId(1)) }));
    let read = cluster.ask(1, Request::Confirm);
    cluster.deliver_all();
    assert_eq!(answer(&cluster, read), confirmed(1));
}

#[test]
fn a_probe_reply_from_before_a_read_does_not_confirm_it() {
    let mut cluster = Cluster::new(reading());
    cluster.elect(0);
    let first = cluster.ask(0, Request::Confirm);
    cluster.deliver_where(|(_, to, m)| matches!(m, Message::Probe { .. }) && to.0 == 2);
    // Replica 2 has replied to the probe. It then promises a higher ballot to replica 1, and replica 1 gets a
    // value chosen.
    cluster.elect_among(1, &[1, 2]);
    cluster.submit(1, 7);
    cluster.deliver_among(&[1, 2]);
    let second = cluster.ask(0, Request::Confirm);
    cluster.deliver_where(|(.., m)| matches!(m, Message::Alive { .. }));
    assert_eq!(answer(&cluster, first), confirmed(0), "nothing was chosen when the first read arrived");
    assert_eq!(answer(&cluster, second), None, "the second read must wait for its own probe round");
    cluster.deliver((NodeId(2), NodeId(0), Message::Alive { ballot: ballot(1, 0), round: 1 }));
    assert_eq!(answer(&cluster, second), None, "a duplicate reply from the first round does not count");
    cluster.deliver_all();
    assert_eq!(answer(&cluster, second), Some(Response::NotLeader { leader: Some(NodeId(1)) }));
}

#[test]
fn reads_that_arrive_during_a_probe_round_share_the_next_one() {
    let mut cluster = Cluster::new(reading());
    cluster.elect(0);
    let reads: Vec<_> = (0..3).map(|_| cluster.ask(0, Request::Confirm)).collect();
    let too_many = cluster.ask(0, Request::Confirm);
    assert_eq!(answer(&cluster, too_many), Some(Response::Full));
    assert_eq!(probes(&cluster), [(1, 1), (2, 1)]);
    cluster.deliver_all();
    assert_eq!(
        probes(&cluster),
        [(1, 1), (2, 1), (1, 2), (2, 2)],
        "expected one probe round for the first read, and one for the other reads"
    );
    assert!(reads.iter().all(|read| answer(&cluster, *read) == confirmed(0)));
}

/// The old leader may already have acknowledged a write that the new leader proposes again after phase 1. So
/// reads must wait until that write is chosen.
#[test]
fn a_new_leader_confirms_reads_only_after_recovered_values_are_chosen() {
    let mut cluster = Cluster::new(Config { reads: 3, ..bare() });
    cluster.elect(0);
    cluster.submit(0, 7);
    cluster.deliver_among(&[0, 1]);
    assert_eq!(cluster.replica(0).chosen(), Slot(1), "acknowledged to a client");
    cluster.lose_all();
    cluster.timer(1, TimerKind::Election);
    cluster.deliver_where(|(from, to, m)| {
        matches!(m, Message::Prepare { .. } | Message::Promise { .. }) && from.0 + to.0 == 3
    });
    assert_eq!((cluster.replica(1).standing(), cluster.replica(1).chosen()), (ReplicaRole::Leader, Slot(0)));
    let read = cluster.ask(1, Request::Confirm);
    cluster.deliver_where(|(.., m)| matches!(m, Message::Probe { .. } | Message::Alive { .. }));
    assert_eq!(answer(&cluster, read), None, "slot 0 is not known to be chosen");
    cluster.deliver_all();
    assert_eq!(answer(&cluster, read), confirmed(1));
    assert_eq!(cluster.replica(1).chosen(), Slot(1));
}

#[test]
fn a_probe_is_resent_to_peers_that_have_not_replied() {
    let config = Config { heartbeats: true, ..reading() };
    let mut cluster =
        Cluster::new(Config { replicas: 5, ..Config { quorums: Config::new(5).quorums, ..config } });
    cluster.elect(0);
    let read = cluster.ask(0, Request::Confirm);
    cluster.deliver_among(&[0, 1]);
    cluster.lose_all();
    cluster.timer(0, TimerKind::Heartbeat);
    assert_eq!(probes(&cluster)[4..], [(2, 1), (3, 1), (4, 1)]);
    cluster.deliver_all();
    assert_eq!(answer(&cluster, read), confirmed(0));
}

#[test]
fn an_unsynced_higher_promise_prevents_confirming_a_read() {
    let mut cluster = Cluster::new(reading());
    cluster.elect(0);
    cluster.sync_at_once = false;
    cluster.timer(1, TimerKind::Election);
    cluster.sync(1, 2);
    cluster.deliver_where(|(_, to, m)| matches!(m, Message::Prepare { .. }) && to.0 == 2);
    let read = cluster.ask(0, Request::Confirm);
    cluster.deliver_where(|(.., m)| matches!(m, Message::Probe { .. } | Message::Alive { .. }));
    assert_eq!(answer(&cluster, read), None);
}

#[test]
fn a_probe_suppresses_elections_and_followers_redirect_reads() {
    let config = Config { pre_vote: true, rejects: true, ..reading() };
    let mut cluster = Cluster::new(config);
    cluster.elect(0);
    cluster.timer(1, TimerKind::Election);
    cluster.lose_all();
    cluster.ask(0, Request::Confirm);
    cluster.deliver_all();
    cluster.timer(2, TimerKind::Election);
    cluster.deliver_all();
    assert_eq!(cluster.replica(0).promised(), ballot(1, 0), "after the probe, replica 1 grants no pre-vote");
    let read = cluster.ask(2, Request::Confirm);
    assert_eq!(answer(&cluster, read), Some(Response::NotLeader { leader: Some(NodeId(0)) }));
}

#[test]
fn a_read_is_rejected_as_full_when_reads_are_disabled() {
    let mut cluster = Cluster::new(bare());
    cluster.elect(0);
    let read = cluster.ask(0, Request::Confirm);
    assert_eq!(answer(&cluster, read), Some(Response::Full));
}
