//! The file descriptors of sockets, pollers and event counters, and the calls on sockets.

use super::Kernel;
use super::net::{Errno, SocketId};
use super::objects::{Counter, Object, Watch};
use super::threads::Blocker;
use crate::simulation::run::HostId;
use libc::{EAGAIN, EALREADY, EBADF, EINPROGRESS, EISCONN, ENOTSOCK, EPOLLIN, EPOLLOUT};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::os::fd::RawFd;

/// Linux never hands out such descriptors, so a call that is not intercepted fails.
const FIRST: RawFd = 1 << 30;

#[derive(Default)]
pub(super) struct Descriptors {
    open: BTreeMap<RawFd, Descriptor>,
    pub(super) watches: Vec<Watch>,
    pub(super) counters: Vec<Counter>,
    issued: RawFd,
}

#[derive(Clone, Copy)]
struct Descriptor {
    host: Option<HostId>,
    object: Object,
}

impl Kernel {
    pub(crate) fn is_simulated(fd: RawFd) -> bool {
        fd >= FIRST
    }

    pub(super) fn next_descriptor(&self) -> RawFd {
        FIRST + self.descriptors.issued
    }

    pub(crate) fn issue(&mut self, object: Object) -> usize {
        let fd = self.next_descriptor();
        self.descriptors.issued += 1;
        self.descriptors.open.insert(fd, Descriptor { host: self.current, object });
        fd as usize
    }

    pub(crate) fn object(&mut self, fd: RawFd) -> Result<Object, Errno> {
        if !Kernel::is_simulated(fd) {
            return Err(self.refuse_real_socket());
        }
        self.descriptors.open.get(&fd).map(|descriptor| descriptor.object).ok_or(EBADF)
    }

    fn refuse_real_socket(&mut self) -> Errno {
        self.refuse("uses a real socket or pipe", "create every socket inside its host")
    }

    pub(crate) fn socket(&mut self, fd: RawFd) -> Result<SocketId, Errno> {
        self.alive()?;
        match self.object(fd)? {
            Object::Socket(socket) => Ok(socket),
            Object::Inert => Err(self.refuse_real_socket()),
            _ => Err(ENOTSOCK),
        }
    }

    pub(crate) fn open_socket(&mut self, family: i32, kind: i32, protocol: i32) -> Result<usize, Errno> {
        self.alive()?;
        let Some(host) = self.current else {
            return Err(self.refuse("calls `socket` outside a host", "create every socket inside its host"));
        };
        let is_v6 = family == libc::AF_INET6;
        let socket = match (family, kind & 0xf, protocol) {
            (libc::AF_INET | libc::AF_INET6, libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP) => {
                self.net.open(host, false, is_v6)
            }
            (libc::AF_INET | libc::AF_INET6, libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => {
                self.net.open(host, true, is_v6)
            }
            (libc::AF_UNIX, libc::SOCK_STREAM, 0) => self.net.open_unix(host),
            _ => {
                let deed = "calls `socket` for a raw socket or for Unix datagrams";
                return Err(self.refuse(deed, "use TCP, UDP or a Unix stream"));
            }
        };
        self.net.sockets[socket].is_blocking = kind & libc::SOCK_NONBLOCK == 0;
        self.record_socket_origin(socket);
        Ok(self.issue(Object::Socket(socket)))
    }

    pub(crate) fn open_pair(&mut self, family: i32, kind: i32, protocol: i32) -> Result<[RawFd; 2], Errno> {
        if family != libc::AF_UNIX {
            return Err(libc::EOPNOTSUPP);
        }
        let one = self.open_socket(family, kind, protocol)? as RawFd;
        let other = self.open_socket(family, kind, protocol)? as RawFd;
        let sockets = [self.socket(one)?, self.socket(other)?];
        self.net.link(sockets[0], sockets[1]);
        Ok([one, other])
    }

    pub(crate) fn duplicate(&mut self, fd: RawFd) -> Result<usize, Errno> {
        let object = self.object(fd)?;
        Ok(self.issue(object))
    }

    pub(crate) fn close(&mut self, fd: RawFd) {
        self.descriptors.watches.retain(|watch| watch.fd != fd);
        let Some(Descriptor { object, .. }) = self.descriptors.open.remove(&fd) else { return };
        // The sockets of a dying host are left to its crash.
        if self.alive().is_err() || self.descriptors.open.values().any(|other| other.object == object) {
            return;
        }
        match object {
            Object::Socket(socket) => self.net.close(socket),
            Object::Poller(poller) => self.descriptors.watches.retain(|watch| watch.poller != poller),
            _ => {}
        }
    }

    /// Other hosts may still wake the dead runtimes of `host`, through a channel that they share.
    pub(super) fn forget_descriptors(&mut self, host: HostId) {
        let is_own_socket = |descriptor: &Descriptor| {
            descriptor.host == Some(host) && matches!(descriptor.object, Object::Socket(_))
        };
        self.descriptors.open.retain(|_, descriptor| !is_own_socket(descriptor));
        self.descriptors.watches.retain(|watch| watch.host != Some(host));
    }

    /// Makes a blocking socket wait for the `wanted` bit instead of failing, until its timeout.
    fn or_wait<T>(
        &mut self,
        id: SocketId,
        wanted: i32,
        flags: i32,
        result: Result<T, Errno>,
    ) -> Result<T, Errno> {
        let Err(errno @ (EAGAIN | EINPROGRESS)) = result else { return result };
        let socket = &self.net.sockets[id];
        if !socket.is_blocking || flags & libc::MSG_DONTWAIT != 0 {
            return if errno == EAGAIN { self.spin().and(result) } else { result };
        }

        let timeout = socket.timeout(if wanted == EPOLLIN { libc::SO_RCVTIMEO } else { libc::SO_SNDTIMEO });
        let until = timeout.map(|timeout| self.deadline(timeout));
        if self.is_past(until) {
            return result;
        }
        let wanted = (wanted | libc::EPOLLERR | libc::EPOLLHUP).cast_unsigned();
        Err(self.wait(Blocker::Io(vec![(Object::Socket(id), wanted)]), until))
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
        let result = match self.net.connect(socket, to) {
            // This is the repetition of a blocking call.
            Err(EALREADY) if self.threads.current().call.has_waited => Err(EINPROGRESS),
            Err(EISCONN) if self.threads.current().call.has_waited => Ok(()),
            result => result,
        };
        if result == Err(libc::ENETUNREACH) {
            self.journal.note(|| format!("finds no host at {to}"));
        }
        self.or_wait(socket, EPOLLOUT, 0, result)
    }

    pub(crate) fn accept(&mut self, fd: RawFd, flags: i32) -> Result<(usize, SocketId), Errno> {
        let listener = self.socket(fd)?;
        let result = self.net.accept(listener);
        let id = self.or_wait(listener, EPOLLIN, 0, result)?;

        self.net.sockets[id].is_blocking = flags & libc::SOCK_NONBLOCK == 0;
        self.record_socket_origin(id);
        Ok((self.issue(Object::Socket(id)), id))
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
        self.threads.current_mut().has_answered = true;
        // Hosts that share a channel wake each other's runtimes, and so do the destructors of a dead one.
        match self.object(fd).map_err(|errno| self.alive().err().unwrap_or(errno))? {
            Object::Waker(host) => {
                self.hosts[host].process.is_woken |= self.hosts[host].is_up();
                return Ok(bytes.len());
            }
            Object::Counter(counter) => return self.write_counter(counter, bytes),
            _ => {}
        }
        let socket = self.socket(fd)?;
        self.check_flags("send", flags)?;
        if let Some(to) = to {
            self.check_unicast(to)?;
        }
        let result = self.net.send(socket, bytes, to).inspect(|length| self.log_send(socket, *length));
        self.or_wait(socket, EPOLLOUT, flags, result)
    }

    /// Takes up to `max` bytes of a stream, or a whole datagram with its source.
    pub(crate) fn receive(
        &mut self,
        fd: RawFd,
        max: usize,
        flags: i32,
    ) -> Result<(Vec<u8>, Option<SocketAddr>), Errno> {
        self.alive()?;
        if let Object::Counter(counter) = self.object(fd)? {
            return Ok((self.read_counter(counter)?, None));
        }
        let socket = self.socket(fd)?;
        self.check_flags("recv", flags)?;
        let result = self.net.receive(socket, max, flags & libc::MSG_PEEK != 0);
        self.or_wait(socket, EPOLLIN, flags, result)
    }
}
