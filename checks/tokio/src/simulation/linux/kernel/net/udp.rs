//! UDP.

use super::Network;
use super::packet::{Body, Route, SocketId};
use super::socket::Errno;
use std::net::SocketAddr;

const MAX_V4_BYTES: usize = 65_507;
const MAX_V6_BYTES: usize = 65_527;

impl Network {
    pub(super) fn send_datagram(
        &mut self,
        id: SocketId,
        bytes: &[u8],
        to: Option<SocketAddr>,
    ) -> Result<usize, Errno> {
        let route = match to {
            Some(to) if to.port() == 0 => return Err(libc::EINVAL),
            Some(to) => self.route(id, to)?,
            None => self.sockets[id].route.ok_or(libc::EDESTADDRREQ)?,
        };
        if bytes.len() > if route.destination.is_ipv4() { MAX_V4_BYTES } else { MAX_V6_BYTES } {
            return Err(libc::EMSGSIZE);
        }
        self.sockets[id].take_error()?;
        if self.sockets[id].is_write_shut {
            return Err(libc::EPIPE);
        }
        self.post(route, Body::Datagram(bytes.to_vec()));
        Ok(bytes.len())
    }

    pub(super) fn receive_datagram(
        &mut self,
        id: SocketId,
        peeks: bool,
    ) -> Result<(Vec<u8>, Option<SocketAddr>), Errno> {
        let socket = &mut self.sockets[id];
        socket.take_error()?;
        let datagram = if peeks { socket.datagrams.front().cloned() } else { socket.datagrams.pop_front() };
        let (source, bytes) = datagram.ok_or(libc::EAGAIN)?;
        Ok((bytes, Some(socket.in_own_family(source))))
    }

    pub(super) fn on_datagram(&mut self, route: Route, bytes: Vec<u8>) {
        if let Some(id) = self.receiver(route, true) {
            self.sockets[id].datagrams.push_back((route.source, bytes));
            self.sockets[id].version += 1;
        } else if route.sender.is_some_and(|sender| self.sockets[sender].route.is_some()) {
            self.post(route.reversed(), Body::Unreachable);
        }
    }

    /// Only a socket that is connected to the closed port learns of it.
    pub(super) fn on_unreachable(&mut self, id: SocketId, route: Route) {
        let socket = &mut self.sockets[id];
        if socket.route.is_some_and(|own| own.destination == route.source) {
            socket.error = Some(libc::ECONNREFUSED);
            socket.version += 1;
        }
    }
}
