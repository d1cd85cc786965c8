//! The outgoing queues and the state of the connections, which the engine shares with the tasks that move the bytes.

use super::frame;
use super::settings::Settings;
use quorate_core::node::Message;
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::Notify;

/// A queue that holds this much takes no more. The protocol repeats what is lost.
const QUEUE_BYTES: usize = 32 << 20;

/// The capacity that a buffer keeps after a burst.
pub(super) const KEPT_BYTES: usize = 256 << 10;

/// What the transport tells the engine.
#[derive(Debug)]
pub(crate) enum Event {
    Messages(NodeId, Vec<Message>),
    /// An outgoing connection to a peer has been established.
    Connected {
        peer: NodeId,
        has_catalog: bool,
    },
    /// A connection with this peer has ended, or was refused. Its process may be gone.
    Lost(NodeId),
}

/// Each server opens two connections to each peer, so that snapshots do not delay heartbeats.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Lane {
    Control,
    Bulk,
}

/// The state of the connection to one peer.
#[derive(Clone, Debug)]
pub(crate) struct PeerStatus {
    pub(crate) node: NodeId,
    /// The peer's id in the configuration.
    pub(crate) id: u64,
    pub(crate) is_voter: bool,
    /// The reason why there is no connection; `None` while there is one.
    pub(crate) problem: Option<String>,
    pub(crate) sent_bytes: u64,
    pub(crate) queued_bytes: u64,
    /// The messages that found the queue full, or no connection.
    pub(crate) dropped: u64,
}

/// The frames that wait for one connection.
#[derive(Default)]
pub(super) struct Outbox {
    queue: Mutex<Queue>,
    filled: Notify,
    /// Signalled when the peer has connected to this server, so that it is worth dialing at once.
    pub(super) redial: Notify,
}

#[derive(Default)]
struct Queue {
    is_open: bool,
    problem: Option<String>,
    frames: Vec<u8>,
    /// The bytes that were taken and are not yet in the socket.
    taken: usize,
    sent_bytes: u64,
    dropped: u64,
}

impl Outbox {
    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn open(&self) {
        self.lock().is_open = true;
    }

    /// Drops what is queued, and every message until the next [`Outbox::open`].
    pub(super) fn close(&self, problem: String) {
        let mut queue = self.lock();
        (queue.is_open, queue.problem, queue.frames, queue.taken) = (false, Some(problem), Vec::new(), 0);
    }

    fn push(&self, message: Message) {
        let mut queue = self.lock();
        if !queue.is_open || queue.frames.len() + queue.taken >= QUEUE_BYTES {
            queue.dropped += 1;
            return;
        }
        if queue.frames.is_empty() {
            self.filled.notify_one();
        }
        frame::encode(message, &mut queue.frames);
    }

    /// Queues a keepalive, unless other frames are on their way.
    pub(super) fn keep_alive(&self) {
        let mut queue = self.lock();
        if queue.frames.len() + queue.taken == 0 {
            queue.frames.extend(frame::KEEPALIVE);
            self.filled.notify_one();
        }
    }

    /// Waits for frames, and exchanges all of them for `buffer`, whose contents count as sent.
    pub(super) async fn take(&self, buffer: &mut Vec<u8>) {
        buffer.clear();
        buffer.shrink_to(KEPT_BYTES);
        while !self.exchange(buffer) {
            self.filled.notified().await;
        }
    }

    fn exchange(&self, empty: &mut Vec<u8>) -> bool {
        let mut queue = self.lock();
        std::mem::swap(&mut queue.frames, empty);
        queue.sent_bytes += queue.taken as u64;
        queue.taken = empty.len();
        !empty.is_empty()
    }
}

/// The outboxes for all peers.
#[derive(Clone)]
pub(crate) struct Links(Arc<(Settings, Vec<[Outbox; 2]>)>);

impl Links {
    pub(crate) fn new(settings: Settings) -> Links {
        let outboxes = settings.members.iter().map(|_| Default::default()).collect();
        Links(Arc::new((settings, outboxes)))
    }

    pub(crate) fn settings(&self) -> &Settings {
        &self.0.0
    }

    pub(super) fn outbox(&self, node: NodeId, lane: Lane) -> &Outbox {
        &self.0.1[usize::from(node.0)][lane as usize]
    }

    /// Queues a message, or drops it.
    pub(crate) fn send(&self, to: NodeId, message: Message) {
        if self.settings().id_of(to).is_some() {
            self.outbox(to, if message.is_bulk() { Lane::Bulk } else { Lane::Control }).push(message);
        }
    }

    pub(crate) fn status(&self) -> Vec<PeerStatus> {
        let status = |node, id| {
            let (control, bulk) =
                (self.outbox(node, Lane::Control).lock(), self.outbox(node, Lane::Bulk).lock());
            let problem = || control.problem.clone().unwrap_or_else(|| "connecting".to_owned());
            PeerStatus {
                node,
                id,
                is_voter: self.settings().votes(node),
                problem: (!control.is_open).then(problem),
                sent_bytes: control.sent_bytes + bulk.sent_bytes,
                queued_bytes: (control.frames.len() + control.taken + bulk.frames.len() + bulk.taken) as u64,
                dropped: control.dropped + bulk.dropped,
            }
        };
        self.settings().peers().map(|(node, member)| status(node, member.id)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::peers::settings::Member;
    use quorate_core::paxos::{self, Ballot, Slot};

    const PEER: NodeId = NodeId(1);

    /// A message of about a megabyte.
    fn large() -> Message {
        let (ballot, slot) = (Ballot::ZERO, Slot(0));
        let accepted = vec![None; 1 << 20];
        Message::Paxos(paxos::Message::Promise { ballot, chosen: slot, first: slot, accepted, more: false })
    }

    #[tokio::test]
    async fn a_queue_drops_messages_without_a_connection_and_beyond_its_bytes() {
        let mut settings = Settings { voters: 2, ..Settings::alone(1) };
        settings.members.push(Member { id: 2, ..settings.members[0].clone() });
        let links = Links::new(settings);
        let (outbox, mut buffer) = (links.outbox(PEER, Lane::Control), Vec::new());
        let counts = || links.status().first().map(|peer| (peer.queued_bytes >> 20, peer.dropped)).unwrap();
        links.send(PEER, large());
        assert_eq!(counts(), (0, 1));

        outbox.open();
        outbox.lock().frames.resize(QUEUE_BYTES - 1, 0);
        links.send(PEER, large());
        links.send(PEER, large());
        assert_eq!(counts(), (33, 2), "any message fits while there is room for a byte");
        outbox.take(&mut buffer).await;
        links.send(PEER, large());
        assert_eq!(counts(), (33, 3), "bytes count until they are in the socket");

        assert!(!outbox.exchange(&mut Vec::new()));
        links.send(PEER, large());
        assert_eq!(counts(), (1, 3));
    }
}
