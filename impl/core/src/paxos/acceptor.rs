//! The acceptor of Multi-Paxos: promises (phase 1b) and votes (phase 2b). Two rules keep a chosen value chosen:
//!
//! 1. An acceptor that has promised a ballot never promises or votes at a lower one.
//! 2. A promise reports the acceptor's votes, so that the new leader proposes those values again (`proposer.rs`).
//!
//! Both must survive a crash. So every promise, vote and `Reject` is sent behind a *barrier*, which holds it back until
//! the earlier writes are on disk; even a `Reject` reveals a promise. Chosen values need no barrier.
//!
//! `chosen` and `upto` are exclusive slot bounds: `self.chosen()` is this replica's first unchosen slot. A slot
//! `from` or `first` is inclusive. A *weight* is an approximate size in bytes.

use super::message::{
    Ballot, Chunk, Entry, Message, Notice, Payload, ReplicaRole, Response, Slot, TimerKind, Value,
};
use super::state::{Replica, Role, Write};
use crate::batch::Batch;
use quorate_machine::{Effects, NodeId, Weigh};

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Phase 1b (*Paxos Made Simple*, section 2.2): promise, and report what was accepted at lower ballots.
    pub(super) fn prepare(&mut self, ballot: Ballot, from: Slot, effects: &mut Effects<Self>) {
        if ballot < self.promised() {
            self.reject(ballot.node, effects);
            return;
        }
        // A candidate that lags too far gets chosen values or a snapshot instead of a promise.
        if self.needs_catch_up(from) {
            self.send_catch_up(ballot.node, from, effects);
            return;
        }

        if ballot > self.promised() {
            self.yield_to(ballot, effects);
            self.write(Write::Promise(ballot), effects);
        }

        // A report may take many messages. Restart the election timer, so that the candidate has time to finish.
        self.restart_election_timer(effects);

        let (accepted, more) = self.report(from);
        let chosen = self.chosen().min(from.after(accepted.len()));
        effects.barrier();
        effects.send(ballot.node, Message::Promise { ballot, chosen, first: from, accepted, more });
    }

    /// Phase 2b: vote for the proposal, unless a higher ballot was promised.
    ///
    /// A slot that is known to be chosen keeps its value and needs no more votes. Otherwise a late proposal from a
    /// failed ballot could overwrite the chosen value.
    pub(super) fn accept(&mut self, proposal: Proposal<C>, effects: &mut Effects<Self>) {
        let Proposal { ballot, floor, first, values, chosen } = proposal;
        if ballot < self.promised() {
            self.reject(ballot.node, effects);
            return;
        }

        // Drop a proposal that would leave too large a gap in the log.
        let end = first.after(values.len());
        let log_end = self.durable.end().max(self.chosen());
        if end > log_end.after(self.config.reach as usize) {
            return;
        }

        if ballot > self.promised() {
            self.yield_to(ballot, effects);
        }
        self.note_leader();

        // Only the slots `first_unchosen..end` still need a vote, and a retransmission needs no write.
        let first_unchosen = first.max(self.chosen().min(end));
        let is_new = ballot > self.promised()
            || end > self.durable.end()
            || self.durable.voted_upto(ballot, first_unchosen) < end;

        if first_unchosen < end && is_new {
            let values = if first_unchosen == first {
                values
            } else {
                values.part(first_unchosen.since(first) as usize..values.len())
            };
            self.write(Write::Accept { ballot, first: first_unchosen, values }, effects);
        } else if ballot > self.promised() {
            self.write(Write::Promise(ballot), effects);
        }

        let upto = self.extend_acknowledged(ballot, floor, end);
        self.learn_from_votes(ballot, chosen, effects);
        // `floor` is the ballot's first slot, so an acknowledgement up to it would cover nothing.
        if upto > floor {
            effects.barrier();
            effects.send(ballot.node, Message::Accepted { ballot, upto });
        }
    }

    /// Builds the contents of a promise: the accepted entries from slot `from` on, as many as fit into a message. Also
    /// returns whether more entries follow. The list has at least one entry if any exists, and never ends in `None`.
    fn report(&self, from: Slot) -> (Vec<Option<Entry<C>>>, bool) {
        let max_entries = self.config.chunk.max(1) as usize;
        let max_bytes = u64::from(self.config.message_bytes);
        let mut accepted = Vec::new();
        let mut weight = 0;
        let mut has_entry = false;

        for (_, held) in self.durable.log.iter_from(from.0) {
            let slot_weight = held.map_or(0, |(_, value)| value.weight());
            // A limit of 0 means no limit.
            let is_heavy = max_bytes > 0 && weight > 0 && weight + slot_weight > max_bytes;
            if has_entry && (is_heavy || accepted.len() >= max_entries) {
                break;
            }

            weight += slot_weight;
            has_entry = has_entry || held.is_some();
            accepted.push(held.map(|(ballot, value)| Entry { ballot, value: value.clone() }));
        }

        while let Some(None) = accepted.last() {
            accepted.pop();
        }

        let more = from.after(accepted.len()) < self.durable.end();
        (accepted, more)
    }

    /// Whether a candidate must catch up before it gets a promise. `from` is the candidate's first unchosen slot.
    /// It must if it lags by more entries than fit into one `Learn`, or if it needs compacted slots. A promise
    /// cannot report compacted slots, and omitting them would wrongly imply that nothing was accepted in them.
    pub(super) fn needs_catch_up(&self, from: Slot) -> bool {
        let needs_compacted_slots = from.0 < self.durable.log.offset();
        needs_compacted_slots || self.chosen().since(from) > u64::from(self.config.chunk)
    }

    /// Tells replica `to` that this replica has promised a higher ballot. Does nothing unless `Config::rejects` is set.
    pub(super) fn reject(&mut self, to: NodeId, effects: &mut Effects<Self>) {
        if self.config.rejects {
            effects.barrier();
            effects.send(to, Message::Reject { promised: self.promised() });
        }
    }

    /// Advances and returns the cumulative acknowledgement for `ballot`: the end of a contiguous range of
    /// slots that starts at `floor`, the ballot's first slot. The leader has proposed every slot in the
    /// range, and this replica has either voted for the slot at `ballot` or knows it to be chosen.
    fn extend_acknowledged(&mut self, ballot: Ballot, floor: Slot, end: Slot) -> Slot {
        let from = self.acknowledged.unwrap_or(floor).max(self.chosen().min(end));
        let upto = self.durable.voted_upto(ballot, from);
        self.acknowledged = Some(upto);
        upto
    }

    /// Steps down because `ballot` is above the promised ballot. The caller must write the new promise next.
    fn yield_to(&mut self, ballot: Ballot, effects: &mut Effects<Self>) {
        self.step_down(Some(ballot.node), effects);
        self.forget_ballot(ballot);
    }

    /// Clears the state that belongs to the currently promised ballot, before the replica promises `ballot` instead.
    pub(super) fn forget_ballot(&mut self, ballot: Ballot) {
        self.acknowledged = None;
        self.note_leader();
        // `heard` holds only a ballot above the promised one.
        if self.heard <= ballot {
            self.heard = Ballot::ZERO;
        }
        self.is_heard_stale = false;
    }

    /// Records another replica's ballot, and steps down if it is above the promised one. Promises nothing.
    pub(super) fn observe_ballot(&mut self, ballot: Ballot, effects: &mut Effects<Self>) {
        if ballot > self.promised() {
            if ballot > self.heard {
                self.heard = ballot;
                self.is_heard_stale = false;
            }
            self.step_down(Some(self.heard.node), effects);
        }
    }

    /// Becomes a follower, if not one already. If a higher ballot is the cause, `successor` is that ballot's owner.
    pub(crate) fn step_down(&mut self, successor: Option<NodeId>, effects: &mut Effects<Self>) {
        let role = std::mem::replace(&mut self.role, Role::Follower);
        if let Role::Follower = role {
            return;
        }

        self.restart_election_timer(effects);
        effects.publish(Notice::Role(ReplicaRole::Follower));

        if let Role::Leader(leader) = role {
            effects.cancel_timer(TimerKind::Heartbeat);
            effects.cancel_timer(TimerKind::Resend);
            for read in leader.reads.waiting {
                effects.reply(read.id, Response::NotLeader { leader: successor });
            }

            if let Some(id) = leader.transfer.and_then(|transfer| transfer.id) {
                effects.reply(id, Response::Transferred { leader: successor });
            }
            if self.stopped {
                effects.publish(Notice::Stopped);
            }
        }
    }

    /// Applies a write to the in-memory copy of the disk, and emits it.
    // Inlined, so that the record is constructed in place.
    #[inline(always)]
    #[track_caller]
    pub(super) fn write(&mut self, write: Write<C, S>, effects: &mut Effects<Self>) {
        self.durable.apply(&write);
        effects.persist(write);
    }
}

/// A proposal for consecutive slots: the contents of a `Message::Accept`.
pub(super) struct Proposal<C> {
    pub(super) ballot: Ballot,
    pub(super) floor: Slot,
    pub(super) first: Slot,
    pub(super) values: Batch<Value<C>>,
    pub(super) chosen: Slot,
}
