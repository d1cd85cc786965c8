//! The sockets of all hosts, and the packets between them. Results and errors are those of Linux.

mod packet;
mod socket;
mod tcp;
mod udp;
mod unix;

pub(crate) use packet::SocketId;
pub(super) use packet::{Body, Packet, Route};
pub(crate) use socket::Errno;

use super::delay::Delay;
use crate::simulation::run::{HostId, Millis};
use libc::{
    EADDRINUSE, EADDRNOTAVAIL, EAFNOSUPPORT, EINVAL, ENETUNREACH, SO_REUSEADDR, SO_REUSEPORT, SOL_SOCKET,
};
use socket::{Phase, Socket};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ops::Range;

pub(super) const MAX_HOSTS: usize = 254;

const EPHEMERAL_PORTS: Range<u16> = 40_000..61_000;

/// These ranges are reserved for documentation, so even a call that escapes finds no real host there.
pub(crate) fn addresses(host: HostId) -> [IpAddr; 2] {
    let number = (host + 1) as u8;
    [
        Ipv4Addr::new(192, 0, 2, number).into(),
        Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, number.into()).into(),
    ]
}

#[derive(Default)]
pub(crate) struct Network {
    pub(crate) sockets: Vec<Socket>,
    pub(super) flight: Vec<Packet>,
    /// The packets that were lost in this step.
    pub(super) lost: Vec<Packet>,
    pub(super) hosts: usize,
    pub(super) now: Millis,
    /// The sockets that are not closed.
    live: Vec<SocketId>,
    window: usize,
    ports_tried: usize,
    next_packet: u64,
    /// The packets from this id on were sent in this step.
    first_unsealed: u64,
}

impl Network {
    pub(super) fn new(window: usize) -> Network {
        Network { window, ..Network::default() }
    }

    pub(super) fn open(&mut self, host: HostId, is_udp: bool, is_v6: bool) -> SocketId {
        self.live.push(self.sockets.len());
        self.sockets.push(Socket { host, is_udp, is_v6, ..Socket::default() });
        self.sockets.len() - 1
    }

    /// The open sockets that have this port, each with its address.
    fn bound_to(&self, host: HostId, is_udp: bool, port: u16) -> impl Iterator<Item = (SocketId, IpAddr)> {
        self.live.iter().filter_map(move |id| {
            let socket = &self.sockets[*id];
            let local = socket.local.filter(|local| local.port() == port)?;
            (socket.host == host && socket.is_udp == is_udp).then_some((*id, local.ip()))
        })
    }

    /// The socket that gets a SYN or a datagram: a connected one first, and one with a wildcard address last.
    pub(super) fn receiver(&self, route: Route, is_udp: bool) -> Option<SocketId> {
        let candidates = self.bound_to(route.to, is_udp, route.destination.port()).filter(|(id, bound)| {
            let socket = &self.sockets[*id];
            let is_from_peer = socket.route.is_none_or(|own| own.destination == route.source);
            socket.covers(*bound, route.destination.ip())
                && if is_udp { is_from_peer } else { socket.phase == Phase::Listening }
        });
        let best =
            candidates.max_by_key(|(id, bound)| (self.sockets[*id].route.is_some(), !bound.is_unspecified()));
        best.map(|(id, _)| id)
    }

    /// The address of each socket that has listened on the port of this destination, and whether it is still
    /// open.
    pub(super) fn listeners(&self, route: Route, is_udp: bool) -> impl Iterator<Item = (SocketAddr, bool)> {
        self.sockets.iter().filter_map(move |socket| {
            let local = socket.local.filter(|local| local.port() == route.destination.port())?;
            let listens = if is_udp {
                socket.is_udp && socket.route.is_none()
            } else {
                socket.phase == Phase::Listening
            };
            (listens && socket.host == route.to).then_some((local, !socket.is_closed))
        })
    }

    fn is_in_use(&self, id: SocketId, address: SocketAddr) -> bool {
        let socket = &self.sockets[id];
        let mut others =
            self.bound_to(socket.host, socket.is_udp, address.port()).filter(|(other, _)| *other != id);
        others.any(|(other, bound)| {
            let other = &self.sockets[other];
            let both_set = |option| socket.is_set(SOL_SOCKET, option) && other.is_set(SOL_SOCKET, option);
            let may_share =
                both_set(SO_REUSEPORT) || both_set(SO_REUSEADDR) && other.phase != Phase::Listening;
            !may_share && (other.covers(bound, address.ip()) || socket.covers(address.ip(), bound))
        })
    }

    pub(crate) fn bind(&mut self, id: SocketId, address: SocketAddr) -> Result<(), Errno> {
        let Socket { host, is_udp, is_v6, local, .. } = self.sockets[id];
        let ip = address.ip().to_canonical();
        if address.is_ipv6() != is_v6 {
            return Err(if is_v6 { EINVAL } else { EAFNOSUPPORT });
        }
        if !ip.is_unspecified() && !ip.is_loopback() && !addresses(host).contains(&ip) {
            return Err(EADDRNOTAVAIL);
        }
        if local.is_some() {
            return Err(EINVAL);
        }

        let port = if address.port() == 0 { self.free_port(host, is_udp)? } else { address.port() };
        if self.is_in_use(id, (ip, port).into()) {
            return Err(EADDRINUSE);
        }
        self.sockets[id].local = Some((ip, port).into());
        Ok(())
    }

    fn free_port(&mut self, host: HostId, is_udp: bool) -> Result<u16, Errno> {
        for _ in EPHEMERAL_PORTS {
            let port = EPHEMERAL_PORTS.start + (self.ports_tried % EPHEMERAL_PORTS.len()) as u16;
            self.ports_tried += 1;
            if self.bound_to(host, is_udp, port).next().is_none() {
                return Ok(port);
            }
        }
        Err(EADDRINUSE)
    }

    /// The socket's address. It is bound to a free port if it has none.
    fn autobind(&mut self, id: SocketId) -> Result<SocketAddr, Errno> {
        if self.sockets[id].local.is_none() {
            self.bind(id, self.sockets[id].local_address())?;
        }
        self.sockets[id].local.ok_or(EINVAL)
    }

    fn route(&mut self, id: SocketId, destination: SocketAddr) -> Result<Route, Errno> {
        let mut source = self.autobind(id)?;
        let socket = &self.sockets[id];
        if destination.is_ipv6() && !socket.is_v6 {
            return Err(EAFNOSUPPORT);
        }

        let ip = destination.ip().to_canonical();
        let loopback: IpAddr =
            if ip.is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() };
        let ip = if ip.is_unspecified() { loopback } else { ip };
        let from = socket.host;
        let (to, own) = if ip.is_loopback() {
            (from, loopback)
        } else {
            let to = (0..self.hosts).find(|host| addresses(*host).contains(&ip)).ok_or(ENETUNREACH)?;
            (to, addresses(from)[usize::from(ip.is_ipv6())])
        };

        if socket.covers(source.ip(), own) {
            source.set_ip(own);
        }
        if source.is_ipv4() != ip.is_ipv4() {
            return Err(ENETUNREACH);
        }
        if source.ip().is_loopback() && to != from {
            return Err(EINVAL);
        }
        let destination = (ip, destination.port()).into();
        Ok(Route { from, to, source, destination, sender: Some(id), receiver: None })
    }

    pub(super) fn connect(&mut self, id: SocketId, destination: SocketAddr) -> Result<(), Errno> {
        match self.sockets[id].phase {
            Phase::Connecting => return Err(libc::EALREADY),
            Phase::Fresh => {}
            _ if self.sockets[id].is_udp => {}
            _ => return self.sockets[id].take_error().and(Err(libc::EISCONN)),
        }

        let route = self.route(id, destination)?;
        let socket = &mut self.sockets[id];
        socket.local = Some(route.source);
        socket.route = Some(route);
        if socket.is_udp {
            socket.phase = Phase::Connected;
            return Ok(());
        }
        socket.phase = Phase::Connecting;
        self.post(route, Body::Syn);
        Err(libc::EINPROGRESS)
    }

    pub(super) fn send(
        &mut self,
        id: SocketId,
        bytes: &[u8],
        to: Option<SocketAddr>,
    ) -> Result<usize, Errno> {
        if self.sockets[id].is_udp { self.send_datagram(id, bytes, to) } else { self.write(id, bytes) }
    }

    pub(super) fn receive(
        &mut self,
        id: SocketId,
        max: usize,
        peeks: bool,
    ) -> Result<(Vec<u8>, Option<SocketAddr>), Errno> {
        if self.sockets[id].is_udp {
            self.receive_datagram(id, peeks)
        } else {
            Ok((self.read(id, max, peeks)?, None))
        }
    }

    pub(super) fn close(&mut self, id: SocketId) {
        self.live.retain(|live| *live != id);
        if !std::mem::replace(&mut self.sockets[id].is_closed, true) && !self.sockets[id].is_udp {
            self.close_stream(id);
        }
    }

    /// Closes all sockets of `host`. After a power cut, that is silent.
    pub(super) fn crash(&mut self, host: HostId, is_silent: bool) {
        let own: Vec<SocketId> =
            (0..self.sockets.len()).filter(|id| self.sockets[*id].host == host).collect();
        for id in own {
            if is_silent {
                self.vanish(id);
            }
            self.close(id);
        }
    }

    /// The socket's bits for `poll` and `epoll`.
    pub(crate) fn readiness(&self, id: SocketId) -> u32 {
        let socket = &self.sockets[id];
        let has_input =
            !socket.inbox.is_empty() || !socket.datagrams.is_empty() || !socket.backlog.is_empty();
        let is_waiting = matches!(socket.phase, Phase::Listening | Phase::Connecting);
        let is_unconnected = socket.phase == Phase::Fresh && !socket.is_udp;
        let bit = |bit: i32, is_set: bool| if is_set { bit.cast_unsigned() } else { 0 };

        bit(libc::EPOLLIN, has_input || socket.is_read_shut)
            | bit(libc::EPOLLOUT, !is_waiting && (socket.is_write_shut || socket.unread < self.window))
            | bit(libc::EPOLLRDHUP, socket.is_read_shut)
            | bit(libc::EPOLLHUP, is_unconnected || socket.is_read_shut && socket.is_write_shut)
            | bit(libc::EPOLLERR, socket.error.is_some())
    }

    fn post(&mut self, route: Route, body: Body) {
        self.post_at(self.now, route, body);
    }

    fn post_at(&mut self, due: Millis, route: Route, body: Body) {
        self.flight.push(Packet { id: self.next_packet, route, body, delay: Delay::due_at(due) });
        self.next_packet += 1;
    }

    pub(super) fn packets_sent(&self) -> u64 {
        self.next_packet
    }

    pub(super) fn unsealed(&self) -> impl Iterator<Item = &Packet> {
        self.flight.iter().filter(|packet| packet.id >= self.first_unsealed)
    }

    /// Ends a step. Later writes go into new packets.
    pub(super) fn seal(&mut self) {
        self.first_unsealed = self.next_packet;
    }

    /// The packets that no earlier one of the same connection and direction must precede.
    pub(super) fn next_in_turn(&self) -> Vec<usize> {
        let mut next = Vec::new();
        let mut has_earlier = vec![false; if self.flight.is_empty() { 0 } else { self.sockets.len() }];
        for (index, packet) in self.flight.iter().enumerate() {
            match packet.route.receiver {
                Some(receiver) if has_earlier[receiver] => continue,
                Some(receiver) => has_earlier[receiver] = packet.delay.since <= self.now,
                None => {}
            }
            next.push(index);
        }
        next
    }

    pub(super) fn deliver(&mut self, index: usize) {
        let Packet { route, body, .. } = self.flight.remove(index);
        match (body, route.receiver) {
            (Body::Datagram(bytes), _) => self.on_datagram(route, bytes),
            (Body::Unreachable, Some(id)) => self.on_unreachable(id, route),
            (body, Some(id)) => self.on_segment(id, route, body),
            (_, None) => self.on_syn(route),
        }
    }

    pub(super) fn deliver_part(&mut self, index: usize, length: usize) {
        if let Packet { route, body: Body::Data(bytes), .. } = &mut self.flight[index]
            && let Some(id) = route.receiver
        {
            let route = *route;
            let part = bytes.drain(..length).collect();
            self.on_segment(id, route, Body::Data(part));
        }
    }

    pub(super) fn deliver_copy(&mut self, index: usize) {
        self.flight.push(self.flight[index].clone());
        self.deliver(index);
    }

    pub(super) fn lose(&mut self, index: usize) {
        self.lost.push(self.flight.remove(index));
    }

    pub(super) fn lose_all(&mut self, is_lost: impl Fn(&Packet) -> bool) {
        self.lost.extend(self.flight.extract_if(.., |packet| is_lost(packet)));
    }
}
