//! Snapshot pinning. While a member receives a snapshot, the sender keeps that snapshot and the log after it, even if
//! the sender takes a newer snapshot. Otherwise each new snapshot would restart the transfer, which might never finish.
//!
//! A *pin* holds the snapshot and the log suffix that are kept for one member. It is created when the first
//! chunks are sent, and advances with the member's reported progress. It is released when the member has all
//! chosen slots. If the pinned log outweighs `Config::pin_bytes`, the pin that keeps the most is released
//! early; its member restarts the transfer and publishes `Notice::StartedAnew`. Pins do not survive a restart
//! of the sender.
//!
//! `pin.from` is the first slot kept for the member, and a `cut` is the first slot that survives a truncation.
//! `chosen` and `upto` are exclusive slot bounds: `self.chosen()` is this replica's first unchosen slot.

use super::message::{Chunk, Payload, Slot};
use super::state::{Pin, Replica, Snapshot, slot_weight};
use quorate_machine::NodeId;

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Pins the newest snapshot for a member that is about to receive it, so that a newer snapshot does not discard it.
    pub(super) fn pin(&mut self, member: NodeId) {
        if self.config.pin_bytes > 0
            && let Some(snapshot) = &self.durable.snapshot
        {
            let from = snapshot.upto;
            self.pins.insert(member, Pin { snapshot: Some(snapshot.clone()), from });
        }
    }

    /// The end slot of the snapshot that is kept (pinned) for the transfer to `member`, if any.
    pub(super) fn pinned(&self, member: NodeId) -> Option<Slot> {
        let pin = self.pins.get(&member)?;
        pin.snapshot.as_ref().map(|snapshot| snapshot.upto)
    }

    /// The snapshot that ends at `upto`, if it is the newest one or is kept for the transfer to `member`.
    pub(super) fn snapshot_for(&self, member: NodeId, upto: Slot) -> Option<&Snapshot<S>> {
        let pinned = self.pins.get(&member).and_then(|pin| pin.snapshot.as_ref());
        let newest = self.durable.snapshot.as_ref();
        [pinned, newest].into_iter().flatten().find(|snapshot| snapshot.upto == upto)
    }

    /// Handles a member's report that it has every slot before `upto`. The member's pin holds the snapshot and
    /// the log that it still needs, so the pin now keeps less. It is released once the member has caught up.
    pub(super) fn move_pin(&mut self, member: NodeId, upto: Slot) {
        let chosen = self.chosen();
        let Some(pin) = self.pins.get_mut(&member) else { return };

        if upto >= chosen {
            self.pins.remove(&member);
        } else if upto >= pin.from {
            // The member has installed the snapshot, and needs only the log after it.
            *pin = Pin { snapshot: None, from: upto };
        }
    }

    /// Lowers the log's truncation point `cut` to keep the slots that snapshot receivers still need (their
    /// pins). First releases any pin that would keep more log than `Config::pin_bytes` allows.
    pub(super) fn pinned_cut(&mut self, cut: Slot) -> Slot {
        let lowest = self.lowest_pinned_slot(cut);

        // Iterate in slot order, because a sequential scan of the log is much faster than a search for each slot.
        let slots = || self.durable.log.iter_from(lowest.0).take_while(|(slot, _)| *slot < cut.0);
        let mut pinned_weight: u64 = slots().map(|(_, held)| slot_weight(held)).sum();

        // Give up the oldest slots until the rest is within the limit.
        let mut first_kept = lowest;
        for (slot, held) in slots() {
            if pinned_weight <= u64::from(self.config.pin_bytes) {
                break;
            }
            pinned_weight -= slot_weight(held);
            first_kept = Slot(slot + 1);
        }

        self.pins.retain(|_, pin| pin.from >= first_kept);
        self.lowest_pinned_slot(cut)
    }

    /// The first slot that any pin keeps, or `limit` if that is lower.
    fn lowest_pinned_slot(&self, limit: Slot) -> Slot {
        self.pins.values().map(|pin| pin.from).fold(limit, Slot::min)
    }
}
