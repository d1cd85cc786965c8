//! The bounded queue between the engine and one outgoing connection.

use super::frame;
use quorate_core::node::Message;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::sync::Notify;

/// A queue that holds this much takes no more. The protocol repeats what is lost.
const QUEUE_BYTES: usize = 32 << 20;

/// The capacity that a buffer keeps after a burst. It shrinks only at a keepalive, which shows that the link has
/// paused, because a busy link would have to grow it again at once.
pub(super) const KEPT_BYTES: usize = 256 << 10;

/// The state of an outbox.
pub(super) struct Usage {
    /// The reason why there is no connection; `None` while there is one.
    pub(super) problem: Option<String>,
    pub(super) sent_bytes: u64,
    pub(super) queued_bytes: u64,
    pub(super) dropped: u64,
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
    is_connected: bool,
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
        self.lock().is_connected = true;
    }

    pub(super) fn usage(&self) -> Usage {
        let queue = self.lock();
        let problem = queue.problem.as_deref().unwrap_or("connecting");

        Usage {
            problem: (!queue.is_connected).then(|| problem.to_owned()),
            sent_bytes: queue.sent_bytes,
            queued_bytes: (queue.frames.len() + queue.taken) as u64,
            dropped: queue.dropped,
        }
    }

    /// Drops what is queued, and every message until the next [`Outbox::open`].
    pub(super) fn close(&self, problem: String) {
        let mut queue = self.lock();
        queue.is_connected = false;
        queue.problem = Some(problem);
        queue.frames = Vec::new();
        queue.taken = 0;
    }

    /// Queues a message. It is dropped if there is no connection or the queue is full, since the
    /// protocol repeats what is lost.
    pub(super) fn push(&self, message: Message) {
        let mut queue = self.lock();
        if !queue.is_connected || queue.frames.len() + queue.taken >= QUEUE_BYTES {
            queue.dropped += 1;
            return;
        }

        // The writer waits only on an empty queue, and cannot take the lock before the frame is in
        // it.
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
        if *buffer == frame::KEEPALIVE {
            buffer.shrink_to(KEPT_BYTES);
            self.lock().frames.shrink_to(KEPT_BYTES);
        }

        buffer.clear();
        while !self.exchange(buffer) {
            self.filled.notified().await;
        }
    }

    /// Swaps the queued frames into the empty `buffer`. Returns whether there were any.
    fn exchange(&self, buffer: &mut Vec<u8>) -> bool {
        let mut queue = self.lock();
        std::mem::swap(&mut queue.frames, buffer);
        queue.sent_bytes += queue.taken as u64;
        queue.taken = buffer.len();
        !buffer.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_core::paxos::{self, Ballot, Slot};

    /// A message of about a megabyte.
    fn large() -> Message {
        let (ballot, slot) = (Ballot::ZERO, Slot(0));
        let accepted = vec![None; 1 << 20];
        Message::Paxos(paxos::Message::Promise { ballot, chosen: slot, first: slot, accepted, more: false })
    }

    #[tokio::test]
    async fn a_queue_drops_messages_without_a_connection_and_beyond_its_bytes() {
        let (outbox, mut buffer) = (Outbox::default(), Vec::new());
        let counts = || (outbox.usage().queued_bytes >> 20, outbox.usage().dropped);
        outbox.push(large());
        assert_eq!(counts(), (0, 1));

        outbox.open();
        outbox.lock().frames.resize(QUEUE_BYTES - 1, 0);
        outbox.push(large());
        outbox.push(large());
        assert_eq!(counts(), (33, 2), "any message fits while there is room for a byte");
        outbox.take(&mut buffer).await;
        outbox.push(large());
        assert_eq!(counts(), (33, 3), "bytes count until they are in the socket");

        assert!(!outbox.exchange(&mut Vec::new()));
        outbox.push(large());
        assert_eq!(counts(), (1, 3));
    }

    #[tokio::test]
    async fn both_buffers_keep_their_capacity_until_a_keepalive_is_sent() {
        let outbox = Outbox::default();
        let mut buffer = Vec::new();
        outbox.open();
        for _ in 0..2 {
            outbox.push(large());
            outbox.take(&mut buffer).await;
        }
        assert!(buffer.capacity().min(outbox.lock().frames.capacity()) > KEPT_BYTES);

        buffer.clear();
        assert!(!outbox.exchange(&mut buffer));
        for _ in 0..2 {
            outbox.keep_alive();
            outbox.take(&mut buffer).await;
            outbox.lock().taken = 0;
        }
        assert!(buffer.capacity().max(outbox.lock().frames.capacity()) <= KEPT_BYTES);
    }
}
