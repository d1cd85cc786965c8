//! The value of `server.N`, in a `zoo.cfg` and in a `reconfig` request.

use anyhow::{Result, bail};
use quorate_net::address::{Address, parse_port};
use tracing::warn;

pub(crate) struct ServerLine {
    pub(crate) peer_addr: Address,
    pub(crate) zk_addr: Option<Address>,
    pub(crate) observer: bool,
}

pub(crate) fn is_observer(role: &str) -> Result<bool> {
    match role.to_ascii_lowercase().as_str() {
        "observer" => Ok(true),
        "participant" => Ok(false),
        _ => bail!("expected participant or observer, got {role:?}"),
    }
}

impl ServerLine {
    /// Parses `HOST:PEER_PORT[:ELECTION_PORT][:ROLE][;[HOST:]CLIENT_PORT]`. The election port is not used.
    pub(crate) fn parse(id: u64, value: &str) -> Result<ServerLine> {
        let (server, client) = value.split_once(';').unwrap_or((value, ""));
        if client.contains(';') {
            bail!("a second client port is for TLS; name it in secureClientPort instead");
        }

        let addresses =
            server.split('|').map(|address| parse_server(address.trim())).collect::<Result<Vec<_>, _>>()?;
        if addresses.len() > 1 {
            warn!("server.{id} has several addresses; only the first is used");
        }

        let zk_addr = match client.trim() {
            "" => None,
            address if address.contains(':') => Some(address.parse()?),
            port => Some(Address::wildcard(parse_port(port)?)),
        };
        let observer = addresses.iter().any(|(_, is_observer)| *is_observer);
        let (peer_addr, _) = addresses[0].clone();
        Ok(ServerLine { peer_addr, zk_addr, observer })
    }
}

/// The peer address, and whether the server is an observer.
fn parse_server(text: &str) -> Result<(Address, bool)> {
    let host_end =
        if text.starts_with('[') { text.find("]:").map(|index| index + 1) } else { text.find(':') };
    let (host, rest) = text.split_at(host_end.unwrap_or(text.len()));
    let fields: Vec<&str> = rest.split(':').skip(1).map(str::trim).collect();

    let (port, observer) = match fields[..] {
        [port] => (port, false),
        [port, election] if parse_port(election).is_ok() => (port, false),
        [port, role] if is_observer(role).is_ok() => (port, is_observer(role)?),
        [port, election, role] if parse_port(election).is_ok() => (port, is_observer(role)?),
        _ => {
            bail!("expected HOST:PORT:PORT[:ROLE], with an IPv6 host in brackets, got {text:?}");
        }
    };
    Ok((Address::new(host.trim(), parse_port(port)?)?, observer))
}
