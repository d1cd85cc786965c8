//! Snapshots, which are captured, sent and received one chunk at a time. A member is sent a snapshot when it
//! needs slots that the sender has compacted.
//!
//! The receiver drives a transfer. It requests more chunks only when the previous ones are on its disk, and resumes
//! after a restart. Votes and heartbeats continue during a transfer.
//!
//! A snapshot is identified by `upto`: it is the state after the slots before that one. `at` is a chunk's index,
//! and `of` the number of chunks. The *partial* snapshot is the one whose chunks are still being stored, and
//! `receiving()` returns it if it comes from a peer. A *pin* keeps a snapshot and the log after it for one
//! receiver. `chosen()` is the first unchosen slot.

use super::message::{Chunk, Message, Notice, Payload, ReplicaRole, Slot};
use super::state::{Partial, Replica, Write, slot_weight};
use quorate_machine::{Effects, NodeId};

/// The contents of a `Message::Snapshot`.
pub(super) struct Piece<S> {
    pub(super) upto: Slot,
    pub(super) at: u32,
    pub(super) of: u32,
    pub(super) chunk: S,
}

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Stores one chunk of a snapshot that the log's caller is capturing. `at` is the chunk's index,
    /// and `of` is the total number of chunks. The snapshot is the state after exactly the slots before
    /// `upto`. The last chunk completes the snapshot, which replaces the previous one. The log before `upto`
    /// is then truncated, except for `Config::retain` slots.
    ///
    /// Chunks must be a function of the state alone: replicas with equal states must produce equal chunks, whatever
    /// their histories. A receiver may get some chunks from one replica and the rest from another.
    ///
    /// Returns `false` if the caller should abandon this capture: a newer snapshot exists or is being received,
    /// `upto` is not yet chosen, or the chunk is out of order.
    pub fn capture(&mut self, upto: Slot, at: u32, of: u32, chunk: S, effects: &mut Effects<Self>) -> bool {
        let is_new = upto > self.durable.snapshot_upto() && upto <= self.chosen();
        let partial = self.durable.partial.as_ref();
        let receives_newer = partial.is_some_and(|partial| partial.upto > upto);
        if !is_new || receives_newer || at >= of {
            return false;
        }

        // A capture that restarts after a crash may repeat chunks that are already stored.
        let stored_chunks = match partial {
            Some(partial) if partial.upto == upto && partial.of == of => partial.next(),
            _ => 0,
        };
        if at == stored_chunks {
            self.write(Write::Chunk { upto, at, of, chunk }, effects);
            self.finish_snapshot(effects);
        }
        at <= stored_chunks
    }

    /// The end slot of the newest snapshot; 0 if there is none. The next snapshot must end after this slot, and not
    /// after [`Replica::chosen`].
    pub fn compacted(&self) -> Slot {
        self.durable.snapshot_upto()
    }

    /// Completes the partial snapshot if all its chunks are stored, and makes it replace the previous
    /// snapshot. A snapshot from another replica supersedes every slot before its end, regardless of the
    /// log's entries for those slots.
    pub(super) fn finish_snapshot(&mut self, effects: &mut Effects<Self>) {
        let Some(partial) = &self.durable.partial else { return };
        if partial.next() < partial.of {
            return;
        }

        let upto = partial.upto;
        let is_ahead = upto > self.chosen();
        let cut = if is_ahead {
            // The snapshot is ahead of this replica's chosen prefix. The older log entries may not be chosen,
            // so there is no reason to keep them for other members.
            self.pins.clear();
            upto
        } else {
            self.pinned_cut(self.retained_from(upto))
        };

        self.write(Write::Snapshot { upto, cut }, effects);
        if is_ahead {
            self.chosen = upto;
            effects.publish(Notice::Installed { upto });
        }
    }

    /// The first slot to keep in the log after a snapshot that ends at `upto`, within the limits `retain` and
    /// `log_bytes`.
    pub(super) fn retained_from(&self, upto: Slot) -> Slot {
        let first = upto.0.saturating_sub(self.config.retain.into());
        let limit = u64::from(self.config.log_bytes);
        if limit == 0 {
            return Slot(first);
        }

        let slots = self.durable.log.iter_from(first).take_while(|(slot, _)| *slot < upto.0);
        let weights: Vec<_> = slots.map(|(slot, held)| (Slot(slot), slot_weight(held))).collect();

        // Keep the newest slots that fit.
        let mut first_kept = upto;
        let mut total = 0;
        for (slot, weight) in weights.into_iter().rev() {
            total += weight;
            if total > limit {
                break;
            }
            first_kept = slot;
        }
        first_kept
    }

    /// Handles a chunk of another replica's snapshot. A leader ignores the chunk, because it learns chosen
    /// slots from the votes for its own proposals.
    pub(super) fn receive_chunk(&mut self, from: NodeId, piece: Piece<S>, effects: &mut Effects<Self>) {
        if self.standing() == ReplicaRole::Leader || piece.upto <= self.chosen() {
            return;
        }

        // The index of the chunk that this replica needs next from that snapshot; `None` if it does not want the
        // snapshot.
        let next = self.next_chunk(from, &piece);
        if next != Some(piece.at) {
            // This replica already has the first chunks of the offered snapshot, perhaps from before a restart.
            if piece.at == 0 && next.is_some() {
                self.request_chunks(from, effects);
            }
            return;
        }

        let Piece { upto, at, of, chunk } = piece;
        if at == 0 && self.receiving().is_some() {
            effects.publish(Notice::StartedAnew { upto });
        }

        self.write(Write::Chunk { upto, at, of, chunk }, effects);
        self.finish_snapshot(effects);

        let is_installed = self.chosen() >= upto;
        let is_last_of_group = (at + 1).is_multiple_of(self.config.chunks.max(1));
        if is_installed {
            effects.barrier();
            effects.send(from, Message::CatchUp { from: self.chosen() });
        } else if is_last_of_group {
            self.request_chunks(from, effects);
        }
    }

    /// The index of the first chunk that this replica lacks of the offered snapshot. `None` if the offer should be
    /// ignored, because a newer snapshot is being received and the offer is not from the current leader.
    fn next_chunk(&self, from: NodeId, piece: &Piece<S>) -> Option<u32> {
        let Some(partial) = &self.durable.partial else { return Some(0) };
        if partial.upto == piece.upto && partial.of == piece.of {
            return Some(partial.next());
        }

        let replaces_partial = piece.upto >= partial.upto || self.leader() == Some(from);
        replaces_partial.then_some(0)
    }

    /// The partial snapshot, if it comes from another replica. Only such a snapshot can end after the chosen prefix.
    pub(super) fn receiving(&self) -> Option<&Partial<S>> {
        self.durable.partial.as_ref().filter(|partial| partial.upto > self.chosen())
    }

    /// Requests the next missing chunks, once the earlier ones are on disk. So the receiver's disk paces the transfer.
    pub(super) fn request_chunks(&self, to: NodeId, effects: &mut Effects<Self>) {
        if let Some(partial) = self.receiving() {
            let upto = partial.upto;
            let at = partial.next();
            effects.barrier();
            effects.send(to, Message::Fetch { from: self.chosen(), upto, at });
        }
    }

    /// Handles `Message::Fetch`: sends the requested snapshot's chunks from index `at` on. If this replica no
    /// longer has that snapshot, the member's catch-up starts over.
    pub(super) fn fetch(&mut self, to: NodeId, from: Slot, upto: Slot, at: u32, effects: &mut Effects<Self>) {
        // The request also reports that the member has the slots before `from`.
        self.note_held(to, from.min(self.chosen()), effects);

        let needs_compacted_slots = from.0 < self.durable.log.offset();
        if !needs_compacted_slots || self.snapshot_for(to, upto).is_none() {
            self.send_catch_up(to, from, effects);
            return;
        }

        if self.pinned(to) != Some(upto) {
            self.pin(to);
        }
        self.send_chunks(to, upto, at, effects);
    }

    /// Sends a member the first chunks of the snapshot that is kept (pinned) for its transfer. If nothing is
    /// pinned for the member yet, pins the newest snapshot first.
    pub(super) fn offer_snapshot(&mut self, to: NodeId, effects: &mut Effects<Self>) {
        if self.pinned(to).is_none() {
            self.pin(to);
        }
        let upto = self.pinned(to).unwrap_or(self.durable.snapshot_upto());
        self.send_chunks(to, upto, 0, effects);
    }

    /// Sends the chunks from index `at` to the end of that chunk's group. Chunks are sent in groups of
    /// `Config::chunks`, and the receiver requests each group separately.
    fn send_chunks(&mut self, to: NodeId, upto: Slot, at: u32, effects: &mut Effects<Self>) {
        let group_size = self.config.chunks.max(1);
        let next_group = (at / group_size).saturating_add(1);
        if self.is_repeated_catch_up(to, (upto, next_group)) {
            return;
        }
        let Some(snapshot) = self.snapshot_for(to, upto) else { return };

        let upto = snapshot.upto;
        let of = u32::try_from(snapshot.chunks.len()).unwrap_or(u32::MAX);
        let end = next_group.saturating_mul(group_size).min(of);
        for index in at..end {
            let chunk = snapshot.chunks[index as usize].clone();
            effects.send(to, Message::Snapshot { upto, at: index, of, chunk });
        }
    }
}
