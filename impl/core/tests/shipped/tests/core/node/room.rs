//! Disks with little space.

use crate::node::cluster::{create_with, data, delete, set};
use crate::node::fleet::Fleet;
use crate::node::policy::{login, restart, restrict};
use quorate_core::lock::{self, Lifetime};
use quorate_core::node::{Body, ClientRequest, DiskSpace, FORMAT, Message, Request};
use quorate_machine::NodeId;

/// It has room for 15,000 bytes of data.
const SMALL: u64 = 64_000;
const LARGE: u64 = 1 << 30;
const RESERVE: u64 = 16_000;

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
fn an_access_list_is_weighed_with_the_users_that_auth_stands_for() {
    let mut fleet = fleet_with(&[SMALL, SMALL, LARGE]);
    let (client, _) = fleet.connect(2);
    fleet.write_all(client, [create("/a")]);
    let request = || ClientRequest::Write(restrict("/a"));

    fleet.call(client, login("alice"));
    fleet.write_all(client, [request()]);
    for user in 0..8 {
        fleet.call(client, login(&format!("{user:01000}")));
    }
    assert_eq!(fleet.call(client, request()), lock::Error::QuotaExceeded.into());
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

#[test]
fn a_node_that_has_caught_up_needs_no_room_for_deleted_data() {
    let mut fleet = fleet_with(&[LARGE; 3]);
    let (client, _) = fleet.connect(0);
    fleet.write_all(client, [create("/a"), create("/b"), create("/c")]);
    fleet.write_all(client, [delete("/a"), delete("/b"), delete("/c")]);
    fleet.run(6);

    // The peers' logs still hold the data.
    let follower = (fleet.node(0).leader().unwrap().0 + 1) % 3;
    fleet.inner.ask(follower, Request::DiskSpace(DiskSpace::new(0, SMALL)));
    assert!(!fleet.node(follower).is_disk_full(NodeId(follower)));
}

#[test]
fn a_burst_during_a_snapshot_is_written_only_as_far_as_it_fits() {
    let mut fleet = Fleet::new(3);
    restart(&mut fleet, 2, |config| config.capture_chunks = 1);
    let NodeId(leader) = fleet.node(0).leader().unwrap();
    let small = (leader + 1) % 3;
    let large = (leader + 2) % 3;
    let (client, _) = fleet.connect(leader);
    fleet.inner.ask(small, Request::DiskSpace(DiskSpace::new(0, SMALL)));
    let before = fleet.node(small).replica().durable().end().0;

    // The first write starts a snapshot on the small disk, which syncs nothing meanwhile.
    fleet.inner.sync_at_once = false;
    for _ in 0..10 {
        fleet.send(client, set("/", data(&[0; 9000])));
        for node in [leader, large] {
            fleet.settle();
            let unsynced = fleet.inner.unsynced(node);
            fleet.inner.sync(node, unsynced);
        }
        fleet.settle();
    }
    assert_eq!(fleet.replies(client).len(), 10);

    // The snapshot needs room for one value, and each later entry for two.
    let written = fleet.node(small).replica().durable().end().0 - before;
    assert!((2..=4).contains(&written), "{written} entries were written");

    for _ in 0..20 {
        fleet.inner.ask(small, Request::DiskSpace(DiskSpace::new(0, SMALL)));
        fleet.run(1);
    }
    assert_eq!(fleet.applied(small), fleet.applied(leader));
}

#[test]
fn a_catch_up_that_is_larger_than_the_disk_proceeds_in_parts() {
    let mut fleet = fleet_with(&[LARGE; 3]);
    let NodeId(leader) = fleet.node(0).leader().unwrap();
    let small = (leader + 1) % 3;
    let (client, _) = fleet.connect(leader);

    let before = fleet.applied(leader);
    fleet.isolated = Some(small);
    fleet.write_all(client, (0..10).map(|_| set("/", data(&[0; 9000]))));

    fleet.inner.ask(small, Request::DiskSpace(DiskSpace::new(0, SMALL)));
    fleet.isolated = None;
    fleet.run(5);

    let written = fleet.applied(small) - before;
    assert!((1..=7).contains(&written), "{written} entries were written");

    // Snapshots free the space again.
    for _ in 0..20 {
        fleet.inner.ask(small, Request::DiskSpace(DiskSpace::new(0, SMALL)));
        fleet.run(1);
    }
    assert_eq!(fleet.applied(small), fleet.applied(leader));
}

#[test]
fn a_batch_that_is_larger_than_the_disk_is_accepted_in_parts() {
    let mut fleet = fleet_with(&[LARGE; 3]);
    let NodeId(leader) = fleet.node(0).leader().unwrap();
    let small = (leader + 1) % 3;
    let (client, _) = fleet.connect(leader);
    fleet.kill((leader + 2) % 3);

    fleet.isolated = Some(small);
    for _ in 0..10 {
        fleet.send(client, set("/", data(&[0; 9000])));
    }
    fleet.settle();
    fleet.isolated = None;

    for _ in 0..30 {
        fleet.inner.ask(small, Request::DiskSpace(DiskSpace::new(0, SMALL)));
        fleet.run(1);
    }
    assert_eq!(fleet.replies(client).len(), 10);
}

#[test]
fn nodes_that_get_no_new_measurement_go_on_writing() {
    let mut fleet = fleet_with(&[SMALL; 3]);
    let (client, _) = fleet.connect(0);

    for write in 0..40 {
        fleet.send(client, set("/", data(&[0; 9000])));
        fleet.run(3);
        assert_eq!(fleet.replies(client).len(), 1, "write {write}");
    }
}

/// Three nodes with a reserve and two large znodes, whose disks then have this many free bytes.
fn filled_fleet(free: [u64; 3]) -> Fleet {
    let mut fleet = Fleet::new(3);
    restart(&mut fleet, 2, |config| config.disk_reserve_bytes = RESERVE);
    let (client, _) = fleet.connect(0);
    fleet.write_all(client, [create("/a"), create("/b")]);
    measure(&mut fleet, free);
    fleet
}

fn measure(fleet: &mut Fleet, free: [u64; 3]) {
    for (node, free) in (0..).zip(free) {
        fleet.inner.ask(node, Request::DiskSpace(DiskSpace::new(20_000, free)));
    }
    fleet.run(6);
}

#[test]
fn an_overwrite_that_needs_the_reserve_is_refused_and_holds_up_no_delete() {
    let mut fleet = filled_fleet([RESERVE; 3]);
    let (client, _) = fleet.connect(1);
    fleet.send(client, set("/a", data(&[1; 9000])));
    fleet.send(client, delete("/b"));
    fleet.run(1);

    let replies = fleet.replies(client);
    assert_eq!(replies[0], lock::Error::QuotaExceeded.into());
    assert!(matches!(replies[1], Body::Written(_)), "{replies:?}");
    assert!(!fleet.node(1).is_disk_full(NodeId(1)));

    // The refused write has no place in the log that it could take later.
    let applied = fleet.applied(1);
    measure(&mut fleet, [LARGE; 3]);
    assert_eq!((fleet.applied(1), fleet.node(1).pending()), (applied, 0));
    fleet.write_all(client, [set("/a", data(&[2; 9000]))]);
}

#[test]
fn a_node_reports_a_full_disk_once_no_majority_has_room_for_a_delete() {
    let mut fleet = filled_fleet([LARGE; 3]);
    let (client, _) = fleet.connect(0);
    measure(&mut fleet, [LARGE, 500, 500]);
    assert!(fleet.node(0).is_disk_full(NodeId(0)));
    assert_eq!(fleet.call(client, delete("/a")), lock::Error::QuotaExceeded.into());

    measure(&mut fleet, [LARGE, RESERVE, 500]);
    assert!(!fleet.node(0).is_disk_full(NodeId(0)));
    fleet.write_all(client, [delete("/a")]);
}

#[test]
fn a_leader_hands_over_if_only_the_others_have_room_for_a_write() {
    let mut fleet = fleet_with(&[LARGE; 3]);
    let NodeId(leader) = fleet.node(0).leader().unwrap();
    let (client, _) = fleet.connect((leader + 1) % 3);

    // The data still fits on the leader's disk, so only the write can show that it is too small.
    fleet.inner.ask(leader, Request::DiskSpace(DiskSpace::new(0, 8_000)));
    fleet.run(6);
    assert_eq!(fleet.node(0).leader(), Some(NodeId(leader)));

    fleet.send(client, create("/a"));
    fleet.run(10);
    assert!(matches!(fleet.replies(client)[..], [Body::Written(_)]));
    assert!(fleet.node(leader).is_disk_full(NodeId(leader)));
}

#[test]
fn a_node_that_lacked_room_for_an_entry_serves_as_soon_as_space_returns() {
    let mut fleet = fleet_with(&[LARGE; 3]);
    let NodeId(leader) = fleet.node(0).leader().unwrap();
    let small = (leader + 1) % 3;
    let (client, _) = fleet.connect(leader);

    fleet.inner.ask(small, Request::DiskSpace(DiskSpace::new(0, 8_000)));
    fleet.write_all(client, [create("/a")]);
    assert!(fleet.node(small).is_disk_full(NodeId(small)));

    fleet.inner.ask(small, Request::DiskSpace(DiskSpace::new(0, LARGE)));
    assert!(!fleet.node(small).is_disk_full(NodeId(small)));
}

#[test]
fn the_waiting_writes_of_a_closed_connection_never_take_effect() {
    let mut fleet = filled_fleet([LARGE; 3]);
    let (client, _) = fleet.connect(1);
    measure(&mut fleet, [LARGE, 500, LARGE]);
    fleet.send(client, set("/a", data(&[1; 9000])));
    fleet.send(client, delete("/b"));
    fleet.transmit(client, Message::Closed(client.on));

    // The overwrite would now be refused unseen, and the delete would execute without it.
    measure(&mut fleet, [RESERVE; 3]);
    fleet.run(20);
    assert_eq!(fleet.node(1).pending(), 0);
    assert!(fleet.has(0, "/b"));
}

#[test]
fn the_waiting_writes_before_a_close_execute_although_the_client_has_left() {
    let mut fleet = filled_fleet([LARGE; 3]);
    let (client, session) = fleet.connect(1);
    measure(&mut fleet, [LARGE, 500, LARGE]);
    fleet.send(client, delete("/b"));
    fleet.send(client, ClientRequest::Close);
    fleet.transmit(client, Message::Closed(client.on));
    assert_eq!(fleet.node(1).pending(), 2);

    measure(&mut fleet, [LARGE; 3]);
    fleet.run(10);
    assert!(!fleet.has(0, "/b"));
    assert_eq!(fleet.node(0).state().session(session), None);
}

#[test]
fn a_leader_reports_a_full_disk_while_its_next_entry_fits_on_no_majority() {
    let mut fleet = filled_fleet([LARGE; 3]);
    let NodeId(leader) = fleet.node(0).leader().unwrap();
    let (client, _) = fleet.connect((leader + 1) % 3);

    // The followers' disks fill just after the write has got its sequence number.
    fleet.send(client, set("/a", data(&[1; 9000])));
    measure(&mut fleet, [0, 1, 2].map(|node| if node == leader { LARGE } else { 5_000 }));
    assert_eq!(fleet.replies(client), []);
    assert!(fleet.node(leader).is_disk_full(NodeId(leader)));

    measure(&mut fleet, [LARGE; 3]);
    fleet.run(20);
    assert_eq!(fleet.node((leader + 1) % 3).pending(), 0);
    assert!(!fleet.node(leader).is_disk_full(NodeId(leader)));
}

#[test]
fn a_leader_hands_over_if_a_numbered_write_fits_only_the_reserves_of_the_others() {
    let mut fleet = filled_fleet([LARGE; 3]);
    let NodeId(leader) = fleet.node(0).leader().unwrap();
    let (client, _) = fleet.connect((leader + 1) % 3);

    // The leader learns of the fill before the write arrives, and the client's node only after it has numbered it.
    let free = [0, 1, 2].map(|node| if node == leader { 5_000 } else { RESERVE });
    fleet.isolated = Some(client.node);
    for node in [(leader + 2) % 3, leader] {
        fleet.inner.ask(node, Request::DiskSpace(DiskSpace::new(20_000, free[usize::from(node)])));
        fleet.settle();
    }
    fleet.isolated = None;
    fleet.send(client, set("/a", data(&[1; 9000])));
    measure(&mut fleet, free);
    fleet.run(10);
    assert!(matches!(fleet.replies(client)[..], [Body::Written(_)]));
}
