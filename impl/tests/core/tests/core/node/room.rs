//! Disks with little space.

use crate::node::cluster::{create_with, data, delete};
use crate::node::fleet::Fleet;
use crate::node::policy::restart;
use quorate_core::lock::{self, Lifetime};
use quorate_core::node::{ClientRequest, DiskSpace, FORMAT, Request};
use quorate_machine::NodeId;

/// It has room for 15,000 bytes of data.
const SMALL: u64 = 64_000;
const LARGE: u64 = 1 << 30;

fn fleet_with(free: &[u64]) -> Fleet {
    let mut fleet = Fleet::new(3);
    restart(&mut fleet, 2, |_| {});
    for (node, free) in (0..).zip(free) {
        fleet.inner.ask(node, Request::DiskSpace(DiskSpace::new(0, *free)));
    }
    fleet.run(6);
    fleet
}

fn create(path: &str) -> ClientRequest {
    create_with(path, data(&[0; 9000]), Lifetime::Persistent)
}

#[test]
fn growth_is_refused_in_order_once_no_majority_has_room() {
    let mut fleet = fleet_with(&[SMALL, SMALL, LARGE]);
    let (client, _) = fleet.connect(2);
    for request in [create("/a"), create("/b"), delete("/a"), create("/c")] {
        fleet.send(client, request);
    }
    fleet.run(1);

    let is_refused: Vec<bool> =
        fleet.replies(client).iter().map(|body| *body == lock::Error::QuotaExceeded.into()).collect();
    assert_eq!(is_refused, [false, true, false, false]);
    assert!(fleet.has(0, "/c") && !fleet.has(0, "/b"));
}

#[test]
fn a_peer_that_reports_nothing_counts_as_having_room() {
    assert_eq!(fleet_with(&[SMALL]).node(0).disk_limit(), None);
}

#[test]
fn a_full_node_stands_aside_only_while_the_others_are_a_majority() {
    let mut fleet = fleet_with(&[SMALL, LARGE, LARGE]);
    let (client, _) = fleet.connect(1);
    fleet.write_all(client, [create("/a"), create("/b")]);
    fleet.run(10);
    fleet.write_all(client, [create("/c")]);
    assert!(fleet.node(1).is_disk_full(NodeId(0)) && !fleet.has(0, "/c"));

    fleet.kill(2);
    fleet.run(45);
    let (client, _) = fleet.connect(1);
    assert_eq!(fleet.call(client, create("/d")), lock::Error::QuotaExceeded.into());
    fleet.write_all(client, [delete("/a")]);
}

#[test]
fn the_limit_holds_while_the_other_voters_are_silent() {
    let mut fleet = fleet_with(&[SMALL; 3]);
    fleet.kill(1);
    fleet.kill(2);
    fleet.run(45);
    assert_eq!(fleet.node(0).disk_limit(), Some(15_000));
}

#[test]
fn a_new_connection_brings_a_report_before_the_next_tick() {
    let mut fleet = Fleet::new(3);
    restart(&mut fleet, 2, |_| {});
    fleet.inner.ask(1, Request::DiskSpace(DiskSpace::new(0, SMALL)));
    fleet.inner.ask(1, Request::PeerFormat(NodeId(0), Some(FORMAT)));
    fleet.settle();
    assert_eq!(fleet.node(0).disk_space(NodeId(1)), Some(DiskSpace::new(0, SMALL)));
}
