//! The settings for Consul's clients.

use super::options::Options;
use crate::access::{Access, AclFile, Browsers, ZnodePolicy};
use crate::cluster::peers;
use crate::consul::Settings;
use crate::system::text;
use anyhow::{Context, Result, ensure};
use quorate_core::node::timed::SERVER_TIMEOUT_MS;
use quorate_net::address::Address;
use std::time::Duration;

pub(super) const DEFAULT_DATACENTER: &str = "dc1";

/// A leader that is cut off notices that within 2 s, and must not report the others as failed before.
const MIN_SERVER_TIMEOUT_MS: u32 = 3_000;

/// Validates the settings of Consul's API, and fills in their defaults. `http` is the address of
/// the HTTP port.
pub(super) fn settings(
    options: &Options,
    peers: &peers::Settings,
    http: Option<&Address>,
) -> Result<Settings> {
    // In the API's copy of the members, this server has the address that it advertises.
    let mut peers = peers.clone();
    let this_server = &mut peers.members[usize::from(peers.node.0)];
    this_server.address = advertised_address(options, &this_server.address, http)?;

    let node = options.node_name.clone().unwrap_or_else(|| format!("server-{}", this_server.id));
    let datacenter = options.datacenter.as_deref().unwrap_or(DEFAULT_DATACENTER).to_ascii_lowercase();
    check_dns_name("node_name", &node, "-_.")?;
    check_dns_name("datacenter", &datacenter, "-_")?;

    let access = access(options, http)?;
    let max_connections = options.max_http_connections.unwrap_or(32_768);
    let server_timeout_ms = options.server_timeout_ms.unwrap_or(SERVER_TIMEOUT_MS);
    check_at_least("max_http_connections", max_connections, 1)?;
    check_at_least("server_timeout_ms", server_timeout_ms, MIN_SERVER_TIMEOUT_MS)?;

    Ok(Settings {
        node,
        datacenter,
        access,
        browsers: browsers(options, http),
        znodes: ZnodePolicy::default(),
        max_connections,
        server_timeout_ms,
        min_session_ttl_ms: options.min_session_ttl_ms.unwrap_or(10_000).into(),
        min_deregister_ms: options.min_deregister_ms.unwrap_or(60_000).into(),
        body_timeout: Duration::from_millis(options.frame_timeout_ms.unwrap_or(20_000).into()),
        peers,
    })
}

/// This server's address in the catalog. It defaults to the address for peers, for HTTP or for HTTPS, in that order.
fn advertised_address(options: &Options, peer: &Address, http: Option<&Address>) -> Result<Address> {
    // Port 0 stands for a single server without a port for peers.
    let peer = (peer.port != 0).then_some(peer);
    let candidates: Vec<&Address> = [peer, http, options.https_addr.as_ref()].into_iter().flatten().collect();

    let reachable = candidates.iter().find(|address| !address.is_wildcard());
    let default_host = reachable.map_or("127.0.0.1", |address| &address.host);
    let host = options.advertise_addr.as_deref().unwrap_or(default_host);
    let port = candidates.first().map_or(0, |address| address.port);
    Address::new(host, port).context("advertise_addr")
}

fn check_at_least(setting: &str, value: u32, min: u32) -> Result<()> {
    ensure!(value >= min, "{setting} must be at least {min}, got {value}");
    Ok(())
}

fn check_dns_name(setting: &str, name: &str, punctuation: &str) -> Result<()> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || punctuation.contains(c);
    ensure!(
        (1..=63).contains(&name.len()) && name.chars().all(is_allowed),
        "{setting} must have 1 to 63 letters, digits or any of {punctuation:?}, got {name:?}"
    );
    Ok(())
}

/// Without a token, the API is open only if every port that accepts anonymous clients is on loopback.
fn access(options: &Options, http: Option<&Address>) -> Result<Access> {
    let token =
        options.http_token_file.as_deref().map(text::read_token).transpose().context("http_token_file")?;
    let unrestricted = token.as_deref().map(blake3::hash);
    if let Some(path) = &options.acl_file {
        return Ok(Access::Scoped(AclFile::load(path, unrestricted).context("acl_file")?.into()));
    }
    if let Some(hash) = unrestricted {
        return Ok(Access::Token(hash));
    }

    let is_http_safe = http.is_none_or(Address::is_loopback);
    let is_https_safe = options.https_client_ca_file.is_some()
        || options.https_addr.as_ref().is_none_or(Address::is_loopback);
    if options.insecure_http || (is_http_safe && is_https_safe) {
        Ok(Access::Open)
    } else {
        Ok(Access::Closed)
    }
}

fn browsers(options: &Options, http: Option<&Address>) -> Browsers {
    if options.insecure_http {
        Browsers::Any
    } else if http.is_some_and(Address::is_loopback) {
        let has_public_https = options.https_addr.as_ref().is_some_and(|address| !address.is_loopback());
        Browsers::Loopback { has_public_https }
    } else {
        Browsers::SameOrigin
    }
}
