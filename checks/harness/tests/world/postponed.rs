//! A search builds a large local graph only once it has grown large itself.

use quorate::engine::{Limits, Options, search};
use quorate::prelude::*;
use quorate::world::Scope;
use std::cell::Cell;
use std::panic::catch_unwind;

thread_local! {
    static HANDLED: Cell<u64> = const { Cell::new(0) };
}

/// Sends each request to the other nodes, which add it to a total on their disks.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Adder {
    id: NodeId,
    total: u32,
}

impl Machine for Adder {
    type Config = ();
    type Message = u32;
    type Request = u32;
    type Write = u32;
    type Durable = u32;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, total: &u32) -> Self {
        Adder { id, total: *total }
    }

    fn persist(total: &mut u32, write: &u32) {
        *total = *write;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        HANDLED.set(HANDLED.get() + 1);
        match input {
            Input::Request { request, .. } => {
                for peer in (0..3).map(NodeId).filter(|peer| *peer != self.id) {
                    effects.send(peer, request);
                }
            }
            Input::Message { message, .. } => {
                self.total += message;
                effects.persist(self.total);
            }
            Input::Start | Input::Timer(()) => {}
        }
    }
}

fn adders() -> WorldModel<Adder> {
    Scope::<Adder>::new("adders", 3, ()).requests([1, 2]).slow_disk().crashes(1).claim(|claims| {
        claims.always("small", "no total exceeds the sum", |model, world| {
            model.ids().filter_map(|id| world.machine(id)).all(|node| node.total <= 3)
        });
    })
}

#[test]
fn a_short_counterexample_needs_no_large_graph() {
    let message =
        *catch_unwind(|| drop(quorate::test::complete(adders()))).unwrap_err().downcast::<String>().unwrap();
    assert!(message.contains("is broken at step 4"), "{message}");
    // The whole graph would take two million steps.
    assert!(HANDLED.get() < 50_000, "{} inputs", HANDLED.get());
}

#[test]
fn a_limit_on_the_depth_ends_the_search_without_the_graph_too() {
    let limits = Limits { depth: Some(3), ..Limits::default() };
    let report = search(&adders(), &Options { limits, ..Options::single() });
    assert!(report.remarks.lines.iter().any(|line| line.starts_with("dead messages kept")), "{report:?}");
    assert!(HANDLED.get() < 50_000, "{} inputs", HANDLED.get());
}
