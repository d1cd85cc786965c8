//! Every interleaving of two clients that each take a native lock once, while a connection breaks or a session expires.

use super::server::{Message, Proposal, Server};
use quorate_core::lock::client::{Client, Config, Lock, Notice, Request, Timer};
use quorate_core::lock::{Command, Entry};
use quorate_machine::{Connection, Effect, Effects, Input, Machine, NodeId, RequestId};
use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};

const LOCK: &str = "printer";
const SERVER: NodeId = NodeId(9);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct User {
    client: Client<()>,
    /// Whether the client waits for [`Timer::Connect`].
    is_pausing: bool,
    /// Whether the client has released the lock, or has learned that its session has ended.
    is_done: bool,
}

/// The messages in flight on one connection.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Wire {
    to_server: VecDeque<Message>,
    to_client: VecDeque<Message>,
    is_cut: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct World {
    server: Server,
    uncommitted: BTreeSet<Proposal>,
    /// The users, by their node ids.
    users: Vec<User>,
    wires: BTreeMap<Connection, Wire>,
    /// The faults that may still happen.
    cuts: u8,
    expiries: u8,
}

impl World {
    fn new(cuts: u8, expiries: u8) -> World {
        let mut world = World { cuts, expiries, ..World::default() };
        let lock = Lock::exclusive(LOCK);
        let config = Config { servers: vec![SERVER], timeout_ms: 900, password: [0; 16], lock };
        for id in 0..2 {
            let client = Client::recover(&config, NodeId(id), &());
            world.users.push(User { client, is_pausing: false, is_done: false });
            world.handle(id.into(), Input::Request { id: RequestId(0), request: Request::Acquire });
        }
        world
    }

    fn handle(&mut self, index: usize, input: Input<Client<()>>) {
        let user = &mut self.users[index];
        let mut effects = Effects::default();
        user.client.handle(input, &mut effects);

        for effect in effects.drain() {
            match effect {
                Effect::Send { message, .. } => {
                    let wire = self.wires.entry(connection(&message)).or_default();
                    if !wire.is_cut {
                        wire.to_server.push_back(message);
                    }
                }
                Effect::SetTimer(Timer::Connect) => user.is_pausing = true,
                Effect::Publish(Notice::Free | Notice::Lost) => user.is_done = true,
                _ => {}
            }
        }
    }

    /// The world after `step`, with the server's outputs in flight.
    fn after(&self, step: impl FnOnce(&mut World)) -> World {
        let mut next = self.clone();
        step(&mut next);

        next.uncommitted.extend(next.server.proposed.drain(..));
        for message in next.server.sent.drain(..) {
            let wire = next.wires.entry(connection(&message)).or_default();
            if !wire.is_cut {
                wire.to_client.push_back(message);
            }
        }
        next
    }

    fn wire(&mut self, on: Connection) -> &mut Wire {
        self.wires.get_mut(&on).expect("the connection has a wire")
    }

    fn after_progress(&self) -> Vec<World> {
        let mut all = Vec::new();
        for (&on, wire) in &self.wires {
            if let Some(message) = wire.to_server.front().cloned() {
                all.push(self.after(|next| {
                    next.wire(on).to_server.pop_front();
                    next.server.receive(message);
                }));
            }
            if let Some(message) = wire.to_client.front().cloned() {
                all.push(self.after(|next| {
                    next.wire(on).to_client.pop_front();
                    next.handle(on.client.0.into(), Input::Message { from: SERVER, message });
                }));
            }
        }
        for proposal in &self.uncommitted {
            all.push(self.after(|next| {
                next.uncommitted.remove(proposal);
                next.server.apply(proposal);
            }));
        }
        for (index, user) in self.users.iter().enumerate() {
            if user.is_pausing {
                all.push(self.after(|next| {
                    next.users[index].is_pausing = false;
                    next.handle(index, Input::Timer(Timer::Connect));
                }));
            }
            if user.client.token().is_some() {
                let release = Input::Request { id: RequestId(1), request: Request::Release };
                all.push(self.after(|next| next.handle(index, release)));
            }
        }
        // A holder without a connection keeps its token, so a second release changes nothing.
        all.retain(|next| next != self);
        all
    }

    fn after_fault(&self) -> Vec<World> {
        let mut all = Vec::new();
        for &on in self.wires.keys().filter(|_| self.cuts > 0) {
            all.push(self.after(|next| {
                let closed = VecDeque::from([Message::Closed(on)]);
                *next.wire(on) = Wire { to_server: closed.clone(), to_client: closed, is_cut: true };
                next.cuts -= 1;
            }));
        }
        for (session, open) in self.server.service.tree.sessions().filter(|_| self.expiries > 0) {
            let expire = Command::Expire { session, term: 0, touches: open.touches, at_ms: 0 };
            all.push(self.after(|next| {
                next.server.apply(&Proposal { entry: Entry::Tree(expire), origin: None });
                next.expiries -= 1;
            }));
        }
        all
    }

    /// A client with an open session that believes that it holds the lock holds it in the log, with that token.
    fn check_holders(&self) {
        let service = &self.server.service;
        for User { client, .. } in &self.users {
            if let Some(session) = client.session().filter(|session| service.tree.session(*session).is_some())
                && client.token().is_some()
            {
                assert_eq!(client.token(), service.locks.holds(session, LOCK), "LK-S4: {self:#?}");
            }
        }
    }

    fn check_end(&self) {
        assert!(self.users.iter().all(|user| user.is_done), "LK-L1: a client waits for ever: {self:#?}");
        assert_eq!(self.server.service.locks.uses(), 0, "LK-S7: the lock is still in use: {self:#?}");
    }
}

fn connection(message: &Message) -> Connection {
    message.connection().expect("a client's message has a connection")
}

/// Checks all states, and returns them.
#[expect(clippy::mutable_key_type, reason = "the cached lists of a lock are no part of its hash")]
fn search(start: World) -> HashSet<World> {
    let mut seen = HashSet::new();
    let mut open = vec![start];
    while let Some(world) = open.pop() {
        world.check_holders();
        let mut successors = world.after_progress();
        if successors.is_empty() {
            world.check_end();
        }
        successors.extend(world.after_fault());
        open.extend(successors.into_iter().filter(|next| seen.insert(next.clone())));
    }
    seen
}

#[test]
fn each_client_gets_the_lock_although_a_connection_breaks() {
    let waiter_is_cut_off = |world: &World| {
        let mut cut = world.wires.iter().filter(|(_, wire)| wire.is_cut && !wire.to_client.is_empty());
        cut.any(|(on, _)| world.users[usize::from(on.client.0)].client.waits())
    };
    assert!(search(World::new(1, 0)).iter().any(waiter_is_cut_off));
}

#[test]
fn each_client_gets_the_lock_or_learns_that_its_session_has_expired() {
    let both_believe = |world: &World| world.users.iter().all(|user| user.client.token().is_some());
    assert!(search(World::new(0, 1)).iter().any(both_believe));
}
