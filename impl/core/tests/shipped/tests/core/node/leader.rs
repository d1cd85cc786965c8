//! The leader's duties: limits, containers and TTL nodes, and handing over.

use crate::node::cluster::{Cluster, create, create_with, data, delete, set, set_version, stat, versions};
use quorate_core::lock::{self, Lifetime};
use quorate_core::node::{Notice, Request};
use quorate_core::paxos;
use quorate_machine::NodeId;

#[test]
fn a_restart_with_lower_limits_executes_the_log_as_before() {
    let mut cluster = Cluster::with(|config| config.log.chosen_every = 1);
    let (client, _) = cluster.connect(1);
    cluster.write_all(client, (0..20).map(|at| create(&format!("/{at}"), Lifetime::Persistent)));
    let before = cluster.node(1).state().clone();
    cluster.inner.config.limits.tree.nodes = 10;
    cluster.reboot(1);
    assert_eq!(*cluster.node(1).state(), before);
}

#[test]
fn every_node_applies_the_limits_of_the_leader() {
    let mut cluster = Cluster::new();
    cluster.inner.config.limits.tree.data_bytes = 100;
    cluster.reboot(1);
    let large = |path| create_with(path, data(&[0; 101]), Lifetime::Persistent);
    let (client, _) = cluster.connect(1);
    cluster.write_all(client, [large("/before")]);
    cluster.inner.ask(0, Request::Transfer(NodeId(1)));
    cluster.settle();
    let (client, _) = cluster.connect(2);
    assert_eq!(cluster.call(client, large("/after")), lock::Error::QuotaExceeded.into());
    assert!((0..3).all(|node| cluster.has(node, "/before") && !cluster.has(node, "/after")));
}

#[test]
fn stop_hands_over_without_a_timer_and_loses_no_write_in_flight() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(2);
    cluster.send(client, set_version(0));
    let forward = cluster.inner.network.pop_back().expect("the write is forwarded");
    cluster.inner.deliver(forward);
    cluster.inner.ask(0, Request::Stop);
    cluster.send(client, set_version(1));
    cluster.settle();
    assert!(cluster.inner.notices.contains(&(0, Notice::Log(paxos::Notice::Stopped))));
    assert_eq!(cluster.node(2).state().leader(), Some(NodeId(1)));
    assert_eq!(versions(&cluster.replies(client)), [1, 2]);
}

/// Sets the time of day of one node, and lets a tick pass.
fn at(cluster: &mut Cluster, node: u16, clock_ms: u64) {
    cluster.inner.ask(node, Request::Clock(clock_ms));
    cluster.tick(1);
}

#[test]
fn a_ttl_counts_from_the_last_write_by_the_leaders_clock() {
    let mut cluster = Cluster::new();
    at(&mut cluster, 0, 100_000);
    at(&mut cluster, 1, 69_000);
    at(&mut cluster, 2, 900_000);
    let (client, _) = cluster.connect(1);
    assert_eq!(stat(&cluster.call(client, create("/ttl", Lifetime::Ttl(30_000)))).created_ms, 100_000);
    at(&mut cluster, 0, 129_999);
    cluster.write_all(client, [set("/ttl", data(b"again"))]);
    at(&mut cluster, 0, 159_998);
    assert!(cluster.has(1, "/ttl"));
    at(&mut cluster, 0, 159_999);
    assert!(!cluster.has(1, "/ttl"));
}

#[test]
fn a_container_is_removed_a_while_after_its_last_child() {
    let mut cluster = Cluster::with(|config| config.container_ms = 1_000);
    let (client, _) = cluster.connect(1);
    cluster.write_all(client, ["/used", "/unused"].map(|path| create(path, Lifetime::Container)));
    cluster.write_all(client, [create("/used/child", Lifetime::Persistent)]);
    at(&mut cluster, 0, 5_000);
    cluster.write_all(client, [delete("/used/child")]);
    at(&mut cluster, 0, 5_999);
    assert!(cluster.has(1, "/used"));
    at(&mut cluster, 0, 6_000);
    assert_eq!((cluster.has(1, "/used"), cluster.has(1, "/unused")), (false, true));
}

#[test]
fn a_new_leader_removes_the_nodes_that_are_due_at_a_bounded_rate() {
    let mut cluster = Cluster::with(|config| config.reaps_per_tick = 2);
    let (client, _) = cluster.connect(1);
    let empty = cluster.node(1).state().tree().node_count();
    cluster.write_all(client, (0..5).map(|at| create(&format!("/{at}"), Lifetime::Ttl(10))));
    cluster.inner.crash(0, 0);
    cluster.elect(2);
    for left in [3, 1, 0] {
        at(&mut cluster, 2, 10);
        assert_eq!(cluster.node(1).state().tree().node_count(), empty + left);
    }
}
