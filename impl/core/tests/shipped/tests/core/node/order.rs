//! Pipelined requests: their order and their cost.

use crate::node::cluster::{Cluster, get, set_version, stat, versions};
use quorate_core::lock::Change;
use quorate_core::node::{Body, ClientRequest, Message, Read, Timer};
use quorate_core::paxos;
use quorate_machine::NodeId;

#[test]
fn pipelined_writes_share_syncs_and_each_has_its_own_zxid() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(1);
    cluster.inner.sync_at_once = false;
    (0..2_000).for_each(|version| cluster.send(client, set_version(version)));
    let mut syncs = 0;
    while cluster.node(1).pending() > 0 {
        assert!(syncs < 10, "2,000 writes need more than 10 syncs of each disk");
        cluster.settle();
        (0..3).for_each(|node| cluster.inner.sync(node, cluster.inner.unsynced(node)));
        syncs += 1;
    }
    let replies = cluster.replies(client);
    assert_eq!(versions(&replies), Vec::from_iter(1..=2_000));
    assert!(replies.iter().map(|body| stat(body).changed).is_sorted_by(|one, next| one < next));
}

#[test]
fn writes_behind_a_lost_forward_wait_for_it_and_take_no_room_in_the_log() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(1);
    let before = cluster.applied(0);
    cluster.send(client, set_version(0));
    cluster.inner.lose_all();
    (1..4).for_each(|version| cluster.send(client, set_version(version)));
    cluster.settle();
    assert_eq!(cluster.replies(client), []);
    cluster.tick(cluster.inner.config.retry_ticks);
    assert_eq!(versions(&cluster.replies(client)), [1, 2, 3, 4]);
    assert_eq!(cluster.applied(0), before + 4);
}

#[test]
fn retries_during_a_stalled_disk_take_no_room_in_the_log() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(1);
    let before = cluster.applied(0);
    cluster.inner.sync_at_once = false;
    (0..3).for_each(|version| cluster.send(client, set_version(version)));
    cluster.tick(3 * cluster.inner.config.retry_ticks);
    cluster.inner.sync_at_once = true;
    cluster.tick(1);
    assert_eq!(versions(&cluster.replies(client)), [1, 2, 3]);
    assert_eq!(cluster.applied(0), before + 3);
}

#[test]
fn a_write_that_survives_its_leader_does_not_overtake_one_that_was_lost() {
    let mut cluster = Cluster::with(|config| config.log.batch = 1);
    let (client, _) = cluster.connect(1);
    let lost = paxos::Slot(cluster.applied(0));
    (0..2).for_each(|version| cluster.send(client, set_version(version)));
    cluster.inner.deliver_where(|(_, _, message)| {
        !matches!(message, Message::Paxos(paxos::Message::Accept { first, .. }) if *first == lost)
    });
    cluster.inner.crash(0, 0);
    cluster.elect(2);
    assert_eq!(versions(&cluster.replies(client)), [1, 2]);
    assert_eq!(cluster.applied(1), lost.0 + 5, "a no-op, the early write, the new term, and both writes");
}

#[test]
fn writes_that_a_dead_leader_had_chosen_are_answered_and_not_repeated() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(1);
    let before = cluster.applied(0);
    (0..3).for_each(|version| cluster.send(client, set_version(version)));
    cluster.deliver_until(|cluster| cluster.applied(0) > before);
    cluster.inner.crash(0, 0);
    assert_eq!(cluster.replies(client), []);
    cluster.elect(2);
    assert_eq!(versions(&cluster.replies(client)), [1, 2, 3]);
}

#[test]
fn a_restarted_node_numbers_its_commands_anew() {
    let mut cluster = Cluster::new();
    for version in 0..3 {
        let (client, _) = cluster.connect(1);
        cluster.write_all(client, [set_version(version)]);
        cluster.reboot(1);
    }
}

#[test]
fn a_read_sees_the_writes_before_it_and_none_behind_it_in_the_same_batch() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(1);
    for version in 0..4 {
        cluster.send(client, set_version(version));
        cluster.send(client, get("/"));
    }
    cluster.settle();
    assert_eq!(versions(&cluster.replies(client)), [1, 1, 2, 2, 3, 3, 4, 4]);
}

#[test]
fn a_watch_event_precedes_the_reply_to_the_write_that_fired_it() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(1);
    cluster.call(client, ClientRequest::Read { read: Read::Data, path: "/".to_owned(), watch: true });
    cluster.send(client, set_version(0));
    cluster.settle();
    let messages = cluster.take(client);
    assert!(
        matches!(messages[..], [Message::Event(_, Change::Data(_)), Message::Reply { .. }]),
        "{messages:?}"
    );
}

#[test]
fn a_node_forwards_no_more_than_its_window() {
    let mut cluster = Cluster::with(|config| config.window = 2);
    let (client, _) = cluster.connect(1);
    (0..5).for_each(|version| cluster.send(client, set_version(version)));
    assert_eq!(cluster.inner.network.len(), 2);
    cluster.settle();
    assert_eq!(versions(&cluster.replies(client)), [1, 2, 3, 4, 5]);
}

#[test]
fn thousands_of_sessions_at_one_node_write_at_once() {
    let mut cluster = Cluster::new();
    let clients: Vec<_> = (0..3_000).map(|_| cluster.dial(1, None)).collect();
    cluster.settle();
    for (version, client) in (0..).zip(&clients) {
        cluster.accepted(*client);
        cluster.send(*client, set_version(version));
    }
    assert_eq!(cluster.inner.network.iter().filter(|(_, to, _)| *to == NodeId(0)).count(), 3_000);
    cluster.settle();
    for (version, client) in (1..).zip(clients) {
        assert_eq!(versions(&cluster.replies(client)), [version]);
    }
}

#[test]
fn a_sync_writes_nothing_and_waits_for_what_was_acknowledged_elsewhere() {
    let mut cluster = Cluster::new();
    let ((writer, _), (reader, _)) = (cluster.connect(0), cluster.connect(1));
    let written = cluster.inner.written.len();
    assert_eq!(cluster.call(reader, ClientRequest::Sync), Body::Done);
    assert_eq!(cluster.inner.written.len(), written);

    cluster.isolated = Some(1);
    cluster.call(writer, set_version(0));
    cluster.isolated = None;
    assert_eq!(stat(&cluster.call(reader, get("/"))).version, 0, "a plain read is local");
    cluster.send(reader, ClientRequest::Sync);
    cluster.send(reader, get("/"));
    cluster.settle();
    assert_eq!(cluster.replies(reader), []);
    cluster.tick(1);
    assert_eq!(stat(&cluster.replies(reader)[1]).version, 1);
}

#[test]
fn a_heartbeat_that_was_sent_before_a_sync_does_not_answer_it() {
    let mut cluster = Cluster::new();
    let ((writer, _), (reader, _)) = (cluster.connect(0), cluster.connect(1));
    cluster.inner.timer(1, Timer::Tick);
    cluster.inner.deliver_where(|(_, to, _)| *to != NodeId(1));
    let confirmation = std::mem::take(&mut cluster.inner.network);
    cluster.isolated = Some(1);
    cluster.call(writer, set_version(0));
    cluster.send(reader, ClientRequest::Sync);
    confirmation.into_iter().for_each(|message| cluster.inner.deliver(message));
    assert_eq!(cluster.replies(reader), []);
}

#[test]
fn a_deposed_leader_answers_no_sync() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(0);
    cluster.isolated = Some(0);
    cluster.elect(1);
    cluster.send(client, ClientRequest::Sync);
    cluster.tick(3);
    assert_eq!(cluster.replies(client), []);
    cluster.isolated = None;
    cluster.tick(3);
    assert_eq!(cluster.replies(client), [Body::Done]);
}
