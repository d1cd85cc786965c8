//! Network addresses as they are written in a configuration.

use serde::Deserialize;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::{fmt, io, str::FromStr};
use tokio::net::{TcpListener, TcpSocket};

/// The listen backlog. It is large, because after a failover all clients of the lost server connect at once.
const BACKLOG: u32 = 4096;

/// The longest name in DNS.
const MAX_HOST_BYTES: usize = 253;

/// A host and a port. A host name is resolved each time it is used.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[serde(try_from = "String")]
pub struct Address {
    /// A name or an IP address, without brackets.
    pub host: String,
    /// The TCP or UDP port.
    pub port: u16,
}

/// Why a text is not an [`Address`].
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "each message describes its variant")]
pub enum AddressError {
    #[error("expected a host of at most {MAX_HOST_BYTES} bytes, got {0}")]
    HostTooLong(usize),
    #[error("expected a host name or an IP address, got {0:?}")]
    Host(String),
    #[error("expected a port from 0 to 65535, got {0:?}")]
    Port(String),
    #[error("expected HOST:PORT, such as 127.0.0.1:2181 or [::1]:2181, got {0:?}")]
    Syntax(String),
}

impl Address {
    /// Checks the syntax of `host`: a name, an IPv4 address, or an IPv6 address with optional
    /// brackets and zone (`%eth0`).
    pub fn new(host: &str, port: u16) -> Result<Address, AddressError> {
        let bare = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(host);
        if bare.len() > MAX_HOST_BYTES {
            return Err(AddressError::HostTooLong(bare.len()));
        }

        let is_name_char = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
        let (without_zone, zone) = bare.split_once('%').unwrap_or((bare, ""));
        let is_ipv6 = without_zone.parse::<Ipv6Addr>().is_ok() && zone.chars().all(is_name_char);
        let is_name_or_ipv4 = !host.is_empty() && host.chars().all(is_name_char);
        if !is_ipv6 && !is_name_or_ipv4 {
            return Err(AddressError::Host(host.to_owned()));
        }

        Ok(Address { host: bare.to_owned(), port })
    }

    /// The port on 127.0.0.1.
    pub fn loopback(port: u16) -> Address {
        Address { host: "127.0.0.1".to_owned(), port }
    }

    /// The port on every IPv4 interface.
    pub fn wildcard(port: u16) -> Address {
        Address { host: "0.0.0.0".to_owned(), port }
    }

    /// Whether the host is a loopback IP address or `localhost`. Other names do not count, since their addresses can change.
    pub fn is_loopback(&self) -> bool {
        self.host.eq_ignore_ascii_case("localhost")
            || self.host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
    }

    /// Whether the host stands for every interface.
    pub fn is_wildcard(&self) -> bool {
        self.host.parse().is_ok_and(|ip: IpAddr| ip.is_unspecified())
    }

    /// The socket addresses of the host, IPv4 first. There is at least one.
    pub async fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        let mut all: Vec<_> = tokio::net::lookup_host((self.host.as_str(), self.port)).await?.collect();
        all.sort_by_key(SocketAddr::is_ipv6);
        if all.is_empty() { Err(io::Error::other("the host has no address")) } else { Ok(all) }
    }

    /// Listens on the first address of the host that belongs to this machine.
    pub async fn listen(&self) -> io::Result<TcpListener> {
        let mut last_error = io::ErrorKind::AddrNotAvailable.into();
        for address in self.resolve().await? {
            match listen_on(address) {
                Err(error) if error.kind() == io::ErrorKind::AddrNotAvailable => last_error = error,
                result => return result,
            }
        }
        Err(last_error)
    }
}

fn listen_on(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    listen_with(socket, address)
}

/// Binds a new socket, and listens on it.
pub fn listen_with(socket: TcpSocket, address: SocketAddr) -> io::Result<TcpListener> {
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Parses a decimal port.
pub fn parse_port(text: &str) -> Result<u16, AddressError> {
    text.parse().map_err(|_| AddressError::Port(text.to_owned()))
}

impl FromStr for Address {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Address, AddressError> {
        // An IPv6 host needs brackets, or its last group would be read as the port.
        let is_delimited = |host: &str| !host.is_empty() && (!host.contains(':') || host.ends_with(']'));
        match text.rsplit_once(':') {
            Some((host, port)) if is_delimited(host) => Address::new(host, parse_port(port)?),
            _ => Err(AddressError::Syntax(text.to_owned())),
        }
    }
}

impl TryFrom<String> for Address {
    type Error = AddressError;

    fn try_from(text: String) -> Result<Address, AddressError> {
        text.parse()
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Address { host, port } = self;
        if host.contains(':') { write!(f, "[{host}]:{port}") } else { write!(f, "{host}:{port}") }
    }
}
