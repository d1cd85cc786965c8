//! If a machine's `Hash` omits a field, a search must not silently skip the states that differ only in that
//! field.

use quorate::{
    engine::{Options, search},
    world::Scope,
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
fn a_search_fails_if_a_machines_hash_omits_a_changed_field() {
    let mut scope = Scope::<Door, ()>::new("door", 1, ());
    scope.requests = vec![()];
    let world = scope.claim(|claims| {
        claims.always("shut", "the door is shut", |_, world| {
            world.nodes().iter().all(|node| !node.driver().is_some_and(|driver| driver.machine().is_open))
        });
    });
    let mut failures = search(&world, &Options::single()).failures();
    // There is only one node, so no message is ever delivered.
    failures.retain(|failure| failure != "no step of kind deliver was ever taken");
    assert!(!failures.is_empty(), "the search silently skipped the open door");
}

/// A flag that sets `is_open` in its receiver. `Hash` omits it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, serde::Serialize, serde::Deserialize)]
struct Knock(bool);

impl Hash for Knock {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Gate {
    is_open: bool,
}

impl Machine for Gate {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = Knock;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Gate { is_open: false }
    }

    fn handle(&mut self, input: Input<Self>, _: &mut Effects<Self>) {
        if let Input::Request { request: Knock(opens), .. } = input {
            self.is_open = opens;
        }
    }

    fn persist((): &mut (), (): &()) {}
}

#[test]
fn a_request_whose_hash_omits_a_field_is_unsound() {
    let scope = Scope::<Gate, ()>::new("gate", 1, ())
        .clients(1, |_, knocks| knocks.extend([Knock(false), Knock(true)]));
    let scope = scope.claim(|claims| {
        claims.always("shut", "the gate is shut", |_, world| {
            world.machine(NodeId(0)).is_none_or(|gate| !gate.is_open)
        });
    });
    let report = search(&scope, &Options::single());
    assert!(report.sample.hash_broken > 0 && !report.findings[0].verdict.is_green(), "{report:?}");
}
