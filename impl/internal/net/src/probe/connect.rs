//! The connection of a probe, with or without TLS.

use super::options::Options;
use crate::address::Address;
use crate::{client::Transport, tcp, tls};
use quorate_core::catalog::Definition;
use rustls::ClientConfig;
use std::{io, sync::LazyLock};

/// Shared by all probes, so that the system's authorities are read only once.
static TLS: LazyLock<ClientConfig> = LazyLock::new(|| tls::client_config(tls::system_authorities(), None));

pub(super) async fn connect_plain(address: &Address) -> io::Result<Box<dyn Transport>> {
    let stream = tcp::connect((address.host.as_str(), address.port)).await?;
    Ok(Box::new(stream))
}

/// Connects with the TLS settings of a check, and offers `protocol` by ALPN.
pub(super) async fn connect_tls(
    address: &Address,
    definition: &Definition,
    options: &Options,
    protocol: Option<&str>,
) -> io::Result<Box<dyn Transport>> {
    let stream = tcp::connect((address.host.as_str(), address.port)).await?;

    let mut config = options.tls.as_deref().unwrap_or_else(|| &TLS).clone();
    config.alpn_protocols = protocol.into_iter().map(Vec::from).collect();
    if definition.tls_skip_verify {
        tls::skip_verification(&mut config);
    }

    let server_name: &str = if definition.tls_name.is_empty() { &address.host } else { &definition.tls_name };
    Ok(Box::new(tls::connect(config.into(), server_name, stream).await?))
}
