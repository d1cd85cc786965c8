//! Suppresses Paxos retransmissions of entries and snapshot chunks that are still in transit.
//!
//! Paxos retransmits any data that is not acknowledged in time, which multiplies the traffic on a slow link.
//! So a node remembers what it has sent to each peer, and drops retransmissions of that data. Instead it
//! sends a small *marker* message, which follows the data on the same link. The peer replies to the marker
//! after it has acknowledged the data. If Paxos still retransmits after that reply, the data was really lost,
//! and is sent again. No timeout is involved.
//!
//! Paxos sees a suppressed retransmission as a lost message, so safety is unaffected. If a link reorders
//! messages, some data is sent twice.

use super::message::{LogMessage, Marker, Peer};
use super::{Entry, Node};
use crate::paxos::{Ballot, Message, Slot, Value};
use quorate_machine::{Effects, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

/// The first version of the message format that supports marker messages.
const MARKER_FORMAT: u32 = 2;

/// The maximum number of in-transit ranges that are remembered for one peer and one kind of data. Data in
/// older ranges may be sent twice.
const MAX_RANGES: usize = 256;

/// The data in transit to each connected peer that supports marker messages.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Transit {
    peers: BTreeMap<NodeId, Lanes>,
}

/// The data in transit to one peer. Entries and snapshot chunks may travel on different connections, so each
/// kind is tracked in a separate `Lane`, with its own sequence of marker messages.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Lanes {
    /// The log slots in transit. `term` has the configuration number and the promised ballot under which they
    /// were sent, and the slots are forgotten when either changes.
    entries: Lane,
    term: (u64, Ballot),
    /// The slot after the last proposal that was sent in `term`.
    proposed: Slot,
    /// The indices of the chunks in transit. They belong to the snapshot that ends at the slot `snapshot`.
    chunks: Lane,
    snapshot: Slot,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Lane {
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
    fn admit(&mut self, range: Range<u64>) -> bool {
        let is_new = self.first_unsent(range.clone()).is_some();
        if is_new {
            self.record(range);
        }
        is_new
    }

    /// Returns the sequence number of the marker message to send, if one is due. The sequence number advances
    /// only if new data was sent since the previous marker. A stalled peer therefore gets the same marker
    /// repeatedly, which bounds the number of distinct replies that it queues.
    fn take_marker(&mut self) -> Option<u64> {
        if !std::mem::take(&mut self.is_marker_due) {
            return None;
        }

        let (_, marker) = self.ranges.back()?;
        self.last_marker = marker + 1;
        Some(self.last_marker)
    }
}

impl Lanes {
    /// Whether to send the message. A `Learn` message is trimmed to the entries that are not already in
    /// transit.
    fn admit(&mut self, message: &mut LogMessage) -> bool {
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
                let is_stop =
                    |value: &Value<Entry>| matches!(value, Value::Command(entry) if entry.stop().is_some());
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

impl Transit {
    /// Forgets the data in transit to a peer that has just connected or disconnected, because that data is
    /// lost. `format` is the version of the message format that the peer supports, or `None` after a
    /// disconnect.
    pub(super) fn reset(&mut self, peer: NodeId, format: Option<u32>) {
        if format >= Some(MARKER_FORMAT) {
            self.peers.insert(peer, Lanes::default());
        } else {
            self.peers.remove(&peer);
        }
    }

    pub(super) fn send_markers(&mut self, effects: &mut Effects<Node>) {
        for (peer, lanes) in &mut self.peers {
            for (lane, is_bulk) in [(&mut lanes.entries, false), (&mut lanes.chunks, true)] {
                if let Some(number) = lane.take_marker() {
                    effects.send(*peer, Peer::Marker(Marker { number, is_bulk }).into());
                }
            }
        }
    }

    /// Handles the reply to a marker: the data that was sent before that marker is no longer in transit.
    pub(super) fn settle(&mut self, peer: NodeId, answered: Marker) {
        if let Some(lanes) = self.peers.get_mut(&peer) {
            let lane = if answered.is_bulk { &mut lanes.chunks } else { &mut lanes.entries };
            lane.ranges.retain(|(_, marker)| *marker >= answered.number);
        }
    }
}

impl Node {
    /// Sends a Paxos message to `replica`, omitting any data that is already in transit to it.
    pub(super) fn send_once(&mut self, replica: NodeId, mut message: LogMessage) {
        let peer = self.cluster.node_of(replica);

        // A non-voting peer ignores proposals, and fetches entries once they are chosen. So drop the
        // proposals that are already chosen. Send the other proposals, without recording them as in transit,
        // because the peer may become a voter in time to accept them.
        if let Message::Accept { first, values, chosen, .. } = &message
            && self.peer_health(peer).is_some_and(|health| !health.votes)
        {
            if first.after(values.len()) > *chosen {
                self.send_paxos(replica, message);
            }
            return;
        }

        // Suppress retransmissions only to a peer that has passed the audit (the check for lost disk writes).
        // Until the two nodes have exchanged their first audit messages, the peer discards Paxos messages, so
        // retransmissions must get through.
        if self.trusts(peer)
            && let Some(lanes) = self.transit.peers.get_mut(&peer)
        {
            let term = (self.cluster.configuration(), self.replica.promised());
            if lanes.term != term {
                lanes.term = term;
                lanes.proposed = Slot(0);
                lanes.entries.ranges.clear();
            }

            if !lanes.admit(&mut message) {
                return;
            }
        }

        self.send_paxos(replica, message);
    }

    /// Whether `replica` is an observer, and the message carries entries up to the newest chosen slot. That
    /// is true for a message with newly chosen entries, and also for the last message of a catch-up.
    pub(super) fn is_push_to_observer(&self, replica: NodeId, message: &LogMessage) -> bool {
        let Message::Learn { first, entries, chosen } = message else { return false };

        let is_observer = !self.replica.config().members().votes(replica);
        is_observer && first.after(entries.len()) == *chosen
    }

    /// Makes the leader resend proposals from the peer's first unacknowledged slot, if the peer requests
    /// catch-up while no entries are in transit to it. Such a peer has a gap in its log, and cannot
    /// acknowledge later proposals until the gap is filled.
    pub(super) fn resume_at_gap(&mut self, peer: NodeId, message: &LogMessage) {
        if let Message::CatchUp { .. } = message
            && self.transit.peers.get(&peer).is_some_and(|lanes| lanes.entries.ranges.is_empty())
        {
            self.replica.rewind(self.cluster.replica_of(&self.config, peer));
        }
    }

    pub(super) fn answer_marker(&mut self, from: NodeId, marker: Marker) {
        self.deferred.barrier();
        self.deferred.send(from, Peer::MarkerReply(marker).into());
    }
}
