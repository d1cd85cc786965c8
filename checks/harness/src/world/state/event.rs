//! The events that can happen in a world, and their externally visible effects (observations).

use super::network::Envelope;
use crate::world::{Partition, Shared};
use quorate_machine::{Connection, Machine, NodeId, RequestId};
use serde::{Deserialize, Serialize};

/// One thing that happens in a world.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Event<M: Machine> {
    /// The network delivers a message. On a connection, this is the oldest message in flight in that
    /// direction.
    Deliver(Shared<Envelope<M::Message>>),
    /// The network delivers a message and keeps a copy of it. Only on a lossy network.
    Duplicate(Shared<Envelope<M::Message>>),
    /// The network loses a message permanently. Only on a lossy network. On a FIFO link, this is the oldest
    /// message; if its sender has crashed since, the other messages from before that crash may be lost with it.
    Drop(Shared<Envelope<M::Message>>),
    /// The network partitions. Only on a lossy network.
    Partition(Partition),
    /// A link fails in one direction. On a monotone network the failure is permanent, because a temporary one
    /// is just a delay.
    LinkDown {
        /// The sender whose messages no longer arrive.
        from: NodeId,
        /// The receiver that no longer gets them.
        to: NodeId,
    },
    /// The partition and all failed links heal. Only on a lossy network.
    Heal,
    /// An armed timer of a replica fires.
    Timer {
        /// The owner of the timer.
        node: NodeId,
        /// The kind of timer.
        kind: M::TimerKind,
    },
    /// A client sends the next request to a replica.
    Request {
        /// The replica that receives the request.
        node: NodeId,
        /// The index of the request in the run, which also identifies its reply.
        id: RequestId,
        /// The request.
        request: M::Request,
    },
    /// A replica syncs its disk. If an effect is held behind a write barrier, the sync covers the writes before
    /// that barrier; otherwise it covers all writes.
    Sync {
        /// The owner of the disk.
        node: NodeId,
    },
    /// A replica crashes and loses its memory. The oldest `keep` of its unsynced writes survive.
    Crash {
        /// The replica that crashes.
        node: NodeId,
        /// How many unsynced writes survive.
        keep: usize,
    },
    /// A replica crashes, loses its memory and its disk, and continues with an empty disk.
    Wipe {
        /// The replica that loses its disk.
        node: NodeId,
    },
    /// A replica crashes while it performs the outputs of `event`, after the first `outputs` of them.
    CrashDuring {
        /// The interrupted event.
        event: Box<Event<M>>,
        /// How many outputs were performed.
        outputs: usize,
        /// How many unsynced writes survive.
        keep: usize,
    },
    /// A replica recovers from its disk and starts: after a crash, or for the first time.
    Restart {
        /// The replica that restarts.
        node: NodeId,
    },
    /// A connection breaks. Nothing sent on it from now on arrives. Each end may still read the messages in
    /// flight, and learns of the cut in a separate event.
    Cut {
        /// The connection that breaks.
        connection: Connection,
    },
    /// A node learns that its connection was cut, or that its peer crashed. Messages that it has not read yet
    /// are lost.
    Close {
        /// The node that is notified.
        node: NodeId,
        /// The connection that is closed.
        connection: Connection,
    },
    /// In a scope with choices, a clock or disk faults, each of the events above is offered in this form. Step claims see
    /// the event itself.
    Plain {
        /// The event.
        event: Box<Event<M>>,
        /// The answer to each choice that the machine asks for in this event, in order.
        choices: Box<[usize]>,
    },
    /// Time passes.
    Tick {
        /// The node whose clock advances; `None` if all clocks advance together.
        node: Option<NodeId>,
    },
    /// The synced contents of a disk are copied. No machine notices.
    CopyDisk {
        /// The owner of the disk.
        node: NodeId,
    },
    /// A node crashes, and its disk goes back to earlier contents. Step claims see an [`Event::Crash`].
    Rollback {
        /// The node that crashes.
        node: NodeId,
        /// What becomes of its disk.
        to: Rollback,
        /// The answer to each choice that the machine asks for, if it restarts at once.
        choices: Box<[usize]>,
    },
    /// A second process starts from a copy of a node's disk, and sends under its id.
    StartClone {
        /// The node that is cloned.
        node: NodeId,
        /// The answer to each choice that the clone asks for.
        choices: Box<[usize]>,
    },
}

impl<M: Machine> Event<M> {
    /// The replica that handles this event; `None` if no replica does.
    #[inline]
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Event::Deliver(envelope) | Event::Duplicate(envelope) => Some(envelope.to),
            Event::Drop(_)
            | Event::Partition(_)
            | Event::LinkDown { .. }
            | Event::Heal
            | Event::Cut { .. }
            | Event::Tick { .. }
            | Event::CopyDisk { .. }
            | Event::StartClone { .. } => None,
            Event::CrashDuring { event, .. } | Event::Plain { event, .. } => event.node(),
            Event::Timer { node, .. }
            | Event::Request { node, .. }
            | Event::Sync { node }
            | Event::Crash { node, .. }
            | Event::Wipe { node }
            | Event::Restart { node }
            | Event::Close { node, .. }
            | Event::Rollback { node, .. } => Some(*node),
        }
    }

    /// The event without the answers to its choices, if it is an [`Event::Plain`]; otherwise the event itself.
    #[inline]
    pub fn without_choices(&self) -> &Self {
        match self {
            Event::Plain { event, .. } => event,
            event => event,
        }
    }

    pub(crate) fn with_choices(self, choices: &[usize]) -> Self {
        Event::Plain { event: Box::new(self), choices: choices.into() }
    }

    /// The event that a crash interrupts, or else this event itself.
    #[inline]
    pub(crate) fn uninterrupted(&self) -> &Self {
        match self {
            Event::CrashDuring { event, .. } => event,
            event => event,
        }
    }
}

/// One externally visible effect of an event. Ghosts and refinement mappings may use only these.
///
/// A replica's in-memory state is deliberately not observable.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Observation<M: Machine> {
    /// A client's request reached the replica.
    Requested {
        /// The request id, which its reply repeats.
        id: RequestId,
        /// The request.
        request: M::Request,
    },
    /// A message entered the network. Messages from a replica to itself stay inside its driver.
    Sent {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: M::Message,
    },
    /// A write became durable.
    Durable(M::Write),
    /// The replica replied to a client.
    Replied {
        /// The request that was answered.
        id: RequestId,
        /// The response.
        response: M::Response,
    },
    /// The replica published a notice to its host process.
    Published(M::Notice),
    /// The replica lost its memory.
    Crashed,
    /// The replica lost its disk, which had these contents.
    DiskLost(M::Durable),
    /// The replica recovered and started.
    Restarted,
}

/// The way in which a disk goes back to earlier contents.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Rollback {
    /// The disk loses its newest synced writes.
    Truncate {
        /// How many it loses.
        writes: usize,
    },
    /// The disk is replaced by a copy.
    Revert {
        /// The index among the copies of this node's disk, oldest first.
        copy: usize,
    },
}
