//! Tests that the cost of an operation does not grow with the number of waiters, watchers or znodes.

use crate::lock::watches::{Interest, Watches};
use crate::lock::{
    Change, Demand, EXCLUSIVE, Lifetime, LockReply, LockRequest, Locks, Permissions, SessionId, Zxid,
};
use crate::node::{
    self, AclEntry, ClientRequest, ConnectRequest, Durable, Message, Node, Operation, Timer, Write,
};
use crate::paxos::{self, TimerKind};
use crate::work::STEPS;
use quorate_machine::{Connection, Machine, NodeId, cluster::Cluster};

fn steps(work: impl FnOnce()) -> u64 {
    let before = STEPS.get();
    work();
    STEPS.get() - before
}

/// Returns the cost, as counted in `STEPS`, of this scenario: each of `sessions` sessions requests the same
/// lock twice. Then, in a shuffled order, each session releases the lock, cancels its request, or ends.
fn join_and_leave(sessions: u64, capacity: u32) -> u64 {
    let (mut locks, settled) = (Locks::default(), &mut Vec::new());
    let acquire =
        LockRequest::Acquire(Demand { share: 1, capacity, until_ms: None, delay_ms: 9, asked_ms: 0 });
    let steps = steps(|| {
        for id in (0..sessions).chain(0..sessions) {
            assert_ne!(locks.ask(Zxid(1), SessionId(id), "a", &acquire, settled), LockReply::Unfit);
        }
        for id in (0..sessions).map(|at| at * 7919 % sessions) {
            let leave = locks.holds(SessionId(id), "a").map_or(LockRequest::Cancel, LockRequest::Release);
            match id % 3 {
                0 => locks.end(Zxid(2), SessionId(id), (capacity > 1).then_some(0), settled),
                _ => assert_eq!(locks.ask(Zxid(2), SessionId(id), "a", &leave, settled), LockReply::Free),
            }
        }
    });
    assert_eq!(locks.uses(), 0);
    steps
}

#[test]
fn waiters_and_readers_leave_a_native_lock_in_linear_time() {
    for capacity in [1, EXCLUSIVE] {
        let (few, many) = (join_and_leave(1000, capacity), join_and_leave(4000, capacity));
        assert!(
            few >= 1000 && many <= 5 * few,
            "expected linear growth, got {few} steps for 1000 sessions and {many} for 4000"
        );
    }
}

#[test]
fn a_write_below_a_node_does_not_visit_its_child_watchers() {
    let (mut watches, on) = (Watches::default(), |number| Connection { client: NodeId(1), number });
    (0..20_000).for_each(|number| watches.arm(on(number), "/a", Interest::Children));
    watches.arm(on(0), "/", Interest::Below);
    let write = Change::Data("/a/b".to_owned());
    let steps = steps(|| assert_eq!(watches.fire(&write), [on(0)]));
    assert!((1..5).contains(&steps), "{steps} steps");
}

#[test]
fn a_tick_looks_at_no_ttl_node_that_is_not_due() {
    let mut disk = Durable::default();
    Node::persist(&mut disk, &Write::Log(paxos::Write::Epoch(1)));
    let mut cluster = Cluster::<Node>::on(node::Config::new(1), vec![disk]);
    cluster.timer(0, Timer::Log(TimerKind::Election));
    let (on, acl) =
        (Connection { client: NodeId(9), number: 0 }, [AclEntry::new(Permissions::ALL, "world", "anyone")]);
    let create = |at| Operation::create(format!("/{at}"), None, &acl, Lifetime::Ttl(1000), false);
    let request = ClientRequest::Multi((0..2000).map(create).collect());
    for message in
        [Message::Connect(on, ConnectRequest::new(None, [0; 16], 0)), Message::Call { on, xid: 1, request }]
    {
        cluster.deliver((on.client, NodeId(0), message));
        cluster.deliver_where(|_| true);
    }
    // Drive a clone of the node directly. `Cluster` checks the invariants after every input, which visits
    // every znode of the tree and would distort the count.
    let (mut node, mut effects) = (cluster.machine(0).clone(), Default::default());
    assert_eq!(steps(|| assert_eq!(node.state().tree().due(u64::MAX).count(), 2000)), 2000);
    assert_eq!(steps(|| node.handle(quorate_machine::Input::Timer(Timer::Tick), &mut effects)), 0);
}
