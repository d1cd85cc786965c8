//! Counts the heap allocations for each command that three servers execute.
//!
//! The counts include everything: the three servers, their drivers, the network, and the client's loop.

use allocation_counter::measure;
use quorate_core::batch::Batch;
use quorate_core::paxos::server::clients::{ClientId, CommandId, Limits, Sequence};
use quorate_core::paxos::server::{Config, Notice, Request, Response, Server};
use quorate_core::paxos::{self, Durable, Message, TimerKind};
use quorate_machine::{Driver, Machine, NodeId, Output, Replicated, RequestId};
use serde::{Deserialize, Serialize};

/// A state machine that counts bytes, and never allocates.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Bytes(u64);

impl Replicated for Bytes {
    type Command = Batch<u8>;
    type Output = u64;
    type Query = ();
    type Answer = u64;
    type View = Bytes;
    type Chunk = u64;
    type Change = ();

    fn apply(&mut self, _: u64, command: &Batch<u8>) -> u64 {
        self.0 += command.len() as u64;
        self.0
    }

    fn query(&self, (): &()) -> u64 {
        self.0
    }

    fn view(&self) -> Bytes {
        self.clone()
    }

    fn chunks(_: &Bytes) -> u32 {
        1
    }

    fn chunk(view: &Bytes, _: u32) -> u64 {
        view.0
    }

    fn restore(chunks: &[u64]) -> Option<Bytes> {
        chunks.first().map(|bytes| Bytes(*bytes))
    }
}

type Envelope = (NodeId, <Server<Bytes> as Machine>::Message);

/// A cluster of three servers, led by the first. Each client has one command in flight.
struct Trio {
    drivers: Vec<Driver<Server<Bytes>>>,
    inboxes: [Vec<Envelope>; 3],
    reading: Vec<Envelope>,
    out: Vec<Output<Server<Bytes>>>,
    command: Batch<u8>,
    /// The sequence number of each client's next command.
    next: Vec<u64>,
    done: usize,
    idle: Vec<u32>,
}

impl Trio {
    fn new(clients: u32) -> Self {
        let log = paxos::Config { batch: 256.min(clients), pre_vote: false, ..paxos::Config::new(3) };
        let limits = Limits { residents: clients, sessions: 16, pipeline: 1 };
        let config = Config { log, clients: limits, compact_every: 0 };
        let start = |node| Driver::start(&config, NodeId(node), &Durable::default(), &mut Vec::new());
        let mut trio = Trio {
            drivers: (0..3).map(start).collect(),
            inboxes: Default::default(),
            reading: Vec::new(),
            out: Vec::new(),
            command: vec![7; 100].into(),
            next: vec![0; clients as usize],
            done: 0,
            idle: (0..clients).collect(),
        };
        trio.drivers[0].timer(TimerKind::Election, &mut trio.out);
        trio.perform(0);
        (0..4).for_each(|_| trio.exchange());
        trio
    }

    fn perform(&mut self, node: usize) {
        while !self.out.is_empty() {
            for output in self.out.drain(..) {
                match output {
                    Output::Send { to, message } => {
                        self.inboxes[usize::from(to.0)].push((NodeId(node as u16), message));
                    }
                    Output::Reply { id, response } => {
                        assert!(matches!(response, Response::Done { .. }), "{response:?}");
                        self.done += 1;
                        self.idle.push(id.0 as u32);
                    }
                    Output::Publish(Notice::Unreadable(_)) => unreachable!("nothing is installed"),
                    _ => {}
                }
            }
            let driver = &mut self.drivers[node];
            driver.persisted(driver.unsynced(), &mut self.out);
        }
    }

    fn exchange(&mut self) {
        for node in 0..3 {
            let mut reading = std::mem::replace(&mut self.inboxes[node], std::mem::take(&mut self.reading));
            for (from, message) in reading.drain(..) {
                self.drivers[node].message(from, message, &mut self.out);
                self.perform(node);
            }
            self.reading = reading;
        }
    }

    /// Executes this many commands. Each client submits its next one as soon as it is idle.
    fn run(&mut self, commands: usize) {
        let target = self.done + commands;
        while self.done < target {
            while let Some(client) = self.idle.pop() {
                let sequence = Sequence(self.next[client as usize]);
                self.next[client as usize] += 1;
                let stamp = CommandId { client: ClientId(client.into()), sequence, acknowledged: sequence };
                let request = Request::Execute { stamp, command: self.command.clone() };
                self.drivers[0].request(RequestId(client.into()), request, &mut self.out);
                self.perform(0);
            }
            self.exchange();
        }
    }
}

/// The mean number of allocations per command with this many clients, measured after a warm-up.
fn per_command(clients: u32) -> f64 {
    let mut trio = Trio::new(clients);
    trio.run(20_000);
    let before = trio.done;
    let counted = measure(|| trio.run(20_000));
    let done = trio.done - before;
    let log = trio.drivers[0].machine().replica().durable().log.end();
    assert!(log >= 40_000, "expected at least 40000 log entries, got {log}");
    let count = counted.count_total as f64 / done as f64;
    println!("{count} allocations per command, with {clients} clients");
    count
}

/// The extra allocations allowed per command. The three logs and the buffers each double in size a few times in a run.
const GROWTH: f64 = 0.0002;

/// The only allocation is the batch in which the command is proposed. Messages, log records, notices and the logs
/// of all three servers share that batch.
#[test]
fn a_single_command_allocates_once() {
    let count = per_command(1);
    assert!(count <= 1.0 + GROWTH, "expected 1 allocation per command with 1 client, got {count}");
}

/// Each client has one command in flight. In each round, the first command is proposed alone. The other commands
/// wait until it is chosen, and are then proposed together. So a round allocates two batches and nothing else.
#[test]
fn batched_commands_share_one_allocation() {
    for clients in [64, 256] {
        let count = per_command(clients);
        let limit = 2.0 / f64::from(clients) + GROWTH;
        assert!(
            count <= limit,
            "expected at most {limit} allocations per command with {clients} clients, got {count}"
        );
    }
}

#[test]
fn a_message_takes_at_most_104_bytes() {
    let size = size_of::<Message<paxos::server::Command<Batch<u8>>, ()>>();
    assert!(size <= 104, "messages are moved often, so expected at most 104 bytes, got {size}");
}
