//! Replaces a leader whose disk is slow or hangs, if a quorum of the other voters has fast disks.
//!
//! The quorum check of Paxos finds that the leader's disk lacks a slot that the followers chose a whole period ago. That
//! shows only that their disks were fast then. Shared storage slows all disks down within moments, and an election on
//! slow disks takes several syncs, during which no read is answered and no lease is renewed.
//!
//! So the leader holds a *trial*: it proposes a no-op, and measures how long the followers take to choose it. If they
//! are fast, it hands over at once, so that the election ends before their disks can slow down too. Otherwise it leads
//! on, unless one of its own syncs has exceeded `Timing::sync_limit_ms`.

use super::Node;
use crate::paxos::{self, Slot, TimerKind};
use quorate_machine::{Effects, Input, Machine};
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct DiskTrial {
    /// The end of the slots that the leader's disk should have had.
    due: Slot,
    noop: Slot,
    /// The tick at which the no-op was proposed.
    began: u64,
}

impl Node {
    /// Passes the election timer to the replica. A leader whose disk is behind begins a trial, instead of stepping down.
    pub(super) fn fire_election_timer(&mut self) {
        let waived = self.replica.waive_disk_check();
        self.replica.handle(Input::Timer(TimerKind::Election), &mut self.from_log);

        if let Some(due) = waived
            && let Some(term) = &mut self.term
            && term.disk_trial.is_none()
            && let Some(noop) = self.replica.propose_noop(&mut self.from_log)
        {
            term.disk_trial = Some(DiskTrial { due, noop, began: self.now });
        }
    }

    /// Ends the trial once its no-op is chosen, and hands over if a successor would do better.
    pub(super) fn judge_disk_trial(&mut self, effects: &mut Effects<Node>) {
        let Some(term) = &mut self.term else { return };
        let Some(trial) = term.disk_trial.take_if(|trial| trial.noop < self.replica.chosen()) else { return };

        // A wait that the links explain says nothing against the followers' disks.
        let ticks = self.now - trial.began;
        let are_followers_fast = !self.config.is_slow(ticks) || self.latencies.is_due_to_links(ticks);
        // A write waits for up to two syncs: the one that is running, and its own.
        let is_hung = self.latencies.sync_wait(self.now) >= 2 * self.config.sync_limit_ticks();

        if self.replica.lacks_on_disk(trial.due) && (are_followers_fast || is_hung) {
            self.yield_to_successor(effects);
        }
    }

    /// An ordinary transfer would first finish the queued commands, which may wait for this node's disk.
    fn yield_to_successor(&mut self, effects: &mut Effects<Node>) {
        if let Some(successor) = self.replica.successor() {
            let ballot = self.replica.promised();
            let chosen = self.replica.chosen();

            // These go ahead of the disk barriers. Neither reveals an unsynced write.
            for message in [paxos::Message::Commit { ballot, chosen }, paxos::Message::TimeoutNow { ballot }]
            {
                effects.send(self.cluster.node_of(successor), self.tag_paxos(message));
            }
        }

        self.replica.resign(&mut self.from_log);
        self.drain_log(effects);
    }
}
