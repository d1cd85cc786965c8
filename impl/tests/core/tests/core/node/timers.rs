//! The election timeouts of a server that hears no leader.

use crate::node::cluster::Cluster;
use quorate_core::node::timed::Timers;
use quorate_core::node::{Config, Timer};
use quorate_core::paxos::TimerKind;
use std::collections::BTreeSet;

#[test]
fn campaigns_follow_each_other_quickly_and_at_other_times_on_each_server() {
    let cluster = Cluster::new();
    let election = Timer::Log(TimerKind::Election);

    let campaigns = |seed| {
        let mut timers = Timers::new(&Config::new(3), seed, 0);
        timers.set(election, 0);
        [(); 5].map(|()| {
            let now = timers.next_deadline().unwrap();
            timers.set(election, now);
            timers.fired(election, cluster.node(1), now);
            now
        })
    };

    let all: BTreeSet<[u64; 5]> = (0..10).map(campaigns).collect();
    assert_eq!(all.len(), 10);
    assert!(all.iter().all(|times| times[4] - times[0] < 400), "{all:?}");
}
