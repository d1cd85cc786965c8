//! Mutual TLS between servers.

use super::credentials::Credentials;
use super::handshake::{Acceptor, connect, refusal};
use super::stream::Stream;
use anyhow::bail;
use quorate_net::address::Address;
use quorate_net::tls::FlawKind;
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
    has_port: bool,
}

impl Peers {
    pub(crate) fn new(
        mut credentials: Credentials,
        mode: PeerMode,
        name: Option<ServerName<'static>>,
    ) -> Peers {
        credentials.host = name.as_ref().map(|name| name.to_str().into_owned());
        let acceptor = match mode {
            PeerMode::Accept | PeerMode::Dial => Acceptor::Either(credentials),
            PeerMode::Require => Acceptor::Tls(credentials),
        };
        Peers { acceptor, dials_tls: mode != PeerMode::Accept, name, has_port: false }
    }

    /// Records where the peers dial this server. Only they know the host of a server that lists itself as 0.0.0.0.
    pub(crate) fn set_address(&mut self, address: &Address) {
        self.has_port = address.port != 0;
        if let Acceptor::Either(credentials) | Acceptor::Tls(credentials) = &mut self.acceptor
            && self.name.is_none()
            && !address.is_wildcard()
        {
            credentials.host = Some(address.host.clone());
        }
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

    /// Whether the caller's certificate is also valid for a server. A member needs that, since its peers dial it.
    pub(crate) fn can_serve(&self, caller: &Stream) -> bool {
        self.credentials().is_some_and(|credentials| credentials.can_serve(caller.peer_chain()))
    }

    /// Logs why the peers will refuse this server's certificate. They may know it by another name, so it starts anyway.
    pub(crate) fn warn_of_flaws(&self) {
        let Some(credentials) = self.credentials().filter(|_| self.has_port) else { return };
        for flaw in credentials.flaws() {
            credentials.warn_of(&flaw);
        }
    }

    /// Like [`Peers::warn_of_flaws`], but fails if the certificate is in use and time will not repair it.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        if let Some(credentials) = self.credentials().filter(|_| self.dials_tls && self.has_port)
            && let Some(flaw) = credentials.flaws().iter().find(|flaw| flaw.kind != FlawKind::NotValidYet)
        {
            bail!(credentials.describe(flaw));
        }
        self.warn_of_flaws();
        Ok(())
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
