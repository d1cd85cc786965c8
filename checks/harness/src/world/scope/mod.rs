//! A scope: everything that bounds a world, in one place, so that every result can print it.

pub(super) mod budgets;
mod display;
pub(super) mod fifo;
pub(super) mod labels;
pub(super) mod role;
pub(super) mod settings;
pub(super) mod timers;

use super::model::cache::Cache;
use super::state::network::NetworkKind;
use super::{Checkable, Codec, Envelope, Ghost, Node, Persistence, Role, Streams, World};
use crate::atomic_writes::AtomicWrites;
use quorate_flat::Map;
use quorate_machine::{Machine, NodeId};
use settings::{Readers, Settings};
use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

/// When a crashed replica restarts.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum RestartPolicy {
    /// The replica restarts in the same event as the crash. This is sound for safety properties, because a
    /// replica that is down does nothing. A later restart is equivalent to idling until then, crashing, and
    /// restarting immediately. Never restarting is equivalent to idling forever.
    AtOnce,
    /// The replica restarts in a separate, later event.
    Later,
}

/// The data that a crash destroys.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum CrashLoss {
    /// The replica's memory and its unsynced writes.
    Memory,
    /// The replica's memory and its disk. It continues under the same id with an empty disk.
    Disk,
    /// Each crash destroys either the memory alone, or the memory and the disk.
    Either,
}

/// The initial contents of a disk, given its replica and the number of disks that the replica has lost.
pub type Disk<M> = fn(NodeId, u8) -> <M as Machine>::Durable;

/// Lists the requests that clients may send now, given the replies in the history: for example a new command,
/// a retry or a read. Each may go to any replica that is up.
pub type RequestsFn<M, G> = Arc<dyn Fn(&World<M, G>, &mut Vec<<M as Machine>::Request>) + Send + Sync>;

/// A custom bound: whether a world is within the scope. Events that lead outside it are not taken.
pub type BoundFn<M, G> = Arc<dyn Fn(&World<M, G>) -> bool + Send + Sync>;

/// The role of each node, given the machines' configuration.
pub type RoleFn<M> = Arc<dyn Fn(&<M as Machine>::Config, NodeId) -> Role + Send + Sync>;

/// A predicate that says whether a message is dead: delivering it to this node can never have an effect again.
/// The `u8` is the number of crashes that the node may still suffer.
pub type Dead<M> = fn(&Node<M>, u8, &Envelope<<M as Machine>::Message>) -> bool;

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
/// The second type is the history ([`Ghost`](super::Ghost)) that claims, bounds and clients may read: `…`.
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
    pub crash_takes: CrashLoss,
    /// The initial contents of a disk. A replica gets a new disk at its first start, and after each crash
    /// that destroys its disk.
    pub disk: Disk<M>,
    /// Applies a write to a disk: [`Machine::persist`], unless a disk defect is planted.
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
    /// How often a lossy network may partition. A monotone network needs no partitions, because any message
    /// may already go undelivered.
    pub partitions: u8,
    /// How many one-way links may fail. Requires at most [`Links::REPLICAS`](super::Links::REPLICAS)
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
    /// [`Machine::trace_label`].
    pub call: Option<fn(&M::Message) -> String>,
    /// The label of a request in diagrams, worded to follow the phrase "is asked to". Defaults to
    /// [`Machine::trace_label`].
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

/// Another name of [`Scope`].
pub type WorldModel<M, G = ()> = Scope<M, G>;

/// Another name of [`Scope`].
pub type ExtendedWorld<M, G = ()> = Scope<M, G>;

// The user's functions in a scope are pure, so a panic leaves nothing half changed.
impl<M: Checkable, G: Ghost<M>> UnwindSafe for Scope<M, G> {}
impl<M: Checkable, G: Ghost<M>> RefUnwindSafe for Scope<M, G> {}

impl<M: Checkable, G: Ghost<M>> Clone for Scope<M, G> {
    fn clone(&self) -> Self {
        Scope {
            config: self.config.clone(),
            requests: self.requests.clone(),
            timers: self.timers.clone(),
            role_timers: self.role_timers.clone(),
            outlasts: self.outlasts.clone(),
            role: self.role.clone(),
            clients: self.clients.clone(),
            codec: self.codec.clone(),
            bound: self.bound.clone(),
            settings: self.settings.clone(),
            readers: self.readers.clone(),
            cache: self.cache.emptied(),
            ..*self
        }
    }
}

impl<M: Checkable, G: Ghost<M>> fmt::Debug for Scope<M, G> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Scope({self})")
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// A scope of `replicas` nodes with no faults, no requests and no timers.
    pub fn new(name: &'static str, replicas: u16, config: M::Config) -> Self {
        Scope {
            name,
            replicas,
            config,
            requests: Vec::new(),
            timers: Map::new(),
            omits_timers: false,
            role_timers: Map::new(),
            outlasts: Vec::new(),
            crashes: 0,
            foretold: false,
            crash_within: false,
            crash_takes: CrashLoss::Memory,
            disk: |_, _| M::Durable::default(),
            persist: M::persist,
            past: G::default,
            comeback: RestartPolicy::AtOnce,
            persistence: Persistence::Bounded,
            network: if M::IS_REPLAYED {
                NetworkKind::Lossy { drops: 0, duplicates: 0 }
            } else {
                NetworkKind::Monotone
            },
            partitions: 0,
            links: 0,
            streams: None,
            cuts: 0,
            role: Arc::new(|_, _| Role::REPLICA),
            clients: None,
            codec: None,
            call: None,
            ask: None,
            bound: None,
            reduced: true,
            dead: None,
            settings: Settings::default(),
            readers: Readers::default(),
            cache: Cache::default(),
        }
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Whether every search drops dead messages.
    pub(super) fn is_reduced(&self) -> bool {
        self.network == NetworkKind::Monotone && self.allows_reduction()
    }

    /// Whether a large search may drop dead messages although their deliveries are steps.
    pub(super) fn may_omit_deliveries(&self) -> bool {
        self.network != NetworkKind::Monotone && !M::IS_REPLAYED && self.allows_reduction()
    }

    fn allows_reduction(&self) -> bool {
        self.seeks_dead_messages() && !self.has_connections() && !self.resets_matter() && !self.shows_inputs()
    }

    /// The local graph, from which dead messages are derived, has no ticks, choices or rollbacks.
    pub(super) fn seeks_dead_messages(&self) -> bool {
        self.reduced && !self.is_extended()
    }

    /// Whether the ghost sees deliveries and timers.
    #[inline]
    pub(super) fn shows_inputs(&self) -> bool {
        self.settings.shows_inputs
    }

    /// Whether the disk is slow only because the scope has crashes.
    #[inline]
    pub(super) fn has_default_slow_disk(&self) -> bool {
        self.persistence == Persistence::Bounded && self.crashes > 0
    }

    /// The persistence that the nodes have.
    #[inline]
    pub(super) fn write_mode(&self) -> Persistence {
        match self.persistence {
            Persistence::Bounded if self.crashes == 0 || AtomicWrites::are_assumed() => Persistence::Atomic,
            persistence => persistence,
        }
    }

    /// Whether replicas crash but no crash can lose a write. A missing barrier then has no effect.
    pub(super) fn loses_no_write(&self) -> bool {
        self.crashes > 0 && self.persistence == Persistence::Atomic && !self.crash_within
    }

    /// The role of this node.
    #[inline]
    pub fn role_of(&self, id: NodeId) -> Role {
        (self.role)(&self.config, id)
    }

    pub(super) fn is_after_start(&self) -> bool {
        self.settings.is_after_start
    }

    /// Whether the custom bound, if there is one, allows `world`.
    #[inline]
    pub(super) fn is_within_bound(&self, world: &World<M, G>) -> bool {
        self.bound.as_ref().is_none_or(|(_, within)| within(world))
    }

    /// Whether this node may crash.
    pub(super) fn may_crash(&self, id: NodeId) -> bool {
        self.role_of(id).crashes
    }

    /// What a crash between two steps may destroy. A crash within a step keeps the disk, and if the step has
    /// had no effect yet, the search represents that crash as one before the step.
    pub(super) fn crash_loss(&self) -> CrashLoss {
        match self.crash_takes {
            CrashLoss::Disk if self.crash_within => CrashLoss::Either,
            loss => loss,
        }
    }

    /// The index of a node among the nodes of its role.
    pub(super) fn number_of(&self, id: NodeId) -> usize {
        number_of(id, &|id| self.role_of(id))
    }

    /// The display name of a node, such as "client 0": see [`Machine::trace_name`].
    pub fn name_of(&self, id: NodeId) -> String {
        M::trace_name(&self.config, id)
            .unwrap_or_else(|| format!("{} {}", self.role_of(id).name, self.number_of(id)))
    }

    /// Whether messages may name connections between clients and servers.
    #[inline]
    pub(super) fn has_connections(&self) -> bool {
        self.streams.is_some()
    }

    /// Whether the messages that name no connection travel on FIFO links.
    #[inline]
    pub(super) fn is_fifo(&self) -> bool {
        self.network != NetworkKind::Monotone && self.settings.is_fifo
    }

    /// Whether this message travels over a connection.
    #[inline]
    pub(super) fn is_on_stream(&self, message: &M::Message) -> bool {
        self.streams.as_ref().is_some_and(|streams| (streams.connection)(message).is_some())
    }
}

fn number_of(id: NodeId, role_of: &dyn Fn(NodeId) -> Role) -> usize {
    (0..id.0).filter(|before| role_of(NodeId(*before)).name == role_of(id).name).count()
}
