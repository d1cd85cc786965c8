//! Translates ZooKeeper's TLS settings. A key that is not taken here keeps the server from starting.

use super::{File, parse_bool};
use crate::config::opt_in::Feature;
use crate::config::options::Options;
use crate::system::text::Secret;
use crate::system::tls::{Password, PeerMode, PortOptions};
use anyhow::{Result, bail, ensure};
use std::path::PathBuf;
use tracing::warn;

/// The keys after `ssl.` or `ssl.quorum.` that do not matter. The type of a store shows in its contents.
const NEEDLESS: &str =
    "keyStore.type trustStore.type hostnameVerification handshakeDetectionTimeoutMillis sslProvider";

/// The values of `clientAuth`.
#[derive(Clone, Copy, PartialEq)]
enum ClientAuth {
    Need,
    Want,
    None,
}

/// The paths of Java's key store and trust store.
struct Stores {
    keys: Option<PathBuf>,
    trusted: Option<PathBuf>,
}

impl File {
    /// `flags` may name PEM files in place of Java's stores.
    pub(super) fn take_tls(&mut self, options: &mut Options, flags: &Options) -> Result<()> {
        // Certificates are always reloaded.
        self.properties.retain(|key, _| key != "sslQuorumReloadCertFiles" && key != "client.certReload");
        self.take_client_tls(options, flags)?;
        self.take_peer_tls(options, flags)
    }

    /// Moves the TLS settings of the ZooKeeper port into `options`. As in ZooKeeper, clients need a
    /// certificate by default.
    fn take_client_tls(&mut self, options: &mut Options, flags: &Options) -> Result<()> {
        options.zk_tls_addr = self.take_address("secureClientPortAddress", "secureClientPort")?;
        options.zk_port_unification = self.take_switch("client.portUnification");
        options.java.client_tls = self.take_port_options("ssl.")?;
        let client_auth = self.take_with("ssl.clientAuth", parse_client_auth)?.unwrap_or(ClientAuth::Need);
        let Stores { keys, trusted } = self.take_stores("ssl.")?;

        let has_tls_port = |options: &Options| options.zk_tls_addr.is_some() || options.zk_port_unification;
        if !has_tls_port(options) && !has_tls_port(flags) {
            if keys.is_some() {
                warn!("ssl.keyStore.location is not used without secureClientPort");
            }
            return Ok(());
        }

        options.tls_cert_file = self.require("ssl.keyStore.location", keys, &flags.tls_cert_file)?;
        // A key store in PEM format holds both the certificate and its key.
        options.tls_key_file = options.tls_cert_file.clone();

        if client_auth == ClientAuth::Need {
            let key = "ssl.trustStore.location, or ssl.clientAuth=none";
            options.zk_client_ca_file = self.require(key, trusted, &flags.zk_client_ca_file)?;
        } else if client_auth == ClientAuth::Want && trusted.is_some() && flags.zk_client_ca_file.is_none() {
            self.opt_ins.require(Feature::X509, "ssl.clientAuth=want");
            options.zk_client_ca_file = trusted;
            options.java.client_tls.is_certificate_optional = true;
        }

        options.java.client_tls.trusts_listed_clients = options.zk_client_ca_file.is_some();
        Ok(())
    }

    /// Moves the TLS settings between servers into `options`. ZooKeeper's two switches select the
    /// stage of a rolling upgrade to TLS.
    fn take_peer_tls(&mut self, options: &mut Options, flags: &Options) -> Result<()> {
        options.peer_tls = match (self.take_switch("sslQuorum"), self.take_switch("portUnification")) {
            (false, false) => flags.peer_tls,
            (false, true) => Some(PeerMode::Accept),
            (true, true) => Some(PeerMode::Dial),
            (true, false) => Some(PeerMode::Require),
        };
        if self
            .take_with("ssl.quorum.clientAuth", parse_client_auth)?
            .is_some_and(|mode| mode != ClientAuth::Need)
        {
            warn!("ssl.quorum.clientAuth is ignored: TLS between servers is always mutual");
        }

        if self.take_with("ssl.quorum.hostnameVerification", parse_bool)? == Some(false)
            && flags.peer_tls_name.is_none()
        {
            warn!(
                "ssl.quorum.hostnameVerification is ignored: each certificate needs its host, or --peer-tls-name"
            );
        }

        options.java.peer_tls = self.take_port_options("ssl.quorum.")?;
        let Stores { keys, trusted } = self.take_stores("ssl.quorum.")?;
        if options.peer_tls.is_none() {
            if keys.is_some() {
                warn!("ssl.quorum.keyStore.location is not used without sslQuorum");
            }
            return Ok(());
        }

        options.peer_cert_file = self.require("ssl.quorum.keyStore.location", keys, &flags.peer_cert_file)?;
        options.peer_key_file = options.peer_cert_file.clone();
        options.peer_ca_file =
            self.require("ssl.quorum.trustStore.location", trusted, &flags.peer_ca_file)?;
        Ok(())
    }

    /// The passwords of the stores, and the protocol versions.
    fn take_port_options(&mut self, prefix: &str) -> Result<PortOptions> {
        let by_protocol = self.take_with(&format!("{prefix}protocol"), needs_tls13)?;
        let by_list = self.take_with(&format!("{prefix}enabledProtocols"), needs_tls13)?;

        Ok(PortOptions {
            key_store_password: self.take_password(&format!("{prefix}keyStore"))?,
            trust_store_password: self.take_password(&format!("{prefix}trustStore"))?,
            needs_tls13: by_list.or(by_protocol) == Some(true),
            cipher_suites: self.take(&format!("{prefix}ciphersuites"))?,
            ..PortOptions::default()
        })
    }

    fn take_password(&mut self, store: &str) -> Result<Option<Password>> {
        let text = self.take(&format!("{store}.password"))?.map(Secret);
        let file = self.take(&format!("{store}.passwordPath"))?;
        Ok(file.map(Password::File).or(text.map(Password::Text)))
    }

    /// The key store and the trust store. Also takes the options that ask for what the server does anyway.
    fn take_stores(&mut self, prefix: &str) -> Result<Stores> {
        self.properties.retain(|key, property| match key.strip_prefix(prefix) {
            Some(option) => !is_needless(option, &property.value),
            None => true,
        });

        Ok(Stores {
            keys: self.take(&format!("{prefix}keyStore.location"))?,
            trusted: self.take(&format!("{prefix}trustStore.location"))?,
        })
    }

    /// The path in the flag, or else that in the file. Fails if there is neither.
    fn require(&self, key: &str, value: Option<PathBuf>, flag: &Option<PathBuf>) -> Result<Option<PathBuf>> {
        let path = flag.clone().or(value);
        ensure!(path.is_some(), "{}: TLS needs {key}", self.path.display());
        Ok(path)
    }
}

/// Whether a TLS option asks for what the server does anyway.
fn is_needless(option: &str, value: &str) -> bool {
    match option {
        "crl" | "ocsp" | "clientHostnameVerification" => matches!(parse_bool(value), Ok(false)),
        "authProvider" => value == "x509",
        _ => NEEDLESS.split(' ').any(|needless| needless == option),
    }
}

/// Whether a list of protocols excludes TLS 1.2. TLS 1.3 is always offered.
fn needs_tls13(protocols: &str) -> Result<bool> {
    let has_tls12 = protocols == "TLS" || protocols.contains("TLSv1.2");
    ensure!(has_tls12 || protocols.contains("TLSv1.3"), "expected TLSv1.2 or TLSv1.3, got {protocols:?}");
    Ok(!has_tls12)
}

fn parse_client_auth(value: &str) -> Result<ClientAuth> {
    match value.to_ascii_lowercase().as_str() {
        "need" => Ok(ClientAuth::Need),
        "want" => Ok(ClientAuth::Want),
        "none" => Ok(ClientAuth::None),
        _ => bail!("expected need, want or none, got {value:?}"),
    }
}
