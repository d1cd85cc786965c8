//! A thread-safe request channel to any machine: submit, wait, cancel, close, and read the machine's status.
//!
//! One thread owns the driver and the [`Receiver`]. Any number of threads have a [`Handle`]. They read the
//! machine's [`Status`] without a lock, submit requests within a window of permits, and wait for responses.
//!
//! ```
//! use quorate_core::channel::{Receiver, Outcome, Status, open};
//!
//! /// How many requests were answered.
//! #[derive(Clone, Copy)]
//! struct Answered(u64);
//!
//! impl Status for Answered {
//!     type Words = [u64; 1];
//!
//!     fn to_words(self) -> [u64; 1] {
//!         [self.0]
//!     }
//!
//!     fn from_words([answered]: [u64; 1]) -> Self {
//!         Answered(answered)
//!     }
//! }
//!
//! // Requests and responses are numbers. Four requests may be in flight at a time.
//! let (mut receiver, handle): (Receiver<Answered, u64, u64>, _) = open(Answered(0), 4);
//!
//! // Any number of threads can submit.
//! let ticket = handle.submit(20)?;
//!
//! // One thread receives. A real server runs a driver between the request and the response.
//! for (id, request) in receiver.take() {
//!     receiver.publish(Answered(1));
//!     receiver.settle(id, request + 1);
//! }
//!
//! assert_eq!(ticket.wait(), Outcome::Answered(21));
//! assert_eq!(handle.status().0, 1);
//! # Ok::<(), quorate_core::channel::SubmitError>(())
//! ```
//!
//! | part | when it blocks |
//! |---|---|
//! | [`Reader`] | never: a read retries only if a newer status was published meanwhile |
//! | [`Window`] | until a permit is free; a [`Ticket`] returns its permit when it is dropped |
//! | [`Ticket::wait`] | until its response arrives or the receiver is dropped; no other submitter is woken |
//! | [`Receiver::take_some`] | until a request arrives, or until [`Handle::close`] |
//!
//! Async code uses [`Ticket::poll_wait`] and [`Receiver::poll_take`], which never block.
//!
//! Dropping a ticket cancels its request. If the request is still queued, the machine never sees it, so a client
//! that repeatedly submits and cancels cannot fill the queue. If the receiver has taken the request, the machine
//! completes it, and the response is discarded.

use crate::sync::{Mutex, MutexGuard};
use thiserror::Error;

mod handle;
mod seqlock;
mod window;

pub use handle::{Endpoints, Handle, Receiver, Ticket, open};
pub use seqlock::{Publisher, Reader, Status, seqlock};
pub use window::{Permit, Window};

/// Why a request was rejected.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum SubmitError {
    /// All permits are in use. Wait for a ticket to finish, or block in [`Handle::submit`].
    #[error("too many requests in flight: the window is full")]
    Full,
    /// The channel was closed, or its receiver was dropped.
    #[error("the request channel is closed")]
    Closed,
}

/// The outcome of a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcome<R> {
    /// The machine responded.
    Answered(R),
    /// The machine stopped before it responded. The request may or may not have taken effect.
    Closed,
}

const UNPOISONED: &str = "no thread panics while it holds the lock";

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect(UNPOISONED)
}
