//! Compaction in memory: the replica takes a snapshot and truncates its log, but writes neither to its disk.
//!
//! The disk keeps its older snapshot and the whole log after that. So a crash only undoes the compaction, and the
//! replica recovers the same votes and the same chosen prefix.

use super::message::{Chunk, Payload, Slot};
use super::state::{Replica, Snapshot, Write};
use quorate_machine::Effects;

/// The growth of the log, in bytes, that calls for a snapshot: a percentage of the state's size, and at least `least`.
/// That keeps the amortized cost of snapshots for each entry constant as the state grows.
pub(crate) fn snapshot_threshold(state_bytes: u64, percent: u32, least: u64) -> u64 {
    (state_bytes / 100 * u64::from(percent)).max(least).max(1)
}

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Replaces the snapshot in memory by a newer one of chosen slots. The old one is dropped before `take_snapshot`
    /// runs, so that the caller's state shares no memory with it then.
    pub(crate) fn compact_in_memory(
        &mut self,
        take_snapshot: impl FnOnce() -> Snapshot<S>,
        effects: &mut Effects<Self>,
    ) {
        self.record_chosen(effects);

        self.durable.snapshot = None;
        let upto = self.durable.snapshot.insert(take_snapshot()).upto;

        let needed_from = self.retained_from(upto).min(self.first_slot_that_a_member_lacks());
        let cut = self.pinned_cut(needed_from);
        self.durable.log.cut(cut.0);
    }

    /// The first slot of a leader's log from which a member can still catch up. Keeping it until the next snapshot
    /// on disk spares a member that has paused the transfer of a large state.
    fn first_slot_that_a_member_lacks(&self) -> Slot {
        let Some(leader) = self.leading() else { return Slot::LIMIT };
        let lacking = leader.peers.iter().map(|progress| progress.holds);
        lacking.filter(|slot| slot.0 >= self.durable.log.offset()).min().unwrap_or(Slot::LIMIT)
    }

    /// Like [`Replica::capture`], for chunk `at` of the snapshot that [`Replica::compact_in_memory`] has taken.
    pub(crate) fn persist_chunk(&mut self, at: u32, effects: &mut Effects<Self>) -> bool {
        let Some(Snapshot { upto, chunks }) = &self.durable.snapshot else { return false };
        let of = chunks.len() as u32;

        // The disk has one partial snapshot at most, and a newer one from a peer takes precedence.
        let is_next = match &self.durable.partial {
            Some(partial) if at == 0 => partial.upto <= *upto,
            Some(partial) => partial.expects(*upto, at, of),
            None => at == 0,
        };
        if is_next {
            let chunk = Write::Chunk { upto: *upto, at, of, chunk: chunks[at as usize].clone() };
            self.write(chunk, effects);
            self.finish_snapshot(effects);
        }
        is_next
    }
}
