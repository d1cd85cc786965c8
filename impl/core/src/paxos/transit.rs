//! Suppresses Paxos retransmissions of entries and snapshot chunks that are still in transit.
//!
//! Paxos retransmits any data that is not acknowledged in time, which multiplies the traffic on a slow link.
//! So a host remembers what it has sent to each peer, and drops retransmissions of that data. Instead it
//! sends a small *marker* message, which follows the data on the same link. The peer replies to the marker
//! after it has acknowledged the data. If Paxos still retransmits after that reply, the data was really lost,
//! and is sent again. No timeout is involved.
//!
//! Until that reply, the leader goes on sending the peer new proposals, so a slow disk does not starve its clients.
//!
//! Paxos sees a suppressed retransmission as a lost message, so safety is unaffected. If a link reorders
//! messages, some data is sent twice.

use super::message::{Ballot, Message, Slot, Value};
use super::state::Replica;
use quorate_machine::{NodeId, Plain};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::ops::Range;

/// The maximum number of in-transit ranges that are remembered for one peer and one kind of data. Data in
/// older ranges may be sent twice.
const MAX_RANGES: usize = 256;

/// The data in transit to one peer. Entries and snapshot chunks may travel on different connections, so each
/// kind is tracked in a separate `Lane`, with its own sequence of marker messages.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Lanes {
    /// The log slots in transit. `term` has the configuration number and the promised ballot under which they
    /// were sent, and the slots are forgotten when either changes.
    pub(crate) entries: Lane,
    term: (u64, Ballot),
    /// The slot after the last proposal that was sent in `term`.
    proposed: Slot,
    /// The indices of the chunks in transit. They belong to the snapshot that ends at the slot `snapshot`.
    pub(crate) chunks: Lane,
    snapshot: Slot,
}

/// The numbered data of one kind that is in transit to one peer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Lane {
    /// The ranges in transit, oldest first, each with the sequence number of the last marker message sent
    /// before that range.
    ranges: VecDeque<(Range<u64>, u64)>,
    last_marker: u64,
    /// Whether to send a marker message at the next tick. Set when a retransmission is suppressed, because
    /// only the reply to a marker shows that the original data is no longer in transit.
    is_marker_due: bool,
}

impl Lane {
    /// Returns the first subrange of `wanted` that is not in transit. If all of `wanted` is in transit,
    /// schedules a marker and returns `None`.
    fn first_unsent(&mut self, mut wanted: Range<u64>) -> Option<Range<u64>> {
        while let Some((sent, _)) = self.ranges.iter().find(|(sent, _)| sent.contains(&wanted.start)) {
            wanted.start = sent.end;
        }
        for (sent, _) in &self.ranges {
            if wanted.contains(&sent.start) {
                wanted.end = sent.start;
            }
        }

        if wanted.is_empty() {
            self.is_marker_due = true;
            return None;
        }
        Some(wanted)
    }

    fn record(&mut self, sent: Range<u64>) {
        if let Some((newest, marker)) = self.ranges.back_mut()
            && newest.end == sent.start
            && *marker == self.last_marker
        {
            newest.end = sent.end;
            return;
        }

        if self.ranges.len() == MAX_RANGES {
            self.ranges.pop_front();
        }
        self.ranges.push_back((sent, self.last_marker));
    }

    /// Returns false if all of `range` is already in transit. Otherwise records `range` as sent, and returns
    /// true.
    pub(crate) fn admit(&mut self, range: Range<u64>) -> bool {
        let is_new = self.first_unsent(range.clone()).is_some();
        if is_new {
            self.record(range);
        }
        is_new
    }

    /// Returns the sequence number of the marker message to send, if one is due. The sequence number advances
    /// only if new data was sent since the previous marker. A stalled peer therefore gets the same marker
    /// repeatedly, which bounds the number of distinct replies that it queues.
    pub(crate) fn take_marker(&mut self) -> Option<u64> {
        if !std::mem::take(&mut self.is_marker_due) {
            return None;
        }

        let (_, marker) = self.ranges.back()?;
        self.last_marker = marker + 1;
        Some(self.last_marker)
    }

    /// Handles the reply to a marker: the data that was sent before that marker is no longer in transit.
    pub(crate) fn settle(&mut self, answered: u64) {
        self.ranges.retain(|(_, marker)| *marker >= answered);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.ranges.is_empty()
    }

    pub(crate) fn clear(&mut self) {
        self.ranges.clear();
    }
}

impl Lanes {
    /// Whether this slot was sent in `term`, and may still arrive or be acknowledged. If so, schedules a marker, whose
    /// reply ends that uncertainty.
    pub(crate) fn awaits(&mut self, term: (u64, Ballot), slot: Slot) -> bool {
        self.term == term && self.entries.first_unsent(slot.0..slot.0 + 1).is_none()
    }

    /// Whether to send the message. A `Learn` message is trimmed to the entries that are not already in
    /// transit. `term` has the sender's configuration number and its promised ballot.
    pub(crate) fn admit<C, S>(
        &mut self,
        term: (u64, Ballot),
        message: &mut Message<C, S>,
        is_stop: impl Fn(&C) -> bool,
    ) -> bool {
        if self.term != term {
            self.term = term;
            self.proposed = Slot(0);
            self.entries.clear();
        }

        match message {
            Message::Accept { first, values, chosen, .. } => {
                let end = first.after(values.len());

                // While any entries are in transit to this peer, drop retransmissions of chosen proposals.
                // When one proposal is lost, Paxos retransmits it and all later proposals. Only the first of
                // these retransmissions is needed, because it makes the peer request all the chosen entries
                // that it lacks.
                if end <= self.proposed.min(*chosen) && !self.entries.ranges.is_empty() {
                    self.entries.is_marker_due = true;
                    return false;
                }

                self.proposed = self.proposed.max(end);
                self.entries.admit(first.0..end.0)
            }
            Message::Learn { first, entries, .. } => {
                // The peer discards the entries after a stop entry (a membership change), and requests them
                // again in its next configuration. So those entries must not count as in transit.
                let is_stop = |value: &Value<C>| matches!(value, Value::Command(command) if is_stop(command));
                let stop = entries.iter().position(|entry| is_stop(&entry.value));
                let slots = first.0..first.after(stop.map_or(entries.len(), |index| index + 1)).0;
                let Some(unsent) = self.entries.first_unsent(slots) else { return false };

                // If the first entries of the message are omitted because they are in transit, send a marker
                // to find out whether they arrived. The peer cannot use the later entries without the omitted
                // entries.
                self.entries.is_marker_due |= unsent.start > first.0;
                *entries = entries.part((unsent.start - first.0) as usize..(unsent.end - first.0) as usize);
                *first = Slot(unsent.start);
                self.entries.record(unsent);
                true
            }
            Message::Snapshot { upto, at, .. } => {
                if self.snapshot != *upto {
                    self.snapshot = *upto;
                    self.chunks.ranges.clear();
                }

                let index = u64::from(*at);
                self.chunks.admit(index..index + 1)
            }
            _ => true,
        }
    }
}

impl<C: Plain, S: Plain> Replica<C, S> {
    /// Whether `to` is an observer, and the message carries entries up to the newest chosen slot. That is true
    /// for a message with newly chosen entries, and also for the last message of a catch-up.
    pub(crate) fn is_push_to_observer(&self, to: NodeId, message: &Message<C, S>) -> bool {
        let Message::Learn { first, entries, chosen } = message else { return false };

        let is_observer = !self.config().members().votes(to);
        is_observer && first.after(entries.len()) == *chosen
    }
}
