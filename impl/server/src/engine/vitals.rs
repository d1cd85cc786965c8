//! Exchanges vitals with the peers. They wait for no sync, so a server can report its own hung disk.

use super::health::PeerReport;
use crate::cluster::peers::{Event, Links};
use quorate_core::node::{Message, Vitals};
use quorate_core::paxos;
use quorate_machine::NodeId;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// The first format in which servers read and send vitals.
const FORMAT: u32 = 2;
const PERIOD: Duration = Duration::from_millis(500);
/// A peer is silent after this many periods without a message. Periods are counted, so a pause of this process is one at most.
const SILENT_PERIODS: u32 = 6;
/// A voter asks for admission at every tick. It counts as admitted after this many periods without such a request.
const ADMISSION_PERIODS: u32 = 3;

#[derive(Default)]
pub(super) struct VitalsExchange {
    peers: BTreeMap<NodeId, Peer>,
    /// The last vitals that were sent, without their measurements.
    announced: Option<Vitals>,
    next_period: Option<Instant>,
}

#[derive(Default)]
struct Peer {
    reads_vitals: bool,
    vitals: Option<Vitals>,
    silent_periods: u32,
    /// The periods for which its last request for admission still counts.
    unadmitted_periods: u32,
}

impl VitalsExchange {
    pub(super) fn note(&mut self, event: &Event, links: &Links) {
        match event {
            Event::Connected { peer, format, .. } => {
                let peer = self.peers.entry(*peer).or_default();
                peer.reads_vitals = *format >= FORMAT;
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
                peer.unadmitted_periods = peer.unadmitted_periods.saturating_sub(1);
            }
        } else if self.announced == state {
            return;
        }

        self.announced = state;
        for (node, peer) in &self.peers {
            if peer.reads_vitals {
                links.send(*node, vitals.into());
            }
        }
    }

    pub(super) fn report_of(&self, node: NodeId) -> PeerReport {
        let Some(peer) = self.peers.get(&node) else { return PeerReport::Unknown };
        match peer.vitals {
            _ if peer.reads_vitals && peer.silent_periods >= SILENT_PERIODS => PeerReport::Silent,
            Some(vitals) if peer.reads_vitals => PeerReport::Vitals(vitals),
            _ if peer.unadmitted_periods > 0 => PeerReport::Unadmitted,
            _ => PeerReport::Unknown,
        }
    }
}

impl Peer {
    fn receive(&mut self, messages: &[Message]) {
        self.silent_periods = 0;
        for message in messages {
            if let Some(vitals) = message.vitals() {
                self.vitals = Some(*vitals);
            } else if let Message::Paxos(paxos::Message::Introduce { .. }) = message {
                self.unadmitted_periods = ADMISSION_PERIODS;
            }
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
