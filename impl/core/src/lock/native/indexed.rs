//! One native lock in the form in which it changes. Its cost for a request does not grow with its holders and waiters.

use super::line::Line;
use super::queue::{Delay, Hold, Lock, Wait, weight};
use super::{Demand, LockReply};
use crate::lock::message::{SessionId, Zxid};
use crate::sync::OnceLock;
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::hash::{Hash, Hasher};

/// A [`Lock`] with indexes. It prints and serialises as that lock.
#[derive(Clone, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[serde(from = "Lock", into = "Lock")]
pub(super) struct IndexedLock {
    capacity: u32,
    holders: Line<Hold>,
    queue: Line<Wait>,
    delays: Vec<Delay>,
    /// The sum of the shares of the holders and the delays.
    taken: u64,
    listed: Listed,
}

/// The lock as lists, built when somebody asks for it and dropped at the next change. It is no part of the state.
#[derive(Default)]
struct Listed(OnceLock<Box<Lock>>);

impl Clone for Listed {
    fn clone(&self) -> Listed {
        Listed::default()
    }
}

impl PartialEq for Listed {
    fn eq(&self, _: &Listed) -> bool {
        true
    }
}

impl Eq for Listed {}

impl Hash for Listed {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl IndexedLock {
    pub(super) fn new(capacity: u32) -> IndexedLock {
        IndexedLock { capacity, ..IndexedLock::default() }
    }

    pub(super) fn capacity(&self) -> u32 {
        self.capacity
    }

    pub(super) fn to_lock(&self) -> Lock {
        let holders = self.holders.iter().copied().collect();
        let queue = self.queue.iter().copied().collect();
        Lock { capacity: self.capacity, holders, queue, delays: self.delays.clone() }
    }

    pub(super) fn as_lock(&self) -> &Lock {
        self.listed.0.get_or_init(|| Box::new(self.to_lock()))
    }

    /// Gives access for a change, and drops the cached lists.
    pub(super) fn edit(&mut self) -> Edit<'_> {
        self.listed.0.take();
        Edit { lock: self }
    }

    pub(super) fn hold(&self, session: SessionId) -> Option<&Hold> {
        self.holders.get(session)
    }

    pub(super) fn wait(&self, session: SessionId) -> Option<&Wait> {
        self.queue.get(session)
    }

    /// The waiters, oldest first.
    pub(super) fn waits(&self) -> impl Iterator<Item = &Wait> {
        self.queue.iter()
    }

    /// The sessions that hold the lock or wait for it.
    pub(super) fn users(&self) -> impl Iterator<Item = SessionId> {
        self.holders.iter().map(|hold| hold.session).chain(self.queue.iter().map(|wait| wait.session))
    }

    pub(super) fn taken(&self) -> u64 {
        self.taken
    }

    /// Whether a wait or a lock-delay has run out at `at_ms`.
    pub(super) fn is_due(&self, at_ms: u64) -> bool {
        self.queue.iter().any(|wait| wait.is_late(at_ms))
            || self.delays.iter().any(|delay| delay.is_over(at_ms))
    }

    pub(super) fn is_unused(&self) -> bool {
        self.holders.is_empty() && self.queue.is_empty() && self.delays.is_empty()
    }

    fn fits(&self, share: u32) -> bool {
        self.taken + u64::from(share) <= u64::from(self.capacity)
    }

    /// The oldest waiter, if its share is free.
    fn grantable(&self) -> Option<Wait> {
        let wait = self.waits().next()?;
        self.fits(wait.demand.share).then_some(*wait)
    }

    fn add_holder(&mut self, hold: Hold) {
        self.taken += u64::from(hold.share);
        self.holders.push(hold.session, hold);
    }

    fn add_delay(&mut self, delay: Delay) {
        self.taken += u64::from(delay.share);
        self.delays.push(delay);
    }
}

/// A lock whose lists are dropped, so that it may change.
pub(super) struct Edit<'a> {
    lock: &'a mut IndexedLock,
}

impl Edit<'_> {
    /// Grants the lock to a new session if it is free, and otherwise queues the session if that may wait.
    pub(super) fn join(self, now: Zxid, session: SessionId, demand: Demand) -> LockReply {
        let lock = self.lock;
        let Demand { share, until_ms, delay_ms, asked_ms, .. } = demand;
        let is_free = lock.queue.is_empty() && lock.fits(share);
        // The deadline 0 asks for a try-lock.
        let may_wait = until_ms != Some(0);

        if is_free {
            lock.add_holder(Hold { session, token: now, share, delay_ms, asked_ms });
            LockReply::Holds(now)
        } else if may_wait {
            lock.queue.push(session, Wait { session, demand });
            LockReply::Waits
        } else {
            LockReply::Free
        }
    }

    /// Grants the lock to waiters in order, as long as their shares fit. A smaller share never overtakes a larger one, because
    /// writers would starve.
    pub(super) fn grant(self, now: Zxid, mut notify: impl FnMut(SessionId, Option<Zxid>)) {
        let lock = self.lock;
        while let Some(Wait { session, demand }) = lock.grantable()
            && lock.queue.remove(session).is_some()
        {
            let Demand { share, delay_ms, asked_ms, .. } = demand;
            lock.add_holder(Hold { session, token: now, share, delay_ms, asked_ms });
            notify(session, Some(now));
        }
    }

    /// Starts the lock-delay for the share that the session holds.
    pub(super) fn delay(self, session: SessionId, expired_ms: u64) {
        let Some(&Hold { share, delay_ms, .. }) = self.lock.hold(session) else { return };
        if delay_ms > 0 {
            self.lock.add_delay(Delay { share, until_ms: expired_ms.saturating_add(delay_ms.into()) });
        }
    }

    /// Frees the shares whose lock-delays have run out at `at_ms`.
    pub(super) fn end_delays(self, at_ms: u64) {
        for delay in self.lock.delays.extract_if(.., |delay| delay.is_over(at_ms)) {
            self.lock.taken -= u64::from(delay.share);
        }
    }

    /// Removes the session from the holders and from the queue.
    pub(super) fn forget(self, session: SessionId) {
        if let Some(hold) = self.lock.holders.remove(session) {
            self.lock.taken -= u64::from(hold.share);
        }
        self.lock.queue.remove(session);
    }
}

impl From<Lock> for IndexedLock {
    fn from(lock: Lock) -> IndexedLock {
        let mut indexed = IndexedLock::new(lock.capacity);
        for hold in lock.holders {
            indexed.add_holder(hold);
        }
        for wait in lock.queue {
            indexed.queue.push(wait.session, wait);
        }
        for delay in lock.delays {
            indexed.add_delay(delay);
        }
        indexed
    }
}

impl From<IndexedLock> for Lock {
    fn from(indexed: IndexedLock) -> Lock {
        indexed.to_lock()
    }
}

impl fmt::Debug for IndexedLock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_lock().fmt(f)
    }
}

impl Weigh for IndexedLock {
    fn weight(&self) -> u64 {
        weight(self.holders.len(), self.queue.len(), self.delays.len())
    }
}
