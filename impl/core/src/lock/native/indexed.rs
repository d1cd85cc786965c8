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

    /// Gives access for a change.
    pub(super) fn edit(&mut self) -> Edit<'_> {
        self.listed.0.take();
        Edit(self)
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
pub(super) struct Edit<'a>(&'a mut IndexedLock);

impl Edit<'_> {
    /// Grants the lock to a new session if it is free, and otherwise queues the session if that may wait.
    pub(super) fn join(self, now: Zxid, session: SessionId, demand: Demand) -> LockReply {
        let lock = self.0;
        let Demand { share, until_ms, delay_ms, asked_ms, .. } = demand;
        let is_free = lock.queue.is_empty() && lock.fits(share);
        match (is_free, until_ms) {
            (true, _) => {
                lock.add_holder(Hold { session, token: now, share, delay_ms, asked_ms });
                LockReply::Holds(now)
            }
            (false, Some(0)) => LockReply::Free,
            (false, _) => {
                lock.queue.push(session, Wait { session, demand });
                LockReply::Waits
            }
        }
    }

    /// Grants the lock to waiters in order, as long as their shares fit. A smaller share never overtakes a larger one, because
    /// writers would starve.
    pub(super) fn grant(self, now: Zxid, mut notify: impl FnMut(SessionId, Option<Zxid>)) {
        let lock = self.0;
        let next =
            |lock: &IndexedLock| lock.waits().next().filter(|wait| lock.fits(wait.demand.share)).copied();
        while let Some(Wait { session, demand }) = next(lock)
            && lock.queue.remove(session).is_some()
        {
            let Demand { share, delay_ms, asked_ms, .. } = demand;
            lock.add_holder(Hold { session, token: now, share, delay_ms, asked_ms });
            notify(session, Some(now));
        }
    }

    /// Starts the lock-delay for the share that the session holds.
    pub(super) fn delay(self, session: SessionId, expired_ms: u64) {
        if let Some(&Hold { share, delay_ms: delay_ms @ 1.., .. }) = self.0.hold(session) {
            self.0.add_delay(Delay { share, until_ms: expired_ms.saturating_add(delay_ms.into()) });
        }
    }

    /// Frees the shares whose lock-delays have run out at `at_ms`.
    pub(super) fn end_delays(self, at_ms: u64) {
        let ended = self.0.delays.extract_if(.., |delay| delay.is_over(at_ms));
        self.0.taken -= ended.map(|delay| u64::from(delay.share)).sum::<u64>();
    }

    /// Removes the session from the holders and from the queue.
    pub(super) fn forget(self, session: SessionId) {
        self.0.taken -= self.0.holders.remove(session).map_or(0, |hold| u64::from(hold.share));
        self.0.queue.remove(session);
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
