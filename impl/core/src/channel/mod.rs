//! The thread-safe handle of any machine: submit, wait, cancel, close, and read its status.
//!
//! One thread owns the driver; it has the [`Receiver`]. Any number of threads have a [`Handle`]: they read the machine's
//! [`Status`] without a lock, submit requests within a window of permits, and wait for what is answered.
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
//! // Requests are numbers, and so are responses. Four may be under way at a time.
//! let (mut desk, handle): (Receiver<Answered, u64, u64>, _) = open(Answered(0), 4);
//!
//! // Any number of threads do this.
//! let ticket = handle.submit(20)?;
//!
//! // And one thread this, with a driver between the request and the response.
//! for (id, request) in desk.take() {
//!     desk.publish(Answered(1));
//!     desk.settle(id, request + 1);
//! }
//!
//! assert_eq!(ticket.wait(), Outcome::Answered(21));
//! assert_eq!(handle.status().0, 1);
//! # Ok::<(), quorate_core::channel::SubmitError>(())
//! ```
//!
//! | part | what it waits for |
//! |---|---|
//! | [`Reader`] | nothing: a reader tries again only if something newer was published meanwhile |
//! | [`Window`] | a submitter for a permit, which comes back when a [`Ticket`] ends |
//! | [`Ticket::wait`] | a submitter for its answer, or for the end of the desk; no other submitter is woken for it |
//! | [`Receiver::take_some`] | the desk for a request, or for [`Handle::close`] |
//!
//! A ticket that is dropped cancels its request. If the desk has not taken the request, the machine never sees it, so a
//! client that submits and gives up, over and over, fills nothing. If the desk has taken it, the machine goes on with it,
//! and its answer is thrown away.
//!
//! The choices that make this sound are named in [`Discipline`], so that a check can get each of them wrong and see
//! that it is noticed.

use crate::sync::{Mutex, MutexGuard, Ordering};
use thiserror::Error;

mod handle;
mod seqlock;
mod window;

pub use handle::{Endpoints, Handle, Receiver, Ticket, open};
pub use seqlock::{Publisher, Reader, Status, board};
pub use window::{Permit, Window};

/// The choices on which the soundness of the desk rests.
pub trait Discipline: Send + Sync + 'static {
    /// The order of the store that makes a status visible.
    const PUBLISH: Ordering;
    /// The order of the load that finds it.
    const READ: Ordering;
    /// Permits that the end of one permit gives back.
    const RETURNS: usize;
    /// Whether giving back a permit wakes somebody who waits for one.
    const WAKES: bool;
    /// Whether an answer wakes the thread that waits for it.
    const TELLS: bool;
    /// Whether a ticket that is dropped takes back what the desk has not taken.
    const WITHDRAWS: bool;
}

/// The choices that are right.
#[derive(Debug)]
pub struct Sound;

impl Discipline for Sound {
    const PUBLISH: Ordering = Ordering::Release;
    const READ: Ordering = Ordering::Acquire;
    const RETURNS: usize = 1;
    const WAKES: bool = true;
    const TELLS: bool = true;
    const WITHDRAWS: bool = true;
}

/// Why a request was not taken.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum SubmitError {
    /// Every permit is out. Wait for a ticket, or submit with [`Handle::submit`].
    #[error("the window is full")]
    Full,
    /// The machine is stopping.
    #[error("the machine is closed")]
    Closed,
}

/// The outcome of a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcome<R> {
    /// It was answered.
    Answered(R),
    /// The machine stopped before it was: what was asked may be done or not.
    Closed,
}

const UNPOISONED: &str = "no thread panics while it holds the lock";

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect(UNPOISONED)
}

#[doc(hidden)]
pub use crate::renamed::channel::*;
