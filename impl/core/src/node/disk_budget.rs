//! Decides which entries a node writes to its own disk, so that they leave room for its next snapshot.
//!
//! Only a snapshot frees the space of the log. It needs room for the state, and for a second copy of the entries
//! after it, which its checkpoint repeats. An election may write the unexecuted entries once more. So an entry is
//! written only while three times its size is spare. Otherwise the node begins a snapshot, and
//! [holds the entry](super::overflow) or drops it. The sender repeats what is dropped.
//!
//! A vote behind a gap in the log cannot execute, so no snapshot frees it. Such votes may take only a quarter of the room.
//! The rest is for the entries that fill the gap.
//!
//! The rule has two exceptions, without which a node could wait for ever:
//!
//! * The *next* entry, without which no other can execute, is written whenever it fits and no snapshot would help.
//! * If another program has taken the room for a snapshot, entries may use what is left, down to a small *floor*.
//!   The [admission](super::admission) then lets only deletes and the like into the log.
//!
//! A node is *starved* while it drops an entry that no snapshot makes room for.

use super::Node;
use super::disk_space::DiskSpace;
use super::entry::Entry;
use super::message::LogMessage;
use super::snapshot::Chunk;
use crate::batch::Batch;
use crate::paxos::{self, Ballot, ReplicaRole, Slot};
use quorate_machine::{NodeId, Weigh};
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct DiskBudget {
    /// The last measurement, adjusted by the node's writes since; `None` if the disk is not measured.
    space: Option<DiskSpace>,
    /// The weight of entries that may be written before the node must count again.
    allowance: u64,
    /// The weight of the entries that the disk holds beside its snapshot, including those written twice.
    logged: u64,
    /// The tick until which the node counts as starved.
    starved_until: u64,
    /// Set when a snapshot turns out too large for the disk. Holds the state's approximate size and the
    /// disk's free space at that time, both in bytes.
    too_large: Option<(u64, u64)>,
}

impl DiskBudget {
    pub(super) fn note_measurement(&mut self, space: DiskSpace) {
        self.space = Some(space);
        self.allowance = 0;
    }

    pub(super) fn end_starvation(&mut self) {
        self.starved_until = 0;
    }

    /// Counts the entries in `write` as used space.
    pub(super) fn charge(&mut self, write: &paxos::Write<Entry, Chunk>) {
        if let Some(space) = &mut self.space {
            let weight = entry_weight(write);
            *space = space.after_writing(weight);
            self.logged += weight;
        }
    }

    fn spend(&mut self, weight: u64) -> bool {
        let fits = weight <= self.allowance;
        if fits {
            self.allowance -= weight;
        }
        fits
    }
}

/// The weight of the entries in a record.
pub(super) fn entry_weight(write: &paxos::Write<Entry, Chunk>) -> u64 {
    match write {
        paxos::Write::Accept { values, .. } => values.iter().map(Weigh::weight).sum(),
        paxos::Write::Learned { entries, .. } => entries.iter().map(|entry| entry.value.weight()).sum(),
        _ => 0,
    }
}

impl Node {
    pub(super) fn start_budget(&mut self) {
        if let Some(space) = self.config.disk_space {
            self.budget.note_measurement(space);
            self.budget.logged = self.log_weight_from(self.replica.compacted());
        }
    }

    /// Counts the space that a checkpoint frees. A snapshot of the node's own state is no larger than the files
    /// that it replaces, but one from a peer may be.
    pub(super) fn credit_checkpoint(&mut self, is_from_peer: bool) {
        let Some(space) = self.budget.space else { return };
        self.budget.logged = self.log_weight_from(self.replica.compacted());
        self.budget.allowance = 0;

        let files = self.state.weight() + self.budget.logged;
        self.budget.space = Some(space.with_used(if is_from_peer { files } else { files.min(space.used) }));
    }

    pub(super) fn is_starved(&self) -> bool {
        self.now < self.budget.starved_until
    }

    /// Whether only the floor is left, which the node keeps for promises and its program's own files.
    pub(super) fn has_reached_floor(&self) -> bool {
        self.budget.space.is_some_and(|space| space.free < self.config.disk_floor_bytes())
    }

    /// Reserves space for a command that this leader is about to propose. Returns false if it must wait.
    pub(super) fn take_space(&mut self, command: &impl Weigh) -> bool {
        if self.budget.space.is_none() {
            return true;
        }

        let weight = command.weight();
        self.budget.spend(weight) || {
            let is_next = self.unexecuted_weight() + self.unproposed_weight() == 0;
            self.take_scarce_space([weight], is_next) == 1
        }
    }

    /// Reserves space for what a Paxos message makes this node write, and cuts the message to the entries that fit.
    /// Returns false if it must be dropped.
    pub(super) fn take_space_for(&mut self, sender: NodeId, message: &mut LogMessage) -> bool {
        if self.budget.space.is_none() {
            return true;
        }

        match message {
            paxos::Message::Accept { ballot, first, values, .. }
                if self.would_crowd_out_gap(*ballot, *first, values) =>
            {
                false
            }
            paxos::Message::Accept { ballot, first, values, chosen, .. } => {
                let proposed = values.len();
                let fits = self.has_voted(*ballot, *first, proposed)
                    || self.take_space_for_prefix(*first, values, Weigh::weight);

                // The replica drops a proposal that ends before the chosen slots do.
                if values.len() < proposed {
                    *chosen = (*chosen).min(first.after(values.len()));
                }
                fits
            }
            // The replica ignores chosen entries behind a gap.
            paxos::Message::Learn { first, entries, .. } if *first <= self.replica.chosen() => {
                self.take_space_for_prefix(*first, entries, |entry| entry.value.weight())
            }
            paxos::Message::Promise { ballot, first, accepted, .. } => {
                let weight = self.replica.weight_to_adopt(*ballot, *first, accepted);
                self.budget.spend(weight) || self.take_scarce_space([weight], true) == 1
            }
            paxos::Message::Snapshot { upto, at: 0, .. } if *upto > self.replica.chosen() => {
                self.take_space_for_snapshot(sender)
            }
            _ => true,
        }
    }

    /// Whether a proposal lies behind a gap, and would take the room that the missing entries need.
    fn would_crowd_out_gap(&self, ballot: Ballot, first: Slot, values: &[impl Weigh]) -> bool {
        let Some(room) = self.lasting_room() else { return false };

        // An entry needs three times its size, so this is three quarters of what fits after a snapshot.
        let needed = room / 4 + values.iter().map(Weigh::weight).sum::<u64>();
        self.budget.allowance < needed
            && self.replica.durable().voted_upto(ballot, self.replica.chosen()) < first
            && self.count_allowance() < needed
    }

    /// Whether a proposal is a retransmission, which needs no write.
    fn has_voted(&self, ballot: Ballot, first: Slot, count: usize) -> bool {
        let end = first.after(count);
        let disk = self.replica.durable();
        end <= disk.end() && disk.voted_upto(ballot, first.max(self.replica.chosen())) >= end
    }

    /// Cuts `batch`, which begins at the slot `first`, to the entries that fit. Dropping all of it would not help,
    /// because the sender would repeat the same batch.
    fn take_space_for_prefix<T>(
        &mut self,
        first: Slot,
        batch: &mut Batch<T>,
        weigh: impl Fn(&T) -> u64,
    ) -> bool {
        // Chosen slots are not written again.
        let chosen = self.replica.chosen();
        let known = chosen.since(first).min(batch.len() as u64) as usize;
        let weights = batch[known..].iter().map(&weigh);
        if self.budget.spend(weights.clone().sum()) {
            return true;
        }

        let count = self.take_scarce_space(weights, first <= chosen);
        if count > 0 {
            *batch = batch.part(0..known + count);
        }
        count > 0
    }

    /// Counts again, and returns how many of the entries with these weights may be written. `is_next` says whether no
    /// other entry can execute before the first of them is written.
    fn take_scarce_space(&mut self, weights: impl IntoIterator<Item = u64>, is_next: bool) -> usize {
        self.budget.allowance = self.count_allowance();

        let mut weights = weights.into_iter();
        let Some(first) = weights.next() else { return 0 };
        if self.budget.spend(first) {
            1 + weights.take_while(|weight| self.budget.spend(*weight)).count()
        } else {
            usize::from(self.take_last_space(first, is_next))
        }
    }

    fn count_allowance(&self) -> u64 {
        let Some(space) = self.budget.space else { return u64::MAX };
        let unexecuted = self.unexecuted_weight();

        let snapshot = match &self.capture {
            Some(capture) => Some(capture.state.weight() + self.log_weight_from(capture.state.applied())),
            None if self.is_receiving() => Some(self.needed_bytes() + unexecuted),
            // The next snapshot will be smaller, and the deletes can only be reached through the entries before them.
            None if self.expects_deletes() => None,
            None => self.lasting_room().map(|_| self.state.weight() + unexecuted),
        };

        let beside_snapshot = snapshot.map_or(u64::MAX, |bytes| space.spare_beside(bytes + unexecuted) / 3);
        beside_snapshot
            .min(space.room_for_delete(self.config.disk_floor_bytes()))
            .saturating_sub(self.unproposed_weight())
    }

    /// Decides about an entry that exceeds the allowance.
    fn take_last_space(&mut self, weight: u64, is_next: bool) -> bool {
        let Some(space) = self.budget.space else { return true };
        self.budget.allowance = 0;
        self.capture_for_room();

        // This node need not give up its next snapshot for an entry that a majority can hold without it.
        let fits_after_snapshot = self.lasting_room().is_some_and(|room| weight <= room / 4);
        if !fits_after_snapshot && self.room.capacity.is_some_and(|capacity| weight <= capacity.write) {
            self.hand_over_for_room();
            self.starve();
            return false;
        }

        if self.capture.is_some() || !is_next {
            return false;
        }

        let incoming = if self.is_receiving() { self.needed_bytes() } else { 0 };
        let fits = weight + incoming + self.config.disk_floor_bytes() <= space.free;
        if !fits {
            // After a sudden fill, the reserves of the other voters may still hold a command that has its number.
            if self.room.capacity.is_some_and(|capacity| weight / 2 <= capacity.delete) {
                self.hand_over_for_room();
            }
            self.starve();
        }
        fits
    }

    /// Whether the disk has room for the snapshot that `sender` begins to send.
    fn take_space_for_snapshot(&mut self, sender: NodeId) -> bool {
        let (Some(space), Some(report)) = (self.budget.space, self.space_report(sender)) else { return true };
        self.budget.allowance = 0;

        // Both figures are upper bounds. The first is too high for small records, and the second for a long log.
        let bytes = report.peak.min(report.space.used);
        let fits = bytes + self.config.disk_floor_bytes() <= space.free;
        if !fits {
            self.capture_for_room();
            self.starve();
        }
        fits
    }

    /// A leader is never starved, because it can still commit smaller commands.
    fn starve(&mut self) {
        if self.replica.standing() != ReplicaRole::Leader {
            self.budget.starved_until = self.now + u64::from(self.config.ready_ticks);
        }
    }

    /// Begins a snapshot, if that frees a useful amount of space.
    fn capture_for_room(&mut self) {
        let freed = self.budget.logged.saturating_sub(self.unexecuted_weight());
        let is_useful = freed > self.lasting_room().unwrap_or(0) / 8;
        let is_possible = self.capture.is_none() && !self.is_receiving();
        if is_useful && is_possible && self.has_room_for_snapshot() {
            self.begin_capture();
        }
    }

    /// The space for entries that each snapshot restores. `None` if no snapshot fits, or if it would restore so
    /// little that the node would do nothing but write snapshots.
    pub(super) fn lasting_room(&self) -> Option<u64> {
        let state = self.state.weight();
        let space = self.budget.space.filter(|space| state <= space.room_for_snapshot())?;
        Some(space.lasting_room(state)).filter(|room| *room > state / 32)
    }

    /// Whether a snapshot of the current state fits on the disk. The check first uses `State::weight`, a
    /// cheap estimate that is too high for small records. If the estimate does not fit, the check computes
    /// the exact encoded size, which is costly. If that size does not fit either, the answer is cached until
    /// the estimate has shrunk or the free space has grown by about 6 %.
    pub(super) fn has_room_for_snapshot(&mut self) -> bool {
        let Some(space @ DiskSpace { free, .. }) = self.budget.space else { return true };

        // The checkpoint repeats the unexecuted entries. A command that is not proposed yet needs both copies.
        let entries = self.unexecuted_weight() + 2 * self.unproposed_weight();
        let available = space.room_for_snapshot().saturating_sub(entries);

        let weight = self.state.weight();
        if weight <= available {
            return true;
        }
        if self.budget.too_large.is_some_and(|(old_weight, old_free)| {
            weight >= old_weight / 16 * 15 && free / 17 * 16 <= old_free
        }) {
            return false;
        }

        let bytes = postcard::serialized_size(&self.state.to_snapshot());
        let fits = bytes.is_ok_and(|bytes: usize| bytes as u64 <= available);
        self.budget.too_large = (!fits).then_some((weight, free));
        fits
    }

    /// Whether a part of a peer's snapshot is on the disk.
    fn is_receiving(&self) -> bool {
        self.replica.durable().partial.as_ref().is_some_and(|partial| partial.upto > self.replica.chosen())
    }

    fn unexecuted_weight(&self) -> u64 {
        self.log_weight_from(self.state.applied())
    }

    fn log_weight_from(&self, first: Slot) -> u64 {
        let slots = self.replica.durable().log.iter_from(first.0);
        slots.filter_map(|(_, held)| held).map(|(_, value)| value.weight()).sum()
    }
}
