//! A quorum register with many writers, whose replies must be linearizable.

use super::{NODES, peers};
use quorate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A value after its timestamp, which is a counter and the id of the write.
type Stamped = ((u8, u64), u8);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    Write(u8),
    Read,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Body {
    Query,
    Value(Stamped),
    Store(Stamped),
    Stored,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Phase {
    Querying(Request),
    Storing(u8),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Node {
    id: NodeId,
    stored: Stamped,
    calls: BTreeMap<u64, Phase>,
}

impl Node {
    fn store(&mut self, stamped: Stamped, effects: &mut Effects<Self>) {
        if stamped > self.stored {
            self.stored = stamped;
            effects.persist(stamped);
        }
        effects.barrier();
    }

    fn broadcast(&self, call: u64, body: &Body, effects: &mut Effects<Self>) {
        for peer in peers(self.id) {
            effects.send(peer, (call, body.clone()));
        }
    }

    /// This node and one peer are a quorum.
    fn receive(&mut self, from: NodeId, call: u64, body: &Body, effects: &mut Effects<Self>) {
        match (body, self.calls.get(&call)) {
            (Body::Query, _) => {
                effects.barrier();
                effects.send(from, (call, Body::Value(self.stored)));
            }
            (Body::Store(stamped), _) => {
                self.store(*stamped, effects);
                effects.send(from, (call, Body::Stored));
            }
            (Body::Value(theirs), Some(Phase::Querying(request))) => {
                let newest = self.stored.max(*theirs);
                let ((counter, _), _) = newest;
                let stamped = match request {
                    Request::Write(value) => ((counter + 1, call), *value),
                    Request::Read => newest,
                };

                self.calls.insert(call, Phase::Storing(stamped.1));
                self.store(stamped, effects);
                self.broadcast(call, &Body::Store(stamped), effects);
            }
            (Body::Stored, Some(&Phase::Storing(value))) => {
                self.calls.remove(&call);
                effects.reply(RequestId(call), value);
            }
            _ => {}
        }
    }
}

impl Machine for Node {
    type Config = ();
    type Message = (u64, Body);
    type Write = Stamped;
    type Durable = Stamped;
    type Request = Request;
    type Response = u8;
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, stored: &Stamped) -> Self {
        Node { id, stored: *stored, calls: BTreeMap::new() }
    }

    fn persist(disk: &mut Stamped, write: &Stamped) {
        *disk = *write;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { id, request } => {
                self.calls.insert(id.0, Phase::Querying(request));
                self.broadcast(id.0, &Body::Query, effects);
            }
            Input::Message { from, message: (call, body) } => self.receive(from, call, &body, effects),
            Input::Start | Input::Timer(()) => {}
        }
    }
}

#[derive(Default)]
struct Register;

impl Sequential for Register {
    type State = u8;
    type Operation = Request;
    type Response = u8;
    type Key = ();

    fn init(&self) -> u8 {
        0
    }

    fn step(&self, value: &u8, request: &Request, response: Option<&u8>) -> impl IntoIterator<Item = u8> {
        let after = if let Request::Write(new) = request { *new } else { *value };
        response.is_none_or(|response| *response == after).then_some(after)
    }
}

pub(crate) fn bounds(script: &[Request]) -> Scope<Node, Calls<Request, u8>> {
    World::of::<Node>(NODES).ghost().requests(script.to_vec()).crashes(1)
}

pub(crate) fn with_claims(scope: Scope<Node, Calls<Request, u8>>) -> Scope<Node, Calls<Request, u8>> {
    scope.claim(|claims| {
        claims.linearizable::<Register>();
    })
}
