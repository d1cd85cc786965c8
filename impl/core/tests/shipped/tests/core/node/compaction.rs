//! Compaction in memory, between two snapshots on disk.

use super::cluster::{Client, Cluster, create_with, data, get, set, stat};
use quorate_core::lock::Lifetime;
use quorate_core::node::{Body, ClientRequest, Read};
use quorate_machine::Weigh;

const STATE_BYTES: usize = 40_000;
const COMPACTION_BYTES: u64 = 4_000;

/// A snapshot is written after about 30 writes of this size, and the log is compacted after every fourth.
const VALUE: [u8; 1_000] = [1; 1_000];

/// A cluster that has just written a snapshot, and a client of its leader.
fn cluster_with_large_state() -> (Cluster, Client) {
    let mut cluster = Cluster::with(|config| {
        config.snapshot_bytes = COMPACTION_BYTES;
        config.compaction_bytes = COMPACTION_BYTES;
        config.log.retain = 0;
    });

    let (client, _) = cluster.connect(0);
    cluster.write_all(client, [create_with("/large", data(&vec![0; STATE_BYTES]), Lifetime::Persistent)]);
    cluster.write_all(client, [set("/large", data(&vec![1; STATE_BYTES]))]);
    (cluster, client)
}

fn write_root(cluster: &mut Cluster, client: Client, times: usize) {
    for _ in 0..times {
        cluster.write_all(client, [set("/", data(&VALUE))]);
    }
}

fn log_bytes_in_memory(cluster: &Cluster, node: u16) -> u64 {
    let slots = cluster.node(node).replica().durable().log.iter_from(0);
    slots.filter_map(|(_, held)| held).map(|(_, value)| value.weight()).sum()
}

#[test]
fn the_log_in_memory_is_bounded_by_bytes_and_a_crash_loses_no_write() {
    for writes in [10, 45, 80] {
        let (mut cluster, client) = cluster_with_large_state();
        write_root(&mut cluster, client, writes);

        for node in 0..3 {
            assert!(log_bytes_in_memory(&cluster, node) < 2 * COMPACTION_BYTES);

            let on_disk = cluster.inner.disks[usize::from(node)].log().snapshot_upto();
            assert!(on_disk < cluster.node(node).replica().compacted());
            assert!(cluster.applied(node) - on_disk.0 < 35, "snapshots still reach the disk");
        }

        let mut restarted = Cluster::on(cluster.inner.config, cluster.inner.disks.clone());
        let (client, _) = restarted.connect(1);
        assert_eq!(stat(&restarted.call(client, get("/"))).version, writes as i32);
    }
}

#[test]
fn a_follower_needs_a_snapshot_only_if_it_lags_behind_the_one_on_disk() {
    for (writes, needs_snapshot) in [(20, false), (50, true)] {
        let (mut cluster, client) = cluster_with_large_state();
        cluster.isolated = Some(2);
        write_root(&mut cluster, client, writes);

        cluster.isolated = None;
        cluster.tick(5);
        assert_eq!(cluster.has_installed(2), needs_snapshot);

        cluster.reboot(2);
        assert_eq!(cluster.node(2).state(), cluster.node(0).state());
    }
}

#[test]
fn writes_through_snapshots_copy_no_page() {
    let (mut cluster, client) = cluster_with_large_state();
    // The simulated disks keep their snapshots, and so share the first page.
    write_root(&mut cluster, client, 5);

    let address = |cluster: &Cluster| cluster.node(0).state().tree().node("/large").map(std::ptr::from_ref);
    let before = address(&cluster);
    for _ in 0..30 {
        write_root(&mut cluster, client, 1);
        assert_eq!(address(&cluster), before);
    }
}

#[test]
fn a_packed_listing_has_the_names_of_the_children() {
    let mut cluster = Cluster::with(|config| config.packs_listings = true);
    let (client, _) = cluster.connect(1);

    for (path, expected) in
        [("/", &["zookeeper"][..]), ("/zookeeper", &["config", "quota"]), ("/zookeeper/quota", &[])]
    {
        let request = ClientRequest::Read { read: Read::Children, path: path.to_owned(), watch: false };
        let Body::Listing(names, _) = cluster.call(client, request) else { panic!("expected a listing") };
        assert_eq!(Vec::from_iter(names.iter()), expected);
    }
}
