//! A search that is cut names the field that keeps growing.

use crate::properties::graph::{panic_of, run};
use quorate::engine::Limits;
use quorate::prelude::*;

/// Where the sender keeps track of its retries.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, serde::Serialize)]
enum Tracking {
    Counter,
    List,
    CappedCounter,
}

/// Node 0 repeats a message until node 1 acknowledges it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct Peer {
    tracking: Tracking,
    is_sender: bool,
    attempts: u64,
    journal: Vec<bool>,
}

impl Machine for Peer {
    type Config = Tracking;
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(tracking: &Tracking, id: NodeId, (): &()) -> Self {
        Peer { tracking: *tracking, is_sender: id == NodeId(0), attempts: 0, journal: Vec::new() }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start | Input::Timer(()) if self.is_sender => {
                match self.tracking {
                    Tracking::Counter => self.attempts += 1,
                    Tracking::List => self.journal.push(true),
                    Tracking::CappedCounter => self.attempts = 30.min(self.attempts + 1),
                }
                effects.send(NodeId(1), ());
                effects.set_timer(());
            }
            Input::Message { .. } if self.is_sender => effects.cancel_timer(()),
            Input::Message { from, .. } => effects.send(from, ()),
            _ => {}
        }
    }
}

const FEW: Limits = Limits { states: Some(40), ..quorate::test::LIMITS };

fn world(tracking: Tracking) -> Scope<Peer> {
    Scope::<Peer>::new("retries", 2, tracking).lossy(1, 0).retry_timer(()).claim(|claims| {
        claims.always("up", "the sender is up", |_, world| world.machine(NodeId(0)).is_some());
    })
}

#[test]
fn a_test_names_a_growing_counter_with_a_run() {
    let message = panic_of(|| quorate::test::complete_within(world(Tracking::Counter), FEW));
    assert!(message.contains("`nodes.0.memory.attempts` keeps growing"), "{message}");
    assert!(message.contains("timer fires") && message.contains("(2 → 3)"), "{message}");
}

#[test]
fn a_registered_search_names_a_growing_list() {
    let outcome = run(Search::new("p", "m", world(Tracking::List), Form::serde()).limits(FEW));
    let failures = outcome.advice.concat();
    assert!(failures.contains("the length of `nodes.0.memory.journal` keeps growing"), "{failures}");
}

#[test]
fn a_capped_counter_is_not_blamed() {
    let message = panic_of(|| quorate::test::complete_within(world(Tracking::CappedCounter), FEW));
    assert!(message.contains("cut at") && !message.contains("attempts"), "{message}");
}
