//! Drives the Paxos replica: executes what it chooses, takes snapshots, and passes its other effects on.
//!
//! `from_log` collects the Paxos replica's effects until the node handles them. `deferred` holds the node's effects
//! until the end of the input. The log is *sealed* once a stop entry, which ends its configuration, is executed. A
//! *capture* is a snapshot being written, of the slots before `upto`. `has_failed` means that a snapshot was
//! unreadable.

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

/// The id of requests to the replica whose responses nobody waits for.
const UNANSWERED: RequestId = RequestId(u64::MAX);

/// A capture aims to end before the log has grown by the state's weight divided by this, or by [`MIN_CAPTURE_GROWTH`].
const CAPTURE_GROWTH_DIVISOR: u64 = 32;
const MIN_CAPTURE_GROWTH: u64 = 1 << 20;

/// The most by which a capture multiplies `capture_chunks`. The log waits for the chunks of each step.
const MAX_CAPTURE_SPEEDUP: u32 = 16;

/// A snapshot that is being written.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Capture {
    state: State,
    /// The index of the next chunk.
    next: u32,
}

impl Capture {
    /// The chunks of the next step, if entries that weigh `growth` were executed since the capture began.
    ///
    /// The checkpoint restates all those entries in one record, and writes wait for it. So a capture keeps pace with the log.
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

    /// Proposes an entry. Returns false if the replica does not lead, or has no room.
    pub(super) fn submit(&mut self, entry: EntryKind) -> bool {
        let entry = Entry(entry);
        let is_admitted = self.replica.admit(entry.weight()).is_ok();
        if is_admitted {
            self.replica.enqueue(entry, &mut self.from_log);
        }
        is_admitted
    }

    /// Handles the replica's effects, and those that this causes in turn.
    ///
    /// Messages to clients are emitted at once, ahead of the replica's barriers. They show only chosen entries, which a quorum has on disk.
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

                // The replica is replaced only once all of its effects are handled.
                if self.is_sealed() {
                    self.enter_configuration(effects);
                }
            }
        }
    }

    /// Translates one effect of the replica into the node's. Messages, writes and barriers are deferred to the end of the input.
    fn handle_log_effect(&mut self, effect: Effect<Log>, effects: &mut Effects<Node>) {
        match effect {
            // It says that nothing higher was promised, which no crash can undo. So leases and syncs do not wait for a slow disk.
            Effect::Send { to, message: message @ paxos::Message::Alive { .. } } => {
                effects.send(self.cluster.node_of(to), self.tag_paxos(message));
            }
            // An observer discards entries behind a gap. So they must not count as in transit, and must not wait for a sync,
            // where later ones could overtake them. A quorum has them on disk.
            Effect::Send { to, message } if self.is_push_to_observer(to, &message) => {
                effects.send(self.cluster.node_of(to), self.tag_paxos(message));
            }
            Effect::Send { to, message } => self.send_once(to, message),
            // Entering the snapshot's configuration writes the checkpoint.
            Effect::Persist(paxos::Write::Snapshot { .. }) if self.has_later_snapshot() => {}
            Effect::Persist(paxos::Write::Snapshot { .. }) => {
                let checkpoint = Checkpoint::of(self.replica.durable(), self.proposer.id.start);
                self.deferred.persist(Write::Checkpoint(Box::new(checkpoint)));
            }
            Effect::Persist(write) => self.deferred.persist(Write::Log(write)),
            Effect::Barrier => self.deferred.barrier(),
            Effect::SetTimer(kind) => effects.set_timer(Timer::Log(kind)),
            Effect::CancelTimer(kind) => effects.cancel_timer(Timer::Log(kind)),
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

    /// Acts on a notice of the replica, and passes it on to the program.
    fn handle_log_notice(&mut self, mut notice: paxos::Notice<Entry>, effects: &mut Effects<Node>) {
        match &mut notice {
            // Whatever a configuration chooses after its stop entry is dropped.
            paxos::Notice::Chosen { .. } if self.is_sealed() => return,
            paxos::Notice::Chosen { values, .. } if !self.has_failed => {
                self.execute_chosen(values, effects);
                // A confirmed heartbeat may have been waiting for these slots.
                self.finish_rounds(effects);
            }
            paxos::Notice::Installed { .. } => self.install(effects),
            _ => {}
        }

        self.deferred.publish(Notice::Log(notice));
    }

    /// Executes chosen values in order. If one ends the configuration, `values` is truncated after it.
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

    /// Executes one slot. Its client is served before the next slot executes, so a read sees none of the writes pipelined behind it.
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

    /// Takes this node's oldest command if the state has executed it, and returns its connection.
    fn settle_proposal(&mut self) -> Option<quorate_machine::Connection> {
        if self.proposer.len() == 0 || self.fault.is_some() {
            return None;
        }

        let next_sequence = self.state.next_sequence(self.proposer.id)?;
        self.proposer.settle(next_sequence)
    }

    /// Sends the pending commands and a heartbeat to a new leader, because the previous leader may have lost them.
    fn resend_to_leader(&mut self) {
        self.proposer.rewind();
        self.heartbeats.send_soon();
    }

    /// Replaces the state by a peer's snapshot. The results and the changes of the skipped entries are unknown, so every connection is
    /// closed: its client reconnects, and sets its watches again.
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

        if !self.proposer.has_proposed(self.state.next_sequence(self.proposer.id)) {
            self.quarantine(Fault::RepeatedStart, effects);
        }

        // The snapshot may contain this node's pending commands, but not their outcomes.
        while let Some(connection) = self.settle_proposal() {
            self.with_agent(effects, |agent, host| agent.report_outcome(connection, None, host));
        }

        self.with_agent(effects, |agent, host| agent.reload(host));
        self.resend_to_leader();
    }

    /// Begins a snapshot once the log has grown in proportion to the state, so that the bytes written per entry do not grow with it.
    pub(super) fn capture_if_due(&mut self) {
        let proportional = self.state.weight() / 100 * u64::from(self.config.snapshot_percent);
        let mut threshold = self.capture_threshold(proportional.max(self.config.snapshot_bytes).max(1));
        if self.capture.is_none() && self.unsnapshotted >= threshold && !self.has_room_for_snapshot() {
            threshold = u64::MAX;
        }

        self.compact_if_due(threshold);
        if self.capture.is_none() && self.unsnapshotted >= threshold {
            self.begin_capture();
        }
    }

    /// Begins a snapshot of the current state. A message to this node itself triggers the first chunks.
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

        let count = capture.state.chunks();
        let step_size = capture.step_size(self.unsnapshotted, self.config.capture_chunks);
        let end = count.min(capture.next.saturating_add(step_size));
        for index in capture.next..end {
            let is_stored = if upto == self.replica.compacted() {
                self.replica.persist_chunk(index, &mut self.from_log)
            } else {
                self.replica.capture(upto, index, count, capture.state.chunk(index), &mut self.from_log)
            };
            // The replica refuses the chunk if a newer snapshot has overtaken this one, which is then abandoned.
            if !is_stored {
                return;
            }
            capture.next = index + 1;
        }

        if capture.next < count {
            self.capture = Some(capture);
            // The barrier holds the message for the next chunks back until these are on disk.
            self.drain_log(effects);
            self.deferred.barrier();
            self.deferred.send(self.id(), Peer::Capture(upto).into());
        }
    }
}
