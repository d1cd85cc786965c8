//! A scope: everything that bounds a world, in one place, so that every result can print it.

pub(super) mod budgets;
mod display;
pub(super) mod fifo;
pub(super) mod labels;
pub(super) mod role;
pub(super) mod settings;
pub(super) mod timers;

use super::state::network::NetworkKind;
use super::state::timer_pace::Pace;
use super::{Checkable, Envelope, Ghost, Node, Persistence, Role, Scope, World};
use crate::engine::signals::atomic_writes::AtomicWrites;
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
            cache: Default::default(),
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
        self.network != NetworkKind::Monotone && self.settings.fifo_cuts.is_some()
    }

    /// Whether the network may repeat this message without limit, or a retry timer may.
    pub(super) fn may_arrive_without_limit(&self, message: &M::Message) -> bool {
        (self.network == NetworkKind::Monotone && !self.is_on_stream(message)) || self.has_pace(Pace::Retry)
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
