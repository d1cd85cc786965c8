//! The client-side lease, which determines how long a holder may rely on its lock.
//!
//! A ping does not prove that the session is alive, because a node answers pings without asking the leader. A
//! `sync` request does prove that, because a node answers a sync only after a leader with a quorum has
//! extended the session. The session then lasts for its whole timeout from the moment at which the sync was
//! *sent*, even if the connection breaks. A *renewal* of the lease is a sync followed by a read of the
//! holder's lock znode. The read detects whether another client has deleted that znode.

use crate::lock::client::{Client, Request, Response, SessionState};
use crate::lock::protocol::Body;
use crate::lock::{Answer, Query};

/// The age at which a lease is renewed, in percent of the session timeout. A lease's age is the time since
/// its last successful renewal began.
const RENEW_PERCENT: u64 = 10;

/// The age at which a lease becomes [`LeaseState::Ending`], in percent of the session timeout.
const ENDING_PERCENT: u64 = 60;

/// The age at which a lease becomes [`LeaseState::Over`], in percent of the session timeout. It must stay
/// below 75, because the leader's clock may run up to a third faster than the client's, and would then expire
/// the session after 75 % of the timeout on the client's clock.
const OVER_PERCENT: u64 = 70;

/// Tracks how long a [`LockClient`](super::LockClient) may rely on the lock that it holds. Use a new lease
/// for each acquisition.
///
/// Call [`LockLease::next_request`] and [`LockLease::state`] whenever the client has handled a message, timer
/// or request, and at least twenty times per session timeout. Times are milliseconds on a monotonic clock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct LockLease {
    /// When the last successful renewal began.
    renewed_ms: Option<u64>,
    /// The renewal in progress, and when it began.
    renewal: Option<(Renewal, u64)>,
    is_revoked: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Renewal {
    Syncing,
    Synced,
    Reading,
}

/// Whether the holder of a lock may still rely on it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum LeaseState {
    /// The holder may keep working under the lock.
    Valid,
    /// The lease is about to end. The holder must stop its work within a tenth of the session timeout.
    Ending,
    /// The holder must not work under the lock, because no recent renewal has succeeded.
    Over,
    /// The lock is lost: the client's lock znode was deleted, or its session has ended.
    Revoked,
}

impl LockLease {
    /// Returns the next request that is needed to renew the lease, if one is due. Pass the request to the
    /// client, and the client's response to [`LockLease::on_response`].
    pub fn next_request<M>(&mut self, client: &Client<M>, now_ms: u64) -> Option<Request> {
        let path = client.held_path()?;
        if self.is_revoked || client.standing() != SessionState::Connected {
            return None;
        }

        match self.renewal {
            None if self.age_percent(client, now_ms) >= RENEW_PERCENT => {
                self.renewal = Some((Renewal::Syncing, now_ms));
                Some(Request::Sync)
            }
            Some((Renewal::Synced, began_ms)) => {
                self.renewal = Some((Renewal::Reading, began_ms));
                Some(Request::Read(Query::Exists(path.to_owned())))
            }
            _ => None,
        }
    }

    /// Handles the response to the request that `next_request` last returned. If the connection has broken,
    /// the renewal of the lease starts again.
    pub fn on_response(&mut self, response: &Response) {
        let Some((step, began_ms)) = self.renewal.take() else { return };
        let Response::Answer(body) = response else { return };

        match (step, body) {
            (Renewal::Syncing, Body::Done) => self.renewal = Some((Renewal::Synced, began_ms)),
            (Renewal::Reading, Body::Answer(Answer::Exists(_))) => self.renewed_ms = Some(began_ms),
            _ => self.is_revoked = true,
        }
    }

    /// The state of the lease at the time `now_ms`.
    pub fn state<M>(&self, client: &Client<M>, now_ms: u64) -> LeaseState {
        if self.is_revoked || client.held_path().is_none() {
            return LeaseState::Revoked;
        }

        match self.age_percent(client, now_ms) {
            ..ENDING_PERCENT => LeaseState::Valid,
            ENDING_PERCENT..OVER_PERCENT => LeaseState::Ending,
            _ => LeaseState::Over,
        }
    }

    /// The time at which the lease renewal in progress sent its `sync` request; `None` unless that request is
    /// still unanswered.
    pub(in crate::node) fn renewing_since(&self) -> Option<u64> {
        self.renewal.filter(|(step, _)| *step == Renewal::Syncing).map(|(_, began_ms)| began_ms)
    }

    /// The time until the lease becomes [`LeaseState::Ending`]; `None` if the lease is not valid.
    pub(in crate::node) fn remaining_ms<M>(&self, client: &Client<M>, now_ms: u64) -> Option<u64> {
        let ends_ms = self.renewed_ms? + u64::from(client.timeout_ms()) * ENDING_PERCENT / 100;
        (self.state(client, now_ms) == LeaseState::Valid).then(|| ends_ms.saturating_sub(now_ms))
    }

    fn age_percent<M>(&self, client: &Client<M>, now_ms: u64) -> u64 {
        let Some(renewed_ms) = self.renewed_ms else { return u64::MAX };
        now_ms.saturating_sub(renewed_ms).saturating_mul(100) / u64::from(client.timeout_ms().max(1))
    }
}
