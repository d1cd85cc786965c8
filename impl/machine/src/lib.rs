//! The contract between a protocol core and whoever drives it.
//!
//! A core is a [`Machine`]: a plain value with one entry, [`Machine::handle`]. It has no clock, no generator of
//! random numbers, no sockets, no files. It is *told* everything as an [`Input`] and *answers* with [`Effects`],
//! which are data. Because nothing else exists, the value that serves traffic is the value that is searched.
//!
//! ```
//! use quorate_machine::{Driver, Effects, Input, Machine, NodeId, Output, RequestId};
//!
//! /// Adds up numbers, and replies once the sum is on disk.
//! #[derive(PartialEq, Debug)]
//! struct Sum(u64);
//!
//! impl Machine for Sum {
//!     type Config = ();
//!     type Message = ();
//!     type Write = u64;
//!     type Durable = u64;
//!     type Request = u64;
//!     type Response = u64;
//!     type Notice = ();
//!     type TimerKind = ();
//!
//!     fn recover((): &(), _: NodeId, sum: &u64) -> Self { Sum(*sum) }
//!     fn persist(sum: &mut u64, added: &u64) { *sum += added }
//!
//!     fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
//!         if let Input::Request { id, request } = input {
//!             self.0 += request;
//!             effects.persist(request);
//!             effects.barrier();
//!             effects.reply(id, self.0);
//!         }
//!     }
//! }
//!
//! let mut out = Vec::new();
//! let mut driver = Driver::<Sum>::start(&(), NodeId(0), &40, &mut out);
//! driver.request(RequestId(1), 2, &mut out);
//! assert_eq!(out, [Output::Write(2)]);
//! driver.persisted(1, &mut out); // your program has synced one write
//! assert_eq!(out[1], Output::Reply { id: RequestId(1), response: 42 });
//! ```
//!
//! # The contract in prose
//!
//! 1. **One way in.** Only a [`Driver`] calls `handle` of a whole machine; a machine that contains another passes inputs on. Production, exhaustive search, simulation and trace replay
//!    all hold a `Driver`, so that its obligations are checked where they live.
//! 2. **Order is the contract.** Effects are performed in the order in which they were emitted. What a core emits
//!    after [`Effects::barrier`] is released only when every write emitted before the barrier is on disk; the
//!    driver holds it until the shell says so with [`Driver::persisted`]; of equal messages that wait for the same
//!    writes it keeps one. What is emitted before the barrier goes out at once. So `persist(promise); barrier(); send(promise_reply)` never reveals an unsynced promise.
//! 3. **Timers are named, not timed.** The core arms and cancels kinds; the shell chooses durations and jitter. In
//!    search an armed timer may fire at any moment, which over-approximates every clock. Timer effects are never
//!    held by a barrier: they concern only this replica's own memory.
//! 4. **Own messages first.** What a replica sends to itself is delivered to it before any other input, after the
//!    effects of the call that sent it were all performed. An own message behind a barrier waits like any other.
//! 5. **Crash means: memory gone.** After a crash the machine is rebuilt by [`Machine::recover`] from the writes
//!    that were durable, any number of the unsynced ones in order, and nothing else; then it gets
//!    [`Input::Start`]. A crash can fall between any two outputs.
//! 6. **Durable state is a fold.** [`Machine::persist`] says what one write does to the durable state. Storage
//!    recovery replays writes through it, and refinement reads the disk with it.
//! 7. **Broken invariants panic** in [`Machine::check_invariants`], with the numbers in the message. Errors that
//!    a caller can act on are responses.
//! 8. **Connections are ordered until they are gone.** A machine whose messages travel over connections between
//!    clients and servers says so as [`Connected`]. Other messages are datagrams between peers.
//!
//! Tests of a machine begin with a scripted [`cluster`] of it.

mod agreed;
pub mod cluster;
mod connection;
mod driver;
mod effects;
mod renamed;
mod replicated;
mod shell;

pub use agreed::{Agreed, LogEvent, Outcome, release};
pub use connection::{Connected, Connection};
pub use driver::Driver;
pub use effects::{Effect, Effects, push_in_place};
pub use replicated::Replicated;
pub use shell::{Output, Shell};

use serde::{Serialize, de::DeserializeOwned};
use std::{fmt::Debug, hash::Hash};

/// A value that can cross a machine's border: it can be copied, compared, hashed, shown and stored.
pub trait Plain: Clone + Eq + Hash + Debug + Serialize + DeserializeOwned + Send + Sync + 'static {}
impl<T: Clone + Eq + Hash + Debug + Serialize + DeserializeOwned + Send + Sync + 'static> Plain for T {}

/// The weight of a command, so that batches and queues can be bounded by more than a count.
pub trait Weigh {
    /// Bytes, roughly; 1 where nobody minds. Cheap, and always the same for the same value.
    fn weight(&self) -> u64 {
        1
    }
}

impl Weigh for () {}
impl Weigh for u8 {}
impl Weigh for u16 {}
impl Weigh for u32 {}
impl Weigh for u64 {}

impl Weigh for Vec<u8> {
    fn weight(&self) -> u64 {
        self.len() as u64
    }
}

impl Weigh for String {
    fn weight(&self) -> u64 {
        self.len() as u64
    }
}

impl<T: Weigh + ?Sized> Weigh for std::sync::Arc<T> {
    fn weight(&self) -> u64 {
        (**self).weight()
    }
}

impl Weigh for [u8] {
    fn weight(&self) -> u64 {
        self.len() as u64
    }
}

/// A replica's place in the configuration, from 0.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, serde::Deserialize,
)]
#[serde(transparent)]
pub struct NodeId(pub u16);

/// Names one request to one replica, so that its reply finds the caller. Chosen by the shell, never reused by it.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, serde::Deserialize,
)]
#[serde(transparent)]
pub struct RequestId(pub u64);

impl std::fmt::Display for NodeId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// Everything that can happen to a machine.
///
/// Disk completions are missing on purpose: the [`Driver`] holds what waits for them, so a core never has to
/// remember what it may say once a write is durable.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Input<M: Machine> {
    /// The first input after [`Machine::recover`], once per incarnation.
    Start,
    /// A message from another replica, or from this one.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: M::Message,
    },
    /// An armed timer fired. It is no longer armed.
    Timer(M::TimerKind),
    /// A client asks this replica for something.
    Request {
        /// Names the reply.
        id: RequestId,
        /// The request.
        request: M::Request,
    },
}

/// A sans-IO protocol core. See the [crate documentation](crate) for the contract.
pub trait Machine: Sized {
    /// The settings that are fixed for the life of a cluster: members, limits, switches. The same for every replica.
    type Config: Clone + Debug + Send + Sync + 'static;
    /// A message between replicas. `Ord` so that a set of messages has one canonical form.
    type Message: Plain + Ord;
    /// One record of the write-ahead log.
    type Write: Plain;
    /// The state that the records fold into. Nothing else survives a crash.
    type Durable: Plain + Default;
    /// A request of a client.
    type Request: Plain;
    /// A response to a client.
    type Response: Plain;
    /// An announcement of the replica to its own process: decided entries, its role.
    type Notice: Plain;
    /// Names a timer. Arming a kind that is armed starts it anew.
    type TimerKind: Plain + Copy + Ord;

    /// Builds the machine from what a crash left, or from `Durable::default()` on the first start.
    fn recover(config: &Self::Config, id: NodeId, durable: &Self::Durable) -> Self;

    /// Takes one input and emits its effects in order.
    ///
    /// # Panics
    /// Only on a broken invariant of the core itself. No input from outside, however wrong, may panic.
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>);

    /// Applies one write to the durable state.
    fn persist(durable: &mut Self::Durable, write: &Self::Write);

    /// Asserts what must hold between any two inputs.
    ///
    /// # Panics
    /// If it does not hold, with the numbers in the message.
    fn check_invariants(&self) {}
}

#[doc(hidden)]
pub use crate::renamed::root::*;
