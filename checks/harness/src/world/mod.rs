//! A world: machines under their drivers, a network, disks, and budgets for every fault.
//!
//! [`Scope`] is a [`stateright::Model`] and a [`quorate_spec::Spec`], so the engine searches it like any
//! model. It re-implements nothing: the driver, the machine, the application of writes to the disk and, with
//! a codec, the encoding are the production code.
//!
//! A [`Scope`] bounds the world: which requests clients send, which timers fire, and which faults occur how
//! often. Claims read the replicas, and a history that you keep beside them ([`Ghost`]); [`Calls`] is a
//! ready-made history. For liveness claims, give timers no budget ([`Scope::retry_timer`]); the assumed fairness is
//! described at [`Scope::not_assuming`].
//!
//! A world may hold servers and their clients ([`Member`]), each with a [`Role`]. Between them run ordered connections that
//! can be cut ([`Streams`]); all other messages are datagrams ([`NetworkKind`]), or travel on FIFO links
//! ([`Scope::fifo`]). The nodes of a role may be interchangeable
//! ([`Symmetric`]). Machines that ask for choices or read a clock, and disks that forget, need an [`extended`] scope.
//! [`timed`] runs a world with latencies, durations and deadlines.
//!
//! ```
//! use quorate::prelude::*;
//!
#![doc = include_str!("../../snippets/tickets.rs")]
//!
//! let scope = World::of::<Tickets>(1).ghost::<Issued>().requests([Take, Take]).slow_disk().crashes(1);
//! quorate::test::complete(scope.claim(|claims| {
//!     claims.always("unique", "no ticket is issued twice", |_, world| world.ghost().0.is_sorted_by(u8::lt));
//! }));
//! ```

// The folders implement `Scope`, from the bottom up: `cache` and `state`; then `caveats`, `reduction` and `extended`, which
// are the parts of the `model`; then `scope` with the bounds, and `step` with the transitions. `report`, `timed`, `claims` and
// `symmetry` build on those.

mod cache;
mod caveats;
mod claims;
pub mod extended;
mod member;
mod model;
mod reduction;
mod report;
mod scope;
pub mod sequencer;
mod state;
mod step;
mod symmetry;
pub mod timed;

pub use cache::shared::Shared;
pub use claims::bounded_liveness::LivenessTimers;
pub use claims::calls::Calls;
pub use claims::step::Step;
pub use claims::{Linearizable, suffix_lost};
pub use extended::{Clock, DiskFaults, Rollback};
pub use member::{Member, Members};
pub use scope::role::Role;
pub use scope::{BoundFn, CrashLoss, Dead, Disk, RequestsFn, RestartPolicy, RoleFn};
pub use sequencer::Sequencer;
pub use state::World;
pub use state::connections::{Connections, Stream, Streams};
pub use state::event::{Event, Observation};
pub use state::foretold_crashes::{ForetoldCrashes, MAX_PROPHECY_REPLICAS};
pub use state::ghost::Ghost;
pub use state::links::Links;
pub use state::network::{Envelope, Network, NetworkKind, Partition};
pub use state::node::codec::{Codec, Postcard};
#[doc(hidden)]
pub use state::node::incarnation::starting_incarnation;
pub use state::node::unsynced_steps::MAX_UNSYNCED_STEPS;
pub use state::node::{Checkable, Node, Persistence};
pub use state::remaining_budgets::{Crashes, RemainingBudgets};
pub use state::renaming::{Renaming, Symmetric};
pub use state::timer_budgets::TimerBudgets;

pub(crate) use crate::engine::signals::atomic_writes::optional_kinds;
pub(crate) use cache::memo::Memo;
pub(crate) use cache::shared::{digest, mix};

pub(crate) use state::timer_order::Clocks;

use model::cache::Cache;
use quorate_flat::Map;
use scope::settings::{Readers, Settings};
use std::sync::Arc;

/// Machines of the type `M` within bounds, with the claims about them. Every kind of check takes a scope as its model.
///
/// [`World::of`] and [`Scope::new`] begin one without requests, timers, faults or claims. The methods add those, in any
/// order.
///
/// ```
/// use quorate::prelude::*;
/// use serde::{Deserialize, Serialize};
///
/// /// A server that lends something to one client at a time, and takes it back when the lease is over.
/// #[derive(Clone, PartialEq, Eq, Hash, Debug)]
/// struct Lender { is_lent: bool }
///
/// #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
/// struct Lease;
///
/// impl Machine for Lender {
///     type Config = ();
///     type Message = ();
///     type Write = ();
///     type Durable = ();
///     type Request = ();
///     type Response = bool;
///     type Notice = ();
///     type TimerKind = Lease;
///
///     fn recover((): &(), _: NodeId, (): &()) -> Self {
///         Lender { is_lent: false }
///     }
///
///     fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
///         match input {
///             Input::Request { id, .. } => {
///                 effects.reply(id, !self.is_lent);
///                 effects.set_timer(Lease);
///                 self.is_lent = true;
///             }
///             Input::Timer(Lease) => self.is_lent = false,
///             Input::Start | Input::Message { .. } => {}
///         }
///     }
///
///     fn persist((): &mut (), (): &()) {}
/// }
///
/// let scope = World::of::<Lender>(1).requests([(), ()]).timer(Lease, 1).claim(|claims| {
///     claims.sometimes("over", "the lease is over", |_, world| {
///         world.left().next_request == 2 && world.machine(NodeId(0)).is_some_and(|server| !server.is_lent)
///     });
/// });
/// quorate::test::complete(scope);
/// ```
///
/// The second type is the history ([`Ghost`]) that claims, bounds and clients may read: `…`.
///
/// The fields are public too. Use them for options without a builder method, and to derive one scope from
/// another: `Scope { crashes: 2, ..scope }`.
#[must_use = "nothing is checked until the scope is searched, as by `quorate::test::complete`"]
pub struct Scope<M: Checkable, G: Ghost<M> = ()> {
    /// The name of the scope in reports.
    pub name: &'static str,
    /// The number of replicas.
    pub replicas: u16,
    /// The machines' configuration.
    pub config: M::Config,
    /// The scripted requests. Each is sent once, in this order, to any replica. A complete search and random
    /// runs fail if one of them is never sent, for example because the custom bound prevents it.
    pub requests: Vec<M::Request>,
    /// How often timers of each kind may fire, summed over all replicas. A kind that is absent never fires,
    /// and the check fails if a replica sets it.
    pub timers: Map<M::TimerKind, u8>,
    /// Whether timer kinds that are absent from `timers` are disabled on purpose. If so, setting such a timer
    /// is listed in the result instead of failing the check: see [`Scope::no_other_timers`].
    pub omits_timers: bool,
    /// Timer budgets for the nodes of one role, keyed by kind and role name: see [`Scope::timer_of`].
    pub role_timers: Map<(M::TimerKind, &'static str), u8>,
    /// Pairs of (longer, shorter) timer kinds: see [`Scope::outlasts`](Scope#method.outlasts), which also
    /// sets [`RestartPolicy::Later`].
    pub outlasts: Vec<(M::TimerKind, M::TimerKind)>,
    /// How many crashes may happen.
    pub crashes: u8,
    /// Whether the initial state fixes which replicas crash, and how often (a prophecy variable). Each choice
    /// is a separate initial state. A replica with no crashes left then writes atomically.
    ///
    /// This is a bound, not an equivalence. A delayed write differs from an atomic one in two ways: a crash
    /// can lose it, and it changes the order in which a replica counts its own vote and the others'. The
    /// second effect is explored only for replicas that may still crash. On the Paxos core, a comparison of
    /// both searches found no missed quiescent abstract state (`checks/tests/slow/paxos/dead.rs`).
    pub foretold: bool,
    /// Whether a replica may also crash while it handles an input, between two of the resulting outputs.
    pub crash_within: bool,
    /// The data that a crash destroys. A crash between two outputs destroys only the memory, so with
    /// `crash_within`, [`CrashLoss::Disk`] acts like [`CrashLoss::Either`].
    ///
    /// `Scope { crash_takes: CrashLoss::Disk, ..scope }` makes a crash destroy the disk too. Adding
    /// `.crashes_between_outputs()` then adds crashes that keep the disk, both within and between steps.
    pub crash_takes: CrashLoss,
    /// The initial contents of a disk. A replica gets a new disk at its first start, and after each crash
    /// that destroys its disk.
    pub disk: Disk<M>,
    /// Applies a write to a disk: [`Machine::persist`](quorate_machine::Machine::persist), unless a disk defect is planted.
    pub persist: fn(&mut M::Durable, &M::Write),
    /// Creates the initial ghost history. Different scopes of one machine can use this function to choose how
    /// much history is recorded.
    pub past: fn() -> G,
    /// When a crashed replica restarts.
    pub comeback: RestartPolicy,
    /// When a write reaches the disk. By default that depends on whether the scope has crashes.
    pub persistence: Persistence,
    /// How messages travel.
    pub network: NetworkKind,
    /// How often the network may partition. A monotone network needs no partitions, because any message
    /// may already go undelivered.
    pub partitions: u8,
    /// How many one-way links may fail. Requires at most [`Links::REPLICAS`]
    /// replicas.
    pub links: u8,
    /// Selects the messages that travel over connections between clients and servers. A connection is ordered,
    /// and reliable until it is cut. If this is `None`, every message is a datagram. A connection to a server
    /// that is down is refused immediately, so a client should wait for a timer before it retries; otherwise it
    /// retries forever.
    pub streams: Option<Streams<M>>,
    /// How many connections may be cut. A crash also cuts its node's connections, without using this budget.
    pub cuts: u8,
    /// The role of each node: whether it receives requests, crashes and restarts. Defaults to
    /// [`Role::REPLICA`].
    pub role: RoleFn<M>,
    /// The maximum number of requests that clients send after the script, and the function that lists the
    /// possible ones.
    pub clients: Option<(u16, RequestsFn<M, G>)>,
    /// If set, every message and every log record is encoded and decoded with this codec.
    pub codec: Option<Arc<dyn Codec<M>>>,
    /// The label of a message in diagrams, usually its kind and its most relevant field. Defaults to
    /// [`Machine::trace_label`](quorate_machine::Machine::trace_label).
    pub call: Option<fn(&M::Message) -> String>,
    /// The label of a request in diagrams, worded to follow the phrase "is asked to". Defaults to
    /// [`Machine::trace_label`](quorate_machine::Machine::trace_label).
    pub ask: Option<fn(&M::Request) -> String>,
    /// A custom bound: its description and its predicate.
    pub bound: Option<(&'static str, BoundFn<M, G>)>,
    /// Whether a search may leave out states that no claim can tell from others. This is on by default.
    ///
    /// On a monotone network, a large search skips each state that another covers, by having the same nodes and more
    /// messages. Any other search drops dead messages, whose delivery can never have
    /// an effect again; the module `local` derives that from the machine under test. Claims, bounds and [`Scope::clients`] must then not depend on
    /// dead messages. A search tests that requirement on a sample, and reports violations.
    ///
    /// On a lossy or FIFO network, a search drops dead messages once it has become large. It keeps them if a claim is
    /// about steps or liveness, or if user code reads the network or a budget for losses.
    ///
    /// On a lossy network, a search also takes no loss, and leaves a message in flight while its receiver ignores it, as long as
    /// no claim can tell. With `false`, it takes every step.
    ///
    /// The reduction is off with [`Scope::streams`], because a dead message on a connection still blocks
    /// those behind it. It is also off with [`Scope::outlasts`](Scope#method.outlasts), because a message's
    /// only effect may be to reset a timer.
    pub reduced: bool,
    /// A predicate that identifies dead messages, for a scope that is too large to derive them automatically.
    /// The predicate is not trusted: each dropped message is test-delivered in the receiver's current state,
    /// and in all later states that the search reaches. If a delivery has an effect, messages of that variant
    /// are kept.
    pub dead: Option<Dead<M>>,
    // These three are public only so that `Scope { crashes: 2, ..scope }` compiles.
    #[doc(hidden)]
    pub settings: Settings<M>,
    #[doc(hidden)]
    pub readers: Readers<M, G>,
    #[doc(hidden)]
    pub cache: Cache<M, G>,
}
