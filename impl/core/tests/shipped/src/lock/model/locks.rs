//! The rules for native locks: a capacity, and a queue whose head is granted as soon as its share is free.

use super::Model;
use quorate_core::lock::{
    Delay, Demand, Hold, Lock, LockReply, LockRequest, ServiceEvent, SessionId, Wait, WaitOutcome, Zxid,
};

fn has_room(lock: &Lock, share: u32) -> bool {
    let taken = lock.holders.iter().map(|hold| hold.share).chain(lock.delays.iter().map(|delay| delay.share));
    taken.chain([share]).map(u64::from).sum::<u64>() <= lock.capacity.into()
}

fn hold(session: SessionId, token: Zxid, demand: Demand) -> Hold {
    Hold { session, token, share: demand.share, delay_ms: demand.delay_ms, asked_ms: demand.asked_ms }
}

/// A lock-delay lasts until its deadline. A deadline that is more than ten minutes ahead comes from a wrong clock, and does not count.
fn is_running(delay: &Delay, at_ms: u64) -> bool {
    (1..=600_000).contains(&delay.until_ms.saturating_sub(at_ms))
}

fn is_patient(wait: &Wait, at_ms: u64) -> bool {
    wait.demand.until_ms.is_none_or(|until_ms| at_ms < until_ms)
}

impl Model {
    pub fn token(&self, session: SessionId, name: &str) -> Option<Zxid> {
        self.locks.get(name)?.holders.iter().find(|hold| hold.session == session).map(|hold| hold.token)
    }

    /// The share that the session holds or waits for.
    pub fn share(&self, session: SessionId, name: &str) -> Option<u32> {
        let lock = self.locks.get(name)?;
        let held = lock.holders.iter().find(|hold| hold.session == session).map(|hold| hold.share);
        held.or(lock.queue.iter().find(|wait| wait.session == session).map(|wait| wait.demand.share))
    }

    pub fn status(&self, session: SessionId, name: &str) -> LockReply {
        match (self.token(session, name), self.share(session, name)) {
            (Some(token), _) => LockReply::Holds(token),
            (None, Some(_)) => LockReply::Waits,
            (None, None) => LockReply::Free,
        }
    }

    /// The number of holders and waiters of all locks.
    pub fn uses(&self) -> usize {
        self.locks.values().map(|lock| lock.holders.len() + lock.queue.len()).sum()
    }

    /// The locks with a wait or a lock-delay that has run out.
    pub fn due_locks(&self, at_ms: u64) -> Vec<&str> {
        let is_due = |lock: &Lock| {
            lock.queue.iter().any(|wait| !is_patient(wait, at_ms))
                || lock.delays.iter().any(|delay| !is_running(delay, at_ms))
        };
        self.locks.iter().filter(|(_, lock)| is_due(lock)).map(|(name, _)| name.as_str()).collect()
    }

    pub(super) fn request(&mut self, session: SessionId, name: &str, request: LockRequest) -> LockReply {
        let status = self.status(session, name);
        match request {
            LockRequest::Acquire(demand) if !self.is_fit(session, name, demand) => return LockReply::Unfit,
            LockRequest::Acquire(demand) if status == LockReply::Free => self.join(session, name, demand),
            LockRequest::Release(token) if status == LockReply::Holds(token) => self.leave(session, name),
            LockRequest::Cancel if status == LockReply::Waits => self.leave(session, name),
            LockRequest::Acquire(_) | LockRequest::Release(_) | LockRequest::Cancel => {}
        }
        self.status(session, name)
    }

    /// A repeated request must match the first one. Only a first request is subject to the limits.
    fn is_fit(&self, session: SessionId, name: &str, demand: Demand) -> bool {
        self.locks.get(name).is_none_or(|lock| lock.capacity == demand.capacity)
            && match self.share(session, name) {
                Some(share) => share == demand.share,
                None => {
                    (1..=demand.capacity).contains(&demand.share)
                        && demand.delay_ms <= 60_000
                        && name.len() <= self.limits.path_bytes as usize
                        && self.uses() < self.limits.nodes as usize
                }
            }
    }

    fn join(&mut self, session: SessionId, name: &str, demand: Demand) {
        let lock = self
            .locks
            .entry(name.to_owned())
            .or_insert(Lock { capacity: demand.capacity, ..Lock::default() });
        if lock.queue.is_empty() && has_room(lock, demand.share) {
            lock.holders.push(hold(session, self.zxid, demand));
        } else if demand.until_ms != Some(0) {
            lock.queue.push(Wait { session, demand });
        }
    }

    fn leave(&mut self, session: SessionId, name: &str) {
        self.change(name, |lock| {
            lock.holders.retain(|hold| hold.session != session);
            lock.queue.retain(|wait| wait.session != session);
        });
    }

    /// Removes an ended session from every lock. If it expired, each share that has a lock-delay stays taken.
    pub(super) fn evict(&mut self, session: SessionId, expired_ms: Option<u64>) {
        for (name, lock) in &mut self.locks.clone() {
            let hold = lock.holders.iter().find(|hold| hold.session == session && hold.delay_ms > 0);
            if let Some((hold, at_ms)) = hold.zip(expired_ms) {
                let delay = Delay { share: hold.share, until_ms: at_ms.saturating_add(hold.delay_ms.into()) };
                self.change(name, |lock| {
                    lock.holders.retain(|hold| hold.session != session);
                    lock.delays.push(delay);
                });
            }
            self.leave(session, name);
        }
    }

    pub(super) fn elapse(&mut self, name: &str, at_ms: u64) {
        let waits = self.locks.get(name).into_iter().flat_map(|lock| &lock.queue);
        for &Wait { session, .. } in waits.filter(|wait| !is_patient(wait, at_ms)) {
            self.events.push(ServiceEvent::Settled(WaitOutcome {
                session,
                name: name.to_owned(),
                token: None,
            }));
        }
        self.change(name, |lock| {
            lock.queue.retain(|wait| is_patient(wait, at_ms));
            lock.delays.retain(|delay| is_running(delay, at_ms));
        });
    }

    /// Changes a lock, and then grants what has become free. An unused lock ceases to exist.
    fn change(&mut self, name: &str, change: impl FnOnce(&mut Lock)) {
        let Some(lock) = self.locks.get_mut(name) else { return };
        change(lock);
        while lock.queue.first().is_some_and(|head| has_room(lock, head.demand.share)) {
            let Wait { session, demand } = lock.queue.remove(0);
            lock.holders.push(hold(session, self.zxid, demand));
            let outcome = WaitOutcome { session, name: name.to_owned(), token: Some(self.zxid) };
            self.events.push(ServiceEvent::Settled(outcome));
        }
        if lock.holders.is_empty() && lock.delays.is_empty() {
            self.locks.remove(name);
        }
    }
}
