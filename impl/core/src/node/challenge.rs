//! Replaces a leader whose links are slow or keep stalling, if a quorum of the other voters has fast links.
//!
//! The election timeout grows when links are slow, so ordinary elections would never replace such a leader.
//! Keeping a slow leader is harmful, because each write and each renewal of a lock crosses the leader's links
//! four times. So a voter *challenges* the leader once it has waited `ready_ticks` for the leader to answer a
//! heartbeat. At each tick, the challenger asks the other voters for support. A voter gives its support if
//! its own heartbeat has also waited `ready_ticks`. The challenger campaigns once a quorum supports it, and
//! counts only replies that arrived quickly.
//!
//! The leader must stay whenever a successor would be no better:
//!
//! * If the leader has fast links to a quorum, too few voters support the challenge.
//! * If all links are slow, the support arrives too late to count.
//! * If the load is so high that every leader would be slow, each voter campaigns at most once. The voter
//!   challenges again only after its leader has been fast for `Timing::sync_limit_ms`.

use super::Node;
use super::message::Peer;
use crate::paxos::quorum::Tally;
use crate::paxos::{Ballot, ReplicaRole};
use quorate_machine::{Effects, NodeId};
use serde::{Deserialize, Serialize};

/// A voter's state for challenging a slow leader. It stays at its default while the leader is fast.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Challenge {
    /// The tick at which the present leader took over from a slow one. When this voter measures how long the
    /// present leader takes to answer a heartbeat, it ignores the time before this tick.
    took_over_at: u64,
    /// The voters that have agreed to replace the slow leader, and whose replies arrived quickly.
    supporters: Tally,
    /// The remaining ticks of a cool-down, during which this voter does not try to replace a slow leader. The
    /// cool-down begins when the voter campaigns against a slow leader, and starts over whenever the current
    /// leader is slow.
    restraint_ticks: u64,
}

impl Node {
    /// The number of ticks for which this node has been waiting for the current leader to confirm a
    /// heartbeat.
    fn confirmation_wait(&self) -> u64 {
        let sent = self.heartbeats.unconfirmed_since().unwrap_or(self.now);
        self.now - sent.max(self.challenge.took_over_at)
    }

    /// After a leader change, restarts the measurement of how long the leader takes to confirm this node's
    /// heartbeats. Otherwise the heartbeats that a slow predecessor left unconfirmed would make the new
    /// leader look slow.
    pub(super) fn excuse_new_leader(&mut self) {
        if self.config.is_slow(self.confirmation_wait()) {
            self.challenge.took_over_at = self.now;
        }
    }

    /// The ballot of this voter's leader, if that leader is slow to confirm this voter's heartbeats. A new
    /// leader never counts as slow before the first entry of its term is executed, because it cannot confirm
    /// heartbeats until then.
    fn slow_leader(&self) -> Option<Ballot> {
        let wait = self.confirmation_wait();
        let is_slow = wait >= self.config.ready_ticks.into() && self.config.is_slow(wait);
        let follows = self.has_vote() && self.replica.standing() == ReplicaRole::Follower && !self.is_full();

        let ballot = self.state.ballot();
        (is_slow && follows && ballot == self.replica.promised()).then_some(ballot)
    }

    /// While the leader is slow, asks the other voters whether they agree to replace it.
    pub(super) fn tick_challenge(&mut self, effects: &mut Effects<Node>) {
        let Some(ballot) = self.slow_leader() else {
            self.challenge.restraint_ticks = self.challenge.restraint_ticks.saturating_sub(1);
            self.challenge.supporters.clear();
            return;
        };
        if self.challenge.restraint_ticks > 0 {
            self.challenge.restraint_ticks = self.config.sync_limit_ticks();
            return;
        }

        for voter in self.voters().filter(|voter| *voter != self.id() && Some(*voter) != self.leader()) {
            effects.send(voter, Peer::Challenge { ballot, tick: self.now }.into());
        }
    }

    pub(super) fn answer_challenge(
        &self,
        from: NodeId,
        ballot: Ballot,
        tick: u64,
        effects: &mut Effects<Node>,
    ) {
        if self.slow_leader() == Some(ballot) {
            effects.send(from, Peer::Support { ballot, tick }.into());
        }
    }

    /// Counts a voter's agreement to replace the slow leader, and campaigns once a quorum agrees. `tick` is
    /// the time at which this node asked for that agreement.
    pub(super) fn count_support(&mut self, from: NodeId, ballot: Ballot, tick: u64) {
        let is_quick = self.now.checked_sub(tick).is_some_and(|round_trip| !self.config.is_slow(round_trip));
        if !is_quick || self.slow_leader() != Some(ballot) {
            return;
        }

        let own = self.id();
        self.challenge.supporters.add(own);
        self.challenge.supporters.add(from);

        if self.challenge.supporters.reached(self.replica.config().quorums.prepare) {
            self.challenge.restraint_ticks = self.config.sync_limit_ticks();
            self.replica.campaign(&mut self.from_log);
        }
    }
}
