//! A scope: everything that bounds a world, in one place, so that every result can print it.

use super::{Codec, Dead, Role, Streams, World, network::NetworkKind};
use crate::plural::plural;
use quorate_flat::Map;
use quorate_machine::{Machine, NodeId};
use std::{fmt, sync::Arc};

/// When a write reaches the disk.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Persistence {
    /// Every write is durable before anything else happens.
    Atomic,
    /// Writes wait for a sync, which is an event of its own; a crash loses any suffix of the unsynced ones.
    Asynchronous,
}

/// When a crashed replica comes back.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum RestartPolicy {
    /// In the same event. Sound for safety: a replica that is down does nothing, so any run in which it restarts
    /// later is also a run in which it idles until then, crashes and restarts at once; one that never restarts
    /// is one that idles for ever.
    AtOnce,
    /// By an event of its own.
    Later,
}

/// The data that a crash destroys.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum CrashLoss {
    /// A replica's memory, and what was not synced.
    Memory,
    /// Its memory and its disk: it goes on, under its name, with an empty one.
    Disk,
    /// Either of these.
    Either,
}

/// The initial contents of a disk, given its replica and the number of disks that the replica has lost.
pub type Disk<M> = fn(NodeId, u8) -> <M as Machine>::Durable;

/// Adds what clients may ask now, by what the history says that they were told: a new command, one again, a read. Each
/// may go to any replica that is up.
pub type RequestsFn<M, G> = fn(&World<M, G>, &mut Vec<<M as Machine>::Request>);

/// A bound that a scope sets by looking: does this world lie within it? Events that lead outside do not happen.
pub type BoundFn<M, G> = fn(&World<M, G>) -> bool;

/// The bounds of a world. [`Scope::new`] has no requests, no timers and no faults; each method adds some, and [`Scope::world`]
/// makes the model.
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
/// let world = Scope::<Lender>::new("one-lease", 1, ()).requests([(), ()]).timer(Lease, 1).world().claim(|claims| {
///     claims.sometimes("over", "the lease is over", |_, world| {
///         world.left().next_request == 2 && world.machine(NodeId(0)).is_some_and(|server| !server.is_lent)
///     });
/// });
/// quorate::test::complete(world);
/// ```
///
/// The second type is the history ([`Ghost`](super::Ghost)) that claims, bounds and clients may read: `Scope::<Lender, Past>::new(…)`.
///
/// The fields can be set as well, for what has no method here, and for a scope that differs from another one in some of them:
/// `Scope { crashes: 2, ..scope }`.
pub struct Scope<M: Machine, G = ()> {
    /// Its name in reports.
    pub name: &'static str,
    /// The number of replicas.
    pub replicas: u16,
    /// The machines' configuration.
    pub config: M::Config,
    /// The script: each request is sent once, in this order, to any replica. A request that is never sent, because of the bound
    /// for example, fails a complete search and random runs.
    pub requests: Vec<M::Request>,
    /// How often timers of a kind may fire, over all replicas together. A kind that is absent never fires, and the check
    /// fails if a replica sets it.
    pub timers: Map<M::TimerKind, u8>,
    /// Kinds are absent on purpose, so the result only names them: see [`Scope::no_other_timers`].
    pub omits_timers: bool,
    /// The same for the nodes of one role, by its name: see [`Scope::timer_of`].
    pub role_timers: Map<(M::TimerKind, &'static str), u8>,
    /// Kinds of timers, each with one that takes no longer: see [`Scope::outlasts`](Scope#method.outlasts), which also sets
    /// [`RestartPolicy::Later`].
    pub outlasts: Vec<(M::TimerKind, M::TimerKind)>,
    /// How many crashes may happen.
    pub crashes: u8,
    /// Is it settled at the start which replicas crash, and how often? Every way to settle it is an initial state. Then
    /// a disk whose replica crashes no more is atomic: a delayed write differs from one at once by what a crash takes
    /// away, and by the order in which a replica's own vote and those of others are counted. The second is explored
    /// only for replicas that may yet crash, so this is a bound, not an equivalence. Where both were searched, on
    /// the Paxos core, no abstract state at rest was missed: `foretold_crashes_reach_every_state_that_is_at_rest`.
    pub foretold: bool,
    /// May a crash also fall between two outputs of one input?
    pub crash_within: bool,
    /// The data that a crash destroys. A crash between two outputs takes only the memory.
    pub crash_takes: CrashLoss,
    /// The initial contents of a disk. A replica gets a new disk at its first start, and whenever it
    /// comes back from a crash that took its disk.
    pub disk: Disk<M>,
    /// The effect of a write on a disk: [`Machine::persist`], unless a defect of the disk is planted.
    pub persist: fn(&mut M::Durable, &M::Write),
    /// The history at the start. A scope may keep more of it than another of the same machine.
    pub past: fn() -> G,
    /// When a crashed replica comes back.
    pub comeback: RestartPolicy,
    /// When a write reaches the disk.
    pub persistence: Persistence,
    /// How messages travel.
    pub network: NetworkKind,
    /// How often the network may fall apart, if it is a lossy one: on a monotone one, where any message may never
    /// arrive, that is nothing new.
    pub partitions: u8,
    /// How many one-way links may fail, of at most [`Links::REPLICAS`](super::Links::REPLICAS) replicas.
    pub links: u8,
    /// Which messages travel over connections between clients and servers: ordered, and reliable until the connection is
    /// cut. `None`: every message is a datagram. A client that finds a server down is refused at once; let it wait for a
    /// timer before it tries again, or it tries for ever.
    pub streams: Option<Streams<M>>,
    /// How many connections may be cut. A crash cuts those of its node, whatever the budget.
    pub cuts: u8,
    /// The role of each node: who may be asked, who may crash and come back. [`Role::REPLICA`] unless said otherwise.
    pub role: fn(&M::Config, NodeId) -> Role,
    /// The number of requests after the script, and the function that offers them.
    pub clients: Option<(u16, RequestsFn<M, G>)>,
    /// Passes every message and every log record through bytes.
    pub codec: Option<Arc<dyn Codec<M>>>,
    /// How a message is called: its kind and the one field that varies. Its shortened Debug text if absent.
    pub call: Option<fn(&M::Message) -> String>,
    /// How a request is called, after `is asked to`. Its shortened Debug text if absent.
    pub ask: Option<fn(&M::Request) -> String>,
    /// A further bound: in words, and as a predicate.
    pub bound: Option<(&'static str, BoundFn<M, G>)>,
    /// Drops messages on a monotone network from the state once nothing can come of their delivery any more. Which
    /// messages these are is derived from the machine that is searched, see the module `local`. On unless switched off:
    /// it leaves out stutters alone. Claims, bounds and [`Scope::clients`] may then not depend on messages that are dead;
    /// a search tries that on a sample and says so. Off where there are [`Scope::streams`]: a message that is dead there
    /// still keeps those behind it waiting. Off with [`Scope::outlasts`](Scope#method.outlasts): a message may do nothing but set a
    /// timer again.
    pub reduced: bool,
    /// States which messages are dead, for a scope whose local graph is too large to be closed. Nothing rests on the
    /// statement: each drop is tried in the local state at hand and in all that the search reaches from there, and a
    /// statement that is refuted is not used.
    pub dead: Option<Dead<M>>,
}

impl<M: Machine, G> Clone for Scope<M, G> {
    fn clone(&self) -> Self {
        Scope {
            config: self.config.clone(),
            requests: self.requests.clone(),
            timers: self.timers.clone(),
            role_timers: self.role_timers.clone(),
            outlasts: self.outlasts.clone(),
            codec: self.codec.clone(),
            ..*self
        }
    }
}

impl<M: Machine, G: Default> Scope<M, G> {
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
            persistence: Persistence::Atomic,
            network: NetworkKind::Monotone,
            partitions: 0,
            links: 0,
            streams: None,
            cuts: 0,
            role: |_, _| Role::REPLICA,
            clients: None,
            codec: None,
            call: None,
            ask: None,
            bound: None,
            reduced: true,
            dead: None,
        }
    }
}

impl<M: Machine, G> Scope<M, G> {
    /// Does a search drop messages that are dead?
    pub(super) fn is_reduced(&self) -> bool {
        let is_simple = self.streams.is_none() && self.outlasts.is_empty();
        self.reduced && self.network == NetworkKind::Monotone && is_simple
    }

    /// Do replicas crash, although no crash can lose a write? A missing barrier then has no effect.
    pub(super) fn loses_no_write(&self) -> bool {
        self.crashes > 0 && self.persistence == Persistence::Atomic && !self.crash_within
    }

    /// The role of this node.
    pub fn role_of(&self, id: NodeId) -> Role {
        (self.role)(&self.config, id)
    }

    /// May this node crash?
    pub(super) fn may_crash(&self, id: NodeId) -> bool {
        self.role_of(id).crashes
    }

    /// The place of a node among those of its role.
    pub(super) fn number_of(&self, id: NodeId) -> usize {
        number_of(id, &|id| self.role_of(id))
    }

    /// "client 0".
    pub(super) fn name_of(&self, id: NodeId) -> String {
        format!("{} {}", self.role_of(id).name, self.number_of(id))
    }

    /// Does this message travel over a connection?
    pub(super) fn is_on_stream(&self, message: &M::Message) -> bool {
        self.streams.is_some_and(|streams| (streams.connection)(message).is_some())
    }
}

impl<M: Machine, G> fmt::Display for Scope<M, G> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (replicas, requests) = (self.replicas.into(), self.requests.len());
        f.write_str(&count(replicas, "replica"))?;
        if requests > 0 || self.clients.is_none() {
            write!(f, ", {}", count(requests, "request"))?;
        }
        if let Some((words, _)) = self.bound {
            write!(f, ", {words}")?;
        }
        for ((kind, role), budget) in &self.role_timers {
            write!(f, ", {role} {kind:?} {}", fires(*budget))?;
        }
        for (kind, budget) in &self.timers {
            let other = if self.role_timers.keys().any(|(of, _)| of == kind) { "any other " } else { "" };
            write!(f, ", {other}{kind:?} {}", fires(*budget))?;
        }
        for (longer, shorter) in &self.outlasts {
            write!(f, ", {longer:?} outlasts {shorter:?}")?;
        }
        let comeback = if self.comeback == RestartPolicy::AtOnce { "" } else { " (restart later)" };
        let within = if self.crash_within { " (also between outputs)" } else { "" };
        let foretold = if self.foretold { " foretold (a bound)" } else { "" };
        let takes = match self.crash_takes {
            CrashLoss::Memory => "",
            CrashLoss::Disk => " that take the disk",
            CrashLoss::Either => " that may take the disk",
        };
        let crashes = count(self.crashes.into(), "crash");
        write!(f, ", {crashes}{takes}{foretold}{within}{comeback}")?;
        match self.persistence {
            Persistence::Atomic => write!(f, ", atomic writes")?,
            Persistence::Asynchronous => write!(f, ", unsynced suffix lost")?,
        }
        match self.network {
            NetworkKind::Monotone => write!(f, ", reorder+duplicate+delay")?,
            NetworkKind::Lossy { drops, duplicates } => {
                write!(f, ", reorder, {drops} lost, {duplicates} duplicated")?;
            }
        }
        if self.partitions > 0 {
            write!(f, ", {}", count(self.partitions.into(), "partition"))?;
        }
        if self.links > 0 {
            let fail = if self.links == 1 { "fails" } else { "fail" };
            write!(f, ", {} {fail}", plural(self.links, "one-way link"))?;
        }
        if self.streams.is_some() {
            write!(f, ", ordered connections, {} cut", self.cuts)?;
        }
        if let Some((asks, _)) = self.clients {
            write!(f, ", clients ask {} by what they know", times(asks))?;
        }
        let modes = [
            (self.codec.is_some(), "through bytes"),
            (self.is_reduced(), "dead messages dropped"),
            (self.reduced && self.streams.is_some(), "dead messages kept, as there are connections"),
            (self.reduced && !self.outlasts.is_empty(), "dead messages kept, as clocks are compared"),
        ];
        list(f, &modes)
    }
}

/// Writes the modes that are on.
fn list(f: &mut fmt::Formatter<'_>, modes: &[(bool, &str)]) -> fmt::Result {
    modes.iter().filter(|(on, _)| *on).try_for_each(|(_, mode)| write!(f, ", {mode}"))
}

fn number_of(id: NodeId, role_of: &dyn Fn(NodeId) -> Role) -> usize {
    (0..id.0).filter(|before| role_of(NodeId(*before)).name == role_of(id).name).count()
}

/// A number of things in words.
fn count(number: usize, noun: &str) -> String {
    if number == 0 { plural("no", noun) } else { plural(number, noun) }
}

fn fires(budget: u8) -> String {
    if budget == 0 { "never fires".to_owned() } else { format!("fires {}", times(budget.into())) }
}

fn times(number: u16) -> String {
    match number {
        1 => "once".to_owned(),
        2 => "twice".to_owned(),
        _ => format!("{number} times"),
    }
}
