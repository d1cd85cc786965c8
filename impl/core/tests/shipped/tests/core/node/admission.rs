//! The first start of a cluster.

use crate::node::cluster::disk_of;
use quorate_core::node::{Config, Node, Timer, Write};
use quorate_core::paxos::{self, TimerKind};
use quorate_machine::{NodeId, cluster::Cluster};

/// The leader's heartbeats restart the node's election timer, so that timer never fires.
#[test]
fn a_node_whose_introduction_was_lost_is_admitted_under_a_leader() {
    let disks = (1..=3).map(|epoch| disk_of(&[Write::Log(paxos::Write::Epoch(epoch))])).collect();
    let mut cluster = Cluster::<Node>::on(Config::new(3), disks);
    cluster.network.retain(|(from, ..)| *from != NodeId(2));
    cluster.deliver_all();
    for node in [1, 0] {
        cluster.timer(node, Timer::Log(TimerKind::Election));
        cluster.deliver_all();
    }
    assert_eq!(cluster.machine(2).state().leader(), Some(NodeId(0)));
    assert!(!cluster.machine(2).replica().is_admitted());

    cluster.timer(2, Timer::Log(TimerKind::Election));
    cluster.deliver_all();
    assert!(cluster.machine(2).replica().is_admitted());
}
