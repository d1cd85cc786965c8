//! The wait for all peers after a start.
//!
//! A voter that has forgotten an entry, and one that never had it, would elect a leader without it. So a voter that has just started
//! takes part in no election until every other voter has reviewed it, and then only if the quorum will include the newest log. The wait
//! ends when the node is ready, or after [`Config::peer_wait_ticks`](crate::node::Config::peer_wait_ticks).

use crate::node::Node;
use crate::node::message::LogMessage;
use crate::node::statement::Tail;
use crate::paxos::{self, ReplicaRole, Slot, TimerKind};
use quorate_machine::{Input, Machine, NodeId};

impl Node {
    pub(super) fn is_waiting_for_peers(&self) -> bool {
        self.audit.recovered_end.is_some() && self.now < self.config.peer_wait_ticks.into()
    }

    /// Whether this node may help to elect a candidate, which may be itself.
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

    /// Whether this node may vote for a sitting leader. It may have forgotten a promise to another one, so it waits for each voter that is
    /// not known to be disconnected.
    fn may_follow(&self) -> bool {
        let is_settled = |voter: NodeId| {
            let contact = self.audit.peers.get(&voter);
            voter == self.id()
                || contact.is_some_and(|contact| contact.has_reviewed || contact.format.is_none())
        };
        !self.is_waiting_for_peers() || self.voters().all(is_settled)
    }

    /// Whether a message asks for a vote that this node does not give yet.
    pub(in crate::node) fn abstains_from(&self, sender: NodeId, message: &LogMessage) -> bool {
        match message {
            _ if self.is_full() => true,
            paxos::Message::PreVote { .. } | paxos::Message::Prepare { .. } => !self.may_elect(sender),
            paxos::Message::TimeoutNow { .. } => !self.may_elect(self.id()),
            paxos::Message::Accept { .. } | paxos::Message::Probe { .. } => !self.may_follow(),
            _ => false,
        }
    }

    /// Passes a timer to the replica, unless it would begin a campaign too early.
    pub(in crate::node) fn fire_log_timer(&mut self, kind: TimerKind) {
        let would_campaign =
            kind == TimerKind::Election && self.has_vote() && self.replica.standing() != ReplicaRole::Leader;

        if would_campaign && (self.is_full() || !self.may_elect(self.id())) {
            self.replica.abstain(&mut self.from_log);
        } else {
            self.replica.handle(Input::Timer(kind), &mut self.from_log);
        }
    }

    /// The executed entries, and the votes that follow them without a gap or an older ballot.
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
