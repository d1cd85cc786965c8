//! The server on top of the log, measured under the same conditions as the bare log. Every command carries a
//! client id and a sequence number, is looked up in the client table, executed on all three replicas, and
//! answered. There are `window` clients, each with one command in flight.

use crate::trio::Trio;
use quorate_core::paxos::server::clients::{ClientId, CommandId, Limits, Sequence};
use quorate_core::paxos::server::{Config, Request, Response, Server};
use quorate_core::paxos::{self, Durable, Payload, TimerKind};
use quorate_machine::{Driver, Machine, NodeId, Replicated, RequestId, Shell};
use serde::{Deserialize, Serialize};
use std::marker::PhantomData;

/// A minimal state machine that sums the sizes of its commands, so that a measurement shows the server's own
/// cost.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Weighing<C> {
    sum: u64,
    commands: PhantomData<fn() -> C>,
}

impl<C> Default for Weighing<C> {
    fn default() -> Self {
        Weighing { sum: 0, commands: PhantomData }
    }
}

impl<C: Payload> Replicated for Weighing<C> {
    type Command = C;
    type Output = u64;
    type Query = ();
    type Answer = u64;
    type View = u64;
    type Chunk = u64;
    type Change = ();

    fn apply(&mut self, _: u64, command: &C) -> u64 {
        self.sum += command.weight();
        self.sum
    }

    fn query(&self, (): &()) -> u64 {
        self.sum
    }

    fn view(&self) -> u64 {
        self.sum
    }

    fn chunks(_: &u64) -> u32 {
        1
    }

    fn chunk(view: &u64, _: u32) -> u64 {
        *view
    }

    fn restore(chunks: &[u64]) -> Option<Self> {
        Some(Weighing { sum: *chunks.first()?, commands: PhantomData })
    }
}

type Envelope<A> = (NodeId, <Server<A> as Machine>::Message);

/// Three servers that replicate `A`. The first is the leader.
pub struct Applied<A: Replicated> {
    drivers: Vec<Driver<Server<A>>>,
    /// The network, the disks and the clients.
    pub host: Host<A>,
    /// The next command number of each client.
    next: Vec<u64>,
    /// A buffer for the messages being delivered, reused to avoid allocations.
    reading: Vec<Envelope<A>>,
}

/// The simulated environment of the three servers: their network, disks and clients.
pub struct Host<A: Replicated> {
    /// The server that is currently running.
    node: NodeId,
    inboxes: [Vec<Envelope<A>>; 3],
    /// The current server's writes that are not durable yet.
    unsynced: usize,
    done: usize,
    idle: Vec<u32>,
    /// The clients answered since this list was last emptied, with their outputs.
    pub answered: Vec<(u32, A::Output)>,
}

impl<A: Replicated> Shell<Server<A>> for Host<A> {
    fn send(&mut self, to: NodeId, message: <Server<A> as Machine>::Message) {
        self.inboxes[usize::from(to.0)].push((self.node, message));
    }

    fn write(&mut self, _: <Server<A> as Machine>::Write) {
        self.unsynced += 1;
    }

    fn reply(&mut self, id: RequestId, response: <Server<A> as Machine>::Response) {
        let Response::Done { output, .. } = response else { panic!("{response:?}") };
        self.done += 1;
        self.idle.push(id.0 as u32);
        self.answered.push((id.0 as u32, output));
    }

    fn publish(&mut self, _: <Server<A> as Machine>::Notice) {}

    fn set_timer(&mut self, _: TimerKind) {}

    fn cancel_timer(&mut self, _: TimerKind) {}
}

impl<A: Replicated> Applied<A> {
    fn sync(&mut self, node: usize) {
        while self.host.unsynced > 0 {
            let writes = std::mem::take(&mut self.host.unsynced);
            self.drivers[node].persisted(writes, &mut self.host);
        }
    }

    /// Sends `command` from an idle client, and returns that client's id; `None` if no client is idle.
    pub fn send(&mut self, command: A::Command) -> Option<u32> {
        self.send_from(|_| command)
    }

    /// As [`Applied::send`], with a command that depends on the client.
    pub fn send_from(&mut self, command: impl FnOnce(u32) -> A::Command) -> Option<u32> {
        let client = self.host.idle.pop()?;
        let command = command(client);
        let sequence = Sequence(self.next[client as usize]);
        self.next[client as usize] += 1;
        let stamp = CommandId { client: ClientId(client.into()), sequence, acknowledged: sequence };
        let id = RequestId(client.into());
        self.drivers[0].request(id, Request::Execute { stamp, command }, &mut self.host);
        Some(client)
    }
}

impl<A: Replicated> Trio for Applied<A> {
    type Command = A::Command;

    fn start(window: usize) -> Self {
        let clients = u32::try_from(window).expect("expected the window to fit in a u32");
        let log = paxos::Config {
            window: clients,
            queue: clients,
            batch: clients.min(256),
            commit_messages: false,
            pre_vote: false,
            ..paxos::Config::new(3)
        };
        let limits = Limits { residents: clients, ..Limits::default() };
        let config = Config { log, clients: limits, compact_every: 0 };
        let start = |node| Driver::start(&config, NodeId(node), &Durable::default(), &mut Vec::new());
        let host = Host {
            node: NodeId(0),
            inboxes: Default::default(),
            unsynced: 0,
            done: 0,
            idle: (0..clients).collect(),
            answered: Vec::new(),
        };
        let drivers = (0..3).map(start).collect();
        let mut trio = Applied { drivers, host, next: vec![0; window], reading: Vec::new() };
        trio.drivers[0].timer(TimerKind::Election, &mut trio.host);
        (0..4).for_each(|_| trio.exchange());
        trio
    }

    fn submit(&mut self, command: A::Command) {
        self.send(command).expect("expected an idle client");
    }

    fn exchange(&mut self) {
        self.host.answered.clear();
        for node in 0..3 {
            self.host.node = NodeId(node as u16);
            let reading = std::mem::take(&mut self.reading);
            let mut reading = std::mem::replace(&mut self.host.inboxes[node], reading);
            for (from, message) in reading.drain(..) {
                self.drivers[node].message(from, message, &mut self.host);
            }
            self.reading = reading;
            self.sync(node);
        }
        self.host.node = NodeId(0);
    }

    fn decided(&self) -> usize {
        self.host.done
    }
}
