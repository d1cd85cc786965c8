//! Mutual TLS between servers.

use super::credentials::Credentials;
use super::handshake::{Acceptor, connect, refusal};
use super::stream::Stream;
use anyhow::bail;
use quorate_net::address::Address;
use rustls::CertificateError;
use rustls::client::verify_server_name;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::ParsedCertificate;
use serde::Deserialize;
use std::io;
use tokio::net::TcpStream;

/// The stages by which a running cluster adopts TLS. A server can talk to servers in the stages next to its own.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub(crate) enum PeerMode {
    /// Accept connections with or without TLS, and dial without it
    Accept,
    /// Accept connections with or without TLS, and dial with it
    Dial,
    /// Use only TLS
    Require,
}

/// The default has no TLS.
#[derive(Clone, Debug, Default)]
pub(crate) struct Peers {
    acceptor: Acceptor,
    dials_tls: bool,
    /// The name that every server's certificate has. Without it, the side that dials expects the host that it has dialed.
    name: Option<ServerName<'static>>,
}

impl Peers {
    pub(crate) fn new(credentials: Credentials, mode: PeerMode, name: Option<ServerName<'static>>) -> Peers {
        let acceptor = match mode {
            PeerMode::Accept | PeerMode::Dial => Acceptor::Either(credentials),
            PeerMode::Require => Acceptor::Tls(credentials),
        };
        Peers { acceptor, dials_tls: mode != PeerMode::Accept, name }
    }

    /// Whether every peer must show a certificate.
    pub(crate) fn is_required(&self) -> bool {
        matches!(self.acceptor, Acceptor::Tls(_))
    }

    pub(crate) fn has_name(&self) -> bool {
        self.name.is_some()
    }

    pub(crate) fn is_own(&self, certificate: &CertificateDer) -> bool {
        self.credentials().is_some_and(|credentials| credentials.certificate() == *certificate)
    }

    pub(crate) fn credentials(&self) -> Option<&Credentials> {
        self.acceptor.credentials()
    }

    /// Verifies this server's certificate as a peer will that dials `address`.
    pub(crate) fn check_own_name(&self, address: &Address) -> anyhow::Result<()> {
        let Some(credentials) = self.credentials().filter(|_| self.dials_tls && address.port != 0) else {
            return Ok(());
        };
        let Some(name) = self.name.clone().or_else(|| address.host.clone().try_into().ok()) else {
            return Ok(());
        };

        let certificate = credentials.certificate();
        match verify_server_name(&ParsedCertificate::try_from(&certificate)?, &name) {
            Ok(()) => Ok(()),
            // Only the peers know the name of a server that lists itself as 0.0.0.0.
            Err(rustls::Error::InvalidCertificate(CertificateError::NotValidForNameContext {
                presented,
                ..
            })) if self.name.is_none() && address.is_wildcard() && !presented.is_empty() => Ok(()),
            Err(error) => bail!(
                "the peers will refuse this server's certificate: {}",
                quorate_net::tls::explain(&error)
            ),
        }
    }

    /// Starts TLS on a connection to `host`, if the mode asks for it.
    pub(crate) async fn dial(&self, stream: TcpStream, host: &str) -> io::Result<Stream> {
        stream.set_nodelay(true)?;

        let expected_name = self.name.as_ref().map_or(host.into(), ServerName::to_str);
        match self.credentials() {
            Some(credentials) if self.dials_tls => {
                connect(credentials.client(), &expected_name, stream).await
            }
            _ => Ok(Stream::Plain(stream)),
        }
    }

    /// Accepts a peer. If a name is configured, the peer's certificate must have it.
    pub(crate) async fn accept(&self, stream: TcpStream) -> io::Result<Stream> {
        let stream = self.acceptor.accept(stream).await?;

        if let Some(name) = &self.name
            && let Some(certificate) = stream.peer_certificate()
        {
            let certificate = ParsedCertificate::try_from(certificate).map_err(refusal)?;
            verify_server_name(&certificate, name)
                .map_err(|error| refusal(quorate_net::tls::explain(&error)))?;
        }
        Ok(stream)
    }
}
