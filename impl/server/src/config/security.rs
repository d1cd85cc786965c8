//! The settings for TLS and for the admin API.

use super::opt_in::{Feature, OptIns};
use super::options::Options;
use crate::access::MetricsPort;
use crate::admin;
use crate::engine::probes;
use crate::system::text;
use crate::system::tls::{Acceptor, Credentials, Password, Paths, PeerMode, Peers, PortOptions, Purpose};
use anyhow::{Context, Result, anyhow, bail};
use quorate_net::address::Address;
use rustls::pki_types::ServerName;
use std::path::PathBuf;

#[derive(Clone, Debug)]
pub(crate) struct Security {
    pub(crate) zk_tls_addr: Option<Address>,
    pub(crate) https_addr: Option<Address>,
    /// The acceptors for `zk_addr`, `zk_tls_addr` and `https_addr`.
    pub(crate) zk: Acceptor,
    pub(crate) zk_tls: Acceptor,
    pub(crate) https: Acceptor,
    /// The client certificate of health checks.
    pub(crate) checks: Option<Credentials>,
    /// The certificates of all ports, including that for peers.
    pub(crate) credentials: Vec<Credentials>,
    pub(crate) admin: admin::Access,
    pub(crate) metrics_port: Option<MetricsPort>,
}

impl Security {
    /// Loads the certificates of the client ports, and chooses the access control of the admin API.
    pub(super) fn new(options: &Options, peers: &Peers, opt_ins: &mut OptIns) -> Result<Security> {
        let has_zk = options.zk_tls_addr.is_some() || options.zk_port_unification;
        let has_https = options.https_addr.is_some();

        // A certificate that no port uses would leave its owner believing that the traffic is encrypted.
        let files = [
            ("tls_cert_file", &options.tls_cert_file, has_zk || has_https, "zk_tls_addr or https_addr"),
            ("tls_key_file", &options.tls_key_file, has_zk || has_https, "zk_tls_addr or https_addr"),
            ("zk_client_ca_file", &options.zk_client_ca_file, has_zk, "zk_tls_addr"),
            ("https_client_ca_file", &options.https_client_ca_file, has_https, "https_addr"),
        ];
        for (name, path, is_used, ports) in files {
            if path.is_some() && !is_used {
                bail!("{name} is set, but no port uses it: set {ports}");
            }
        }

        let load = |purpose, ca: &Option<PathBuf>| {
            let (Some(cert), Some(key)) = (&options.tls_cert_file, &options.tls_key_file) else {
                bail!("TLS for clients needs tls_cert_file and tls_key_file");
            };

            let mut port = port_options(options, &options.java.client_tls);
            // The settings for ZooKeeper's clients must not open the HTTPS port.
            port.is_certificate_optional &= purpose == Purpose::ZooKeeper;
            port.trusts_listed_clients &= purpose == Purpose::ZooKeeper;
            Credentials::load_with(
                purpose,
                Paths { cert: cert.clone(), key: key.clone(), ca: ca.clone() },
                port,
            )
        };
        let zk = if has_zk { Some(load(Purpose::ZooKeeper, &options.zk_client_ca_file)?) } else { None };
        let https = if has_https { Some(load(Purpose::Https, &options.https_client_ca_file)?) } else { None };
        if options.java.client_tls.trusts_listed_clients
            && zk.as_ref().is_some_and(Credentials::lists_clients)
        {
            opt_ins.require(Feature::ListedClients, "the certificates of clients in ssl.trustStore.location");
        }
        let checks =
            probes::credentials(&options.check_cert_file, &options.check_key_file, &options.check_ca_file)?;

        Ok(Security {
            zk_tls_addr: options.zk_tls_addr.clone(),
            https_addr: options.https_addr.clone(),
            credentials: peers
                .credentials()
                .into_iter()
                .chain(&zk)
                .chain(&https)
                .chain(&checks)
                .cloned()
                .collect(),
            checks,
            zk: match &zk {
                Some(credentials) if options.zk_port_unification => Acceptor::Either(credentials.clone()),
                _ => Acceptor::Plain,
            },
            zk_tls: zk.map_or(Acceptor::Plain, Acceptor::Tls),
            https: https.map_or(Acceptor::Plain, Acceptor::Tls),
            admin: admin_access(options)?,
            metrics_port: None,
        })
    }

    /// Closes an admin API that is open to local programs, since a backup holds what clients must authenticate for.
    pub(super) fn require_admin_token(&mut self, http_addr: Option<&Address>, opt_ins: &mut OptIns) {
        let has_port = http_addr.is_some() || self.https_addr.is_some();
        if has_port && matches!(self.admin, admin::Access::Loopback) {
            let setting =
                "that clients must authenticate, for the admin commands, which would need admin_token_file";
            opt_ins.require(Feature::AdminToken, setting);
            self.admin = admin::Access::Closed("ZooKeeper's clients must authenticate");
        }
    }
}

/// The admin API requires its token if one is set. Otherwise it serves only loopback, or nobody if
/// Consul's API has a token.
fn admin_access(options: &Options) -> Result<admin::Access> {
    match &options.admin_token_file {
        Some(path) => {
            let token = text::read_token(path).context("admin_token_file")?;
            Ok(admin::Access::Token(blake3::hash(&token)))
        }
        // A backup holds everything that this token protects.
        None if options.http_token_file.is_some() => Ok(admin::Access::Closed("--http-token-file is set")),
        None if options.acl_file.is_some() => Ok(admin::Access::Closed("--acl-file is set")),
        None => Ok(admin::Access::Loopback),
    }
}

/// Loads the TLS settings between servers. They need all three files, unless no such setting is
/// given.
pub(super) fn peer_tls(options: &Options) -> Result<Peers> {
    let Options { peer_cert_file, peer_key_file, peer_ca_file, peer_tls, peer_tls_name, .. } =
        options.clone();
    match (peer_cert_file, peer_key_file, peer_ca_file) {
        (None, None, None) if peer_tls.is_none() && peer_tls_name.is_none() => Ok(Peers::default()),
        (Some(cert), Some(key), Some(ca)) => {
            let port = port_options(options, &options.java.peer_tls);
            let credentials =
                Credentials::load_with(Purpose::Peers, Paths { cert, key, ca: Some(ca) }, port)?;
            let name = peer_tls_name.as_deref().map(parse_peer_tls_name).transpose()?;
            Ok(Peers::new(credentials, peer_tls.unwrap_or(PeerMode::Require), name))
        }
        _ => bail!("TLS between servers needs peer_cert_file, peer_key_file and peer_ca_file"),
    }
}

/// `store_password_file` overrides the passwords in a `zoo.cfg`.
fn port_options(options: &Options, from_zoo_cfg: &PortOptions) -> PortOptions {
    let mut port = from_zoo_cfg.clone();
    if let Some(path) = &options.store_password_file {
        port.key_store_password = Some(Password::File(path.clone()));
        port.trust_store_password = Some(Password::File(path.clone()));
    }
    port
}

fn parse_peer_tls_name(name: &str) -> Result<ServerName<'static>> {
    name.to_owned().try_into().map_err(|_| anyhow!("peer_tls_name: expected a DNS name, got {name:?}"))
}
