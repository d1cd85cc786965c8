//! The quorum check: a leader steps down if it no longer hears from a quorum. Such a leader cannot get any value
//! chosen. Its heartbeats would also keep the replicas that still receive them from electing another leader.
//!
//! A leader's election timer keeps running, and a quorum must respond in each period of it. So a leader that has
//! lost its quorum leads for less than two periods. Votes and probe replies both count as responses. With each
//! heartbeat the leader probes the replicas that have not responded in this period. A busy leader therefore sends
//! no extra messages, and an idle one sends one probe to each peer per period.
//!
//! A leader with a stalled disk still reaches its peers, but accepts no more commands once its window is full. So
//! a leader also steps down if, at the end of a period, its disk lacks a slot that was chosen before that period.
//! The others' disks may have slowed down since, so `node` waives this rule and tests them first.
//!
//! In the leader's state, `floor..next` are the slots that it has proposed, and `peers` has each member's progress,
//! including its own. `matched` and `due_on_disk` are exclusive slot bounds: what a member has, and what the
//! leader's disk must have when the period ends.
//!
//! Source: Ongaro, *Consensus: Bridging Theory and Practice* (2014), section 6.2. Jensen, Howard and Mortier show
//! that pre-votes need this check, in *Examining Raft's behaviour during partial network failures* (2021).

use super::message::{Ballot, Chunk, Message, Payload, Slot, TimerKind, Value};
use super::state::{Replica, Role};
use quorate_machine::{Effects, NodeId};

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Starts a new period of the quorum check. The leader counts as having responded.
    pub(super) fn begin_period(&mut self, effects: &mut Effects<Self>) {
        if let Role::Leader(leader) = &mut self.role
            && self.config.quorum_check
        {
            leader.answered = vec![false; usize::from(self.config.replicas)];
            leader.answered[usize::from(self.id.0)] = true;
            // Without tracked progress, the disk is not checked: nothing beyond the ballot's first slot is due.
            leader.due_on_disk = if leader.peers.is_empty() { leader.floor } else { self.chosen };
            effects.set_timer(TimerKind::Election);
        }
    }

    /// Records for the quorum check that `from` has responded to a message of `ballot`.
    #[inline]
    pub(super) fn note_answer(&mut self, from: NodeId, ballot: Ballot) {
        let promised = self.durable.promised;
        if let Role::Leader(leader) = &mut self.role
            && ballot == promised
            && let Some(answered) = leader.answered.get_mut(usize::from(from.0))
        {
            *answered = true;
        }
    }

    /// Probes the peers that have not responded in this period of the quorum check, unless a linearizable
    /// read is probing them already.
    pub(super) fn probe_silent_peers(&self, effects: &mut Effects<Self>) {
        let Some(leader) = self.leading() else { return };
        let ballot = self.promised();

        for peer in self.peers() {
            let is_silent = leader.answered.get(usize::from(peer.0)) == Some(&false);
            if is_silent && !leader.reads.awaits(peer) {
                // Round 0 marks a probe of the quorum check. The rounds of reads begin at 1.
                effects.send(peer, Message::Probe { ballot, round: 0 });
            }
        }
    }

    /// Handles a leader's election timeout: checks the quorum, and abandons any unfinished leadership transfer. A
    /// leader that fails the check steps down, and then grants pre-votes.
    pub(super) fn end_period(&mut self, effects: &mut Effects<Self>) {
        let Some(leader) = self.leading() else { return };

        let count = leader.answered.iter().filter(|answered| **answered).count();
        let has_quorum = count >= usize::from(self.config.quorums.accept);
        let own_progress = leader.peers.get(usize::from(self.id.0));
        let is_disk_stalled = own_progress.is_some_and(|progress| progress.matched < leader.due_on_disk);

        if self.config.quorum_check && (is_disk_stalled || !has_quorum) {
            self.resign(effects);
            return;
        }

        self.give_up_transfer(effects);
        self.begin_period(effects);
    }

    /// Steps down without a successor, and grants pre-votes from then on.
    pub(crate) fn resign(&mut self, effects: &mut Effects<Self>) {
        self.step_down(None, effects);
        self.suspects_leader = self.config.pre_vote;
    }
}

#[allow(dead_code, reason = "only `node` uses these, and the build for loom omits that module")]
impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Whether this replica leads, and its own disk lacks a slot before `upto`.
    pub(crate) fn lacks_on_disk(&self, upto: Slot) -> bool {
        let own_progress = self.leading().and_then(|leader| leader.peers.get(usize::from(self.id.0)));
        own_progress.is_some_and(|progress| progress.matched < upto)
    }

    /// Lets a leader whose disk is behind outlast this period, unless it is handing over anyway. Returns the end of
    /// the slots that were due, if it has waived them.
    pub(crate) fn waive_disk_check(&mut self) -> Option<Slot> {
        let is_behind = self.lacks_on_disk(self.leading()?.due_on_disk);
        let Role::Leader(leader) = &mut self.role else { return None };
        (is_behind && leader.transfer.is_none())
            .then(|| std::mem::replace(&mut leader.due_on_disk, leader.floor))
    }

    /// Proposes a no-op, even if the leader's own disk has filled the window, and returns its slot. The no-op overtakes
    /// the queued commands, so the caller must not rely on the slots that `admit` has named.
    pub(crate) fn propose_noop(&mut self, effects: &mut Effects<Self>) -> Option<Slot> {
        let slot = self.leading()?.next;
        if slot.since(self.chosen) >= u64::from(self.config.window) {
            return None;
        }

        self.propose_one(Value::Noop, effects);
        Some(slot)
    }
}
