//! The gate of the format, the replacement of emptied voters, and what a node records and serves around a crash.

use crate::node::cluster::create;
use crate::node::fleet::Fleet;
use quorate_core::catalog::Query;
use quorate_core::lock::Lifetime;
use quorate_core::node::inspect::label;
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency, FORMAT, Fault, Message, Request};
use quorate_machine::NodeId;

/// Restarts a node with the audit on.
fn upgrade(fleet: &mut Fleet, node: u16) {
    fleet.inner.config.audit_nonce = Some(fleet.inner.written.len() as u64);
    fleet.restart(node);
}

/// Tells all nodes the formats of all nodes.
fn connect(fleet: &mut Fleet, formats: [Option<u32>; 3]) {
    for node in fleet.up() {
        for (peer, format) in (0..).zip(formats) {
            fleet.inner.ask(node, Request::PeerFormat(NodeId(peer), format));
        }
    }
}

/// Three upgraded nodes, with their leader and a follower.
fn upgraded() -> (Fleet, u16, u16) {
    let mut fleet = Fleet::with(3, |config| config.read_only = true);
    for node in 0..3 {
        upgrade(&mut fleet, node);
    }
    connect(&mut fleet, [Some(FORMAT); 3]);
    fleet.run(10);

    let NodeId(leader) = fleet.node(0).leader().expect("a leader is elected");
    (fleet, leader, (leader + 1) % 3)
}

fn write(fleet: &mut Fleet, node: u16, path: &str) {
    let (client, _) = fleet.connect(node);
    fleet.write_all(client, [create(path, Lifetime::Persistent)]);
}

#[test]
fn the_format_rises_only_when_every_member_is_connected_and_reads_it() {
    let mut fleet = Fleet::new(3);
    upgrade(&mut fleet, 0);
    upgrade(&mut fleet, 1);
    fleet.kill(2);

    for third in [Some(0), None] {
        connect(&mut fleet, [Some(FORMAT), Some(FORMAT), third]);
        fleet.assert_voters(&[0, 1]);
        assert_eq!(fleet.node(0).state().format(), 0);
    }
    let mut sent = fleet.inner.sent.iter().filter(|(_, to, _)| *to == NodeId(2));
    assert!(sent.all(|(_, _, message)| !format!("{message:?}").contains("Statement")));

    upgrade(&mut fleet, 2);
    connect(&mut fleet, [Some(FORMAT); 3]);
    fleet.assert_voters(&[0, 1, 2]);
    assert_eq!(fleet.node(2).state().format(), FORMAT);
}

#[test]
fn the_wait_for_an_absent_voter_is_bounded() {
    let (mut fleet, ..) = upgraded();
    fleet.kill(2);
    upgrade(&mut fleet, 0);
    upgrade(&mut fleet, 1);
    connect(&mut fleet, [Some(FORMAT), Some(FORMAT), None]);

    fleet.run(19);
    assert!(!fleet.node(0).is_ready());
    fleet.assert_voters(&[0, 1]);
}

#[test]
fn two_starts_from_one_state_of_a_disk_are_told_apart() {
    let (mut fleet, _, follower) = upgraded();
    let copy = fleet.inner.disks[usize::from(follower)].clone();

    for is_second in [false, true] {
        fleet.inner.disks[usize::from(follower)] = copy.clone();
        upgrade(&mut fleet, follower);
        connect(&mut fleet, [Some(FORMAT); 3]);
        fleet.run(30);
        assert_eq!(matches!(fleet.node(follower).fault(), Some(Fault::Forgotten(_))), is_second);
    }
    assert!(!fleet.node(follower).is_read_only());
    assert_eq!(fleet.configuration(0), 0, "a quarantined server is not replaced");
}

#[test]
fn a_quarantined_server_refuses_reads_of_the_catalog() {
    let (mut fleet, _, follower) = upgraded();
    let copy = fleet.inner.disks[usize::from(follower)].clone();
    write(&mut fleet, follower, "/forgotten");
    fleet.inner.disks[usize::from(follower)] = copy;
    upgrade(&mut fleet, follower);
    connect(&mut fleet, [Some(FORMAT); 3]);
    fleet.run(5);

    for consistency in [Consistency::Stale, Consistency::Default] {
        let client = fleet.client(follower);
        let read = CatalogRequest::Read { query: Query::Nodes, consistency, seen: 0, cached: 0 };
        fleet.transmit(client, Message::CatalogCall(client.on, read.into()));
        fleet.run(1);
        assert_eq!(fleet.take(client), [Message::CatalogReply(client.on, CatalogReply::Interrupted)]);
    }
}

#[test]
fn an_emptied_voter_is_not_replaced_while_its_old_disk_speaks() {
    let (mut fleet, leader, follower) = upgraded();
    let mut sent = fleet.inner.sent.iter().filter(|(from, to, _)| from.0 == follower && to.0 == leader);
    let statement =
        sent.rfind(|(_, _, message)| format!("{message:?}").contains("Statement")).unwrap().clone();

    fleet.wipe(follower, false);
    connect(&mut fleet, [Some(FORMAT); 3]);
    for _ in 0..8 {
        fleet.inner.deliver(statement.clone());
        fleet.run(5);
    }
    assert!(fleet.node(follower).is_ready() && !fleet.node(follower).progress().votes);

    fleet.run(10);
    fleet.assert_voters(&[0, 1, 2]);
}

#[test]
fn after_a_crash_a_node_is_read_only_with_all_that_it_has_shown_or_not_at_all() {
    for ticks_before_the_crash in [0, 1] {
        let (mut fleet, _, follower) = upgraded();
        write(&mut fleet, follower, "/shown");
        fleet.run(ticks_before_the_crash);

        fleet.isolated = Some(follower);
        upgrade(&mut fleet, follower);
        fleet.run(21);
        assert_eq!(fleet.has(follower, "/shown"), ticks_before_the_crash > 0);
        assert_eq!(fleet.node(follower).is_read_only(), ticks_before_the_crash > 0);
    }
}

#[test]
fn a_restarted_node_takes_no_part_before_it_is_reviewed() {
    let (mut fleet, _, follower) = upgraded();
    upgrade(&mut fleet, follower);

    // Without a known format, no statements are exchanged.
    for format in [None, Some(FORMAT)] {
        for peer in 0..3 {
            fleet.inner.ask(peer, Request::PeerFormat(NodeId(follower), format));
            fleet.inner.ask(follower, Request::PeerFormat(NodeId(peer), format));
        }
        fleet.run(30);
        assert_eq!(fleet.node(follower).is_ready(), format.is_some());
    }
}

#[test]
fn an_unchosen_command_reveals_forgotten_starts_before_any_election() {
    for forgotten_starts in 0..3 {
        let (mut fleet, leader, follower) = upgraded();
        let copy = fleet.inner.disks[usize::from(follower)].clone();
        for _ in 0..forgotten_starts {
            upgrade(&mut fleet, follower);
            connect(&mut fleet, [Some(FORMAT); 3]);
            fleet.run(5);
        }

        // Only the leader votes for the follower's command.
        let end = fleet.node(leader).replica().durable().end();
        fleet.dial(follower, None);
        fleet.deliver_until(|it| it.node(leader).replica().durable().end() > end);
        fleet.inner.lose_all();

        // The restarts erase all other evidence.
        fleet.inner.disks[usize::from(follower)] = copy;
        for node in 0..3 {
            upgrade(&mut fleet, node);
        }
        connect(&mut fleet, [Some(FORMAT); 3]);
        fleet.settle();

        let expected = (forgotten_starts > 0).then_some(Fault::Forgotten(NodeId(leader)));
        assert_eq!(fleet.node(follower).fault(), expected, "after {forgotten_starts} starts");
    }
}

#[test]
fn the_label_of_a_statement_says_whether_its_sender_has_lost_its_vote() {
    let (mut fleet, leader, follower) = upgraded();
    fleet.wipe(follower, false);
    connect(&mut fleet, [Some(FORMAT); 3]);
    fleet.settle();

    for node in [leader, follower] {
        let sent = fleet.inner.sent.iter().filter(|(from, ..)| from.0 == node);
        let label =
            sent.map(|(.., message)| label::message(message)).rfind(|it| it.contains("Statement")).unwrap();
        assert_eq!(label.contains("no vote"), node == follower, "{label}");
    }
}
