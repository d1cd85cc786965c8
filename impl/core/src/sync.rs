//! The one place that chooses between the standard library's primitives and loom's.
//!
//! The package `quorate-core-loom` compiles these same files, except `lock`, with the feature `loom`. Tests can
//! then explore every interleaving of the code that is built on these primitives. Only that build can have a
//! [`Defect`]; in every other, [`is_planted`] is constantly false.

// Always std's `Arc`: reference counting is not under test, and loom's `Arc` cannot unwind after a deadlock.
pub(crate) use std::sync::Arc;

// Loom has no such type, and only `lock` uses it.
#[cfg(not(feature = "loom"))]
pub(crate) use std::sync::OnceLock;

#[cfg(feature = "loom")]
pub(crate) use loom::sync::{
    Condvar, Mutex, MutexGuard,
    atomic::{AtomicU64, Ordering, fence},
};
#[cfg(not(feature = "loom"))]
pub(crate) use std::sync::{
    Condvar, Mutex, MutexGuard,
    atomic::{AtomicU64, Ordering, fence},
};

/// A mistake in synchronisation, which a loom test plants to show that its scenario can fail.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[cfg_attr(not(feature = "loom"), expect(unreachable_pub, reason = "only the loom build exports it"))]
pub enum Defect {
    /// A seqlock's version is stored with relaxed ordering, so it can become visible before the status.
    RelaxedPublish,
    /// A seqlock's version is loaded with relaxed ordering.
    RelaxedRead,
    /// A snapshot's version is incremented before the snapshot is stored.
    AnnouncesFirst,
    /// A counter is updated by a load and a store, between which another thread can write.
    UpdatesInTwoSteps,
    /// A request that ends returns two permits, as an explicit release followed by a drop would.
    ReleasesTwice,
    /// A permit is returned, but the thread that waits for it is not woken.
    PermitWakesNobody,
    /// A reply is stored, but the client that waits for it is not woken.
    ReplyWakesNobody,
    /// A cancelled request stays in the queue, although its permit goes to another request.
    CancelledStaysQueued,
    /// A dropped request still counts as in flight.
    DroppedStaysCounted,
}

#[cfg(not(feature = "loom"))]
#[inline(always)]
pub(crate) fn is_planted(_: Defect) -> bool {
    false
}

#[cfg(feature = "loom")]
pub(crate) fn is_planted(defect: Defect) -> bool {
    PLANTED.get() == Some(defect)
}

#[cfg(feature = "loom")]
thread_local! {
    /// The defect of the present test. Loom runs all threads of a scenario on the thread of its test.
    pub static PLANTED: std::cell::Cell<Option<Defect>> = const { std::cell::Cell::new(None) };
}

/// Atomically replaces a relaxed counter by its `next` value, and returns the previous one. `None` leaves it unchanged.
#[inline]
pub(crate) fn try_update(counter: &AtomicU64, mut next: impl FnMut(u64) -> Option<u64>) -> Option<u64> {
    if is_planted(Defect::UpdatesInTwoSteps) {
        let before = counter.load(Ordering::Relaxed);
        counter.store(next(before)?, Ordering::Relaxed);
        return Some(before);
    }
    counter.try_update(Ordering::Relaxed, Ordering::Relaxed, next).ok()
}
