//! Pre-votes: before a replica campaigns, it checks that a quorum has also lost contact with the leader. So a
//! replica that returns from a partition does not depose a healthy leader. Pre-votes promise and write nothing.
//!
//! `suspects_leader` says that the election timer has fired since a leader was last heard from. `poll` is the
//! pre-vote in progress. A slot `from` is the first unchosen slot of the replica that asks.
//!
//! Source: Ongaro, *Consensus: Bridging Theory and Practice* (2014), section 9.6; there a log must also be recent
//! enough, which phase 1 does not need.

use super::message::{Ballot, Chunk, Message, Payload, ReplicaRole, Slot, TimerKind};
use super::quorum::Tally;
use super::state::{Poll, Replica};
use quorate_machine::{Effects, NodeId};

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Handles the election timer. On a leader, the timeout ends a period of the quorum check and abandons
    /// any leadership transfer. On any other replica, the timeout means that no leader was heard from.
    pub(super) fn election_timeout(&mut self, effects: &mut Effects<Self>) {
        if self.standing() == ReplicaRole::Leader {
            self.end_period(effects);
        } else if !self.is_admitted() {
            // This disk may not vote yet, so ask the peers again to record it.
            self.introduce(effects);
        } else if self.stopped {
            self.abstain(effects);
        } else if self.config.pre_vote {
            self.request_pre_votes(effects);
        } else {
            self.campaign(effects);
        }
    }

    /// Handles an election timeout without campaigning. The replica grants others' pre-votes from now on.
    pub(crate) fn abstain(&mut self, effects: &mut Effects<Self>) {
        if !self.is_admitted() {
            return self.introduce(effects);
        }

        self.suspects_leader = self.config.pre_vote;
        self.restart_election_timer(effects);
    }

    /// Restarts the election timer, unless this replica is an observer. A stopped replica needs the timer too:
    /// it never campaigns, but it grants pre-votes only once the leader has gone silent.
    pub(super) fn restart_election_timer(&self, effects: &mut Effects<Self>) {
        if !self.is_observer() {
            effects.set_timer(TimerKind::Election);
        }
    }

    /// Begins a pre-vote for this replica's next ballot: asks every peer, and counts its own grant.
    fn request_pre_votes(&mut self, effects: &mut Effects<Self>) {
        let Some(ballot) = self.next_ballot() else { return };
        self.suspects_leader = true;
        self.poll = Some(Poll { ballot, grants: Tally::default() });
        self.restart_election_timer(effects);

        let from = self.chosen();
        for peer in self.peers() {
            effects.send(peer, Message::PreVote { ballot, from });
        }
        self.pre_grant(self.id, ballot, effects);
    }

    /// Handles `Message::PreVote`. If the sender lags too far to get a promise, it is sent catch-up data, not a grant.
    pub(super) fn pre_vote(&mut self, ballot: Ballot, from: Slot, effects: &mut Effects<Self>) {
        if ballot <= self.promised() {
            self.reject(ballot.node, effects);
            return;
        }
        if !self.suspects_leader {
            return;
        }

        if self.needs_catch_up(from) {
            self.send_catch_up(ballot.node, from, effects);
        } else {
            effects.send(ballot.node, Message::PreGrant { ballot });
        }
    }

    /// Handles `Message::PreGrant`, and campaigns once a quorum has granted the pre-vote. If this replica has
    /// seen a higher ballot meanwhile, it abandons the pre-vote instead. That ballot's leader may be healthy,
    /// and the grants do not cover a ballot that would depose it.
    pub(super) fn pre_grant(&mut self, from: NodeId, ballot: Ballot, effects: &mut Effects<Self>) {
        let Some(poll) = self.poll.as_mut().filter(|poll| poll.ballot == ballot) else { return };
        poll.grants.add(from);
        if !poll.grants.reached(self.config.quorums.prepare) {
            return;
        }

        if self.next_ballot() == Some(ballot) {
            self.campaign(effects);
        } else {
            self.poll = None;
        }
    }

    /// Records that a leader is active, and abandons any pre-vote.
    pub(super) fn note_leader(&mut self) {
        self.suspects_leader = false;
        self.poll = None;
    }
}
