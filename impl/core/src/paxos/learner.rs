//! The learner: tracks the contiguous chosen prefix of the log, announces it in order, and catches up.
//!
//! `self.chosen()` is this replica's first unchosen slot, and so the exclusive end of its prefix. A parameter
//! `chosen` is the same bound at the sender of a message. `upto` is exclusive too. `heard` is a ballot that was
//! seen but not promised. A *barrier* holds later messages back until the earlier writes are on disk.

use super::message::{Ballot, Chunk, Entry, Message, Notice, Payload, ReplicaRole, Slot};
use super::state::{Replica, Write};
use crate::batch::Batch;
use quorate_machine::{Effects, NodeId, Weigh};

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Handles `Message::Commit`: the leader of `ballot` is alive, and every slot before `chosen` is chosen.
    pub(super) fn commit(&mut self, from: NodeId, ballot: Ballot, chosen: Slot, effects: &mut Effects<Self>) {
        if ballot < self.promised() {
            self.reject(from, effects);
            return;
        }

        self.observe_ballot(ballot, effects);

        // Follow this leader, although a higher ballot was heard of. Either that ballot's owner never became
        // leader, or it will send another message.
        if ballot > self.promised() && ballot < self.heard {
            self.heard = ballot;
            self.is_heard_stale = false;
        }

        // If the leader of the promised ballot is still active, follow it. A higher ballot that was heard of
        // has either failed, or its owner will send another message.
        if ballot == self.promised() || ballot == self.heard {
            self.is_heard_stale = ballot < self.heard;
        }

        self.note_leader();
        // Until the replica is admitted, the timer repeats its request to vote, which heartbeats must not hold off.
        if self.standing() == ReplicaRole::Follower && self.is_admitted() {
            self.restart_election_timer(effects);
        }

        self.learn_from_votes(ballot, chosen, effects);
        self.request_missing(from, chosen, effects);
    }

    /// Learns the slots before `chosen` in which this replica voted at `ballot`. Those votes hold the chosen
    /// values, because a ballot proposes one value per slot. A vote at another ballot may hold a different value.
    pub(super) fn learn_from_votes(&mut self, ballot: Ballot, chosen: Slot, effects: &mut Effects<Self>) {
        if chosen <= self.chosen() {
            return;
        }

        // The end of the unbroken run of votes at `ballot` that follows the local prefix.
        let upto = self.durable.voted_upto(ballot, self.chosen()).min(chosen);
        if upto > self.chosen() {
            self.choose(upto, effects);
        }
    }

    /// Marks the log's values before `upto` as chosen, and announces them.
    pub(super) fn choose(&mut self, upto: Slot, effects: &mut Effects<Self>) {
        let first = std::mem::replace(&mut self.chosen, upto);
        self.announce(first, effects);

        // Recording the chosen prefix only speeds up a restart, so it is written at intervals.
        let interval = u64::from(self.config.chosen_every);
        if interval > 0 && upto.since(self.durable.chosen) >= interval {
            self.write(Write::Chosen(upto), effects);
        }
    }

    /// Sends a lagging member the chosen values from slot `from` on, or a snapshot if those slots are compacted.
    pub(super) fn send_catch_up(&mut self, to: NodeId, from: Slot, effects: &mut Effects<Self>) {
        if from.0 < self.durable.log.offset() {
            self.offer_snapshot(to, effects);
            return;
        }
        // The chunk group 0 stands for log entries, as opposed to a snapshot.
        if from >= self.chosen() || self.is_repeated_catch_up(to, (from, 0)) {
            return;
        }

        let entries = self.catch_up_entries(from);
        let upto = from.after(entries.len());
        effects.send(to, Message::Learn { first: from, entries, chosen: self.chosen() });
        self.note_progress(to, upto, effects);
    }

    /// The chosen entries from slot `from` on, as many as fit into one message. Returns at least one, if any exists.
    pub(super) fn catch_up_entries(&self, from: Slot) -> Batch<Entry<C>> {
        let max_entries = self.config.chunk.max(1) as usize;
        let max_bytes = u64::from(self.config.message_bytes);
        let end = self.chosen().min(from.after(max_entries));

        let mut weight = 0;
        let entries = (from.0..end.0).map_while(|slot| {
            let entry = self.durable.entry(Slot(slot))?;
            let is_first = weight == 0;
            weight += entry.value.weight();

            let fits = is_first || max_bytes == 0 || weight <= max_bytes;
            fits.then_some(entry)
        });
        entries.collect()
    }

    /// Handles chosen values from another replica. A leader ignores them. Either it will learn those slots
    /// from the votes for its own proposals, or it has been deposed and will soon step down.
    pub(super) fn learn(
        &mut self,
        from: NodeId,
        first: Slot,
        entries: Batch<Entry<C>>,
        chosen: Slot,
        effects: &mut Effects<Self>,
    ) {
        let start = self.chosen();
        let already_known = usize::try_from(start.since(first)).unwrap_or(usize::MAX);
        let extends_prefix = first <= start && already_known < entries.len();
        if self.standing() == ReplicaRole::Leader || !extends_prefix {
            return;
        }

        let entries =
            if already_known == 0 { entries } else { entries[already_known..].iter().cloned().collect() };
        self.chosen = start.after(entries.len());
        self.write(Write::Learned { first: start, entries }, effects);
        self.announce(start, effects);
        self.request_missing(from, chosen, effects);

        let is_caught_up = self.standing() == ReplicaRole::Follower && self.chosen() >= chosen;
        // Only flow control (`peer_window`) and the log kept for snapshot receivers (`pin_bytes`) need the report.
        if is_caught_up && (self.config.peer_window > 0 || self.config.pin_bytes > 0) {
            // Learned slots are not acknowledged by votes. So report progress by requesting the next slot.
            effects.barrier();
            effects.send(from, Message::CatchUp { from: self.chosen() });
        }
    }

    /// Asks replica `from` for the slots before `chosen` that this replica lacks. `from` knows them to be chosen.
    ///
    /// The missing slots are `self.chosen()..chosen`: from the end of the local chosen prefix to the end of the
    /// peer's.
    pub(super) fn request_missing(&mut self, from: NodeId, chosen: Slot, effects: &mut Effects<Self>) {
        if self.chosen() >= chosen {
            return;
        }

        // If a peer's snapshot is partly received, ask for its next chunks instead of log entries.
        if self.receiving().is_some() {
            self.request_chunks(from, effects);
        } else {
            // With flow control, the leader takes the request as a report of what is on this disk.
            if self.config.peer_window > 0 {
                effects.barrier();
            }
            // The first `from` is the peer. The message's field `from` is a slot: the first one that is missing.
            effects.send(from, Message::CatchUp { from: self.chosen() });
        }
    }

    /// Publishes the chosen values from slot `first` on to the local process.
    pub(super) fn announce(&mut self, mut first: Slot, effects: &mut Effects<Self>) {
        let chosen = self.chosen();
        while first < chosen
            && let Some(run) = self.durable.log.run_at(first.0)
        {
            // A run is a batch of consecutive slots. Publish its part within `first..chosen`.
            let upto = run.end().min(chosen.0);
            let start = (first.0 - run.first) as usize;
            let end = (upto - run.first) as usize;

            let values = run.values.part(start..end);
            effects.publish(Notice::Chosen { first, values });
            first = Slot(upto);
        }
    }
}
