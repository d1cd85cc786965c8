//! Delays elections after a restart, until the node has heard from all other voters.
//!
//! A voter whose disk has lost an entry could form a quorum with a voter that never had the entry, and elect
//! a leader that lacks it. So a voter that has just started takes part in no election until every other voter
//! has checked the restarted voter's disk state for lost writes. Even then, the restarted voter supports a
//! candidate only if either the candidate or the voter itself has the most up-to-date log. These restrictions
//! end when the node is ready, or after [`Config::peer_wait_ticks`](crate::node::Config::peer_wait_ticks).

use crate::node::Node;
use crate::node::message::LogMessage;
use crate::node::statement::Tail;
use crate::paxos::{self, ReplicaRole, Slot, TimerKind};
use quorate_machine::{Input, Machine, NodeId};

impl Node {
    pub(super) fn is_waiting_for_peers(&self) -> bool {
        self.audit.recovered_end.is_some() && self.now < self.config.peer_wait_ticks.into()
    }

    /// Whether this node may vote for `candidate`, which may be the node itself. Just after a start, every
    /// other voter must have checked this node's disk state for lost writes, and either this node or the
    /// candidate must have the most up-to-date log.
    pub(in crate::node) fn may_elect(&self, candidate: NodeId) -> bool {
        if !self.is_waiting_for_peers() {
            return true;
        }

        let mut newest = self.tail();
        let mut in_quorum = newest;
        for voter in self.voters().filter(|voter| *voter != self.id()) {
            let Some(contact) = self.audit.peers.get(&voter).filter(|contact| contact.has_reviewed) else {
                return false;
            };

            if let Some(statement) = &contact.statement
                && statement.has_vote
                && contact.is_trusted()
            {
                newest = newest.max(statement.tail);
                if voter == candidate {
                    in_quorum = in_quorum.max(statement.tail);
                }
            }
        }
        in_quorum == newest
    }

    /// Whether this node may accept proposals from an existing leader. This node's disk may have lost a
    /// promise to a newer leader. So just after a start, the node waits until the other voters have compared
    /// its disk state with the state that it reported to them earlier. It does not wait for a voter that is
    /// known to be disconnected.
    fn may_follow(&self) -> bool {
        let is_settled = |voter: NodeId| {
            let contact = self.audit.peers.get(&voter);
            voter == self.id()
                || contact.is_some_and(|contact| contact.has_reviewed || contact.format.is_none())
        };
        !self.is_waiting_for_peers() || self.voters().all(is_settled)
    }

    /// Whether this node must ignore a Paxos message: either the node's disk is full, or the node has just
    /// started and may not yet support this candidate (`may_elect`) or follow a leader (`may_follow`).
    pub(in crate::node) fn abstains_from(&self, sender: NodeId, message: &LogMessage) -> bool {
        match message {
            _ if self.is_full() => true,
            paxos::Message::PreVote { .. } | paxos::Message::Prepare { .. } => !self.may_elect(sender),
            paxos::Message::TimeoutNow { .. } => !self.may_elect(self.id()),
            paxos::Message::Accept { .. } | paxos::Message::Probe { .. } => !self.may_follow(),
            _ => false,
        }
    }

    /// Passes an expired timer to the Paxos replica. An election timeout starts no campaign while this node's
    /// disk is full, or while it must still wait for its peers after a start.
    pub(in crate::node) fn fire_log_timer(&mut self, kind: TimerKind) {
        let would_campaign =
            kind == TimerKind::Election && self.has_vote() && self.replica.standing() != ReplicaRole::Leader;

        if would_campaign && (self.is_full() || !self.may_elect(self.id())) {
            self.replica.abstain(&mut self.from_log);
        } else if kind == TimerKind::Election {
            self.fire_election_timer();
        } else if kind == TimerKind::Resend {
            self.fire_resend_timer();
        } else {
            self.replica.handle(Input::Timer(kind), &mut self.from_log);
        }
    }

    /// The end position of this node's log. Nodes compare these positions to find the most up-to-date log.
    /// The position covers all executed entries. It also covers the accepted entries after them, but stops at
    /// a gap, or at an entry with a lower ballot than the previous entry.
    pub(super) fn tail(&self) -> Tail {
        let mut ballot = self.state.ballot();
        let mut end = self.state.applied();
        while let Some(run) = self.replica.durable().log.run_at(end.0)
            && run.tag >= ballot
        {
            ballot = run.tag;
            end = Slot(run.end());
        }
        Tail { configuration: self.cluster.configuration(), ballot, end }
    }
}
