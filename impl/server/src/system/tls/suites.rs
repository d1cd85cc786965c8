//! The choice of cipher suites.

use anyhow::{Result, anyhow};
use rustls::crypto::CryptoProvider;
use rustls::server::danger::ClientCertVerifier;
use rustls::{ServerConfig, SupportedCipherSuite};
use std::sync::Arc;

/// The same server with only the listed suites. Names that rustls lacks are skipped.
pub(super) fn restrict(
    server: &ServerConfig,
    verifier: Arc<dyn ClientCertVerifier>,
    list: &str,
    needs_tls13: bool,
) -> Result<ServerConfig> {
    let mut provider = CryptoProvider::clone(server.crypto_provider());
    provider.cipher_suites.retain(|suite| !needs_tls13 || suite.tls13().is_some());
    let supported: Vec<String> = provider.cipher_suites.iter().map(standard_name).collect();
    provider.cipher_suites.retain(|suite| list.split(',').any(|name| name.trim() == standard_name(suite)));

    let builder =
        ServerConfig::builder_with_provider(provider.into()).with_safe_default_protocol_versions().map_err(
            |_| anyhow!("ciphersuites: expected at least one of {}, got {list:?}", supported.join(", ")),
        )?;
    Ok(builder.with_client_cert_verifier(verifier).with_cert_resolver(Arc::clone(&server.cert_resolver)))
}

fn standard_name(suite: &SupportedCipherSuite) -> String {
    suite.suite().as_str().unwrap_or_default().replace("TLS13_", "TLS_")
}
