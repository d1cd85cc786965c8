//! Copies a leader's local settings into the replicated state. The leader proposes a log entry for each
//! cluster-wide setting whose replicated value differs from its local one.

use super::Node;
use super::entry::EntryKind;
use super::operation::CONFIG;
use super::policy::{Quota, Setting};
use quorate_machine::Effects;

impl Node {
    /// On a leader, proposes an entry for each cluster-wide setting whose replicated value differs from the
    /// local one. Also proposes the contents of `/zookeeper/config` if they are out of date. Runs once in
    /// each term.
    pub(super) fn propose_policy(&mut self, effects: &mut Effects<Node>) {
        if self.state.format() < 2 || self.active_term().is_none_or(|term| term.has_proposed_policy) {
            return;
        }

        let mut entries = Vec::new();
        if self.config.skip_acl != self.state.skips_acl() {
            entries.push(EntryKind::Set(Setting::SkipAcl(self.config.skip_acl)));
        }
        if self.config.is_new_cluster && !self.state.is_new_cluster() {
            entries.push(EntryKind::Set(Setting::NewCluster));
        }
        if let Some(quota) = self.wanted_quota()
            && self.state.policy.quota() != Some(quota)
        {
            entries.push(EntryKind::Set(Setting::Quota(quota)));
        }
        if let Some(text) = self.unlisted_members() {
            entries.push(EntryKind::ListMembers { text, at_ms: self.clock_ms });
        }

        for entry in entries {
            if !self.submit(entry) {
                // The Paxos replica's queue of proposals is full. The node proposes the settings again after
                // its next input, and duplicate entries are harmless.
                self.drain_log(effects);
                return;
            }
        }

        if let Some(term) = self.active_term() {
            term.has_proposed_policy = true;
        }
        self.drain_log(effects);
    }

    /// The quota that this node's settings ask for; `None` if the cluster's quota should stay unchanged.
    fn wanted_quota(&self) -> Option<Quota> {
        if let Some(bytes) = self.config.quota_bytes {
            return Some(Quota { bytes, is_default: false });
        }

        let takes_default = match self.state.policy.quota() {
            Some(quota) => quota.is_default,
            None => self.config.is_new_cluster,
        };
        // Never lower a default quota, so that a new leader does not refuse writes that the previous leader
        // would have accepted.
        let bytes = self.config.default_quota_bytes?.max(self.state.quota().unwrap_or(0));
        takes_default.then_some(Quota { bytes, is_default: true })
    }

    /// The contents to write to `/zookeeper/config` for the initial configuration; `None` if no write is
    /// needed. For later configurations, the log entry that changes the membership writes that znode.
    fn unlisted_members(&self) -> Option<String> {
        if !self.config.lists_members || self.state.configuration() > 0 {
            return None;
        }

        let text = self.cluster.current_membership()?.initial_text()?;
        let shown = &self.state.tree().node(CONFIG)?.data;
        (**shown != *text.as_bytes()).then_some(text)
    }
}
