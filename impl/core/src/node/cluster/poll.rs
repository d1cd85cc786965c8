//! Progress polls between nodes. A node that finds a peer in a later configuration catches up from that peer.
//!
//! After a membership change, a node keeps polling the members until the new configuration has a leader. A
//! removed node also keeps polling, because it may be the only node that knows that the stop entry was
//! chosen.
//!
//! A *poll* sends this node's progress to a peer, and asks for the peer's. The *source* is the peer from
//! which this node is catching up. `from_log` collects the Paxos replica's effects until the node handles
//! them.

use crate::node::Node;
use crate::node::message::{LogMessage, Notice, Peer};
use crate::node::report::{Progress, Report};
use quorate_machine::{Effects, NodeId};

/// A source whose link is known to be slow may be silent for this many times `Config::ready_ticks`.
const SLOW_SOURCE_FACTOR: u32 = 5;

impl Node {
    /// The progress of this node.
    pub fn progress(&self) -> Progress {
        Progress {
            configuration: self.cluster.configuration(),
            is_established: self.state.leader().is_some() || self.cluster.is_released,
            zxid: self.state.zxid(),
            disk: self.proposer.id.disk,
            votes: self.has_vote() && !self.has_failed && self.fault.is_none(),
        }
    }

    /// Whether this node is catching up with a later configuration.
    pub(in crate::node) fn is_behind(&self) -> bool {
        self.cluster.source.is_running()
    }

    /// Continues any catch-up, and asks the members for their progress while a membership request needs that
    /// information, or while a new configuration has no leader yet.
    pub(in crate::node) fn tick_cluster(&mut self, effects: &mut Effects<Node>) {
        self.update_client_address(effects);
        self.cluster.alerted.clear();
        self.expire_silent_source();
        self.continue_catch_up();

        let is_settled = if self.is_removed() { self.is_released() } else { self.state.leader().is_some() };
        if self.cluster.is_polling() || (self.cluster.configuration() > 0 && !is_settled) {
            self.poll_members(effects);
        }
    }

    /// Counts one more tick without data from the peer that this node is catching up from, and gives up on
    /// that peer after a timeout.
    fn expire_silent_source(&mut self) {
        let timeout_ticks = if self.cluster.has_slow_source {
            self.config.ready_ticks.saturating_mul(SLOW_SOURCE_FACTOR)
        } else if self.replica.durable().partial.is_some() {
            // A chunk takes longer to send than entries do, and another source would have to restart the
            // transfer.
            self.config.ready_ticks
        } else {
            self.config.retry_ticks
        };

        let expired = self.cluster.source.tick(timeout_ticks);
        self.cluster.expired_sources.extend(expired);
    }

    /// Returns to a source that was given up, if it sends what this node needs next. Only data can show that
    /// a link is slow and not dead, because the peer's reports wait behind it.
    ///
    /// No other peer becomes the source this way, since only a report shows whether this node is superseded.
    pub(super) fn resume_slow_source(&mut self, sender: NodeId, configuration: u64, message: &LogMessage) {
        let is_late_answer = configuration > self.cluster.configuration()
            && self.cluster.expired_sources.contains(&sender)
            && self.replica.needs_next(message);

        if is_late_answer && !self.is_removed() {
            self.cluster.has_slow_source = true;
            self.cluster.source.begin(sender, configuration);
        }
    }

    /// Requests the next missing entries from the catch-up source. Ends the catch-up once this node has
    /// reached the source's configuration, or was removed.
    pub(super) fn continue_catch_up(&mut self) {
        if !self.is_behind() {
            return;
        }
        if self.is_removed() {
            self.cluster.source.end();
        }

        if let Some(source) = self.cluster.source.source(self.cluster.configuration()) {
            let replica = self.cluster.replica_of(&self.config, source);
            self.replica.ask_successor(replica, &mut self.from_log);
        } else {
            self.cluster.expired_sources.clear();
            self.cluster.has_slow_source = false;
        }
    }

    /// Sends a progress poll to a peer that seems to be in another configuration, at most once a tick.
    pub(in crate::node) fn poll_once(&mut self, peer: NodeId, effects: &mut Effects<Node>) {
        if peer != self.id() && self.cluster.alerted.insert(peer) {
            self.report(peer, None, effects);
        }
    }

    /// Asks every other member for its progress, except members that run a release too old to understand the
    /// request.
    pub(super) fn poll_members(&self, effects: &mut Effects<Node>) {
        let Some(membership) = self.cluster.current_membership() else { return };

        for member in &membership.members {
            if member.node != self.id() && !self.cluster.outdated.contains(&member.node) {
                self.report(member.node, None, effects);
            }
        }
    }

    /// Sends this node's progress to `to`. If `polled` is `None`, the message is a new poll. Otherwise it is
    /// the reply to the poll that was sent at the tick `polled`.
    fn report(&self, to: NodeId, polled: Option<u64>, effects: &mut Effects<Node>) {
        let receiver = self.cluster.membership.as_ref().and_then(|membership| membership.by_node(to));
        let report = Report {
            progress: self.progress(),
            expected_disk: receiver.and_then(|member| member.disk),
            polled: polled.unwrap_or(self.now),
            is_reply: polled.is_some(),
        };
        effects.send(to, Peer::Report(Box::new(report)).into());
    }

    /// Answers a progress poll, or records the reply to one. If the peer is in a later configuration, starts
    /// to catch up from that peer. If this node was removed, it does not catch up, but stops serving once the
    /// peer shows that the new configuration has committed an entry.
    pub(in crate::node) fn receive_report(
        &mut self,
        from: NodeId,
        report: Report,
        effects: &mut Effects<Node>,
    ) {
        let local = self.progress();
        let Report { progress, expected_disk, polled, is_reply } = report;

        // Stop this node if it votes in the initial configuration, but the peer's membership records a
        // different disk id for this node. This node's disk was then wiped or replaced, and it may have
        // formed a second cluster with other wiped nodes. Catching up from the peer would append the original
        // cluster's entries to the second cluster's log.
        if local.configuration == 0 && local.votes && expected_disk.is_some_and(|disk| disk != local.disk) {
            self.has_failed = true;
            effects.publish(Notice::Superseded);
            return;
        }

        if is_reply {
            self.record_reply(from, &report);
        } else {
            self.report(from, Some(polled), effects);
        }

        if self.is_removed() {
            if progress.establishes(local.configuration) {
                self.release(effects);
            }
        } else if progress.configuration > local.configuration && !self.is_behind() {
            // A source that was given up may be deaf, and would be chosen again whenever its poll comes first.
            if !is_reply && self.cluster.expired_sources.contains(&from) {
                self.poll_once(from, effects);
            } else {
                self.cluster.source.begin(from, progress.configuration);
                self.continue_catch_up();
            }
        }
    }

    /// Stores the reply to a progress poll, if a membership request is waiting for replies.
    pub(in crate::node) fn record_reply(&mut self, from: NodeId, reply: &Report) {
        if self.cluster.is_polling() && reply.polled <= self.now {
            self.cluster.replies.insert(from, (reply.polled, reply.progress));
        }
    }

    /// Stops serving clients, because this node was removed from the cluster. First answers any pending
    /// membership request, and then closes all client connections, so that the clients fail over to other
    /// servers.
    fn release(&mut self, effects: &mut Effects<Node>) {
        self.cluster.is_released = true;
        self.advance_requests(effects);
        self.close_all(effects);
        self.heartbeats.stop(effects);
    }
}
