//! The caller's side of an acquisition.

use super::error::Error;
use super::session::Session;
use super::shared::Shared;
use quorate_core::node::LeaseState;
use std::fmt;
use std::future::poll_fn;
use std::ops::ControlFlow;
use std::sync::Arc;
use tokio::task::JoinHandle;

/// A lock that is held. [The module](super) has an example.
///
/// Dropping it releases the lock in the background. Call [`Guard::release`] before the program exits, or the
/// lock stays taken until its session expires.
#[must_use = "dropping the guard releases the lock"]
pub struct Guard {
    token: u64,
    attempt: Attempt,
}

/// A place in the lock's queue. Dropping it makes the task leave the queue.
struct Attempt {
    shared: Arc<Shared>,
    task: JoinHandle<Option<Error>>,
}

impl Guard {
    pub(super) async fn acquire<T>(
        session: Session,
        cancel: impl Future<Output = T>,
    ) -> Result<ControlFlow<T, Guard>, Error> {
        let attempt = Attempt { shared: session.shared(), task: tokio::spawn(session.run()) };

        tokio::select! {
            grant = poll_fn(|context| attempt.shared.poll_grant(context)) => match grant {
                Some(token) => Ok(ControlFlow::Continue(Guard { token, attempt })),
                None => Err(attempt.finish().await.unwrap_or(Error::Stopped)),
            },
            cause = cancel => {
                attempt.finish().await;
                Ok(ControlFlow::Break(cause))
            }
        }
    }

    /// The fencing token, which is greater for each later holder. Send it with every write, and make the
    /// resource refuse a token that is smaller than one it has seen.
    pub fn token(&self) -> u64 {
        self.token
    }

    /// Completes when the lock may be lost: 60 % of the session timeout has passed without a renewal, or a
    /// renewal has found the lock revoked. Stop the work within a tenth of the session timeout, and drop the guard.
    ///
    /// A blocked runtime delays this future. Blocking code should ask [`Guard::lease`] between its steps.
    pub async fn lost(&self) {
        poll_fn(|context| self.attempt.shared.poll_lost(context)).await;
    }

    /// Whether the holder may rely on the lock now. It never returns to [`LeaseState::Valid`].
    pub fn lease(&self) -> LeaseState {
        self.attempt.shared.lease()
    }

    /// Releases the lock. If no server confirms that within a third of the session timeout, this returns, and
    /// the session's expiry releases the lock.
    pub async fn release(self) {
        self.attempt.finish().await;
    }
}

impl fmt::Debug for Guard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Guard").field("token", &self.token).finish_non_exhaustive()
    }
}

impl Attempt {
    /// Leaves the queue. Returns the cause if the task had already given up.
    async fn finish(mut self) -> Option<Error> {
        self.shared.end();
        (&mut self.task).await.ok()?
    }
}

impl Drop for Attempt {
    fn drop(&mut self) {
        self.shared.end();
    }
}
