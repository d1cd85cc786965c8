//! The leader's audit duties. The leader upgrades the cluster's log format once every member supports a newer
//! version. It also restores the voting right of a member that has lost its disk, once that member has a new
//! disk and has caught up.

use super::Contact;
use crate::node::Node;
use crate::node::entry::EntryKind;
use crate::node::history::FORMAT;
use quorate_machine::{Effects, NodeId};

/// How long the leader waits before it restores the right to vote of a voter whose disk was replaced, in
/// multiples of `retry_ticks`. The wait guards against a second process that still runs on the voter's old
/// disk. Such a process would send an audit statement every `retry_ticks`, and each of those statements
/// restarts the wait.
const UNDISPUTED_PERIODS: u64 = 2;

impl Node {
    /// On a leader, proposes an `Upgrade` entry for the newest log format that all members support. Except in
    /// a new cluster, every member must be connected, so that the leader knows which format each member
    /// supports. Until the upgrade, any member can be rolled back to its previous release.
    pub(in crate::node) fn propose_upgrade(&mut self, effects: &mut Effects<Node>) {
        if self.state.format() >= FORMAT || !self.is_audited() || self.active_term().is_none() {
            return;
        }

        let mut newer_formats = self.state.format() + 1..=FORMAT;
        let Some(format) = newer_formats.rfind(|format| self.all_members_read(*format)) else { return };

        let ballot = self.replica.promised();
        let term = Some((self.cluster.configuration(), ballot, format));
        if self.audit.upgrade != term && self.submit(EntryKind::Upgrade { ballot, format }) {
            self.audit.upgrade = term;
            self.drain_log(effects);
        }
    }

    fn all_members_read(&self, format: u32) -> bool {
        let log = self.replica.config();
        let members = (0..log.replicas + log.observers).map(|replica| self.cluster.node_of(NodeId(replica)));
        let mut peers = members.filter(|member| *member != self.id());

        // In a new cluster, assume that a member that is not connected supports log format 2, because no
        // member of such a cluster has ever run a release from before that format.
        let if_absent = if self.config.is_new_cluster { 2 } else { 0 };
        let format_of = |peer| self.audit.peers.get(&peer).and_then(|contact| contact.format);
        peers.all(|peer| format_of(peer).unwrap_or(if_absent) >= format)
    }

    /// Whether this node should ask the leader to restore its right to vote, which it lost when its disk was
    /// replaced. The node asks once it has caught up, and only if `auto_replace` is on.
    pub(super) fn wants_vote(&self) -> bool {
        let has_new_disk = !self.has_vote() && (self.replica.is_refused() || self.replica.is_observer());
        has_new_disk
            && self.config.auto_replace
            && self.is_ready()
            && self.voters().any(|voter| voter == self.id())
    }

    /// On a leader, starts a membership change for a voter whose disk was replaced, and that asks to be
    /// allowed to vote again. The membership change itself checks that a majority is healthy.
    pub(in crate::node) fn replace_emptied_voter(&mut self, effects: &mut Effects<Node>) {
        if !self.config.auto_replace || self.state.format() == 0 || self.active_term().is_none() {
            return;
        }

        let undisputed_ticks = UNDISPUTED_PERIODS * u64::from(self.config.retry_ticks);
        let is_due = |contact: &Contact| {
            let asks = contact.statement.is_some_and(|statement| {
                statement.wants_vote && statement.synced.configuration == self.cluster.configuration()
            });
            asks && contact.is_trusted() && self.now - contact.since >= undisputed_ticks
        };

        let emptied = self.voters().find(|voter| self.audit.peers.get(voter).is_some_and(is_due));
        if let Some(voter) = emptied {
            self.begin_replacement(voter, effects);
        }
    }
}
