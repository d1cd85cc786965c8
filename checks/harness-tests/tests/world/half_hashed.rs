//! A machine whose `Hash` leaves out a field: a search must not pass over the states that differ in it alone.

use quorate::{
    engine::{Options, search},
    world::{Scope, WorldModel},
};
use quorate_machine::{Effects, Input, Machine, NodeId};
use std::hash::{Hash, Hasher};

/// A door, which a request opens.
#[derive(Clone, PartialEq, Eq, Debug, serde::Serialize)]
struct Door {
    is_open: bool,
}

impl Hash for Door {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Machine for Door {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Door { is_open: false }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if let Input::Request { id, request: () } = input {
            self.is_open = true;
            effects.reply(id, ());
        }
    }

    fn persist((): &mut (), (): &()) {}
}

#[test]
fn a_search_is_not_green_if_a_hash_leaves_out_what_a_request_changes() {
    let mut scope = Scope::<Door, ()>::new("door", 1, ());
    scope.requests = vec![()];
    let world = WorldModel::new(scope).claim(|claims| {
        claims.always("shut", "the door is shut", |_, world| {
            world.nodes().iter().all(|node| !node.driver().is_some_and(|driver| driver.machine().is_open))
        });
    });
    let mut failures = search(&world, &Options::single()).failures();
    // The door is alone, so no message is ever delivered.
    failures.retain(|failure| failure != "no step of kind deliver was ever taken");
    assert!(!failures.is_empty(), "the open door was passed over");
}
