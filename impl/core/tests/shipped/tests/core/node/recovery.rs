//! What the remaining disks of a cluster give, and who may speak for a member.

use crate::node::cluster::{Cluster, create};
use quorate_core::lock::Lifetime;
use quorate_core::node::{Callers, Survivor};
use quorate_core::paxos::{Ballot, Slot, Value, Write};

#[test]
fn survivors_fill_each_others_gaps_and_the_highest_ballot_wins() {
    let mut cluster = Cluster::new();
    let (client, _) = cluster.connect(0);
    let before = cluster.node(0).clone();
    cluster.write_all(client, ["/a", "/b"].map(|path| create(path, Lifetime::Persistent)));

    let first = before.state().applied();
    let survivor = |slot: Slot, is_outdated: bool| {
        let vote = cluster.node(0).replica().durable().entry(slot).unwrap();
        let (ballot, value) =
            if is_outdated { (Ballot::ZERO, Value::Noop) } else { (vote.ballot, vote.value) };
        let mut log = before.replica().durable().clone();
        log.apply(&Write::Accept { ballot, first: slot, values: vec![value].into() });
        Survivor::new(before.state(), &log, 0)
    };

    let behind_gap = survivor(first.after(1), false);
    assert_eq!(behind_gap.complete(&mut before.state().clone()), 1);

    for order in [[true, false], [false, true]] {
        let mut merged = behind_gap.clone();
        for is_outdated in order {
            merged.merge(&survivor(first, is_outdated));
        }

        let mut state = before.state().clone();
        assert_eq!(merged.complete(&mut state), 0);
        assert!(state == *cluster.node(0).state());
    }
}

#[test]
fn a_caller_is_refused_only_for_another_process_at_the_members_address() {
    let mut callers = Callers::default();
    assert!(callers.admits(Some(1)) && callers.admits(None));

    callers.reached(Some(1));
    assert!(callers.admits(Some(1)) && !callers.admits(Some(2)) && !callers.admits(None));

    callers.lost();
    assert!(callers.admits(Some(3)) && callers.admits(None) && !callers.admits(Some(2)));

    callers.reached(Some(2));
    assert!(callers.admits(Some(2)));
}
