//! The durations of elections, snapshots and leader terms, for ZooKeeper's metrics.

use super::Engine;
use super::status::{Histogram, Role};
use tokio::time::Instant;

/// Times something that happens again and again.
#[derive(Default)]
pub(super) struct Period {
    since: Option<Instant>,
    /// A number that changes whenever a period is completed.
    mark: Option<u64>,
}

impl Period {
    fn observe(&mut self, is_running: bool, mark: u64, now: Instant, durations: &mut Histogram) {
        let previous = self.mark.replace(mark);
        if previous.is_some_and(|previous| previous != mark) {
            let start = self.since.take().unwrap_or(now);
            durations.record(start.elapsed());
        }

        self.since = is_running.then(|| self.since.unwrap_or(now));
    }
}

impl Engine {
    pub(super) fn observe_periods(&mut self) {
        let node = self.driver.machine();
        let now = self.outputs.now;
        let status = &mut self.outputs.status;

        let leads = status.role == Role::Leader;
        status.leading_since = leads.then(|| status.leading_since.unwrap_or(now.into_std()));

        let is_in_contact = status.is_ready && (leads || self.outputs.timers.hears_leader());
        let is_settled = is_in_contact && node.leader() == node.state().leader();
        self.election.observe(!is_settled, status.leader_changes, now, &mut status.elections);
        self.snapshot.observe(node.is_taking_snapshot(), status.snapshot_slot, now, &mut status.snapshots);
    }
}
