//! A model of the transport between servers. Each server dials each peer, and sends its messages on that connection.

use crate::io::{Io, Packet, Segment, Socket};
use quorate_core::node::timed::peers::{
    BEAT_MS, CONNECT_TIMEOUT_MS, FIRST_BACKOFF_MS, MAX_BACKOFF_MS, SILENT_BEATS,
};
use quorate_core::node::{Callers, Membership, Message};
use quorate_machine::NodeId;
use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) enum PeerEvent {
    Connected,
    Lost,
    Messages(Vec<Message>),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Peers {
    links: BTreeMap<NodeId, Link>,
    /// The node's own configuration, and the newest that a handshake has shown.
    current: Arc<Membership>,
    pub(super) newest: Arc<Membership>,
    beats_at: u64,
    process: u64,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Link {
    /// Each with the beats for which it has been silent.
    inbound: Option<(Socket, u32)>,
    outbound: Option<(Socket, u32)>,
    dialing: Option<Socket>,
    /// When the attempt to connect fails, or the next begins.
    due: u64,
    backoff_ms: u64,
    queue: Vec<Message>,
    callers: Callers,
}

impl Link {
    fn back_off(&mut self, now: u64) {
        self.outbound = None;
        self.dialing = None;
        self.callers.lost();
        self.backoff_ms = (2 * self.backoff_ms).clamp(FIRST_BACKOFF_MS, MAX_BACKOFF_MS);
        self.due = now + self.backoff_ms;
    }

    fn redial(&mut self) {
        if self.outbound.is_none() && self.dialing.is_none() {
            self.due = 0;
        }
    }
}

impl Peers {
    pub(super) fn new(membership: &Arc<Membership>, process: u64, io: &Io) -> Peers {
        let current = Arc::clone(membership);
        let mut peers = Peers {
            links: BTreeMap::new(),
            newest: Arc::clone(&current),
            current,
            beats_at: io.now,
            process,
        };
        peers.dial_members(io.id);
        peers
    }

    pub(super) fn enter(&mut self, membership: &Arc<Membership>, own: NodeId) {
        self.current = Arc::clone(membership);
        self.learn(membership, own);
    }

    pub(super) fn is_connected(&self, peer: NodeId) -> bool {
        self.links.get(&peer).is_some_and(|link| link.outbound.is_some())
    }

    pub(super) fn has_dialed(&self, socket: Socket) -> bool {
        self.links.values().any(|link| link.dialing.or(link.outbound.map(|(own, _)| own)) == Some(socket))
    }

    pub(super) fn send(&mut self, to: NodeId, message: Message) {
        if let Some(link) = self.links.get_mut(&to).filter(|link| link.outbound.is_some()) {
            link.queue.push(message);
        }
    }

    pub(super) fn receive(
        &mut self,
        from: NodeId,
        socket: Socket,
        segment: Segment,
        io: &mut Io,
    ) -> Option<PeerEvent> {
        if let Segment::Dial(_, process) = segment
            && !self.links.entry(from).or_default().callers.admits(Some(process))
        {
            self.links.entry(from).or_default().redial();
            io.send(from, Packet::Peer(socket, Segment::Refuse(Arc::clone(&self.newest), self.process)));
            return None;
        }
        if let Segment::Dial(membership, _)
        | Segment::Accept(membership, _)
        | Segment::Refuse(membership, _) = &segment
        {
            self.learn(membership, io.id);
        }

        let link = self.links.entry(from).or_default();
        let hear = |end: &mut Option<(Socket, u32)>| {
            end.as_mut().filter(|(own, _)| *own == socket).map(|(_, silence)| *silence = 0).is_some()
        };
        let is_inbound = hear(&mut link.inbound);
        let is_outbound = hear(&mut link.outbound) || link.dialing == Some(socket);

        match segment {
            Segment::Dial(..) => {
                link.inbound = Some((socket, 0));
                link.redial();
                io.send(from, Packet::Peer(socket, Segment::Accept(Arc::clone(&self.newest), self.process)));
                None
            }
            Segment::Refuse(_, process) if is_outbound => {
                link.callers.reached(Some(process));
                link.back_off(io.now);
                Some(PeerEvent::Lost)
            }
            Segment::Accept(_, process) if is_outbound => {
                link.callers.reached(Some(process));
                *link = Link {
                    inbound: link.inbound,
                    callers: std::mem::take(&mut link.callers),
                    outbound: Some((socket, 0)),
                    due: u64::MAX,
                    ..Link::default()
                };
                Some(PeerEvent::Connected)
            }
            Segment::Messages(messages) if is_inbound => Some(PeerEvent::Messages(messages)),
            Segment::KeepAlive if is_inbound || is_outbound => None,
            Segment::Reset if is_outbound => {
                link.back_off(io.now);
                Some(PeerEvent::Lost)
            }
            Segment::Reset => link.inbound.take_if(|_| is_inbound).map(|_| PeerEvent::Lost),
            _ => {
                io.send(from, Packet::Peer(socket, Segment::Reset));
                None
            }
        }
    }

    /// Dials, and sends keepalives. Returns the peers to which a connection has failed.
    pub(super) fn advance(&mut self, io: &mut Io) -> Vec<NodeId> {
        let is_beat = io.now >= self.beats_at;
        if is_beat {
            self.beats_at = io.now + BEAT_MS;
        }

        let mut lost = Vec::new();
        for (&peer, link) in &mut self.links {
            if is_beat && beat(peer, &mut link.inbound, io) {
                link.inbound = None;
                lost.push(peer);
            }

            if (is_beat && beat(peer, &mut link.outbound, io))
                || (link.dialing.is_some() && io.now >= link.due)
            {
                link.back_off(io.now);
                lost.push(peer);
            } else if io.now >= link.due {
                // A removed peer is dialed again only after it has connected to this server.
                let is_needed = self.newest.by_node(peer).or(self.current.by_node(peer)).is_some();
                link.due = u64::MAX;
                if is_needed || link.inbound.is_some() {
                    let socket = *link.dialing.insert(io.random.bits());
                    link.due = io.now + CONNECT_TIMEOUT_MS;
                    io.send(
                        peer,
                        Packet::Peer(socket, Segment::Dial(Arc::clone(&self.newest), self.process)),
                    );
                }
            }
        }
        lost
    }

    /// Sends what is queued, and returns when more is due.
    pub(super) fn flush(&mut self, io: &mut Io) -> u64 {
        let mut due = self.beats_at;
        for (&peer, link) in &mut self.links {
            let messages = std::mem::take(&mut link.queue);
            if let Some((socket, _)) = link.outbound.filter(|_| !messages.is_empty()) {
                io.send(peer, Packet::Peer(socket, Segment::Messages(messages)));
            }
            due = due.min(link.due);
        }
        due
    }

    pub(super) fn reset_all(&self, io: &mut Io) {
        for (&peer, link) in &self.links {
            for (socket, _) in link.inbound.into_iter().chain(link.outbound) {
                io.send(peer, Packet::Peer(socket, Segment::Reset));
            }
        }
    }

    fn learn(&mut self, membership: &Arc<Membership>, own: NodeId) {
        if membership.number() > self.newest.number() {
            self.newest = Arc::clone(membership);
            self.dial_members(own);
        }
    }

    fn dial_members(&mut self, own: NodeId) {
        for member in self.newest.members().iter().filter(|member| member.node != own) {
            self.links.entry(member.node).or_default().redial();
        }
    }
}

/// Sends a keepalive, or resets a silent connection. Returns whether it was silent.
fn beat(peer: NodeId, connection: &mut Option<(Socket, u32)>, io: &mut Io) -> bool {
    let Some((socket, silence)) = connection else { return false };
    *silence += 1;

    let is_dead = *silence > SILENT_BEATS;
    io.send(peer, Packet::Peer(*socket, if is_dead { Segment::Reset } else { Segment::KeepAlive }));
    is_dead
}
