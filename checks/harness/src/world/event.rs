//! The events of a world, and the observations of an event.

use super::{Partition, Shared, network::Envelope};
use quorate_machine::{Connection, Machine, NodeId, RequestId};
use serde::{Deserialize, Serialize};

/// One thing that happens in a world.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Event<M: Machine> {
    /// The network hands a message to its receiver. Of a connection it is the oldest one under way in that direction.
    Deliver(Shared<Envelope<M::Message>>),
    /// The network hands over a message and keeps a copy of it. Only on a lossy network.
    Duplicate(Shared<Envelope<M::Message>>),
    /// The network loses a message for ever. Only on a lossy network.
    Drop(Shared<Envelope<M::Message>>),
    /// The network falls apart. Only on a lossy network.
    Partition(Partition),
    /// A link fails, in one direction. On a monotone network for ever: there a link that fails for a while only delays.
    LinkDown {
        /// The sender whose messages no longer arrive.
        from: NodeId,
        /// Where.
        to: NodeId,
    },
    /// The network is whole again, all links included. Only on a lossy network.
    Heal,
    /// An armed timer of a replica runs out.
    Timer {
        /// The owner of the timer.
        node: NodeId,
        /// Which one.
        kind: M::TimerKind,
    },
    /// A client hands the next request of the scope's script to a replica.
    Request {
        /// The replica that is asked.
        node: NodeId,
        /// Its place in the script; also names the reply.
        id: RequestId,
        /// The request.
        request: M::Request,
    },
    /// A replica's disk completes the writes that something waits for.
    Sync {
        /// The owner of the disk.
        node: NodeId,
    },
    /// A replica loses its memory. Of its unsynced writes the oldest `keep` happen to be on disk.
    Crash {
        /// The replica that crashes.
        node: NodeId,
        /// How many unsynced writes survive.
        keep: usize,
    },
    /// A replica loses its memory and its disk, and goes on with an empty one.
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
    /// A crashed replica recovers from its disk and starts.
    Restart {
        /// The replica that restarts.
        node: NodeId,
    },
    /// A connection breaks. Nothing that is sent on it from now on arrives. Each end may still read what was under way,
    /// and learns of the cut by an event of its own.
    Cut {
        /// The connection that breaks.
        connection: Connection,
    },
    /// A node learns that its connection was cut, or that the node at the other end crashed. What it has not read by now
    /// is lost.
    Close {
        /// The node that learns of it.
        node: NodeId,
        /// The connection that is gone.
        connection: Connection,
    },
}

impl<M: Machine> Event<M> {
    /// The replica that acts, if one does.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Event::Deliver(envelope) | Event::Duplicate(envelope) => Some(envelope.to),
            Event::Drop(_)
            | Event::Partition(_)
            | Event::LinkDown { .. }
            | Event::Heal
            | Event::Cut { .. } => None,
            Event::CrashDuring { event, .. } => event.node(),
            Event::Timer { node, .. }
            | Event::Request { node, .. }
            | Event::Sync { node }
            | Event::Crash { node, .. }
            | Event::Wipe { node }
            | Event::Restart { node }
            | Event::Close { node, .. } => Some(*node),
        }
    }
}

/// One externally visible effect of an event. Ghosts and mappings may build on these alone.
///
/// A replica's opinion of itself is not among them.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Observation<M: Machine> {
    /// A client's request reached the replica.
    Requested {
        /// Names the reply.
        id: RequestId,
        /// The request.
        request: M::Request,
    },
    /// A message entered the network. What a replica says to itself stays inside its driver.
    Sent {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: M::Message,
    },
    /// A write became durable.
    Durable(M::Write),
    /// A client was answered.
    Replied {
        /// The request that was answered.
        id: RequestId,
        /// The answer.
        response: M::Response,
    },
    /// The replica announced something to its process.
    Published(M::Notice),
    /// The replica lost its memory.
    Crashed,
    /// The replica lost its disk, and with it this.
    DiskLost(M::Durable),
    /// The replica recovered and started.
    Restarted,
}
