//! The quorum register of Attiya, Bar-Noy and Dolev. With the defect, a read does not write its value back.

use super::NODES;
use quorate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const QUORUM: usize = 2;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// There is one writer, so a value is its own timestamp.
    Write(u8),
    Read,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Body {
    Query,
    Value(u8),
    Store(u8),
    Stored,
}

/// One phase of an operation.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Phase {
    call: Body,
    highest: u8,
    answered: BTreeSet<NodeId>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Node {
    has_defect: bool,
    value: u8,
    phases: BTreeMap<u64, Phase>,
}

impl Node {
    fn begin(&mut self, id: u64, call: Body, highest: u8, effects: &mut Effects<Self>) {
        self.phases.insert(id, Phase { call, highest, answered: BTreeSet::new() });
        self.send_calls(id, effects);
        effects.set_timer(());
    }

    fn send_calls(&self, id: u64, effects: &mut Effects<Self>) {
        let phase = &self.phases[&id];
        for node in (0..NODES).map(NodeId).filter(|node| !phase.answered.contains(node)) {
            effects.send(node, (id, phase.call.clone()));
        }
    }

    fn count(&mut self, id: u64, from: NodeId, answer: &Body, effects: &mut Effects<Self>) {
        let Some(phase) = self.phases.get_mut(&id) else { return };
        match (&phase.call, answer) {
            (Body::Query, Body::Value(value)) => phase.highest = phase.highest.max(*value),
            (Body::Store(_), Body::Stored) => {}
            _ => return,
        }

        phase.answered.insert(from);
        let highest = phase.highest;
        if phase.answered.len() < QUORUM {
            return;
        }
        if phase.call == Body::Query && !self.has_defect {
            return self.begin(id, Body::Store(highest), highest, effects);
        }
        self.phases.remove(&id);
        effects.reply(RequestId(id), highest);
    }
}

impl Machine for Node {
    type Config = bool;
    type Message = (u64, Body);
    type Write = u8;
    type Durable = u8;
    type Request = Request;
    type Response = u8;
    type Notice = ();
    type TimerKind = ();

    fn recover(has_defect: &bool, _: NodeId, value: &u8) -> Self {
        Node { has_defect: *has_defect, value: *value, phases: BTreeMap::new() }
    }

    fn persist(disk: &mut u8, value: &u8) {
        *disk = *value;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {}
            Input::Timer(()) => {
                for id in self.phases.keys() {
                    self.send_calls(*id, effects);
                }
            }
            Input::Request { id, request: Request::Write(value) } => {
                self.begin(id.0, Body::Store(value), value, effects)
            }
            Input::Request { id, request: Request::Read } => self.begin(id.0, Body::Query, 0, effects),
            Input::Message { from, message: (id, Body::Query) } => {
                effects.barrier();
                effects.send(from, (id, Body::Value(self.value)));
            }
            Input::Message { from, message: (id, Body::Store(value)) } => {
                if value > self.value {
                    self.value = value;
                    effects.persist(value);
                }
                effects.barrier();
                effects.send(from, (id, Body::Stored));
            }
            Input::Message { from, message: (id, answer) } => self.count(id, from, &answer, effects),
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct Replies {
    highest: u8,
    /// For each open request, the highest value that had been returned when it began.
    floors: BTreeMap<u64, u8>,
    has_gone_back: bool,
}

impl Ghost<Node> for Replies {
    fn observe(&mut self, _: NodeId, seen: &Observation<Node>) {
        match seen {
            Observation::Requested { id, .. } => {
                self.floors.insert(id.0, self.highest);
            }
            Observation::Replied { id, response } => {
                self.has_gone_back |= self.floors.remove(&id.0).is_some_and(|floor| *response < floor);
                self.highest = self.highest.max(*response);
            }
            _ => {}
        }
    }
}

pub(super) fn world(has_defect: bool) -> Scope<Node, Replies> {
    let scope = Scope::<Node>::new("register", NODES, has_defect).ghost::<Replies>();
    let scope = scope.requests([Request::Write(1), Request::Read, Request::Read]);
    scope.timer((), 1).crashes(1).slow_disk().lossy(0, 0).claim(|claims| {
        claims.always("fresh", "no reply is older than an earlier one", |_, world| {
            !world.ghost().has_gone_back
        });
    })
}
