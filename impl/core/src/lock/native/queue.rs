//! One native lock: its holders, its waiters and its lock-delays.

use super::{Demand, MAX_DELAY_MS};
use crate::lock::message::{SessionId, Zxid};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};

/// A session that holds a lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Hold {
    /// The session.
    pub session: SessionId,
    /// The fencing token.
    pub token: Zxid,
    /// The holder's part of the capacity.
    pub share: u32,
    /// The lock-delay in milliseconds.
    pub delay_ms: u32,
    /// When the session requested the lock, in milliseconds since 1970.
    pub asked_ms: u64,
}

/// A lock-delay: a share of the lock's capacity that stays taken for a while after its holder's session has expired.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Delay {
    /// The part of the lock's capacity that stays taken.
    pub share: u32,
    /// When the share becomes free, on the leader's clock in milliseconds since 1970.
    pub until_ms: u64,
}

/// A session that waits for a lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Wait {
    /// The session.
    pub session: SessionId,
    /// What the session requested.
    pub demand: Demand,
}

/// A native lock that is in use.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Lock {
    /// The maximum sum of the shares that are held at the same time.
    pub capacity: u32,
    /// The holders, oldest first.
    pub holders: Vec<Hold>,
    /// The waiters, oldest first.
    pub queue: Vec<Wait>,
    /// The lock-delays: shares that stay taken although their holders' sessions have expired.
    pub delays: Vec<Delay>,
}

impl Delay {
    /// Whether the delay has ended at `at_ms`.
    ///
    /// A deadline in the far future counts as ended, so that a clock that ran far ahead cannot block the lock
    /// forever. The margin is ten times the maximum delay, so that a slightly slow clock, or a command that
    /// waited for a leader since `at_ms`, does not end a valid delay.
    pub(super) fn is_over(&self, at_ms: u64) -> bool {
        self.until_ms <= at_ms || self.until_ms > at_ms.saturating_add(10 * u64::from(MAX_DELAY_MS))
    }
}

impl Wait {
    pub(super) fn is_late(&self, at_ms: u64) -> bool {
        self.demand.until_ms.is_some_and(|until| until <= at_ms)
    }
}

impl Weigh for Lock {
    fn weight(&self) -> u64 {
        (16 + 24 * self.holders.len() + 32 * self.queue.len() + 16 * self.delays.len()) as u64
    }
}

impl Lock {
    pub(super) fn taken(&self) -> u64 {
        let delayed = self.delays.iter().map(|delay| delay.share);
        self.holders.iter().map(|hold| hold.share).chain(delayed).map(u64::from).sum()
    }

    /// Grants the lock to waiters in queue order, as long as their shares fit into the free capacity. A
    /// waiter with a small share never overtakes one with a large share, because writers would then starve.
    pub(super) fn grant(&mut self, now: Zxid, mut notify: impl FnMut(SessionId, Option<Zxid>)) {
        let mut taken = self.taken();
        let fits = |wait: &&Wait| {
            taken += u64::from(wait.demand.share);
            taken <= u64::from(self.capacity)
        };
        let granted = self.queue.iter().take_while(fits).count();
        for Wait { session, demand } in self.queue.drain(..granted) {
            let Demand { share, delay_ms, asked_ms, .. } = demand;
            self.holders.push(Hold { session, token: now, share, delay_ms, asked_ms });
            notify(session, Some(now));
        }
    }

    /// Starts the lock-delay for the shares that the session holds.
    pub(super) fn delay(&mut self, session: SessionId, expired_ms: u64) {
        let held = self.holders.iter().filter(|hold| hold.session == session && hold.delay_ms > 0);
        let delay = |hold: &Hold| Delay {
            share: hold.share,
            until_ms: expired_ms.saturating_add(hold.delay_ms.into()),
        };
        self.delays.extend(held.map(delay));
    }

    /// Whether a wait or a lock-delay has run out at `at_ms`.
    pub(super) fn is_due(&self, at_ms: u64) -> bool {
        self.queue.iter().any(|wait| wait.is_late(at_ms))
            || self.delays.iter().any(|delay| delay.is_over(at_ms))
    }

    pub(super) fn is_unused(&self) -> bool {
        self.holders.is_empty() && self.queue.is_empty() && self.delays.is_empty()
    }

    /// Removes these sessions from the holders and from the queue. `sessions` must be sorted.
    pub(super) fn forget(&mut self, sessions: &[SessionId]) {
        self.holders.retain(|hold| sessions.binary_search(&hold.session).is_err());
        self.queue.retain(|wait| sessions.binary_search(&wait.session).is_err());
    }

    /// The sessions that hold the lock or wait for it.
    pub(in crate::lock) fn users(&self) -> impl Iterator<Item = SessionId> {
        let holders = self.holders.iter().map(|hold| hold.session);
        holders.chain(self.queue.iter().map(|wait| wait.session))
    }
}
