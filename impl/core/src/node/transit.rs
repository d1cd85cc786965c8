//! Keeps Paxos from repeating entries and snapshot chunks that are still in transit.
//!
//! Paxos repeats whatever is not acknowledged in time, which multiplies the traffic on a slow link. So a node remembers what it has sent
//! to each peer, and drops a repetition. In its place it sends a *marker* behind the data, which the peer answers behind its
//! acknowledgements. Whatever is repeated after that answer was really lost, and is sent again. No timeout is involved.
//!
//! To Paxos, a dropped repetition is a lost message. If a link reorders messages, some data is sent twice.

use super::Node;
use super::message::{LogMessage, Marker, Peer};
use crate::paxos::{Ballot, Message, Slot};
use quorate_machine::{Effects, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

/// The first format that has markers.
const MARKER_FORMAT: u32 = 2;

/// The most ranges that a lane remembers. Older ones may be sent twice.
const MAX_RANGES: usize = 256;

/// The data in transit to each connected peer that answers markers.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Transit {
    peers: BTreeMap<NodeId, Lanes>,
}

/// Entries and chunks may travel on different connections, so each kind has its own markers.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Lanes {
    /// The slots that were sent in the configuration and under the promise of `term`.
    entries: Lane,
    term: (u64, Ballot),
    /// The end of the proposals that were sent in that term.
    proposed: Slot,
    /// The indices of the chunks that were sent of `snapshot`.
    chunks: Lane,
    snapshot: Slot,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Lane {
    /// The ranges in transit, oldest first, each with the number of the last marker before it.
    ranges: VecDeque<(Range<u64>, u64)>,
    last_marker: u64,
    /// Whether a repetition was dropped since the last tick.
    is_marker_due: bool,
}

impl Lane {
    /// The first part of `wanted` that is not in transit. If there is none, a marker becomes due.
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

    /// Records a range as sent, unless all of it is in transit. Returns whether to send it.
    fn admit(&mut self, range: Range<u64>) -> bool {
        let is_new = self.first_unsent(range.clone()).is_some();
        if is_new {
            self.record(range);
        }
        is_new
    }

    /// The number of the marker to send, if one is due. Without new data the number stays, so a stalled peer queues only one answer.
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
    /// Whether to send the message. A `Learn` is cut to entries that are not in transit.
    fn admit(&mut self, message: &mut LogMessage) -> bool {
        match message {
            Message::Accept { first, values, chosen, .. } => {
                let end = first.after(values.len());

                // After a loss, Paxos repeats every later proposal too. One is enough, since the peer asks for chosen entries that it lacks.
                if end <= self.proposed.min(*chosen) && !self.entries.ranges.is_empty() {
                    self.entries.is_marker_due = true;
                    return false;
                }

                self.proposed = self.proposed.max(end);
                self.entries.admit(first.0..end.0)
            }
            Message::Learn { first, entries, .. } => {
                let slots = first.0..first.after(entries.len()).0;
                let Some(unsent) = self.entries.first_unsent(slots) else { return false };

                // The peer can use the rest only if the entries in transit arrive.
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
    /// A peer has connected or disconnected, so whatever was in transit is lost.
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

    /// Forgets the data that was sent before an answered marker.
    pub(super) fn settle(&mut self, peer: NodeId, answered: Marker) {
        if let Some(lanes) = self.peers.get_mut(&peer) {
            let lane = if answered.is_bulk { &mut lanes.chunks } else { &mut lanes.entries };
            lane.ranges.retain(|(_, marker)| *marker >= answered.number);
        }
    }
}

impl Node {
    /// Sends a message of the replica, without the data that is already in transit.
    pub(super) fn send_once(&mut self, replica: NodeId, mut message: LogMessage) {
        let peer = self.cluster.node_of(replica);

        // A disk without a vote ignores proposals, and asks for the chosen ones. It may get its vote in time for the others.
        if let Message::Accept { first, values, chosen, .. } = &message
            && self.peer_health(peer).is_some_and(|health| !health.votes)
        {
            if first.after(values.len()) > *chosen {
                self.send_paxos(replica, message);
            }
            return;
        }

        // Before the audit's first exchange, a peer ignores what it gets.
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

    /// Whether the message gives an observer the newest chosen entries. The last message of its catch-up counts too.
    pub(super) fn is_push_to_observer(&self, replica: NodeId, message: &LogMessage) -> bool {
        let Message::Learn { first, entries, chosen } = message else { return false };

        let is_observer = !self.replica.config().members().votes(replica);
        is_observer && first.after(entries.len()) == *chosen
    }

    /// If a peer asks for entries and none are in transit, its proposals resume at the gap. It could not acknowledge later ones.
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
