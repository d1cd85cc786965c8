//! Exchanges vitals with the peers. They wait for no sync, so a server can report its own hung disk.

use super::health::PeerReport;
use crate::cluster::peers::{Event, Links};
use quorate_core::node::{Message, Vitals};
use quorate_machine::NodeId;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

const PERIOD: Duration = Duration::from_millis(500);
/// A peer is silent after this many periods without a message. Periods are counted, so a pause of this process is one at most.
const SILENT_PERIODS: u32 = 6;

#[derive(Default)]
pub(super) struct VitalsExchange {
    peers: BTreeMap<NodeId, Peer>,
    /// The last vitals that were sent, without their measurements.
    announced: Option<Vitals>,
    next_period: Option<Instant>,
}

#[derive(Default)]
struct Peer {
    /// Whether this server can send to it. Its own messages may arrive earlier.
    is_connected: bool,
    vitals: Option<Vitals>,
    silent_periods: u32,
}

impl VitalsExchange {
    pub(super) fn note(&mut self, event: &Event, links: &Links) {
        match event {
            Event::Connected { peer, .. } => {
                let peer = self.peers.entry(*peer).or_default();
                peer.is_connected = true;
                peer.silent_periods = 0;
                self.announced = None;
            }
            Event::Lost(peer) if !links.is_connected(*peer) => {
                self.peers.remove(peer);
            }
            Event::Messages(from, messages) => self.peers.entry(*from).or_default().receive(messages),
            _ => {}
        }
    }

    /// Sends this server's vitals after a change, and once a period. Peers count as silent only while it `is_reading` their messages.
    pub(super) fn send_if_due(&mut self, vitals: Vitals, is_reading: bool, links: &Links, now: Instant) {
        let state = Some(without_measurements(vitals));
        if self.next_period.is_none_or(|start| now >= start) {
            self.next_period = Some(now + PERIOD);
            for peer in self.peers.values_mut() {
                peer.silent_periods = peer.silent_periods.saturating_add(is_reading.into());
            }
        } else if self.announced == state {
            return;
        }

        self.announced = state;
        for (node, peer) in &self.peers {
            if peer.is_connected {
                links.send(*node, vitals.into());
            }
        }
    }

    pub(super) fn report_of(&self, node: NodeId) -> PeerReport {
        match self.peers.get(&node).filter(|peer| peer.is_connected) {
            Some(peer) if peer.silent_periods >= SILENT_PERIODS => PeerReport::Silent,
            Some(Peer { vitals: Some(vitals), .. }) => PeerReport::Vitals(*vitals),
            _ => PeerReport::Unknown,
        }
    }
}

impl Peer {
    fn receive(&mut self, messages: &[Message]) {
        self.silent_periods = 0;
        if let Some(vitals) = messages.iter().rev().find_map(Message::vitals) {
            self.vitals = Some(*vitals);
        }
    }
}

/// Clears the fields that change with every write.
fn without_measurements(mut vitals: Vitals) -> Vitals {
    vitals.zxid = 0;
    vitals.sync_ms = 0;
    vitals.pending_sync_ms = 0;
    vitals
}
