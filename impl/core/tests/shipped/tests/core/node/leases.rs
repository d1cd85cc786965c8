//! Heartbeats, the leases of connections, and the expiry of sessions.

use crate::node::cluster::{Client, Cluster, TIMEOUT_TICKS, create, get, set_version};
use quorate_core::lock::{Lifetime, SessionId};
use quorate_core::node::{ClientRequest, ConnectResponse, Message, Notice, Timer};
use quorate_core::paxos;
use quorate_machine::NodeId;

/// The client pings before every tick until its session has expired on `judge`. Returns the ticks after which its connection was closed,
/// and after which the session expired.
fn ping_until_expired(
    cluster: &mut Cluster,
    (client, session): (Client, SessionId),
    judge: u16,
) -> (u32, u32) {
    let mut closed = None;
    for tick in 1..=2 * TIMEOUT_TICKS {
        cluster.send(client, ClientRequest::Ping);
        cluster.tick(1);
        if cluster.take(client).contains(&Message::Closed(client.on)) {
            closed = Some(tick);
        }
        if cluster.inner.notices.contains(&(judge, Notice::Expired(session))) {
            return (closed.expect("the connection is closed before its session expires"), tick);
        }
    }
    panic!("the session does not expire");
}

#[test]
fn an_isolated_follower_drops_its_client_before_the_session_expires() {
    let mut cluster = Cluster::new();
    let connected = cluster.connect(1);
    cluster.isolated = Some(1);
    assert_eq!(ping_until_expired(&mut cluster, connected, 0), (TIMEOUT_TICKS * 3 / 4, TIMEOUT_TICKS + 1));
    assert!(!cluster.node(1).is_ready());
}

#[test]
fn an_isolated_leader_drops_its_client_before_the_session_expires() {
    let mut cluster = Cluster::new();
    let connected = cluster.connect(0);
    cluster.isolated = Some(0);
    cluster.elect(1);
    assert_eq!(ping_until_expired(&mut cluster, connected, 1), (TIMEOUT_TICKS * 3 / 4, TIMEOUT_TICKS + 1));
}

#[test]
fn a_follower_whose_disk_hangs_drops_its_client_once_it_has_fallen_behind() {
    let mut cluster = Cluster::with(|config| config.log.peer_window = 2);
    let ((writer, _), (reader, _)) = (cluster.connect(0), cluster.connect(1));
    cluster.inner.sync_at_once = false;
    for version in 0..TIMEOUT_TICKS as i32 {
        cluster.send(writer, set_version(version));
        cluster.send(reader, ClientRequest::Ping);
        cluster.tick(1);
        [0, 2].into_iter().for_each(|node| cluster.inner.sync(node, cluster.inner.unsynced(node)));
        cluster.settle();
    }
    assert!(cluster.applied(1) + 30 < cluster.applied(0));
    assert_eq!((cluster.is_connected(reader), cluster.node(1).is_ready()), (false, false));
    assert!(cluster.is_connected(writer));
}

#[test]
fn a_client_that_pings_keeps_its_connection_through_an_election() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(1);
    for ping in 0..9 {
        match ping {
            3 => cluster.inner.crash(0, 0),
            4 => cluster.elect(2),
            _ => {}
        }
        cluster.call(client, ClientRequest::Ping);
        cluster.tick(TIMEOUT_TICKS / 3);
    }
    assert!(cluster.is_connected(client));
}

#[test]
fn a_silent_session_expires_although_confirmations_take_longer_than_a_tick() {
    let mut cluster = Cluster::new();
    let (client, session) = cluster.connect(1);
    for _ in 0..TIMEOUT_TICKS + 5 {
        let late = std::mem::take(&mut cluster.inner.network);
        (0..3).for_each(|node| cluster.inner.timer(node, Timer::Tick));
        late.into_iter().for_each(|message| cluster.inner.deliver(message));
        cluster.inner.deliver_where(|(_, to, _)| *to != NodeId(1));
    }
    assert!(!cluster.is_connected(client));
    assert!(cluster.node(0).state().session(session).is_none());
}

#[test]
fn a_replayed_heartbeat_keeps_no_session_alive() {
    let mut cluster = Cluster::new();
    let (_, session) = cluster.connect(1);
    cluster.inner.timer(1, Timer::Tick);
    let heartbeat = cluster.inner.network.back().cloned().expect("a heartbeat");
    for _ in 0..=TIMEOUT_TICKS {
        cluster.inner.deliver(heartbeat.clone());
        cluster.tick(1);
    }
    cluster.tick(1);
    assert!(cluster.node(0).state().session(session).is_none());
}

#[test]
fn a_new_leader_gives_every_session_its_whole_timeout() {
    let mut cluster = Cluster::new();
    let (_, session) = cluster.connect(0);
    cluster.tick(TIMEOUT_TICKS - 1);
    cluster.inner.crash(0, 0);
    cluster.elect(1);
    cluster.tick(TIMEOUT_TICKS);
    assert!(cluster.node(1).state().session(session).is_some());
    cluster.tick(1);
    let late = cluster.dial(2, Some(session));
    cluster.settle();
    let refusal = [Message::Connected(late.on, ConnectResponse::Expired), Message::Closed(late.on)];
    assert_eq!(cluster.take(late), refusal);
}

#[test]
fn the_expiry_that_a_deposed_leader_proposed_has_no_effect_after_its_successors_term_began() {
    let mut cluster = Cluster::with(|config| config.log.batch = 1);
    let ((writer, _), (client, session)) = (cluster.connect(0), cluster.connect(2));
    cluster.isolated = Some(0);
    cluster.send(writer, set_version(0));
    (0..=TIMEOUT_TICKS).for_each(|_| cluster.inner.timer(0, Timer::Tick));
    let proposed = cluster.node(0).replica().durable().end().0;
    cluster.elect(1);
    assert_eq!(proposed, cluster.applied(1) + 1, "the expiry lies behind the successor's first entry");
    cluster.isolated = None;
    cluster.inner.crash(1, 0);
    cluster.inner.crash(0, 0);
    cluster.inner.restart(0);
    cluster.elect(2);
    assert_eq!(cluster.applied(2), proposed + 1);
    assert!(cluster.is_connected(client) && cluster.node(2).state().session(session).is_some());
}

#[test]
fn a_node_that_was_paused_drops_a_client_whose_expiry_is_proposed() {
    let mut cluster = Cluster::new();
    let (client, session) = cluster.connect(1);
    (0..=TIMEOUT_TICKS).for_each(|_| cluster.inner.timer(0, Timer::Tick));
    cluster.inner.timer(1, Timer::Tick);
    cluster
        .inner
        .deliver_where(|(_, _, message)| !matches!(message, Message::Paxos(paxos::Message::Accept { .. })));
    assert!(!cluster.is_connected(client) && cluster.node(1).state().session(session).is_some());
}

#[test]
fn an_isolated_node_proposes_no_handshake() {
    let mut cluster = Cluster::new();
    cluster.isolated = Some(1);
    cluster.tick(cluster.inner.config.ready_ticks);
    let client = cluster.dial(1, None);
    cluster.tick(cluster.inner.config.connect_ticks);
    assert_eq!(cluster.take(client), [Message::Closed(client.on)]);
    assert_eq!(cluster.node(1).pending(), 0);
}

#[test]
fn reads_cost_no_peer_message_and_all_sessions_share_one_heartbeat() {
    let mut cluster = Cluster::new();
    let clients: Vec<_> = (0..20).map(|_| cluster.connect(1).0).collect();
    for _ in 0..6 {
        let before = cluster.peer_messages();
        for client in &clients {
            cluster.call(*client, get("/"));
            cluster.call(*client, ClientRequest::Ping);
        }
        assert_eq!(cluster.peer_messages(), before);
        cluster.inner.timer(1, Timer::Tick);
        assert_eq!(cluster.peer_messages(), before + 1);
        cluster.tick(TIMEOUT_TICKS / 3);
    }
    assert!(clients.into_iter().all(|client| cluster.is_connected(client)));
}

/// The bytes that three nodes allocate, the messages that they send and the records that they write in ten idle ticks.
fn cost_of_idle_ticks(sessions_and_nodes: usize) -> (u64, usize, usize) {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(1);
    let nodes = (0..sessions_and_nodes).map(|at| create(&format!("/{at}"), Lifetime::Ttl(3_600_000)));
    cluster.write_all(client, nodes);
    (0..sessions_and_nodes).for_each(|_| _ = cluster.dial(1, None));
    cluster.settle();
    cluster.tick(3);
    assert_eq!(cluster.node(1).sessions().count(), sessions_and_nodes + 1);
    (cluster.inner.sent, cluster.inner.written) = (Vec::with_capacity(1_000), Vec::new());
    let allocated = allocation_counter::measure(|| cluster.tick(10));
    (allocated.bytes_total, cluster.peer_messages(), cluster.inner.written.len())
}

#[test]
fn idle_ticks_allocate_send_and_write_nothing_for_each_session_or_ttl_node() {
    let (few, many) = (cost_of_idle_ticks(100), cost_of_idle_ticks(2_000));
    assert!(many.0 <= few.0, "{many:?} against {few:?}");
    assert_eq!((many.1, many.2), (few.1, 0));
}
