//! Native locks, which are built into the service: the replicated state machine keeps one queue per lock name.
//!
//! ZooKeeper's recipe needs several requests per acquisition. A native lock needs one, which joins the queue
//! and gets the lock if it is free. One rule covers every kind of lock: a lock has a capacity, each request
//! takes a share of it, and the head of the queue is granted as soon as its share is available.
//!
//! | kind | capacity | share |
//! |---|---|---|
//! | lock | 1 | 1 |
//! | semaphore | the number of permits | the number requested |
//! | read/write lock | [`EXCLUSIVE`] | a reader 1, a writer [`EXCLUSIVE`] |
//!
//! A client that closes its session releases its locks at once. If the session *expires*, the client may only
//! be slow, and requests that it sent as the holder may still be in flight. For resources that cannot check
//! tokens there is a *lock-delay*: an expired holder's share stays taken for the delay in its [`Demand`]
//! (Burrows, *The Chubby lock service*, §2.4).
//!
//! A grant carries a *fencing token*: the zxid of the entry that granted it. A resource under an exclusive
//! lock must reject a token that is smaller than one it has seen. Readers and semaphore holders hold the lock
//! concurrently, so their tokens arrive in any order. They can write with
//! [`Entry::Guarded`](super::Entry::Guarded), which checks the lock itself.
//!
//! ```
//! use quorate_core::lock::{LockRequest, Demand, Locks, SessionId, LockReply, Zxid};
//!
//! let mut locks = Locks::default();
//! let (one, two) = (SessionId(1), SessionId(2));
//! let acquire = || LockRequest::Acquire(Demand { share: 1, capacity: 1, until_ms: None, delay_ms: 0, asked_ms: 0 });
//! let mut granted = Vec::new();
//! assert_eq!(locks.ask(Zxid(3), one, "printer", &acquire(), &mut granted), LockReply::Holds(Zxid(3)));
//! assert_eq!(locks.ask(Zxid(4), two, "printer", &acquire(), &mut granted), LockReply::Waits);
//!
//! // When the holder's session ends, the next waiter gets the lock.
//! locks.end(Zxid(5), one, None, &mut granted);
//! assert_eq!(locks.holds(two, "printer"), Some(Zxid(5)));
//! ```

mod indexed;
mod line;
mod queue;

pub use queue::{Delay, Hold, Lock, Wait};

use super::message::{SessionId, Zxid};
use crate::pages::{Key, Page, Pages};
use indexed::IndexedLock;
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;

/// The capacity of a read/write lock. A writer requests all of it, and so excludes everyone else.
pub const EXCLUSIVE: u32 = u32::MAX;

/// The maximum lock-delay: one minute, as in Chubby and Consul, so that a faulty client cannot block a lock
/// for long.
pub const MAX_DELAY_MS: u32 = 60_000;

/// The share of a lock that a client requests, and how long it is willing to wait.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Demand {
    /// The part of the capacity that the client takes.
    pub share: u32,
    /// The capacity of the lock. All concurrent users of a lock must agree on it.
    pub capacity: u32,
    /// The deadline for waiting, on the leader's clock in milliseconds since 1970. 0 means do not wait.
    pub until_ms: Option<u64>,
    /// The lock-delay in milliseconds: how long the share stays taken after its holder's session expires. 0
    /// disables it. At most [`MAX_DELAY_MS`].
    pub delay_ms: u32,
    /// The time of the request in milliseconds since 1970, which shows how long a session has waited. The
    /// server fills it in from its own clock.
    pub asked_ms: u64,
}

/// A request to one lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum LockRequest {
    /// Joins the lock's queue. Does nothing if the session is already in the queue or holds the lock.
    Acquire(Demand),
    /// Releases the lock, if the session holds it with this token.
    Release(Zxid),
    /// Leaves the queue. A session that already holds the lock keeps it, and gets [`LockReply::Holds`].
    Cancel,
}

/// The reply to a [`LockRequest`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum LockReply {
    /// The session holds the lock, with this token.
    Holds(Zxid),
    /// The session is in the queue, and will be notified of the grant.
    Waits,
    /// The session neither holds the lock nor waits for it.
    Free,
    /// The request is refused, for one of these reasons. The share is 0, exceeds the capacity, or differs from the
    /// session's earlier request. Other sessions use a different capacity. The lock-delay or the name is too long.
    /// The total number of holders and waiters has reached [`Limits::nodes`](super::Limits::nodes).
    Unfit,
}

/// An event that ends a session's wait for a lock: a grant or a timeout. Events are not part of the replicated state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct WaitOutcome {
    /// The session.
    pub session: SessionId,
    /// The name of the lock.
    pub name: String,
    /// The fencing token; `None` if the wait timed out.
    pub token: Option<Zxid>,
}

/// An index entry: this session holds or waits for this lock.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
struct Use {
    session: SessionId,
    name: String,
}

impl Key for Use {
    fn head(&self) -> u128 {
        self.session.head()
    }
}

impl Weigh for Use {
    fn weight(&self) -> u64 {
        8 + self.name.weight()
    }
}

/// All native locks that are in use, by name.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Locks {
    locks: Pages<String, IndexedLock>,
    /// The locks of each session, so that ending a session does not scan all locks.
    uses: Pages<Use, ()>,
}

impl Locks {
    /// Rebuilds the locks from snapshot pages; `None` if the pages are out of order or inconsistent.
    pub(super) fn restore(pages: Vec<Page<String, Lock>>) -> Option<Self> {
        let pages = pages.iter().map(|page| page.map(|lock| IndexedLock::from(lock.clone())));
        let locks: Pages<String, IndexedLock> = Pages::restore(pages.collect())?;

        let mut uses = Pages::default();
        for (name, lock) in locks.iter() {
            for session in lock.users() {
                uses.insert(Use { session, name: name.clone() }, ());
            }
        }

        let locks = Locks { locks, uses };
        locks.consistent().is_ok().then_some(locks)
    }

    pub(super) fn pages(&self) -> usize {
        self.locks.pages()
    }

    /// A page for a snapshot.
    pub(super) fn page(&self, at: usize) -> Option<Page<String, Lock>> {
        Some(self.locks.page(at)?.map(IndexedLock::to_lock))
    }

    /// The sessions that hold a lock or wait for one.
    pub(super) fn users(&self) -> impl Iterator<Item = SessionId> {
        self.uses.iter().map(|(used, ())| used.session)
    }

    /// The total number of holders and waiters over all locks.
    pub fn uses(&self) -> u64 {
        self.uses.len() as u64
    }

    /// All locks that are in use, by name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Lock)> {
        self.locks.iter().map(|(name, lock)| (name.as_str(), lock.as_lock()))
    }

    /// The lock with this name, if it is in use. The first call after a change of the lock copies its lists.
    pub fn get(&self, name: &str) -> Option<&Lock> {
        self.find(name).map(IndexedLock::as_lock)
    }

    fn find(&self, name: &str) -> Option<&IndexedLock> {
        self.locks.find(|other| other.as_str().cmp(name)).map(|(_, lock)| lock)
    }

    /// The token with which the session holds the lock.
    pub fn holds(&self, session: SessionId, name: &str) -> Option<Zxid> {
        self.find(name)?.hold(session).map(|hold| hold.token)
    }

    /// Handles an open session's request to a lock. If the request causes waiters to be granted the lock,
    /// their grants are appended to `settled`.
    pub fn ask(
        &mut self,
        now: Zxid,
        session: SessionId,
        name: &str,
        request: &LockRequest,
        settled: &mut Vec<WaitOutcome>,
    ) -> LockReply {
        let status = self.status(session, name);
        match (request, status) {
            (LockRequest::Acquire(demand), LockReply::Free) => self.acquire(now, session, name, *demand),
            // Refuse a repeated acquire with a different share. Otherwise a reader that now asks for write
            // access would be told that it holds the lock.
            (LockRequest::Acquire(demand), _) if !self.matches_demand(session, name, demand) => {
                LockReply::Unfit
            }
            (LockRequest::Acquire(_), _) => status,
            (LockRequest::Release(token), LockReply::Holds(held)) if *token == held => {
                self.leave(now, &[session], name, settled);
                LockReply::Free
            }
            (LockRequest::Release(_), _) => status,
            (LockRequest::Cancel, LockReply::Waits) => {
                self.leave(now, &[session], name, settled);
                LockReply::Free
            }
            (LockRequest::Cancel, _) => status,
        }
    }

    /// Whether the session holds the lock, waits for it, or neither.
    pub(super) fn status(&self, session: SessionId, name: &str) -> LockReply {
        let Some(lock) = self.find(name) else { return LockReply::Free };

        if let Some(hold) = lock.hold(session) {
            LockReply::Holds(hold.token)
        } else if lock.wait(session).is_some() {
            LockReply::Waits
        } else {
            LockReply::Free
        }
    }

    /// Whether the share and capacity in `demand` equal those with which the session already holds or awaits the lock.
    fn matches_demand(&self, session: SessionId, name: &str, demand: &Demand) -> bool {
        let Some(lock) = self.find(name) else { return false };

        let share = match lock.hold(session) {
            Some(hold) => Some(hold.share),
            None => lock.wait(session).map(|wait| wait.demand.share),
        };
        lock.capacity() == demand.capacity && share == Some(demand.share)
    }

    /// Handles the first request of a session for a lock, and creates the lock if it is not in use.
    fn acquire(&mut self, now: Zxid, session: SessionId, name: &str, demand: Demand) -> LockReply {
        let Demand { share, capacity, delay_ms, .. } = demand;
        let has_same_capacity = self.find(name).is_none_or(|lock| lock.capacity() == capacity);
        if share == 0 || share > capacity || !has_same_capacity || delay_ms > MAX_DELAY_MS {
            return LockReply::Unfit;
        }

        let join = |lock: &mut IndexedLock| lock.edit().join(now, session, demand);
        let reply = match self.locks.update_at(|other| other.as_str().cmp(name), join) {
            Some(reply) => reply,
            None => {
                let mut lock = IndexedLock::new(capacity);
                let reply = join(&mut lock);
                self.locks.insert(name.to_owned(), lock);
                reply
            }
        };

        // `Free` means that the lock was taken and the session would not wait, so there is nothing to index.
        if reply != LockReply::Free {
            self.uses.insert(Use { session, name: name.to_owned() }, ());
        }
        reply
    }

    /// Releases the locks of an ended session and cancels its waits. If the session expired, `expired_ms` is
    /// the leader's clock at that moment, and the lock-delays start then.
    pub fn end(
        &mut self,
        now: Zxid,
        session: SessionId,
        expired_ms: Option<u64>,
        settled: &mut Vec<WaitOutcome>,
    ) {
        // No entry compares as equal, so the search stops before the session's first one.
        let order = |other: &Use| other.session.cmp(&session).then(Ordering::Greater);
        let uses = self.uses.from(order).take_while(|(used, ())| used.session == session);
        let names: Vec<String> = uses.map(|(used, ())| used.name.clone()).collect();

        for name in names {
            if let Some(expired_ms) = expired_ms {
                self.locks.update_at(
                    |other| other.as_str().cmp(&name),
                    |lock| lock.edit().delay(session, expired_ms),
                );
            }
            self.leave(now, &[session], &name, settled);
        }
    }

    /// Ends a lock's waits and lock-delays that have expired by `at_ms` on the leader's clock. The leader
    /// triggers this through a log entry.
    pub fn elapse(&mut self, now: Zxid, name: &str, at_ms: u64, settled: &mut Vec<WaitOutcome>) {
        self.locks.update_at(|other| other.as_str().cmp(name), |lock| lock.edit().end_delays(at_ms));

        let waits = self.find(name).into_iter().flat_map(IndexedLock::waits);
        let late: Vec<SessionId> =
            waits.filter(|wait| wait.is_late(at_ms)).map(|wait| wait.session).collect();
        for &session in &late {
            settled.push(WaitOutcome { session, name: name.to_owned(), token: None });
        }

        self.leave(now, &late, name, settled);
    }

    /// The locks with a wait or lock-delay that has expired by `now_ms`. The leader should propose
    /// [`Locks::elapse`] for each.
    pub fn due(&self, now_ms: u64) -> impl Iterator<Item = &str> {
        self.locks.iter().filter(move |(_, lock)| lock.is_due(now_ms)).map(|(name, _)| name.as_str())
    }

    /// Removes `sessions` from the lock's holders and queue, and grants the freed capacity. Drops
    /// the lock if it is unused afterwards.
    fn leave(&mut self, now: Zxid, sessions: &[SessionId], name: &str, settled: &mut Vec<WaitOutcome>) {
        let grant = |lock: &mut IndexedLock| {
            for session in sessions {
                lock.edit().forget(*session);
            }
            lock.edit().grant(now, |session, token| {
                settled.push(WaitOutcome { session, name: name.to_owned(), token });
            });
            lock.is_unused()
        };

        let order = |other: &String| other.as_str().cmp(name);
        let is_unused = self.locks.update_at(order, grant);
        if is_unused == Some(true) {
            self.locks.remove_at(order);
        }

        for session in sessions {
            self.uses.remove(&Use { session: *session, name: name.to_owned() });
        }
    }

    /// Panics if a lock's holders exceed its capacity, if an unused lock is still stored, or if the first
    /// waiter of a lock could be granted it.
    ///
    /// # Panics
    /// If one of these invariants is violated. The message names the lock.
    pub fn check_invariants(&self) {
        if let Err(inconsistency) = self.consistent() {
            panic!("{inconsistency}");
        }
    }

    /// Like [`Self::check_invariants`], without a panic.
    ///
    /// # Errors
    /// A description of the first inconsistency.
    pub fn consistent(&self) -> Result<(), String> {
        let mut users = 0;
        for (name, lock) in self.locks.iter() {
            let taken = lock.taken();
            let capacity = u64::from(lock.capacity());
            // An empty queue counts as a share that never fits.
            let next = lock.waits().next().map_or(u64::MAX, |wait| u64::from(wait.demand.share));
            let is_grantable = taken.saturating_add(next) <= capacity;

            if taken == 0 || taken > capacity || is_grantable {
                return Err(format!(
                    "lock {name} is unused, overfull or grantable: {taken} of {capacity} taken, next wants {next}"
                ));
            }
            users += lock.users().count();
        }

        let listed = self.uses.len();
        if users != listed {
            return Err(format!("the locks have {users} holders and waiters, but the index lists {listed}"));
        }
        Ok(())
    }
}
