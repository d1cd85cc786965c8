//! The settings for Consul's clients.

use super::{options::Options, text};
use crate::address::Address;
use crate::consul::{Access, Settings};
use crate::peers;
use std::path::Path;

const MIN_TOKEN_BYTES: usize = 16;
/// A leader that is cut off notices that within 2 s, and must not report the others as failed before.
const MIN_SERVER_TIMEOUT_MS: u32 = 3_000;

pub(super) fn settings(
    options: &Options,
    peers: &peers::Settings,
    http: Option<&Address>,
) -> Result<Settings, String> {
    let mut peers = peers.clone();
    let own = &mut peers.members[usize::from(peers.node.0)];
    let known = [Some(&own.address).filter(|address| address.port != 0), http];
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
        access: match &options.http_token_file {
            Some(path) => read_token(path).map_err(|error| format!("http_token_file: {error}"))?,
            None if options.insecure_http || http.is_none_or(Address::is_loopback) => Access::Open,
            None => Access::Closed,
        },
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

fn read_token(path: &Path) -> Result<Access, String> {
    let token = text::read_trimmed(path)?;
    if token.len() < MIN_TOKEN_BYTES || !token.iter().all(u8::is_ascii_graphic) {
        let path = path.display();
        return Err(format!(
            "{path}: expected a token of at least {MIN_TOKEN_BYTES} ASCII characters, without spaces"
        ));
    }
    Ok(Access::Token(blake3::hash(&token)))
}
