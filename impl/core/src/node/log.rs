//! Drives the Paxos replica: executes the entries that it chooses, takes snapshots, and forwards its other
//! effects.
//!
//! `from_log` collects the Paxos replica's effects until the node handles them. `deferred` holds the node's
//! effects until the node has finished handling the current input. A *stop entry* changes the membership, and
//! so ends a configuration. That configuration's log is *sealed* once the stop entry is executed. A *capture*
//! is a snapshot that is being written. It covers the slots before `upto`. `has_failed` means that the node
//! has stopped, for example because a snapshot was unreadable.

use super::durable::{Checkpoint, Write};
use super::entry::{Entry, EntryKind};
use super::fault::Fault;
use super::message::{Notice, Peer, Timer};
use super::snapshot::Chunk;
use super::state::{Applied, State};
use super::{Log, Node};
use crate::batch::Batch;
use crate::lock::Noted;
use crate::paxos::{self, Slot, Value};
use quorate_machine::{Effect, Effects, Input, Machine, RequestId, Weigh};
use serde::{Deserialize, Serialize};

/// The id that the node gives a request to the Paxos replica when it does not need the response.
const UNANSWERED: RequestId = RequestId(u64::MAX);

/// Sets how fast a snapshot is written. The node tries to finish the snapshot before the log has grown by the
/// state's size in bytes divided by this value, or by [`MIN_CAPTURE_GROWTH`] bytes if that is more.
const CAPTURE_GROWTH_DIVISOR: u64 = 32;
const MIN_CAPTURE_GROWTH: u64 = 1 << 20;

/// A snapshot is written in steps of at most `MAX_CAPTURE_SPEEDUP * capture_chunks` chunks. The limit is
/// needed because log writes must wait until a step's chunks are on disk.
const MAX_CAPTURE_SPEEDUP: u32 = 64;

/// A snapshot that is being written.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Capture {
    pub(super) state: State,
    /// The index of the next chunk.
    next: u32,
}

impl Capture {
    /// The number of chunks to write in the next step, given that the log has grown by `growth` bytes since
    /// the snapshot began.
    ///
    /// The faster the log grows, the larger the step. A snapshot ends with a checkpoint record, which holds a
    /// copy of every entry added since the snapshot began. Other writes wait while that record is written. So
    /// the snapshot must finish before many entries accumulate.
    fn step_size(&self, growth: u64, least: u32) -> u32 {
        let allowed_growth = (self.state.weight() / CAPTURE_GROWTH_DIVISOR).max(MIN_CAPTURE_GROWTH);
        let due = u64::from(self.state.chunks()) * growth.min(allowed_growth) / allowed_growth;

        (due as u32).saturating_sub(self.next).clamp(least, least.saturating_mul(MAX_CAPTURE_SPEEDUP))
    }
}

impl Node {
    /// Passes a request to the replica, and ignores the response.
    pub(super) fn request_from_replica(&mut self, request: paxos::Request<Entry>) {
        self.replica.handle(Input::Request { id: UNANSWERED, request }, &mut self.from_log);
    }

    /// Proposes an entry. Returns false if the replica is not the leader, or its queue or the disk is full.
    pub(super) fn submit(&mut self, entry: EntryKind) -> bool {
        if self.has_reached_floor() && !matches!(entry, EntryKind::Lead { .. }) {
            return false;
        }

        let entry = Entry(entry);
        let is_admitted = self.replica.admit(entry.weight()).is_ok();
        if is_admitted {
            self.replica.enqueue(entry, &mut self.from_log);
        }
        is_admitted
    }

    /// Handles the replica's effects until none are left, including those that the handling itself produces.
    ///
    /// Messages to clients are emitted at once, without waiting for the replica's writes to be synced. That
    /// is safe because these messages reveal only chosen entries, which a quorum already has on disk.
    pub(super) fn drain_log(&mut self, effects: &mut Effects<Node>) {
        while !self.from_log.as_slice().is_empty() {
            let mut taken = std::mem::take(&mut self.from_log);
            self.follow_role();
            for effect in taken.drain() {
                self.handle_log_effect(effect, effects);
            }
            self.capture_if_due();

            if self.from_log.as_slice().is_empty() {
                // Reuse the buffer's allocation.
                self.from_log = taken;

                // If a stop entry (a membership change) was executed, switch to the next configuration's
                // replica, now that all effects of the old replica are handled.
                if self.is_sealed() {
                    self.enter_configuration(effects);
                }
            }
        }
    }

    /// Translates one effect of the replica into an effect of the node. Messages, writes and barriers are
    /// deferred until the node has finished handling the current input.
    fn handle_log_effect(&mut self, effect: Effect<Log>, effects: &mut Effects<Node>) {
        match effect {
            // Send `Alive` at once, ahead of the disk barriers, so that lease renewals and clients' `sync`
            // requests do not wait for a slow disk. `Alive` only tells the leader that this replica has
            // promised no higher ballot, which stays true even if a crash loses unsynced writes.
            Effect::Send { to, message: message @ paxos::Message::Alive { .. } } => {
                effects.push(Effect::Send { to: self.cluster.node_of(to), message: self.tag_paxos(message) });
            }
            // Send newly chosen entries to an observer without waiting for the local disk. This is safe
            // because a quorum already has the entries on disk.
            //
            // Waiting would let later entries arrive first. The observer would discard those because of the
            // gap in its log. `send_once` could then suppress their retransmission, because it would consider
            // them still in transit. So bypass `send_once` too.
            Effect::Send { to, message } if self.replica.is_push_to_observer(to, &message) => {
                effects.push(Effect::Send { to: self.cluster.node_of(to), message: self.tag_paxos(message) });
            }
            Effect::Send { to, message } => self.send_once(to, message),
            // Write no checkpoint yet for a snapshot from a later configuration. `enter_configuration` writes
            // the checkpoint when the node switches to that configuration.
            Effect::Persist(paxos::Write::Snapshot { .. }) if self.has_later_snapshot() => {}
            Effect::Persist(paxos::Write::Snapshot { .. }) => {
                let checkpoint = Checkpoint::of(self.replica.durable(), self.proposer.id.start);
                self.deferred.persist(Write::Checkpoint(Box::new(checkpoint)));
                self.credit_checkpoint(false);
            }
            Effect::Persist(write) => {
                self.budget.charge(&write);
                self.deferred.push(Effect::Persist(Write::Log(write)));
            }
            Effect::Barrier => self.deferred.push(Effect::Barrier),
            Effect::SetTimer(kind) => effects.push(Effect::SetTimer(Timer::Log(kind))),
            Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(Timer::Log(kind))),
            Effect::Reply { id, response } => self.answer_heartbeat(id, response, effects),
            Effect::Publish(notice) => self.handle_log_notice(notice, effects),
        }
    }

    /// Whether the replica's snapshot belongs to a later configuration than the replica itself.
    fn has_later_snapshot(&self) -> bool {
        let Some(snapshot) = &self.replica.durable().snapshot else { return false };
        let membership = Chunk::membership(&snapshot.chunks);
        membership.is_some_and(|membership| membership.number > self.cluster.configuration())
    }

    /// Handles an event that the Paxos replica reports, such as newly chosen entries or an installed
    /// snapshot. Then passes the event on to the program that hosts the node.
    fn handle_log_notice(&mut self, mut notice: paxos::Notice<Entry>, effects: &mut Effects<Node>) {
        match &mut notice {
            // Drop the entries that follow a stop entry (a membership change) in the old configuration's log.
            paxos::Notice::Chosen { .. } if self.is_sealed() => return,
            paxos::Notice::Chosen { values, .. } if !self.has_failed => {
                self.execute_chosen(values, effects);
                // Apply any heartbeat confirmations that were waiting for these entries. A confirmation takes
                // effect only once this node has executed the log up to the commit index that the
                // confirmation carries.
                self.finish_rounds(effects);
            }
            paxos::Notice::Installed { .. } => self.install(effects),
            _ => {}
        }

        self.deferred.push(Effect::Publish(Notice::Log(notice)));
    }

    /// Executes chosen values in order. If a stop entry ends the configuration, execution stops there, and
    /// `values` is truncated after that entry.
    fn execute_chosen(&mut self, values: &mut Batch<Value<Entry>>, effects: &mut Effects<Node>) {
        let mut changes = Vec::new();

        for (index, value) in values.iter().enumerate() {
            self.execute(value, &mut changes, effects);
            if self.is_sealed() {
                *values = values.part(0..index + 1);
                return;
            }
        }
    }

    /// Executes one slot, and answers the client that sent the slot's command. Then serves that client's
    /// reads that were waiting for the command. These reads run before the next slot executes, so they never
    /// see a write that the client sent after them.
    fn execute(&mut self, value: &Value<Entry>, changes: &mut Vec<Noted>, effects: &mut Effects<Node>) {
        self.keep_hash();
        let applied = self.state.execute(value, changes);
        self.unsnapshotted += paxos::Config::SLOT + value.weight();

        if !self.proposer.accounts_for(value, self.state.next_sequence(self.proposer.id)) {
            self.quarantine(Fault::RepeatedStart, effects);
        }

        // The connection that sent this command, if this node proposed it.
        let origin = self.settle_proposal();
        self.update_deadlines(&applied, changes);
        for (change, acl) in changes.drain(..) {
            self.fire_watches(&change, &acl, effects);
        }

        match applied {
            Applied::Led(_) => self.resend_to_leader(),
            Applied::Ended { session, has_expired: true, .. } => effects.publish(Notice::Expired(session)),
            _ => {}
        }

        self.report_outcome(origin, applied, effects);
    }

    /// Removes this node's oldest pending command if it has been executed, and returns the connection that
    /// sent it.
    fn settle_proposal(&mut self) -> Option<quorate_machine::Connection> {
        if self.proposer.len() == 0 || self.fault.is_some() {
            return None;
        }

        let next_sequence = self.state.next_sequence(self.proposer.id)?;
        self.proposer.settle(next_sequence)
    }

    /// Resends the pending commands and a heartbeat after a leader change or after installing a peer's
    /// snapshot, because the earlier copies may have been lost.
    fn resend_to_leader(&mut self) {
        self.excuse_new_leader();
        self.proposer.rewind();
        self.heartbeats.send_soon();
    }

    /// Replaces the state by a snapshot from a peer, and closes every client connection. The snapshot makes
    /// the node skip entries, so it cannot produce their replies and watch events. The clients must reconnect
    /// and set their watches again.
    fn install(&mut self, effects: &mut Effects<Node>) {
        self.close_all(effects);
        self.capture = None;
        self.forget_hashes();
        self.unsnapshotted = 0;
        self.compacted_weight = 0;
        self.room.peak = 0;

        match self.replica.durable().snapshot.as_ref().and_then(State::restore) {
            Some(state) => self.state = state,
            None => {
                self.has_failed = true;
                effects.publish(Notice::UnreadableSnapshot);
            }
        }

        self.credit_checkpoint(true);

        if !self.proposer.has_proposed(self.state.next_sequence(self.proposer.id)) {
            self.quarantine(Fault::RepeatedStart, effects);
        }

        // The snapshot may already include the effects of this node's pending commands, but it does not
        // record their results. Report the outcome of each such command as unknown.
        while let Some(connection) = self.settle_proposal() {
            self.with_agent(effects, |agent, host| agent.report_outcome(connection, None, host));
        }

        self.with_agent(effects, |agent, host| agent.reload(host));
        self.resend_to_leader();
    }

    /// Begins a snapshot if the log has grown enough since the last one. The threshold is proportional to the
    /// size of the state, which keeps the amortized snapshot cost per entry constant as the state grows.
    pub(super) fn capture_if_due(&mut self) {
        let usual = paxos::snapshot_threshold(
            self.state.weight(),
            self.config.snapshot_percent,
            self.config.snapshot_bytes,
        );
        let mut threshold = self.capture_threshold(usual);
        if self.capture.is_none()
            && self.unsnapshotted >= threshold
            && (self.expects_deletes() || !self.has_room_for_snapshot())
        {
            threshold = u64::MAX;
        }

        self.compact_if_due(threshold);
        if self.capture.is_none() && self.unsnapshotted >= threshold {
            self.begin_capture();
        }
    }

    /// Begins a snapshot of the current state. The node sends itself a `Capture` message, which starts the
    /// writing of the chunks.
    pub(super) fn begin_capture(&mut self) {
        self.unsnapshotted = 0;
        self.compacted_weight = 0;
        self.room.previous_peak = std::mem::take(&mut self.room.peak);
        self.state.tree.flatten();
        self.capture = Some(Capture { state: self.state.clone(), next: 0 });
        self.deferred.send(self.id(), Peer::Capture(self.state.applied()).into());
    }

    /// Writes the next chunks of the snapshot that ends at `upto`, unless that snapshot was abandoned.
    pub(super) fn continue_capture(&mut self, upto: Slot, effects: &mut Effects<Node>) {
        let Some(mut capture) = self.capture.take_if(|capture| capture.state.applied() == upto) else {
            return;
        };

        // Once the log says that the snapshot's slots are chosen, the disk needs no snapshot to recover them. So the
        // program may drop this one, with its checkpoint, if the disk fills meanwhile.
        if capture.next == 0 && self.config.disk_space.is_some() {
            self.replica.record_chosen(&mut self.from_log);
        }

        let count = capture.state.chunks();
        let step_size = capture.step_size(self.unsnapshotted, self.config.capture_chunks);
        let end = count.min(capture.next.saturating_add(step_size));
        for index in capture.next..end {
            let is_stored = if upto == self.replica.compacted() {
                self.replica.persist_chunk(index, &mut self.from_log)
            } else {
                self.replica.capture(upto, index, count, capture.state.chunk(index), &mut self.from_log)
            };
            // Abandon this snapshot if the replica refuses the chunk, which means that a newer snapshot has
            // superseded it.
            if !is_stored {
                return;
            }
            capture.next = index + 1;
        }

        if capture.next < count {
            self.capture = Some(capture);
            // Continue with the next chunks only after these are on disk: the barrier delays the `Capture`
            // message until then.
            self.drain_log(effects);
            self.deferred.barrier();
            self.deferred.send(self.id(), Peer::Capture(upto).into());
        }
    }
}
