//! The settings for Consul's clients.

use super::options::Options;
use crate::address::Address;
use crate::consul::{Access, Settings};
use crate::{peers, text};

/// A leader that is cut off notices that within 2 s, and must not report the others as failed before.
const MIN_SERVER_TIMEOUT_MS: u32 = 3_000;

pub(super) fn settings(
    options: &Options,
    peers: &peers::Settings,
    http: Option<&Address>,
) -> Result<Settings, String> {
    let mut peers = peers.clone();
    let own = &mut peers.members[usize::from(peers.node.0)];
    let known = [Some(&own.address).filter(|address| address.port != 0), http, options.https_addr.as_ref()];
    let host =
        known.into_iter().flatten().find(|address| !address.is_wildcard()).map(|address| &*address.host);
    let host = options.advertise_addr.as_deref().or(host).unwrap_or("127.0.0.1");
    let port = known.into_iter().flatten().next().map_or(0, |address| address.port);
    own.address = Address::new(host, port).map_err(|error| format!("advertise_addr: {error}"))?;

    let at_least = |name: &str, value: u32, least: u32| {
        if value < least { Err(format!("{name} must be at least {least}, got {value}")) } else { Ok(value) }
    };
    Ok(Settings {
        node: dns_name(
            "node_name",
            options.node_name.clone().unwrap_or_else(|| format!("server-{}", own.id)),
            "-_.",
        )?,
        datacenter: dns_name(
            "datacenter",
            options.datacenter.as_deref().unwrap_or("dc1").to_ascii_lowercase(),
            "-_",
        )?,
        access: access(options, http)?,
        max_connections: at_least("max_http_connections", options.max_http_connections.unwrap_or(32_768), 1)?,
        server_timeout_ms: at_least(
            "server_timeout_ms",
            options.server_timeout_ms.unwrap_or(10_000),
            MIN_SERVER_TIMEOUT_MS,
        )?,
        min_session_ttl_ms: options.min_session_ttl_ms.unwrap_or(10_000).into(),
        min_deregister_ms: options.min_deregister_ms.unwrap_or(60_000).into(),
        body_timeout: std::time::Duration::from_millis(options.frame_timeout_ms.unwrap_or(20_000).into()),
        peers,
    })
}

fn dns_name(setting: &str, name: String, signs: &str) -> Result<String, String> {
    if (1..=63).contains(&name.len()) && name.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c))
    {
        return Ok(name);
    }
    Err(format!("{setting} must have 1 to 63 letters, digits or any of {signs:?}, got {name:?}"))
}

fn access(options: &Options, http: Option<&Address>) -> Result<Access, String> {
    let anonymous_https = options.https_addr.as_ref().filter(|_| options.https_client_ca_file.is_none());
    let is_local = http.into_iter().chain(anonymous_https).all(Address::is_loopback);
    match options.http_token_file.as_deref().map(text::read_token) {
        Some(Ok(token)) => Ok(Access::Token(blake3::hash(&token))),
        Some(Err(error)) => Err(format!("http_token_file: {error}")),
        None if options.insecure_http || is_local => Ok(Access::Open),
        None => Ok(Access::Closed),
    }
}
