//! Reads at a node without a quorum.

use crate::node::cluster::{Client, create, get, set_version, stat};
use crate::node::fleet::{Fleet, id};
use quorate_core::lock::{Lifetime, SessionId, Zxid};
use quorate_core::node::{
    Body, ClientRequest, ConnectRequest, ConnectResponse, Edit, Error, Message, Request,
};

/// A cluster with read-only mode, and a session that holds `/lock`.
fn with_lock() -> (Fleet, SessionId) {
    let mut fleet = Fleet::with(3, |config| config.read_only = true);
    let (client, session) = fleet.connect(2);
    fleet.write_all(client, [create("/lock", Lifetime::Ephemeral)]);
    (fleet, session)
}

fn isolate(fleet: &mut Fleet) {
    fleet.isolated = Some(2);
    fleet.run(21);
}

/// Asks node 2 for a read-only connection.
fn dial(fleet: &mut Fleet, change: impl FnOnce(&mut ConnectRequest)) -> Option<(Client, SessionId)> {
    let (client, mut request) = (fleet.client(2), ConnectRequest::new(None, [7; 16], 4000));
    request.read_only = true;
    change(&mut request);
    fleet.transmit(client, Message::Connect(client.on, request));
    fleet.run(1);
    match fleet.take(client)[..] {
        [Message::Connected(_, ConnectResponse::ReadOnly { session, .. })] => Some((client, session)),
        _ => None,
    }
}

#[test]
fn an_isolated_node_serves_only_reads_until_it_has_a_quorum_again() {
    let (mut fleet, owner) = with_lock();
    assert!(dial(&mut fleet, |_| {}).is_none());
    isolate(&mut fleet);
    let (client, session) = dial(&mut fleet, |_| {}).expect("the node is read-only");
    assert!(stat(&fleet.call(client, get("/lock"))).changed.0 > owner.0);
    let writes = [set_version(0), ClientRequest::Multi(vec![]), ClientRequest::Reconfig(vec![])];
    for request in writes.into_iter().chain([ClientRequest::Sync]) {
        assert_eq!(fleet.call(client, request), Body::Refused(Error::NotReadOnly));
    }
    let (again, _) = dial(&mut fleet, |it| it.session = Some(session)).expect("the session is resumed");
    fleet.send(again, ClientRequest::Close);
    assert!(matches!(fleet.take(again)[..], [Message::Reply { body: Body::Done, .. }, Message::Closed(_)]));
    assert_eq!(fleet.node(2).pending(), 0);
    fleet.isolated = None;
    fleet.run(3);
    assert_eq!(fleet.take(client), [Message::Closed(client.on)]);
}

#[test]
fn pings_keep_a_read_only_connection_but_not_its_session() {
    let (mut fleet, session) = with_lock();
    isolate(&mut fleet);
    let (client, _) = dial(&mut fleet, |it| it.session = Some(session)).expect("the session is known");
    for _ in 0..3 {
        fleet.run(20);
        assert_eq!(fleet.call(client, ClientRequest::Ping), Body::Done);
    }
    assert!(!fleet.has(0, "/lock") && !fleet.is_connected(client));
    fleet.run(41);
    assert_eq!(fleet.take(client), [Message::Closed(client.on)]);
}

#[test]
fn a_client_is_not_served_unless_it_asks_knows_its_password_and_has_seen_nothing_newer() {
    let (mut fleet, session) = with_lock();
    isolate(&mut fleet);
    let zxid = fleet.node(2).zxid();
    assert!(dial(&mut fleet, |it| it.read_only = false).is_none());
    assert!(dial(&mut fleet, |it| (it.session, it.password) = (Some(session), [8; 16])).is_none());
    assert!(dial(&mut fleet, |it| it.seen = Zxid(zxid.0 + 1)).is_none());
    assert!(dial(&mut fleet, |it| it.seen = zxid).is_some());
}

#[test]
fn a_node_is_not_read_only_by_default_without_data_or_after_its_removal() {
    let (mut wiped, mut removed) = (with_lock().0, with_lock().0);
    wiped.wipe(2, false);
    removed.change(0, &[Edit::Remove(id(2))]);
    for mut fleet in [Fleet::new(3), wiped, removed] {
        isolate(&mut fleet);
        assert!(dial(&mut fleet, |_| {}).is_none());
    }
}

#[test]
fn a_restart_without_a_quorum_keeps_what_the_node_has_shown() {
    let endings: [fn(&mut Fleet); 2] = [isolate, |fleet| _ = fleet.inner.ask(2, Request::Stop)];
    for end in endings {
        let (mut fleet, _) = with_lock();
        end(&mut fleet);
        fleet.restart(2);
        assert!(!fleet.node(2).is_read_only(), "a node first looks for its quorum");
        isolate(&mut fleet);
        assert!(fleet.node(2).is_read_only() && fleet.has(2, "/lock"));
    }
}
