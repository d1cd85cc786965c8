//! `--check`: what would keep a server with valid settings from starting, as far as files can tell.

use super::startup;
use crate::access::{Level, MetricsPort};
use crate::cluster::peers;
use crate::config::Config;
use crate::storage::Storage;
use crate::system::paths;
use anyhow::{Context, Result, bail};
use quorate_net::address::Address;
use tracing::{info, warn};

pub(crate) fn check(config: &Config) -> Result<()> {
    config.check_start()?;
    log_refusals(config);
    check_ports(config)?;
    check_data_dir(config)?;
    config.peers.tls.check()?;

    // The server creates its data directory first.
    if let Some(path) = config.trace_events.as_ref().filter(|path| path.parent() != Some(&config.data_dir)) {
        paths::require_writable_file(path).context("trace_events")?;
    }
    Ok(())
}

/// Names the callers that are refused although no setting says so.
fn log_refusals(config: &Config) {
    if config.peers.admits_by_host() {
        info!(
            "a peer needs a certificate for a member's host or its own address, and `recover` one that a member serves"
        );
    }
    let Some(port) = config.security.metrics_port else { return };
    if port.is_admin_open && port.has_credentials {
        info!("{}", MetricsPort::ADMIN_REFUSAL);
    }
    if port.api < Level::Write {
        warn!("anonymous writes will get this reply: {}", MetricsPort::API_REFUSAL);
    }
}

fn check_data_dir(config: &Config) -> Result<()> {
    let dir = &config.data_dir;
    paths::require_writable_dir(dir).context("the data directory")?;
    if config.joins && !Storage::exists(dir) {
        peers::require_others(&config.peers)?;
    }
    if !dir.exists() {
        return Ok(());
    }

    let cluster = config.cluster_name.is_some().then_some(config.identity.cluster);
    let stored =
        Storage::check(dir, &startup::configured_identity(config), cluster).map_err(startup::advise)?;
    if let Some((identity, durable)) = stored
        && let Some(membership) = durable.membership()
    {
        startup::require_peer_port(config, membership, identity.node)?;
    }
    Ok(())
}

fn check_ports(config: &Config) -> Result<()> {
    let ports = [
        ("zk_addr", config.zk_addr.as_ref()),
        ("peer_addr", config.peers.listen.as_ref()),
        ("zk_tls_addr", config.security.zk_tls_addr.as_ref()),
        ("https_addr", config.security.https_addr.as_ref()),
        ("http_addr", config.http_addr.as_ref().filter(|_| !config.is_http_optional)),
        ("dns_addr", config.dns_addr.as_ref()),
        ("zk_admin_addr", config.zk_admin_addr.as_ref()),
    ];

    let mut taken: Vec<(&str, &Address)> = Vec::new();
    for (name, address) in ports {
        let Some(address) = address.filter(|address| address.port != 0) else { continue };
        if let Some((other, _)) =
            taken.iter().find(|(_, other)| covers(address, other) || covers(other, address))
        {
            bail!("{other} and {name} both use the port {}", address.port);
        }
        taken.push((name, address));
    }
    Ok(())
}

fn covers(one: &Address, other: &Address) -> bool {
    let is_same_family = one.host.contains(':') == other.host.contains(':');
    one.port == other.port && (one.host == other.host || (one.is_wildcard() && is_same_family))
}
