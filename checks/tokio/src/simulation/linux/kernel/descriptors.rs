//! File descriptors of sockets, and edge-triggered `epoll`.

use super::Kernel;
use super::net::{Errno, SocketId};
use crate::simulation::run::HostId;
use libc::{EAGAIN, EBADF, EINPROGRESS, ENOTSOCK, EPOLLERR, EPOLLHUP};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::os::fd::RawFd;

/// Linux never hands out such descriptors, so a call that is not intercepted fails.
const FIRST: RawFd = 1 << 30;

#[derive(Default)]
pub(super) struct Descriptors {
    open: BTreeMap<RawFd, Descriptor>,
    watches: Vec<Watch>,
    issued: RawFd,
}

#[derive(Clone, Copy)]
struct Descriptor {
    host: HostId,
    /// `None` for the `epoll` and the `eventfd` of a runtime.
    socket: Option<SocketId>,
}

struct Watch {
    fd: RawFd,
    host: HostId,
    socket: SocketId,
    interest: u32,
    token: u64,
    /// The socket's version at its last report.
    reported: Option<u64>,
}

impl Kernel {
    pub(crate) fn is_simulated(fd: RawFd) -> bool {
        fd >= FIRST
    }

    fn issue(&mut self, descriptor: Descriptor) -> usize {
        let fd = FIRST + self.descriptors.issued;
        self.descriptors.issued += 1;
        self.descriptors.open.insert(fd, descriptor);
        fd as usize
    }

    fn descriptor(&mut self, fd: RawFd) -> Result<Descriptor, Errno> {
        if !Kernel::is_simulated(fd) {
            return Err(self.refuse("uses a real socket or pipe", "create every socket inside its host"));
        }
        self.descriptors.open.get(&fd).copied().ok_or(EBADF)
    }

    pub(crate) fn socket(&mut self, fd: RawFd) -> Result<SocketId, Errno> {
        self.alive()?;
        self.descriptor(fd)?.socket.ok_or(ENOTSOCK)
    }

    pub(crate) fn open_poller(&mut self, call: &str) -> Result<usize, Errno> {
        match self.current.filter(|_| self.is_building_runtime) {
            Some(host) => Ok(self.issue(Descriptor { host, socket: None })),
            None => {
                Err(self.refuse(&format!("calls `{call}`"), "use the host's runtime, and build no other"))
            }
        }
    }

    pub(crate) fn open_socket(&mut self, family: i32, kind: i32, protocol: i32) -> Result<usize, Errno> {
        self.alive()?;
        let Some(host) = self.current else {
            return Err(self.refuse("calls `socket` outside a host", "create every socket inside its host"));
        };
        let is_udp = match (family, kind & 0xf, protocol) {
            (libc::AF_INET | libc::AF_INET6, libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP) => false,
            (libc::AF_INET | libc::AF_INET6, libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => true,
            _ => return Err(self.refuse("calls `socket` for a Unix or raw socket", "use TCP or UDP")),
        };
        let socket = self.net.open(host, is_udp, family == libc::AF_INET6);
        self.net.sockets[socket].is_blocking = kind & libc::SOCK_NONBLOCK == 0;
        Ok(self.issue(Descriptor { host, socket: Some(socket) }))
    }

    pub(crate) fn duplicate(&mut self, fd: RawFd) -> Result<usize, Errno> {
        let descriptor = self.descriptor(fd)?;
        Ok(self.issue(descriptor))
    }

    pub(crate) fn close(&mut self, fd: RawFd) {
        self.descriptors.watches.retain(|watch| watch.fd != fd);
        // The sockets of a dying host are left to its crash.
        if let Some(Descriptor { socket: Some(socket), .. }) = self.descriptors.open.remove(&fd)
            && self.alive().is_ok()
            && self.descriptors.open.values().all(|other| other.socket != Some(socket))
        {
            self.net.close(socket);
        }
    }

    pub(super) fn forget_descriptors(&mut self, host: HostId) {
        self.descriptors.open.retain(|_, descriptor| descriptor.host != host || descriptor.socket.is_none());
        self.descriptors.watches.retain(|watch| watch.host != host);
    }

    fn unless_blocking<T>(
        &mut self,
        socket: SocketId,
        call: &str,
        result: Result<T, Errno>,
    ) -> Result<T, Errno> {
        if matches!(result, Err(EAGAIN | EINPROGRESS)) && self.net.sockets[socket].is_blocking {
            return Err(self.refuse(&format!("waits in `{call}` on a blocking socket"), "use `tokio::net`"));
        }
        result
    }

    fn check_unicast(&mut self, to: SocketAddr) -> Result<(), Errno> {
        if to.ip().is_multicast() || matches!(to.ip(), IpAddr::V4(ip) if ip.octets()[3] == 255) {
            return Err(self.refuse(&format!("sends a multicast or broadcast to {to}"), "send to each host"));
        }
        Ok(())
    }

    pub(crate) fn connect(&mut self, fd: RawFd, to: SocketAddr) -> Result<(), Errno> {
        let socket = self.socket(fd)?;
        self.check_unicast(to)?;
        let result = self.net.connect(socket, to);
        if result == Err(libc::ENETUNREACH) {
            self.journal.note(|| format!("finds no host at {to}"));
        }
        self.unless_blocking(socket, "connect", result)
    }

    pub(crate) fn accept(&mut self, fd: RawFd, flags: i32) -> Result<(usize, Option<SocketAddr>), Errno> {
        let listener = self.socket(fd)?;
        let result = self.net.accept(listener);
        let id = self.unless_blocking(listener, "accept", result)?;

        let socket = &mut self.net.sockets[id];
        socket.is_blocking = flags & libc::SOCK_NONBLOCK == 0;
        let peer = socket.route.map(|route| socket.in_own_family(route.destination));
        let descriptor = Descriptor { host: socket.host, socket: Some(id) };
        Ok((self.issue(descriptor), peer))
    }

    fn check_flags(&mut self, call: &str, flags: i32) -> Result<(), Errno> {
        if flags & !(libc::MSG_NOSIGNAL | libc::MSG_DONTWAIT | libc::MSG_PEEK | libc::MSG_CMSG_CLOEXEC) != 0 {
            return Err(self.refuse(&format!("calls `{call}` with the flags {flags:#x}"), "leave them out"));
        }
        Ok(())
    }

    pub(crate) fn send(
        &mut self,
        fd: RawFd,
        bytes: &[u8],
        flags: i32,
        to: Option<SocketAddr>,
    ) -> Result<usize, Errno> {
        // Hosts that share a channel wake each other's runtimes.
        if let Descriptor { host, socket: None } = self.descriptor(fd)? {
            self.hosts[host].process.is_woken = true;
            return Ok(bytes.len());
        }
        let socket = self.socket(fd)?;
        self.check_flags("send", flags)?;
        if let Some(to) = to {
            self.check_unicast(to)?;
        }
        let result = self.net.send(socket, bytes, to);
        self.unless_blocking(socket, "send", result)
    }

    /// Takes up to `max` bytes of a stream, or a whole datagram with its source.
    pub(crate) fn receive(
        &mut self,
        fd: RawFd,
        max: usize,
        flags: i32,
    ) -> Result<(Vec<u8>, Option<SocketAddr>), Errno> {
        let socket = self.socket(fd)?;
        self.check_flags("recv", flags)?;
        let result = self.net.receive(socket, max, flags & libc::MSG_PEEK != 0);
        self.unless_blocking(socket, "recv", result)
    }

    /// Sets the interest and the token of `fd`, or removes them.
    pub(crate) fn watch(
        &mut self,
        poller: RawFd,
        fd: RawFd,
        wanted: Option<(u32, u64)>,
    ) -> Result<(), Errno> {
        self.descriptors.watches.retain(|watch| watch.fd != fd);
        // A new runtime registers its waker and the signal pipe. No signal ever arrives.
        if let Some((interest, token)) = wanted.filter(|_| !self.is_building_runtime) {
            let host = self.descriptor(poller)?.host;
            let socket = self.socket(fd)?;
            self.descriptors.watches.push(Watch { fd, host, socket, interest, token, reported: None });
        }
        Ok(())
    }

    fn unreported(&self, watch: &Watch, host: HostId) -> u32 {
        if watch.host != host || watch.reported == Some(self.net.sockets[watch.socket].version) {
            return 0;
        }
        self.net.readiness(watch.socket) & (watch.interest | (EPOLLERR | EPOLLHUP).cast_unsigned())
    }

    pub(super) fn has_ready_sockets(&self, host: HostId) -> bool {
        self.descriptors.watches.iter().any(|watch| self.unreported(watch, host) != 0)
    }

    /// The readiness and the token of up to `max` sockets that have changed. It never waits.
    pub(crate) fn poll_events(
        &mut self,
        poller: RawFd,
        max: usize,
        timeout: i32,
    ) -> Result<Vec<(u32, u64)>, Errno> {
        let host = self.descriptor(poller)?.host;
        let mut events = Vec::new();
        for index in 0..self.descriptors.watches.len() {
            let readiness = self.unreported(&self.descriptors.watches[index], host);
            if readiness != 0 && events.len() < max {
                let watch = &mut self.descriptors.watches[index];
                watch.reported = Some(self.net.sockets[watch.socket].version);
                events.push((readiness, watch.token));
                self.turns.futile_polls = 0;
            }
        }
        self.turn(host, if events.is_empty() { timeout } else { 0 });
        Ok(events)
    }
}
