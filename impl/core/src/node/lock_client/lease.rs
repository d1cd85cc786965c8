//! How long a holder may rely on its lock.
//!
//! A node answers a ping by itself, so a ping shows little. It answers a sync only after a leader with a quorum has extended the
//! session. The session then lasts for its whole timeout from the moment at which the sync was *sent*, whatever happens to the
//! connection. A *renewal* is such a sync, followed by a read of the holder's node, which another client may have deleted.

use crate::lock::client::{Client, Request, Response, SessionState};
use crate::lock::protocol::Body;
use crate::lock::{Answer, Query};

/// The age at which a lease is renewed, in percent of the session timeout.
const RENEW_PERCENT: u64 = 10;

/// The age at which a lease is [`LeaseState::Ending`].
const ENDING_PERCENT: u64 = 60;

/// The age at which a lease is [`LeaseState::Over`]. The leader's clock may run a third faster, which leaves 75.
const OVER_PERCENT: u64 = 70;

/// The lease on one grant of a lock to a [`LockClient`](super::LockClient).
///
/// Call [`LockLease::next_request`] and [`LockLease::state`] after each input of the client, and at least twenty times per session
/// timeout. Times are milliseconds on a monotonic clock.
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

/// What a holder may do.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum LeaseState {
    /// The holder may work.
    Valid,
    /// The holder must stop within a tenth of the session timeout.
    Ending,
    /// The holder must not work, because no recent renewal has succeeded.
    Over,
    /// The client's node is deleted, or its session has ended.
    Revoked,
}

impl LockLease {
    /// The request to pass to the client now. Its response belongs to [`LockLease::on_response`].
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

    /// Handles the response to the last request. A renewal whose connection has broken starts over.
    pub fn on_response(&mut self, response: &Response) {
        let Some((step, began_ms)) = self.renewal.take() else { return };
        let Response::Answer(body) = response else { return };

        match (step, body) {
            (Renewal::Syncing, Body::Done) => self.renewal = Some((Renewal::Synced, began_ms)),
            (Renewal::Reading, Body::Answer(Answer::Exists(_))) => self.renewed_ms = Some(began_ms),
            _ => self.is_revoked = true,
        }
    }

    /// What the holder may do now.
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

    /// When the unanswered sync of a renewal was sent.
    pub(in crate::node) fn renewing_since(&self) -> Option<u64> {
        self.renewal.filter(|(step, _)| *step == Renewal::Syncing).map(|(_, began_ms)| began_ms)
    }

    fn age_percent<M>(&self, client: &Client<M>, now_ms: u64) -> u64 {
        let Some(renewed_ms) = self.renewed_ms else { return u64::MAX };
        now_ms.saturating_sub(renewed_ms).saturating_mul(100) / u64::from(client.timeout_ms().max(1))
    }
}
