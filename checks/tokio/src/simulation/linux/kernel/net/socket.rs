//! The state and the options of one socket.

use super::packet::{Route, SocketId};
use crate::simulation::run::{HostId, Millis};
use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET};
use std::collections::{BTreeMap, VecDeque};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

pub(crate) type Errno = i32;

#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Phase {
    #[default]
    Fresh,
    Listening,
    Connecting,
    Connected,
    /// Reset, or finished in both directions.
    Ended,
}

#[derive(Default)]
pub(crate) struct Socket {
    pub(crate) host: HostId,
    pub(crate) is_blocking: bool,
    /// Rises whenever Linux would wake a poller.
    pub(crate) version: u64,
    /// The way to the peer. Addresses are stored without IPv4 mapping.
    pub(crate) route: Option<Route>,
    /// `Some` for a Unix socket, and empty until that is bound.
    pub(crate) unix_name: Option<Vec<u8>>,
    pub(super) local: Option<SocketAddr>,
    pub(super) is_udp: bool,
    pub(super) is_v6: bool,
    pub(super) is_closed: bool,
    /// Whether its host has lost power.
    pub(super) has_vanished: bool,
    pub(super) phase: Phase,
    pub(super) error: Option<Errno>,
    pub(super) options: BTreeMap<(i32, i32), Vec<i32>>,
    pub(super) backlog: VecDeque<SocketId>,
    pub(super) datagrams: VecDeque<(SocketAddr, Vec<u8>)>,
    pub(super) inbox: VecDeque<u8>,
    /// The bytes that this socket has written, and its peer has not read.
    pub(super) unread: usize,
    pub(super) got_fin: bool,
    pub(super) is_read_shut: bool,
    pub(super) is_write_shut: bool,
}

impl Socket {
    pub(crate) fn in_own_family(&self, address: SocketAddr) -> SocketAddr {
        match address.ip() {
            IpAddr::V4(ip) if self.is_v6 => (ip.to_ipv6_mapped(), address.port()).into(),
            _ => address,
        }
    }

    pub(crate) fn local_address(&self) -> SocketAddr {
        let any: IpAddr =
            if self.is_v6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() };
        self.in_own_family(self.local.unwrap_or((any, 0).into()))
    }

    pub(crate) fn peer_address(&self) -> Result<SocketAddr, Errno> {
        let route = self.route.filter(|_| self.phase == Phase::Connected).ok_or(libc::ENOTCONN)?;
        Ok(self.in_own_family(route.destination))
    }

    /// Whether the socket would get packets for `ip`, if it were bound to `bound`.
    pub(super) fn covers(&self, bound: IpAddr, ip: IpAddr) -> bool {
        let is_dual_stack = || bound.is_ipv6() && !self.is_set(IPPROTO_IPV6, libc::IPV6_V6ONLY);
        bound == ip || bound.is_unspecified() && (bound.is_ipv4() == ip.is_ipv4() || is_dual_stack())
    }

    /// Reports a pending error once.
    pub(super) fn take_error(&mut self) -> Result<(), Errno> {
        self.error.take().map_or(Ok(()), Err)
    }

    pub(super) fn is_set(&self, level: i32, name: i32) -> bool {
        self.options.get(&(level, name)).and_then(|value| value.first()).is_some_and(|value| *value != 0)
    }

    /// The value of an option; `None` if it is not modelled.
    pub(crate) fn option(&mut self, level: i32, name: i32) -> Option<Vec<i32>> {
        let default = match (level, name) {
            (SOL_SOCKET, libc::SO_ERROR) => vec![self.error.take().unwrap_or(0)],
            (SOL_SOCKET, libc::SO_TYPE) => {
                vec![if self.is_udp { libc::SOCK_DGRAM } else { libc::SOCK_STREAM }]
            }
            (SOL_SOCKET, libc::SO_LINGER) => vec![0; 2],
            (SOL_SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO) => vec![0; 4],
            (SOL_SOCKET, libc::SO_RCVBUF | libc::SO_SNDBUF) => vec![212_992],
            (
                SOL_SOCKET,
                libc::SO_REUSEADDR | libc::SO_REUSEPORT | libc::SO_KEEPALIVE | libc::SO_BROADCAST,
            )
            | (IPPROTO_TCP, libc::TCP_NODELAY | libc::TCP_QUICKACK | libc::TCP_USER_TIMEOUT)
            | (IPPROTO_TCP, libc::TCP_NOTSENT_LOWAT)
            | (IPPROTO_IP, libc::IP_TOS)
            | (IPPROTO_IPV6, libc::IPV6_V6ONLY | libc::IPV6_TCLASS) => vec![0],
            (IPPROTO_TCP, libc::TCP_KEEPIDLE) => vec![7_200],
            (IPPROTO_TCP, libc::TCP_KEEPINTVL) => vec![75],
            (IPPROTO_TCP, libc::TCP_KEEPCNT) => vec![9],
            (IPPROTO_IP, libc::IP_TTL) | (IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS) => vec![64],
            _ => return None,
        };
        Some(self.options.get(&(level, name)).cloned().unwrap_or(default))
    }

    /// The value of `SO_RCVTIMEO` or `SO_SNDTIMEO`, if it is set.
    pub(crate) fn timeout(&self, name: i32) -> Option<Millis> {
        // A `timeval` has two little-endian fields of 64 bits.
        let [seconds, _, micros, _] = self.options.get(&(SOL_SOCKET, name))?[..] else { return None };
        let millis = 1_000 * Millis::from(seconds.cast_unsigned())
            + Millis::from(micros.cast_unsigned()).div_ceil(1_000);
        (millis > 0).then_some(millis)
    }

    /// Returns `None` if the option is not modelled.
    pub(super) fn set_option(&mut self, level: i32, name: i32, mut value: Vec<i32>) -> Option<()> {
        value.resize(self.option(level, name)?.len(), 0);
        self.options.insert((level, name), value);
        Some(())
    }
}
