//! The end of a session, and its move to another node.

use crate::node::cluster::{Client, Cluster, TIMEOUT_TICKS, create, get, set_version, snapshot_always, stat};
use quorate_core::lock::{self, Lifetime, SessionId};
use quorate_core::node::{Body, ClientRequest, Config, Message, Timer};

/// A session at node 1 with `count` ephemeral nodes, of which one entry removes three.
fn with_ephemerals(count: usize, change: fn(&mut Config)) -> (Cluster, Client, SessionId) {
    let mut cluster = Cluster::with(|config| {
        config.limits.sweep = 3;
        change(config);
    });
    let (client, session) = cluster.connect(1);
    cluster.write_all(client, (0..count).map(|at| create(&format!("/{at}"), Lifetime::Ephemeral)));
    (cluster, client, session)
}

fn ephemerals(cluster: &Cluster, node: u16) -> usize {
    cluster.node(node).state().tree().ephemeral_count()
}

fn is_reply_and_close(messages: &[Message], expected: &Body) -> bool {
    matches!(messages, [Message::Reply { body, .. }, Message::Closed(_)] if body == expected)
}

#[test]
fn a_session_with_many_ephemerals_ends_in_bounded_steps_and_its_reply_comes_last() {
    let (mut cluster, client, _) = with_ephemerals(10, |_| {});
    cluster.send(client, ClientRequest::Close);
    for (before, after) in [(10, 7), (7, 4), (4, 1), (1, 0)] {
        assert_eq!(cluster.take(client), []);
        cluster.deliver_until(|cluster| ephemerals(cluster, 1) < before);
        assert_eq!(ephemerals(&cluster, 1), after);
    }
    assert!(is_reply_and_close(&cluster.take(client), &Body::Done));
}

#[test]
fn other_writes_get_in_while_a_session_ends() {
    let (mut cluster, client, _) = with_ephemerals(30, |_| {});
    let (other, _) = cluster.connect(0);
    cluster.send(client, ClientRequest::Close);
    cluster.deliver_until(|cluster| ephemerals(cluster, 0) < 30);
    cluster.send(other, set_version(0));
    cluster.deliver_until(|cluster| cluster.node(0).pending() == 0);
    assert!(ephemerals(&cluster, 0) > 20);
}

#[test]
fn a_new_leader_finishes_the_end_of_a_session() {
    let (mut cluster, client, _) = with_ephemerals(20, |_| {});
    cluster.send(client, ClientRequest::Close);
    cluster.deliver_until(|cluster| ephemerals(cluster, 2) < 20);
    cluster.inner.crash(0, 0);
    cluster.elect(2);
    assert_eq!(ephemerals(&cluster, 2), 0);
    assert!(is_reply_and_close(&cluster.take(client), &Body::Done));
}

#[test]
fn a_leader_that_starts_from_a_snapshot_finishes_the_end_of_a_session() {
    let (mut cluster, client, session) = with_ephemerals(20, snapshot_always);
    cluster.send(client, ClientRequest::Close);
    cluster.deliver_until(|cluster| ephemerals(cluster, 2) < 20);
    (0..3).for_each(|node| cluster.inner.crash(node, 0));
    (0..3).for_each(|node| cluster.inner.restart(node));
    assert_eq!(cluster.inner.disks[2].log().snapshot_upto().0, cluster.applied(2));
    assert!(ephemerals(&cluster, 2) > 0 && cluster.node(2).state().session(session).is_none());
    cluster.elect(2);
    assert_eq!(cluster.node(2).state().tree().session_count(), 0);
}

#[test]
fn a_client_that_closes_and_hangs_up_at_once_loses_its_ephemerals_at_once() {
    for first in [set_version(0), ClientRequest::Sync] {
        let (mut cluster, client, _) = with_ephemerals(1, |_| {});
        for request in [first, create("/kept", Lifetime::Persistent), ClientRequest::Close] {
            cluster.send(client, request);
        }
        cluster.transmit(client, Message::Closed(client.on));
        cluster.settle();
        assert_eq!((ephemerals(&cluster, 0), cluster.has(0, "/kept")), (0, true));
        assert!(!cluster.is_connected(client));
    }
}

#[test]
fn a_close_that_an_expiry_overtakes_is_refused_and_ends_the_connection() {
    let (mut cluster, client, _) = with_ephemerals(20, |_| {});
    (0..=TIMEOUT_TICKS).for_each(|_| cluster.inner.timer(0, Timer::Tick));
    cluster.send(client, ClientRequest::Close);
    cluster.send(client, get("/"));
    cluster.settle();
    let messages = cluster.take(client);
    assert!(is_reply_and_close(&messages, &lock::Error::SessionExpired.into()), "{messages:?}");
}

#[test]
fn a_write_of_an_earlier_connection_has_no_effect_after_the_session_moved() {
    let mut cluster = Cluster::new();
    let (old, session) = cluster.connect(1);
    cluster.isolated = Some(1);
    cluster.send(old, set_version(0));
    let new = cluster.dial(2, Some(session));
    cluster.settle();
    assert_eq!(cluster.accepted(new), session);
    cluster.isolated = None;
    cluster.tick(2 * cluster.inner.config.retry_ticks);
    assert_eq!((cluster.take(old), cluster.node(1).pending()), (vec![Message::Closed(old.on)], 0));
    assert_eq!(stat(&cluster.call(new, get("/"))).version, 0);
}

#[test]
fn a_session_that_moves_to_a_lagging_node_sees_its_writes() {
    let mut cluster = Cluster::new();
    let (old, session) = cluster.connect(1);
    cluster.isolated = Some(2);
    cluster.call(old, set_version(0));
    cluster.isolated = None;
    let new = cluster.dial(2, Some(session));
    cluster.tick(2);
    cluster.accepted(new);
    assert_eq!(stat(&cluster.call(new, get("/"))).version, 1);
}
