//! The two ends of a request channel: many threads submit and wait, and one thread receives and replies.

use super::seqlock::{Publisher, Reader, Status, seqlock};
use super::window::{Permit, Window};
use super::{Outcome, SubmitError, UNPOISONED, lock};
use crate::sync::{Arc, Condvar, Defect, Mutex, is_planted};
use quorate_machine::RequestId;
use std::collections::{BTreeMap, VecDeque};
use std::task::{Context, Poll, Waker};

/// The one-shot cell through which a [`Ticket`] receives the outcome of its request.
#[derive(Debug)]
struct ReplySlot<R> {
    reply: Mutex<Reply<R>>,
    ready: Condvar,
}

#[derive(Debug)]
struct Reply<R> {
    outcome: Option<Outcome<R>>,
    /// The task that waits in [`Ticket::poll_wait`].
    waker: Option<Waker>,
}

/// Call this without a lock, because a waker may run any code.
fn wake(waker: Option<Waker>) {
    if let Some(waker) = waker {
        waker.wake();
    }
}

impl<R> ReplySlot<R> {
    fn settle(&self, outcome: Outcome<R>) {
        let mut reply = lock(&self.reply);
        reply.outcome = Some(outcome);
        let waker = reply.waker.take();
        drop(reply);

        if !is_planted(Defect::ReplyWakesNobody) {
            self.ready.notify_one();
            wake(waker);
        }
    }
}

#[derive(Debug)]
struct Queue<Q, R> {
    /// Whether new requests are accepted.
    open: bool,
    next: u64,
    /// The requests that the receiver has not yet taken, oldest first.
    submitted: VecDeque<(RequestId, Q)>,
    /// The reply slot of each unanswered request.
    waiting: BTreeMap<RequestId, Arc<ReplySlot<R>>>,
    /// The task that waits in [`Receiver::poll_take`].
    waker: Option<Waker>,
}

#[derive(Debug)]
struct Shared<Q, R> {
    window: Window,
    queue: Mutex<Queue<Q, R>>,
    /// Signalled on submit and on close.
    work: Condvar,
}

/// The client end of the channel, for a machine with status `S`, requests `Q` and responses `R`. Clone it for
/// each thread; all clones use the same channel.
#[derive(Debug)]
pub struct Handle<S, Q, R> {
    reader: Reader<S>,
    shared: Arc<Shared<Q, R>>,
}

/// The end of the channel that belongs to the driver's thread. When it is dropped, every waiting ticket gets
/// [`Outcome::Closed`].
#[derive(Debug)]
pub struct Receiver<S, Q, R> {
    publisher: Publisher<S>,
    shared: Arc<Shared<Q, R>>,
}

/// A request in flight. Dropping it discards the response, and cancels the request if that is still queued.
#[derive(Debug)]
pub struct Ticket<Q, R> {
    id: RequestId,
    shared: Arc<Shared<Q, R>>,
    slot: Arc<ReplySlot<R>>,
    /// Whether the caller has taken the outcome. If so, dropping the ticket needs no clean-up.
    is_finished: bool,
    _permit: Permit,
}

/// Both ends of one channel.
pub type Endpoints<S, Q, R> = (Receiver<S, Q, R>, Handle<S, Q, R>);

/// Creates a channel with the initial `status`. At most `window` tickets may exist at a time. Dropping a
/// ticket frees its permit, although the machine may still be working on the request.
pub fn open<S: Status, Q, R>(status: S, window: usize) -> Endpoints<S, Q, R> {
    let (publisher, reader) = seqlock(status);
    let queue =
        Queue { open: true, next: 0, submitted: VecDeque::new(), waiting: BTreeMap::new(), waker: None };
    let shared =
        Arc::new(Shared { window: Window::new(window), queue: Mutex::new(queue), work: Condvar::new() });
    (Receiver { publisher, shared: Arc::clone(&shared) }, Handle { reader, shared })
}

impl<S, Q, R> Clone for Handle<S, Q, R> {
    fn clone(&self) -> Self {
        Handle { reader: self.reader.clone(), shared: Arc::clone(&self.shared) }
    }
}

impl<S: Status, Q, R> Handle<S, Q, R> {
    /// The status that was published last. Takes no lock.
    pub fn status(&self) -> S {
        self.reader.read()
    }

    /// Submits a request. Blocks while the maximum number of requests is already in flight.
    ///
    /// # Errors
    /// [`SubmitError::Closed`] after [`Handle::close`], or if the receiver was dropped.
    pub fn submit(&self, request: Q) -> Result<Ticket<Q, R>, SubmitError> {
        self.enqueue(self.shared.window.acquire()?, request)
    }

    /// Submits a request without blocking.
    ///
    /// # Errors
    /// [`SubmitError::Full`] if the window is full, [`SubmitError::Closed`] after [`Handle::close`].
    pub fn try_submit(&self, request: Q) -> Result<Ticket<Q, R>, SubmitError> {
        self.enqueue(self.shared.window.try_acquire()?, request)
    }

    /// Rejects all further requests. Clients can still wait for the responses to earlier requests.
    pub fn close(&self) {
        let mut queue = lock(&self.shared.queue);
        queue.open = false;
        let waker = queue.waker.take();
        drop(queue);

        wake(waker);
        self.shared.work.notify_all();
        self.shared.window.close();
    }

    fn enqueue(&self, permit: Permit, request: Q) -> Result<Ticket<Q, R>, SubmitError> {
        let reply = Mutex::new(Reply { outcome: None, waker: None });
        let slot = Arc::new(ReplySlot { reply, ready: Condvar::new() });
        let mut queue = lock(&self.shared.queue);
        if !queue.open {
            return Err(SubmitError::Closed);
        }
        let id = RequestId(queue.next);
        queue.next += 1;
        queue.submitted.push_back((id, request));
        queue.waiting.insert(id, Arc::clone(&slot));
        self.shared.work.notify_one();
        let waker = queue.waker.take();
        drop(queue);

        wake(waker);
        Ok(Ticket { id, shared: Arc::clone(&self.shared), slot, is_finished: false, _permit: permit })
    }
}

impl<Q, R> Ticket<Q, R> {
    /// Blocks until the request has an outcome.
    pub fn wait(mut self) -> Outcome<R> {
        let mut reply = lock(&self.slot.reply);
        let result = loop {
            match reply.outcome.take() {
                Some(result) => break result,
                None => reply = self.slot.ready.wait(reply).expect(UNPOISONED),
            }
        };
        drop(reply);
        self.is_finished = true;
        result
    }

    /// Like [`Ticket::wait`], for a task. The outcome is returned only once.
    pub fn poll_wait(&mut self, context: &mut Context<'_>) -> Poll<Outcome<R>> {
        let mut reply = lock(&self.slot.reply);
        let Some(outcome) = reply.outcome.take() else {
            reply.waker = Some(context.waker().clone());
            return Poll::Pending;
        };
        self.is_finished = true;
        Poll::Ready(outcome)
    }

    /// Returns the outcome without blocking.
    ///
    /// # Errors
    /// The ticket itself, if there is no outcome yet.
    pub fn try_wait(mut self) -> Result<Outcome<R>, Self> {
        let result = lock(&self.slot.reply).outcome.take();
        self.is_finished = result.is_some();
        result.ok_or(self)
    }
}

impl<Q, R> Drop for Ticket<Q, R> {
    fn drop(&mut self) {
        if self.is_finished {
            return;
        }
        let mut queue = lock(&self.shared.queue);
        queue.waiting.remove(&self.id);
        if !is_planted(Defect::CancelledStaysQueued)
            && let Ok(at) = queue.submitted.binary_search_by_key(&self.id, |(id, _)| *id)
        {
            queue.submitted.remove(at);
        }
    }
}

impl<S: Status, Q, R> Receiver<S, Q, R> {
    /// Publishes `status` to every handle. Call this before responding to the same step's requests with
    /// [`Receiver::settle`]. A client that has its response then sees a status that reflects its request.
    pub fn publish(&mut self, status: S) {
        self.publisher.publish(status);
    }

    /// The requests submitted since the last call, oldest first.
    pub fn take(&mut self) -> VecDeque<(RequestId, Q)> {
        std::mem::take(&mut lock(&self.shared.queue).submitted)
    }

    /// Like [`Receiver::take`], but blocks until there is a request. `None` once the channel is closed and empty.
    pub fn take_some(&mut self) -> Option<VecDeque<(RequestId, Q)>> {
        let mut queue = lock(&self.shared.queue);
        while queue.submitted.is_empty() {
            if !queue.open {
                return None;
            }
            queue = self.shared.work.wait(queue).expect(UNPOISONED);
        }
        Some(std::mem::take(&mut queue.submitted))
    }

    /// Like [`Receiver::take_some`], for a task.
    pub fn poll_take(&mut self, context: &mut Context<'_>) -> Poll<Option<VecDeque<(RequestId, Q)>>> {
        let mut queue = lock(&self.shared.queue);
        if !queue.submitted.is_empty() {
            return Poll::Ready(Some(std::mem::take(&mut queue.submitted)));
        }
        if !queue.open {
            return Poll::Ready(None);
        }
        queue.waker = Some(context.waker().clone());
        Poll::Pending
    }

    /// Responds to request `id`, and wakes only the thread that waits for it. Does nothing if the ticket was dropped.
    /// Call [`Receiver::publish`] first, because the client may read the status immediately.
    pub fn settle(&mut self, id: RequestId, response: R) {
        let slot = lock(&self.shared.queue).waiting.remove(&id);
        if let Some(slot) = slot {
            slot.settle(Outcome::Answered(response));
        }
    }

    /// The number of unanswered requests whose tickets still exist.
    pub fn waiting(&self) -> usize {
        lock(&self.shared.queue).waiting.len()
    }
}

impl<S, Q, R> Drop for Receiver<S, Q, R> {
    fn drop(&mut self) {
        let mut queue = lock(&self.shared.queue);
        queue.open = false;
        queue.submitted.clear();
        let waiting = std::mem::take(&mut queue.waiting);
        drop(queue);
        waiting.into_values().for_each(|slot| slot.settle(Outcome::Closed));
        self.shared.window.close();
    }
}
