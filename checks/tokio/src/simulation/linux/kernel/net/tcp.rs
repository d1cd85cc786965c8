//! TCP, without acknowledgements: a retransmission looks like a delay, and a read opens the window at once.

use super::Network;
use super::packet::{Body, Packet, Route, SocketId};
use super::socket::{Errno, Phase, Socket};
use crate::simulation::run::Millis;
use libc::{EAGAIN, EINVAL, ENOTCONN, EPIPE, SOL_SOCKET};

/// The bytes that Linux sends before it needs an acknowledgement: ten segments.
const INITIAL_WINDOW: usize = 14_600;

/// How long Linux repeats a SYN, and any other segment, with its default `tcp_syn_retries` and `tcp_retries2`.
const CONNECT_TIMEOUT: Millis = 127_000;
const RETRANSMISSION_TIMEOUT: Millis = 924_600;

impl Socket {
    fn end(&mut self) {
        self.phase = Phase::Ended;
        self.is_read_shut = true;
        self.is_write_shut = true;
        self.version += 1;
    }

    fn reset(&mut self) {
        self.error = Some(match self.phase {
            Phase::Ended => return,
            Phase::Connecting => libc::ECONNREFUSED,
            _ if self.got_fin => EPIPE,
            _ => libc::ECONNRESET,
        });
        self.end();
    }
}

impl Network {
    pub(crate) fn listen(&mut self, id: SocketId) -> Result<(), Errno> {
        if self.sockets[id].is_udp {
            return Err(libc::EOPNOTSUPP);
        }
        if !matches!(self.sockets[id].phase, Phase::Fresh | Phase::Listening) {
            return Err(EINVAL);
        }
        let address = self.autobind(id)?;
        if self.is_in_use(id, address) {
            return Err(libc::EADDRINUSE);
        }
        self.sockets[id].phase = Phase::Listening;
        Ok(())
    }

    pub(crate) fn accept(&mut self, id: SocketId) -> Result<SocketId, Errno> {
        let listener = &mut self.sockets[id];
        listener.backlog.pop_front().ok_or(if listener.phase == Phase::Listening { EAGAIN } else { EINVAL })
    }

    fn post_to_peer(&mut self, id: SocketId, body: Body) {
        if let Some(route) = self.sockets[id].route.filter(|route| route.receiver.is_some()) {
            self.post(route, body);
        }
    }

    pub(super) fn write(&mut self, id: SocketId, bytes: &[u8]) -> Result<usize, Errno> {
        let socket = &mut self.sockets[id];
        socket.take_error()?;
        match socket.phase {
            Phase::Connecting => return Err(EAGAIN),
            Phase::Connected if !socket.is_write_shut => {}
            _ => return Err(EPIPE),
        }
        let length = bytes.len().min(self.window - socket.unread);
        if length == 0 {
            return if bytes.is_empty() { Ok(0) } else { Err(EAGAIN) };
        }
        socket.unread += length;

        // The writes of one step travel together, unless a deviation splits them.
        let last = self.flight.iter_mut().rfind(|packet| packet.route.sender == Some(id));
        match last.filter(|packet| packet.id >= self.first_unsealed) {
            Some(Packet { body: Body::Data(data), .. }) => data.extend_from_slice(&bytes[..length]),
            _ => self.post_to_peer(id, Body::Data(bytes[..length].to_vec())),
        }
        Ok(length)
    }

    pub(super) fn read(&mut self, id: SocketId, max: usize, peeks: bool) -> Result<Vec<u8>, Errno> {
        let socket = &mut self.sockets[id];
        if socket.inbox.is_empty() && !socket.got_fin {
            socket.take_error()?;
            if !socket.is_read_shut {
                return Err(if socket.route.is_some() { EAGAIN } else { ENOTCONN });
            }
        }

        let length = max.min(socket.inbox.len());
        let bytes = socket.inbox.make_contiguous()[..length].to_vec();
        if !peeks && let Some(peer) = socket.route.and_then(|route| route.receiver) {
            socket.inbox.drain(..length);
            let peer = &mut self.sockets[peer];
            if peer.unread == self.window {
                peer.version += 1;
            }
            peer.unread -= length;
        }
        Ok(bytes)
    }

    pub(crate) fn shutdown(&mut self, id: SocketId, how: i32) -> Result<(), Errno> {
        let socket = &mut self.sockets[id];
        if socket.phase != Phase::Connected {
            return Err(ENOTCONN);
        }
        socket.version += 1;
        socket.is_read_shut |= how != libc::SHUT_WR;
        if how != libc::SHUT_RD && !std::mem::replace(&mut socket.is_write_shut, true) {
            if socket.got_fin {
                socket.end();
            }
            self.post_to_peer(id, Body::Fin);
        }
        Ok(())
    }

    fn abort(&mut self, id: SocketId) {
        if self.sockets[id].phase != Phase::Ended {
            self.sockets[id].reset();
            self.post_to_peer(id, Body::Rst);
        }
    }

    pub(super) fn close_stream(&mut self, id: SocketId) {
        for waiting in std::mem::take(&mut self.sockets[id].backlog) {
            self.abort(waiting);
            self.close(waiting);
        }

        let socket = &mut self.sockets[id];
        // The server has already seen the connection, so the handshake counts as complete.
        if socket.phase == Phase::Connecting {
            socket.phase = Phase::Connected;
        }
        let never_lingers =
            matches!(socket.option(SOL_SOCKET, libc::SO_LINGER).as_deref(), Some([is_on, 0]) if *is_on != 0);
        if never_lingers || !std::mem::take(&mut socket.inbox).is_empty() {
            self.drop_unsent(id);
            self.abort(id);
        } else {
            let _ = self.shutdown(id, libc::SHUT_RDWR);
        }
    }

    /// A reset discards what the socket has not sent yet. That is taken to be all beyond the initial window.
    fn drop_unsent(&mut self, id: SocketId) {
        let socket = &mut self.sockets[id];
        for packet in self.flight.iter_mut().rev() {
            if let Body::Data(bytes) = &mut packet.body
                && packet.route.sender == Some(id)
                && !packet.route.is_unix()
            {
                let dropped = socket.unread.saturating_sub(INITIAL_WINDOW).min(bytes.len());
                bytes.truncate(bytes.len() - dropped);
                socket.unread -= dropped;
            }
        }
        self.flight.retain(|packet| !matches!(&packet.body, Body::Data(bytes) if bytes.is_empty()));
    }

    /// Returns `None` if the option is not modelled.
    pub(crate) fn set_option(&mut self, id: SocketId, level: i32, name: i32, value: Vec<i32>) -> Option<()> {
        self.sockets[id].set_option(level, name, value)?;

        let is_keepalive = matches!(
            (level, name),
            (SOL_SOCKET, libc::SO_KEEPALIVE) | (libc::IPPROTO_TCP, libc::TCP_KEEPIDLE)
        );
        let peer = self.sockets[id].route.and_then(|route| route.receiver);
        if let Some(peer) = peer.filter(|peer| is_keepalive && self.sockets[*peer].has_vanished) {
            self.flight.retain(|packet| packet.route.sender != Some(peer) || packet.delay.since <= self.now);
            self.await_probe(peer);
        }
        Some(())
    }

    /// Forgets a connection in a power cut. The peer notices only when it sends something.
    pub(super) fn vanish(&mut self, id: SocketId) {
        let socket = &mut self.sockets[id];
        socket.backlog.clear();
        socket.end();
        socket.has_vanished = true;
        self.await_probe(id);
    }

    /// Schedules the reset with which a socket that has vanished answers its peer's next probe, if there is one.
    fn await_probe(&mut self, id: SocketId) {
        let Some(route @ Route { receiver: Some(peer), .. }) = self.sockets[id].route else { return };

        let peer = &mut self.sockets[peer];
        let idle_seconds = match peer.phase {
            // It repeats its SYN, or probes the full window.
            Phase::Connecting => 1,
            Phase::Connected if peer.unread == self.window => 1,
            Phase::Connected if peer.is_set(SOL_SOCKET, libc::SO_KEEPALIVE) && !peer.is_closed => {
                peer.option(libc::IPPROTO_TCP, libc::TCP_KEEPIDLE).map_or(0, |value| value[0].unsigned_abs())
            }
            _ => return,
        };
        self.post_at(self.now + 1_000 * Millis::from(idle_seconds), route, Body::Rst);
    }

    /// The time at which a socket gives up, if this packet still cannot get through.
    pub(crate) fn timeout_of(&self, packet: &Packet) -> Option<Millis> {
        let socket = &self.sockets[packet.waiter()?];
        let default = match socket.phase {
            Phase::Connecting => CONNECT_TIMEOUT,
            Phase::Connected if !socket.is_closed && !packet.route.is_unix() => RETRANSMISSION_TIMEOUT,
            _ => return None,
        };
        let own = socket.options.get(&(libc::IPPROTO_TCP, libc::TCP_USER_TIMEOUT)).map(|value| value[0]);
        let own = own.and_then(|millis| Millis::try_from(millis).ok()).filter(|millis| *millis > 0);
        Some(packet.delay.since.max(packet.delay.until) + own.unwrap_or(default))
    }

    /// Ends the connection that has waited in vain for the packet with this index.
    pub(crate) fn give_up(&mut self, index: usize) {
        let Some(id) = self.flight[index].waiter() else { return };
        self.lose_all(|packet| packet.waiter() == Some(id));
        // On Linux, the server would not have seen a connection whose handshake is incomplete.
        if self.sockets[id].phase == Phase::Connecting {
            self.post_to_peer(id, Body::Rst);
        }
        self.sockets[id].error = Some(libc::ETIMEDOUT);
        self.sockets[id].end();
    }

    /// Replaces the packets of a connection by a reset in each direction.
    pub(crate) fn break_connection(&mut self, index: usize) {
        let route = self.flight[index].route;
        self.lose_all(|packet| {
            packet.route.sender.is_some() && [route.sender, route.receiver].contains(&packet.route.sender)
        });
        for route in [route, route.reversed()].into_iter().filter(|route| route.receiver.is_some()) {
            self.post(route, Body::Rst);
        }
    }

    pub(super) fn on_syn(&mut self, mut route: Route) {
        let Some(client) = route.sender.filter(|client| !self.sockets[*client].is_closed) else { return };
        let Some(listener) = self.receiver(route, false) else {
            return self.post(route.reversed(), Body::Rst);
        };

        let id = self.open(route.to, false, self.sockets[listener].is_v6);
        route.receiver = Some(id);
        self.sockets[client].route = Some(route);
        self.sockets[listener].backlog.push_back(id);
        self.sockets[listener].version += 1;

        self.sockets[id].options = self.sockets[listener].options.clone();
        let accepted = &mut self.sockets[id];
        accepted.phase = Phase::Connected;
        accepted.local = Some(route.destination);
        accepted.route = Some(route.reversed());
        self.post(route.reversed(), Body::SynAck);
    }

    pub(super) fn on_segment(&mut self, id: SocketId, route: Route, body: Body) {
        let socket = &mut self.sockets[id];
        socket.version += 1;
        match body {
            Body::Rst => socket.reset(),
            _ if socket.phase == Phase::Ended => self.post(route.reversed(), Body::Rst),
            Body::SynAck => socket.phase = Phase::Connected,
            Body::Data(_) if socket.is_read_shut && socket.is_write_shut => self.abort(id),
            Body::Data(bytes) => socket.inbox.extend(bytes),
            Body::Fin => {
                socket.got_fin = true;
                socket.is_read_shut = true;
                if socket.is_write_shut {
                    socket.end();
                }
            }
            Body::Syn | Body::Datagram(_) | Body::Unreachable => unreachable!("not a part of a connection"),
        }
    }
}
