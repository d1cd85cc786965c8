//! Locks of one round trip: a queue for each name, kept by the state machine itself.
//!
//! The recipe on the tree costs a client several requests for a lock. Here one request joins the queue and, if the lock is
//! free, has it. One rule serves every kind of lock: a lock has a capacity, each request takes a share of it, and the first in
//! the queue is granted as soon as its share is free.
//!
//! | kind | capacity | share |
//! |---|---|---|
//! | lock | 1 | 1 |
//! | semaphore | the permits | as many as are asked for |
//! | read/write lock | [`EXCLUSIVE`] | a reader 1, a writer [`EXCLUSIVE`] |
//!
//! A client that ends its session gives its locks back at once. If its session *expires*, the client may only be slow, and
//! requests that it sent while it held the lock may still be on their way. For those who cannot check tokens a lock has a
//! *lock-delay*: the share of an expired holder stays taken until the delay of its [`Demand`] is over (Burrows, *The Chubby
//! lock service*, §2.4).
//!
//! A grant bears a *fencing token*, the place in the log of the entry that granted it. Whoever guards something with an
//! exclusive lock refuses a smaller token than one it has seen. Readers and holders of a semaphore hold together, with tokens in
//! any order; what they guard can be written through [`Entry::Guarded`](super::Entry::Guarded), which asks the lock itself.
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
//! // The lock goes with the session, to the next in the queue.
//! locks.end(Zxid(5), one, None, &mut granted);
//! assert_eq!(locks.holds(two, "printer"), Some(Zxid(5)));
//! ```

mod queue;

pub use queue::{Delay, Hold, Lock, Wait};

use super::message::{SessionId, Zxid};
use crate::pages::{Key, Page, Pages};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;

/// The capacity of a read/write lock, and the share of a writer.
pub const EXCLUSIVE: u32 = u32::MAX;

/// The longest lock-delay: a minute, as in Chubby and Consul, so that a faulty client cannot take a lock away for long.
pub const MAX_DELAY_MS: u32 = 60_000;

/// The part of a lock that a client wants, and its patience.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Demand {
    /// The part of the capacity that it takes.
    pub share: u32,
    /// The capacity of the lock. All who use a lock at a time must agree on it.
    pub capacity: u32,
    /// The leader's clock at which it gives up, in milliseconds since 1970. A client that gives up at once passes 0.
    pub until_ms: Option<u64>,
    /// The lock-delay in milliseconds: how long the share stays taken if the session expires while it holds the lock. 0: not
    /// at all. At most [`MAX_DELAY_MS`].
    pub delay_ms: u32,
    /// The leader's clock at the request, in milliseconds since 1970: so everybody can see who has waited for how long. A
    /// [`Door`](super::frontend::Frontend) fills it in.
    pub asked_ms: u64,
}

/// A request to one lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum LockRequest {
    /// Joins the queue, or does nothing if the session is in it or holds the lock.
    Acquire(Demand),
    /// Gives the lock back, if the session holds it with this token.
    Release(Zxid),
    /// Leaves the queue. A session that has the lock already keeps it, and is told so.
    Cancel,
}

/// The answer to an [`LockRequest`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum LockReply {
    /// The session holds the lock, with this token.
    Holds(Zxid),
    /// The session is in the queue. It is told when it holds the lock.
    Waits,
    /// The session neither holds the lock nor waits for it.
    Free,
    /// The share is 0 or greater than the capacity, others use the lock with another capacity, the delay is too long, or there
    /// are as many waits as there may be nodes.
    Unfit,
}

/// A session that was granted a lock it waited for, or that gave up. It is no part of the state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct WaitOutcome {
    /// The session.
    pub session: SessionId,
    /// The name of the lock.
    pub name: String,
    /// The token; `None` if the session's time was over.
    pub token: Option<Zxid>,
}

/// A lock in the list of a session that holds it or waits for it.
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

/// Every lock that somebody uses, by name.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Locks {
    locks: Pages<String, Lock>,
    /// The locks of each session, so that its end costs no more than the locks that it used.
    uses: Pages<Use, ()>,
}

impl Locks {
    /// The locks of these pages; `None` if they are not in order.
    pub(super) fn restore(pages: Vec<Page<String, Lock>>) -> Option<Self> {
        let (locks, mut uses) = (Pages::restore(pages)?, Pages::default());
        for (name, lock) in Pages::<String, Lock>::iter(&locks) {
            for session in lock.users() {
                uses.insert(Use { session, name: name.clone() }, ());
            }
        }
        let locks = Locks { locks, uses };
        locks.consistent().ok().map(|()| locks)
    }

    pub(super) fn pages(&self) -> &Pages<String, Lock> {
        &self.locks
    }

    /// How many sessions hold a lock or wait for one, each counted once for each lock.
    pub fn uses(&self) -> u64 {
        self.uses.len() as u64
    }

    /// Every lock that somebody uses, by name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Lock)> {
        self.locks.iter().map(|(name, lock)| (name.as_str(), lock))
    }

    /// A lock that somebody uses.
    pub fn get(&self, name: &str) -> Option<&Lock> {
        self.locks.find(|other| other.as_str().cmp(name)).map(|(_, lock)| lock)
    }

    /// The token with which the session holds the lock.
    pub fn holds(&self, session: SessionId, name: &str) -> Option<Zxid> {
        let hold = self.get(name)?.holders.iter().find(|hold| hold.session == session);
        hold.map(|hold| hold.token)
    }

    /// The fate of a session that had to wait for a lock; `None` while it waits.
    pub(super) fn settled(&self, session: SessionId, name: &str) -> Option<WaitOutcome> {
        let token = match self.standing(session, name) {
            LockReply::Holds(token) => Some(token),
            LockReply::Waits => return None,
            LockReply::Free | LockReply::Unfit => None,
        };
        Some(WaitOutcome { session, name: name.to_owned(), token })
    }

    /// Answers a session that is open. Sessions that are granted a lock they waited for are added to `settled`.
    pub fn ask(
        &mut self,
        now: Zxid,
        session: SessionId,
        name: &str,
        ask: &LockRequest,
        settled: &mut Vec<WaitOutcome>,
    ) -> LockReply {
        let standing = self.standing(session, name);
        match (ask, standing) {
            (LockRequest::Acquire(demand), LockReply::Free) => self.acquire(now, session, name, *demand),
            // A reader that asks for everything must not believe that it has it.
            (LockRequest::Acquire(demand), _) if !self.is_as_asked(session, name, demand) => LockReply::Unfit,
            (LockRequest::Acquire(_), _) => standing,
            (LockRequest::Release(token), LockReply::Holds(own)) if *token == own => {
                self.leave(now, &[session], name, settled);
                LockReply::Free
            }
            (LockRequest::Release(_), _) => standing,
            (LockRequest::Cancel, LockReply::Waits) => {
                self.leave(now, &[session], name, settled);
                LockReply::Free
            }
            (LockRequest::Cancel, _) => standing,
        }
    }

    pub(super) fn standing(&self, session: SessionId, name: &str) -> LockReply {
        // Most who ask are new, and need not be looked for in a long queue.
        if !self.uses.contains(&Use { session, name: name.to_owned() }) {
            return LockReply::Free;
        }
        let waits = |lock: &Lock| lock.queue.iter().any(|wait| wait.session == session);
        match self.holds(session, name) {
            Some(token) => LockReply::Holds(token),
            None if self.get(name).is_some_and(waits) => LockReply::Waits,
            None => LockReply::Free,
        }
    }

    /// Does the session have, or wait for, just this share?
    fn is_as_asked(&self, session: SessionId, name: &str, demand: &Demand) -> bool {
        self.get(name).is_some_and(|lock| {
            let held = lock.holders.iter().filter(|hold| hold.session == session).map(|hold| hold.share);
            let wanted =
                lock.queue.iter().filter(|wait| wait.session == session).map(|wait| wait.demand.share);
            lock.capacity == demand.capacity && held.chain(wanted).all(|share| share == demand.share)
        })
    }

    fn acquire(&mut self, now: Zxid, session: SessionId, name: &str, demand: Demand) -> LockReply {
        let Demand { share, capacity, until_ms, delay_ms, asked_ms } = demand;
        let agrees = self.get(name).is_none_or(|lock| lock.capacity == capacity);
        if share == 0 || share > capacity || !agrees || delay_ms > MAX_DELAY_MS {
            return LockReply::Unfit;
        }
        let join = |lock: &mut Lock| {
            let is_free = lock.queue.is_empty() && lock.taken() + u64::from(share) <= u64::from(capacity);
            match (is_free, until_ms) {
                (true, _) => {
                    lock.holders.push(Hold { session, token: now, share, delay_ms, asked_ms });
                    LockReply::Holds(now)
                }
                (false, Some(0)) => LockReply::Free,
                (false, _) => {
                    lock.queue.push(Wait { session, demand });
                    LockReply::Waits
                }
            }
        };
        let known = self.locks.update_at(|other| other.as_str().cmp(name), join);
        let told = known.unwrap_or_else(|| {
            let mut lock = Lock { capacity, ..Lock::default() };
            let told = join(&mut lock);
            self.locks.insert(name.to_owned(), lock);
            told
        });
        if told != LockReply::Free {
            self.uses.insert(Use { session, name: name.to_owned() }, ());
        }
        told
    }

    /// The session has ended: whatever it held goes to the next, and it waits for nothing. If it has expired, `expired_ms` is
    /// the leader's clock at that moment, and its lock-delays begin.
    pub fn end(
        &mut self,
        now: Zxid,
        session: SessionId,
        expired_ms: Option<u64>,
        settled: &mut Vec<WaitOutcome>,
    ) {
        let order = |other: &Use| other.session.cmp(&session).then(Ordering::Greater);
        let own = self.uses.from(order).take_while(|(used, ())| used.session == session);
        let names: Vec<String> = own.map(|(used, ())| used.name.clone()).collect();
        for name in names {
            if let Some(expired_ms) = expired_ms {
                self.locks
                    .update_at(|other| other.as_str().cmp(&name), |lock| lock.delay(session, expired_ms));
            }
            self.leave(now, &[session], &name, settled);
        }
    }

    /// The leader's clock shows `at_ms`: sessions whose time is over leave the queue of a lock, and so do its delays. The leader
    /// proposes it.
    pub fn elapse(&mut self, now: Zxid, name: &str, at_ms: u64, settled: &mut Vec<WaitOutcome>) {
        let expire = |lock: &mut Lock| lock.delays.retain(|delay| !delay.is_over(at_ms));
        self.locks.update_at(|other| other.as_str().cmp(name), expire);
        let waits = self.get(name).map_or(&[][..], |lock| &lock.queue);
        let mut late: Vec<SessionId> =
            waits.iter().filter(|wait| wait.is_late(at_ms)).map(|wait| wait.session).collect();
        let told =
            late.iter().map(|session| WaitOutcome { session: *session, name: name.to_owned(), token: None });
        settled.extend(told);
        late.sort();
        self.leave(now, &late, name, settled);
    }

    /// The locks for which a leader whose clock shows `now_ms` should propose [`Locks::elapse`].
    pub fn due(&self, now_ms: u64) -> impl Iterator<Item = &str> {
        self.locks.iter().filter(move |(_, lock)| lock.is_due(now_ms)).map(|(name, _)| name.as_str())
    }

    /// The sessions, which are sorted, neither hold the lock nor wait for it any more. What became free is granted, and a lock
    /// that nobody uses is dropped.
    fn leave(&mut self, now: Zxid, sessions: &[SessionId], name: &str, settled: &mut Vec<WaitOutcome>) {
        let grant = |lock: &mut Lock| {
            lock.forget(sessions);
            lock.grant(now, |session, token| {
                settled.push(WaitOutcome { session, name: name.to_owned(), token });
            });
            lock.is_unused()
        };
        let order = |other: &String| other.as_str().cmp(name);
        if self.locks.update_at(order, grant) == Some(true) {
            self.locks.remove_at(order);
        }
        for session in sessions {
            self.uses.remove(&Use { session: *session, name: name.to_owned() });
        }
    }

    /// Panics if a lock is shared out beyond its capacity, or kept although nobody uses it, or if its next could have it.
    ///
    /// # Panics
    /// With the name of the lock.
    pub fn check_invariants(&self) {
        if let Err(what) = self.consistent() {
            panic!("{what}");
        }
    }

    /// The first contradiction between the parts of the state.
    fn consistent(&self) -> Result<(), String> {
        let mut users = 0;
        for (name, lock) in self.locks.iter() {
            let (taken, capacity) = (lock.taken(), u64::from(lock.capacity));
            let next = lock.queue.first().map_or(u64::MAX, |wait| u64::from(wait.demand.share));
            let is_used = taken > 0 && taken <= capacity && taken.saturating_add(next) > capacity;
            if !is_used {
                return Err(format!("{name}: {taken} of {capacity} is taken, and the next wants {next}"));
            }
            users += lock.users().count();
        }
        let listed = self.uses.len();
        (users == listed)
            .then_some(())
            .ok_or_else(|| format!("{users} users of locks, of whom {listed} are listed"))
    }
}
