//! Ghosts and mappings observe received messages.

use crate::properties::graph::{Graph, LINE};
use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::wrapper::{Receiving, Seen};

/// Node 0 revokes the right of node 1 to serve. Node 1 keeps that in memory, and neither writes nor sends anything.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Server {
    id: NodeId,
    is_revoked: bool,
    /// The planted defect: the revocation is ignored.
    is_deaf: bool,
}

impl Machine for Server {
    type Config = bool;
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(is_deaf: &bool, id: NodeId, (): &()) -> Self {
        Server { id, is_revoked: false, is_deaf: *is_deaf }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == NodeId(0) => effects.send(NodeId(1), ()),
            Input::Message { .. } if !self.is_deaf => self.is_revoked = true,
            Input::Request { .. } if self.id == NodeId(1) && !self.is_revoked => effects.publish(()),
            _ => {}
        }
    }
}

const SERVING: u8 = 0;
const REVOKED: u8 = 1;

/// The state of the model to which an observation leads.
fn target(seen: &Observation<Receiving<Server>>) -> Option<u8> {
    match seen {
        Observation::Published(Seen::Received { from: NodeId(0), message: () }) => Some(REVOKED),
        Observation::Published(Seen::Notice(())) => Some(SERVING),
        _ => None,
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
struct Phase(u8);

impl Ghost<Receiving<Server>> for Phase {
    fn observe(&mut self, _: NodeId, seen: &Observation<Receiving<Server>>) {
        self.0 = target(seen).unwrap_or(self.0);
    }
}

struct Mapped;

impl Refines for Mapped {
    type Machine = Receiving<Server>;
    type Ghost = Phase;
    type Abstract = Graph;

    fn specification(&self) -> &Graph {
        &Graph { edges: &[(SERVING, SERVING), (SERVING, REVOKED), (REVOKED, REVOKED)], ..LINE }
    }

    fn abstraction(&self, _: &[&()], phase: &Phase) -> u8 {
        phase.0
    }

    fn witness(&self, _: NodeId, seen: &Observation<Self::Machine>, _: &Phase, walk: &mut Walk<'_, Graph>) {
        if let Some(state) = target(seen) {
            walk.take(state);
        }
    }

    fn same(&self, wanted: &u8, named: &u8) -> bool {
        wanted == named
    }
}

fn scope(is_deaf: bool) -> Scope<Receiving<Server>, Phase> {
    World::of::<Receiving<Server>>(2).config(is_deaf).ghost::<Phase>().requests([()])
}

fn failures(world: Scope<Receiving<Server>, Phase>) -> Vec<String> {
    search(&Refinement::new(world, OnWorld(Mapped)), &Options::single()).failures()
}

#[test]
fn a_mapping_sees_a_message_even_if_the_code_ignores_it() {
    let networks = |is_deaf| [scope(is_deaf), scope(is_deaf).lossy(1, 1), scope(is_deaf).fifo(0)];
    for scope in networks(false) {
        assert_eq!(failures(scope), [""; 0]);
    }
    for scope in networks(true) {
        assert_eq!(failures(scope), ["refines is violated in 2 steps"]);
    }
}

#[test]
fn a_loop_of_claims_reads_each_wrapped_machine() {
    let nodes = [NodeId(0), NodeId(1)];
    let world = scope(false).claim(move |claims| {
        for node in nodes {
            claims
                .named(format!("serves-{}", node.0), "the node is never revoked")
                .always(move |_, world| world.machine(node).is_some_and(|server| !server.is_revoked));
        }
    });
    assert_eq!(failures(world), ["serves-1 is violated in 1 step"]);
}
