//! The settings for TLS and for the admin API.

use super::options::Options;
use crate::address::Address;
use crate::tls::{Acceptor, Credentials, Paths, PeerMode, Peers, Purpose};
use crate::{admin, text};
use std::path::PathBuf;

#[derive(Debug)]
pub(crate) struct Security {
    pub(crate) zk_tls_addr: Option<Address>,
    pub(crate) https_addr: Option<Address>,
    /// The acceptors for `zk_addr`, `zk_tls_addr` and `https_addr`.
    pub(crate) zk: Acceptor,
    pub(crate) zk_tls: Acceptor,
    pub(crate) https: Acceptor,
    /// The certificates of all ports, including that for peers.
    pub(crate) credentials: Vec<Credentials>,
    pub(crate) admin: admin::Access,
}

impl Security {
    pub(super) fn new(options: &Options, peers: &Peers) -> Result<Security, String> {
        let has_zk = options.zk_tls_addr.is_some() || options.zk_port_unification;
        let has_https = options.https_addr.is_some();
        // A certificate that no port uses would leave its owner believing that the traffic is encrypted.
        let files = [
            ("tls_cert_file", &options.tls_cert_file, has_zk || has_https, "zk_tls_addr or https_addr"),
            ("tls_key_file", &options.tls_key_file, has_zk || has_https, "zk_tls_addr or https_addr"),
            ("zk_client_ca_file", &options.zk_client_ca_file, has_zk, "zk_tls_addr"),
            ("https_client_ca_file", &options.https_client_ca_file, has_https, "https_addr"),
        ];
        if let Some((name, .., ports)) = files.iter().find(|(_, path, is_used, _)| path.is_some() && !is_used)
        {
            return Err(format!("{name} is set, but no port uses it: set {ports}"));
        }

        let load = |purpose, ca: &Option<PathBuf>| {
            let pair = options.tls_cert_file.clone().zip(options.tls_key_file.clone());
            let (cert, key) = pair.ok_or("TLS for clients needs tls_cert_file and tls_key_file")?;
            Credentials::load(purpose, Paths { cert, key, ca: ca.clone() })
        };

        let zk = has_zk.then(|| load(Purpose::ZooKeeper, &options.zk_client_ca_file)).transpose()?;
        let https = has_https.then(|| load(Purpose::Https, &options.https_client_ca_file)).transpose()?;
        Ok(Security {
            zk_tls_addr: options.zk_tls_addr.clone(),
            https_addr: options.https_addr.clone(),
            credentials: peers.credentials().into_iter().chain(&zk).chain(&https).cloned().collect(),
            zk: zk.clone().filter(|_| options.zk_port_unification).map(Acceptor::Either).unwrap_or_default(),
            zk_tls: zk.map(Acceptor::Tls).unwrap_or_default(),
            https: https.map(Acceptor::Tls).unwrap_or_default(),
            admin: admin_access(options)?,
        })
    }
}

fn admin_access(options: &Options) -> Result<admin::Access, String> {
    match options.admin_token_file.as_deref().map(text::read_token) {
        Some(Ok(token)) => Ok(admin::Access::Token(blake3::hash(&token))),
        Some(Err(error)) => Err(format!("admin_token_file: {error}")),
        // A backup holds everything that this token protects.
        None if options.http_token_file.is_some() => Ok(admin::Access::Closed("--http-token-file is set")),
        None => Ok(admin::Access::Loopback),
    }
}

pub(super) fn peer_tls(options: &Options) -> Result<Peers, String> {
    let Options { peer_cert_file, peer_key_file, peer_ca_file, peer_tls, peer_tls_name, .. } =
        options.clone();
    match (peer_cert_file, peer_key_file, peer_ca_file) {
        (None, None, None) if peer_tls.is_none() && peer_tls_name.is_none() => Ok(Peers::default()),
        (Some(cert), Some(key), ca @ Some(_)) => {
            let name = peer_tls_name.map(|name| {
                name.clone()
                    .try_into()
                    .map_err(|_| format!("peer_tls_name: expected a DNS name, got {name:?}"))
            });
            let credentials = Credentials::load(Purpose::Peers, Paths { cert, key, ca })?;
            Ok(Peers::new(credentials, peer_tls.unwrap_or(PeerMode::Require), name.transpose()?))
        }
        _ => Err("TLS between servers needs peer_cert_file, peer_key_file and peer_ca_file".to_owned()),
    }
}
