//! Snapshots and checkpoints.

use crate::node::cluster::{
    Cluster, create, create_with, data, delete, disk_of, get, set, set_version, snapshot_always, stat,
};
use quorate_core::lock::Lifetime;
use quorate_core::node::{Body, Message, Notice, Write};
use quorate_core::paxos::{self, Slot};
use quorate_machine::NodeId;

fn is_chunk(write: &Write) -> bool {
    matches!(write, Write::Log(paxos::Write::Chunk { .. }))
}

/// The records of a node, oldest first.
fn records(cluster: &Cluster, node: u16) -> Vec<&Write> {
    cluster.inner.written.iter().filter(|(by, _)| *by == node).map(|(_, write)| write).collect()
}

/// The weight of the snapshots that a node takes during 3,000 writes to a tree of this many nodes.
fn snapshot_bytes(nodes: usize) -> u64 {
    let mut cluster = Cluster::with(|config| config.snapshot_bytes = 1);
    let (client, _) = cluster.connect(0);
    cluster.write_all(client, (0..nodes).map(|at| create(&format!("/{at}"), Lifetime::Persistent)));
    cluster.inner.written.clear();
    for first in (0..3_000).step_by(20) {
        cluster.write_all(client, (first..first + 20).map(set_version));
    }
    let snapshots = records(&cluster, 0).into_iter().filter(|write| matches!(write, Write::Checkpoint(_)));
    snapshots.count() as u64 * cluster.node(0).state().weight()
}

#[test]
fn snapshots_weigh_about_as_much_as_the_log_whatever_the_size_of_the_tree() {
    let log = 3_000 * 256;
    for nodes in [200, 2_000] {
        let bytes = snapshot_bytes(nodes);
        assert!((log / 2..log * 3 / 2).contains(&bytes), "{nodes} nodes: {bytes} bytes for a log of {log}");
    }
}

#[test]
fn a_snapshot_keeps_pace_with_the_log_so_that_its_checkpoint_is_small() {
    let mut cluster = Cluster::with(|config| {
        config.snapshot_bytes = 21_000_000;
        config.capture_chunks = 1;
    });
    let (client, _) = cluster.connect(0);

    // Each node fills a chunk.
    let value = data(&vec![0; 200_000]);
    for node in 0..100 {
        cluster.write_all(client, [create_with(&format!("/{node}"), value.clone(), Lifetime::Persistent)]);
    }

    cluster.inner.sync_at_once = false;
    let mut rounds = 0;
    while cluster.inner.disks[0].log().snapshot.is_none() {
        cluster.send(client, set("/0", value.clone()));
        for node in 0..3 {
            cluster.settle();
            cluster.inner.sync(node, cluster.inner.unsynced(node));
        }

        rounds += 1;
        assert!(rounds < 1_000, "no snapshot was written");
    }

    // At one chunk for each sync, there would be about 100.
    let restated = cluster.applied(0) - cluster.inner.disks[0].log().snapshot_upto().0;
    assert!((5..15).contains(&restated), "the checkpoint has {restated} entries");
}

#[test]
fn a_disk_without_the_records_before_its_checkpoint_recovers_the_same() {
    let mut cluster = Cluster::with(|config| (config.snapshot_bytes, config.capture_chunks) = (2_000, 1));
    let (client, _) = cluster.connect(1);
    (0..20).for_each(|version| cluster.write_all(client, [set_version(version)]));
    let records = records(&cluster, 1);
    let checkpoint =
        records.iter().rposition(|write| matches!(write, Write::Checkpoint(_))).expect("a checkpoint");
    let is_first = |write: &&Write| matches!(write, Write::Log(paxos::Write::Chunk { at: 0, .. }));
    let first_chunk = records[..checkpoint].iter().rposition(is_first).expect("a snapshot");
    let chunks = records[first_chunk..checkpoint].iter().filter(|write| is_chunk(write));
    let disk = disk_of(chunks.chain(&records[checkpoint..]).copied());
    assert_eq!(disk, cluster.inner.disks[1]);
    let replica = cluster.node(1).replica();
    assert_eq!((disk.log().promised, disk.log().end()), (replica.promised(), replica.durable().end()));
    assert_eq!(
        (disk.log().epoch, disk.log().admitted, disk.log().known.len(), disk.starts()),
        (2, true, 2, 1)
    );
}

#[test]
fn a_snapshot_that_a_crash_interrupts_is_ignored() {
    let mut cluster = Cluster::with(|config| {
        snapshot_always(config);
        config.capture_chunks = 1;
    });
    let (client, _) = cluster.connect(0);
    cluster.inner.sync_at_once = false;
    cluster.send(client, set_version(0));
    for node in [0, 2] {
        cluster.settle();
        cluster.inner.sync(node, cluster.inner.unsynced(node));
    }
    cluster.settle();
    cluster.inner.crash(1, usize::MAX);
    assert!(cluster.inner.disks[1].log().partial.is_some());
    cluster.inner.sync_at_once = true;
    cluster.inner.restart(1);
    cluster.tick(2);
    assert_eq!(cluster.node(1).state(), cluster.node(0).state());
}

#[test]
fn null_data_survives_a_restart_from_a_snapshot_and_a_transfer() {
    let mut cluster = Cluster::with(snapshot_always);
    let (client, _) = cluster.connect(0);
    cluster.isolated = Some(2);
    let null = |path| create_with(path, None, Lifetime::Persistent);
    cluster.write_all(client, [null("/null"), null("/filled"), null("/recreated")]);
    cluster.write_all(client, [create("/nulled", Lifetime::Persistent), set("/nulled", None)]);
    cluster.write_all(client, [set("/filled", data(b"")), delete("/recreated")]);
    cluster.write_all(client, [create("/recreated", Lifetime::Persistent)]);
    cluster.isolated = None;
    cluster.reboot(1);
    assert!(cluster.has_installed(2));
    for node in [1, 2] {
        let (client, _) = cluster.connect(node);
        let is_null = |path| matches!(cluster.call(client, get(path)), Body::Data(None, _));
        assert_eq!(["/null", "/nulled", "/filled", "/recreated"].map(is_null), [true, true, false, false]);
    }
}

#[test]
fn a_node_that_installs_a_snapshot_closes_its_connections_and_goes_on_proposing() {
    let mut cluster = Cluster::with(snapshot_always);
    let (client, session) = cluster.connect(1);
    cluster.send(client, set_version(0));
    cluster.inner.deliver_where(|(_, to, _)| *to != NodeId(1));
    cluster.inner.lose_all();
    cluster.tick(2);
    assert!(cluster.has_installed(1));
    assert_eq!((cluster.take(client), cluster.node(1).pending()), (vec![Message::Closed(client.on)], 0));
    let client = cluster.dial(1, Some(session));
    cluster.settle();
    cluster.accepted(client);
    assert_eq!(stat(&cluster.call(client, set_version(1))).version, 2);
}

#[test]
fn an_unreadable_snapshot_from_a_peer_stops_the_node_and_leaves_its_disk_sound() {
    let mut cluster = Cluster::with(snapshot_always);
    let chunk = cluster.inner.disks[0].log().snapshot.as_ref().expect("a snapshot").chunks[1].clone();
    let headless = paxos::Message::Snapshot { upto: Slot(99), at: 0, of: 1, chunk };
    cluster.inner.deliver((NodeId(0), NodeId(1), Message::Paxos(headless)));
    assert_eq!(cluster.inner.notices.last(), Some(&(1, Notice::UnreadableSnapshot)));
    cluster.reboot(1);
    let (client, _) = cluster.connect(1);
    cluster.write_all(client, [set_version(0)]);
}
