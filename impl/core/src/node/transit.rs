//! Keeps Paxos from retransmitting data that is still in transit to a peer. `paxos/transit.rs` has the rule, and
//! this file the node's marker messages.

use super::message::{LogMessage, Marker, Peer};
use super::{Entry, Node};
use crate::paxos::transit::Lanes;
use crate::paxos::{Message, Slot};
use quorate_machine::{Effects, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The first version of the message format that supports marker messages.
const MARKER_FORMAT: u32 = 2;

/// The data in transit to each connected peer that supports marker messages.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Transit {
    peers: BTreeMap<NodeId, Lanes>,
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
            lane.settle(answered.number);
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
            if !lanes.admit(term, &mut message, |entry: &Entry| entry.stop().is_some()) {
                return;
            }
        }

        self.send_paxos(replica, message);
    }

    /// Passes the resend timer to the replica, with the knowledge of which proposals are still in transit.
    pub(super) fn fire_resend_timer(&mut self) {
        let term = (self.cluster.configuration(), self.replica.promised());
        let is_in_transit = |replica: NodeId, slot: Slot| {
            let lanes = self.transit.peers.get_mut(&self.cluster.node_of(replica));
            lanes.is_some_and(|lanes| lanes.awaits(term, slot))
        };
        self.replica.resend(is_in_transit, &mut self.from_log);
    }

    /// Makes the leader resend proposals from the peer's first unacknowledged slot, if the peer requests
    /// catch-up while no entries are in transit to it. Such a peer has a gap in its log, and cannot
    /// acknowledge later proposals until the gap is filled.
    pub(super) fn resume_at_gap(&mut self, peer: NodeId, message: &LogMessage) {
        if let Message::CatchUp { .. } = message
            && self.transit.peers.get(&peer).is_some_and(|lanes| lanes.entries.is_empty())
        {
            self.replica.rewind(self.cluster.replica_of(&self.config, peer));
        }
    }

    pub(super) fn answer_marker(&mut self, from: NodeId, marker: Marker) {
        self.deferred.barrier();
        self.deferred.send(from, Peer::MarkerReply(marker).into());
    }
}
