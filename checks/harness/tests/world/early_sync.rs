//! A node may sync before another has started, so a slow disk keeps the orders that atomic writes have.

use quorate::engine::{Options, search};
use quorate::prelude::*;
use serde::Serialize;

/// At its start, node 0 announces itself after a sync, and node 1 at once.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Herald(NodeId);

impl Machine for Herald {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, (): &()) -> Self {
        Herald(id)
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, _: Input<Self>, effects: &mut Effects<Self>) {
        if self.0 == NodeId(0) {
            effects.persist(());
            effects.barrier();
        }
        effects.publish(());
    }
}

/// The node that has announced itself first.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct First(Option<NodeId>);

impl Ghost<Herald> for First {
    fn observe(&mut self, node: NodeId, seen: &Observation<Herald>) {
        if let Observation::Published(()) = seen {
            self.0.get_or_insert(node);
        }
    }
}

#[test]
fn crashes_keep_a_violation_that_needs_a_sync_between_two_starts() {
    let scope = World::of::<Herald>(2).ghost::<First>().claim(|claims| {
        claims.always("second", "node 0 is not the first", |_, world| world.ghost().0 != Some(NodeId(0)));
    });

    let crashing = scope.clone().crashes(1);
    for scope in [scope.clone(), scope.slow_disk(), crashing.clone(), crashing.choices()] {
        let report = search(&scope, &Options::single());
        assert!(report.finding("second").unwrap().verdict.run().is_some(), "{scope}: {report:?}");
    }
}
