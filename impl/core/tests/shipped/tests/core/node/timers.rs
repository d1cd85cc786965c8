//! The election timeouts of a server that hears no leader.

use crate::node::cluster::Cluster;
use quorate_core::node::timed::Timers;
use quorate_core::node::{Config, Node, Timer};
use quorate_core::paxos::TimerKind;
use quorate_machine::{Machine, NodeId};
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

#[test]
fn a_sole_voter_campaigns_at_once_but_waits_after_a_timeout_in_which_it_has_not() {
    let election = Timer::Log(TimerKind::Election);
    let config = Config::new(1);
    let follower = Node::recover(&config, NodeId(0), &Default::default());

    let mut timers = Timers::new(&config, 7, 0);
    timers.set(election, 0);
    timers.started(&follower, 0);
    assert_eq!(timers.pop_due(0), Some(election));

    // A node that is stopping, or whose disk is full, only sets the timer again.
    timers.set(election, 0);
    timers.fired(election, &follower, 0);
    assert_eq!(timers.pop_due(0), None);
    assert_eq!(timers.pop_due(100), Some(election));
}
