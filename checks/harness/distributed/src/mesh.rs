//! The dataflow: rounds in which every process may send to every other.
//!
//! A timestamp is a round and the number of a batch within it. A round is complete once timely's progress tracking has
//! moved the frontier past it. Messages from one process arrive in the order in which they were sent.

use crate::link::Links;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_bytes::ByteBuf;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::io;
use std::mem::ManuallyDrop;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};
use timely::communication::allocator::ProcessBuilder;
use timely::communication::allocator::zero_copy::initialize::initialize_networking_from_sockets;
use timely::communication::{Allocator, Hooks};
use timely::container::CapacityContainerBuilder;
use timely::dataflow::channels::pact::Exchange;
use timely::dataflow::operators::core::input::Handle;
use timely::dataflow::operators::generic::operator::Operator;
use timely::worker::{Config, Worker};

/// The low bits of a timestamp, which count the batches of a round.
const BATCH_BITS: u32 = 32;

/// A process was lost. The text names it.
pub(crate) struct Lost(pub(crate) String);

#[derive(Clone, Serialize, Deserialize)]
struct Message {
    round: u64,
    from: usize,
    to: usize,
    bytes: ByteBuf,
}

#[derive(Default)]
struct Inbox {
    /// By the parity of the round: no process can be more than one round ahead.
    messages: [VecDeque<Message>; 2],
    /// All rounds before this one are complete.
    frontier: u64,
}

/// This process's end of the dataflow. It is never dropped, because timely's shutdown would wait for lost processes.
pub(crate) struct Mesh {
    pub(crate) links: Arc<Links>,
    worker: ManuallyDrop<Worker>,
    input: ManuallyDrop<Handle<u64, CapacityContainerBuilder<Vec<Message>>>>,
    inbox: Rc<RefCell<Inbox>>,
    round: u64,
}

impl Mesh {
    pub(crate) fn new(links: Arc<Links>) -> io::Result<Mesh> {
        let hooks = Hooks::default();
        let threads = ProcessBuilder::new_typed_vector(1, hooks.refill.clone(), hooks.spill.clone());
        let (mut builders, guard) =
            initialize_networking_from_sockets(threads, links.streams(), links.index, 1, hooks)?;
        std::mem::forget(guard);
        let allocator = Allocator::Tcp(builders.remove(0).build());
        // Without a clock, a timely worker spins instead of parking.
        let mut worker = ManuallyDrop::new(Worker::new(Config::default(), allocator, Some(Instant::now())));
        let (mut input, inbox) = (
            ManuallyDrop::new(Handle::<u64, CapacityContainerBuilder<Vec<Message>>>::new()),
            Rc::<RefCell<Inbox>>::default(),
        );
        worker.dataflow(|scope| {
            let (inbox, route) = (Rc::clone(&inbox), Exchange::new(|message: &Message| message.to as u64));
            input.to_stream(scope).sink(route, "inbox", move |(input, frontier)| {
                let mut inbox = inbox.borrow_mut();
                input.for_each(|_, batch| {
                    batch
                        .drain(..)
                        .for_each(|message| inbox.messages[message.round as usize % 2].push_back(message));
                });
                inbox.frontier = frontier.frontier().first().map_or(u64::MAX, |time| time >> BATCH_BITS);
            });
        });
        Ok(Mesh { links, worker, input, inbox, round: 0 })
    }

    /// Sends a message in the current round.
    pub(crate) fn send(&mut self, to: usize, bytes: Vec<u8>) {
        self.input.send(Message { round: self.round, from: self.links.index, to, bytes: bytes.into() });
        // Timely holds messages back until their timestamp is closed.
        let next = self.input.time() + 1;
        self.input.advance_to(next);
    }

    /// Passes the messages of this round that have arrived to `take`, each with its sender.
    pub(crate) fn poll(&mut self, take: &mut dyn FnMut(usize, Vec<u8>)) -> Result<(), Lost> {
        self.step(Duration::ZERO, take)
    }

    /// Fails if a process was lost. The round may then be unfinished, so no other can begin.
    fn ensure_whole(&self) -> Result<(), Lost> {
        self.links.loss().map_or(Ok(()), |loss| Err(Lost(loss.clone())))
    }

    fn step(&mut self, wait: Duration, take: &mut dyn FnMut(usize, Vec<u8>)) -> Result<(), Lost> {
        self.ensure_whole()?;
        self.worker.step_or_park(Some(wait));
        for message in self.inbox.borrow_mut().messages[self.round as usize % 2].drain(..) {
            take(message.from, message.bytes.into_vec());
        }
        Ok(())
    }

    /// Ends this process's part of the round, and passes messages to `take` until all processes have ended theirs.
    pub(crate) fn finish(&mut self, take: &mut dyn FnMut(usize, Vec<u8>)) -> Result<(), Lost> {
        self.input.advance_to((self.round + 1) << BATCH_BITS);
        while self.inbox.borrow().frontier <= self.round {
            self.step(Duration::from_secs(1), take)?;
        }
        // The others may still wait for this process's last progress report.
        self.worker.step();
        self.round += 1;
        Ok(())
    }

    /// A whole round: sends one message to each process, and returns the message from each.
    pub(crate) fn exchange(&mut self, messages: Vec<Vec<u8>>) -> Result<Vec<Vec<u8>>, Lost> {
        self.ensure_whole()?;
        for (to, bytes) in messages.into_iter().enumerate().filter(|(_, bytes)| !bytes.is_empty()) {
            self.send(to, bytes);
        }
        let mut received = vec![Vec::new(); self.links.processes()];
        self.finish(&mut |from, bytes| received[from] = bytes)?;
        Ok(received)
    }

    /// A whole round: returns the `value` of every process.
    pub(crate) fn gather<T: Serialize + DeserializeOwned>(&mut self, value: &T) -> Result<Vec<T>, Lost> {
        let bytes = postcard::to_vec(value).expect("expected numbers and text to serialise");
        let all = self.exchange(vec![bytes; self.links.processes()])?;
        Ok(all
            .iter()
            .map(|bytes| postcard::from_bytes(bytes).expect("expected a message from the same build"))
            .collect())
    }
}
