//! The contract between a sans-IO protocol core and the code that drives it.
//!
//! A core is a [`Machine`]: a plain value with one entry point, [`Machine::handle`]. It has no clock, random
//! number generator, sockets or files. Every event arrives as an [`Input`], and every action leaves as data in
//! [`Effects`]. So the code that serves traffic is the same code that is model-checked.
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
//! # The contract
//!
//! 1. **One entry point.** Only a [`Driver`] calls `handle` of an outermost machine; a machine that embeds
//!    another forwards inputs to it. Production, exhaustive search, simulation and trace replay all use a
//!    `Driver`, so the checks cover the driver too.
//! 2. **Effects are ordered.** They are performed in the order in which they were emitted. The driver holds the
//!    messages, replies and notices after [`Effects::barrier`] until the shell reports, by [`Driver::persisted`],
//!    that every earlier write is on disk. Of equal messages that wait for the same writes it keeps one.
//!    Effects before the barrier are performed immediately. So
//!    `persist(promise); barrier(); send(promise_reply)` never reveals an unsynced promise.
//! 3. **Timers have names, not durations.** The core arms and cancels timer kinds; the shell chooses durations
//!    and jitter. In a search an armed timer may fire at any moment, which over-approximates every clock. A
//!    barrier never holds timer effects, because they concern only this replica's memory.
//! 4. **Messages to self come first.** A replica's message to itself is delivered before any other input, once
//!    all effects of the sending call are performed. Behind a barrier it waits like any other message.
//! 5. **A crash loses all memory.** [`Machine::recover`] rebuilds the machine from the durable writes plus any
//!    prefix of the unsynced ones. The machine then gets [`Input::Start`]. A crash can occur between any two
//!    outputs.
//! 6. **Durable state is a fold.** [`Machine::persist`] defines the effect of one write on the durable state.
//!    Recovery replays the writes through it, and refinement checks read the disk with it.
//! 7. **Broken invariants panic** in [`Machine::check_invariants`], with the offending values in the message.
//!    Errors that a caller can act on are responses.
//! 8. **Connections are ordered until they close.** A machine whose messages travel over connections between
//!    clients and servers implements [`Connected`]. Other messages are datagrams between peers.
//! 9. **Time and chance are inputs.** A machine gets them from [`Effects::now`] and [`Effects::choose`], which
//!    its [`environment`] answers. `handle` is a function of the state, the input and those answers.
//!
//! To test a machine, start with a scripted [`cluster`].
//!
//! # Tests
//!
//! To test this crate, run `cargo test --test core driver::` in the repository.

mod agreed;
pub mod cluster;
mod connection;
mod driver;
mod effects;
pub mod environment;
mod labelled;
mod places;
mod replicated;
mod shell;

pub use agreed::{Agreed, LogEvent, Outcome, release};
pub use connection::{Connected, Connection};
pub use driver::Driver;
pub use effects::{Effect, Effects, push_in_place};
pub use labelled::Labelled;
#[doc(hidden)]
pub use places::watch_effects;
pub use replicated::Replicated;
pub use shell::{Output, Shell};

use serde::{Serialize, de::DeserializeOwned};
use std::{fmt::Debug, hash::Hash};

/// Plain data that can enter or leave a machine: it can be cloned, compared, hashed, printed and serialised.
pub trait Plain: Clone + Eq + Hash + Debug + Serialize + DeserializeOwned + Send + Sync + 'static {}
impl<T: Clone + Eq + Hash + Debug + Serialize + DeserializeOwned + Send + Sync + 'static> Plain for T {}

/// The approximate size of a value, so that batches and queues can be bounded by bytes as well as by count.
pub trait Weigh {
    /// The approximate size in bytes, or 1 if size does not matter. Must be cheap and deterministic.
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

/// A replica's index in the configuration, from 0.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, serde::Deserialize,
)]
#[serde(transparent)]
pub struct NodeId(pub u16);

/// Identifies a request at one replica, to route its reply. The shell chooses it and never reuses it.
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
/// There is no input for a completed write. The [`Driver`] holds the effects that wait for the disk, so a core
/// never has to remember what to send once a write is durable.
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
    /// A request from a client.
    Request {
        /// The id that the reply must carry.
        id: RequestId,
        /// The request.
        request: M::Request,
    },
}

/// A sans-IO protocol core: a state machine that takes inputs and emits effects.
///
/// ```
/// use quorate_machine::{Driver, Effects, Input, Machine, NodeId, Output, RequestId};
///
/// /// A server that issues numbered tickets, and never issues a number twice.
/// struct Tickets { last: u64 }
///
/// impl Machine for Tickets {
///     type Config = ();
///     type Message = ();   // between replicas
///     type Write = u64;    // one record on the disk
///     type Durable = u64;  // the state that all records add up to
///     type Request = ();   // from a client
///     type Response = u64;
///     type Notice = ();    // to the program that hosts the machine
///     type TimerKind = ();
///
///     fn recover((): &(), _: NodeId, last: &u64) -> Self { Tickets { last: *last } }
///     fn persist(last: &mut u64, write: &u64) { *last = *write }
///
///     fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
///         if let Input::Request { id, request: () } = input {
///             self.last += 1;
///             effects.persist(self.last);
///             effects.barrier(); // the reply waits until the write is synced
///             effects.reply(id, self.last);
///         }
///     }
/// }
///
/// // Restart from a disk on which the last ticket is 6.
/// let mut out = Vec::new();
/// let mut driver = Driver::<Tickets>::start(&(), NodeId(0), &6, &mut out);
/// driver.request(RequestId(1), (), &mut out);
/// driver.persisted(1, &mut out); // your program has synced one write
/// assert!(matches!(out[..], [Output::Write(7), Output::Reply { response: 7, .. }]));
/// ```
///
/// The [crate documentation](crate) states the contract between a machine and the program around it.
pub trait Machine: Sized {
    /// The settings that are fixed for a cluster's lifetime, such as members and limits. The same for every replica.
    type Config: Clone + Debug + Send + Sync + 'static;
    /// A message between replicas. `Ord` so that a set of messages has one canonical form.
    type Message: Plain + Ord;
    /// One record of the write-ahead log.
    type Write: Plain;
    /// The durable state, which results from applying all [`Machine::Write`] records. Nothing else survives a crash.
    type Durable: Plain + Default;
    /// A request of a client.
    type Request: Plain;
    /// A response to a client.
    type Response: Plain;
    /// A notification from the replica to the program that hosts it, such as decided entries or a change of
    /// role.
    type Notice: Plain;
    /// Identifies a timer. Arming a timer that is already armed restarts it.
    type TimerKind: Plain + Copy + Ord;

    /// Whether the machine's state is the list of its inputs, which a step replays, as in `quorate-tokio`. Such steps
    /// are slow, and such states never repeat. So a check repeats fewer steps, delivers each message once by default,
    /// and refuses liveness claims. A machine that embeds another forwards this constant.
    const IS_REPLAYED: bool = false;

    /// Builds the machine from its durable state, which is `Durable::default()` on the first start.
    fn recover(config: &Self::Config, id: NodeId, durable: &Self::Durable) -> Self;

    /// Takes one input and emits its effects in order.
    ///
    /// # Panics
    /// Only if an internal invariant is broken. No external input, however invalid, may cause a panic.
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>);

    /// Applies one write to the durable state.
    fn persist(durable: &mut Self::Durable, write: &Self::Write);

    /// Asserts the invariants that must hold between any two inputs.
    ///
    /// # Panics
    /// If an invariant is violated, with the offending values in the message.
    fn check_invariants(&self) {}

    /// What a [replayed](Machine::IS_REPLAYED) machine holds fixed, such as a seed. A result prints it with its bounds.
    fn replay_conditions(&self) -> Option<String> {
        None
    }

    /// Caveats that apply to the inputs of a replayed machine so far, each with whether they refute it. A result prints
    /// those that no state has refuted.
    #[doc(hidden)]
    fn replay_caveats(&self) -> Vec<(&'static str, bool)> {
        Vec::new()
    }

    /// The byte stream on which a replayed machine sends this message. FIFO links do not order separate streams.
    #[doc(hidden)]
    fn byte_stream(_message: &Self::Message) -> Option<u64> {
        None
    }

    /// The words for `item` in traces. `name_of` names a node as the trace does. By default, inputs and
    /// responses appear as their `Debug` text, and notices do not appear.
    fn trace_label(_item: Labelled<'_, Self>, _name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
        None
    }

    /// The name of a node in traces. By default, it is the node's role and its number among the nodes of that role.
    fn trace_name(_config: &Self::Config, _id: NodeId) -> Option<String> {
        None
    }
}
