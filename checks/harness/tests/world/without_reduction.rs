//! A search that a reduction leaves undecided is repeated without that reduction.

use quorate::engine::{Limits, Options, search};
use quorate::prelude::*;

/// Keeps the latest request.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Sequence(u8);

impl Machine for Sequence {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = u8;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Sequence(0)
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, _: &mut Effects<Self>) {
        if let Input::Request { request, .. } = input {
            self.0 = request;
        }
    }
}

#[test]
fn a_graph_that_learns_one_request_in_each_search_refuses_no_scope() {
    let scope = World::of::<Sequence>(1).clients(25, |world, requests| {
        requests.extend(world.machine(NodeId(0)).map(|node| node.0 + 1));
    });
    assert_eq!(quorate::test::complete(scope).unique_states, 26);
}

const RETRIES: u8 = 12;

/// Node 0 sends a message again a fixed number of times. Node 1 counts the copies.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Retrier {
    id: NodeId,
    count: u8,
}

impl Machine for Retrier {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, (): &()) -> Self {
        Retrier { id, count: 0 }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == NodeId(0) => effects.set_timer(()),
            Input::Timer(()) if self.count < RETRIES => {
                self.count += 1;
                effects.send(NodeId(1), ());
                effects.set_timer(());
            }
            Input::Message { .. } => self.count = self.count.saturating_add(1),
            _ => {}
        }
    }
}

#[test]
fn merged_copies_leave_no_claim_open_if_the_code_limits_its_retries() {
    let scope = World::of::<Retrier>(2).lossy(0, 0).retry_timer(()).claim(|claims| {
        claims.always("few", "no more copies arrive than were sent", |_, world| {
            world.machine(NodeId(1)).is_none_or(|node| node.count <= RETRIES)
        });
    });

    for states in [None, Some(200)] {
        let limits = Limits { states, ..Limits::default() };
        let report = search(&scope.clone(), &Options { limits, ..Options::single() });
        assert!(report.is_green(), "{report:?}");
    }
}

/// Passes each request on to node 1, which answers node 0 in vain.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Relay(NodeId);

impl Machine for Relay {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, (): &()) -> Self {
        Relay(id)
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match (input, self.0) {
            (Input::Request { .. }, NodeId(0)) => effects.send(NodeId(1), ()),
            (Input::Message { .. }, NodeId(1)) => effects.send(NodeId(0), ()),
            _ => {}
        }
    }
}

#[test]
fn messages_that_are_dead_at_once_leave_no_gap() {
    for reduced in [false, true] {
        let report = search(&Scope { reduced, ..World::of::<Relay>(2).requests([()]) }, &Options::single());
        assert!(report.is_green(), "{:?}", report.failures());
    }
}
