//! One replica in a world: its driver, its disk, and what one event does to both.

pub(crate) mod codec;
mod display;
pub(crate) mod earlier_disks;
pub(crate) mod incarnation;
pub(crate) mod inputs;
pub(crate) mod unsynced_steps;

use super::network::Envelope;
use crate::world::cache::ignored_messages::IdleMessages;
use crate::world::cache::memo::Value;
use crate::world::{Codec, Observation, Renaming, Shared, Symmetric};
use earlier_disks::{DiskPast, SharedDisk};
use incarnation::Incarnation;
use inputs::NodeInputs;
use quorate_machine::{Driver, Effect, Input, Machine, NodeId, RequestId};
use std::{
    collections::VecDeque,
    fmt::Debug,
    hash::Hash,
    sync::{
        OnceLock,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
};
use unsynced_steps::UnsyncedSteps;

/// A [`Machine`] that a world can store and compare.
pub trait Checkable: Machine + Clone + Eq + Hash + Debug + Send + Sync + 'static {}
impl<M: Machine + Clone + Eq + Hash + Debug + Send + Sync + 'static> Checkable for M {}

/// When a write reaches the disk.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Persistence {
    /// Every write is durable before anything else happens.
    Atomic,
    /// Writes become durable at a sync, which is a separate event. A crash loses any suffix of the unsynced
    /// writes.
    Asynchronous,
    /// The default. In a scope with crashes it is like `Asynchronous`, but a node has at most
    /// [`MAX_UNSYNCED_STEPS`](crate::world::MAX_UNSYNCED_STEPS) unsynced steps that write or repeat an input: a
    /// further one ends with the sync of the oldest. In a scope without crashes, writes are atomic.
    Bounded,
}

/// One replica.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Node<M: Machine> {
    pub(crate) ignored: IdleMessages,
    /// `None` while the replica is down.
    pub(crate) driver: Option<Driver<M>>,
    /// The contents of its disk.
    pub(crate) durable: Shared<M::Durable>,
    /// The unsynced writes, oldest first.
    pub(crate) unsynced: VecDeque<M::Write>,
    /// Empty unless the persistence is [`Persistence::Bounded`].
    pub(crate) unsynced_steps: UnsyncedSteps<M::Message>,
    /// The synced bytes of the log, where the scope has a codec.
    pub(crate) log: Vec<u8>,
    /// How many times the replica has lost its disk.
    pub(crate) lost: u8,
    pub(crate) incarnation: Incarnation,
    /// Whether the machine is built, but has yet to get its first `Input::Start`.
    pub(crate) is_unstarted: bool,
    pub(crate) inputs: NodeInputs,
    pub(crate) past: DiskPast<M>,
}

impl<M: Machine> Node<M> {
    /// The driver, unless the replica is down.
    #[inline]
    pub fn driver(&self) -> Option<&Driver<M>> {
        self.driver.as_ref()
    }

    /// The contents of the replica's disk. This is the only part of a replica that a refinement mapping may
    /// read.
    #[inline]
    pub fn durable(&self) -> &Shared<M::Durable> {
        &self.durable
    }

    /// How many times the replica has lost its disk.
    pub fn disks_lost(&self) -> u8 {
        self.lost
    }

    /// How many [truncations and reverts](crate::world::DiskFaults) the replica has had.
    pub fn rollbacks(&self) -> u8 {
        self.past.get().map_or(0, |past| past.truncations.saturating_add(past.reverts))
    }

    /// How many [clones](crate::world::DiskFaults::clones) of the replica have started.
    pub fn clones(&self) -> u8 {
        self.past.get().map_or(0, |past| past.clones)
    }

    /// The number that marks the disk of the next rollback or clone.
    pub(crate) fn next_mark(&self) -> u8 {
        self.rollbacks().saturating_add(self.clones()).saturating_add(1)
    }

    /// The unsynced writes, oldest first.
    pub fn unsynced(&self) -> &VecDeque<M::Write> {
        &self.unsynced
    }

    /// The number of writes that the next sync makes durable: those before the next pending write barrier, or
    /// all writes if there is no barrier. `None` if there is nothing to sync.
    pub(crate) fn next_sync(&self) -> Option<usize> {
        match self.driver.as_ref()?.writes_to_next_release() {
            Some(before_barrier) => Some(before_barrier),
            None if self.unsynced.is_empty() => None,
            None => Some(self.unsynced.len()),
        }
    }
}

impl<M: Checkable + Symmetric> Node<M> {
    /// This replica, with all node ids (including its own) permuted by `ids`.
    pub(crate) fn renamed(&self, codec: Option<&dyn Codec<M>>, ids: &Renaming) -> Self {
        let rename_machine = |mut machine: M| {
            machine.rename(ids);
            machine
        };
        let rename_effect = |effect: &mut Effect<M>| match effect {
            Effect::Send { to, message } => {
                *to = ids.of(*to);
                M::rename_message(message, ids);
            }
            Effect::Reply { response, .. } => M::rename_response(response, ids),
            Effect::Publish(notice) => M::rename_notice(notice, ids),
            Effect::Persist(_) | Effect::Barrier | Effect::SetTimer(_) | Effect::CancelTimer(_) => {}
        };
        let driver = self
            .driver
            .as_ref()
            .map(|old| old.clone().renamed(ids.of(old.id()), rename_machine, rename_effect));

        let mut durable = M::Durable::clone(&self.durable);
        M::rename_durable(&mut durable, ids);

        let mut unsynced = self.unsynced.clone();
        for write in &mut unsynced {
            M::rename_write(write, ids);
        }

        let mut log = Vec::new();
        if let Some(codec) = codec {
            let (writes, _) = codec.recover(&self.log);
            for mut write in writes {
                M::rename_write(&mut write, ids);
                codec.append(&mut log, &write);
            }
        }

        Node {
            ignored: IdleMessages::default(),
            driver,
            durable: Shared::new(durable),
            unsynced,
            unsynced_steps: self.unsynced_steps.renamed::<M>(ids),
            log,
            lost: self.lost,
            incarnation: self.incarnation,
            is_unstarted: self.is_unstarted,
            inputs: self.inputs.clone(),
            past: self.past.renamed(ids),
        }
    }
}

/// The part of an event that one replica performs.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Step<M: Machine> {
    Message(Shared<Envelope<M::Message>>),
    Timer(M::TimerKind),
    Request { id: RequestId, request: M::Request },
    Sync,
    Crash { keep: usize },
    Wipe,
    Restart,
}

/// The persistence modes of a replica: one until its next crash, and one after that crash.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Writes {
    pub(crate) now: Persistence,
    pub(crate) after_crash: Persistence,
}

impl Writes {
    pub(crate) const ATOMIC: Writes = Writes { now: Persistence::Atomic, after_crash: Persistence::Atomic };
}

/// The point at which a crash interrupts a step: how many outputs were performed, and how many unsynced writes
/// survive.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct CrashPoint {
    pub(crate) outputs: usize,
    pub(crate) keep: usize,
}

/// The result of a step: the replica after it, and its observations.
#[derive(Debug)]
pub(crate) struct Transition<M: Machine> {
    pub(crate) node: Shared<Node<M>>,
    pub(crate) outputs: Shared<Outputs<M>>,
    /// Whether the replica is unchanged and there is no observation, not even a reply.
    pub(crate) idle: bool,
    /// The serial number of the latest local graph that contains this step.
    pub(crate) graph: AtomicU64,
    /// Whether the step has an out-of-scope effect that is not recorded yet, such as a message to a missing
    /// node or a timer without a budget.
    pub(crate) out_of_scope: AtomicBool,
    /// Whether the step sends or replies before a write is synced, in a scope where crashes never lose writes.
    /// Such a scope cannot detect a missing write barrier.
    pub(crate) is_early: bool,
    /// The serial number of the first ghost that observed this step, and the result. A node's state often determines the
    /// history, so this saves a lookup.
    pub(crate) first_ghost: std::panic::AssertUnwindSafe<OnceLock<(u64, Value)>>,
}

impl<M: Machine> Transition<M> {
    /// Whether the step may have an out-of-scope effect that is not recorded yet.
    #[inline]
    pub(crate) fn has_news(&self) -> bool {
        M::IS_REPLAYED || self.replies || self.out_of_scope.load(Relaxed)
    }
}

impl<M: Machine> std::ops::Deref for Transition<M> {
    type Target = Outputs<M>;

    #[inline]
    fn deref(&self) -> &Outputs<M> {
        &self.outputs
    }
}

/// All that the rest of the world sees of a step. Many steps have the same outputs.
#[derive(PartialEq, Eq, Hash, Debug)]
pub(crate) struct Outputs<M: Machine> {
    /// The replica that took the step.
    pub(crate) id: NodeId,
    pub(crate) seen: Vec<Observation<M>>,
    pub(crate) sends: Vec<Shared<Envelope<M::Message>>>,
    /// Entry `n` is the number of unsynced writes after the step's first `n` outputs.
    pub(crate) unsynced_at: Vec<usize>,
    /// The timers that the step set or reset.
    pub(crate) set: Vec<M::TimerKind>,
    /// The number of options of each choice that the step asked for.
    pub(crate) asked: Vec<usize>,
    /// Whether the step replies to a request.
    pub(crate) replies: bool,
    /// Whether the step sends on a connection, or cuts connections by a crash.
    pub(crate) uses_connections: bool,
    /// The disk before and after the rollback with which the step begins.
    pub(crate) rollback: Option<[SharedDisk<M>; 2]>,
    /// The message or timer with which the step begins, if the world shows those to its ghost.
    pub(crate) input: Option<Box<Input<M>>>,
}

impl<M: Machine> Outputs<M> {
    /// Whether a ghost sees anything of the step.
    #[inline]
    pub(crate) fn is_observed(&self) -> bool {
        !self.seen.is_empty() || self.input.is_some()
    }
}
