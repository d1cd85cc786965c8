//! Flow control: how much unacknowledged data a leader sends to each member.
//!
//! A slow or absent member costs the leader one `Progress` record, plus one proposal and one `Commit` in each
//! period of the resend timer. The member itself requests what it has missed.
//!
//! A leader has proposed the slots `floor..next` with its ballot. A `Progress` record has three exclusive slot
//! bounds: `sent` for what was sent to the member, `matched` for what it has or was sent as catch-up, and `holds`
//! for what it has reported on disk. `upto` is exclusive too. A *run* is a stored batch of consecutive slots, and
//! the log's *offset* is its first slot that is not compacted.

use super::acceptor::Proposal;
use super::message::{Chunk, Entry, Message, Payload, Slot};
use super::state::{Leader, Progress, Replica, Role};
use crate::batch::Batch;
use quorate_machine::{Effects, NodeId};

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// The initial progress of each member under a new leader. Empty if `Config::peer_window` is 0.
    pub(super) fn initial_progress(&self, floor: Slot) -> Vec<Progress> {
        let members = self.config.replicas.saturating_add(self.config.observers);
        let count = if self.config.peer_window > 0 { usize::from(members) } else { 0 };
        vec![Progress { matched: floor, sent: floor, holds: floor, quiet: true, last_catch_up: None }; count]
    }

    /// Whether `member` was just sent this same catch-up message, in the current heartbeat period. If not,
    /// records the message as sent. A lagging member repeats its request after every chosen command, and
    /// would otherwise get many copies.
    ///
    /// `position` identifies the message, as in [`Progress::last_catch_up`].
    pub(super) fn is_repeated_catch_up(&mut self, member: NodeId, position: (Slot, u32)) -> bool {
        let Role::Leader(leader) = &mut self.role else { return false };
        let Some(progress) = leader.peers.get_mut(usize::from(member.0)) else { return false };

        let previous = progress.last_catch_up.replace(position);
        previous == Some(position)
    }

    /// Allows catch-up messages to be sent again, because they may have been lost.
    pub(super) fn forget_catch_ups(&mut self) {
        if let Role::Leader(leader) = &mut self.role {
            for progress in &mut leader.peers {
                progress.last_catch_up = None;
            }
        }
    }

    /// Makes the unacknowledged proposals to a member count as unsent.
    pub(crate) fn rewind(&mut self, member: NodeId) {
        if let Role::Leader(leader) = &mut self.role
            && let Some(progress) = leader.peers.get_mut(usize::from(member.0))
        {
            progress.sent = progress.matched;
        }
    }

    /// Sends a proposal to each other replica that has space in its flow-control window.
    pub(super) fn send_to_peers(&mut self, proposal: &Proposal<C>, effects: &mut Effects<Self>) {
        let peers = self.peers();
        let window = self.config.peer_window;
        // A window of 0 turns flow control off.
        if window == 0 {
            for peer in peers {
                effects.send(peer, proposal.message());
            }
            return;
        }

        let first = proposal.first;
        let end = proposal.first.after(proposal.values.len());
        let Role::Leader(leader) = &mut self.role else { return };

        for peer in peers {
            let progress = &mut leader.peers[usize::from(peer.0)];
            // A peer that was not sent all earlier slots gets this proposal later, from `send_backlog`.
            if progress.sent == first && progress.admits(end, window) {
                progress.sent = end;
                effects.send(peer, proposal.message());
            }
        }
    }

    /// Records a member's report that its disk holds every slot from the ballot's first slot up to `upto`.
    pub(super) fn note_held(&mut self, member: NodeId, upto: Slot, effects: &mut Effects<Self>) {
        if let Role::Leader(leader) = &mut self.role
            && let Some(progress) = leader.peers.get_mut(usize::from(member.0))
            && upto <= leader.next
        {
            progress.holds = progress.holds.max(upto);
        }
        self.note_progress(member, upto, effects);
    }

    /// Records that a member has, or was just sent, every slot from the ballot's first slot up to `upto`. Then
    /// sends the member later slots, as far as its window allows. Does nothing unless this replica leads.
    pub(super) fn note_progress(&mut self, member: NodeId, upto: Slot, effects: &mut Effects<Self>) {
        let Role::Leader(leader) = &mut self.role else { return };
        let next = leader.next;
        let Some(progress) = leader.peers.get_mut(usize::from(member.0)) else { return };
        // Progress is tracked only within the slots that this leader has proposed.
        if upto > next {
            return;
        }

        if upto > progress.matched {
            progress.matched = upto;
            progress.quiet = false;
        }
        progress.sent = progress.sent.max(upto);

        if progress.sent < next && member != self.id && self.config.members().votes(member) {
            self.send_backlog(member, usize::MAX, effects);
        }
        // A leadership transfer may have waited for this member to catch up.
        self.hand_over(effects);
    }

    /// Sends a peer up to `limit` of the proposals not yet sent to it, as far as its window allows. Sends
    /// nothing if the peer needs compacted slots, because it must get those as a snapshot.
    fn send_backlog(&mut self, peer: NodeId, limit: usize, effects: &mut Effects<Self>) {
        let ballot = self.promised();
        let chosen = self.chosen();
        let window = self.config.peer_window;
        let Role::Leader(Leader { floor, next, peers, .. }) = &mut self.role else { return };

        let progress = &mut peers[usize::from(peer.0)];
        if progress.sent.0 < self.durable.log.offset() {
            return;
        }

        for run in self.durable.log.runs(progress.sent.0..next.0).take(limit) {
            let first = Slot(run.first);
            let end = Slot(run.end());
            if !progress.admits(end, window) {
                return;
            }

            progress.sent = end;
            let chosen = chosen.min(end);
            let proposal = Proposal { ballot, floor: *floor, first, values: run.values, chosen };
            effects.send(peer, proposal.message());
        }
    }

    /// Handles the resend timer. Each peer that has made no progress since the last expiry is sent its first
    /// unacknowledged proposal again. The peer also gets a `Commit`, which makes it request any missing chosen slots.
    ///
    /// If that proposal is still in transit, the peer is only slow. It is then not rewound, and keeps getting new
    /// proposals. It can learn and serve them before they are on its disk.
    pub(super) fn resend_within_windows(
        &mut self,
        mut is_in_transit: impl FnMut(NodeId, Slot) -> bool,
        effects: &mut Effects<Self>,
    ) {
        let ballot = self.promised();
        let chosen = self.chosen();
        let waits_for_quiet_peers = self.waits_for_quiet_peers();
        self.forget_catch_ups();

        for peer in self.peers() {
            let Role::Leader(leader) = &mut self.role else { return };
            let next = leader.next;
            let progress = &mut leader.peers[usize::from(peer.0)];
            let Progress { matched, holds, .. } = *progress;
            // The peer counts as quiet until `note_progress` clears the flag.
            let was_quiet = std::mem::replace(&mut progress.quiet, true);
            if !was_quiet {
                continue;
            }

            if matched < next {
                effects.send(peer, Message::Commit { ballot, chosen });
                if !is_in_transit(peer, matched) {
                    self.rewind(peer);
                    self.send_backlog(peer, 1, effects);
                }
            }

            let has_nothing_to_resend = matched == next || matched.0 < self.durable.log.offset();
            if waits_for_quiet_peers && has_nothing_to_resend && holds < next {
                self.ask_for_progress(peer, effects);
            }
        }
    }

    /// Whether a transfer waits for its successor, or open slots wait for a quorum that has made no progress.
    fn waits_for_quiet_peers(&self) -> bool {
        let Some(leader) = self.leading() else { return false };

        let active_peers = self.peers().filter(|peer| !leader.peers[usize::from(peer.0)].quiet).count();
        let lacks_quorum = 1 + active_peers < usize::from(self.config.quorums.accept);
        leader.transfer.is_some() || (self.chosen() < leader.next && lacks_quorum)
    }

    /// Sends a peer the first unchosen proposal, or else the last one, whatever its window. A peer that has caught up
    /// reports that only once, and asks for nothing afterwards. If the report is lost, only its vote can replace it.
    fn ask_for_progress(&self, peer: NodeId, effects: &mut Effects<Self>) {
        let Some(&Leader { floor, next, .. }) = self.leading() else { return };
        let first = self.chosen().0.min(next.0 - 1).max(self.durable.log.offset());

        if let Some(run) = self.durable.log.runs(first..next.0).next() {
            let ballot = self.promised();
            let chosen = self.chosen();
            let proposal = Proposal { ballot, floor, first: Slot(run.first), values: run.values, chosen };
            effects.send(peer, proposal.message());
        }
    }

    /// Sends the chosen entries from slot `first` on to each observer that was already sent all earlier entries.
    pub(super) fn push_to_observers(&mut self, mut first: Slot, effects: &mut Effects<Self>) {
        if self.config.observers == 0 {
            return;
        }

        while first < self.chosen() {
            let entries = self.catch_up_entries(first);
            let upto = first.after(entries.len());
            if upto == first {
                return;
            }

            self.push_entries(first, &entries, effects);
            first = upto;
        }
    }

    /// Sends these chosen entries to the observers in one `Learn`. The message reports no later slots as
    /// chosen, so that observers do not request entries that will be pushed anyway.
    fn push_entries(&mut self, first: Slot, entries: &Batch<Entry<C>>, effects: &mut Effects<Self>) {
        let window = self.config.peer_window;
        let upto = first.after(entries.len());
        let Role::Leader(leader) = &mut self.role else { return };

        for observer in self.config.members().observers() {
            // Without flow control there is no progress record, and every observer gets the entries.
            if let Some(progress) = leader.peers.get_mut(usize::from(observer.0)) {
                if progress.sent != first || !progress.admits(upto, window) {
                    continue;
                }
                progress.sent = upto;
            }
            effects.send(observer, Message::Learn { first, entries: entries.clone(), chosen: upto });
        }
    }
}

impl Progress {
    /// Whether the member's window allows sending the slots up to `end`. If nothing is in flight, a proposal
    /// of any length is allowed.
    fn admits(&self, end: Slot, window: u32) -> bool {
        self.sent == self.matched || end.since(self.matched) <= u64::from(window)
    }
}
