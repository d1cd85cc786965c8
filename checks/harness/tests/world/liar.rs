//! A broadcast among four nodes, whose sender lies. `docs/check/scopes.md` quotes it.

use quorate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

const LIAR: NodeId = NodeId(0);
const HONEST: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Message {
    Propose(u8),
    Echo(u8),
}

/// Echoes the first proposal, and decides on the first value that a quorum has echoed.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Node {
    id: NodeId,
    quorum: usize,
    has_echoed: bool,
    echoes: BTreeSet<(u8, NodeId)>,
    decided: Option<u8>,
}

impl Machine for Node {
    type Config = usize;
    type Message = Message;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(quorum: &usize, id: NodeId, _: &()) -> Node {
        Node { id, quorum: *quorum, has_echoed: false, echoes: BTreeSet::new(), decided: None }
    }

    fn persist(_: &mut (), _: &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        use Message::{Echo, Propose};

        match input {
            Input::Start if self.id == LIAR => {
                for message in [Propose(1), Propose(2), Echo(1), Echo(2)] {
                    broadcast(message, effects);
                }
            }
            Input::Message { message: Propose(value), .. } if !self.has_echoed => {
                self.has_echoed = true;
                broadcast(Echo(value), effects);
            }
            Input::Message { from, message: Echo(value) } if self.decided.is_none() => {
                self.echoes.insert((value, from));
                if self.echoes.iter().filter(|(echoed, _)| *echoed == value).count() >= self.quorum {
                    self.decided = Some(value);
                    self.echoes.clear();
                }
            }
            _ => {}
        }
    }
}

/// The liar has said everything at its start, so it needs no messages.
fn broadcast(message: Message, effects: &mut Effects<Node>) {
    for to in HONEST {
        effects.send(to, message);
    }
}

fn check(quorum: usize) {
    quorate::test::complete(World::of::<Node>(4).config(quorum).claim(|claims| {
        claims.always("agreement", "honest nodes decide the same value", |_, world| {
            BTreeSet::from_iter(HONEST.iter().filter_map(|id| world.machine(*id)?.decided)).len() <= 1
        });
        claims.sometimes("decided", "all honest nodes decide", |_, world| {
            HONEST.iter().all(|id| world.machine(*id).is_some_and(|node| node.decided.is_some()))
        });
    }));
}

#[test]
fn a_quorum_of_three_tolerates_the_liar() {
    check(3);
}

#[test]
#[should_panic(expected = "agreement (honest nodes decide the same value) is violated")]
fn a_quorum_of_two_does_not() {
    check(2);
}
