use super::*;
use quorate_core::node::Fault;
use quorate_machine::NodeId;
use std::time::Duration;

fn healthy() -> Status {
    Status { id: 1, is_voter: true, is_admitted: true, is_ready: true, ..Status::default() }
}

fn with_disk(sync_ms: u64, pending_ms: u64) -> Status {
    let sync_time = Duration::from_millis(sync_ms);
    Status { sync_time, pending_sync: Duration::from_millis(pending_ms), ..healthy() }
}

fn report(status: Status) -> PeerReport {
    PeerReport::Vitals(status.vitals())
}

/// The judgement of server 1, which is connected to the voters 2 and 3.
fn judge(own: Status, reports: [PeerReport; 2]) -> Health {
    let links = [2, 3].map(|id| PeerStatus {
        node: NodeId(id),
        id: id.into(),
        is_voter: true,
        problem: None,
        sent_bytes: 0,
        queued_bytes: 0,
        dropped: 0,
        health: None,
        disk: Default::default(),
    });
    Health::judge(&own, &links, |peer| reports[peer.id as usize - 2])
}

#[test]
fn a_server_and_its_peers_name_the_same_cause() {
    // The status, its cause, and the voters that may still fail.
    let cases = [
        (healthy(), None, 1),
        (with_disk(2, 999), None, 1),
        (with_disk(2, 3_999), Some(Cause::SlowDisk), 1),
        (with_disk(2, 4_000), Some(Cause::HungDisk), 0),
        (with_disk(6_000, 7_000), Some(Cause::SlowDisk), 1),
        (with_disk(600_000, 20_000), Some(Cause::HungDisk), 0),
        (Status { is_ready: false, ..with_disk(2, 15_000) }, Some(Cause::HungDisk), 0),
        (Status { is_ready: false, ..healthy() }, Some(Cause::NoLeader), 1),
        (Status { is_admitted: false, ..healthy() }, Some(Cause::NoVote), 0),
        (Status { is_stopping: true, ..healthy() }, Some(Cause::Stopping), 0),
        (Status { receiving: Some((1, 2)), ..healthy() }, Some(Cause::CatchingUp), 1),
        (Status { fault: Some(Fault::Diverged), ..healthy() }, Some(Cause::Diverged), 0),
        (Status { fault: Some(Fault::Forgotten(NodeId(3))), ..healthy() }, Some(Cause::Forgotten), 0),
    ];

    for (status, cause, spare) in cases {
        let inside = judge(status, [report(healthy()); 2]);
        let outside = judge(healthy(), [report(status), report(healthy())]);

        assert_eq!(inside.problem.as_ref().map(|problem| problem.cause), cause);
        assert_eq!(outside.peers[0].cause(), cause);
        assert_eq!(inside.not_ready_reason().is_none(), outside.peers[0].is_healthy(), "{cause:?}");
        assert_eq!(inside.tolerance().spare(), Some(spare), "{cause:?}");
        assert_eq!(outside.tolerance().spare(), Some(spare), "{cause:?}");
        assert_eq!(outside.not_ready_reason(), None, "{cause:?}");
    }
}

#[test]
fn a_cluster_of_slow_disks_is_ready() {
    for slow in [with_disk(2, 2_500), with_disk(2_500, 0), with_disk(2_500, 2_600)] {
        let health = judge(slow, [report(slow); 2]);

        assert_eq!(health.own.cause(), Some(Cause::SlowDisk));
        assert_eq!(health.not_ready_reason(), None);
        assert_eq!(health.tolerance().describe(), "3 of 3 voters vote, so 1 may fail");
    }
}

#[test]
fn the_quota_is_reached_once_a_large_value_no_longer_fits() {
    let warning = |stored_bytes| {
        let status = Status { quota: Some(100_000_000), stored_bytes, ..healthy() };
        judge(status, [report(healthy()); 2]).problem.map(|problem| problem.text).unwrap_or_default()
    };

    assert_eq!(warning(89_000_000), "");
    assert!(warning(98_000_000).starts_with("90 % or more"));
    assert!(warning(99_000_000).contains("is reached"));
}

#[test]
fn a_lost_quorum_names_each_missing_voter() {
    let waiting = Status { is_ready: false, ..healthy() };
    let health = judge(waiting, [PeerReport::Silent, report(with_disk(2, 15_000))]);

    let expected = "no quorum: 1 of 3 voters are available, and 2 are needed; unreachable: server 2 (no answer), \
                    server 3 (hung disk: a sync has not finished within 4 s)";
    assert_eq!(health.not_ready_reason(), Some(&*format!("{expected}. {WITHOUT_MAJORITY}")));
}

#[test]
fn an_ignored_poll_does_not_hide_a_hung_disk() {
    let hung = report(with_disk(2, 15_000));

    assert_eq!(hung.with_poll(None), hung);
    assert_eq!(report(healthy()).with_poll(None), PeerReport::Silent);
}

#[test]
fn a_peer_that_has_just_connected_counts_as_voting() {
    let health = judge(healthy(), [PeerReport::Unknown, PeerReport::Silent]);

    assert_eq!(health.voting_peers(), 1);
    assert_eq!(health.peers[0].cause(), None);
}

#[test]
fn only_a_serving_majority_is_a_reason_to_empty_a_directory() {
    for fault in [Fault::Diverged, Fault::RepeatedStart] {
        let quarantined = Status { fault: Some(fault), is_admitted: false, is_ready: false, ..healthy() };
        let advice = |third| judge(quarantined, [report(healthy()), third]).problem.unwrap().text;
        assert!(advice(report(healthy())).contains("with an empty one"));

        let emptied = Status { is_admitted: false, ..healthy() };
        for third in [report(quarantined), report(emptied), PeerReport::Silent, PeerReport::Unknown] {
            assert!(advice(third).ends_with(WITHOUT_MAJORITY) && !advice(third).contains("empty"));
        }
    }
}
