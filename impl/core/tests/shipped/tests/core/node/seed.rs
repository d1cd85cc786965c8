//! The first state of a restored or imported cluster.

use crate::node::cluster::{Cluster, disk_of};
use quorate_core::lock::{self, Kind, Path, SessionId, Zxid};
use quorate_core::node::{Config, Seed, SeedError, State, Write};
use quorate_core::paxos::{self, TimerKind};

fn node(path: &str, kind: Kind) -> (Path, lock::Node, bool) {
    let root = State::default().tree().node("/").unwrap().clone();
    let node = lock::Node { kind, data: vec![1].into(), created: Zxid(5), ..root };
    (path.to_owned().try_into().unwrap(), node, false)
}

fn nodes() -> Vec<(Path, lock::Node, bool)> {
    let kept = ["/a/b", "/a", "/zookeeper/config"].map(|path| node(path, Kind::Persistent));
    kept.into_iter().chain([node("/a/own", Kind::Ephemeral(SessionId(1)))]).collect()
}

#[test]
fn an_import_deletes_ephemeral_nodes_and_the_list_of_old_servers() {
    let seed = Seed::imported(nodes(), Zxid(5), 100).unwrap();
    let [parent, config] = ["/a", "/zookeeper/config"].map(|path| seed.state().tree().node(path).unwrap());
    assert_eq!((parent.children, parent.children_changed, config.data.len()), (1, Zxid(105), 0));
    let reversed = Seed::imported(nodes().into_iter().rev().collect(), Zxid(5), 100).unwrap();
    assert_eq!(seed.records(1), reversed.records(1));
}

#[test]
fn an_incomplete_tree_and_an_unsafe_jump_are_refused() {
    let error = |nodes, last, jump| Seed::imported(nodes, Zxid(last), jump).unwrap_err();
    assert!(matches!(error(nodes()[..1].to_vec(), 5, 1), SeedError::Orphan(_)));
    assert!(matches!(error(nodes(), 4, 1), SeedError::Ahead(_)));
    assert_eq!(error(vec![node("/", Kind::Container)], 5, 1), SeedError::Invalid);
    for jump in [0, 1 << 62, u64::MAX] {
        assert_eq!(error(nodes(), 5, jump), SeedError::Jump);
    }
}

#[test]
fn a_node_with_an_empty_disk_receives_the_seed_as_a_snapshot() {
    let seed = Seed::imported(nodes(), Zxid(5), 100).unwrap();
    let seeded = |(chunks, checkpoint)| disk_of(&[chunks, vec![checkpoint]].concat());
    let blank = disk_of(&[Write::Log(paxos::Write::Epoch(3))]);
    let mut cluster =
        Cluster::on(Config::new(3), vec![seeded(seed.records(1)), seeded(seed.records(2)), blank]);
    for _ in 0..3 {
        cluster.inner.timer(0, quorate_core::node::Timer::Log(TimerKind::Heartbeat));
        cluster.settle();
    }
    assert!(cluster.has(2, "/a/b") && cluster.node(2).zxid() > Zxid(105));
    assert_eq!(cluster.node(2).state(), cluster.node(0).state());
}
