//! The two ends of a desk: many threads submit and wait, one thread takes and answers.

use super::seqlock::{Publisher, Reader, Status, board};
use super::window::{Permit, Window};
use super::{Discipline, Outcome, Sound, SubmitError, UNPOISONED, lock};
use crate::sync::{Arc, Condvar, Mutex};
use quorate_machine::RequestId;
use std::collections::{BTreeMap, VecDeque};

/// Where one ticket waits, alone.
#[derive(Debug)]
struct Place<R> {
    outcome: Mutex<Option<Outcome<R>>>,
    news: Condvar,
}

impl<R> Place<R> {
    fn settle(&self, outcome: Outcome<R>, tells: bool) {
        *lock(&self.outcome) = Some(outcome);
        if tells {
            self.news.notify_one();
        }
    }
}

#[derive(Debug)]
struct Counter<Q, R> {
    /// Whether requests are taken.
    open: bool,
    next: u64,
    /// Submitted, and not taken by the desk, oldest first.
    submitted: VecDeque<(RequestId, Q)>,
    /// By request that is not answered, the place of its ticket.
    waiting: BTreeMap<RequestId, Arc<Place<R>>>,
}

#[derive(Debug)]
struct Office<Q, R, D: Discipline> {
    window: Window<D>,
    counter: Mutex<Counter<Q, R>>,
    /// Something was submitted, or nothing will be any more.
    work: Condvar,
}

/// The side of the desk that any number of threads hold, for a machine with status `S`, requests `Q` and responses `R`.
/// Clones are the same.
#[derive(Debug)]
pub struct Handle<S, Q, R, D: Discipline = Sound> {
    reader: Reader<S, D>,
    office: Arc<Office<Q, R, D>>,
}

/// The side of the desk that the thread with the driver holds. When it is dropped, everybody who waits is
/// told [`Outcome::Closed`].
#[derive(Debug)]
pub struct Receiver<S, Q, R, D: Discipline = Sound> {
    publisher: Publisher<S, D>,
    office: Arc<Office<Q, R, D>>,
}

/// A request under way. Dropping it cancels the request, if the desk has not taken it, and gives up waiting.
#[derive(Debug)]
pub struct Ticket<Q, R, D: Discipline = Sound> {
    id: RequestId,
    office: Arc<Office<Q, R, D>>,
    place: Arc<Place<R>>,
    /// Whether its outcome is taken, so that nothing is left behind at the counter.
    is_over: bool,
    _permit: Permit<D>,
}

/// Both sides of one desk.
pub type Endpoints<S, Q, R, D> = (Receiver<S, Q, R, D>, Handle<S, Q, R, D>);

/// A desk that shows `status`, and a handle to it, with at most `window` callers that wait at a time. A request that its caller has
/// given up may still be under way in the machine.
pub fn open<S: Status, Q, R, D: Discipline>(status: S, window: usize) -> Endpoints<S, Q, R, D> {
    let (publisher, reader) = board(status);
    let counter = Counter { open: true, next: 0, submitted: VecDeque::new(), waiting: BTreeMap::new() };
    let office =
        Arc::new(Office { window: Window::new(window), counter: Mutex::new(counter), work: Condvar::new() });
    (Receiver { publisher, office: Arc::clone(&office) }, Handle { reader, office })
}

impl<S, Q, R, D: Discipline> Clone for Handle<S, Q, R, D> {
    fn clone(&self) -> Self {
        Handle { reader: self.reader.clone(), office: Arc::clone(&self.office) }
    }
}

impl<S: Status, Q, R, D: Discipline> Handle<S, Q, R, D> {
    /// The status that was published last. Takes no lock.
    pub fn status(&self) -> S {
        self.reader.read()
    }

    /// Hands a request to the desk, and waits for room if it must.
    ///
    /// # Errors
    /// [`SubmitError::Closed`] after [`Handle::close`], or if the desk is gone.
    pub fn submit(&self, request: Q) -> Result<Ticket<Q, R, D>, SubmitError> {
        self.enter(self.office.window.acquire()?, request)
    }

    /// Hands a request to the desk if there is room.
    ///
    /// # Errors
    /// [`SubmitError::Full`] if there is none, [`SubmitError::Closed`] after [`Handle::close`].
    pub fn try_submit(&self, request: Q) -> Result<Ticket<Q, R, D>, SubmitError> {
        self.enter(self.office.window.try_acquire()?, request)
    }

    /// No request is taken any more. Those that were can still be waited for.
    pub fn close(&self) {
        lock(&self.office.counter).open = false;
        self.office.work.notify_all();
        self.office.window.close();
    }

    fn enter(&self, permit: Permit<D>, request: Q) -> Result<Ticket<Q, R, D>, SubmitError> {
        let place = Arc::new(Place { outcome: Mutex::new(None), news: Condvar::new() });
        let mut counter = lock(&self.office.counter);
        if !counter.open {
            return Err(SubmitError::Closed);
        }
        let id = RequestId(counter.next);
        counter.next += 1;
        counter.submitted.push_back((id, request));
        counter.waiting.insert(id, Arc::clone(&place));
        self.office.work.notify_one();
        drop(counter);
        Ok(Ticket { id, office: Arc::clone(&self.office), place, is_over: false, _permit: permit })
    }
}

impl<Q, R, D: Discipline> Ticket<Q, R, D> {
    /// Waits for the answer.
    pub fn wait(mut self) -> Outcome<R> {
        let mut outcome = lock(&self.place.outcome);
        let told = loop {
            match outcome.take() {
                Some(told) => break told,
                None => outcome = self.place.news.wait(outcome).expect(UNPOISONED),
            }
        };
        drop(outcome);
        self.is_over = true;
        told
    }

    /// The answer if it is there; otherwise the ticket again.
    ///
    /// # Errors
    /// The ticket itself, if there is no answer yet.
    pub fn try_wait(mut self) -> Result<Outcome<R>, Self> {
        let told = lock(&self.place.outcome).take();
        self.is_over = told.is_some();
        told.ok_or(self)
    }
}

impl<Q, R, D: Discipline> Drop for Ticket<Q, R, D> {
    fn drop(&mut self) {
        if self.is_over {
            return;
        }
        let mut counter = lock(&self.office.counter);
        counter.waiting.remove(&self.id);
        if D::WITHDRAWS
            && let Ok(at) = counter.submitted.binary_search_by_key(&self.id, |(id, _)| *id)
        {
            counter.submitted.remove(at);
        }
    }
}

impl<S: Status, Q, R, D: Discipline> Receiver<S, Q, R, D> {
    /// Shows `status` to every handle. Call it before [`Receiver::settle`] answers the requests of the same step: a client that
    /// is answered then sees a status in which its request is done.
    pub fn publish(&mut self, status: S) {
        self.publisher.publish(status);
    }

    /// The requests submitted since the last call, oldest first.
    pub fn take(&mut self) -> VecDeque<(RequestId, Q)> {
        std::mem::take(&mut lock(&self.office.counter).submitted)
    }

    /// Like [`Receiver::take`], and waits until there is something. `None` once closed and empty.
    pub fn take_some(&mut self) -> Option<VecDeque<(RequestId, Q)>> {
        let mut counter = lock(&self.office.counter);
        while counter.submitted.is_empty() {
            if !counter.open {
                return None;
            }
            counter = self.office.work.wait(counter).expect(UNPOISONED);
        }
        Some(std::mem::take(&mut counter.submitted))
    }

    /// Answers `id`, and wakes the thread that waits for it, and no other. Does nothing if none waits any more. The client
    /// may read the status at once, and sees the one that was published last: [`Receiver::publish`] comes first.
    pub fn settle(&mut self, id: RequestId, response: R) {
        let place = lock(&self.office.counter).waiting.remove(&id);
        if let Some(place) = place {
            place.settle(Outcome::Answered(response), D::TELLS);
        }
    }

    /// How many requests are not answered and still waited for.
    pub fn waiting(&self) -> usize {
        lock(&self.office.counter).waiting.len()
    }
}

impl<S, Q, R, D: Discipline> Drop for Receiver<S, Q, R, D> {
    fn drop(&mut self) {
        let mut counter = lock(&self.office.counter);
        counter.open = false;
        counter.submitted.clear();
        let waiting = std::mem::take(&mut counter.waiting);
        drop(counter);
        waiting.into_values().for_each(|place| place.settle(Outcome::Closed, true));
        self.office.window.close();
    }
}
