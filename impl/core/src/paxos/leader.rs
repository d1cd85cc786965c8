//! The proposer while it leads: phase 2, pipelined and batched.
//!
//! A leader has proposed the slots `floor..next` with its ballot. `chosen` and `upto` are exclusive slot bounds:
//! `self.chosen()` is this replica's first unchosen slot. The *window* limits the slots in flight, and
//! `free_slots()` is the room left in it. A *weight* is an approximate size in bytes.

use super::acceptor::Proposal;
use super::message::{Ballot, Chunk, Message, Payload, Response, Slot, TimerKind, Value};
use super::quorum::reached_by;
use super::state::{Leader, Replica, Role};
use crate::batch::Batch;
use quorate_machine::{Effects, NodeId, RequestId, Weigh, push_in_place};
use std::{iter, vec};

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Handles a client's command: assigns it a slot, or rejects it.
    #[inline]
    pub(super) fn submit(&mut self, id: RequestId, command: C, effects: &mut Effects<Self>) {
        match self.admit(command.weight()) {
            Ok(slot) => {
                effects.reply(id, Response::Queued { slot });
                self.enqueue(command, effects);
            }
            Err(response) => effects.reply(id, response),
        }
    }

    /// Checks that the leader can take a command of this weight, and returns the slot that the command would get.
    ///
    /// # Errors
    /// If the leader cannot take the command. The error is the response for the client.
    #[inline(always)]
    pub(crate) fn admit(&self, weight: u64) -> Result<Slot, Response> {
        let Role::Leader(leader) = &self.role else {
            return Err(Response::NotLeader { leader: self.leader() });
        };
        if let Some(transfer) = &leader.transfer {
            return Err(Response::NotLeader { leader: transfer.to });
        }

        let config = &self.config;
        let waiting = leader.queue.len();
        let is_heavy = config.queue_bytes > 0 && leader.weight + weight > u64::from(config.queue_bytes);
        let is_full = waiting >= config.queue as usize || is_heavy;

        // A command that can be proposed at once needs no space in the queue.
        if is_full && (waiting > 0 || self.free_slots() == 0) {
            return Err(Response::Full);
        }
        Ok(leader.next.after(waiting))
    }

    /// Proposes a command that has passed `admit`, or queues it until the window has space and a batch has formed.
    #[inline(always)]
    pub(crate) fn enqueue(&mut self, command: C, effects: &mut Effects<Self>) {
        let Replica { config, role: Role::Leader(leader), chosen, .. } = self else { return };
        let batch = config.batch.min(config.queue) as usize;

        // Batches form only while earlier slots are in flight.
        let skips_batching = leader.next == *chosen || batch <= 1;
        if skips_batching && leader.queue.is_empty() && self.free_slots() > 0 {
            self.propose_one(Value::Command(command), effects);
            return;
        }

        self.stage(command);

        let Replica { config, role: Role::Leader(leader), .. } = self else { return };
        let is_heavy = config.message_bytes > 0 && leader.weight >= u64::from(config.message_bytes);
        if (leader.queue.len() >= batch || is_heavy) && self.free_slots() > 0 {
            self.flush(effects);
        }
    }

    /// Queues a command that has passed `admit`. Unless a batch is forming, `flush` must follow before the next input.
    #[inline(always)]
    pub(crate) fn stage(&mut self, command: C) {
        if let Role::Leader(leader) = &mut self.role {
            leader.weight += command.weight();
            // The no-op is only a placeholder, which the command overwrites.
            push_in_place(&mut leader.queue, || Value::Noop, Value::Command(command));
        }
    }

    /// The total weight of the commands that are queued and not yet proposed.
    #[allow(dead_code, reason = "only `node` uses it, and the build for loom omits that module")]
    pub(crate) fn queued_weight(&self) -> u64 {
        self.leading().map_or(0, |leader| leader.weight)
    }

    /// How many more slots may be proposed now. The window limits the number of unchosen slots, and also the
    /// number of slots that are not yet on the leader's disk.
    fn free_slots(&self) -> u64 {
        let Some(leader) = self.leading() else { return 0 };

        let own_progress = leader.peers.get(usize::from(self.id.0));
        let on_own_disk = own_progress.map_or(Slot::LIMIT, |progress| progress.matched);
        let in_flight = leader.next.since(self.chosen().min(on_own_disk));
        u64::from(self.config.window).saturating_sub(in_flight)
    }

    /// Proposes queued commands, as far as the window allows.
    pub(crate) fn flush(&mut self, effects: &mut Effects<Self>) {
        let free_slots = self.free_slots();
        let Role::Leader(leader) = &mut self.role else { return };
        let count = leader.queue.len().min(usize::try_from(free_slots).unwrap_or(usize::MAX));

        // `propose` borrows the whole replica, so the queue is moved out meanwhile.
        let mut queue = std::mem::take(&mut leader.queue);
        leader.weight = queue[count..].iter().map(Value::weight).sum();
        self.propose(queue.drain(..count), effects);
        if let Role::Leader(leader) = &mut self.role {
            leader.queue = queue;
        }
    }

    pub(super) fn propose_one(&mut self, value: Value<C>, effects: &mut Effects<Self>) {
        if let Some(proposal) = self.next_proposal(iter::once(value)) {
            self.send_to_peers(&proposal, effects);
            self.accept(proposal, effects);
        }
    }

    /// Phase 2a for the next slots. The leader sends the proposals first and then votes itself, in the same
    /// step. So the proposals do not wait for the leader's disk write.
    pub(super) fn propose(&mut self, mut values: vec::Drain<'_, Value<C>>, effects: &mut Effects<Self>) {
        let Some(first) = self.send_next(&mut values, effects) else { return };

        // Usually all values fit into one `Accept`, so `more` stays empty and does not allocate.
        let more: Vec<_> = iter::from_fn(|| self.send_next(&mut values, effects)).collect();

        self.accept(first, effects);
        for proposal in more {
            self.accept(proposal, effects);
        }
    }

    /// Sends the peers as many of these values as fit into one `Accept`. `None` if no values are left.
    fn send_next(
        &mut self,
        values: &mut vec::Drain<'_, Value<C>>,
        effects: &mut Effects<Self>,
    ) -> Option<Proposal<C>> {
        let count = self.batch_len(values.as_slice());
        if count == 0 {
            return None;
        }

        let proposal = self.next_proposal(values.take(count))?;
        self.send_to_peers(&proposal, effects);
        Some(proposal)
    }

    /// How many of these values fit into one `Accept`: at least one, unless `values` is empty.
    fn batch_len(&self, values: &[Value<C>]) -> usize {
        let max_count = values.len().min(self.config.batch.max(1) as usize);
        let max_bytes = u64::from(self.config.message_bytes);

        let mut weight = 0;
        for (index, value) in values[..max_count].iter().enumerate() {
            weight += value.weight();
            if max_bytes > 0 && weight > max_bytes {
                return index.max(1);
            }
        }
        max_count
    }

    /// Assigns the next slots to these values, which must not be empty. `None` if this replica does not lead.
    fn next_proposal(&mut self, values: impl Iterator<Item = Value<C>>) -> Option<Proposal<C>> {
        let ballot = self.promised();
        let chosen = self.chosen();
        let Role::Leader(leader) = &mut self.role else { return None };

        let values: Batch<_> = values.collect();
        let floor = leader.floor;
        let first = leader.next;
        leader.next = first.after(values.len());
        Some(Proposal { ballot, floor, first, values, chosen })
    }

    /// Handles `Message::Accepted`. For every slot before `upto`, replica `from` has a value on disk that it either
    /// voted for at this ballot or knows to be chosen. A slot is chosen once a quorum has voted for it at this ballot.
    pub(super) fn accepted(&mut self, from: NodeId, ballot: Ballot, upto: Slot, effects: &mut Effects<Self>) {
        let promised = self.promised();
        let chosen = self.chosen();
        let Some(leader) = self.leading() else { return };
        // Ignore a vote for another ballot, or for slots that this leader has not proposed.
        if ballot != promised || upto > leader.next {
            return;
        }

        self.note_answer(from, ballot);
        if upto > chosen {
            self.count_vote(from, upto, effects);
        }

        if self.config.peer_window > 0 {
            let had_free_slots = self.free_slots() > 0;
            self.note_held(from, upto, effects);
            // If the leader's own disk was limiting the window and has now caught up, propose the queued commands.
            if !had_free_slots && self.free_slots() > 0 {
                self.flush(effects);
            }
        }
    }

    /// Records a replica's votes for the slots before `upto`, and chooses the slots that have a quorum.
    fn count_vote(&mut self, from: NodeId, upto: Slot, effects: &mut Effects<Self>) {
        let chosen = self.chosen();
        let quorum = self.config.quorums.accept;
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(acked) = leader.acked.get_mut(usize::from(from.0)) else { return };

        *acked = upto.max(*acked);
        // `reached` is the exclusive end of the slots that a quorum has acknowledged, if that is beyond `chosen`.
        if let Some(reached) = reached_by(&leader.acked, quorum, chosen) {
            leader.forget_acknowledged(reached);
            self.choose(reached, effects);
            self.after_choosing(chosen, effects);
        }
    }

    /// Runs after slots are chosen: proposes queued commands in the freed window space. The peers learn of
    /// the chosen slots from that proposal, or from a `Commit` if no command is queued.
    ///
    /// `first` is the first of the newly chosen slots.
    fn after_choosing(&mut self, first: Slot, effects: &mut Effects<Self>) {
        let has_queued_commands = self.leading().is_some_and(|leader| !leader.queue.is_empty());
        if has_queued_commands {
            self.flush(effects);
        } else if self.config.commit_messages {
            self.commit_to_peers(effects);
        }

        if self.config.commit_messages {
            self.push_to_observers(first, effects);
        }

        // Reads, and a leadership transfer, may have been waiting for these slots.
        self.answer_reads(effects);
        self.hand_over(effects);
    }

    /// Handles the heartbeat timer: a leader sends the end of the chosen prefix to all members, and repeats unanswered probes.
    pub(super) fn heartbeat(&mut self, effects: &mut Effects<Self>) {
        if self.leading().is_some() {
            self.forget_catch_ups();
            effects.set_timer(TimerKind::Heartbeat);
            self.commit_to_members(effects);
            self.send_probes(effects);
            self.probe_silent_peers(effects);
        }
    }

    /// Handles the resend timer: sends each peer its unacknowledged proposals again. Slots that are known to
    /// be chosen are skipped, because peers request those themselves.
    ///
    /// `is_in_transit` says whether the host knows that a slot is still on its way to a peer: see `transit.rs`.
    pub(crate) fn resend(
        &mut self,
        is_in_transit: impl FnMut(NodeId, Slot) -> bool,
        effects: &mut Effects<Self>,
    ) {
        let ballot = self.promised();
        let chosen = self.chosen();
        let Some(leader) = self.leading() else { return };

        effects.set_timer(TimerKind::Resend);
        self.send_probes(effects);
        // With flow control, each peer's progress record decides what is sent again.
        if self.config.peer_window > 0 {
            self.resend_within_windows(is_in_transit, effects);
            self.hand_over_again(effects);
            return;
        }

        for peer in self.peers() {
            let first = leader.acked[usize::from(peer.0)].max(chosen);
            for run in self.durable.log.runs(first.0..leader.next.0) {
                let first = Slot(run.first);
                let floor = leader.floor;
                let proposal = Proposal { ballot, floor, first, values: run.values, chosen };
                effects.send(peer, proposal.message());
            }
        }
    }

    /// Sends the end of the chosen prefix to every member, including observers.
    fn commit_to_members(&self, effects: &mut Effects<Self>) {
        self.commit_to_peers(effects);

        let ballot = self.promised();
        let chosen = self.chosen();
        for observer in self.config.members().observers() {
            effects.send(observer, Message::Commit { ballot, chosen });
        }
    }

    fn commit_to_peers(&self, effects: &mut Effects<Self>) {
        let ballot = self.promised();
        let chosen = self.chosen();
        for peer in self.peers() {
            effects.send(peer, Message::Commit { ballot, chosen });
        }
    }
}

impl<C> Leader<C> {
    /// Clears the acknowledgements of chosen slots, which are no longer needed.
    fn forget_acknowledged(&mut self, chosen: Slot) {
        for acked in self.acked.iter_mut().filter(|acked| **acked <= chosen) {
            *acked = Slot(0);
        }
    }
}

impl<C> Proposal<C> {
    pub(super) fn message<S>(&self) -> Message<C, S> {
        let Proposal { ballot, floor, first, ref values, chosen } = *self;
        Message::Accept { ballot, floor, first, values: values.clone(), chosen }
    }
}
