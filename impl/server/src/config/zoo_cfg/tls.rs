//! Translates ZooKeeper's TLS settings. A key that is not taken here keeps the server from starting.

use super::{File, switch};
use crate::config::options::Options;
use crate::tls::PeerMode;
use std::path::PathBuf;
use tracing::warn;

/// The keys after `ssl.` or `ssl.quorum.` that do not matter for PEM files without a password.
const NEEDLESS: &str = "keyStore.type keyStore.password keyStore.passwordPath trustStore.type trustStore.password \
                        trustStore.passwordPath hostnameVerification handshakeDetectionTimeoutMillis";

impl File {
    /// `flags` may name PEM files in place of Java's stores.
    pub(super) fn take_tls(&mut self, options: &mut Options, flags: &Options) -> Result<(), String> {
        self.properties.retain(|key, _| key != "sslQuorumReloadCertFiles" && key != "client.certReload");
        self.take_client_tls(options, flags)?;
        self.take_peer_tls(options, flags)
    }

    fn take_client_tls(&mut self, options: &mut Options, flags: &Options) -> Result<(), String> {
        options.zk_tls_addr = self.take_address("secureClientPortAddress", "secureClientPort")?;
        options.zk_port_unification = self.take_switch("client.portUnification")?;
        let needs_certificate = self.take_with("ssl.clientAuth", needs_certificate)?.unwrap_or(true);
        let [keys, trusted] = self.take_stores("ssl.")?;
        if [options, flags].iter().all(|it| it.zk_tls_addr.is_none() && !it.zk_port_unification) {
            keys.inspect(|_| warn!("ssl.keyStore.location is not used without secureClientPort"));
            return Ok(());
        }

        options.tls_cert_file = self.require("ssl.keyStore.location", keys, &flags.tls_cert_file)?;
        options.tls_key_file = options.tls_cert_file.clone();
        if needs_certificate {
            let key = "ssl.trustStore.location, or ssl.clientAuth=none";
            options.zk_client_ca_file = self.require(key, trusted, &flags.zk_client_ca_file)?;
        }
        Ok(())
    }

    fn take_peer_tls(&mut self, options: &mut Options, flags: &Options) -> Result<(), String> {
        options.peer_tls = match (self.take_switch("sslQuorum")?, self.take_switch("portUnification")?) {
            (false, false) => flags.peer_tls,
            (false, true) => Some(PeerMode::Accept),
            (true, true) => Some(PeerMode::Dial),
            (true, false) => Some(PeerMode::Require),
        };
        if self.take_with("ssl.quorum.clientAuth", needs_certificate)? == Some(false) {
            warn!("ssl.quorum.clientAuth is ignored: TLS between servers is always mutual");
        }

        if self.take_with("ssl.quorum.hostnameVerification", switch)? == Some(false)
            && flags.peer_tls_name.is_none()
        {
            warn!(
                "ssl.quorum.hostnameVerification is ignored: each certificate needs its host, or --peer-tls-name"
            );
        }

        let [keys, trusted] = self.take_stores("ssl.quorum.")?;
        if options.peer_tls.is_none() {
            keys.inspect(|_| warn!("ssl.quorum.keyStore.location is not used without sslQuorum"));
            return Ok(());
        }

        options.peer_cert_file = self.require("ssl.quorum.keyStore.location", keys, &flags.peer_cert_file)?;
        options.peer_key_file = options.peer_cert_file.clone();
        options.peer_ca_file =
            self.require("ssl.quorum.trustStore.location", trusted, &flags.peer_ca_file)?;
        Ok(())
    }

    /// Takes a switch that is true. Any other value remains, and is refused unless it means false.
    fn take_switch(&mut self, key: &str) -> Result<bool, String> {
        let is_on = self.properties.get(key).is_some_and(|property| switch(&property.value) == Ok(true));
        Ok(is_on && self.take::<String>(key)?.is_some())
    }

    /// The key store and the trust store. Also takes the options that ask for what the server does anyway.
    fn take_stores(&mut self, prefix: &str) -> Result<[Option<PathBuf>; 2], String> {
        self.properties.retain(|key, property| match key.strip_prefix(prefix) {
            Some("crl" | "ocsp") => switch(&property.value) != Ok(false),
            Some("protocol" | "enabledProtocols") => {
                property.value != "TLS" && !property.value.contains("TLSv1.2")
            }
            Some(key) => !NEEDLESS.split(' ').any(|needless| needless == key),
            None => true,
        });
        Ok([
            self.take(&format!("{prefix}keyStore.location"))?,
            self.take(&format!("{prefix}trustStore.location"))?,
        ])
    }

    fn require(
        &self,
        key: &str,
        value: Option<PathBuf>,
        flag: &Option<PathBuf>,
    ) -> Result<Option<PathBuf>, String> {
        flag.clone().or(value).map(Some).ok_or_else(|| format!("{}: TLS needs {key}", self.path.display()))
    }
}

fn needs_certificate(value: &str) -> Result<bool, String> {
    match value.to_ascii_lowercase().as_str() {
        "need" => Ok(true),
        "want" | "none" => Ok(false),
        _ => Err(format!("expected need, want or none, got {value:?}")),
    }
}
