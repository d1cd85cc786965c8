//! Graceful shutdown: hand leadership over, drain the queues, and seal the log.

use super::{Engine, EngineError};
use quorate_core::node::Request;
use quorate_core::paxos::ReplicaRole;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};
use tracing::warn;

/// The longest wait for the hand-over, and then for the disk.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

impl Engine {
    /// Begins the shutdown: asks the node to hand any leadership over and to stop.
    pub(super) fn stop(&mut self) {
        self.stop_by = Some(self.outputs.now + STOP_TIMEOUT);
        self.has_led = self.driver.machine().replica().standing() == ReplicaRole::Leader;

        // These are the other voters. With this server, half of them make a quorum.
        let voters = self.outputs.links.status().into_iter().filter(|peer| peer.is_voter);
        let (up, down): (Vec<_>, Vec<_>) = voters.partition(|peer| {
            peer.problem.is_none() && !peer.disk.is_full && peer.health.is_none_or(|health| health.votes)
        });
        if up.len() < down.len() {
            // Without a quorum nobody can take over.
            self.has_stopped = true;
        } else if !down.is_empty() {
            // The node does not know which peers have problems, and might choose one of them.
            self.request(Request::Transfer(up[0].node));
        }

        self.request(Request::Stop);
    }

    /// Whether a shutdown has completed or timed out.
    pub(super) fn is_finished(&self) -> bool {
        let Some(stop_by) = self.stop_by else { return false };
        let Some(cause) = self.shutdown_waits_for() else { return true };

        let has_timed_out = Instant::now() >= stop_by;
        if has_timed_out {
            warn!("shutdown timed out after {} s, waiting for {cause}", STOP_TIMEOUT.as_secs());
        }
        has_timed_out
    }

    /// What still delays the shutdown, in words for the log.
    fn shutdown_waits_for(&self) -> Option<&'static str> {
        if self.driver.writes_to_next_release().is_some() {
            Some("the disk")
        } else if !self.has_stopped {
            Some("the leadership transfer")
        } else if self.outputs.links.status().iter().any(|peer| peer.queued_bytes > 0) {
            Some("a peer to receive its messages")
        } else {
            None
        }
    }

    /// Waits until the storage thread has sealed the log. A log that is not sealed loses nothing, so a stalled disk is given up.
    pub(super) async fn close_storage(self) -> Result<(), EngineError> {
        let Engine { outputs, mut commits, .. } = self;
        drop(outputs.disk);

        let deadline = Instant::now() + STOP_TIMEOUT;
        while let Ok(Some(commit)) = timeout_at(deadline, commits.recv()).await {
            commit?;
        }
        Ok(())
    }
}
